// Logs of contracts.

import { make } from "./dom.js";
import { brief, number } from "./format.js";
import { account, block } from "./links.js";
import { paginate } from "./pager.js";
import { eventName } from "./signatures.js";

/** A word of 32 bytes: an address if it looks like one, a small number, or the bytes. */
function word(hex) {
  if (/^0x0{24}[0-9a-f]{40}$/.test(hex) && !/^0x0{48}/.test(hex)) return account(`0x${hex.slice(26)}`);
  const value = BigInt(hex);
  return value < 10n ** 27n ? number(value) : make("span", { class: "hex", title: hex }, brief(hex));
}

const words = (data) => (data.slice(2).match(/.{64}/g) ?? []).map((digits) => `0x${digits}`);

const maxWords = 8;

/** @param {boolean} hasBlock whether each line says in which block the log is. */
export function logs(list, hasBlock = false) {
  const element = make("ol", { class: "log" });
  const pages = paginate(element, list, (log) => {
    const name = eventName(log.topics);
    const values = [...log.topics.slice(name ? 1 : 0), ...words(log.data)];
    const shown = values.slice(0, maxWords).flatMap((value) => [" ", word(value)]);
    return make(
      "li", {}, hasBlock ? [block(Number(log.blockNumber)), " "] : null, make("b", {}, name ?? "Event"), shown,
      values.length > maxWords ? " …" : null, make("small", {}, " emitted by ", account(log.address)),
    );
  });
  return [pages, element];
}
