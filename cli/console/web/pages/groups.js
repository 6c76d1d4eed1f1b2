import { h } from "../lib/dom.js";
import { UNKNOWN, bytes, count, exact, place, seconds } from "../lib/format.js";
import { SEARCH, filters, matchesSearch } from "../lib/forms.js";
import { badge, card, heading, link, loaded, notice, ownerProblem, tabs } from "../lib/parts.js";
import { plot } from "../lib/plots.js";
import { use } from "../lib/store.js";
import { longTable, numeric } from "../lib/tables.js";
import { groupButtons } from "./group_actions.js";
import { groupList, isBeyondEnd, lagOf, measureGroup, stateBadge } from "./group_list.js";
import { DEAD_LETTER_TOPIC, settings } from "./settings.js";

/** @param {GroupPartition} one */
const recordsLink = one =>
  link(place(one), "records", {
    topic: one.topic,
    partition: String(one.partition),
    order: "oldest",
    offset: one.committed ?? "",
  });

/** @param {string[]} [names] */
const listed = names => names?.join(", ") || UNKNOWN;

/** @type {(members: GroupMember[], columns: Column<GroupMember>[]) => Child} */
const membersCard = (members, columns) =>
  card(
    "Members",
    longTable(
      members,
      "The group has no active members.",
      [
        ["Client", one => one.client, "text"],
        ["Host", one => one.host],
        ["Member ID", one => [one.id, one.instance && ` (${one.instance})`], "text"],
        ...columns,
      ],
      "members",
    ),
  );

/** @param {Group} group */
const shareGroup = ({ members, partitions }) => [
  card(
    "Partitions",
    longTable(partitions, "The group has not subscribed to a topic.", [
      ["Partition", recordsLink, "text"],
      numeric("Start offset", one => one.committed, exact),
      numeric("End", one => one.end, exact),
      numeric("Backlog", lagOf),
      numeric("Oldest unfinished record", one => one.lagSeconds, seconds),
    ]),
  ),
  membersCard(members, [["Assignment", one => listed(one.partitions?.map(place)), "text"]]),
];

/** @param {Group} group */
function assignments({ type, members, partitions }) {
  const clientOf = (/** @type {string | null} */ id) => members.find(one => one.id === id)?.client || id || UNKNOWN;
  return [
    card(
      "Partitions",
      longTable(partitions, "The group has neither assignments nor committed offsets.", [
        ["Partition", recordsLink, "text"],
        [
          "Committed",
          one => [isBeyondEnd(one) && badge("Beyond the end", "warn"), ` ${one.committed ?? UNKNOWN}`],
          "number",
          one => one.committed,
        ],
        numeric("End", one => one.end, exact),
        numeric("Lag", lagOf),
        numeric("Lag in bytes", one => (one.caughtUp ? 0 : one.lagBytes), bytes),
        numeric("Lag in time", one => one.lagSeconds, seconds),
        ["Client", one => [clientOf(one.member), one.nextMember && ` → ${clientOf(one.nextMember)}`], "text"],
      ]),
    ),
    membersCard(
      members,
      type === "streams"
        ? [
            ["Active tasks", one => listed(one.tasks?.active), "text"],
            ["Standby tasks", one => listed(one.tasks?.standby), "text"],
            ["Warm-up tasks", one => listed(one.tasks?.warmup), "text"],
          ]
        : [["Assignment", one => listed(partitions.filter(({ member }) => member === one.id).map(place)), "text"]],
    ),
  ];
}

/** @type {(found: Group, details: Resource<Group[]>, session: Session) => Child} */
function progress(found, details, session) {
  const { lag, delay } = measureGroup(details, found.group);
  const plots =
    found.type === "share"
      ? [
          plot("Backlog", count, { "Unfinished records": lag }),
          plot("Age", seconds, { "Oldest unfinished record": delay }),
        ]
      : [
          plot("Lag", count, { "Offsets behind": lag }),
          plot("Lag in time", seconds, { "Oldest unread record": delay }),
        ];
  return [
    h("div.grid", {}, session.millrace ? plots : plots[0]),
    found.type === "share" ? shareGroup(found) : assignments(found),
  ];
}

/**
 * Hides the properties of other types of groups.
 * @type {(type: string | undefined, key: string) => boolean}
 */
function appliesTo(type, key) {
  const family = key.startsWith("errors.") ? "share" : /\b(consumer|share|streams)\./.exec(key)?.[1];
  return !type || !family || family === (type === "classic" ? "consumer" : type);
}

/** @type {(name: string, session: Session, owner?: Owner) => Child} */
function group(name, session, owner) {
  const details = use("group-details", { names: name }, 2000),
    known = details.data?.find(one => !one.message);
  return [
    heading(
      [link("Groups", "groups"), " / ", name],
      [
        known && [
          stateBadge(known),
          ` ${known.type} protocol`,
          known.strategy && ` · ${known.strategy} assignor`,
          known.coordinator >= 0 && [
            " · coordinated by ",
            link(`broker ${known.coordinator}`, "brokers", { id: String(known.coordinator) }),
          ],
          known.config?.[DEAD_LETTER_TOPIC] && [
            " · ",
            link("dead letters", "records", { topic: known.config[DEAD_LETTER_TOPIC] }),
          ],
          owner && " · ",
        ],
        owner && `Managed by ${owner.object}`,
      ],
      known && groupButtons(known),
    ),
    ownerProblem(owner),
    known?.warnings?.map(warning => notice(warning, "warn")),
    tabs(
      {
        Progress: () =>
          loaded(details, ([found]) => (found.message ? notice(found.message) : progress(found, details, session))),
        Configuration: () => settings("group", name, { owner, applies: key => appliesTo(known?.type, key) }),
      },
      { name },
    ),
  ];
}

/**
 * A KafkaGroup can exist before its group does.
 * @param {Owner[]} owners
 */
const resources = owners =>
  longTable(
    owners.filter(one => matchesSearch(one.name)),
    "No KafkaGroups were found.",
    [
      ["Group", ({ name }) => link(name, "groups", { name, tab: "configuration" }), "text"],
      ["Resource", one => one.object],
      [
        "State",
        one => (one.ready ? badge("Ready", "good") : [badge("Not ready", "warn"), h("small.help", {}, one.message)]),
        "text",
      ],
      [
        "Configuration",
        one =>
          Object.entries(one.spec.config ?? {}).map(([key, value]) => h("div", {}, h("code", {}, `${key}=${value}`))),
        "text",
      ],
    ],
  );

/** @type {(view: Values, session: Session) => Child} */
export function groups({ name }, session) {
  const owners = session.operator ? use("group-owners", {}, 10000) : null;
  if (name)
    return group(
      name,
      session,
      owners?.data?.find(one => one.name === name),
    );
  return [
    heading("Groups", "Consumer, share and streams groups, and how far they are behind"),
    owners
      ? tabs({
          Groups: () => groupList("", owners.data),
          KafkaGroups: () => card("", filters([SEARCH]), loaded(owners, resources)),
        })
      : groupList(""),
  ];
}
