// Each tab keeps its token in sessionStorage. A new tab asks the open ones for theirs through a BroadcastChannel, which
// reaches only this origin, including its port. So no link, cookie or localStorage ever holds a token.

const OFFERS_WAIT_MS = 200,
  CHECK_MS_MAX = 20000;

const channel = new BroadcastChannel("token");
/** @type {{token: string, usedAt: number}[]} */
let offers = [];
let usedAt = 0,
  isChoosing = false,
  changed = () => {};

/** Null in a new tab. It is empty after a login has ended, and the tab then takes no token from others. */
export const token = () => sessionStorage.getItem("token");

export const isAwaitingToken = () => isChoosing && token() === null;

/** Reloads all tabs of this login, so that nothing of the former user stays in them. */
export function forgetToken() {
  if (token()) channel.postMessage({ kind: "ended", token: token() });
  sessionStorage.setItem("token", "");
  location.reload();
}

/**
 * A tab in the background may still have the token of an earlier run of the console.
 * @param {string} offered
 */
function isCurrent(offered) {
  const abort = new AbortController();
  setTimeout(() => abort.abort(), CHECK_MS_MAX);
  return fetch("api/session", { headers: { Authorization: `Bearer ${offered}` }, signal: abort.signal }).then(
    ({ status }) => status !== 401,
    () => true,
  );
}

// Tabs can have different users. The link was opened from the one that was used last.
async function choose() {
  isChoosing = true;
  await new Promise(resolve => setTimeout(resolve, OFFERS_WAIT_MS));
  while (offers.length > 0 && token() === null) {
    const offered = offers.sort((a, b) => b.usedAt - a.usedAt)[0].token;
    if ((await isCurrent(offered)) && token() === null) sessionStorage.setItem("token", offered);
    offers = offers.filter(one => one.token !== offered);
  }
  [offers, isChoosing] = [[], false];
  changed();
}

channel.onmessage = (/** @type {MessageEvent} */ { data }) => {
  if (data.kind === "wanted" && token()) channel.postMessage({ kind: "offer", token: token(), usedAt });
  if (data.kind === "ended" && data.token === token()) forgetToken();
  if (data.kind !== "offer" || token() !== null) return;
  offers.push(data);
  if (!isChoosing) choose();
};
for (const name of ["pointerdown", "keydown"]) addEventListener(name, () => (usedAt = Date.now()), true);

/** @param {() => void} onChange */
export function askOtherTabs(onChange) {
  if (token() !== null) return;
  changed = onChange;
  channel.postMessage({ kind: "wanted" });
  choose();
}
