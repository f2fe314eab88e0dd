// Makes the style sheets treat a slide's frame as if it always had the slide's own size.
//
// A slide is laid out at one size and then scaled (`styles/app/slide.css`), but media queries see the frame. In a small frame, the
// rules for a phone would apply. So this script replaces each breakpoint with one that gives the same result in every frame.

const SLIDE_SIZE = { width: 920, height: 560 };

const CONDITION = /\([^()]*(width|height)[^()]*\)/g;
const LENGTH = /(\d*\.?\d+)px/g;

/** @param {string} query */
function pinned(query) {
  // `font.js` may have scaled the breakpoints.
  const fontScale = Number(document.documentElement.dataset.fontPercent ?? 100) / 100;
  return query.replace(CONDITION, (condition, /** @type {"width" | "height"} */ side) =>
    condition.replace(LENGTH, (_, pixels) => (Math.floor(pixels / fontScale) <= SLIDE_SIZE[side] ? "0px" : "99999px")),
  );
}

/** @param {CSSStyleSheet | CSSGroupingRule} parent */
function pinBreakpoints(parent) {
  for (const rule of parent.cssRules) {
    if (rule instanceof CSSMediaRule) {
      const query = pinned(rule.media.mediaText);
      if (query !== rule.media.mediaText) rule.media.mediaText = query;
    }
    if ("cssRules" in rule) pinBreakpoints(/** @type {CSSGroupingRule} */ (rule));
  }
}

if (new URLSearchParams(location.search).get("embed") === "slide") {
  // A release loads most of its styles later, and `font.js` replaces their rules.
  for (const type of ["load", "rescaled"]) {
    document.addEventListener(
      type,
      ({ target }) => {
        if (target instanceof HTMLLinkElement && target.sheet) pinBreakpoints(target.sheet);
      },
      { capture: true },
    );
  }
  for (const sheet of document.styleSheets) pinBreakpoints(sheet);
}
