// Lets the app change a page that a browser has translated.
//
// Yew and the painter hold on to their text nodes. Chrome's translator merges those nodes and replaces them with <font> elements;
// Firefox's reorders, rewrites and drops them. The app would then panic in `insertBefore`, or write to a node that nobody sees.
// So this script remembers the children that an element had before a translator changed it, and puts them back just before the
// app changes that element. The translator sees new English text, and translates it again.
//
// Nothing is patched until a translator shows up. The script loads with the page, because the app's next rendering can't wait for
// a download.

const root = document.documentElement;
const app = document.getElementById("app");

// The app's own version of everything that a translator has changed.
const originalChildren = new WeakMap();
const originalParent = new WeakMap();
const originalText = new WeakMap();

// The app has no <font> elements.
const isFont = (node) => node?.nodeName === "FONT";

// The children that an element had before these mutations of it.
function childrenBefore(element, records) {
  let children = [...element.childNodes];
  for (const { addedNodes, removedNodes, previousSibling } of records.reverse()) {
    const added = new Set(addedNodes);
    children = children.filter((child) => !added.has(child));
    children.splice(children.indexOf(previousSibling) + 1, 0, ...removedNodes);
  }
  return children;
}

// Records the original children and text of the nodes that a translator has changed.
function remember(records) {
  const changed = new Map();
  for (const record of records) {
    const { type, target, oldValue } = record;
    const isText = type === "characterData";
    if (isText && !originalText.has(target)) originalText.set(target, oldValue);
    const element = isText ? target.parentNode : target;
    if (!element || isFont(element) || originalChildren.has(element)) continue;
    if (!changed.has(element)) changed.set(element, []);
    if (!isText) changed.get(element).push(record);
  }
  for (const [element, mutations] of changed) {
    const children = childrenBefore(element, mutations);
    originalChildren.set(element, children);
    for (const child of children) if (!originalParent.has(child)) originalParent.set(child, element);
  }
}

// Undoes the translation of an element's children. A child that is in its place is not moved, so it keeps the focus.
function restore(element) {
  const children = originalChildren.get(element);
  if (!children) return;
  originalChildren.delete(element);
  const own = new Set(children);
  for (const child of [...element.childNodes]) {
    if (own.has(child)) continue;
    child.remove();
    // A translator may have brought it from another part of the sentence.
    restore(originalParent.get(child));
  }
  let next = element.firstChild;
  for (const child of children) {
    if (child === next) next = child.nextSibling;
    else element.insertBefore(child, next);
    if (originalText.has(child)) child.data = originalText.get(child);
    originalText.delete(child);
    originalParent.delete(child);
  }
}

// Restores a node's children, and brings back the node and its ancestors where a translator has replaced them with copies.
function restoreAround(node) {
  restore(node);
  for (let inner = node; inner; inner = inner.parentNode) {
    const parent = originalParent.get(inner);
    // The words of a translated sentence may have moved between its text nodes, so all of them are restored together.
    if (parent && (parent !== inner.parentNode || inner.nodeType === Node.TEXT_NODE)) restore(parent);
  }
}

// Wraps the methods through which the app changes nodes. Every mutation that does not pass them is a translator's.
function protect() {
  const observer = new MutationObserver(remember);
  observer.observe(app, { subtree: true, childList: true, characterData: true, characterDataOldValue: true });
  let isRestoring = false;
  let isTranslating = false;

  // `moved` picks the node that the call takes out of its parent.
  const wrap = (change, moved) =>
    function (...values) {
      if (isRestoring || isTranslating) return change.apply(this, values);
      // A browser's translator has its own prototypes. One that shares the page's is recognized by its first <font>.
      if (isFont(this) || isFont(values[0])) {
        isTranslating = true;
        queueMicrotask(() => (isTranslating = false));
        return change.apply(this, values);
      }
      remember(observer.takeRecords());
      isRestoring = true;
      try {
        restoreAround(this);
        restore(originalParent.get(moved?.(this, ...values)));
        originalText.delete(this);
        return change.apply(this, values);
      } finally {
        isRestoring = false;
        observer.takeRecords();
      }
    };

  Element.prototype.remove = wrap(Element.prototype.remove, (element) => element);
  for (const name of ["insertBefore", "appendChild", "removeChild"]) {
    Node.prototype[name] = wrap(Node.prototype[name], (_, child) => child);
  }
  for (const name of ["nodeValue", "textContent"]) {
    const { set } = Object.getOwnPropertyDescriptor(Node.prototype, name);
    Object.defineProperty(Node.prototype, name, { set: wrap(set) });
  }
}

// Chrome and Firefox mark the root before they change any text. Other translators are recognized by their first <font>.
function detect(records) {
  const isMarked = root.lang !== "en" || root.className.includes("translated");
  if (!isMarked && !records.some(({ addedNodes }) => [...addedNodes].some(isFont))) return;
  detector.disconnect();
  remember(records.filter(({ type }) => type === "childList"));
  protect();
}

const detector = new MutationObserver(detect);
detector.observe(root, { attributeFilter: ["lang", "class"] });
detector.observe(app, { subtree: true, childList: true });
detect([]);
