// Modal dialogs, and forms with a preview and the equivalent command.
import { ApiError } from "./api.js";
import { pause } from "./brokers.js";
import { commandBox } from "./command.js";
import { h, uniqueId, update } from "./dom.js";
import { t } from "./texts.js";
import { button, errorNotice, toast } from "./widgets.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./page.js").Page} Page */
/**
 * @typedef {object} Field
 * @property {string} label
 * @property {"text" | "number" | "password" | "textarea" | "checkbox" | "datetime-local"} [type]
 * @property {readonly (string | readonly [value: string, label: string])[]} [options] Makes it a select.
 * @property {readonly string[]} [suggestions]
 * @property {string | number | boolean} [value]
 * @property {string} [hint]
 * @property {boolean} [required]
 * @property {boolean} [half] Takes half of the form's width.
 * @property {import("./dom.js").Props} [props] More attributes, such as min, pattern or placeholder.
 */
/**
 * The values are strings. A checkbox has "true" or "".
 * @template {string} K
 * @typedef {object} FormOptions
 * @property {string} title
 * @property {Child} [intro]
 * @property {Record<K, Field>} fields
 * @property {(values: Record<K, string>) => Partial<Record<K, boolean>>} [visible] False hides a field.
 * @property {Child} [content] Controls of your own, below the fields. Their input events refresh the form.
 * @property {(values: Record<K, string>, signal: AbortSignal) => Child | Promise<Child>} [preview]
 *   Runs while the fields are valid. The form cannot be submitted until it has succeeded.
 * @property {(values: Record<K, string>) => string} command Runs again after each preview.
 * @property {string} [confirm] A text that the user must type.
 * @property {string} submitLabel
 * @property {(values: Record<K, string>) => Promise<string | void>} submit Returns the text of a toast.
 * @property {boolean} [danger]
 * @property {boolean} [wide]
 */

const PREVIEW_DELAY_MS = 200;

/**
 * Opens a dialog, which closes with the page. Its signal is aborted when it closes.
 * @param {Page} page @param {{title: string, wide?: boolean}} options @param {...Child} content
 */
export function openDialog(page, { title, wide }, ...content) {
  const closed = new AbortController();
  const id = uniqueId();
  const close = () => element.close();
  const onclose = () => {
    closed.abort();
    element.remove();
  };
  /** @type {HTMLDialogElement} */
  const element = h("dialog", { class: wide ? "large" : null, "aria-labelledby": id, onclose },
    h("header", null, h("h2", { id }, title), button(t("close"), close, { kind: "ghost", icon: "close", iconOnly: true })),
    h("div", { class: "dialog-body stack" }, content));
  page.signal.addEventListener("abort", close, { signal: closed.signal });
  page.element.append(element);
  if (element.isConnected) element.showModal();
  /** @type {HTMLElement | null} */ (element.querySelector(":is(input, select, textarea):enabled"))?.focus();
  return { element, close, signal: closed.signal };
}

/** @param {Field} spec @param {import("./dom.js").Props} props */
function controlOf({ type = "text", options, value }, props) {
  if (options) {
    return h("select", { value: value === undefined ? undefined : String(value), ...props }, options.map((option) =>
      typeof option === "string" ? h("option", { value: option }, option) : h("option", { value: option[0] }, option[1])));
  }
  if (type === "checkbox") return h("input", { type, checked: Boolean(value), ...props });
  const common = { value, autocomplete: type === "password" ? "new-password" : "off", spellcheck: "false", autocapitalize: "off" };
  if (type === "textarea") return h("textarea", { rows: 5, ...common, ...props });
  return h("input", { type, step: type === "datetime-local" ? "0.001" : null, ...common, ...props });
}

/**
 * A labelled control, also for use outside a dialog.
 * @param {Field} spec
 */
export function field(spec) {
  const { label, type, hint, required, half, suggestions } = spec;
  const id = uniqueId();
  const control = controlOf(spec, {
    id, required, list: suggestions && `${id}-list`, "aria-describedby": hint && `${id}-hint`, ...spec.props,
  });
  const element = h("div", { class: `field${half ? " half" : ""}${type === "checkbox" ? " check" : ""}` },
    h("label", { for: id }, label), control,
    suggestions && h("datalist", { id: `${id}-list` }, suggestions.map((value) => h("option", { value }))),
    hint && h("div", { class: "hint", id: `${id}-hint` }, hint));
  const read = () => (type === "checkbox" ? (control.matches(":checked") ? "true" : "") : control.value);
  return { element, control, read };
}

