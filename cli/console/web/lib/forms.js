import { h } from "./dom.js";
import { adjust, route } from "./route.js";

const TYPING_PAUSE_MS = 250;

/** @param {Field} description */
export function field({ name, label, value = "", hint, type, required, wide, choices, help, rows = 3 }) {
  const options = choices?.map(one => (typeof one === "string" ? [one, one] : one));
  const shared = { name, required, placeholder: hint, spellcheck: "false", autocomplete: "off" };
  const control = options
    ? h(
        "select",
        { name, value: value || options[0][0] },
        options.map(([key, text]) => h("option", { value: key, selected: key === value }, text)),
      )
    : type === "lines"
      ? h("textarea", { ...shared, rows }, value)
      : h("input", { ...shared, type, value, step: 1 });
  return h(
    wide || type === "lines" ? "label.wide" : "label",
    {},
    h("span", {}, label),
    control,
    help && h("small.help", {}, help),
  );
}

/**
 * The fields that apply to the values so far. The others leave gaps, so that each control keeps its element.
 * @type {(fields: Field[], entered: Values) => Child}
 */
export function applicableFields(fields, entered) {
  const defaults = fields.map(({ name, value, choices }) => [name, value || (choices?.flat()[0] ?? "")]);
  const values = { ...Object.fromEntries(defaults), ...entered };
  return fields.map(one => (one.when?.(values) ?? true) && field(one));
}

/**
 * @param {EventTarget | null} form
 * @returns {Values}
 */
export const valuesOf = form =>
  form instanceof HTMLFormElement
    ? Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, String(value)]))
    : {};

/** @type {(submit: (values: Values) => unknown) => (event: Event) => void} */
export const onSubmit = submit => event => {
  event.preventDefault();
  submit(valuesOf(event.currentTarget));
};

/** @param {string} text */
export const linesOf = text =>
  text
    .split("\n")
    .map(line => line.trim())
    .filter(Boolean);

let typing = 0;
/**
 * Values of all filters that have yet to reach the URL.
 * @type {Values}
 */
let typed = {};
addEventListener("hashchange", () => {
  clearTimeout(typing);
  typed = {};
});

/** @param {() => unknown} action */
export function afterTyping(action) {
  clearTimeout(typing);
  typing = setTimeout(action, TYPING_PAUSE_MS);
}

/**
 * Fields whose values are part of the URL. Without a button, they apply while the user types. A field's own value
 * overrides the URL's.
 * @param {Field[]} fields
 */
export function filters(fields, buttonText = "") {
  const apply = (/** @type {Values} */ values) => {
    adjust({ ...typed, ...values, page: "" });
    typed = {};
  };
  const oninput = (/** @type {Event} */ { currentTarget }) => {
    Object.assign(typed, valuesOf(currentTarget));
    afterTyping(() => apply({}));
  };
  return h(
    "form.fields",
    { onsubmit: onSubmit(apply), oninput: !buttonText && oninput },
    fields.map(one => field({ ...one, value: typed[one.name] ?? one.value ?? route().view[one.name] })),
    buttonText && h("button.primary", {}, buttonText),
  );
}

/** @type {Field} */
export const SEARCH = { name: "search", label: "Search", type: "search", hint: "Part of a name", wide: true };

/** @param {string} text */
export const matchesSearch = text => text.toLowerCase().includes((route().view.search ?? "").trim().toLowerCase());
