// The overview, and the list of queues.
import { chart, rateChart, spark } from "./chart.js";
import { bar, card, dot, head, table } from "./pieces.js";
import { ask, linkTo, may, nameOf, state } from "./state.js";
import { h } from "./view.js";
import { counted, grouped, millis, time } from "./words.js";

// The first step of each runbook (docs/runbooks.md).
const advice = {
  group_stopped: "Start the nodes that are down. Never wipe one.",
  disk_full: "Free some space on it, or let consumers catch up.",
  node_silent: "Read the last lines of its log; then check its disk, then the network.",
  replicas_missing: "The planner shows what it is waiting for.",
  disk_slow: "Move its leaders away, then look at the disk.",
  disk_filling: "Look for a queue that grows, or add a node.",
  clock_off: "Check that chrony runs on it.",
  certificate_ends: "Renew it, and send the node a SIGHUP.",
  versions_mixed: "Finish the upgrade, one node at a time.",
  sends_refused: "It needs more consumers, or a higher limit.",
};

// A higher limit does not help a queue that is refused for lack of disk space or memory.
const adviceFor = problem => problem.code === "sends_refused" && problem.urgent ? "Let its consumers catch up, purge it, or add capacity." : advice[problem.code];

const hueOf = problem => problem.urgent || problem.code === "dead_letters" ? "dead" : "warn";

function problemRow(problem) {
  const name = problem.queue && nameOf(problem);
  const [href, button] = problem.code === "dead_letters" ? ["#/dead/" + encodeURIComponent(name), "Review"]
    : [name ? linkTo(name) : "#/cluster", "Look"];
  const [, subject = "", rest] = problem.text.match(name ? /^(\S+)(.*)$/s : /^(Node \d+)?(.*)$/s);
  return h("li", { key: problem.code + (name ?? problem.node) }, dot(hueOf(problem)),
    h("", h("b", subject), rest, " ", h("span.soft", adviceFor(problem))), h("a.button", { href }, button));
}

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
    const worst = live.problems.find(problem => !problem.queue);
    const hue = state.outage || live.service !== "normal" ? "dead" : worst ? hueOf(worst) : live.sentence.startsWith("Healthy") ? "good" : "warn";
    const { ready, leased, delayed } = live.messages;
    return [
      h(".head", h(".health", dot(hue), h("", h("h1", { "aria-live": "polite" }, state.outage || live.sentence),
        h("p.soft", state.outage ? "The data below is the last known state." : `${counted(ready + leased + delayed, "live message")} in ${counted(live.queues, "queue")}.`)))),
      live.problems.length > 0 && h("ul.todo.card", live.problems.map(problemRow),
        live.problems_left_out > 0 && h("li.soft", `and ${grouped(live.problems_left_out)} more`)),
      h(".row.three", rateChart(live.series),
        chart("Send latency", [{ name: "p99", hue: "leased", values: live.series.commit_p99_us }, { name: "p50", hue: "soft", values: live.series.commit_p50_us }], millis),
        chart("Live messages", [{ name: "live", hue: "delayed", values: live.series.live }])),
      allQueues(live)];
  },
});

// Whoever may not observe still finds the queues that he may list.
export function queueList(prefix = "") {
  let names = [], keys = [];
  return {
    title: "Queues",
    look: prefix ? { prefix } : {},
    async load() {
      if (!may("observe")) names = (await ask("queue/list", { prefix })).queues;
      if (prefix && may("administer")) {
        keys = (await ask("user/list")).users.filter(user => [user.user, ...user.keys].some(word => word.startsWith(prefix)));
      }
    },
    draw: live => [
      head(prefix ? `Queues that begin with “${prefix}”` : "Queues", prefix ? "The first 50 are shown." : live && `There are ${grouped(live.queues)}.`),
      live && !prefix ? allQueues(live)
        : live ? h("section.card.row", queueTable(live.queue_list, live.queue_list.length === 0 && "No queue has such a name."))
          : h("section.card.row", table([["Name"]], names.map(name => ({ key: name, cells: [h("a", { href: linkTo(name) }, name)] })))),
      keys.length > 0 && h(".row", card("Users and keys", null, table([["User"], ["Keys", "mono wrap"]],
        keys.map(user => ({ key: user.user, cells: [h("a", { href: "#/users" }, user.user), user.keys.join(" ")] })))))],
  };
}
