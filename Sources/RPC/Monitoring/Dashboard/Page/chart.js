// A time series chart with axes and a legend. The labels are HTML, so they keep their size at any width.

import { draw, keep, make, say, set } from "./dom.js";
import { duration, rough } from "./format.js";

const [width, height] = [600, 100];

/** The smallest round number that is at least `value` and has a whole half. */
function axisMaximum(value) {
  const unit = 10 ** Math.floor(Math.log10(Math.max(1, value)));
  return Math.max(2, [1, 2, 4, 6, 8, 10].find((step) => step * unit >= value) * unit);
}

/** A step line: each value holds for the interval that ends at its time. A null value leaves a gap. */
function steps(points, x, y) {
  return points.slice(1).map(([time, value], index) => {
    if (value === null) return "";
    const [start, previous] = points[index];
    return `${index === 0 || previous === null ? `M${x(start)} ` : "V"}${y(value)}H${x(time)}`;
  }).join("");
}

/** A chart marks all faults, but numbers and lists only the newest. */
const maxListedFaults = 8;

/** The faults that were active in the last `seconds`, with a `label` for those that are listed. */
function recentFaults(faults = [], seconds) {
  const recent = faults.filter(({ end = Infinity }) => end > Date.now() / 1000 - seconds);
  const skipped = Math.max(0, recent.length - maxListedFaults);
  return recent.map((fault, index) => ({ ...fault, key: `${fault.start} ${fault.text}`, label: index < skipped ? "" : index - skipped + 1 }));
}

/** The list that explains the charts' fault marks. */
export function faultKey() {
  const element = make("ul", { class: "fault-key", "aria-label": "Faults on the charts" });
  element.update = (faults, seconds) =>
    keep(element, recentFaults(faults, seconds).filter(({ label }) => label), ({ key }) => key, ({ text }) => {
      const item = make("li", {}, make("b"), ` ${text} `, make("span"));
      item.update = ({ label, start, end }) => {
        say(item.firstChild, label);
        say(item.lastChild, end ? `lasted ${duration(end - start)}` : `active for ${duration(Date.now() / 1000 - start)}`);
      };
      return item;
    });
  return element;
}

/** The pixels that the widest label, such as "1–8", needs. */
const labelWidth = 30;

/** Shades the time span of each fault, and numbers it above the plot. Faults whose labels would overlap share one. */
function markFaults(element, faults, seconds) {
  const [bands, numbers] = element.children;
  const percent = (time) => 100 * Math.min(1, Math.max(0, 1 - (Date.now() / 1000 - time) / seconds));
  const marks = recentFaults(faults, seconds).map((fault) => ({ ...fault, left: percent(fault.start), right: percent(fault.end ?? Infinity) }));
  keep(bands, marks, ({ key }) => key, ({ text }) => {
    const band = make("div", { title: text });
    band.update = ({ left, right }) => Object.assign(band.style, { left: `${left}%`, width: `${right - left}%` });
    return band;
  });
  // A chart that isn't in the document yet has no width.
  const spacing = (100 * labelWidth) / (element.clientWidth || 200);
  const groups = [];
  for (const mark of marks.filter(({ label }) => label)) {
    const left = Math.min(mark.left, 100 - spacing);
    if (left - groups.at(-1)?.left < spacing) groups.at(-1).last = mark.label;
    else groups.push({ key: mark.key, left, start: mark.left, first: mark.label });
  }
  keep(numbers, groups, ({ key }) => key, () => {
    const label = make("b");
    label.update = ({ start, first, last }) => {
      say(label, last ? `${first}–${last}` : first);
      label.style.left = `min(${start}%, 100% - ${last ? 3 : 1}ch)`;
    };
    return label;
  });
}

/**
 * Creates a chart with one line for each name. `update(series, seconds, faults)` shows the last `seconds`; a series is a list of
 * `[Unix time in seconds, value]`.
 */
export function chart(title, names, format = rough) {
  const lines = names.map((_, index) => draw("path", { class: `series${index}` }));
  const grid = draw("path", { class: "grid", d: [0, 0.5, 1].map((share) => `M0 ${share * height}H${width}`).join("") });
  const plot = draw("svg", { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", role: "img" }, grid, lines.toReversed());
  const [values, times] = ["y", "x"].map((axis) => make("div", { class: `axis ${axis}` }, make("span"), make("span"), make("span")));
  const legend = make("ul", { class: "legend" }, names.map((name, index) => make("li", { class: `series${index}` }, name)));
  const marks = make("div", { class: "marks", "aria-hidden": "true" }, make("span"), make("span"));
  const element = make("figure", { class: "chart" }, make("figcaption", {}, make("h2", {}, title), legend), values, plot, marks, times);
  element.update = (series, seconds, faults) => {
    markFaults(marks, faults, seconds);
    const start = Date.now() / 1000 - seconds;
    const highest = Math.max(0, ...series.flat().filter(([time]) => time >= start).map(([, value]) => value ?? 0));
    const top = axisMaximum(highest);
    const x = (time) => (width * Math.min(1, Math.max(0, (time - start) / seconds))).toFixed(1);
    const y = (value) => (height * (1 - Math.min(1, value / top))).toFixed(1);
    series.forEach((points, index) => set(lines[index], "d", steps(points.filter((_, at) => (points[at + 1]?.[0] ?? Infinity) > start), x, y)));
    [top, top / 2, 0].forEach((value, index) => say(values.children[index], format(value)));
    [`${duration(seconds)} ago`, `${duration(seconds / 2)} ago`, "now"].forEach((text, index) => say(times.children[index], text));
    set(plot, "aria-label", `${title} over the last ${duration(seconds)}, peak ${format(highest)}`);
  };
  return element;
}

/** The time span of all charts in seconds: the shortest of a few round spans that covers the node's history. */
export function span(history) {
  const age = history.length ? Date.now() / 1000 - history[0].time : 0;
  return [60, 120, 240, 600, 1200, 2400].find((seconds) => seconds >= age) ?? 3600;
}

/** A gauge of the history as a series. */
export const level = (history, name) => history.map((sample) => [sample.time, sample[name] ?? null]);

/** A counter of the history as a series of rates per second. */
export const rate = (history, name) =>
  history.map((sample, index) => {
    const before = history[index - 1];
    const isKnown = before && sample.time > before.time && sample[name] >= before[name];
    return [sample.time, isKnown ? (sample[name] - before[name]) / (sample.time - before.time) : null];
  });
