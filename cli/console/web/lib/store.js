// Talks to the server. A page names the data that it needs while it renders, and is rendered again when that arrives.

import { forgetToken, token } from "./token.js";

const REQUEST_MS_MAX = 60000,
  RETRY_MS = 3000,
  SPREAD_MS = 800;

/** @typedef {{list: string, used: boolean, busy: boolean, due: number, load: () => void}} Polling */

/** @type {Map<string, Resource<unknown> & Polling>} */
const resources = new Map();
let draw = () => {};
let isDrawPending = false;

/** @param {unknown} error */
export const messageOf = error => (error instanceof Error ? error.message : String(error));

/**
 * Whether the server or the cluster has declined, as opposed to being unavailable.
 * @param {unknown} error
 */
export const isRefusal = error => error instanceof Error && error.name === "Refusal";

/**
 * @param {string} name
 * @param {Arguments} given
 */
export async function request(name, given) {
  const abort = new AbortController();
  setTimeout(() => abort.abort(), REQUEST_MS_MAX);
  const headers = { "Content-Type": "application/json", "Authorization": `Bearer ${token()}` };
  const response = await fetch(`api/${name}`, {
    method: "POST",
    headers,
    body: JSON.stringify(given),
    signal: abort.signal,
  }).catch(() => Promise.reject(new Error("the console's server does not answer")));
  if (response.ok) return response;
  if (response.status === 401 && name !== "login") forgetToken();
  const { message } = await response
    .json()
    .catch(() => ({ message: `the server has answered with status ${response.status}` }));
  throw Object.assign(new Error(message), { name: response.status < 500 ? "Refusal" : "Error" });
}

/**
 * @template {keyof Api} Name
 * @param {Name} name
 * @param {Arguments} given
 * @returns {Promise<Api[Name]>}
 */
export const call = async (name, given = {}) => (await request(name, given)).json();

/**
 * Returns the latest answer, which is requested again at this interval for as long as the page uses it.
 * @template {keyof Api} Name
 * @param {Name} name
 * @param {Arguments} given
 */
export function use(name, given = {}, intervalMs = 3000) {
  const key = JSON.stringify([name, given]);
  // A list stays visible until it arrives in another order, so that its header keeps the focus.
  const list = JSON.stringify([name, { ...given, sort: undefined, page: undefined }]);
  const earlier = () => [...resources.values()].find(one => one.list === list)?.data;
  const resource = resources.get(key) ?? { list, data: earlier(), time: 0, used: true, busy: false, due: 0, load };
  async function load() {
    const began = Date.now();
    Object.assign(resource, { busy: true, due: Infinity });
    try {
      Object.assign(resource, { data: await call(name, given), error: undefined, time: Date.now() });
    } catch (error) {
      resource.error = messageOf(error);
      resource.isRefused = isRefusal(error);
      if (resource.isRefused) resource.data = undefined;
    }
    const pause = resource.error ? RETRY_MS : Math.max(intervalMs, Date.now() - began);
    Object.assign(resource, { busy: false, due: Math.min(resource.due, Date.now() + pause) });
    redraw();
  }
  resource.used = true;
  resources.set(key, resource);
  return /** @type {Resource<Api[Name]>} */ (resource);
}

function loadDue() {
  for (const one of resources.values()) if (!one.busy && one.due <= Date.now() && !document.hidden) one.load();
}

/** Requests all data again after a change, and once more when it should have reached all brokers. */
export function refresh() {
  const expire = () => resources.forEach(one => (one.due = 0));
  expire();
  setTimeout(expire, SPREAD_MS);
}

export function redraw() {
  if (isDrawPending) return;
  isDrawPending = true;
  setTimeout(() => {
    isDrawPending = false;
    for (const one of resources.values()) one.used = false;
    draw();
    for (const [key, one] of resources) if (!one.used) resources.delete(key);
    loadDue();
  });
}

/** @param {() => void} render */
export function start(render) {
  draw = render;
  setInterval(loadDue, 250);
  redraw();
}
