// Checks that the stylesheets use the design system: see "Styles" in docs/dev/recipes.md.

/**
 * Matches a value that consists only of these patterns, separated by spaces.
 * @param {...string} patterns
 */
const only = (...patterns) => new RegExp(`^((${patterns.join("|")})( |$))+$`);

/** @type {import("stylelint").Config} */
module.exports = {
  extends: ["stylelint-config-standard"],
  reportNeedlessDisables: true,
  reportDescriptionlessDisables: true,
  rules: {
    "color-named": "never",
    "color-no-hex": true,
    "function-disallowed-list": [
      "rgb",
      "rgba",
      "hsl",
      "hsla",
      "hwb",
      "lab",
      "lch",
      "oklab",
      "oklch",
      "color",
    ],
    "declaration-property-value-allowed-list": {
      font: ["inherit"],
      "font-size": [only("var\\(--text-(xs|s|m|l|xl)\\)", "var\\(--[a-z-]+-text\\)", "inherit")],
      // A component can choose a size for its parts by setting a property that ends in `-text`.
      "/^--[a-z-]+-text$/": [only("var\\(--text-(xs|s|m|l|xl)\\)")],
      "/^--text-/": [only("var\\(--text-(xs|s|m|l|xl)\\)")],
      "/radius/": [only("var\\(--radius(-small|-large|-round)?\\)", "0", "inherit")],
    },
    // The breakpoints separate phones, tablets, small laptops, and the largest projectors.
    "media-feature-name-value-allowed-list": {
      width: ["600px", "900px", "1200px", "1800px"],
      height: ["560px", "800px"],
    },
    "selector-disallowed-list": [
      // With `:has()` on an ancestor or sibling of the cards, Chromium restyles many at once.
      /\.(stage|cards|links)(\[[^\]]*\])*:has\(/,
      // Chromium pools whatever follows any `:has()`, and restyles it in each card that changes.
      /:has\(.*\)[^,()]* (\*|span|:not\([^()]*\))$/,
    ],
    // This rule compares selectors that can't match the same element, such as `.a p` and `.b > p`.
    "no-descending-specificity": null,
    // Safari still needs the prefix for these.
    "property-no-vendor-prefix": [
      true,
      { ignoreProperties: ["-webkit-text-size-adjust", "-webkit-user-select"] },
    ],
    // Font names and system colors, such as `CanvasText`, keep their usual spelling.
    "value-keyword-case": ["lower", { ignoreProperties: ["--sans", "--mono"] }],
  },
  overrides: [
    {
      files: ["**/tokens.css"],
      rules: {
        "color-hex-length": "long",
        "color-no-hex": null,
        "function-disallowed-list": null,
        "declaration-property-value-allowed-list": null,
      },
    },
  ],
};
