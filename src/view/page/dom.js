// Builds elements. Strings always become text nodes, so nothing from the state can be markup.

/** @typedef {Node | string | false | null | undefined} Child */
/** @typedef {Record<string, string | number | false | null | undefined>} Attributes */

/** Control characters but for tab and newline, and those that change the direction of text. */
const INVISIBLE = /(?![\t\n])[\p{Cc}\p{Bidi_Control}]/gu;

/** @param {string} text */
function visible(text) {
  return text.replace(INVISIBLE, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes} attributes
 * @param {(Child | Child[])[]} children
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value || value === 0) element.setAttribute(name, String(value));
  }
  for (const child of children.flat()) {
    if (child) element.append(typeof child === "string" ? visible(child) : child);
  }
  return element;
}

/**
 * Makes an HTML element.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes} attributes
 * @param {(Child | Child[])[]} children
 */
export function h(tag, attributes, ...children) {
  return fill(document.createElement(tag), attributes, children);
}

/**
 * Makes an SVG element.
 * @template {keyof SVGElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes} attributes
 * @param {(Child | Child[])[]} children
 */
export function svg(tag, attributes, ...children) {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/**
 * Returns an element of `index.html`.
 * @param {string} id
 */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/**
 * Makes a button.
 * @param {Attributes} attributes
 * @param {(button: HTMLButtonElement) => void} onClick
 * @param {(Child | Child[])[]} children
 */
export function button(attributes, onClick, ...children) {
  const element = h("button", { type: "button", ...attributes }, ...children);
  element.addEventListener("click", () => onClick(element));
  return element;
}

/** @type {WeakMap<Element, Node>} */
const drawn = new WeakMap();

/**
 * Replaces the content of an element, unless that would change nothing. The focus stays on the
 * element with the same `data-key`.
 * @param {HTMLElement} element
 * @param {Child[]} children
 * @returns {boolean} True if the content was replaced.
 */
export function show(element, children) {
  const next = fill(document.createElement("div"), {}, children);
  if (drawn.get(element)?.isEqualNode(next)) return false;
  drawn.set(element, next.cloneNode(true));
  const focused = element.contains(document.activeElement) ? document.activeElement : null;
  const key = focused?.getAttribute("data-key");
  element.replaceChildren(...next.childNodes);
  if (focused && focused !== element) {
    const same = key && element.querySelector(`[data-key="${CSS.escape(key)}"]`);
    /** @type {HTMLElement} */ (same || element).focus({ preventScroll: true });
  }
  return true;
}

/**
 * Makes a paragraph that stands in for missing content.
 * @param {string} text
 */
export function note(text) {
  return h("p", { class: "note" }, text);
}

/**
 * Makes a list of names and values. Those without a value are left out.
 * @param {[string, Child | Child[]][]} entries
 */
export function facts(entries) {
  const shown = entries.filter(([, value]) => value);
  const items = shown.flatMap(([name, value]) => [h("dt", {}, name), h("dd", {}, value)]);
  return h("dl", { class: "facts" }, items);
}

/**
 * Makes a box with a message.
 * @param {"danger" | "warning" | "good" | "overlap"} tone
 * @param {(Child | Child[])[]} children
 */
export function callout(tone, ...children) {
  return h("div", { class: `callout ${tone}` }, ...children);
}
