// Simulates a browser's translator, because a real one needs a network. It "translates" text by wrapping it in « and », skips
// elements with translate="no", and keeps translating new text as it appears.
//
// A real translator has its own prototypes, so this one avoids the methods that `assets/startup/translation.js` wraps.
(browser) => {
  if (window.translator) return;
  const DELAY_MS = 30;
  const app = document.getElementById("app");
  const translate = (text) => text.replace(/\S(.*\S)?/s, "«$&»");
  const isText = (node) => node.nodeType === Node.TEXT_NODE;
  const isEnglish = (node) => isText(node) && /[a-z]/i.test(node.data) && !node.data.includes("«");

  function wrapInFont(child) {
    const element = document.createElement("font");
    element.style.verticalAlign = "inherit";
    element.append(child);
    return element;
  }

  const BROWSERS = {
    // Merges adjacent text nodes, and replaces each with two nested <font> elements.
    chrome(element) {
      element.normalize();
      for (const text of [...element.childNodes].filter(isEnglish)) {
        text.before(wrapInFont(wrapInFont(translate(text.data))));
        text.remove();
      }
    },
    // Merges adjacent texts, and writes them into the first text nodes, wherever those were. The other text nodes are dropped.
    firefox(element) {
      const texts = [...element.childNodes].filter(isText);
      // Each merged text, by the element that follows it.
      const merged = new Map();
      for (const { nextElementSibling: next, data } of texts) merged.set(next, (merged.get(next) ?? "") + data);
      for (const text of texts) text.remove();
      for (const [next, data] of merged) {
        const text = texts.shift();
        text.data = translate(data.replace(/[«»]/g, ""));
        if (next) next.before(text);
        else element.append(text);
      }
    },
  };

  // The elements within `scope` whose text is still to be translated.
  function untranslatedElements(scope) {
    const hasEnglishText = (element) => [...element.childNodes].some(isEnglish);
    const isTranslatable = (element) => element.translate && !element.matches("textarea, noscript");
    return [scope, ...scope.querySelectorAll("*")].filter((element) => hasEnglishText(element) && isTranslatable(element));
  }

  let timer = null;
  function schedule() {
    timer ??= setTimeout(() => {
      timer = null;
      untranslatedElements(app).forEach(BROWSERS[browser]);
    }, DELAY_MS);
  }

  document.documentElement.lang = "fr";
  if (browser === "chrome") document.documentElement.classList.add("translated-ltr");
  new MutationObserver(schedule).observe(app, { subtree: true, childList: true, characterData: true });
  schedule();
  window.translator = { isDone: (scope) => untranslatedElements(scope).length === 0 };
}
