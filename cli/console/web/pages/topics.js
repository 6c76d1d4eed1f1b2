import { actionButton } from "../lib/actions.js";
import { bytes, time } from "../lib/format.js";
import { SEARCH, filters, linesOf } from "../lib/forms.js";
import { badge, card, heading, healthBadge, link, loaded, tabs } from "../lib/parts.js";
import { sparkline } from "../lib/plots.js";
import { href } from "../lib/route.js";
import { use } from "../lib/store.js";
import { listArguments, longTable, numeric, pagedTable } from "../lib/tables.js";
import { measureTopic, topic } from "./topic.js";

const createButton = () =>
  actionButton(
    "Create topic",
    {
      name: "topic-create",
      title: "Create a topic",
      confirmation: ({ name }) => `Created the topic ${name}`,
      fields: [
        { name: "name", label: "Name", required: true, wide: true },
        { name: "partitions", label: "Partitions", type: "number", hint: "The cluster's default" },
        { name: "replicas", label: "Replicas", type: "number", hint: "The cluster's default" },
        {
          name: "set",
          label: "Configuration, one property on each line",
          type: "lines",
          hint: "retention.ms=86400000",
        },
      ],
      given: values => ({
        ...values,
        name: values.name.trim(),
        set: linesOf(values.set).map(line => line.replace(/\s*=\s*/, "=")),
      }),
      done: ({ name }) => location.assign(href("topics", { name: name.trim() })),
    },
    "primary",
  );

/** @type {(paged: Api["topics"], view: Values, session: Session) => Child} */
function listing(paged, view, session) {
  const names = paged.rows.map(one => one.name);
  const details = use("topic-details", { names }),
    owners = session.operator ? use("topic-owners", { names }, 30000).data : [];
  const rows = paged.rows.map(one => ({ ...one, ...measureTopic(details, one.name) }));
  const sortable = {
    "Topic": "name",
    "Health": "health",
    "Partitions": "partitions",
    "Replicas": "replicas",
    "Local size": "size",
  };
  return pagedTable(
    { ...paged, rows },
    view.search || view.show ? "No topic matches." : "There are no topics yet.",
    sortable,
    [
      [
        "Topic",
        ({ name }) => [
          link(name, "topics", { name }),
          " ",
          owners?.some(one => one.name === name) && badge("Manifest"),
        ],
        "text",
      ],
      ["Health", healthBadge],
      numeric("Partitions", one => one.partitions),
      ["Replicas", one => one.replicas, "number"],
      numeric("Local size", one => one.local, bytes),
      numeric("Tiered size", one => one.tiered, bytes),
      numeric("Records/s", one => one.rates.at(-1)?.[1]),
      ["Trend", one => sparkline(one.rates)],
    ],
  );
}

const trash = () =>
  card(
    "",
    loaded(use("actions/topic-trash"), ({ result }) =>
      longTable(result, "The trash is empty.", [
        ["Topic", one => one.name, "text"],
        numeric("Partitions", one => one.partitions),
        ["Deleted", one => time(one.deleted)],
        ["Expires", one => time(one.expires)],
        [
          "",
          one =>
            actionButton("Undelete", {
              name: "topic-undelete",
              title: `Undelete ${one.name}`,
              confirmation: `Undeleted the topic ${one.name}`,
              fields: [
                { name: "as", label: "New name", hint: one.name },
                {
                  name: "allow-partial",
                  label: "If partitions were lost",
                  choices: [
                    ["", "Change nothing"],
                    ["true", "Bring them back empty"],
                  ],
                },
              ],
              given: values => ({ ...values, name: one.id }),
            }),
          "number",
        ],
      ]),
    ),
  );

/** @type {(view: Values, session: Session) => Child} */
export function topics(view, session) {
  if (view.name) return topic(view.name, session);
  const given = {
    ...listArguments(),
    internal: String(Boolean(view.show)),
    unhealthy: String(view.show === "unhealthy"),
  };
  return [
    heading("Topics", "Sizes count one replica of each partition", createButton()),
    tabs({
      Topics: () =>
        card(
          "",
          filters([
            SEARCH,
            {
              name: "show",
              label: "Show",
              choices: [
                ["", "Without internal topics"],
                ["all", "All topics"],
                ["unhealthy", "Unhealthy topics"],
              ],
            },
          ]),
          loaded(use("topics", given), paged => listing(paged, view, session)),
        ),
      Trash: session.millrace && trash,
    }),
  ];
}
