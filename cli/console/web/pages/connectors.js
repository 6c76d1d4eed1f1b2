import { openDialog } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { UNKNOWN, count, plural, time } from "../lib/format.js";
import { SEARCH, filters } from "../lib/forms.js";
import { badge, button, card, copyable, empty, figures, heading, link, loaded, notice, tabs } from "../lib/parts.js";
import { use } from "../lib/store.js";
import { longTable, numeric } from "../lib/tables.js";

const TOPICS_SHOWN_MAX = 3;
/** @type {Values} */
const TONES = { Ready: "good", Running: "good", Paused: "muted", Stopped: "muted", Failed: "bad" };
const CHANGES = [
  { verb: "Pause", state: "paused", effect: "The tasks keep their connections, but move no records." },
  { verb: "Stop", state: "stopped", effect: "The tasks end, and you can then change the offsets." },
  { verb: "Resume", state: "running", effect: "The connector continues from its offsets." },
  { verb: "Restart", state: "", effect: "The connector and all its tasks start again from their offsets." },
];

/**
 * Turns RUNNING into Running, and TasksFailed into Tasks failed.
 * @param {string} [name]
 */
const inWords = name =>
  name
    ? name[0].toUpperCase() +
      name
        .replace(/([a-z])([A-Z])/g, "$1 $2")
        .slice(1)
        .toLowerCase()
        .replace("acls", "ACLs")
    : UNKNOWN;

/** @param {ConnectResource} one */
const toneOf = one => TONES[one.reason] ?? (one.stalled || one.reason.endsWith("Failed") ? "bad" : "warn");

/** @param {ConnectResource} one */
const readyBadge = one => badge(inWords(one.reason), toneOf(one));

/** @param {ConnectResource} one */
const keyOf = one => `${one.namespace}/${one.name}`;

/** @param {string} name */
const topicLink = name => link(name, "topics", { name });

/** @type {(group: string, namespace: string) => Child} */
const groupLink = (group, namespace) => link(group, "connectors", { namespace, group });

/** @param {Connector} one */
const firstTopics = ({ topics = [] }) => [
  topics.length === 0 && UNKNOWN,
  topics.slice(0, TOPICS_SHOWN_MAX).map((name, i) => [i > 0 && ", ", topicLink(name)]),
  topics.length > TOPICS_SHOWN_MAX && ` and ${count(topics.length - TOPICS_SHOWN_MAX)} more`,
];

/** @param {Api["connectors"]} page */
const omissions = ({ denied, hidden }) => [
  denied.length > 0 &&
    notice(
      `The console may not list KafkaConnects and KafkaConnectors in ${denied.map(name => (name === "*" ? "other namespaces" : `namespace ${name}`)).join(", ")}`,
      "warn",
    ),
  hidden > 0 &&
    notice(`To see ${plural(hidden, "hidden connector")}, you need the permission Describe on more topics`, "accent"),
];

/** @param {ConnectResource} one */
const troubles = one => [
  !one.ready && notice(one.message, toneOf(one)),
  !!one.missingAcls?.length &&
    card(
      "Missing ACLs",
      longTable(one.missingAcls, "", [["Grant these to the workers' user", acl => acl, "text"]], "acls"),
    ),
];

/**
 * Those that need attention come first.
 * @type {(all: Connector[], whenEmpty: string) => Child}
 */
const connectorTable = (all, whenEmpty) =>
  longTable(
    [...all].sort((a, b) => Number(a.ready) - Number(b.ready)),
    whenEmpty,
    [
      [
        "Connector",
        ({ name, namespace }) => [link(name, "connectors", { namespace, name }), h("span.help", {}, namespace)],
        "text",
      ],
      ["State", one => [readyBadge(one), !one.ready && h("span.help.brief", {}, one.error ?? one.message)], "text"],
      ["Type", one => inWords(one.type)],
      ["Tasks", one => one.tasksRunning ?? UNKNOWN, "number"],
      numeric("Lag", one => one.lag ?? null),
      numeric("Restarts", one => one.autoRestart?.count ?? 0),
      ["Topics", firstTopics, "text"],
      ["Workers", one => groupLink(one.connect, one.namespace)],
    ],
    "page",
    keyOf,
  );

/** @param {WorkerGroup[]} groups */
const groupTable = groups =>
  longTable(
    groups,
    "There are no workers. Create them with a KafkaConnect.",
    [
      ["KafkaConnect", one => [groupLink(one.name, one.namespace), h("span.help", {}, one.namespace)], "text"],
      ["State", one => [readyBadge(one), !one.ready && h("span.help.brief", {}, one.message)], "text"],
      ["Ready workers", one => one.workersReady ?? UNKNOWN, "number"],
      numeric("Connectors", one => one.connectors ?? null),
      ["Kafka version", one => one.version ?? UNKNOWN, "number"],
    ],
    "groups",
    keyOf,
  );

/** @type {(one: Connector, change: typeof CHANGES[0], program: string) => void} */
function explainChange(one, { verb, state, effect }, program) {
  const { show, close } = openDialog(`${verb} ${one.name}`);
  const advice = state ? "Set this field in your manifest and apply it, or run the command." : "Run this command.";
  show([
    h("p.muted", {}, effect),
    notice(`KafkaConnector ${keyOf(one)} owns this, so the console does not change it. ${advice}`, "accent"),
    state && copyable("Part of the manifest", `spec:\n  state: ${state}\n`),
    copyable("Command", `${program} connector ${verb.toLowerCase()} ${one.name} -n ${one.namespace}`),
    h("div.row.end", {}, button("Close", close)),
  ]);
}

