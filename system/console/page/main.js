// The frame: sign-in, the way between pages, and the beat that refreshes them.
//
// A page is { title, draw(live), load(), look, needs, onkey(key) }; only the first two are required. While the tab is
// visible, /live is asked with the page's `look` and its load() runs, once a second.
import { cluster } from "./cluster.js";
import { deadLetters, deadList } from "./dead.js";
import { closeDialog } from "./dialog.js";
import { overview, queueList } from "./overview.js";
import { dot, head, icon } from "./pieces.js";
import { queuePage } from "./queue.js";
import { ask, linkTo, may, request, state } from "./state.js";
import { topicList, topicPage } from "./topics.js";
import { users } from "./users.js";
import { h, show } from "./view.js";
import { short } from "./words.js";

const app = document.getElementById("app"), root = document.documentElement;
let page, place, mistake = "", counts = {}, round = 0, timer;

const pages = {
  "": overview,
  queues: (name, number) => name ? queuePage(name, number) : queueList(),
  find: queueList,
  topics: (name, after) => name ? topicPage(name) : topicList(after),
  dead: name => name ? deadLetters(name) : deadList(),
  cluster,
  users,
};

async function refresh() {
  clearTimeout(timer);
  const own = ++round, begun = performance.now();
  if (!state.me) return;
  async function readLive() {
    const live = await request("live?" + new URLSearchParams({ span: state.span, ...page.look })).catch(error => error);
    if (own !== round) return;
    if (live instanceof Error) return state.outage = live.sentence ?? `The cluster cannot be queried: ${live.message}`;
    Object.assign(state, { live, outage: "" });
    counts = { queues: live.queues, dead: live.dead_letters };
  }
  if (!document.hidden) {
    const allowed = !page.needs || may(page.needs);
    const loaded = Promise.resolve(allowed && page.load?.()).then(() => "", error => error.message).then(text => { if (own === round) mistake = text; });
    const me = round % 10 === 0 && ask("me").then(user => { state.me &&= user; }, () => {});
    await Promise.all([may("observe") && readLive().then(redraw), loaded, me]);
  }
  if (own !== round) return;
  redraw();
  timer = setTimeout(refresh, 1000 - (performance.now() - begun));
}

