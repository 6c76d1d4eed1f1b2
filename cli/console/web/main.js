// The frame around the pages: navigation, theme and token.

import { useSession } from "./lib/actions.js";
import { h, update } from "./lib/dom.js";
import { useMetrics } from "./lib/history.js";
import { badge, button, empty, loaded } from "./lib/parts.js";
import { href, route } from "./lib/route.js";
import { call, redraw, start } from "./lib/store.js";
import { askOtherTabs, forgetToken, isAwaitingToken, token } from "./lib/token.js";
import { access } from "./pages/access.js";
import { brokers } from "./pages/brokers.js";
import { connectors } from "./pages/connectors.js";
import { diagnosis } from "./pages/diagnosis.js";
import { groups } from "./pages/groups.js";
import { login } from "./pages/login.js";
import { mirrors } from "./pages/mirrors.js";
import { overview } from "./pages/overview.js";
import { records } from "./pages/records.js";
import { scaling } from "./pages/scaling.js";
import { schemas } from "./pages/schemas.js";
import { topics } from "./pages/topics.js";

/** @type {[title: string, render: (view: Values, session: Session) => Child, icon: string][]} */
const PAGES = [
  ["Overview", overview, "M4 4h6v9H4zM14 4h6v4h-6zM14 12h6v8h-6zM4 17h6v3H4z"],
  ["Brokers", brokers, "M6 3h12v18H6zM9 7h6M9 11h6M12 17h.01"],
  ["Scaling", scaling, "M3 19h5v-5h5V9h4V5h4"],
  ["Topics", topics, "M4 5h16v5H4zM4 14h16v5H4zM9 5v5M14 14v5"],
  ["Records", records, "M4 6h1M9 6h11M4 12h1M9 12h8M4 18h1M9 18h10"],
  ["Schemas", schemas, "M9 4H7v6l-3 2 3 2v6h2M15 4h2v6l3 2-3 2v6h-2"],
  ["Groups", groups, "M3 12h7M10 5v14M10 5h5M10 19h5M15 3h5v5h-5zM15 16h5v5h-5z"],
  ["Connectors", connectors, "M9 3v5M15 3v5M6 8h12v3a6 6 0 0 1-12 0zM12 17v4"],
  ["Mirrors", mirrors, "M3 5h5v14H3zM16 5h5v14h-5zM10 12h4M12 10l2 2-2 2"],
  ["Access", access, "M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3"],
  ["Diagnosis", diagnosis, "M3 13h4l3-8 4 14 3-6h4"],
];
const prefersDark = matchMedia("(prefers-color-scheme: dark)");

const theme = () => localStorage.getItem("theme") ?? (prefersDark.matches ? "dark" : "light");
const focusPage = () => document.querySelector("main")?.focus({ preventScroll: true });

function switchTheme() {
  localStorage.setItem("theme", theme() === "dark" ? "light" : "dark");
  redraw();
}

/** @param {string} subtitle */
const brand = subtitle =>
  h(
    "div.brand",
    {},
    h("img", { src: "icon.svg", alt: "", width: 32, height: 32 }),
    h("div", {}, h("strong", {}, "Millrace"), h("small.clip.muted", { title: subtitle }, subtitle)),
  );

/** @param {Session} session */
function frame(session) {
  const { page, view } = route();
  const pages = PAGES.filter(
    ([, render]) =>
      (session.operator || (render !== scaling && render !== connectors)) && (session.millrace || render !== mirrors),
  );
  const current = pages.find(([title]) => title.toLowerCase() === page);
  document.title = [view.name ?? view.topic ?? view.id, current?.[0] ?? "Not found", session.cluster, "Millrace"]
    .filter(Boolean)
    .join(" · ");
  const content = current ? current[1](view, session) : empty("There is no such page.");
  if (session.operator) useMetrics(); // The plots keep growing while other pages are open.
  return h(
    "div.frame",
    {},
    button("Skip to the content", focusPage, "skip"),
    h(
      "aside.side",
      {},
      brand(session.cluster),
      h(
        "nav",
        { "aria-label": "Pages" },
        pages.map(([title, , d]) =>
          h(
            "a",
            { "href": href(title.toLowerCase()), "aria-current": title === current?.[0] && "page" },
            h("svg", { "viewBox": "0 0 24 24", "aria-hidden": "true" }, h("path", { d })),
            title,
          ),
        ),
      ),
      h(
        "footer",
        {},
        session.readOnly && h("p", {}, badge("Read-only", "warn")),
        session.user && [
          h("p", {}, session.user),
          button("Log out", () => call("logout").then(forgetToken, forgetToken)),
        ],
        button(theme() === "dark" ? "Light theme" : "Dark theme", switchTheme),
        h("p.muted.version", {}, session.version),
      ),
    ),
    h("main", { tabindex: -1 }, content),
  );
}

// The token leaves the URL at once, so that a copied link does not contain it.
function takeToken() {
  const given = /^#token=(\w+)/.exec(location.hash);
  if (!given) return;
  sessionStorage.setItem("token", given[1]);
  history.replaceState(null, "", href("overview"));
}

prefersDark.addEventListener("change", redraw);
addEventListener("hashchange", () => {
  document.querySelector("dialog")?.close();
  scrollTo(0, 0);
  focusPage();
  redraw();
});
takeToken();
askOtherTabs(redraw);
start(() => {
  takeToken();
  document.documentElement.dataset.theme = theme();
  const session = token() ? useSession() : null;
  update(
    /** @type {Element} */ (document.getElementById("app")),
    session?.data
      ? frame(session.data)
      : h("main.entrance", {}, brand("Console"), session ? loaded(session, () => null) : !isAwaitingToken() && login()),
  );
});
