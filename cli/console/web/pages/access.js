import { actionButton } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { UNKNOWN, byteRate, seconds, time } from "../lib/format.js";
import { SEARCH, filters, matchesSearch } from "../lib/forms.js";
import { badge, card, heading, link, loaded, notice, tabs } from "../lib/parts.js";
import { call, use } from "../lib/store.js";
import { longTable } from "../lib/tables.js";
import { inOwnUnit, unitsOf } from "../lib/units.js";
import { acls, addAclButton, grantButton, permissionCheck } from "./acls.js";

const EXPIRY_WARNING_SECONDS = 30 * 86400;
const QUOTAS = [
  "producer_byte_rate",
  "consumer_byte_rate",
  "request_percentage",
  "controller_mutation_rate",
  "connection_creation_rate",
];
/** @type {Values} */
const ENTITIES = { "user": "User", "client-id": "Client ID", "ip": "IP address" };

/** @param {Arguments} given */
async function warnOfExistingUser({ name }) {
  const exists = await call("actions/user-list").then(({ result }) => result.some(one => one.name === name));
  return () => exists && notice("This user exists, so its password will be replaced.", "warn");
}

/** @type {(verb: string, name?: string) => Child} */
const passwordButton = (verb, name) =>
  actionButton(verb, {
    name: "user-set",
    title: "Set the password of a user",
    confirmation: values => `Set the password of ${values.name}`,
    given: values => values,
    preview: warnOfExistingUser,
    fields: [
      { name: "name", label: "User name", value: name, required: true, wide: true },
      { name: "password", label: "Password", type: "password", required: true },
      {
        name: "mechanism",
        label: "Mechanism",
        choices: [["", "All of the user, or SCRAM-SHA-512"], "SCRAM-SHA-512", "SCRAM-SHA-256"],
      },
    ],
  });

/** @type {(session: Session) => Resource<Owner[]>} */
const useOwners = session => (session.operator ? use("user-owners", {}, 10000) : { time: 0 });

/** @param {Resource<Owner[]>} owners */
const users = owners =>
  card(
    "",
    filters([SEARCH]),
    owners.error && notice(owners.error, "warn"),
    loaded(use("actions/user-list"), ({ result }) => {
      const managed = new Map(owners.data?.map(one => [one.name, one]));
      const logins = new Map(result.map(one => [one.name, one.mechanisms.map(({ mechanism }) => mechanism)]));
      return longTable(
        [...new Set([...logins.keys(), ...managed.keys()])].filter(matchesSearch).sort(),
        "No users were found.",
        [
          ["User", name => link(name, "access", { tab: "acls", search: `User:${name}` }), "text"],
          [
            "Authentication",
            name =>
              (managed.get(name)?.spec.authentication?.map(one => one.type.toUpperCase()) ?? logins.get(name))?.join(
                ", ",
              ),
          ],
          [
            "Manifest",
            name => [
              managed.get(name)?.object ?? UNKNOWN,
              " ",
              managed.get(name)?.ready === false && badge("Not ready", "warn"),
            ],
          ],
          [
            "",
            name =>
              h(
                "div.row.end",
                {},
                grantButton(name),
                passwordButton("Set password", name),
                actionButton("Delete", {
                  name: "user-delete",
                  title: `Delete ${name}`,
                  confirmation: `Deleted the user ${name}`,
                  warning: "The user can no longer log in with a password. Its ACLs and quotas stay.",
                  given: () => ({ name }),
                }),
              ),
          ],
        ],
      );
    }),
  );

/** @type {(entity: Record<string, string | null>) => Values} */
const entityArguments = entity =>
  Object.fromEntries(
    Object.entries(entity).map(([type, name]) => (name === null ? [`default-${type}`, "true"] : [type, name])),
  );

const quotaButton = () =>
  actionButton("Set quota", {
    name: "quota-set",
    title: "Set a quota",
    confirmation: "Set the quota",
    fields: [
      { name: "type", label: "Applies to", choices: Object.entries(ENTITIES) },
      { name: "name", label: "Name", hint: "The default for all" },
      { name: "key", label: "Quota", choices: QUOTAS },
      { name: "limit", label: "Limit", type: "number", required: true },
      {
        name: "unit",
        label: "Unit",
        value: "bytes/s",
        choices: unitsOf(QUOTAS[0]).map(([name]) => name),
        when: ({ key }) => key.endsWith("byte_rate"),
      },
    ],
    given: ({ type, name, key, limit, unit }) => ({
      ...entityArguments({ [type]: name || null }),
      set: `${key}=${inOwnUnit(limit, unit, unitsOf(key))}`,
    }),
  });

const quotas = () =>
  card(
    "",
    loaded(use("actions/quota-list"), ({ result }) =>
      longTable(
        result.flatMap(one => Object.entries(one.quotas).map(([key, limit]) => ({ entity: one.entity, key, limit }))),
        "There are no quotas.",
        [
          [
            "Applies to",
            one =>
              Object.entries(one.entity).map(([type, name]) => [
                h("span.muted", {}, ENTITIES[type]),
                " ",
                name ?? badge("Default"),
                " ",
              ]),
            "text",
          ],
          ["Quota", one => h("code", {}, one.key)],
          [
            "Limit",
            one => (one.key.endsWith("byte_rate") ? byteRate(one.limit) : one.limit),
            "number",
            one => one.limit,
          ],
          [
            "",
            ({ entity, key }) =>
              actionButton("Remove", {
                name: "quota-unset",
                title: `Remove ${key}`,
                confirmation: "Removed the quota",
                given: () => ({ ...entityArguments(entity), unset: key }),
              }),
            "number",
          ],
        ],
        "page",
        JSON.stringify,
      ),
    ),
  );

/** @param {number} left in seconds */
const expiry = left =>
  left <= 0 ? badge("Expired", "bad") : badge(seconds(left), left < EXPIRY_WARNING_SECONDS ? "warn" : "good");

/** @param {Resource<Owner[]>} owners */
const certificates = owners =>
  card(
    "",
    owners.error && notice(owners.error, "warn"),
    loaded(use("certificates", {}, 30000), own => {
      const ofUsers = (owners.data ?? []).flatMap(({ object, name, status }) =>
        status.certificateExpires
          ? [{ use: object, subject: name, expires: Date.parse(status.certificateExpires) }]
          : [],
      );
      return longTable(
        [...own, ...ofUsers].sort((a, b) => a.expires - b.expires),
        "Neither the console's connection nor a KafkaUser has a certificate.",
        [
          ["Subject", one => one.subject, "text"],
          ["Used as", one => one.use],
          ["Expires", one => time(one.expires)],
          ["Time left", one => expiry((one.expires - Date.now()) / 1000), "", one => one.expires],
        ],
      );
    }),
  );

/** @type {(view: Values, session: Session) => Child} */
export const access = (view, session) => [
  heading(
    "Access",
    "Who can log in, and what they may do",
    passwordButton("Add user"),
    grantButton(),
    addAclButton(),
    quotaButton(),
  ),
  tabs({
    "Users": () => users(useOwners(session)),
    "ACLs": acls,
    "Quotas": quotas,
    "Certificates": () => certificates(useOwners(session)),
    "Check a permission": () => permissionCheck(view),
  }),
];
