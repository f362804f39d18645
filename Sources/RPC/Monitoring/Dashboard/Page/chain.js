// The chain: its key figures and latest blocks.

import { make, say } from "./dom.js";
import { count, number } from "./format.js";
import { pulse } from "./plot.js";
import { recentBlocks } from "./recent.js";
import { vitals } from "./vitals.js";
import { Watch } from "./watch.js";

export async function open({ connection, cluster }) {
  const watch = new Watch(connection);
  const [title, lead, bars] = [make("h1"), make("p", { class: "lead" }), pulse()];
  const [figures, list] = [vitals(), recentBlocks(30, cluster)];
  const refresh = async () => {
    const [polled, snapshot] = await Promise.all([watch.next(), cluster?.next()]);
    const state = { ...polled, forkTree: snapshot?.forkTree };
    const sum = state.blocks.reduce((sum, block) => sum + block.transactions.length, 0);
    say(title, `Chain at block ${number(state.height)}`);
    say(lead, `${count(sum, "transaction")} in the last ${count(state.blocks.length, "block")}`);
    bars.update(state.blocks);
    for (const part of [figures, list]) part.refresh(state);
    document.title = `${number(state.height)} · Chain`;
  };
  await refresh();
  return { element: make("article", {}, title, lead, figures, bars, list), refresh };
}
