// The messages of a queue, and why one of them is where it is. All of it is peeked, so nothing is leased or counted.
import { card, download, notice, states, table } from "./pieces.js";
import { ask, linkTo, may, state } from "./state.js";
import { h } from "./view.js";
import { ago, counted, grouped, moment, size } from "./words.js";

const shownBytesMax = 64 * 1024, pageRows = 20;
const stateNumbers = { ready: 0, delayed: 1, leased: 2 };

const bytesOf = message => message.body === undefined
  ? Uint8Array.from(atob(message.body_base64), c => c.charCodeAt(0)) : new TextEncoder().encode(message.body);

function hex(bytes) {
  const lines = [];
  for (let i = 0; i < bytes.length; i += 16) lines.push([...bytes.subarray(i, i + 16)].map(byte => byte.toString(16).padStart(2, "0")).join(" "));
  return lines.join("\n");
}

// Indents JSON without parsing its values, so that no long number is rounded.
function indented(json) {
  let depth = 0;
  const line = () => "\n" + "  ".repeat(Math.min(depth, 20));
  return json.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/gs, token => {
    if (token === "{" || token === "[") return ++depth && token + line();
    if (token === "}" || token === "]") return --depth, line() + token;
    return token === "," ? "," + line() : token === ":" ? ": " : token.trim();
  });
}

// Returns the kind of the body, and the text to show.
function rendered(message) {
  if (message.body === undefined) return ["binary", hex(bytesOf(message).subarray(0, shownBytesMax))];
  try {
    if (message.bytes <= shownBytesMax && typeof JSON.parse(message.body) === "object") return ["JSON", indented(message.body)];
  } catch { /* it is plain text */ }
  return ["text", message.body.slice(0, shownBytesMax)];
}

export function messageCard(title, message, ...more) {
  const [kind, text] = message.rendered ??= rendered(message);
  const facts = [["group", message.group], ["priority", message.priority], ...Object.entries(message.attributes ?? {}).map(([name, one]) => [name, one.value])];
  return card(title, `${size(message.bytes)}, ${kind}`,
    h(".stack", h("pre.body", { tabindex: 0, role: "region", "aria-label": "Body" }, text),
      facts.filter(([, value]) => value !== undefined).map(([name, value]) => h("pre", h("span.soft", name + ": "), String(value).slice(0, 500))),
      message.bytes > shownBytesMax && h("p", "The first 64 KiB are shown. ", h("button", { onclick: () => download(message.id, [bytesOf(message)]) }, "Download all"))),
    more);
}

// Returns a message with its whole body; nothing if it is gone.
export async function wholeMessage(queue, part, number) {
  const [message] = (await ask("peek", { queue, part, from: number, max: 1, whole: 1 })).messages;
  return message?.number === number ? message : null;
}

export function messageList(name, linked) {
  const filter = { text: "" };
  let page = null, chosen = null, detail = null, parts = [], part = 0;
  const [linkedNumber, linkedPart = 0] = String(linked).split("-").map(Number).reverse();

  // Each partition numbers its own messages.
  const keyOf = message => `${message.part}/${message.number}`;

  async function choose({ part, number }) {
    const key = chosen = keyOf({ part, number });
    state.redraw();
    const [message, { findings }] = await Promise.all([wholeMessage(name, part, number), ask("explain", { queue: name, part, number })]);
    if (chosen === key) detail = { part, number, message, findings };
    state.redraw();
  }
  async function search(from, fromPart = 0) {
    page = await ask("peek", { queue: name, part, from, from_part: fromPart, max: pageRows, ...filter });
    [chosen, detail] = [null, null];
    const isLinked = from === linkedNumber && fromPart === linkedPart;
    const first = isLinked ? { part: linkedPart || (page.messages[0]?.part ?? 0), number: from } : page.messages[0];
    first === undefined ? state.redraw() : await choose(first);
  }
  const tried = work => work.catch(error => notice(error.message));
  function submit(event) {
    event.preventDefault();
    const typed = Object.fromEntries(new FormData(event.currentTarget));
    Object.assign(filter, { text: typed.text, state: stateNumbers[typed.state] });
    part = Number(typed.part ?? 0);
    tried(search(0));
  }

  function list() {
    const rows = page.messages.map(message => ({ key: keyOf(message), attributes: { "aria-current": keyOf(message) === chosen && "true", onclick: () => tried(choose(message)) },
      cells: [h("button.link.mono", (parts.length > 1 ? message.part + " / " : "") + grouped(message.number)), h("span.tag", { class: message.state }, message.state), ago(message.sent),
        message.receive_count + "×", message.body ?? "(binary)"] }));
    const last = page.next === null ? `${counted(page.read, "message")} read, to the end.`
      : [`${counted(page.read, "message")} read, up to number ${grouped(page.next - 1)}. `, h("button", { onclick: () => tried(search(page.next, page.next_part)) }, "Continue")];
    return [
      h("form.filters", { onsubmit: submit },
        parts.length > 1 && h("select", { name: "part", "aria-label": "Partition" }, h("option", { value: 0 }, "all partitions"),
          parts.map(one => h("option", { value: one.id }, "partition " + one.id))),
        h("select", { name: "state", "aria-label": "State" }, h("option", { value: "" }, "any state"), states.map(one => h("option", one))),
        h("input", { name: "text", maxlength: 80, placeholder: "Text in the body", "aria-label": "Text in the body" }), h("button", "Refresh")),
      table([["Number"], ["State"], ["Sent", "num w"], ["Received", "num w"], ["Body", "wide cut mono soft"]], rows, last)];
  }

  function details() {
    const title = h("a.crumb", { href: `${linkTo(name)}/${parts.length > 1 ? detail.part + "-" : ""}${detail.number}`, title: "A link to this message" }, h("b", "Message " + grouped(detail.number)));
    const origin = detail.message?.dead_letter_of;
    const why = h(".ledger.why", h("b", "Why it is where it is"), h("ul.way",
      detail.findings.map(finding => h("li", h("time", "now"), h("span", finding.text))),
      detail.message && h("li", h("time", moment(detail.message.sent, state.inUtc)),
        h("span", origin ? `came from ${origin.queue}, after ${counted(origin.receive_count, "receive")}` : "sent"))));
    return detail.message ? messageCard(title, detail.message, why) : card(title, "it is gone", h(".stack"), why);
  }

  return {
    // The list stands still while somebody reads it. Only an empty one is read again by itself.
    async load(queue) {
      parts = queue.parts ?? [];
      const isIdle = page?.read === 0 && !detail && queue.counters.ready + queue.counters.leased + queue.counters.delayed > 0;
      if (may("peek", name) && (page === null || isIdle)) await (page === null && linkedNumber ? search(linkedNumber, linkedPart) : search(0));
    },
    onkey(key) {
      const step = { j: 1, k: -1 }[key], next = step && page?.messages[page.messages.findIndex(message => keyOf(message) === chosen) + step];
      if (next) tried(choose(next));
    },
    draw: () => h(".row.two.start", { key: "messages" },
      card("Messages", ["Viewing does not lease a message or count as a receive. ", h("kbd", "j"), " ", h("kbd", "k")],
        page ? list() : h("p.stack.soft", may("peek", name) ? "Reading…" : `${state.me.user} lacks the grant peek on ${name}.`)),
      detail && details()),
  };
}
