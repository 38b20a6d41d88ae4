// Describes markup as values, and changes the document to match. Text is only ever set as text, so nothing from the cluster
// can become markup. Elements that stay are kept, so focus and half-typed text survive a redraw.

const svgTags = new Set(["svg", "path", "line", "text", "use"]);

// h("a.button.main", { href }, "text", ...). The attributes may be left out. `key` tells rows apart.
export function h(name, ...rest) {
  const [tag, ...classes] = name.split(".");
  const first = rest[0];
  const given = first && typeof first === "object" && !Array.isArray(first) && !first.isElement ? rest.shift() : {};
  const attributes = { ...given, class: [...classes, given.class].filter(Boolean).join(" ") || null };
  return { isElement: true, tag: tag || "div", attributes, children: flat(rest) };
}

const flat = children => children.flat(Infinity).filter(child => child !== null && child !== undefined && child !== false);

function setAttributes(element, attributes) {
  const before = element.shown ?? {};
  for (const name of new Set([...Object.keys(before), ...Object.keys(attributes)])) {
    const value = attributes[name];
    if (name === "key" || value === before[name]) continue;
    if (name.startsWith("on")) element[name] = value ?? null;
    else if (name === "style") Object.assign(element.style, value);  // the content policy forbids the attribute
    else if (value === null || value === undefined || value === false) element.removeAttribute(name);
    else element.setAttribute(name, value === true ? "" : value);
  }
  element.shown = attributes;
}

const fits = (node, wanted) => wanted.isElement
  ? node.localName === wanted.tag && node.shown.key === wanted.attributes.key
  : node.nodeType === Node.TEXT_NODE;

function make(wanted) {
  if (!wanted.isElement) return document.createTextNode("");
  return svgTags.has(wanted.tag) ? document.createElementNS("http://www.w3.org/2000/svg", wanted.tag) : document.createElement(wanted.tag);
}

export function show(parent, ...children) {
  const unused = [...parent.childNodes];
  const wanted = flat(children);
  const nodes = wanted.map(child => {
    const place = unused.findIndex(node => fits(node, child));
    return place < 0 ? make(child) : unused.splice(place, 1)[0];
  });
  const focused = document.activeElement;
  for (const node of unused) node.remove();
  nodes.forEach((node, i) => {
    if (parent.childNodes[i] !== node) parent.insertBefore(node, parent.childNodes[i] ?? null);
    if (wanted[i].isElement) {
      setAttributes(node, wanted[i].attributes);
      show(node, wanted[i].children);
    } else if (node.data !== String(wanted[i])) {
      node.data = wanted[i];
    }
  });
  if (focused !== document.activeElement && focused?.isConnected) focused.focus({ preventScroll: true });  // its row has moved
}
