// Marked lines, and the sentences below them. A mark stays with its line while the text changes.

import { StateEffect, StateField } from "@codemirror/state";
import { Decoration, EditorView, WidgetType } from "@codemirror/view";

// Carries the `marks` attribute. Each of its rows has a kind, a line number and an optional message.
export const setMarks = StateEffect.define();

class Words extends WidgetType {
  constructor(text) {
    super();
    this.text = text;
  }

  eq(other) {
    return other.text === this.text;
  }

  toDOM() {
    return Object.assign(document.createElement("div"), { className: "mark-words", textContent: this.text });
  }
}

function decorations(rows, doc) {
  const all = [];
  for (const [, kind, number, words] of rows.matchAll(/^(\w+) (\d+) ?(.*)$/gm)) {
    const line = doc.line(Math.max(1, Math.min(number, doc.lines)));
    all.push(Decoration.line({ class: `mark-${kind}` }).range(line.from));
    if (words) all.push(Decoration.widget({ widget: new Words(words), block: true, side: 1 }).range(line.to));
  }
  return Decoration.set(all, true);
}

export const marks = StateField.define({
  create: () => Decoration.none,
  update(old, { effects, changes, newDoc }) {
    const set = effects.find((effect) => effect.is(setMarks));
    return set ? decorations(set.value, newDoc) : old.map(changes);
  },
  provide: (field) => EditorView.decorations.from(field),
});
