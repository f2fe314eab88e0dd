// The element <code-editor> for a page that was built without npm: a text field with line numbers and marks.
// `page/src/code/editor.rs` describes its interface.

customElements.define(
  "code-editor",
  class extends HTMLElement {
    static observedAttributes = ["marks"];

    #lines = document.createElement("div");
    #field = Object.assign(document.createElement("textarea"), { ariaLabel: "Program", spellcheck: false, wrap: "off" });

    constructor() {
      super();
      const styles = new CSSStyleSheet();
      styles.replaceSync(`
        :host > * { position: absolute; inset: 0; font: inherit; }
        :host > div { overflow: hidden; padding-bottom: 2lh; color: var(--ink-faint); white-space: pre; }
        textarea { left: 6ch; width: calc(100% - 6ch); height: 100%; margin: 0; padding: 0; border: 0; outline: 0; background: none; color: inherit; resize: none; }
        .mark-ran { background: color-mix(in oklab, var(--accent), transparent 91%); box-shadow: inset 3px 0 var(--accent); }
        .mark-wrong { background: var(--fault-ground); box-shadow: inset 3px 0 var(--fault); }`);
      const root = this.attachShadow({ mode: "open", delegatesFocus: true });
      root.adoptedStyleSheets = [styles];
      root.append(this.#lines, this.#field);
      this.#lines.ariaHidden = "true";
      const phone = matchMedia("(max-width: 599px)");
      phone.onchange = () => (this.#field.readOnly = phone.matches);
      phone.onchange();
      // Tab indents once the user works in the editor, and passes through it before. Escape always leaves.
      let isUsed = false;
      this.#field.onblur = this.#field.onclick = ({ type }) => (isUsed = type === "click");
      this.#field.onkeydown = (event) => {
        isUsed ||= !["Tab", "Shift"].includes(event.key);
        if (isUsed && event.key === "Tab" && !event.shiftKey && document.execCommand("insertText", false, "  ")) event.preventDefault();
      };
      this.#field.onscroll = () => (this.#lines.scrollTop = this.#field.scrollTop);
      this.#field.oninput = () => {
        this.#draw();
        this.dispatchEvent(new Event("change", { bubbles: true }));
      };
    }

    attributeChangedCallback() {
      this.#draw();
    }

    get value() {
      return this.#field.value;
    }

    set value(text) {
      if (text === this.value) return;
      this.#field.value = text;
      this.#draw();
    }

    reveal(number, takesFocus) {
      if (this.matches(":focus-within") && !takesFocus) return;
      if (takesFocus) {
        const before = this.value.split("\n").slice(0, number - 1);
        const start = before.reduce((sum, line) => sum + line.length + 1, 0);
        this.#field.setSelectionRange(start, start);
        this.#field.focus();
      }
      const line = this.#lines.children[number - 1] ?? this.#lines.lastChild;
      this.#field.scrollTop = line.offsetTop - this.clientHeight / 2;
    }

    #draw() {
      const [lines, count] = [this.#lines.children, this.value.split("\n").length];
      for (let have = lines.length; have > count; have -= 1) this.#lines.lastChild.remove();
      for (let next = lines.length + 1; next <= count; next += 1) {
        this.#lines.append(Object.assign(document.createElement("div"), { textContent: `${next}`.padStart(4) }));
      }
      for (const line of this.#lines.querySelectorAll("[class]")) line.removeAttribute("class");
      for (const [, kind, number] of (this.getAttribute("marks") ?? "").matchAll(/^(\w+) (\d+)/gm)) {
        lines[Math.min(number, count) - 1]?.classList.add(`mark-${kind}`);
      }
    }
  },
);
