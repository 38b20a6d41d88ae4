// Fills the details panel. Text from the run enters the page only as text nodes, never as markup.
import { ARRIVES, BYTES, counted, data, element, fault_class, fault_name, fault_place, flight, FROM, in_words,
    is_stale, KIND, kind_name, lower_bound, seconds, SENT, TO, violation_name } from "view_data.js";
import { redraw, show_interval, show_moment, view } from "view_layout.js";

const log_lines_max = 40, context_max = 12;

// Makes an element from "tag.class.class" and its children. Children that are false or missing are left out.
export function h(name, ...children) {
    const [tag, ...classes] = name.split(".");
    const node = document.createElement(tag);
    node.classList.add(...classes);
    node.append(...children.filter(Boolean));
    return node;
}

const nav_buttons = new Map();  // by fault or violation

function mark_current(within, button) {
    for (const other of within.querySelectorAll("[aria-current]")) other.removeAttribute("aria-current");
    button?.setAttribute("aria-current", "true");
}

// Makes a list entry that can be clicked. With `thing`, it is marked whenever that is selected.
export function item({ colour, title, at, note, open, thing }) {
    const button = h(`button.item.${colour}`, h("span.dot"), h("b", title), h("time", seconds(at)),
        note && h("small", note));
    button.addEventListener("click", open);
    if (thing) {
        nav_buttons.set(thing, button);
        button.title = note;
    }
    return h("li", button);
}

function present({ thing = null, chosen = null, message = null }, title, ...parts) {
    Object.assign(view, { chosen, message });
    element("detail").replaceChildren(h("h2", title), ...parts.filter(Boolean));
    element("detail").scrollTop = 0;
    mark_current(document.querySelector("nav"), nav_buttons.get(thing));
    redraw();
}

const folded = (title, text) => text && h("details", h("summary", title), h("pre", text));
const section = (title, entries) => entries.length === 0 ? [] : [h("h3", title), h("ol", ...entries)];
const during = (from, until) => data.faults.filter(fault => fault.from <= until && fault.until >= from);

// Returns the log around a moment, of one machine or of all.
function log_near(us, reach, machine) {
    const time_of = i => data.words[i][0];
    const lines = data.words.slice(lower_bound(data.words.length, time_of, us - reach),
        lower_bound(data.words.length, time_of, us + reach + 1)).filter(([, who]) => !machine || who === machine);
    const first = Math.max(0, lower_bound(lines.length, i => lines[i][0], us) - log_lines_max / 2);
    return lines.slice(first, first + log_lines_max).map(([at, who, text]) => `${seconds(at, 6)} ${who} ${text}`)
        .join("\n");
}

export const fault_entry = fault => ({ colour: fault_class(fault), title: fault_name(fault), at: fault.from,
    note: fault_place(fault), open: () => { show_interval(fault.from, fault.until); open_fault(fault); } });
const leader_entry = lead => ({ colour: "leader", title: `${data.lanes[lead.lane].name} leads group ${lead.group}`,
    at: lead.from, note: `term ${lead.term}`, open: () => show_moment(lead.from) });
const fault_section = (from, until) => section("Faults at the time", during(from, until).map(fault_entry).map(item));

// --- the story of a message ---

const step_words = { send: ["Sent", "Send"], receive: ["Received", "Receive"], peek: ["Peeked at", "Peek"],
    delete: ["Deleted", "Delete"], change: ["Visibility changed", "Visibility change"] };
const protocol_words = { native: "native", sqs_json: "SQS JSON", sqs_query: "SQS Query" };

const consumer_entry = op => ({ colour: op.colour, title: op.text, at: op.from,
    open: () => { view.chosen = op; show_moment(op.from); } });

function step_entry(step, _, steps) {
    const op = data.operations[step.operation], stale = is_stale(step, steps);
    if (data.consumer) return consumer_entry(op);
    const notes = [step.note, step.lease > 0 && `leased until ${seconds(step.lease)}`,
        stale && "with the receipt of an earlier delivery"];
    const verb = step_words[step.what][step.ok && !stale ? 0 : 1];
    return { colour: step.what, title: `${verb} by ${op.lane} (${protocol_words[op.protocol]})`, at: step.at,
        note: notes.filter(Boolean).join(" · "), open: () => { view.chosen = op; show_moment(step.at); } };
}

