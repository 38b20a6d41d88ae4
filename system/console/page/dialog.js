// Asks before something is changed, and shows the command that does the same.
import { copyable, notice } from "./pieces.js";
import { state } from "./state.js";
import { h, show } from "./view.js";

const box = document.getElementById("ask");

export const field = (name, label, attributes = {}, tag = "input") =>
  h("label", h("span", label), h(tag, { name, autocomplete: "off", spellcheck: "false", ...attributes }));
export const choice = (name, label, checked) => h("label.choice", h("input", { type: "checkbox", name, checked }), label);

export function closeDialog() {
  box.close();
  show(box);
}

// `text`, `line` and `ready` are functions of what is typed. `run` does it, and returns a sentence, or another dialog.
// Without `run` the dialog only tells.
export function openDialog({ title, text, fields, line, ready = () => true, run, button = "Continue" }) {
  let busy = false, mistake = "";
  const typed = () => Object.fromEntries(new FormData(box.querySelector("form") ?? undefined));
  async function submit(event) {
    event.preventDefault();
    if (busy || !run || !ready(typed())) return;
    busy = true;
    draw();
    try {
      const outcome = await run(typed());
      closeDialog();
      typeof outcome === "string" ? notice(outcome) : openDialog(outcome);
      state.refresh();
    } catch (error) {
      [busy, mistake] = [false, error.message];
      if (box.open) draw();
    }
  }
  function draw() {
    const values = typed();
    show(box, h("form", { onsubmit: submit, oninput: draw },
      h("h1", { id: "ask-title" }, title), h("p", text(values)), fields, line && copyable(line(values)),
      mistake && h("p.dead", { role: "alert", key: "mistake" }, mistake),
      h(".acts", h("button", { type: "button", onclick: closeDialog }, run ? "Cancel" : "Close"),
        run && h("button.main", { disabled: busy || !ready(values) }, button))));
  }
  show(box);
  draw();
  draw();  // the first values of the fields are known now
  box.showModal();
}

box.onclose = () => box.open || show(box);  // a secret must not stay in the document
