// Draws the timeline on the canvas.
import { ARRIVES, data, element, fault_class, fault_name, flight, FROM, gaps, KIND, lane_of, packet_class, seconds,
    SENT, TO, violation_name } from "view_data.js";
import { arrows, fault_height, fault_top, faults_bottom, lane_height, left, matches, message_rows, overlaps,
    pinned_bottom, redraw, row_height, rows_top, ruler_height, us_per_pixel, view, x_of, y_of } from "view_layout.js";

export const canvas = element("canvas"), pen = canvas.getContext("2d");
export const colours = {};

// Takes the colours of the current theme from the classes in view.css.
export function read_colours() {
    const probe = document.body.appendChild(document.createElement("i"));
    probe.style.color = "var(--c)";
    for (const name of ["paper", "sunk", "line", "ink", "soft", "process", "network", "disk", "clock", "down", "leader",
        "violation", "ok", "fail", "info", "send", "receive", "peek", "change", "delete", "raft", "requests", "rest"]) {
        probe.className = name;
        colours[name] = getComputedStyle(probe).color;
    }
    probe.remove();
    redraw();
}

export function resize() {
    const ratio = window.devicePixelRatio || 1, stage = element("stage").getBoundingClientRect();
    view.width = Math.max(200, stage.width);
    view.height = Math.max(100, stage.height);
    canvas.width = view.width * ratio;
    canvas.height = view.height * ratio;
    pen.setTransform(ratio, 0, 0, ratio, 0, 0);
    pen.font = `11px ${getComputedStyle(document.body).fontFamily}`;
    pen.textBaseline = "middle";
    draw();
}

function box(colour, x, y, wide, tall, alpha = 1) {
    pen.fillStyle = colours[colour];
    pen.globalAlpha = alpha;
    pen.fillRect(x, y, wide, tall);
    pen.globalAlpha = 1;
}
// Writes the text if it fits into `room`, and returns whether it did.
function label(colour, text, x, y, room = Infinity) {
    if (room < 20 || pen.measureText(text).width > room) return false;
    pen.fillStyle = colours[colour];
    pen.fillText(text, x, y);
    return true;
}
function outline(x, y, wide, tall) {
    pen.strokeStyle = colours.ink;
    pen.strokeRect(Math.round(x) - 1.5, y - 1.5, Math.round(wide) + 3, tall + 3);
}
// Returns the left edge and the width of the visible part of an interval.
function extent({ from, until }) {
    const x = Math.max(left, x_of(from));
    return [x, Math.max(2, Math.min(view.width, x_of(until)) - x)];
}

// --- machines ---

