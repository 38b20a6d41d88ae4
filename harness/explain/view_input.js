// Connects the pointer, the keyboard and the controls to the timeline.
import { ARRIVES, data, element, fault_name, fault_place, flight, FROM, SENT, TO } from "view_data.js";
import { open_fault, open_message, open_moment, open_operation, open_packet, open_summary, show_message }
    from "view_details.js";
import { canvas } from "view_draw.js";
import { arrows, fault_height, fault_top, faults_bottom, lane_at, matches, message_rows, move, pinned_bottom, redraw,
    row_height, rows_top, scroll, show_all, show_interval, span, us_of, us_per_pixel, view, x_of, y_of, zoom }
    from "view_layout.js";

const reach_pixels = 5;

function nearest_packet(x, y) {
    let best = -1, least = reach_pixels;
    for (const i of arrows() ?? []) {
        const x0 = x_of(flight(i, SENT)), y0 = y_of(flight(i, FROM));
        const dx = x_of(flight(i, ARRIVES)) - x0, dy = y_of(flight(i, TO)) - y0;
        const part = Math.max(0, Math.min(1, ((x - x0) * dx + (y - y0) * dy) / (dx ** 2 + dy ** 2 || 1)));
        const far = Math.hypot(x - x0 - part * dx, y - y0 - part * dy);
        if (far < least) [least, best] = [far, i];
    }
    return best;
}

function nearest(things, x) {
    const distance = thing => Math.max(0, x_of(thing.from) - x, x - x_of(thing.until));
    return things.filter(thing => distance(thing) <= reach_pixels)
        .sort((a, b) => distance(a) - distance(b) || b.from - a.from)[0];
}
const fault_at = (x, y) =>
    nearest(data.faults.filter(fault => y >= fault_top(fault) && y < fault_top(fault) + fault_height), x);

// Opens whatever is drawn at that point of the canvas.
export function choose(x, y) {
    if (y < faults_bottom) return fault_at(x, y) && open_fault(fault_at(x, y));
    if (y < pinned_bottom()) return open_message(view.message);
    if (y > rows_top()) {
        const message = message_rows()[Math.floor((y - rows_top()) / row_height)];
        return message && open_message(message);
    }
    const lane = lane_at(y);
    if (lane < 0) return undefined;
    const op = nearest(data.operations.filter(each => each.lane === data.lanes[lane].name && matches(each.text)), x);
    if (op) return open_operation(op);
    const packet = nearest_packet(x, y);
    if (packet >= 0) return open_packet(packet);
    return open_moment(lane, us_of(x), Math.max(us_per_pixel() * reach_pixels, 1000));
}

function listen_to_pointer() {
    let drag = null;
    canvas.addEventListener("wheel", event => {
        event.preventDefault();
        if (event.shiftKey) scroll(event.deltaY || event.deltaX);
        else zoom(Math.exp(Math.max(-1, Math.min(1, event.deltaY / 300))), us_of(event.offsetX));
    }, { passive: false });
    canvas.addEventListener("pointerdown", event => {
        drag = { x: event.offsetX, y: event.offsetY, far: 0 };
        canvas.setPointerCapture(event.pointerId);
    });
    canvas.addEventListener("pointermove", event => {
        const fault = fault_at(event.offsetX, event.offsetY);
        canvas.title = fault ? `${fault_name(fault)}: ${fault_place(fault)}` : "";
        if (!drag) return;
        const dx = event.offsetX - drag.x, dy = event.offsetY - drag.y;
        drag = { x: event.offsetX, y: event.offsetY, far: drag.far + Math.abs(dx) + Math.abs(dy) };
        move(-dx * us_per_pixel());
        scroll(-dy);
    });
    canvas.addEventListener("pointerup", event => {
        if (drag && drag.far < reach_pixels) choose(event.offsetX, event.offsetY);
        drag = null;
    });
    canvas.addEventListener("pointercancel", () => { drag = null; });
    canvas.addEventListener("dblclick", event => zoom(0.25, us_of(event.offsetX)));
}

function listen_to_keys() {
    const anywhere = { "+": () => zoom(0.5), "=": () => zoom(0.5), "-": () => zoom(2), "0": show_all,
        "/": () => element("filter").focus(), Escape: open_summary,
        ArrowLeft: () => move(-span() / 5), ArrowRight: () => move(span() / 5) };
    // Elsewhere these two scroll the page or a panel.
    const on_canvas = { ArrowUp: () => scroll(-60), ArrowDown: () => scroll(60) };
    document.addEventListener("keydown", event => {
        if (event.target === element("filter") || event.ctrlKey || event.metaKey || event.altKey) return;
        const action = anywhere[event.key] ?? (event.target === canvas && on_canvas[event.key]);
        if (!action) return;
        event.preventDefault();
        action();
    });
}

// Opens the message or operation that the filter names, or else the first that it matches.
function open_first_match() {
    const message = data.messages.find(each => each.name.toLowerCase() === view.filter) ??
        data.messages.find(each => matches(each.name));
    if (message) return show_message(message);
    const op = data.operations.find(each => each.text.startsWith(`${view.filter} `)) ??
        data.operations.find(each => matches(each.text));
    if (!op) return undefined;
    show_interval(op.from, op.until);
    return open_operation(op);
}

export function listen() {
    listen_to_pointer();
    listen_to_keys();
    for (const name of Object.keys(view.shown)) {
        element(`show-${name}`).addEventListener("change", event => {
            view.shown[name] = event.target.checked;
            scroll(0);
        });
    }
    element("filter").addEventListener("input", event => {
        view.filter = event.target.value.trim().toLowerCase();
        redraw();
    });
    element("filter").addEventListener("keydown", event => {
        if (event.key === "Enter" && view.filter !== "") open_first_match();
    });
    element("in").addEventListener("click", () => zoom(0.5));
    element("out").addEventListener("click", () => zoom(2));
    element("all").addEventListener("click", show_all);
}
