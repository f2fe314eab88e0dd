// Helpers that find elements by role and name, as Chromium computes them for screen readers.

// Chromium says "image" where ARIA says "img", and has no word for some elements of HTML.
const roleOf = ({ computedRole, localName }) => (computedRole === "image" ? "img" : computedRole) || localName;

const isSeen = it => getComputedStyle(it).display === "contents"
    ? [...it.children].some(isSeen) : it.checkVisibility({ visibilityProperty: true });

// Screen readers skip elements that are hidden or behind a modal dialog. The placeholder only looks like the page, so no element
// counts until the app has taken over.
const isTold = it => {
    const modal = [...document.querySelectorAll("dialog:modal")].pop() ?? document;
    return modal.contains(it) && !it.closest("[inert], [aria-hidden=true], [data-starting]") && isSeen(it);
};

// These elements have no implicit role. Computing their roles would take most of the time, so they are skipped.
const PLAIN = "div, span, p, b, i, em, strong, small, code, br, svg *";

// The elements that can have one of the most wanted roles without the attribute `role`. Chromium still decides which of them do.
const TAGS = {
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

const named = (role, name) =>
    [...document.querySelectorAll(role in TAGS ? `${TAGS[role]}, [role~=${role}]` : `:not(:is(${PLAIN}):not([role]))`)]
        .filter(it => roleOf(it) === role && it.computedName === name && isTold(it));

// The one element with this role and name. Users could not tell several apart either.
const one = (role, name) => {
    const found = named(role, name);
    if (found.length > 1) throw `${found.length} elements are a ${role} named ${JSON.stringify(name)}`;
    return found[0];
};

// The text of an element in one line.
const line = it => it.innerText.trim().split(/\s+/).join(" ");

// Whether a click on `target` is a click on the element.
const isPartOf = (it, target) => [it, ...it.labels ?? []].some(part => part.contains(target));

// The center of an element, or null if another element covers it.
const place = it => {
    it.scrollIntoViewIfNeeded();
    const box = [...it.getClientRects()].find(box => box.width && box.height);
    if (!box) return null;
    const x = (Math.max(box.left, 0) + Math.min(box.right, innerWidth)) / 2;
    const y = (Math.max(box.top, 0) + Math.min(box.bottom, innerHeight)) / 2;
    return isPartOf(it, document.elementFromPoint(x, y)) ? [x, y] : null;
};

// Watches the next click, since the element can still move or be disabled before the mouse arrives. `window.pendingClick` stays
// set until the click has reached the element. A press beside it is hidden from the page.
const watchClick = it => {
    window.pendingClick?.abort();
    const watch = window.pendingClick = new AbortController();
    // A control acts on the whole click. A card or a link of the stage takes the pointer when it is pressed.
    const last = it.matches("button, a, input, summary") ? "click" : "pointerdown";
    let isBeside = false;
    const check = event => {
        if (!event.isTrusted) return;
        const isHit = isPartOf(it, event.target);
        if (event.type === "pointerdown") isBeside = !isHit;
        if (isBeside) {
            event.preventDefault();
            event.stopImmediatePropagation();
        } else if (isHit && event.type === last) {
            watch.abort();
            window.pendingClick = null;
        }
    };
    for (const type of ["pointerdown", "mousedown", "pointerup", "mouseup", "click"]) {
        addEventListener(type, check, { capture: true, signal: watch.signal });
    }
};

// Like `place`, but null while the element is still moving. Watches the click that follows.
const aim = async it => {
    const before = String(place(it));
    await new Promise(over => setTimeout(over, 20));
    const now = place(it);
    if (!now || String(now) !== before) return null;
    watchClick(it);
    return now;
};
