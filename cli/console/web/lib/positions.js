// Fields with which people choose a position in a topic, for a reset or a trim.

/** @type {(label: string, choices: [kind: string, label: string][]) => Field[]} */
export function positionFields(label, choices) {
  const only = (/** @type {string} */ wanted) => ({
    required: true,
    when: (/** @type {Values} */ { kind }) => kind === wanted,
  });
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  return [
    { name: "kind", label, choices, wide: true },
    { ...only("time"), name: "time", label: `Time (${zone})`, type: "datetime-local", wide: true },
    { ...only("age"), name: "age", label: "Age", type: "number" },
    {
      ...only("age"),
      name: "unit",
      label: "Unit",
      choices: [
        ["d", "days"],
        ["h", "hours"],
        ["m", "minutes"],
      ],
    },
    { ...only("offset"), name: "offset", label: "Offset", wide: true },
    { ...only("last"), name: "last", label: "Records in each partition", type: "number", wide: true },
    { ...only("shift"), name: "shift", label: "Records to skip (negative to go back)", type: "number", wide: true },
  ];
}

/**
 * The position as the command writes it.
 * @param {Values} values
 */
export function positionOf({ kind, ...values }) {
  if (kind === "beginning" || kind === "end") return kind;
  if (kind === "time") return new Date(values.time).toISOString().replace(".000", "");
  const number = values[kind].trim();
  if (!/^\d+$/.test(number)) throw new Error("enter a whole number from 0");
  if (kind === "last") return Number(number) === 0 ? "end" : `-${number}`;
  return kind === "age" ? number + values.unit : number;
}
