// Connects a slide (`embed=slide`) to the page around it, where assets/slides.js may be running.
//
// This runs before the app is loaded, so that a hidden slide can put that off, and so that the keys get back to the deck even if
// loading fails. The standalone file has it inline, ahead of unpack.js, so keep it ASCII and free of global names.
//
// Only the parent page is heard, and all that it can say is whether the slide is shown, and "next" or "back". In return, it learns
// whether the slide moved, and which of a remote's keys were pressed in it.

(() => {
  "use strict";

  // The standalone file runs this script again along with the rest of the app.
  if ("kvorumSlide" in window || new URLSearchParams(location.search).get("embed") !== "slide") return;

  const FORWARD_KEYS = ["PageDown", "ArrowRight", "ArrowDown", " "];
  const BACK_KEYS = ["PageUp", "ArrowLeft", "ArrowUp"];
  const DECK_KEYS = ["Home", "End", "Escape", "F5", ".", "b", "B"];

  /** @typedef {"start" | "end" | "resume" | "hide" | "next" | "back"} Command */

  /** @type {((command: Command) => boolean) | undefined} Passes a command to the app, and returns whether the slide moved. */
  let app;
  let hasFailed = false;
  let hasDeck = false;
  let isShown = false;
  let visit = 0;
  /** @type {Command | undefined} Where the slide has to restart when the app next hears that it's shown. */
  let restart;
  // Someone who tabs to a button needs the space bar and the arrows for it. Someone who clicks it may then pick up the remote.
  let isTabbing = false;
  /** @type {PromiseWithResolvers<void>} */
  const needed = Promise.withResolvers();

  /** @param {object} message */
  function tellParent(message) {
    if (parent !== window) parent.postMessage(message, "*");
  }

  function reportStatus(isGreeting = false) {
    const status = hasFailed ? "failed" : app ? "ready" : "loading";
    tellParent({ kvorum: "status", status, isGreeting });
  }

  /** @param {Command} command */
  function run(command) {
    return !hasFailed && app !== undefined && app(command);
  }

  function updateApp() {
    if (isShown) needed.resolve();
    if (!app) return;

    run(isShown ? (restart ?? "resume") : "hide");
    if (isShown) restart = undefined;
  }

  /** @param {MessageEvent} event */
  function onMessage({ source, data }) {
    if (source !== parent || parent === window) return;

    if (data?.kvorum === "state") {
      hasDeck = true;
      isShown = data.isShown === true;
      if (isShown && data.visit !== visit) {
        visit = data.visit;
        restart = data.isFromEnd ? "end" : "start";
      }
      if (data.isPreloaded) needed.resolve();
      reportStatus();
      updateApp();
    } else if (data?.kvorum === "next" || data?.kvorum === "back") {
      tellParent({ kvorum: "stepped", hasMoved: run(data.kvorum) });
    }
  }

  /**
   * Whether the user is operating something inside the slide with this key.
   * @param {KeyboardEvent} event
   */
  function isForApp({ key, target, ctrlKey, altKey, metaKey, isComposing }) {
    if (ctrlKey || altKey || metaKey || isComposing) return true;
    if (key.startsWith("Page")) return false;
    if (document.querySelector(".menu, :popover-open, dialog[open]")) return true;
    if (!(target instanceof Element) || key === "Escape") return false;
    if (target.matches("input, textarea, select")) return true;
    return isTabbing && [" ", "ArrowDown", "ArrowUp"].includes(key) && target.matches("button, summary, .card");
  }

  /** @param {KeyboardEvent} event */
  function onKey(event) {
    const { key, code, shiftKey } = event;
    if (key === "Tab") isTabbing = true;

    const isStep = FORWARD_KEYS.includes(key) || BACK_KEYS.includes(key);
    if (!(isStep || (hasDeck && DECK_KEYS.includes(key))) || isForApp(event)) return;

    event.stopImmediatePropagation();
    if (event.type === "keyup") {
      // In Firefox, releasing the space bar would press the focused button.
      event.preventDefault();
    } else if (hasDeck) {
      // The deck's script puts this press in line with its own, and may send it back as a step.
      event.preventDefault();
      tellParent({ kvorum: "key", key, code, shiftKey, isRepeat: event.repeat });
    } else if (run(BACK_KEYS.includes(key) || (key === " " && shiftKey) ? "back" : "next")) {
      event.preventDefault();
    }
  }

  addEventListener("message", onMessage);
  addEventListener("keydown", onKey, { capture: true });
  addEventListener("keyup", onKey, { capture: true });
  addEventListener("pointerdown", () => (isTabbing = false), { capture: true });

  new IntersectionObserver((entries) => {
    // A page without slides.js still shouldn't pay for a slide that's out of sight.
    if (!hasDeck) isShown = entries.at(-1)?.isIntersecting === true;
    // A deck's message can arrive before the frame has its styles, so the app hears it again now.
    updateApp();
  }).observe(document.documentElement);

  Object.assign(window, {
    kvorumSlide: {
      needed: needed.promise,
      /** @param {(command: Command) => boolean} handler */
      connect(handler) {
        app = handler;
        updateApp();
        reportStatus();
      },
      fail() {
        hasFailed = true;
        reportStatus();
      },
    },
  });
  reportStatus(true);
})();
