// Pagination for long lists.

import { make, say } from "./dom.js";
import { number } from "./format.js";

export const pageSize = 50;

/** Two buttons with a position between them. `turn` is called with -1 or 1. */
export function pager([backText, forwardText], turn) {
  const [back, forward] = [[backText, -1], [forwardText, 1]].map(([text, step]) => make("button", { type: "button", click: () => turn(step) }, text));
  const position = make("span", { role: "status" });
  const element = make("div", { class: "pager" }, back, position, forward);
  element.update = (text, hasBack, hasForward) => {
    say(position, text);
    [back.disabled, forward.disabled] = [!hasBack, !hasForward];
  };
  return element;
}

/** Shows `items` one page at a time, as the children of `parent`. Returns the controls, or null if one page holds all. */
export function paginate(parent, items, render) {
  let first = 0;
  const controls = pager(["Previous", "Next"], show);
  function show(step) {
    first += step * pageSize;
    const end = Math.min(items.length, first + pageSize);
    parent.replaceChildren(...items.slice(first, end).map(render));
    controls.update(`${number(first + 1)}–${number(end)} of ${number(items.length)}`, first > 0, end < items.length);
  }
  show(0);
  return items.length > pageSize ? controls : null;
}
