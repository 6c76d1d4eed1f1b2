import { h } from "./dom.js";
import { sentence } from "./format.js";

const SHOWN_MS = 6000;

// Screen readers announce only the changes of a region that already exists.
const region = document.body.appendChild(h("div.toast", { role: "status" }));

export const dismissToast = () => region.replaceChildren();

/**
 * Confirms an action for a few seconds, also across a change of the page.
 * @param {string} text
 */
export function toast(text) {
  const message = h("p.notice.good", {}, h("span", {}, sentence(text)));
  region.replaceChildren(message);
  setTimeout(() => message.remove(), SHOWN_MS);
}