/** @template {string} K */
class Form {
  #page;
  #options;
  #fields;
  #confirmation;
  #preview = h("div", { class: "stack", "aria-live": "polite" });
  #command = h("div");
  #error = h("div");
  #button;
  #previewing = new AbortController();
  #isPreviewed = false;
  #isSubmitting = false;

  /** @param {Page} page @param {FormOptions<K>} options */
  constructor(page, options) {
    const { intro, content, confirm, danger, submitLabel } = options;
    this.#page = page;
    this.#options = options;
    this.#fields = Object.entries(/** @type {Record<string, Field>} */ (options.fields))
      .map(([name, spec]) => ({ name: /** @type {K} */ (name), ...field(spec) }));
    this.#confirmation = confirm === undefined ? null : field({ label: t("typeToConfirm", { text: confirm }) });
    this.#button = h("button", { type: "submit", class: `button ${danger ? "danger" : "primary"}` }, submitLabel);
    /** @param {Event} event */
    const oninput = (event) => (event.target === this.#confirmation?.control ? this.#enable() : this.refresh());
    const form = h("form", { class: "stack", oninput, onsubmit: (event) => this.#submit(event) },
      intro && h("div", { class: "muted" }, intro),
      h("div", { class: "fields" }, this.#fields.map(({ element }) => element)),
      content, this.#preview, this.#confirmation?.element, this.#command, this.#error,
      h("footer", null, button(t("cancel"), () => this.dialog.close()), this.#button));
    this.dialog = openDialog(page, options, form);
    this.dialog.signal.addEventListener("abort", () => this.#previewing.abort());
    this.refresh(0);
  }

  values() {
    return /** @type {Record<K, string>} */ (Object.fromEntries(this.#fields.map(({ name, read }) => [name, read()])));
  }

  /** Updates the command and the preview. */
  async refresh(delayMs = PREVIEW_DELAY_MS) {
    const { visible, preview } = this.#options;
    const values = this.values();
    const shown = visible?.(values);
    for (const { name, element, control } of this.#fields) {
      if (shown && name in shown) element.hidden = control.disabled = !shown[name];
    }
    this.#previewing.abort();
    const { signal } = (this.#previewing = new AbortController());
    const isValid = this.#fields.every(({ control }) => control.disabled || control.validity.valid);
    // An invalid form stays submittable, so that the browser points at the field.
    this.#isPreviewed = !preview || !isValid;
    this.#showCommand();
    if (!preview || !isValid) return update(this.#preview);
    await pause(delayMs);
    try {
      const content = signal.aborted ? null : await preview(values, signal);
      if (signal.aborted) return;
      update(this.#preview, content);
      this.#isPreviewed = true;
    } catch (error) {
      if (signal.aborted) return;
      update(this.#preview, errorNotice(error));
    }
    this.#showCommand();
  }

  #showCommand() {
    const text = this.#options.command(this.values());
    update(this.#command, text && commandBox(text));
    this.#enable();
  }

  #enable() {
    this.#button.disabled = !this.#isPreviewed || this.#confirmation?.read() !== this.#options.confirm;
  }

  /** @param {Event} event */
  async #submit(event) {
    event.preventDefault();
    if (this.#isSubmitting) return;
    this.#isSubmitting = true;
    this.#button.setAttribute("aria-busy", "true");
    update(this.#error);
    try {
      const message = await this.#options.submit(this.values());
      this.dialog.close();
      if (message) toast(message);
    } catch (error) {
      if (error instanceof TypeError || error instanceof ReferenceError) reportError(error);
      update(this.#error, errorNotice(error));
      this.#error.scrollIntoView({ block: "center" });
      if (this.dialog.signal.aborted && error instanceof ApiError) toast(error.message, "danger");
    }
    this.#isSubmitting = false;
    this.#button.removeAttribute("aria-busy");
    this.#page.refresh();
  }
}

/**
 * Opens a form. After a successful submit it closes, and the page's polls run again.
 * @template {string} K
 * @param {Page} page @param {FormOptions<K>} options
 */
export function formDialog(page, options) {
  return new Form(page, options);
}
