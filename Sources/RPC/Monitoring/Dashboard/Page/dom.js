// Elements, made of text. Nothing in this folder reads markup, so what strangers have written stays text.

function dress(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name, value);
    else if (value !== null && value !== undefined && value !== false) element.setAttribute(name, value);
  }
  element.append(...children.flat().filter((child) => child !== null && child !== undefined && child !== false));
  return element;
}

/** An element of HTML. A function among the attributes listens to the event of that name. */
export function make(name, attributes = {}, ...children) {
  return dress(document.createElement(name), attributes, children);
}

/** An element of SVG. */
export function draw(name, attributes = {}, ...children) {
  return dress(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);
}

/** Changes a text only if it differs, so that a selection in it lasts. */
export function say(element, text) {
  if (element.textContent !== String(text)) element.textContent = text;
}

/** Changes an attribute only if it differs; null removes it. */
export function set(element, name, value) {
  if (value === null) element.removeAttribute(name);
  else if (element.getAttribute(name) !== String(value)) element.setAttribute(name, value);
}

/**
 * Has `parent` hold one element for each item, in this order. Elements stay as long as their items, with focus and selection.
 *
 * `create(item)` makes an element, whose property `update`, if there is one, is called with the item each time.
 */
export function keep(parent, items, key, create) {
  const known = new Map(Array.from(parent.children, (child) => [child.item, child]));
  let place = parent.firstElementChild;
  for (const item of items) {
    const name = String(key(item));
    const child = known.get(name) ?? create(item);
    known.delete(name);
    child.item = name;
    child.update?.(item);
    if (child === place) place = place.nextElementSibling;
    else parent.insertBefore(child, place);
  }
  for (const child of known.values()) child.remove();
}
