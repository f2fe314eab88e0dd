// The element <code-editor> for a page that was built without npm: a transparent text field in front of its own text in
// colors, with line numbers and marks. `src/code/editor.rs` describes its interface.

customElements.define(
  "code-editor",
  class extends HTMLElement {
    static observedAttributes = ["marks"];

    // Comments, strings, keywords and constants; each group has its color in the styles below.
    #tokens =
      /(\/\/.*|\/\*[^]*?(?:\*\/|$))|("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`)|\b(break|case|catch|const|continue|default|delete|do|else|for|function|if|in|let|new|of|return|switch|this|throw|try|typeof|var|while)\b|\b(\d[\w.]*|true|false|null)\b|\w+|[^]/g;
    #drawn;
    #lines = document.createElement("div");
    #field = Object.assign(document.createElement("textarea"), { ariaLabel: "Program", spellcheck: false, wrap: "off" });

    constructor() {
      super();
      const styles = new CSSStyleSheet();
      styles.replaceSync(`
        :host > * { position: absolute; inset: 0; font: inherit; }
        :host > div { overflow: hidden; padding-bottom: 2lh; white-space: pre; }
        :host > div > div { height: 1lh; overflow: hidden; }
        code { display: inline-block; font: inherit; translate: calc(-1px * var(--left, 0)); clip-path: inset(0 0 0 calc(1px * var(--left, 0))); }
        .number, .token-1 { color: var(--ink-faint); }
        .token-2 { color: var(--term-2); }
        .token-3 { color: var(--term-6); }
        .token-4 { color: var(--term-1); }
        code[title]::after { content: attr(title); margin-left: 2ch; color: var(--fault); font: 600 1em/1 var(--sans); }
        textarea { left: 6ch; width: calc(100% - 6ch); height: 100%; margin: 0; padding: 0; border: 0; outline: 0; background: none; color: transparent; caret-color: var(--ink); resize: none; }
        textarea::selection { background: color-mix(in oklab, var(--accent), transparent 70%); }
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
        const isNewLine = event.key === "Enter" && !(event.ctrlKey || event.metaKey || event.isComposing);
        if (isNewLine && document.execCommand("insertText", false, `\n${this.#indentation()}`)) event.preventDefault();
      };
      this.#field.onscroll = () => {
        this.#lines.scrollTop = this.#field.scrollTop;
        this.#lines.style.setProperty("--left", this.#field.scrollLeft);
      };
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

    // For a line that begins at the cursor.
    #indentation() {
      const line = this.value.slice(0, this.#field.selectionStart).split("\n").at(-1);
      return line.match(/^\s*/)[0] + (/[[({]\s*$/.test(line) ? "  " : "");
    }

    // For each line its pieces, as pairs of a token's group (0 for none) and a text.
    #pieces() {
      const lines = [[]];
      for (const match of this.value.matchAll(this.#tokens)) {
        const group = match.findLastIndex(Boolean);
        match[0].split("\n").forEach((text, place) => {
          if (place > 0) lines.push([]);
          const last = lines.at(-1).at(-1);
          if (last?.[0] === group) last[1] += text;
          else lines.at(-1).push([group, text]);
        });
      }
      return lines;
    }

    #draw() {
      const make = (tag, className, ...children) => {
        const element = Object.assign(document.createElement(tag), { className });
        element.append(...children);
        return element;
      };
      if (this.#drawn !== this.value) {
        this.#drawn = this.value;
        const code = (pieces) => make("code", "", ...pieces.map(([group, text]) => (group ? make("span", `token-${group}`, text) : text)));
        const line = (pieces, place) => make("div", "", make("span", "number", `${place + 1}  `.padStart(6)), code(pieces));
        this.#lines.replaceChildren(...this.#pieces().map(line));
      }
      const lines = this.#lines.children;
      for (const line of this.#lines.querySelectorAll("[class^=mark]")) line.className = line.lastChild.title = "";
      for (const [, kind, number, words] of (this.getAttribute("marks") ?? "").matchAll(/^(\w+) (\d+) ?(.*)$/gm)) {
        const line = lines[Math.max(1, Math.min(number, lines.length)) - 1];
        line.classList.add(`mark-${kind}`);
        line.lastChild.title ||= words;
      }
    }
  },
);
