// Asks for the bearer token of a node that needs one. The tab keeps it until it is closed.

import { make } from "./dom.js";
import { note } from "./parts.js";
import { Connection } from "./rpc.js";

/** Resolves once the node has accepted a token. */
export async function login(main) {
  for (;;) {
    let text = "Paste a token from the node's operator, and press Enter.";
    try {
      if (sessionStorage.getItem("token")) return await new Connection().batch([["eth_chainId"]]);
    } catch (error) {
      text = `Sign-in failed: ${error.message}. ${text}`;
    }
    const field = make("input", { type: "password", placeholder: "Token", "aria-label": "Token" });
    await new Promise((resolve) => {
      field.addEventListener("keydown", (event) => event.key === "Enter" && resolve());
      main.replaceChildren(make("article", {}, make("h1", {}, "This node needs a token"), note(text), field));
      field.focus();
    });
    sessionStorage.setItem("token", field.value.trim());
  }
}
