// The element <code-editor>, with CodeMirror. `src/features/code/editor.rs` describes its interface; `plain.js` has the same one.
//
// In a shadow root CodeMirror uses constructed style sheets, which the page's content security policy allows.

import { acceptCompletion, autocompletion } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap, indentLess, indentMore, isolateHistory } from "@codemirror/commands";
import { javascriptLanguage } from "@codemirror/lang-javascript";
import { bracketMatching, indentOnInput } from "@codemirror/language";
import { search, searchKeymap } from "@codemirror/search";
import { Annotation, Compartment, EditorState, Transaction } from "@codemirror/state";
import { EditorView, highlightActiveLineGutter, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";

import { complete } from "./completions.js";
import { marks, setMarks } from "./marks.js";
import { theme } from "./theme.js";

const PHONE = matchMedia("(max-width: 599px)");

// Marks changes that come from the page, so that they don't count as typing.
const byPage = Annotation.define();

const access = () => [EditorState.readOnly.of(PHONE.matches), EditorView.editable.of(!PHONE.matches)];

class CodeEditor extends HTMLElement {
  static observedAttributes = ["marks"];

  #isUsed = false;
  #access = new Compartment();
  #view = new EditorView({
    parent: this.attachShadow({ mode: "open", delegatesFocus: true }),
    extensions: [
      this.#access.of(access()),
      lineNumbers(),
      highlightActiveLineGutter(),
      highlightSpecialChars(),
      history(),
      javascriptLanguage,
      indentOnInput(),
      bracketMatching(),
      autocompletion({ override: [complete], icons: false }),
      search({ top: true }),
      // Tab indents once the user works in the editor, and passes through it before. Escape always leaves.
      keymap.of([{ key: "Tab", run: (view) => this.#isUsed && (acceptCompletion(view) || indentMore(view)), shift: (view) => this.#isUsed && indentLess(view) }]),
      EditorView.domEventObservers({
        blur: () => (this.#isUsed &&= !document.hasFocus()),
        click: () => (this.#isUsed = true),
        keydown: ({ key }) => (this.#isUsed ||= !["Tab", "Shift"].includes(key)),
      }),
      keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap]),
      marks,
      theme,
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ "aria-label": "Program", tabindex: "0" }),
      // The page opens dropped files.
      EditorView.domEventHandlers({ drop: (event) => event.dataTransfer.files.length > 0 }),
      EditorView.updateListener.of(({ transactions }) => {
        const isTyped = transactions.some((it) => it.docChanged && !it.annotation(byPage));
        if (!isTyped) return;
        this.#typed = Date.now();
        this.dispatchEvent(new Event("change", { bubbles: true }));
      }),
    ],
  });
  #fitAccess = () => this.#view.dispatch({ effects: this.#access.reconfigure(access()) });

  // The report below grows while the user types, and must not cover the cursor.
  #sizes = new ResizeObserver(() => {
    const { hasFocus, state } = this.#view;
    if (hasFocus && Date.now() - this.#typed < 2000) this.#view.dispatch({ effects: EditorView.scrollIntoView(state.selection.main.head, { yMargin: 48 }) });
  });
  #typed = 0;

  connectedCallback() {
    this.#sizes.observe(this);
    PHONE.addEventListener("change", this.#fitAccess);
  }

  disconnectedCallback() {
    this.#sizes.disconnect();
    PHONE.removeEventListener("change", this.#fitAccess);
  }

  attributeChangedCallback() {
    this.#view.dispatch({ effects: setMarks.of(this.getAttribute("marks") ?? "") });
  }

  get value() {
    return this.#view.state.doc.toString();
  }

  // Replaces only the part that differs, so that the view stays where it is.
  set value(text) {
    const old = this.value;
    if (text === old) return;
    const shorter = Math.min(old.length, text.length);
    let [from, back] = [0, 0];
    while (from < shorter && old[from] === text[from]) from += 1;
    while (from + back < shorter && old.at(-1 - back) === text.at(-1 - back)) back += 1;
    this.#view.dispatch({
      changes: { from, to: old.length - back, insert: text.slice(from, text.length - back) },
      effects: setMarks.of(this.getAttribute("marks") ?? ""),
      annotations: [byPage.of(true), isolateHistory.of("full"), Transaction.addToHistory.of(old !== "")],
    });
  }

  reveal(number, takesFocus) {
    if (this.matches(":focus-within") && !takesFocus) return;
    const { doc } = this.#view.state;
    const { from } = doc.line(Math.max(1, Math.min(number, doc.lines)));
    this.#view.dispatch({
      effects: EditorView.scrollIntoView(from, { y: "center" }),
      selection: takesFocus ? { anchor: from } : undefined,
    });
    if (takesFocus) this.#view.focus();
  }
}

customElements.define("code-editor", CodeEditor);
