// The list of topics, and one topic with its subscriptions.
import { card, dot, head, table } from "./pieces.js";
import { sampleForm } from "./sample.js";
import { ask, linkTo, linkToTopic, topicOf } from "./state.js";
import { h } from "./view.js";
import { counted, grouped, size, time } from "./words.js";

const statusesPerBeat = 8;

const problemsOf = (live, name) => live?.problems.filter(problem => problem.topic && topicOf(problem) === name) ?? [];

function topicRow(name, topic, live) {
  const link = h("a", { href: linkToTopic(name) }, name);
  if (!topic) return { key: name, cells: [link, ...Array(5).fill(topic === null ? "?" : "…")] };
  const oldest = Math.max(0, ...topic.subscriptions.map(one => one.backlog.age_ms ?? 0));
  const hue = { class: problemsOf(live, name).length > 0 ? "dead" : null };
  return { key: name, cells: [link, grouped(topic.subscriptions.filter(one => !one.closing).length), h("span", hue, grouped(topic.counters.messages)),
    h("span", hue, topic.counters.messages ? time(oldest) : "–"), grouped(topic.counters.published), grouped(topic.counters.delivered)] };
}

// Each topic's numbers take a request, so the rows take turns.
export function topicList(after = "") {
  const shown = new Map();  // null: its status cannot be read
  let page = null, turn = 0;
  return {
    title: "Topics",
    async load() {
      page = await ask("topic/list", { after });
      if (turn >= page.topics.length) turn = 0;
      const names = page.topics.slice(turn, turn += statusesPerBeat);
      await Promise.all(names.map(async topic => shown.set(topic, await ask("topic/show", { topic }).catch(() => null))));
    },
    draw: live => page && [
      head("Topics", page.more || after ? "They are listed by name." : `${counted(page.topics.length, "topic")}. Each copies its messages to the subscribed queues.`),
      h("section.card.row", table([["Name", "name"], ["Subscriptions", "num w"], ["Stored", "num"], ["Oldest waits", "num"], ["Published", "num w"], ["Delivered", "num w"]],
        page.topics.map(name => topicRow(name, shown.get(name), live)),
        page.more ? h("a", { href: "#/topics//" + encodeURIComponent(page.topics.at(-1)) }, "Next page")
          : page.topics.length === 0 && !after && "There is no topic yet. `quern topic create orders` creates one."))],
  };
}

function summary({ attributes, subscriptions }) {
  const paused = [attributes.publishes_paused && "refuses publishes", attributes.deliveries_paused && "delivers nothing"].filter(Boolean);
  if (paused.length > 0) return `It is paused: it ${paused.join(" and ")}.`;
  if (subscriptions.every(one => one.closing)) return "It has no open subscription, so new messages go nowhere.";
  const behind = subscriptions.filter(one => one.backlog.messages > 0).length;
  return behind === 0 ? "Every subscription has all its messages." : `${behind} of ${counted(subscriptions.length, "subscription")} ${behind === 1 ? "has" : "have"} a backlog.`;
}

function totals({ attributes, counters }) {
  const figure = (value, label) => h("", h("b", value), h("small", label));
  const of = (limit, text) => limit ? `, of at most ${text(limit)}` : "";
  return h("section.card.row.flat", { "aria-label": "Counts" },
    h(".sum", figure(grouped(counters.messages), "messages" + of(attributes.queue_messages_max, grouped)),
      figure(size(counters.bytes), "stored" + of(attributes.queue_bytes_max, size)), figure(grouped(counters.pending), "deliveries pending")),
    h(".ledger.counts", ["published", "delivered", "diverted", "discarded"].map((name, i) => [i > 0 && "·", h("span", h("b", grouped(counters[name])), " " + name)])));
}

// `account` is that of the topic with its colon, or empty if the user names the topic without one.
function subscriptionRow(one, account) {
  const link = queue => h("a", { href: linkTo(queue.includes(":") ? queue : account + queue) }, queue), { backlog } = one;
  return { key: one.id, cells: [
    [link(one.queue), one.closing && [" ", h("span.tag.warn", "closing")],
      h("p.soft.small", one.raw ? "raw" : "in an envelope", one.dead_letter_queue && ["; diverts to ", link(one.dead_letter_queue)])],
    one.filter ? [h("pre.filter", { tabindex: 0 }, one.filter), h("p.soft.small", "on the " + one.filter_scope)] : h("span.soft", "none"),
    [grouped(backlog.messages), backlog.messages > 0 && h("p.soft.small", time(backlog.age_ms) + " old")],
    backlog.obstacle_text ? h("span.dead", backlog.obstacle_text) : h("span.soft", "–")] };
}

export function topicPage(name) {
  const sample = sampleForm(name), account = name.slice(0, name.lastIndexOf(":") + 1);
  let topic = null, refusal = "";
  return {
    title: name,
    async load() {
      try {
        [topic, refusal] = [await ask("topic/show", { topic: name }), ""];
      } catch (error) {
        refusal = error.message;  // the last state stays, and with it a half-typed sample
      }
    },
    draw: live => [
      head([h("a.soft.crumb", { href: "#/topics" }, "Topics /"), " " + name], refusal || (topic && summary(topic))),
      problemsOf(live, name).length > 0 && h("ul.todo.card", problemsOf(live, name).map(problem => h("li", { key: problem.code }, dot("warn"), h("", problem.text)))),
      topic && [totals(topic),
        h(".row", { key: "subscriptions" }, card("Subscriptions", topic.subscriptions.some(one => one.closing) && "a closing one gets only its backlog",
          table([["Queue", "wrap"], ["Filter", "wrap"], ["Backlog", "num"], ["Obstacle", "wrap"]], topic.subscriptions.map(one => subscriptionRow(one, account)),
            topic.subscriptions.length === 0 && "There is none yet. `quern topic subscribe` adds one."))),
        sample.draw()]],
  };
}
