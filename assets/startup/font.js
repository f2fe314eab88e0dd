// Makes the layout follow the browser's font settings, as it follows zoom.
//
// The styles are written for a default font of 16 px, and their smallest text is 12 px. If the user has chosen another default, or
// a larger minimum, every length has to grow along with the text, and so do the breakpoints. CSS can't do that alone. Chrome applies
// the minimum before `zoom`, so zoomed text would still outgrow its box, and no media query knows about the minimum at all.
//
// So this script multiplies the pixels in the style sheets, and sets the root's font size for the lengths that the app writes in rem.
// The app reads the factor from `data-font-percent` (`src/browser/viewport.rs`). With the usual settings, nothing is changed.

const USUAL_FONT_PX = 16;
const SMALLEST_TEXT_PX = 12;

// A stroke is in the units of its SVG image, which grows as a whole.
const STROKE_OR_LENGTH = /stroke-width:[^;}]*|(\d*\.?\d+)px\b/g;

const root = document.documentElement;

/** @param {string} css */
function scaled(css) {
  const scale = Number(root.dataset.fontPercent) / 100;
  return css.replace(STROKE_OR_LENGTH, (match, pixels) => (pixels ? `${pixels * scale}px` : match));
}

/**
 * Replaces the rules in place, so that the app can still switch the link on and off.
 * @param {HTMLLinkElement} link
 */
async function scaleStyleSheet(link) {
  // The parsed rules can't be the source, because they lose a shorthand with `var()` that another declaration partly overrides.
  const response = await fetch(link.href, { cache: "force-cache" });
  const css = await response.text();
  const { sheet } = link;
  if (!response.ok || !sheet) return;

  while (sheet.cssRules.length > 0) sheet.deleteRule(0);
  // Only one rule can be inserted at a time.
  sheet.insertRule(`@media all {${scaled(css)}}`);
  // On a slide, `breakpoints.js` has to change the new rules too.
  link.dispatchEvent(new Event("rescaled"));
}

// The probe is as wide as the default font, and as high as the smallest line of text that the browser allows.
const probe = document.createElement("div");
const line = document.createElement("div");
probe.style.cssText = "position:fixed;top:0;visibility:hidden;font-size:medium;width:1em";
line.style.cssText = "font-size:1px;line-height:1";
line.textContent = "\u00a0";
probe.append(line);
document.body.append(probe);

function followFont() {
  const { offsetWidth: defaultSize, offsetHeight: minimumSize } = probe;
  const percent = Math.round(100 * Math.max(defaultSize / USUAL_FONT_PX, minimumSize / SMALLEST_TEXT_PX));
  // In a hidden frame, nothing has a size yet.
  if (defaultSize === 0) return;
  if (!root.dataset.fontPercent && percent === 100 && defaultSize === USUAL_FONT_PX) return;

  root.dataset.fontPercent = String(percent);
  root.style.fontSize = `${(percent * USUAL_FONT_PX) / defaultSize}%`;
  root.style.setProperty("--font-scale", String(percent / 100));
  for (const link of document.querySelectorAll("link")) {
    if (link.sheet) scaleStyleSheet(link).catch(console.warn);
  }
}

// A release loads most of its styles later.
document.addEventListener(
  "load",
  ({ target }) => {
    if (root.dataset.fontPercent && target instanceof HTMLLinkElement && target.sheet) scaleStyleSheet(target).catch(console.warn);
  },
  { capture: true },
);

followFont();
new ResizeObserver(followFont).observe(probe);
