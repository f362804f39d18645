// What a transaction has called, one line a call, further right the deeper it is.

import { make } from "./dom.js";
import { count, ether, number } from "./format.js";
import { account } from "./links.js";
import { note } from "./parts.js";
import { functionName } from "./signatures.js";

const most = 500;

/** All calls in the order in which they began, with their depths. Without recursion: calls are up to 1,024 deep. */
function flat(call) {
  const found = [];
  const open = [[call, 0]];
  while (open.length) {
    const [next, depth] = open.pop();
    found.push([next, depth]);
    for (const inner of [...(next.calls ?? [])].reverse()) open.push([inner, depth + 1]);
  }
  return found;
}

function line([call, depth]) {
  const name = call.type.startsWith("CREATE") ? null : functionName(call.input);
  const why = call.error ? [call.error, call.revertReason].filter(Boolean).join(": ") : null;
  const element = make(
    "li", { "aria-level": depth + 1 }, depth ? null : [account(call.from), " "], call.type, " ", call.to ? account(call.to) : "–", name ? [" ", make("b", {}, name)] : null,
    call.value && call.value !== "0x0" ? ` with ${ether(call.value)}` : null, make("small", {}, ` ${number(Number(call.gasUsed))} gas`), why ? make("span", { class: "bad" }, ` ${why}`) : null,
  );
  element.style.setProperty("--depth", Math.min(depth, 12));
  return element;
}

export function calls(call) {
  const all = flat(call);
  return [make("ol", { class: "calls" }, all.slice(0, most).map(line)), all.length > most ? note(`and ${count(all.length - most, "more call", "more calls")}`) : null];
}