function draw_band(colour, lane, interval, alpha) {
    if (!overlaps(interval)) return;
    const [x, wide] = extent(interval), tall = lane_height(lane) - 4;
    box(colour, x, y_of(lane) - tall / 2, wide, tall, alpha);
}
function draw_gaps() {
    for (const gap of gaps.filter(overlaps)) {
        const [x, wide] = extent(gap), length = `${((gap.until - gap.from + gap.hidden) / 1e6).toFixed(1)} s`;
        box("line", x, 0, wide, view.height, 0.45);
        [`${length}, not to scale`, length].some(text => label("soft", text, x + 5, view.height - 12, wide - 8));
    }
}
function draw_bands() {
    for (const fault of data.faults) {
        // The far side of a network fault is marked only while the fault is selected, or it would cover every lane.
        for (const name of fault === view.chosen ? [...fault.a, ...fault.b] : fault.a) {
            if (!lane_of.has(name)) continue;
            const until = data.core.includes(name) ? Math.min(fault.until, data.healed) : fault.until;
            const alpha = fault === view.chosen && fault.a.includes(name) ? 0.45 : 0.18;
            draw_band(fault_class(fault), lane_of.get(name), { from: fault.from, until }, alpha);
        }
    }
    for (const down of data.downs) draw_band("down", down.lane, down, 0.35);
}
function draw_leaders() {
    const written = [];  // by lane: where its last label ends
    for (const lead of data.leads.filter(overlaps)) {
        const [x, wide] = extent(lead), y = y_of(lead.lane);
        box("leader", x, y + 4 + lead.group % 4 * 4, wide, 2, 0.8);
        const text = `group ${lead.group} term ${lead.term}`, at = Math.max(x + 4, written[lead.lane] ?? 0);
        if (label("leader", text, at, y - 8, x + wide - at)) written[lead.lane] = at + pen.measureText(text).width + 12;
    }
}
function draw_arrows() {
    const packets = arrows();
    element("packets").textContent = packets ? "" : "zoom in to see them";
    for (const i of packets ?? []) {
        const x = x_of(flight(i, ARRIVES)), y = y_of(flight(i, TO));
        const from_x = x_of(flight(i, SENT)), from_y = y_of(flight(i, FROM));
        const angle = Math.atan2(y - from_y, x - from_x);
        pen.strokeStyle = colours[packet_class(flight(i, KIND))];
        pen.globalAlpha = 0.6;
        pen.beginPath();
        pen.moveTo(from_x, from_y);
        pen.lineTo(x, y);
        for (const side of [-0.45, 0.45]) {
            pen.lineTo(x - 5 * Math.cos(angle + side), y - 5 * Math.sin(angle + side));
            pen.lineTo(x, y);
        }
        pen.stroke();
    }
    pen.globalAlpha = 1;
}
function draw_operations() {
    const written = {};  // by client: where its last label ends
    for (const op of data.operations) {
        if (!overlaps(op) || !matches(op.text) || !lane_of.has(op.lane)) continue;
        const [x, wide] = extent(op), y = y_of(lane_of.get(op.lane));
        box(op.outcome, x, y - 6, wide, 12, 0.4);
        if (x < (written[op.lane] ?? 0) || !label("ink", op.kind, x + 3, y, wide - 6)) continue;
        written[op.lane] = x + pen.measureText(op.kind).width + 6;
    }
    const story = view.message?.steps.map(step => data.operations[step.operation]) ?? [];
    for (const op of [...story, view.chosen]) {
        if (!op?.outcome || !overlaps(op) || !lane_of.has(op.lane)) continue;
        const [x, wide] = extent(op);
        outline(x, y_of(lane_of.get(op.lane)) - 6, wide, 12);
    }
}

// --- messages ---

function draw_life({ steps }, y, tall) {
    const life = { from: steps[0].at, until: steps.at(-1).at };
    if (overlaps(life)) box("rest", extent(life)[0], y, extent(life)[1], 1);
    for (const step of steps) {
        // A later delete or change of visibility ends the lease early.
        const ended = steps.find(later => later.at > step.at && later.ok && later.epoch === step.epoch &&
            later.what !== "receive");
        const lease = { from: step.at, until: Math.min(step.lease, ended?.at ?? Infinity) };
        if (step.lease > 0 && overlaps(lease)) box("receive", extent(lease)[0], y - 3, extent(lease)[1], 7, 0.3);
    }
    for (const step of steps) box(step.what, x_of(step.at) - 1, y - tall / 2, 3, tall, step.ok ? 1 : 0.35);
}
function visible_rows() {
    const first = Math.max(0, Math.floor((pinned_bottom() - rows_top()) / row_height));
    const last = Math.max(0, Math.ceil((view.height - rows_top()) / row_height));
    return message_rows().slice(first, last).map((message, i) =>
        [message, rows_top() + (first + i + 0.5) * row_height]);
}

// --- the parts that do not scroll ---

