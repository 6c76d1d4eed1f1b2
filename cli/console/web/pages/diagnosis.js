import { actionButton } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { age, highest, place, seconds, time } from "../lib/format.js";
import { badge, brokerProblems, card, heading, loaded, notice, tabs } from "../lib/parts.js";
import { bar, legendEntry } from "../lib/plots.js";
import { use } from "../lib/store.js";
import { longTable, numeric } from "../lib/tables.js";

const STAGES = ["receive", "handle", "wait", "queue", "send"];

/** @type {(request: SlowRequest, longestMs: number) => Element} */
const stages = ({ stagesMs }, longestMs) =>
  bar(
    STAGES.map(stage => `${stage} ${seconds(stagesMs[stage] / 1000)}`).join(", "),
    ...STAGES.map(stage => stagesMs[stage] / longestMs),
  );

/** @param {number} [broker] the only one to show */
export const slowRequests = broker =>
  card(
    "The slowest requests of the last minutes",
    loaded(use("slow", {}, 5000), ({ brokers, problems }) => {
      const requests = brokers
        .flatMap(one => one.requests)
        .filter(one => one.broker === (broker ?? one.broker))
        .sort((a, b) => b.delayMs - a.delayMs);
      const longestMs = highest(requests.map(one => one.delayMs)) ?? 0;
      return [
        brokerProblems(problems),
        h(
          "div.row.legend",
          {},
          STAGES.map((stage, index) => legendEntry(stage, index)),
        ),
        longTable(requests, "The brokers have had no requests in the last minutes.", [
          ["Age", one => age(one.timestamp), "", one => -one.timestamp],
          ["Broker", one => one.broker, "number"],
          [
            "Request",
            one => [
              one.api,
              " ",
              one.throttleMs > 0 && badge("Throttled", "warn"),
              !one.complete && badge("Disconnected", "warn"),
            ],
          ],
          ["Client", one => h("span.clip", { title: `${one.client} at ${one.address}` }, one.client), "key"],
          ["User", one => h("span.clip", {}, one.user), "key"],
          numeric("Delay", one => one.delayMs / 1000, seconds),
          ["Stages", one => stages(one, Math.max(longestMs, one.totalMs)), "fill", one => one.totalMs],
        ]),
      ];
    }),
  );

const transactions = () => [
  card(
    "Open transactions",
    loaded(use("actions/transaction-list"), ({ result }) =>
      longTable(result, "No transaction is open.", [
        ["Transactional ID", one => one.transactionalId, "text"],
        ["State", one => badge(one.state, "accent")],
        ["Open for", one => age(one.startTime), "number", one => one.startTime && -one.startTime],
        numeric("Timeout", one => one.timeoutMs / 1000, seconds),
        ["Partitions", one => one.partitions.map(place).join(", "), "text"],
      ]),
    ),
  ),
  card(
    "Hanging transactions",
    h(
      "p.muted",
      {},
      "No coordinator will end a hanging transaction. It blocks compaction, and consumers that read committed records.",
    ),
    loaded(use("actions/transaction-find-hanging", {}, 30000), ({ result, problem }) => [
      problem && notice(problem, "warn"),
      longTable(
        result,
        "No hanging transaction was found.",
        [
          ["Partition", place, "text"],
          ["Producer ID", one => one.producerId, "number"],
          ["First offset", one => one.startOffset, "number"],
          ["Last write", one => time(one.lastTimestamp)],
          [
            "",
            one =>
              actionButton("Abort", {
                name: "transaction-abort",
                title: `Abort the transaction in ${place(one)}`,
                confirmation: "Aborted the transaction",
                warning: "Consumers that read committed records will never see its records.",
                given: () => ({
                  "topic": one.topic,
                  "partition": String(one.partition),
                  "start-offset": one.startOffset,
                }),
              }),
            "number",
          ],
        ],
        "hanging",
      ),
    ]),
  ),
];

const restorePoints = () =>
  card(
    "",
    loaded(use("actions/backup-list", {}, 10000), ({ result }) =>
      longTable(result, "The bucket has no backup yet.", [
        ["Backup", one => [one.name, " ", one.own && badge("This cluster", "accent")], "text"],
        ["ID", one => h("code", {}, one.id)],
        numeric("Restore points", one => one.points),
        ["First", one => time(one.firstRecoverableTime)],
        ["Last", one => time(one.lastRecoverableTime)],
        [
          "Age",
          one => age(one.lastRecoverableTime),
          "number",
          one => one.lastRecoverableTime && -Date.parse(one.lastRecoverableTime),
        ],
      ]),
    ),
  );

/** @type {(view: Values, session: Session) => Child} */
export const diagnosis = (view, session) => [
  heading("Diagnosis", "What is slow, what is stuck, and what can be restored"),
  tabs({
    "Slow requests": session.operator && slowRequests,
    "Transactions": transactions,
    "Restore points": session.millrace && restorePoints,
  }),
];