function go() {
  const decoded = word => { try { return decodeURIComponent(word); } catch { return word; } };
  const [name, ...rest] = location.hash.replace(/^#\/?/, "").split("/").map(decoded), before = page?.look;
  place = Object.hasOwn(pages, name) ? name : "";
  page = pages[place](...(place ? rest : []));
  if (JSON.stringify(before ?? {}) !== JSON.stringify(page.look ?? {})) state.live = null;
  mistake = "";
  document.title = page.title + " · Quern";
  closeDialog();
  redraw();
  refresh();
}

// A message's id holds its partition and number, which mean something on the page of its queue.
function find(event) {
  event.preventDefault();
  const input = event.currentTarget.elements.words, words = input.value.trim(), id = words.match(/^([0-9a-f]{16})-([0-9a-f]{16})$/);
  input.value = "";
  location.hash = id && page.look?.queue ? `${linkTo(page.title)}/${parseInt(id[1], 16)}-${parseInt(id[2], 16)}` : "#/find/" + encodeURIComponent(words);
  document.getElementById("main").focus();
}

function switchTheme() {
  const now = root.dataset.theme ?? (matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light");
  localStorage.theme = root.dataset.theme = now === "dark" ? "light" : "dark";
}

async function signIn(given) {
  try {
    if (given) await ask("sign-in", given);
    Object.assign(state, { me: await ask("me"), signInNote: "" });
  } catch (error) {
    Object.assign(state, { me: null, signInNote: given || error.code !== "unauthenticated" ? error.message : "" });
  }
  go();
}

const signOut = () => ask("sign-out").finally(() => { Object.assign(state, { me: null, live: null, signInNote: "" }); go(); });
const brand = () => h("a.brand", { href: "#/" }, h("svg", { "aria-hidden": "true" }, h("use", { href: "#mill" })), "Quern");

function gate() {
  const onsubmit = event => { event.preventDefault(); signIn(Object.fromEntries(new FormData(event.currentTarget))); };
  return h("main.gate", { key: "gate" }, h("form.card", { onsubmit }, brand(), h("h1", "Sign in"),
    h("label", "Access key", h("input", { name: "key", autocomplete: "username", required: true, autofocus: true })),
    h("label", "Secret", h("input", { name: "secret", type: "password", autocomplete: "current-password", required: true })),
    h("p.dead", { role: "alert" }, state.signInNote), h("button.main", "Sign in")));
}

function navigation() {
  const link = (to, picture, text, count) => h("a.to", { href: "#/" + to, "aria-current": (place === "find" ? "queues" : place) === to && "page" },
    icon(picture), text, count > 0 && h("span.n", { class: to === "dead" ? "hot" : null }, short(count)));
  return h("nav", { "aria-label": "Pages" }, brand(), link("", "home", "Overview"), link("queues", "queue", "Queues", counts.queues),
    link("topics", "topic", "Topics"), link("dead", "letter", "Dead letters", counts.dead), link("cluster", "nodes", "Cluster"), link("users", "users", "Users"),
    h("footer", h("span", "Signed in as ", h("b", state.me.user)), h("button", { onclick: signOut }, "Sign out")));
}

function topBar() {
  const span = (value, text) => h("button", { "aria-pressed": String(state.span === value), onclick: () => { state.span = value; refresh(); } }, text);
  return h(".top", h("form", { role: "search", onsubmit: find, style: { display: "contents" } }, h("label", icon("find"),
    h("input", { name: "words", placeholder: "Find a queue, message or key", "aria-label": "Find a queue, message or key", autocomplete: "off" }), h("kbd", "/"))),
  h("span.seg.w", { role: "group", "aria-label": "Charts show" }, span("", "5 min"), span("hour", "1 h")),
  h("span.live", dot(state.outage ? "dead" : "good"), h("span.w", `${state.outage ? "not live" : "live"}, from ${state.me.place}`)),
  h("button", { "aria-label": "Light or dark", onclick: switchTheme }, "◐"), h("button.own", { onclick: signOut }, "Sign out"));
}

function content() {
  if (page.needs && !may(page.needs)) return head(page.title, `${state.me.user} lacks the grant ${page.needs}. An administrator can add it with quern user grant.`);
  if (page.needs === "observe" && !state.live) return head(state.outage || page.title, state.outage ? "" : "Loading…");
  return [page.draw(state.live) || head(page.title, mistake ? "" : "Loading…"), mistake && h("p.row.dead", { role: "alert" }, mistake)];
}

function redraw() {
  if (state.me === undefined) return;
  if (state.me === null) {
    closeDialog();
    return show(app, gate());
  }
  const skip = event => { event.preventDefault(); document.getElementById("main").focus(); };
  const draw = () => show(app, h("a.skip", { href: "#main", onclick: skip }, "Skip to content"), navigation(),
    h("main", { id: "main", tabindex: -1 }, topBar(), h("", { key: location.hash }, content())));
  const charts = () => document.querySelectorAll(".chart").length, before = [charts(), app.drawn];
  draw();
  app.drawn = location.hash;
  if (String(before) !== String([charts(), app.drawn])) draw();  // new charts know their widths now
}

addEventListener("keydown", event => {
  if (!state.me || event.target.closest("input, select, textarea, dialog") || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key !== "/") return page.onkey?.(event.key);
  event.preventDefault();
  document.querySelector(".top input").focus();
});
addEventListener("hashchange", go);
addEventListener("resize", redraw);
document.addEventListener("visibilitychange", refresh);
Object.assign(state, { redraw, refresh });
if (localStorage.theme) root.dataset.theme = localStorage.theme;

const link = location.hash.match(/^#link=(\w+)$/)?.[1];
if (link) history.replaceState(null, "", "#/");
signIn(link && { link });