function draw_names(rows) {
    box("paper", 0, 0, left, view.height);
    pen.fillStyle = colours.ink;
    data.lanes.forEach((lane, i) => pen.fillText(lane.name, 14, y_of(i), left - 18));
    pen.fillStyle = colours.soft;
    for (const [message, y] of rows) pen.fillText(message.name, 14, y, left - 18);
}
function draw_fault_lane() {
    box("sunk", 0, ruler_height, view.width, faults_bottom - ruler_height, 0.6);
    label("ink", "Faults", 14, ruler_height + 4 + fault_height / 2);
    for (const fault of data.faults.filter(overlaps)) {
        const [x, wide] = extent(fault), y = fault_top(fault), tall = fault_height - 3;
        box("paper", x, y, wide, tall);
        box(fault_class(fault), x, y, wide, tall, 0.35);
        box(fault_class(fault), x, y, 2, tall);
        const names = [`${fault_name(fault)} ${fault.a.join(", ")}`, fault_name(fault), fault.a.join(", ")];
        names.some(name => label("ink", name, x + 5, y + tall / 2 + 1, wide - 7));
        if (fault === view.chosen) outline(x, y, wide, tall);
    }
}
function draw_story_lane() {
    const y = (faults_bottom + pinned_bottom()) / 2;
    draw_life(view.message, y, 16);
    box("paper", 0, faults_bottom, left, pinned_bottom() - faults_bottom);
    pen.fillStyle = colours.ink;
    pen.fillText(view.message.name, 14, y, left - 18);
}
const is_free = (taken, from, wide) => taken.every(([begin, end]) => from > end || from + wide < begin);
function draw_ruler(taken) {
    const least = us_per_pixel() * 80, ten = 10 ** Math.floor(Math.log10(least));
    const unit = [2, 5, 10].map(n => n * ten).find(n => n >= least);
    const digits = Math.max(0, 6 - Math.floor(Math.log10(unit)));
    for (let t = Math.ceil(Math.max(0, view.from) / unit) * unit; t <= view.until; t += unit) {
        if (gaps.some(gap => t > gap.from && t < gap.until)) continue;
        if (!is_free(taken, x_of(t), pen.measureText(seconds(t, digits)).width + 6)) continue;
        box("line", Math.round(x_of(t)), 6, 1, ruler_height - 6);
        label("soft", seconds(t, digits), x_of(t) + 4, 13, view.width - x_of(t) - 6);
    }
}
// Draws the violations and the end of the fault phase. Repetitions, and labels that would collide, get only a tick.
// Returns the parts of the ruler that the labels take.
function draw_moments() {
    const moments = data.violations.map(violation => [violation.at, "violation", violation_name(violation)]);
    if (data.healed !== null) moments.push([data.healed, "soft", "healed"]);
    const taken = [], named = new Set();
    for (const [at, colour, text] of moments) {
        if (at < view.from || at > view.until) continue;
        const x = Math.round(x_of(at)), wide = pen.measureText(text).width + 12;
        const from = x + wide > view.width ? x - wide + 1 : x;
        const free = !named.has(text) && is_free(taken, from, wide);
        box(colour, x, ruler_height, 1, free ? view.height : 4);
        if (!free) continue;
        named.add(text);
        taken.push([from, from + wide]);
        box(colour, from, 5, wide, ruler_height - 5);
        label("paper", text, from + 6, 15);
    }
    return taken;
}

export function draw() {
    view.pending = false;
    box("paper", 0, 0, view.width, view.height);
    data.lanes.forEach((_, lane) => box("line", left, y_of(lane), view.width, 1));
    draw_gaps();
    draw_bands();
    draw_arrows();
    draw_leaders();
    draw_operations();
    const rows = visible_rows();
    for (const [message, y] of rows) draw_life(message, y, 9);
    draw_names(rows);
    box("line", 0, rows_top() - 6, view.width, 1);
    box("paper", 0, 0, view.width, pinned_bottom());
    draw_fault_lane();
    if (view.message) draw_story_lane();
    for (const y of [ruler_height, faults_bottom, pinned_bottom()]) box("line", 0, y, view.width, 1);
    draw_ruler(draw_moments());
}
view.draw = draw;
