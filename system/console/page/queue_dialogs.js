// What can be done to a queue. Changes name the version that the page showed, so that of two people only the first succeeds.
import { field, openDialog } from "./dialog.js";
import { ask } from "./state.js";
import { h } from "./view.js";
import { command, counted } from "./words.js";

export function send(name) {
  const fifo = name.endsWith(".fifo"), once = crypto.randomUUID();
  const label = typed => fifo ? { group: typed.group, deduplication_id: once } : {};
  openDialog({
    title: `Send a message to ${name}`,
    text: () => "Consumers get it like any other.",
    fields: h(".fields", field("body", "Body", { autofocus: true, maxlength: 20000 }, "textarea"), fifo && field("group", "Message group")),
    line: typed => command("send", name, fifo ? ["--group", typed.group ?? ""] : [], fifo ? ["--deduplication-id", once] : [], "--", typed.body ?? ""),
    ready: typed => Boolean(typed.body && (!fifo || typed.group)),
    button: "Send",
    run: async typed => `Sent as ${(await ask("send", { queue: name, body: typed.body, ...label(typed) })).id}.`,
  });
}

async function change(name, queue, values) {
  await ask("queue/set", { queue: name, version: queue.version, ...values }).catch(error => {
    throw error.code === "queue_changed" ? new Error("The queue was changed in the meantime, so nothing was saved. Close this and try again.") : error;
  });
}

export function pause(name, queue) {
  const resumes = queue.attributes.paused !== 0;
  openDialog({
    title: `${resumes ? "Resume" : "Pause"} ${name}?`,
    text: () => resumes ? "It will accept sends and deliver messages again." : "It will refuse sends and deliver nothing. Leases and retention keep running.",
    line: () => command("queue", resumes ? "resume" : "pause", name),
    run: () => change(name, queue, { paused: resumes ? 0 : 3 }).then(() => `${name} is ${resumes ? "resumed" : "paused"}.`),
  });
}

const editable = [
  ["visibility_ms", "Lease, seconds", "--visibility", 1000], ["delay_ms", "Delay, seconds", "--delay", 1000],
  ["retention_ms", "Retention, seconds", "--retention", 1000], ["receive_wait_ms", "Receive wait, seconds", "--receive-wait", 1000],
  ["queue_messages_max", "Max messages; 0: unlimited", "--max-messages", 1], ["queue_bytes_max", "Max bytes; 0: unlimited", "--max-bytes", 1],
  ["message_bytes_max", "Max message bytes", "--max-message-bytes", 1], ["leased_messages_max", "Max leases", "--max-leased", 1]];

export function settings(name, queue) {
  const changes = typed => editable
    .map(([key, label, option, unit]) => ({ key, label, option, unit, before: queue.attributes[key], after: Math.round(Number(typed[key]) * unit) }))
    .filter(one => typed[one.key] && one.after !== one.before);
  openDialog({
    title: `Settings of ${name}`,
    text: typed => changes(typed).map(one => `${one.label.split(/[,;]/)[0]}: ${one.before / one.unit} → ${one.after / one.unit}.`).join(" ") || "Nothing is changed yet.",
    fields: h(".fields.pairs", editable.map(([key, label, , unit]) => field(key, label, { type: "number", min: 0, step: 1 / unit, value: queue.attributes[key] / unit }))),
    line: typed => command("queue", "set", name, ...changes(typed).map(one => [one.option, one.after + (one.unit > 1 ? "ms" : "")])),
    ready: typed => changes(typed).length > 0,
    button: "Change",
    run: typed => change(name, queue, Object.fromEntries(changes(typed).map(one => [one.key, one.after]))).then(() => `${name} is changed.`),
  });
}

export function purge(name, { counters }) {
  openDialog({
    title: `Purge ${name}?`,
    text: () => `Removes the ${counted(counters.ready + counters.leased + counters.delayed, "message")} sent until now, leased ones too. What is sent later stays. This cannot be undone.`,
    fields: field("name", ["Type ", h("b", name), " to continue"], { autofocus: true }),
    line: () => command("queue", "purge", name),
    ready: typed => typed.name === name,
    run: async () => `${counted((await ask("queue/purge", { queue: name })).purged, "message")} purged.`,
  });
}
