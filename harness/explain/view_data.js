// The run, as view.cc wrote it into the page, and the words for its parts. Times are in microseconds.
// The run of a user's consumer (harness/consumer/timeline_page.cc) has `data.consumer`, and no packets or machines.
export const element = id => document.getElementById(id);
export const data = JSON.parse(element("data").textContent);
export const lane_of = new Map(data.lanes.map((lane, i) => [lane.name, i]));

// A consumer's chart draws long times without events short, so its places are not its times.
export const gaps = data.consumer?.gaps ?? [];
const time_at = us => gaps.reduce((time, { from, until, hidden }) =>
    time + hidden * Math.max(0, Math.min(1, (us - from) / (until - from))), us);

export const seconds = (us, digits = 3) => `${(time_at(us) / 1e6).toFixed(digits)} s`;
export const counted = (n, noun) => `${n.toLocaleString("en-US")} ${noun}${n === 1 ? "" : "s"}`;
export const in_words = name => name[0].toUpperCase() + name.slice(1).replaceAll("_", " ");

// Returns the first index below `count` whose time is not before `us`.
export function lower_bound(count, time_of, us) {
    let low = 0, high = count;
    while (low < high) {
        const middle = (low + high) >> 1;
        if (time_of(middle) < us) low = middle + 1; else high = middle;
    }
    return low;
}

// --- packets: six numbers each, ordered by the time they were sent ---

const flights = Int32Array.from(data.flights);
export const flight_count = flights.length / 6;
export const FROM = 0, TO = 1, SENT = 2, ARRIVES = 3, KIND = 4, BYTES = 5;
export const flight = (i, field) => flights[i * 6 + field];
export const kind_name = kind => data.kinds[kind] || "bytes";

export function packet_class(kind) {
    if (/^(raft|snapshot_)/.test(kind_name(kind))) return "raft";
    return /^(request|response|forward|query)/.test(kind_name(kind)) ? "requests" : "rest";
}

// Slow packets are listed apart, so that the search for the others need not look far back.
const swift_us = 10e3, slow = [];
for (let i = 0; i < flight_count; ++i) {
    if (flight(i, ARRIVES) - flight(i, SENT) > swift_us) slow.push(i);
}

// Returns the packets that are in flight at some time in the interval.
export function flights_between(from, until) {
    const sent = i => flight(i, SENT);
    const first = lower_bound(flight_count, sent, from - swift_us), last = lower_bound(flight_count, sent, until);
    const found = slow.filter(i => i < first);
    for (let i = first; i < last; ++i) found.push(i);
    return found.filter(i => flight(i, ARRIVES) >= from);
}

// --- messages ---

// True if the step used the receipt of a lease that a later one had replaced.
export const is_stale = (step, steps) => /delete|change/.test(step.what) &&
    steps.some(other => other.what === "receive" && other.at < step.at && other.epoch > step.epoch);

// --- faults and violations ---

export function fault_class({ kind, colour }) {
    if (colour) return colour;
    if (/^(kill|power_loss|pause)$/.test(kind)) return "process";
    if (kind.startsWith("clock")) return "clock";
    return /^disk|_error$|_write$|^bit_rot$|^file_/.test(kind) ? "disk" : "network";
}

const fault_names = { kill: "Process killed", pause: "Process paused", clog: "Clogged link",
    partition_one_way: "One-way partition", refuse: "Connections refused", reset: "Connections reset",
    half_open: "Half-open connections", latent_error: "Unreadable sectors", disk_slow: "Slow disk",
    group_cut: "Raft group cut off" };
export const fault_name = ({ kind }) => fault_names[kind] ?? (kind.includes(" ") ? kind : in_words(kind));

// Returns "s3 (@leader) ↔ s1, s2".
export function fault_place(fault) {
    const here = (fault.a.join(", ") || "no machine") + (fault.target ? ` (${fault.target})` : "");
    if (fault.b.length === 0) return here;
    return `${here} ${/^(partition_one_way|corrupt_bytes)$/.test(fault.kind) ? "→" : "↔"} ${fault.b.join(", ")}`;
}

export const is_crash = violation => violation.invariant.startsWith("crash");
export function violation_name(violation) {
    if (data.consumer) return "Failure";
    return is_crash(violation) ? "Crash" : `${violation.invariant} violated`;
}