// Returns the steps of operators and of the planner that name the message's queue or group, and the moments at which no
// replica held the message any more.
function cluster_steps(message, from, until) {
    const names = text => [`queue ${message.queue}`, `group ${message.group}`].some(name =>
        `${text.replace(/[:,]/g, "")} `.includes(` ${name} `));
    const is_gone = text => data.messages[data.watched] === message && text.startsWith("held by no");
    return data.words.filter(([at, , text]) => at >= from && at <= until &&
        (is_gone(text) || (/^(operator|planner) /.test(text) && names(text))))
        .sort((a, b) => is_gone(b[2]) - is_gone(a[2]))
        .map(([at, , text]) => ({ colour: "soft", at, open: () => show_moment(at),
            title: is_gone(text) ? "No running replica holds it" : text.replace(" ", ": ") }));
}

// Returns what else could have affected the message: faults, new leaders of its group, and purges of its queue.
function story_context(message, from, until) {
    const within = thing => thing.from >= from && thing.from <= until;
    const faults = during(from, until).map(fault => ({ ...fault_entry(fault),
        open: () => { view.chosen = fault; show_interval(fault.from, fault.until); } }));
    const leaders = data.leads.filter(lead => lead.group === message.group && within(lead)).map(leader_entry);
    const purges = data.operations.filter(op => op.queue === message.queue && /^(purge|delete_queue)$/.test(op.kind) &&
        op.outcome !== "fail" && within(op)).map(op => ({ colour: "soft", title: `${in_words(op.kind)} by ${op.lane}`,
        at: op.from, open: () => show_moment(op.from) }));
    return [...cluster_steps(message, from, until), ...purges, ...faults, ...leaders]
        .map(entry => ({ ...entry, colour: `${entry.colour}.context` }));
}

// Returns the violations that a story tells: the given one, or else all that name the message.
const violations_in = (message, violation) =>
    violation ? [violation] : data.violations.filter(each => data.messages[each.message] === message);

function story_interval(message, violation) {
    const times = [...message.steps, ...violations_in(message, violation)].map(step => step.at);
    return [Math.min(...times), Math.max(...times)];
}

export function open_message(message, violation) {
    const context = story_context(message, ...story_interval(message, violation));
    const alarms = violations_in(message, violation).map(each => ({ colour: "violation", title: violation_name(each),
        at: each.at, open: () => show_moment(each.at) }));
    const entries = [...context.slice(0, context_max), ...message.steps.map(step_entry), ...alarms];
    const story = h("ol.story", ...entries.sort((a, b) => a.at - b.at).map(item));
    story.addEventListener("click", event => mark_current(story, event.target.closest("button")));
    present({ thing: violation, message }, `Story of message ${message.name}`,
        violation && h("p.alarm", violation.text), message.body && h("pre", message.body), story,
        context.length > context_max &&
            h("p.soft", `Other events not listed: ${context.length - context_max}`),
        folded("Operations in full", message.steps.map(step => data.operations[step.operation].text).join("\n\n")));
}

export function show_message(message, violation) {
    show_interval(...story_interval(message, violation));
    open_message(message, violation);
}

// --- everything else that can be selected ---

function operation_parts(op) {
    const number = data.operations.indexOf(op);
    const messages = data.messages.filter(message => message.steps.some(step => step.operation === number));
    const outcome = { ok: "Succeeded", fail: "Refused", info: "Outcome unknown" }[op.outcome];
    const facts = [outcome, `${seconds(op.from, 6)} to ${seconds(op.until, 6)}`, protocol_words[op.protocol]];
    return [h("p.soft", data.consumer ? seconds(op.from, 6) : facts.join(" · ")), h("pre", op.text),
        ...section("Messages", messages.map(message => item({ colour: "send", title: message.name,
            at: message.steps[0].at, open: () => show_message(message) })))];
}

export function open_operation(op) {
    present({ chosen: op }, `${in_words(op.kind)} by ${op.lane}`, ...operation_parts(op),
        ...fault_section(op.from, op.until));
}