/** @param {Connector} one */
function connectorDetails(one) {
  const { consumerGroup, autoRestart, tasks = [], topics = [] } = one;
  return [
    troubles(one),
    one.error && !one.message.includes(one.error) && notice(one.error),
    figures({
      "Type": inWords(one.type),
      "Connector": inWords(one.state),
      "Running tasks": one.tasksRunning ?? UNKNOWN,
      ...(one.type === "sink" && { Lag: count(one.lag) }),
      "Automatic restarts": [
        count(autoRestart?.count ?? 0),
        autoRestart?.lastTime && h("span.help", {}, `Last: ${time(autoRestart.lastTime)}`),
        autoRestart?.nextTime && h("span.help", {}, `Next: ${time(autoRestart.nextTime)}`),
      ],
    }),
    card(
      "Tasks",
      longTable(
        [...tasks].sort((a, b) => Number(!a.error) - Number(!b.error)),
        "The connector has no tasks.",
        [
          ["Task", task => String(task.id)],
          ["State", task => badge(inWords(task.state), TONES[inWords(task.state)] ?? "warn")],
          ["Worker", task => task.worker ?? UNKNOWN],
          ["Error", task => task.error ?? UNKNOWN, "prose"],
        ],
      ),
    ),
    card(
      "Topics",
      consumerGroup && h("p.muted", {}, "Read by the group ", link(consumerGroup, "groups", { name: consumerGroup })),
      longTable(topics, "The connector has not used a topic yet.", [["Topic", topicLink, "text"]], "topics"),
    ),
  ];
}

/** @type {(view: Values, session: Session) => Child} */
function connector({ namespace, name }, session) {
  const answer = use("connectors", { namespace, name }),
    found = answer.data?.connectors[0];
  return [
    heading(
      [link("Connectors", "connectors"), " / ", name],
      found && [readyBadge(found), ` ${found.class} on `, groupLink(found.connect, found.namespace)],
      found &&
        !session.readOnly &&
        CHANGES.filter(({ state }) => found.wanted !== (state || "stopped")).map(change =>
          button(change.verb, () => explainChange(found, change, answer.data?.program ?? "")),
        ),
    ),
    loaded(answer, page =>
      found ? connectorDetails(found) : [omissions(page), !page.hidden && empty("There is no such connector.")],
    ),
  ];
}

/** @param {WorkerGroup} group */
const workerTable = ({ workers }) =>
  longTable(workers ?? [], workers ? "No worker is running." : "The console cannot list the workers' pods.", [
    ["Worker", one => one.name],
    [
      "State",
      one => (one.trouble ? [badge("Not ready", "bad"), h("span.help", {}, one.trouble)] : badge("Ready", "good")),
      "text",
    ],
    ["Node", one => one.node || UNKNOWN],
    numeric("Tasks", one => one.tasks),
  ]);

/** @param {WorkerGroup} group */
const pluginTable = ({ plugins = [] }) =>
  longTable(
    plugins,
    "No worker has reported its plugins yet.",
    [
      ["Class", one => one.class, "text"],
      ["Type", one => inWords(one.type)],
      ["Version", one => one.version],
    ],
    "page",
    one => `${one.class} ${one.version}`,
  );

/** @type {(group: WorkerGroup, page: Api["connectors"]) => Child} */
const groupDetails = (group, page) => [
  troubles(group),
  figures({
    "Ready workers": group.workersReady ?? UNKNOWN,
    "Connectors": count(group.connectors),
    "Kafka version": group.version ?? UNKNOWN,
  }),
  tabs(
    {
      Workers: () => card("", workerTable(group)),
      Connectors: () => [
        card("", omissions(page), connectorTable(page.connectors, "There are no connectors to show.")),
        !!group.unmanagedConnectors?.length &&
          card(
            "Without a KafkaConnector",
            longTable(group.unmanagedConnectors, "", [["Connector", name => name, "text"]], "unmanaged"),
          ),
      ],
      Plugins: () => card("", pluginTable(group)),
    },
    { namespace: group.namespace, group: group.name },
  ),
];

/** @param {Values} view */
function workerGroup({ namespace, group }) {
  const answer = use("connectors", { namespace, group }),
    found = answer.data?.groups[0];
  return [
    heading(
      [link("Connectors", "connectors"), " / ", group],
      found && [readyBadge(found), ` KafkaConnect ${keyOf(found)}`, found.groupId && ` · Group ${found.groupId}`],
    ),
    loaded(answer, page =>
      found ? groupDetails(found, page) : [omissions(page), empty("There is no such KafkaConnect.")],
    ),
  ];
}

/** @param {string} topic */
export const topicConnectors = topic =>
  card(
    "",
    loaded(use("connectors", { topic }), page => [
      omissions(page),
      connectorTable(page.connectors, "No connector is known to use this topic."),
    ]),
  );

/** @type {(view: Values, session: Session) => Child} */
export function connectors(view, session) {
  if (view.name) return connector(view, session);
  if (view.group) return workerGroup(view);
  const search = (view.search ?? "").toLowerCase();
  const matches = (/** @type {Connector} */ one) =>
    [keyOf(one), one.class, ...(one.topics ?? [])].some(text => text.toLowerCase().includes(search));
  return [
    heading("Connectors", "Kafka Connect moves records between topics and other systems"),
    loaded(use("connectors"), page => [
      omissions(page),
      card(
        "",
        filters([SEARCH]),
        connectorTable(
          page.connectors.filter(matches),
          search ? "No connector matches the search." : "There are no connectors. Create one with a KafkaConnector.",
        ),
      ),
      card("Workers", groupTable(page.groups)),
    ]),
  ];
}
