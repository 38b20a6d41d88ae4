// Put after the page's own script by view_browser_test.cc: turns the wheel, types, presses and drags with events
// as a browser makes them, and notes what is drawn and told. The notes become the text of an element that the
// test reads; what they must say stands in the test.
import { ARRIVES, data, element, flight, flight_count, FROM, kind_name, KIND, lane_of, SENT, TO } from "view_data.js";
import { canvas, colours, draw } from "view_draw.js";
import { choose } from "view_input.js";
import { fault_top, faults_bottom, left, message_rows, pinned_bottom, row_height, rows_top, show_all, us_of,
    us_per_pixel, view, x_of, y_of, zoom } from "view_layout.js";

const notes = {};
const pen = canvas.getContext("2d");
const page_box = () => canvas.getBoundingClientRect();

// --- what a drawing holds ----------------------------------------------------------------------------

let heard = null;
for (const [name, note] of Object.entries({
    fillText: text => heard.words.push(String(text)),
    fillRect: (x, y, wide, tall) => {
        if (tall >= 15 && wide > 3) heard.bands.push({ colour: pen.fillStyle, x, wide, y: y + tall / 2 });
        // Operations alone are drawn so high and so pale.
        if (tall === 12 && Math.abs(pen.globalAlpha - 0.4) < 0.01) ++heard.operations;
    },
    moveTo: () => { heard.lines[pen.strokeStyle] = (heard.lines[pen.strokeStyle] || 0) + 1; },
})) {
    const real = pen[name];
    pen[name] = function (...values) {
        if (heard) note(...values);
        return real.apply(pen, values);
    };
}
// Returns a colour of the page in the form in which the canvas reports it.
function canvas_colour(name) {
    pen.fillStyle = colours[name];
    return pen.fillStyle;
}
// Returns the lanes that have a band of that colour; "faults" is the fault lane.
function banded_lanes(bands, name) {
    const lane = band => band.y < faults_bottom ? "faults"
        : data.lanes.find((_, i) => Math.abs(y_of(i) - band.y) < 1)?.name;
    return [...new Set(bands.filter(band => band.colour === canvas_colour(name)).map(lane))].filter(Boolean).sort();
}
// What was done since the last one must have asked for it.
function drawing() {
    if (!view.pending) throw new Error("nothing asked for a drawing");
    heard = { words: [], bands: [], lines: {}, operations: 0 };
    draw();
    const all = heard;
    heard = null;
    const message_names = new Set(data.messages.map(m => m.name));
    return {
        from: view.from, until: view.until,
        ticks: all.words.filter(w => / s$/.test(w)),
        terms: all.words.filter(w => /^group \d+ term \d+$/.test(w)),
        messages: all.words.filter(w => message_names.has(w)),
        lanes: all.words.filter(w => lane_of.has(w)),
        violations: all.words.filter(w => / violated$/.test(w)),
        bands: Object.fromEntries(["down", "process", "clock", "disk", "network"].map(n =>
            [n, banded_lanes(all.bands, n)])),
        operations: all.operations, rows: message_rows().length,
        arrows: Object.fromEntries(["raft", "requests", "rest"].map(n => [n, all.lines[canvas_colour(n)] || 0])),
    };
}
const texts = selector => [...document.querySelectorAll(selector)].map(node => node.textContent);
const told = () => ({ title: texts("#detail h2")[0], text: element("detail").textContent,
    first_pre: texts("#detail pre")[0], steps: texts("#detail .story b"), current: texts("nav [aria-current] b") });

// --- hands -------------------------------------------------------------------------------------------

const at = (x, y) => ({ clientX: page_box().left + x, clientY: page_box().top + y, bubbles: true,
    cancelable: true, pointerId: 1, button: 0 });
function wheel(x, y, delta, shift) {
    canvas.dispatchEvent(new WheelEvent("wheel", { ...at(x, y), deltaY: delta, shiftKey: !!shift }));
}
function press(x, y) {
    canvas.dispatchEvent(new PointerEvent("pointerdown", at(x, y)));
    canvas.dispatchEvent(new PointerEvent("pointerup", at(x, y)));
    drawing();
    return told();
}
function drag(x, y, to_x, to_y) {
    canvas.dispatchEvent(new PointerEvent("pointerdown", at(x, y)));
    canvas.dispatchEvent(new PointerEvent("pointermove", at((x + to_x) / 2, (y + to_y) / 2)));
    canvas.dispatchEvent(new PointerEvent("pointermove", at(to_x, to_y)));
    canvas.dispatchEvent(new PointerEvent("pointerup", at(to_x, to_y)));
}
function type(text) {
    element("filter").value = text;
    element("filter").dispatchEvent(new InputEvent("input", { bubbles: true }));
}
function key(name) {
    document.body.dispatchEvent(new KeyboardEvent("keydown", { key: name, bubbles: true, cancelable: true }));
}
const click = id => element(id).click();
// Turns the wheel over a moment until so much of the run is seen, with the moment in the middle.
function go_to(us, span) {
    click("all");
    for (let i = 0; i < 100 && view.until - view.from > span * 1.5; ++i) {
        wheel(x_of(us), 40, -300);
        drag(x_of(us), 40, (left + view.width) / 2, 40);
    }
    return drawing();
}

// --- what is tried -----------------------------------------------------------------------------------