function open_consumer_run() {
    const [failure] = data.violations;
    show_interval(0, data.end);
    present({ thing: failure }, "What happened", h("p.alarm", failure.text),
        data.consumer.details && h("pre", data.consumer.details),
        h("ol.story", ...data.operations.map(consumer_entry).map(item)),
        ...data.messages.filter(message => message.body).slice(0, context_max)
            .flatMap(({ name, body }) => [h("h3", `Body of ${name}`), h("pre", body)]),
        data.consumer.replay && h("pre", data.consumer.replay),
        ...data.consumer.output.map(({ name, text }) => folded(`Output of ${name}`, text)),
        folded("Scenario", data.plan));
}

export function show_violation(violation) {
    if (data.consumer) return open_consumer_run();
    if (violation.message !== undefined) return show_message(data.messages[violation.message], violation);
    const op = data.operations[violation.operation];
    show_interval(Math.min(violation.at, op?.from ?? Infinity), violation.at);
    present({ thing: violation, chosen: op }, `${violation_name(violation)} at ${seconds(violation.at, 6)}`,
        h("p", `The guarantee: ${violation.guarantee}`), h("p.alarm", violation.text),
        ...(op ? [h("h3", `${in_words(op.kind)} by ${op.lane}`), ...operation_parts(op)] : []),
        ...fault_section(op?.from ?? violation.at, violation.at),
        folded("Log around this moment", log_near(violation.at, 500e3)));
}

export function open_fault(fault) {
    if (data.consumer) {
        present({ thing: fault, chosen: fault }, fault_name(fault),
            h("p", `${fault_place(fault)} at ${seconds(fault.from)}`), folded("Scenario", data.plan));
        return;
    }
    const leaders = data.leads.filter(lead => lead.from >= fault.from && lead.from <= fault.until);
    const operations = data.operations.filter(op => op.from <= fault.until && op.until >= fault.from);
    const ended = outcome => operations.filter(op => op.outcome === outcome).length;
    present({ thing: fault, chosen: fault }, fault_name(fault), h("p", fault_place(fault)),
        h("p.soft", `${seconds(fault.from)} to ${seconds(fault.until)}. ${counted(operations.length, "operation")} ` +
            `at the time: ${ended("ok")} succeeded, ${ended("fail")} refused, ${ended("info")} unknown.`),
        ...(fault.planned ? [h("h3", "In the plan"), h("pre", fault.planned)] : []),
        ...section("New leaders", leaders.map(leader_entry).map(item)),
        folded("Log around its start", log_near(fault.from, 500e3)));
}

export function open_packet(i) {
    const [from, to] = [FROM, TO].map(end => data.lanes[flight(i, end)].name);
    present({ message: view.message }, `${in_words(kind_name(flight(i, KIND)))} from ${from} to ${to}`,
        h("pre", `sent     ${seconds(flight(i, SENT), 6)}\narrives  ${seconds(flight(i, ARRIVES), 6)}\n` +
            `${flight(i, BYTES)} bytes`));
}

export function open_moment(lane, us, reach) {
    const name = data.lanes[lane].name, log = log_near(us, reach, name);
    const down = data.downs.find(each => each.lane === lane && each.from <= us && each.until >= us);
    const faults = during(us, us).filter(fault => fault.a.includes(name) || fault.b.includes(name));
    present({ message: view.message }, `${name} at ${seconds(us, 6)}`,
        down && h("p", `Not running from ${seconds(down.from)} to ${seconds(down.until)}.`),
        ...section("Faults on this machine", faults.map(fault_entry).map(item)),
        log ? h("pre", log) : h("p.soft", "It logged nothing at this moment."));
}

export function open_summary() {
    if (data.consumer) {
        open_consumer_run();
        return;
    }
    const outcomes = outcome => data.operations.filter(op => op.outcome === outcome).length;
    const machines = kind => data.lanes.filter(lane => lane.kind === kind).length;
    present({}, "This run",
        h("p", `${counted(machines("storage"), "storage node")}, ${counted(machines("balancer"), "balancer")} and ` +
            `${counted(machines("client"), "client")}; ${counted(data.messages.length, "message")} and ` +
            `${counted(data.leads.length, "leader election")}.`),
        h("p", `Of ${counted(data.operations.length, "operation")}, ${outcomes("ok")} succeeded, ${outcomes("fail")} ` +
            `were refused and ${outcomes("info")} had an unknown outcome.`),
        h("p.soft", "Select a fault, an operation or a message to see its details here. Scroll to zoom and drag to " +
            "move, or use +, −, 0 and the arrow keys. Press / to find a message, and Esc to come back here."),
        folded("Plan", data.plan));
}
