// Dialogs for changes. Each shows the equivalent command, or the changed manifest if one owns the subject.

import { h, update } from "./dom.js";
import { afterTyping, applicableFields, onSubmit, valuesOf } from "./forms.js";
import { plural } from "./format.js";
import { button, copyable, notice, table } from "./parts.js";
import { call, messageOf, refresh, use } from "./store.js";
import { dismissToast, toast } from "./toast.js";

/**
 * @typedef {object} Action
 * @property {string} name the server's name for it
 * @property {string} title
 * @property {string} [warning] marks an action that destroys something
 * @property {string} [help]
 * @property {string | ((values: Values, result: any) => string)} [confirmation] says what was done
 * @property {Field[]} [fields]
 * @property {(values: Values) => Arguments} given
 * @property {(given: Arguments) => Promise<() => Child>} [preview]
 * @property {(values: Values, result: any) => unknown} [done]
 */

const RETRY_MS = 3000,
  PREVIEW_ROWS_MAX = 200;

export const useSession = () => use("session", {}, 30000);

/** @param {string} title */
export function openDialog(title) {
  const dialog = /** @type {HTMLDialogElement} */ (
    h("dialog", { "aria-label": title, "onclose": () => dialog.remove() })
  );
  dismissToast();
  document.body.append(dialog);
  const show = (/** @type {Child} */ content) => {
    update(dialog, h("div.stack", {}, h("h2", {}, title), content));
    if (!dialog.open && dialog.isConnected) dialog.showModal();
  };
  return { dialog, show, close: () => dialog.close() };
}

/** @param {ManifestChange} change */
function manifestChange({ object, advice, before, after }) {
  const [old, now] = [before, after].map(text => text.split("\n").slice(0, -1));
  let head = 0,
    tail = 0;
  while (head < old.length && old[head] === now[head]) head++;
  while (head + tail < Math.min(old.length, now.length) && old.at(-1 - tail) === now.at(-1 - tail)) tail++;
  /** @type {(lines: string[], sign: string, tone: string) => Child} */
  const marked = (lines, sign, tone) => h(`span.${tone}`, {}, lines.map(line => `${sign} ${line}\n`).join(""));
  return h(
    "div.stack",
    {},
    notice(`${object} owns this, so the console does not change it. ${advice}`, "accent"),
    copyable("Manifest", after || before, [
      marked(old.slice(0, head), " ", ""),
      marked(old.slice(head, old.length - tail), "-", "bad"),
      marked(now.slice(head, now.length - tail), "+", "good"),
      marked(now.slice(now.length - tail), " ", ""),
    ]),
  );
}

/** @param {string[]} warnings */
export const warningNotices = warnings => warnings.map(text => notice(`Warning: ${text}`, "warn"));

/** @type {<Row>(partitions: Row[], whenEmpty: string, columns: Column<Row>[]) => Child} */
export const previewTable = (partitions, whenEmpty, columns) => [
  h("div.preview", {}, table(partitions.slice(0, PREVIEW_ROWS_MAX), whenEmpty, columns)),
  partitions.length > PREVIEW_ROWS_MAX &&
    h("p.muted", {}, `… and ${plural(partitions.length - PREVIEW_ROWS_MAX, "further partition")}.`),
];

/** @type {(title: string, warnings: string[]) => void} */
function showWarnings(title, warnings) {
  const { show, close } = openDialog(title);
  show([h("p", {}, "The change was made."), warningNotices(warnings), h("div.row.end", {}, button("Close", close))]);
}

/**
 * @param {string} verb "" for a dialog that only previews
 * @param {Action} action
 */
function openAction(
  verb,
  { name, title, warning, help, confirmation = "The change was made", fields = [], given, preview, done },
) {
  const { dialog, show, close } = openDialog(title);
  /** @type {(() => Child) | null} */
  let explanation = null;
  let error = "",
    refusal = "",
    isReady = false,
    isRunning = false,
    isOwned = false,
    edits = 0;

  function render() {
    show(
      h(
        "form.stack",
        { onsubmit: onSubmit(submit), oninput: edited },
        help && h("p.muted", {}, help),
        warning && !isOwned && notice(warning, "warn"),
        fields.length > 0 && h("div.fields", {}, applicableFields(fields, valuesOf(dialog.querySelector("form")))),
        explanation?.(),
        (refusal || error) && notice(refusal || error),
        h(
          "div.row.end",
          {},
          button(isOwned || !verb ? "Close" : "Cancel", close),
          !isOwned &&
            verb &&
            h(warning ? "button.primary.bad" : "button.primary", { disabled: !isReady || isRunning }, verb),
        ),
      ),
    );
  }

  function edited() {
    edits++;
    refusal = "";
    if (preview) isReady = false; // The user must see the effect of exactly these values.
    render();
    afterTyping(explain);
  }

  async function explain() {
    const edit = edits;
    const invalid = /** @type {HTMLInputElement | null} */ (dialog.querySelector("form :invalid"));
    if (preview && invalid) {
      const advice = invalid.value ? invalid.validationMessage : "Complete the fields to see what will happen.";
      [error, explanation] = ["", () => h("p.muted", {}, advice)];
      return render();
    }
    try {
      const values = given(valuesOf(dialog.querySelector("form")));
      const { command, manifest } = await call(`actions/${name}`, { ...values, preview: "true" });
      const effect = await preview?.(values);
      if (edit !== edits) return;
      explanation = () =>
        h(
          "div.stack",
          {},
          (!manifest || name === "schema-register") && effect?.(),
          manifest ? manifestChange(manifest) : copyable("Equivalent command", command),
        );
      [error, isOwned, isReady] = ["", Boolean(manifest), !manifest];
    } catch (failure) {
      if (edit === edits) [error, explanation] = [messageOf(failure), null];
      setTimeout(() => edit === edits && dialog.open && explain(), RETRY_MS);
    }
    render();
  }

  /** @param {Values} values */
  async function submit(values) {
    if (!isReady || isRunning || !verb) return;
    isRunning = true;
    render();
    try {
      const { manifest, warnings, result } = await call(`actions/${name}`, given(values));
      if (!manifest) {
        close();
        refresh();
        done?.(values, result);
        if (warnings?.length) showWarnings(title, warnings);
        else toast(typeof confirmation === "string" ? confirmation : confirmation(values, result));
        return;
      }
      [explanation, isOwned, isReady] = [() => manifestChange(manifest), true, false];
    } catch (failure) {
      refusal = messageOf(failure);
    }
    isRunning = false;
    render();
  }

  render();
  explain();
}

/** @type {(text: string, action: Action) => Child} */
export const previewButton = (text, action) => button(text, () => openAction("", action));

/**
 * A button that opens an action's dialog. A read-only console has none.
 * @type {(verb: string, action: Action, style?: string) => Child}
 */
export const actionButton = (verb, action, style) =>
  !useSession().data?.readOnly && button(verb, () => openAction(verb === "Edit" ? "Save" : verb, action), style);
