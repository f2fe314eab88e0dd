// The element <code-editor> for a page that was built without npm, and so without CodeMirror: a plain text field. A line below
// it says so, and names the marked lines. `src/features/code/editor.rs` describes the element's interface.

customElements.define(
  "code-editor",
  class extends HTMLElement {
    static observedAttributes = ["marks"];

    #field = Object.assign(document.createElement("textarea"), { ariaLabel: "Program", spellcheck: false, wrap: "off" });
    #note = document.createElement("p");

    constructor() {
      super();
      const styles = new CSSStyleSheet();
      styles.replaceSync(`
        :host { display: grid; grid-template-rows: minmax(0, 1fr) auto; }
        textarea { padding: 4px 12px; border: 0; outline: 0; background: none; color: inherit; font: inherit; resize: none; }
        p { margin: 0; padding: 4px 12px; border-top: 1px solid var(--line); color: var(--ink-faint); font-family: var(--sans); }
        .mark-wrong { background: var(--fault-ground); color: var(--fault); }`);
      const root = this.attachShadow({ mode: "open", delegatesFocus: true });
      root.adoptedStyleSheets = [styles];
      root.append(this.#field, this.#note);
      const phone = matchMedia("(max-width: 599px)");
      phone.onchange = () => (this.#field.readOnly = phone.matches);
      phone.onchange();
      this.#field.oninput = () => this.dispatchEvent(new Event("change", { bubbles: true }));
      this.#showMarks("");
    }

    attributeChangedCallback(_name, _old, marks) {
      this.#showMarks(marks ?? "");
    }

    get value() {
      return this.#field.value;
    }

    set value(text) {
      if (text !== this.value) this.#field.value = text;
    }

    reveal(number, takesFocus) {
      if (this.matches(":focus-within") && !takesFocus) return;
      if (takesFocus) {
        const start = this.value.split("\n", number - 1).reduce((sum, line) => sum + line.length + 1, 0);
        this.#field.setSelectionRange(start, start);
        this.#field.focus();
      }
      this.#field.scrollTop = (number - 1) * parseFloat(getComputedStyle(this.#field).lineHeight) - this.clientHeight / 2;
    }

    #showMarks(marks) {
      const wrong = [...marks.matchAll(/^wrong (\d+) ?(.*)$/gm)].map(([, line, words]) => `Line ${line}${words && `: ${words}`}`);
      this.#note.className = wrong.length > 0 ? "mark-wrong" : "";
      this.#note.textContent = wrong.join(" ") || "A plain text field: this Kvorum was built without npm, which the editor needs.";
    }
  },
);
