// Lists of groups with their lag.

import { count, highest, seconds, sum } from "../lib/format.js";
import { SEARCH, filters } from "../lib/forms.js";
import { track } from "../lib/history.js";
import { badge, card, link, loaded, notice, table } from "../lib/parts.js";
import { sparkline } from "../lib/plots.js";
import { use } from "../lib/store.js";
import { listArguments, pagedTable } from "../lib/tables.js";

const LAGGING_SHOWN_MAX = 5,
  SURVEY_INTERVAL_MS = 15000;

/** @param {GroupSummary} group */
export const stateBadge = ({ state }) =>
  badge(state, state === "Stable" ? "good" : state === "Empty" ? "muted" : "warn");

/** @param {GroupPartition} partition */
export const lagOf = partition => (partition.caughtUp ? 0 : partition.lag);

/** @param {GroupPartition} partition */
export const isBeyondEnd = ({ committed, end }) =>
  committed !== null && end !== null && BigInt(committed) > BigInt(end);

/**
 * @param {Resource<Group[]>} details
 * @param {string} name
 */
export function measureGroup({ data, time }, name, topic = "") {
  const found = data?.find(one => one.group === name),
    partitions = found?.partitions?.filter(one => !topic || one.topic === topic) ?? [];
  const isPartial = partitions.some(one => one.committed !== null && (one.lag === null || isBeyondEnd(one)));
  return {
    members: found?.members?.length,
    lag: track(`lag ${topic} ${name}`, time, isPartial ? null : sum(partitions.map(lagOf))),
    delay: track(`delay ${topic} ${name}`, time, isPartial ? null : highest(partitions.map(one => one.lagSeconds))),
  };
}

/** @type {Column<GroupSummary & ReturnType<typeof measureGroup> & {isOwned?: boolean}>[]} */
const COLUMNS = [
  [
    "Group",
    one => [
      one.group ? link(one.group, "groups", { name: one.group }) : badge("Empty name"),
      " ",
      one.isOwned && badge("Manifest"),
    ],
    "text",
  ],
  ["State", stateBadge],
  ["Protocol", one => one.type],
  ["Members", one => count(one.members), "number"],
  ["Lag", one => count(one.lag.at(-1)?.[1]), "number"],
  ["Lag in time", one => seconds(one.delay.at(-1)?.[1]), "number"],
  ["Trend", one => sparkline(one.lag)],
];

/** @param {GroupSummary[]} groups */
function measured(groups, topic = "") {
  const details = use("group-details", { names: groups.map(one => one.group).sort() });
  return groups.map(one => ({ ...one, ...measureGroup(details, one.group, topic) }));
}

/** @param {Api["groups"]} paged */
const partialNotice = ({ partial }) =>
  partial &&
  notice(
    "Some groups may be missing or out of order, because you may not describe them or the brokers were too slow",
    "warn",
  );

/**
 * All groups, or the consumers of a topic with their lag in that topic.
 * @type {(topic: string, owners?: Owner[]) => Child}
 */
export function groupList(topic, owners = []) {
  const given = { ...listArguments(), topic };
  const none = topic ? "No group reads this topic." : "There are no groups yet.";
  return card(
    "",
    filters([SEARCH]),
    loaded(use("groups", given, topic || given.sort?.endsWith("lag") ? SURVEY_INTERVAL_MS : undefined), paged => {
      const rows = measured(paged.rows, topic).map(one => ({
        ...one,
        isOwned: owners.some(({ name }) => name === one.group),
      }));
      return [
        partialNotice(paged),
        pagedTable(
          { ...paged, rows },
          given.search ? "No group matches." : none,
          { Group: "name", State: "state", Protocol: "type", Lag: "lag" },
          COLUMNS,
        ),
      ];
    }),
  );
}

export const laggingGroups = () =>
  card(
    "Groups with the most lag",
    loaded(use("groups", { sort: "-lag" }, SURVEY_INTERVAL_MS), paged => [
      partialNotice(paged),
      table(measured(paged.rows.slice(0, LAGGING_SHOWN_MAX)), "There are no groups yet.", COLUMNS),
    ]),
  );
