// Creates elements, and updates them in place. Strings always become text nodes.

/** @typedef {Node | string | number | bigint | null | undefined | false} Leaf */
/** @typedef {Leaf | {readonly [index: number]: Child, flat: unknown}} Child A leaf, or an array of any depth. */
/**
 * Attributes and event handlers. False, null and undefined omit an attribute, except for aria-*.
 * @typedef {{key?: string | number, style?: Record<string, string | number>, [name: string]: unknown}
 *   & {[E in keyof HTMLElementEventMap as `on${E}`]?: (event: HTMLElementEventMap[E]) => unknown}} Props
 */

/** @type {WeakMap<Node, Props>} */
const propsOf = new WeakMap();
/** @type {WeakSet<Node>} */
const kept = new WeakSet();

/** @param {Event} event */
function dispatch(event) {
  const handler = propsOf.get(/** @type {Node} */ (event.currentTarget))?.[`on${event.type}`];
  if (typeof handler === "function") handler(event);
}

/** @param {HTMLElement | SVGElement} element @param {Props} props */
function applyProps(element, props) {
  const old = propsOf.get(element) ?? {};
  propsOf.set(element, props);
  for (const name of Object.keys({ ...old, ...props })) {
    const value = props[name];
    if (name === "key" || (value === old[name] && name !== "checked")) continue;
    if (name.startsWith("on")) {
      element.addEventListener(name.slice(2), dispatch);
    } else if (name === "style") {
      for (const property in old.style) if (!(property in (props.style ?? {}))) element.style.removeProperty(property);
      for (const [property, text] of Object.entries(props.style ?? {})) element.style.setProperty(property, `${text}`);
    } else if (name === "checked" || name === "indeterminate") {
      Reflect.set(element, name, Boolean(value));
    } else if (name === "value" && element.matches("input, select, textarea")) {
      Reflect.set(element, name, value ?? "");
    } else if (value == null || (value === false && !name.startsWith("aria-"))) {
      element.removeAttribute(name);
    } else {
      element.setAttribute(name, value === true && !name.startsWith("aria-") ? "" : String(value));
    }
  }
}

/** @param {readonly Child[]} children @returns {Node[]} */
function nodesOf(children) {
  return children.flatMap((child) => {
    if (Array.isArray(child)) return nodesOf(child);
    if (child == null || child === false || child === "") return [];
    return child instanceof Node ? child : document.createTextNode(String(child));
  });
}

/**
 * @template {HTMLElement | SVGElement} E
 * @param {E} element @param {Props | null | undefined} props @param {Child[]} children
 */
function fill(element, props, children) {
  for (const node of nodesOf(children)) element.append(node);
  applyProps(element, props ?? {});
  return element;
}

/**
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag @param {Props | null} [props] @param {...Child} children
 */
export function h(tag, props, ...children) {
  return fill(document.createElement(tag), props, children);
}

/**
 * @template {keyof SVGElementTagNameMap} T
 * @param {T} tag @param {Props | null} [props] @param {...Child} children
 */
export function svg(tag, props, ...children) {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), props, children);
}

/**
 * Marks an element that its creator refers to later: update() inserts it instead of copying from it.
 * @template {Node} N
 * @param {N} node
 */
export function keep(node) {
  kept.add(node);
  return node;
}

/**
 * Nodes with the same identity can be updated from each other.
 * @param {Node} node
 */
function identityOf(node) {
  if (node instanceof Text) return "#text";
  const props = propsOf.get(node);
  return props && !kept.has(node) ? `${node.nodeName} ${props.key ?? ""}` : node;
}

/** @param {Node} parent @param {Node[]} wanted */
function updateChildren(parent, wanted) {
  /** @type {Map<string | Node, ChildNode[]>} */
  const unused = new Map();
  for (const node of [...parent.childNodes].reverse()) {
    const identity = identityOf(node);
    if (!unused.get(identity)?.push(node)) unused.set(identity, [node]);
  }
  const nodes = wanted.map((node) => {
    const old = unused.get(identityOf(node))?.pop();
    if (!old || old === node) return node;
    if (old instanceof HTMLElement || old instanceof SVGElement) {
      updateChildren(old, [...node.childNodes]);
      applyProps(old, propsOf.get(node) ?? {});
    } else if (old.nodeValue !== node.nodeValue) {
      old.nodeValue = node.nodeValue;
    }
    return old;
  });
  for (const rest of unused.values()) for (const node of rest) node.remove();
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/**
 * Makes the content of `parent` equal to `children`. Existing elements are matched by tag and `key`
 * and changed in place, so they keep their focus, text selection and scroll position.
 * @param {Element} parent @param {...Child} children
 */
export function update(parent, ...children) {
  const focused = document.activeElement;
  updateChildren(parent, nodesOf(children));
  const canFocus = focused instanceof HTMLElement || focused instanceof SVGElement;
  if (canFocus && focused.isConnected && focused !== document.activeElement) focused.focus({ preventScroll: true });
}

let idCount = 0;

export function uniqueId() {
  return `id-${++idCount}`;
}
