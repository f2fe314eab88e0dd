// Helpers that find elements by role and name, as Chromium computes them for screen readers.

// Chromium says "image" where ARIA says "img", and has no word for some elements of HTML.
const roleOf = it => (it.computedRole === "image" ? "img" : it.computedRole) || it.localName;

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

const named = (role, name) =>
    [...document.querySelectorAll(`:not(:is(${PLAIN}):not([role]))`)]
        .filter(it => roleOf(it) === role && it.computedName === name && isTold(it));

// The one element with this role and name. Users could not tell several apart either.
const one = (role, name) => {
    const found = named(role, name);
    if (found.length > 1) throw `${found.length} elements are a ${role} named ${JSON.stringify(name)}`;
    return found[0];
};

// The text of an element in one line.
const line = it => it.innerText.trim().split(/\s+/).join(" ");

// The center of an element, or null if another element covers it.
const place = it => {
    it.scrollIntoViewIfNeeded();
    const box = [...it.getClientRects()].find(box => box.width && box.height);
    if (!box) return null;
    const x = (Math.max(box.left, 0) + Math.min(box.right, innerWidth)) / 2;
    const y = (Math.max(box.top, 0) + Math.min(box.bottom, innerHeight)) / 2;
    const hit = document.elementFromPoint(x, y);
    const isHit = it.contains(hit) || [...it.labels ?? []].some(label => label.contains(hit));
    return isHit ? [x, y] : null;
};

// Like `place`, but null while the element is still moving.
const middle = async it => {
    const before = String(place(it));
    await new Promise(over => setTimeout(over, 20));
    const now = place(it);
    return String(now) === before ? now : null;
};
