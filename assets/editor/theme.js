// The editor's look. The colors are the page's (`styles/tokens.css`), so they follow its theme.

import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { EditorView } from "@codemirror/view";
import { tags } from "@lezer/highlight";

const box = { background: "var(--surface)", color: "var(--ink)", border: "1px solid var(--line-strong)", borderRadius: "6px" };
const wrong = { background: "var(--fault-ground)", boxShadow: "inset 3px 0 var(--fault)" };

export const theme = [
  EditorView.theme({
    "&": { height: "100%" },
    "&.cm-focused": { outline: "none" },
    ".cm-scroller": { font: "inherit", overflow: "auto", scrollbarWidth: "thin" },
    ".cm-content": { caretColor: "var(--ink)" },
    // The rest of a wrapped line is indented.
    ".cm-line": { paddingLeft: "calc(6px + 8ch)", textIndent: "-8ch" },
    ".cm-gutters": { background: "var(--surface)", color: "var(--ink-faint)", border: "0" },
    ".cm-activeLineGutter": { background: "var(--surface-sunk)", color: "var(--ink)" },
    ".cm-panels": { background: "var(--surface-sunk)", color: "var(--ink)", fontFamily: "var(--sans)", fontSize: "1rem" },
    ".cm-panel.cm-search [name=close]": { color: "inherit" },
    ".cm-textfield, .cm-button, .cm-tooltip": box,
    ".cm-searchMatch": { background: "var(--found)" },
    ".mark-ran": { background: "color-mix(in oklab, var(--accent), transparent 91%)", boxShadow: "inset 3px 0 var(--accent)" },
    ".mark-wrong": wrong,
    ".mark-words": { ...wrong, padding: "0 12px 4px", color: "var(--fault)", fontFamily: "var(--sans)", fontWeight: "600" },
  }),
  syntaxHighlighting(
    HighlightStyle.define([
      { tag: tags.comment, color: "var(--ink-faint)" },
      { tag: tags.keyword, color: "var(--term-0)" },
      { tag: tags.string, color: "var(--term-1)" },
      { tag: [tags.number, tags.bool, tags.null], color: "var(--term-3)" },
      { tag: tags.definition(tags.propertyName), fontWeight: "700" },
    ]),
  ),
];
