// Dead letters: which queues hold some, where they came from, and the way back.
import { field, openDialog } from "./dialog.js";
import { messageCard, wholeMessage } from "./messages.js";
import { act, card, copyable, download, head, notice, table } from "./pieces.js";
import { purge } from "./queue_dialogs.js";
import { ask, linkTo, may, nameOf, state } from "./state.js";
import { h } from "./view.js";
import { ago, command, counted, grouped } from "./words.js";

const groupedMax = 1000;
const meaning = "Each was received as often as its queue allows, and never deleted.";

const deadLetterQueues = live => live.problems.filter(problem => problem.code === "dead_letters");

export const deadList = () => ({
  title: "Dead letters",
  needs: "observe",
  draw(live) {
    const queues = deadLetterQueues(live);
    return [head(live.dead_letters ? counted(live.dead_letters, "dead letter") : "No dead letters",
      live.dead_letters ? meaning + (live.problems_left_out ? " Other queues may hold some." : "") : "A message that is received too often goes to its queue's dead-letter queue, and shows up here."),
      queues.length > 0 && h("ul.todo.card", queues.map(one => h("li", { key: nameOf(one) }, h("span.dot.dead"), h("", one.text),
        h("a.button", { href: "#/dead/" + encodeURIComponent(nameOf(one)) }, "Review"))))];
  },
});

// Returns what would happen to `count` messages that went back to this queue.
async function forecast(source, count) {
  const queue = await ask("queue/show", { queue: source }).catch(error => error);
  if (queue instanceof Error) return `${source}: ${queue.message}`;
  const { ready, leased, delayed } = queue.counters, most = queue.attributes.queue_messages_max;
  const room = most ? Math.max(most - ready - leased - delayed, 0) : Infinity;
  if (queue.attributes.paused & 1) return `${source} is paused, so they would wait.`;
  return room >= count ? `All ${grouped(count)} fit into ${source}, behind ${counted(ready, "ready message")}.` : `Only ${grouped(room)} of ${grouped(count)} fit into ${source}; the others would wait.`;
}

const partsOf = queue => queue.parts?.map(part => part.id) ?? [0];

async function exportAll(name, queue) {
  const lines = [];
  for (const part of partsOf(queue)) {
    for (let from = 0; from !== null;) {
      const page = await ask("peek", { queue: name, part, from, max: groupedMax, whole: 1 });
      lines.push(...page.messages.map(message => JSON.stringify(message) + "\n"));
      from = page.next;
    }
  }
  download(name + ".jsonl", lines);
}

// Returns the first messages of each part, oldest first.
async function sample(name, queue) {
  const parts = partsOf(queue), max = Math.ceil(groupedMax / parts.length), all = [];
  for (const part of parts) all.push(...(await ask("peek", { queue: name, part, max })).messages.map(message => ({ ...message, part })));
  return all.sort((a, b) => new Date(a.sent) - new Date(b.sent));
}

// `chosen` has `from` and `error`, or is empty.
const sendBack = (name, what, chosen = {}) => openDialog({
  title: `Send ${what} back?`,
  text: () => "Each goes to the queue that it came from, and none is lost or duplicated. You can stop it half-way.",
  fields: field("rate", "Messages per second", { type: "number", min: 1, value: 10, autofocus: true }),
  line: typed => command("redrive", "start", name, "--rate", typed.rate ?? "", chosen.from ? ["--from", chosen.from, "--error", chosen.error] : []),
  ready: typed => Number(typed.rate) >= 1,
  run: typed => ask("redrive/start", { queue: name, rate: Number(typed.rate), ...chosen }).then(() => "They are on their way."),
});

const stop = (name, redrive) => openDialog({
  title: "Stop sending back?",
  text: () => "Messages already moved stay in their queues; the rest stay here.",
  line: () => command("redrive", "cancel", name),
  run: () => ask("redrive/cancel", { queue: name, id: redrive.id }).then(() => "The redrive is stopping."),
});

export function deadLetters(name) {
  let queue = null, sources = [], forecasts = [], example = null, readAt;
  async function readSources() {
    const bySource = Map.groupBy(await sample(name, queue), ({ dead_letter_of: origin }) => `${origin?.queue ?? ""}\n${origin?.error ?? ""}`);
    const found = [...bySource].sort((a, b) => b[1].length - a[1].length).slice(0, 20);
    sources = found.map(([key, messages]) => {
      const [source, error] = key.split("\n");
      return { key, source, error, messages };
    });
    forecasts = await Promise.all([...Map.groupBy(sources, one => one.source)].map(([source, groups]) => source
      ? forecast(source, groups.reduce((sum, one) => sum + one.messages.length, 0)) : "Some were sent here directly. Sending all back stops at the first of them."));
    example = sources.length ? await wholeMessage(name, sources[0].messages[0].part, sources[0].messages[0].number) : null;
  }
  const row = ({ key, source, error, messages }) => ({ key, cells: [error || h("span.soft", "no error given"), source ? h("a", { href: linkTo(source) }, source) : "no queue", grouped(messages.length),
    source ? messages[0].dead_letter_of.receive_count + "×" : "–", ago(messages[0].sent), ago(messages.at(-1).sent),
    source && !queue.attributes.fifo && h(".acts", act("Send back…", ["receive delete_message", name], () => sendBack(name, "those with this error", { from: source, error })))] });
  return {
    title: name,
    async load() {
      queue = await ask("queue/show", { queue: name });
      const now = `${queue.counters.sent} ${queue.counters.ready}`;
      if (may("peek", name) && readAt !== now) await readSources();
      readAt = now;
    },
    draw() {
      if (!queue) return null;
      const count = queue.counters.ready, running = queue.redrives.find(one => ["running", "cancelling"].includes(one.state));
      const line = running ? `${grouped(running.moved)} of ${grouped(running.to_move)} have gone back.${running.obstacle === "ok" ? "" : ` The rest waits: ${running.obstacle}.`}` : meaning;
      return [
        head([counted(count, "dead letter") + " in ", h("a.crumb", { href: linkTo(name) }, h("b", name))], line,
          act("Export", ["peek", name], () => exportAll(name, queue).catch(error => notice(error.message))), act("Delete…", ["purge", name], () => purge(name, queue), "risk"),
          running ? act("Stop…", ["receive", name], () => stop(name, running), "main")
            : count > 0 && act(`Send back ${grouped(count)}…`, ["receive delete_message", name], () => sendBack(name, counted(count, "message")), "main")),
        sources.length > 0 && h("section.card.row", table([["Last error", "wide wrap"], ["From", "name w"], ["Count", "num"], ["Received", "num w"], ["First", "num w"], ["Last", "num w"], [h("span.unseen", "Actions")]],
          sources.map(row), count > groupedMax && `These are the oldest ${grouped(groupedMax)}.`)),
        example && h(".row.two.start", messageCard(`One of the ${grouped(sources[0].messages.length)}`, example),
          card("If they went back now", null, h(".stack", forecasts.map(text => h("p", text)), copyable(command("redrive", "start", name, "--rate", 10)))))];
    },
  };
}
