// What a script sees of the page. In Chromium roles and names are those that the browser computes for screen readers.

// Chromium says "image" where ARIA says "img", and has no word for some elements of HTML.
const roleOf = it => (it.computedRole === "image" ? "img" : it.computedRole) || it.localName;

const isSeen = it => getComputedStyle(it).display === "contents"
    ? [...it.children].some(isSeen) : it.checkVisibility({ visibilityProperty: true });

// A screen reader is told nothing of what is hidden, or behind a modal dialog. The first picture only looks like the
// page, so nothing counts until the program has taken over.
const isTold = it => {
    const modal = [...document.querySelectorAll("dialog:modal")].pop() ?? document;
    return modal.contains(it) && !it.closest("[inert], [aria-hidden=true], [data-starting]") && isSeen(it);
};

// These have no role by themselves. To ask for that of each would take most of the time.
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

// The middle of an element, if nothing lies over it.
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

// The same, if it rests there.
const middle = async it => {
    const before = String(place(it));
    await new Promise(over => setTimeout(over, 20));
    const now = place(it);
    return String(now) === before ? now : null;
};
