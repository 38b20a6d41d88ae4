// A form for a sample message of a topic. The node says which filters match it, and publishes nothing.
import { field } from "./dialog.js";
import { card, table } from "./pieces.js";
import { ask, state } from "./state.js";
import { h } from "./view.js";
import { counted } from "./words.js";

const attributesMax = 50;
const types = ["String", "Number", "String.Array"];  // filters ignore binary attributes

const attributeRow = number => h(".attribute", { key: number },
  h("input", { name: "name", placeholder: "Name", "aria-label": `Name of attribute ${number}`, autocomplete: "off", spellcheck: "false", maxlength: 256 }),
  h("select", { name: "type", "aria-label": `Type of attribute ${number}` }, types.map(type => h("option", type))),
  h("input", { name: "value", placeholder: "Value", "aria-label": `Value of attribute ${number}`, autocomplete: "off", spellcheck: "false", maxlength: 1000 }));

// Rows that are left empty do not count.
function typedSample(form) {
  const typed = new FormData(form), [names, kinds, values] = ["name", "type", "value"].map(name => typed.getAll(name));
  const used = (_, row) => names[row] !== "" || values[row] !== "";
  return { body: typed.get("body"), names: names.filter(used), types: kinds.filter(used), values: values.filter(used) };
}

const verdictTable = verdicts => table([["Queue", "wrap"], ["Result"], ["Why", "wide wrap"]], verdicts.map(one => ({ key: one.id, cells: [
  one.queue, h("span.tag", { class: one.matches ? "good" : "warn" }, one.matches ? "matches" : "no match"), one.reasons.map(reason => h("p", reason))] })));

export function sampleForm(topic) {
  let rows = 1, verdicts = null, mistake = "", edits = 0;
  // A result is shown only beside the sample that it is for.
  function forget() {
    ++edits;
    [verdicts, mistake] = [null, ""];
    state.redraw();
  }
  async function submit(event) {
    event.preventDefault();
    const own = ++edits, outcome = await ask("topic/match", { topic, ...typedSample(event.currentTarget) }).catch(error => error);
    if (own !== edits) return;
    [verdicts, mistake] = outcome instanceof Error ? [null, outcome.message] : [outcome.subscriptions, ""];
    state.redraw();
  }
  const addRow = () => { ++rows; state.redraw(); };
  return {
    draw: () => h(".row", { key: "sample" }, card("Test the filters", "nothing is published",
      h("form.stack.sample", { onsubmit: submit, oninput: forget },
        field("body", "Body", { maxlength: 20000 }, "textarea"),
        Array.from({ length: rows }, (_, row) => attributeRow(row + 1)),
        h(".acts.line", h("button.main", "Test"), h("button", { type: "button", disabled: rows >= attributesMax, onclick: addRow }, "Add an attribute"),
          h("span", { role: "status", class: mistake ? "dead" : "soft" },
            mistake || (verdicts && `It would go to ${verdicts.filter(one => one.matches).length} of ${counted(verdicts.length, "queue")}.`)))),
      verdicts?.length > 0 && verdictTable(verdicts))),
  };
}
