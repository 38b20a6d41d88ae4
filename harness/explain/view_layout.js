// What the timeline shows and where: the visible interval, the lanes, the filter and the selection.
import { data, flight, flights_between, KIND, packet_class } from "view_data.js";

export const left = 72, ruler_height = 24, fault_height = 18, row_height = 14;
const right = 12, fault_rows_max = 7, story_height = 28;
const arrows_span_max = 500e3, arrows_max = 3000;

export const view = {
    from: 0, until: Math.max(1, data.end), down: 0, width: 0, height: 0,
    filter: "", shown: { raft: true, requests: true, rest: false, messages: true },
    chosen: null,   // a fault or an operation
    message: null,  // the message whose story is open
    pending: false, draw: null,
};

export function redraw() {
    if (!view.pending) requestAnimationFrame(view.draw);
    view.pending = true;
}

// --- time ---

export const span = () => view.until - view.from;
export const us_per_pixel = () => span() / (view.width - left - right);
export const x_of = us => left + (us - view.from) / us_per_pixel();
export const us_of = x => view.from + (x - left) * us_per_pixel();

function show(from, until) {
    Object.assign(view, { from, until });
    redraw();
}
export function move(us) {
    const from = Math.max(-span() / 2, Math.min(data.end - span() / 2, view.from + us));
    show(from, from + span());
}
export function zoom(factor, around = view.from + span() / 2) {
    const wanted = Math.min(data.end * 1.1 + 1, Math.max(20, span() * factor));
    const from = around - wanted * (around - view.from) / span();
    show(from, from + wanted);
    move(0);
}
export const show_all = () => show(0, Math.max(1, data.end));
export function show_moment(us) {
    const half = Math.min(span(), 200e3) / 2;
    show(us - half, us + half);
}
// Shows the interval with some context on both sides.
export function show_interval(from, until) {
    const margin = Math.max(500e3, (until - from) * 0.15);
    show(Math.max(0, from - margin), Math.min(data.end * 1.02 + 1, until + margin));
}

// --- lanes: the faults and the open message stay at the top, machines and other messages scroll ---

// Faults that overlap get rows of their own, as long as there are rows.
export const fault_rows = new Map();
const row_ends = [];
for (const fault of data.faults) {
    let row = row_ends.findIndex(end => end < fault.from);
    if (row < 0) row = row_ends.length < fault_rows_max ? row_ends.length : row_ends.indexOf(Math.min(...row_ends));
    row_ends[row] = Math.max(row_ends[row] ?? 0, fault.until);
    fault_rows.set(fault, row);
}
export const fault_top = fault => ruler_height + 5 + fault_rows.get(fault) * fault_height;
export const faults_bottom = ruler_height + 8 + Math.max(1, row_ends.length) * fault_height;
export const pinned_bottom = () => faults_bottom + (view.message ? story_height : 0);

export const lane_height = lane => ({ storage: 40, balancer: 28, client: 22 })[data.lanes[lane].kind];
const lane_middles = [];
let lanes_height = 4;
for (const kind of ["storage", "balancer", "client"]) {
    for (const [lane, machine] of data.lanes.entries()) {
        if (machine.kind !== kind) continue;
        lane_middles[lane] = lanes_height + lane_height(lane) / 2;
        lanes_height += lane_height(lane);
    }
}
export const y_of = lane => pinned_bottom() + lane_middles[lane] - view.down;
export const lane_at = y => data.lanes.findIndex((_, lane) => Math.abs(y - y_of(lane)) <= lane_height(lane) / 2);
export const rows_top = () => pinned_bottom() + lanes_height + 12 - view.down;

export function scroll(pixels) {
    const most = rows_top() + view.down + message_rows().length * row_height + 12 - view.height;
    view.down = Math.max(0, Math.min(most, view.down + pixels));
    redraw();
}

// --- what passes the filter ---

export const matches = text => view.filter === "" || text.toLowerCase().includes(view.filter);
export const overlaps = thing => thing.until >= view.from && thing.from <= view.until;

const life_ends = new Map(data.messages.map(message =>
    [message, message.steps.reduce((end, step) => Math.max(end, step.at, step.lease), 0)]));

export function message_rows() {
    if (!view.shown.messages) return [];
    const named = view.filter !== "" && data.messages.some(message => matches(message.name));
    return data.messages.filter(message => message.steps[0].at <= view.until && life_ends.get(message) >= view.from &&
        (!named || matches(message.name)));
}

// Returns the packets to draw as arrows, or null if the view is too wide for arrows to be readable.
export function arrows() {
    if (span() > arrows_span_max) return null;
    const named = Object.values(data.kinds).some(matches);
    const kinds = new Set(Object.keys(data.kinds).map(Number).filter(kind =>
        view.shown[packet_class(kind)] && (!named || matches(data.kinds[kind]))));
    const found = flights_between(view.from, view.until).filter(i => kinds.has(flight(i, KIND)));
    return found.length > arrows_max ? null : found;
}