function look_at_opening() {
    notes.opening = { ...told(), verdict: element("title").textContent, faults: texts("#faults b"),
        places: texts("#faults small"), legend: element("legend").textContent, drawing: drawing(),
        injected: document.querySelectorAll("#injected").length };
}
function try_theme() {
    const corner = () => { drawing(); return [...pen.getImageData(1, 1, 1, 1).data]; };
    click("theme");
    const other = corner();
    click("theme");
    notes.theme = { other, first: corner() };
}
function try_zoom() {
    key("Escape");
    click("all");
    notes.all = drawing();
    const x = left + (view.width - left) / 4, moment = us_of(x);
    wheel(x, 100, -300);
    notes.wheel = { ...drawing(), moment, under_cursor: us_of(x) };
    click("in");
    notes.zoomed_in = drawing();
    click("out");
    notes.zoomed_out = drawing();
    drag(500, 100, 400, 100);
    notes.dragged = { ...drawing(), by: 100 * us_per_pixel() };
    canvas.dispatchEvent(new MouseEvent("dblclick", at(500, 100)));
    notes.double_click = drawing();
    key("0");
    notes.all_again = drawing();
}
// In the midst of the run, where arrows are drawn one by one.
function try_filter() {
    const middle = data.operations[data.operations.length >> 1];
    notes.before = go_to(middle.from, 250e3);
    const name = message_rows()[0].name;
    type(name);
    notes.few_messages = { name, ...drawing() };
    type(middle.text.split(" ")[0]);
    notes.one_operation = drawing();
    type("no such thing anywhere");
    notes.nothing = drawing();
    type("forward_reply");
    notes.one_kind = drawing();
    type("");
    notes.after = drawing();
    click("show-raft");
    notes.without_raft = drawing();
    click("show-requests");
    notes.without_requests = drawing();
    click("show-messages");
    notes.without_messages = drawing();
    for (const id of ["show-raft", "show-requests", "show-messages"]) click(id);
    notes.ticked_again = drawing();
    click("show-rest");
    notes.with_rest = drawing();
    click("show-rest");
    drawing();
}
function press_operation() {
    const number = data.operations.length >> 1, op = data.operations[number];
    go_to((op.from + op.until) / 2, Math.max(40, (op.until - op.from) * 4));
    notes.operation = { number, ...press(x_of((op.from + op.until) / 2), y_of(lane_of.get(op.lane))) };
}
function press_arrow() {
    let number = flight_count >> 1;
    const apart = i => Math.abs(flight(i, FROM) - flight(i, TO));
    while (kind_name(flight(number, KIND)) !== "raft" || apart(number) !== 1) ++number;
    const middle = (flight(number, SENT) + flight(number, ARRIVES)) / 2;
    go_to(middle, (flight(number, ARRIVES) - flight(number, SENT)) * 3);
    const y = (y_of(flight(number, FROM)) + y_of(flight(number, TO))) / 2;
    notes.arrow = { number, ...press(x_of(middle), y) };
}
// Where nothing flies, or an arrow would be nearer.
function press_band() {
    const band = data.downs[0];
    const reach = 40;
    let moment = band.from + 1;
    const flies = us => {
        for (let i = 0; i < flight_count; ++i) {
            if (flight(i, SENT) <= us + reach && flight(i, ARRIVES) >= us - reach) return true;
        }
        return false;
    };
    while (moment < band.until && flies(moment)) moment += 2 * reach;
    go_to(moment, reach);
    notes.band = press(x_of(moment), y_of(band.lane) + 14);
}
function press_message() {
    click("all");
    drawing();
    for (let i = 0; i < 100 && rows_top() > pinned_bottom() + 200; ++i) { wheel(300, 100, 100, true); drawing(); }
    const row = 3, { name, steps } = message_rows()[row];
    notes.message = { name, operations: steps.map(step => step.operation),
        ...press(300, rows_top() + row * row_height + 5) };
}
function press_violations() {
    wheel(300, 100, -1e6, true);
    notes.violations = [...element("violations").querySelectorAll("button")].map(button => {
        click("all");
        button.click();
        return { ...told(), drawing: drawing(), injected: document.querySelectorAll("#injected").length };
    });
}
function press_faults() {
    notes.listed_faults = [...element("faults").querySelectorAll("button")].map(button => {
        click("all");
        button.click();
        return { ...told(), drawing: drawing() };
    });
    click("all");
    notes.lane_faults = data.faults.map(fault => press(x_of((fault.from + fault.until) / 2), fault_top(fault) + 5));
}
function find_by_keys() {
    key("/");
    const focused = document.activeElement.id, name = data.messages.at(-1).name;
    type(name);
    element("filter").dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", bubbles: true }));
    notes.found = { focused, name, ...told() };
    type("");
}
// Zooms through the whole run and back, choosing things on the way.
function measure() {
    const times = [];
    show_all();
    for (let i = 0; i < 40; ++i) {
        const begun = performance.now();
        draw();
        pen.getImageData(0, 0, 1, 1);
        times.push(performance.now() - begun);
        choose(left + (view.width - left) * (i % 10) / 10, i * 17 % view.height);
        if (i < 20) zoom(0.6, data.end * (i % 7) / 7); else zoom(1.7);
    }
    times.sort((a, b) => a - b);
    notes.draw_ms = { median: times[20], most: times[39] };
}

const attempts = location.hash === "#opening" ? [] : [try_theme, try_zoom, try_filter, press_operation, press_arrow,
    press_band, press_message, press_violations, press_faults, find_by_keys, measure];
view.pending = true;  // the page has drawn itself once already
for (const attempt of [look_at_opening, ...attempts]) {
    try { attempt(); } catch (error) { notes.failed = `${attempt.name}: ${error.message}`; break; }
}
notes.errors = window.errors;
notes.flights = flight_count;
const paper = document.createElement("script");
paper.type = "application/json";
paper.id = "notes";
paper.textContent = JSON.stringify(notes).replaceAll("<", "\\u003c");
document.body.append(paper);
