// What several views are built of.

import { make, say, set } from "./dom.js";

export const section = (title, ...content) => make("section", {}, make("h2", {}, title), ...content);

/** Names with their values, one a line. A value is text or elements; a line without one is left out. */
export function facts(lines) {
  const rows = lines.filter(([, value]) => value !== null && value !== undefined);
  return make("dl", { class: "facts" }, rows.map(([name, value]) => make("div", {}, make("dt", {}, name), make("dd", {}, value))));
}

/**
 * A table without rows, and its body.
 *
 * A column is `[title, classes]`: `number` stands to the right, `wide` is left out on small screens.
 */
export function table(label, columns) {
  const body = make("tbody");
  const head = make("tr", {}, columns.map(([title, classes]) => make("th", { scope: "col", class: classes }, title)));
  return { body, element: make("table", { "aria-label": label }, make("thead", {}, head), body) };
}

/** A row for such a table, from a list of cells. */
export const row = (columns, cells) => make("tr", {}, cells.map((cell, index) => make("td", { class: columns[index][1] }, cell)));

/**
 * Headline figures, each `[name, read]`. `refresh(state)` calls `read(state)`, which returns `[value, caption, CSS class]`, or null to
 * hide the figure.
 */
export function figures(list) {
  const tiles = list.map(([name]) => make("div", {}, make("dt", {}, name), make("dd", {}, make("b"), " ", make("small"))));
  const element = make("dl", { class: "figures" }, tiles);
  element.refresh = (state) =>
    list.forEach(([, read], index) => {
      const [found, [value, caption]] = [read(state), tiles[index].lastChild.children];
      tiles[index].hidden = !found;
      if (!found) return;
      say(value, found[0]);
      say(caption, found[1]);
      set(value, "class", found[2] ?? null);
    });
  return element;
}

export const note = (text) => make("p", { class: "soft" }, text);

/** Long data that can be opened. */
export const folded = (title, text) => make("details", {}, make("summary", {}, title), make("pre", { tabindex: "0" }, text));
