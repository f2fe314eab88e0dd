// Helpers that find elements by role and name, as Chromium computes them for screen readers.

// Chromium reports "image" for ARIA's "img". Some elements get no role at all, so their tag name is used instead.
const roleOf = ({ computedRole, localName }) => (computedRole === "image" ? "img" : computedRole) || localName;

const isVisible = it => getComputedStyle(it).display === "contents"
    ? [...it.children].some(isVisible) : it.checkVisibility({ visibilityProperty: true });

// Screen readers skip elements that are hidden or behind a modal dialog. The placeholder only looks like the page, so no element
// counts until the app has taken over.
const isExposed = it => {
    const modal = [...document.querySelectorAll("dialog:modal")].pop() ?? document;
    return modal.contains(it) && !it.closest("[inert], [aria-hidden=true], [data-starting]") && isVisible(it);
};

// These elements have no implicit role. Computing their roles would take most of the time, so they are skipped.
const GENERIC_ELEMENTS = "div, span, p, b, i, em, strong, small, code, br, svg *";

// The elements that can have each common role implicitly. This only narrows the search, and Chromium still computes the role.
const SELECTORS_BY_ROLE = {
    article: "article",
    button: "button, input, summary",
    checkbox: "input",
    combobox: "input, select",
    dialog: "dialog",
    group: "address, details, fieldset, hgroup, optgroup, svg, [draggable], [popover]",
    list: "ul, ol, menu",
    main: "main",
    region: "section",
    tab: "[role]",
    textbox: "input, textarea, [contenteditable]",
    timer: "[role]",
};

const findAllByRole = (role, name) => {
    const candidates = role in SELECTORS_BY_ROLE
        ? `${SELECTORS_BY_ROLE[role]}, [role~=${role}]`
        : `:not(:is(${GENERIC_ELEMENTS}):not([role]))`;
    return [...document.querySelectorAll(candidates)].filter(it => roleOf(it) === role && it.computedName === name && isExposed(it));
};

// Returns the element with this role and name, if any. Several matches fail the test, because users couldn't tell them apart.
const findByRole = (role, name) => {
    const found = findAllByRole(role, name);
    if (found.length > 1) throw `${found.length} elements are a ${role} named ${JSON.stringify(name)}`;
    return found[0];
};

const singleLineText = it => it.innerText.trim().split(/\s+/).join(" ");

// Whether a click on `target` is a click on the element.
const isPartOf = (it, target) => [it, ...it.labels ?? []].some(part => part.contains(target));

// Scrolls an element into view and returns the center of its visible part, or null if another element covers that point.
const clickPoint = it => {
    it.scrollIntoViewIfNeeded();
    const box = [...it.getClientRects()].find(box => box.width && box.height);
    if (!box) return null;
    const x = (Math.max(box.left, 0) + Math.min(box.right, innerWidth)) / 2;
    const y = (Math.max(box.top, 0) + Math.min(box.bottom, innerHeight)) / 2;
    return isPartOf(it, document.elementFromPoint(x, y)) ? [x, y] : null;
};

// Watches the next click, since the element can still move or be disabled before the mouse arrives. `window.pendingClick` stays
// set until the click has reached the element. A click that misses is hidden from the app.
const watchClick = it => {
    window.pendingClick?.abort();
    const watch = window.pendingClick = new AbortController();
    // A control responds to a complete click, but a card or a link in the cluster view captures the pointer as soon as it's pressed.
    const finalEvent = it.matches("button, a, input, summary") ? "click" : "pointerdown";
    let hasMissed = false;
    const check = event => {
        if (!event.isTrusted) return;
        const isHit = isPartOf(it, event.target);
        if (event.type === "pointerdown") hasMissed = !isHit;
        if (hasMissed) {
            event.preventDefault();
            event.stopImmediatePropagation();
        } else if (isHit && event.type === finalEvent) {
            watch.abort();
            window.pendingClick = null;
        }
    };
    for (const type of ["pointerdown", "mousedown", "pointerup", "mouseup", "click"]) {
        addEventListener(type, check, { capture: true, signal: watch.signal });
    }
};

// Returns the point to click and starts watching for the click. Returns null while the element is covered or still moving.
const aimAt = async it => {
    const before = String(clickPoint(it));
    await new Promise(resolve => setTimeout(resolve, 20));
    const point = clickPoint(it);
    if (!point || String(point) !== before) return null;

    watchClick(it);
    return point;
};
