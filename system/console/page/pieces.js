// The pieces of which pages are made.
import { may, state } from "./state.js";
import { h } from "./view.js";
import { grouped } from "./words.js";

export const states = ["ready", "leased", "delayed"];
export const icon = name => h("svg.i", { "aria-hidden": "true" }, h("use", { href: "#" + name }));
export const dot = hue => h("span.dot", { class: hue });

export const card = (title, note, ...body) =>
  h("section.card", h("header", h("h2", title), note && h("span.soft", note)), body);

export const head = (title, line, ...buttons) =>
  h(".head", h("", h("h1", title), h("p.soft", line)), buttons.length > 0 && h(".acts", buttons));

// Each column is [heading, classes]. Each row is { key, cells, attributes }.
export const table = (columns, rows, last) => h("table",
  h("thead", h("tr", columns.map(([title, kind]) => h("th", { class: kind?.replace(/\b(cut|mono|soft)\b/g, ""), scope: "col" }, title)))),
  h("tbody",
    rows.map(({ key, cells, attributes }) => h("tr", { key, ...attributes }, cells.map((cell, i) => h("td", { class: columns[i][1] }, cell)))),
    last && h("tr", { key: "last" }, h("td.soft.wrap", { colspan: columns.length }, last))));

export function bar(counts, kind) {
  const label = states.map(name => `${grouped(counts[name])} ${name}`).join(", ");
  return h(".bar", { class: kind, role: "img", "aria-label": label },
    states.map(name => counts[name] > 0 && h("i", { key: name, class: name, style: { flex: `${counts[name]} 0 0` } })));
}

// A button that would be refused is off, and names the missing grant.
export function act(text, [actions, queue], onclick, kind) {
  const missing = actions.split(" ").find(action => !may(action, queue));
  const title = missing && `${state.me.user} lacks the grant ${missing}${queue ? " on " + queue : ""}`;
  return h("button", { class: kind, type: "button", disabled: Boolean(missing), title, onclick }, text);
}

let noticeTimer;
export function notice(text) {
  const box = document.getElementById("notice");
  box.textContent = text;
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => box.textContent = "", 5000);
}

export function copyable(text) {
  const copy = async () => navigator.clipboard.writeText(text).then(() => notice("Copied."), () => notice("The browser does not allow copying."));
  // A line must not break between the dashes of an option.
  const words = text.split(/(--[a-z-]+)/).map((part, i) => i % 2 && part.length < 30 ? h("span.option", part) : part);
  return h(".cmd", h("pre", words), h("button", { type: "button", onclick: copy }, "Copy"));
}

export function download(name, parts) {
  const link = Object.assign(document.createElement("a"), { download: name });
  link.href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  link.click();
  URL.revokeObjectURL(link.href);
}
