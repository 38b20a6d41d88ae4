// The overview, and the list of queues.
import { chart, rateChart, spark } from "./chart.js";
import { bar, card, dot, head, table } from "./pieces.js";
import { hueOf, problemList } from "./problems.js";
import { ask, linkTo, linkToTopic, may, nameOf, state } from "./state.js";
import { h } from "./view.js";
import { counted, grouped, millis, time } from "./words.js";

function queueTable(queues, last) {
  const alarmed = new Set(state.live.problems.filter(problem => problem.code === "queue_waits").map(nameOf));
  const columns = [["Name", "name"], ["State", "w"], ["Ready", "num"], ["Leased", "num w"], ["Delayed", "num w"], ["Oldest waits", "num"],
    ["Sent /s", "num w"], ["Deleted /s", "num w"], ["Consumers", "num w2"], [`Live, ${state.span ? "1 h" : "5 min"}`, "w2"]];
  return table(columns, queues.map(queue => {
    const name = nameOf(queue), hue = { class: alarmed.has(name) ? "dead" : null };
    if (queue.unknown) return { key: name, cells: [h("a", { href: linkTo(name) }, name), null, ...Array(7).fill("?"), null] };
    return { key: name, cells: [h("a", { href: linkTo(name) }, name), bar(queue, "thin"), grouped(queue.ready), grouped(queue.leased),
      grouped(queue.delayed), h("span", hue, queue.oldest_ms ? time(queue.oldest_ms) : "–"), grouped(queue.sent_per_second),
      grouped(queue.deleted_per_second), h("span", hue, queue.consumers || "none"), spark(queue.series.live)] };
  }), last);
}

function others(live) {
  if (live.queues === 0) return "There is no queue yet. `quern queue create jobs` creates one.";
  const more = live.queues - live.queue_list.length;
  return more > 0 && `${grouped(more)} more have shorter waits, have never had a message, or have no leader now. Press / to find one.`;
}

const allQueues = live => h(".row", card("Queues", "the longest wait first", queueTable(live.queue_list, others(live))));

export const overview = () => ({
  title: "Overview",
  needs: "observe",
  draw(live) {
    const worst = live.problems.find(problem => !problem.queue && !problem.topic);
    const hue = state.outage || live.service !== "normal" ? "dead" : worst ? hueOf(worst) : live.sentence.startsWith("Healthy") ? "good" : "warn";
    const { ready, leased, delayed } = live.messages;
    return [
      h(".head", h(".health", dot(hue), h("", h("h1", { "aria-live": "polite" }, state.outage || live.sentence),
        h("p.soft", state.outage ? "The data below is the last known state."
          : live.service === "unavailable" ? "Messages in unavailable queues cannot be counted."
            : `${counted(ready + leased + delayed, "live message")} in ${counted(live.queues, "queue")}.`)))),
      problemList(live, state.outage || live.sentence),
      h(".row.three", rateChart(live.series),
        chart("Send latency", [{ name: "p99", hue: "leased", values: live.series.commit_p99_us }, { name: "p50", hue: "soft", values: live.series.commit_p50_us }], millis),
        chart("Live messages", [{ name: "live", hue: "delayed", values: live.series.live }])),
      allQueues(live)];
  },
});

// Whoever may not observe still finds the queues that he may list.
export function queueList(prefix = "") {
  let names = [], keys = [], topics = [];
  return {
    title: "Queues",
    look: prefix ? { prefix } : {},
    async load() {
      if (!may("observe")) names = (await ask("queue/list", { prefix })).queues;
      if (prefix) topics = await ask("topic/list", { prefix }).then(page => page.topics, () => []);
      if (prefix && may("administer")) {
        keys = (await ask("user/list")).users.filter(user => [user.user, ...user.keys].some(word => word.startsWith(prefix)));
      }
    },
    draw: live => [
      head(prefix ? `Queues that begin with “${prefix}”` : "Queues", prefix ? "The first 50 are shown." : live && `There are ${grouped(live.queues)}.`),
      live && !prefix ? allQueues(live)
        : live ? h("section.card.row", queueTable(live.queue_list, live.queue_list.length === 0 && "No queue has such a name."))
          : h("section.card.row", table([["Name"]], names.map(name => ({ key: name, cells: [h("a", { href: linkTo(name) }, name)] })))),
      topics.length > 0 && h(".row", { key: "topics" }, card("Topics", null, table([["Name", "wrap"]],
        topics.map(name => ({ key: name, cells: [h("a", { href: linkToTopic(name) }, name)] }))))),
      keys.length > 0 && h(".row", card("Users and keys", null, table([["User"], ["Keys", "mono wrap"]],
        keys.map(user => ({ key: user.user, cells: [h("a", { href: "#/users" }, user.user), user.keys.join(" ")] })))))],
  };
}
