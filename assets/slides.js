// Lets a presenter's remote step through the Kvorum slides (iframes with `embed=slide`) in your own deck or page.
//
// While a slide is on screen, each press goes to it first. If it has no step left in that direction, the press is repeated for the
// deck. This script knows nothing about any deck tool. Its other half is assets/startup/frame.js in Kvorum's repository.
//
// Browsers don't load modules from local files, so keep this a classic script, and keep it ASCII.

(() => {
  "use strict";

  // Each slide's HTML may come with its own copy of the script tag.
  const INSTALLED = Symbol.for("kvorum-slides");
  if (INSTALLED in window) return;
  Object.assign(window, { [INSTALLED]: true });

  // How long a press waits for a slide that's loading or busy, before it goes to the deck instead.
  const PATIENCE_MS = 5000;
  // A frame that has loaded and stays silent for this long holds something else, such as an error page.
  const GREETING_MS = 1000;
  // How long a press waits for the deck's transition or scrolling to end.
  const MAX_TRANSITION_MS = 1500;
  const SCROLL_PAUSE_MS = 100;
  // How long the deck has to rest before the next slide is loaded in advance.
  const PRELOAD_DELAY_MS = 1000;
  const POLL_MS = 20;

  /** @type {Record<string, number>} The keys that a slide may hand back to the deck. Some decks only read the numeric code. */
  const KEY_CODES = {
    PageDown: 34, PageUp: 33, ArrowRight: 39, ArrowLeft: 37, ArrowDown: 40, ArrowUp: 38, " ": 32,
    Home: 36, End: 35, Escape: 27, F5: 116, ".": 190, b: 66, B: 66,
  };

  /** @typedef {{ key: string, code: string, keyCode: number, shiftKey: boolean }} Press */

  /**
   * @typedef {object} Slide
   * @property {HTMLIFrameElement} frame
   * @property {"loading" | "ready" | "failed"} status
   * @property {boolean} isShown
   * @property {number} visit Counts the slide's appearances. It restarts whenever this changes.
   * @property {boolean} isFromEnd Whether it last appeared while the deck was going backward.
   * @property {boolean} isPreloaded
   * @property {boolean} [hasMoved] Its response to the latest step.
   * @property {boolean} [isHeldBack] Whether its loading has been stopped until it's needed.
   * @property {boolean} [hasSpoken]
   */

  /** @type {WeakMap<HTMLIFrameElement, Slide>} */
  const known = new WeakMap();
  /** @type {Press[]} The first of these is being handled. */
  const presses = [];
  let isGoingBack = false;
  let isRepeatingPress = false;
  let scrolledAt = -Infinity;
  let isRefreshDue = false;
  let preloadTimer = 0;
  /** @type {Slide | undefined} */
  let lastShown;
  /** @type {Slide | undefined} Of the slides on screen, the one that the presenter last stepped through or clicked in. */
  let inUse;

  /** The page's slides, in order. A deck may set or remove a frame's address at any time. */
  function allSlides() {
    const frames = [...document.querySelectorAll("iframe")];
    return frames.flatMap((frame) => {
      if (!/^[^#]*[?&]embed=slide(&|#|$)/.test(frame.src)) {
        known.delete(frame);
        return [];
      }

      let slide = known.get(frame);
      if (!slide) {
        slide = { frame, status: "loading", isShown: false, visit: 0, isFromEnd: false, isPreloaded: false };
        known.set(frame, slide);
        if (document.readyState === "loading" && frame.src.startsWith("file:")) holdBack(slide);
        sendState(slide);
      }
      return [slide];
    });
  }

  /**
   * Chromium ignores `loading="lazy"` for local files, and would read the whole app once for each slide.
   * @param {Slide} slide
   */
  function holdBack(slide) {
    try {
      slide.frame.contentWindow?.stop();
      slide.isHeldBack = true;
    } catch {
      // The file has already begun to load, which puts the frame out of reach.
    }
  }

  /** @param {Slide} slide */
  function load(slide) {
    slide.frame.loading = "eager";
    if (slide.isHeldBack) slide.frame.contentWindow?.location.replace(slide.frame.src);
    slide.isHeldBack = false;
  }

  /**
   * A local file has no origin to address, and the messages hold nothing private.
   * @param {Slide} slide
   * @param {object} message
   */
  function send(slide, message) {
    slide.frame.contentWindow?.postMessage(message, "*");
  }

  /** @param {Slide} slide */
  function sendState(slide) {
    const { isShown, visit, isFromEnd, isPreloaded } = slide;
    send(slide, { kvorum: "state", isShown, visit, isFromEnd, isPreloaded });
  }

  /**
   * Decks mark a slide like this as soon as it starts to leave.
   * @param {Element} frame
   */
  function isMarkedHidden(frame) {
    return frame.closest("[hidden], [aria-hidden=true], [inert]") !== null;
  }

  /**
   * Whether at least half of the frame is on screen, or it fills half of the screen.
   * @param {Element} frame
   */
  function isOnScreen(frame) {
    const options = { opacityProperty: true, visibilityProperty: true, checkOpacity: true, checkVisibilityCSS: true };
    if (isMarkedHidden(frame) || !frame.checkVisibility(options)) return false;

    const { width, height } = frame.getBoundingClientRect();
    const part = visiblePart(frame);
    return part.width > Math.min(width, innerWidth) / 2 && part.height > Math.min(height, innerHeight) / 2;
  }

  /** @param {Element} frame */
  function visiblePart(frame) {
    const box = frame.getBoundingClientRect();
    const left = Math.max(box.left, 0);
    const top = Math.max(box.top, 0);
    return { left, top, width: Math.min(box.right, innerWidth) - left, height: Math.min(box.bottom, innerHeight) - top };
  }

  /**
   * While the screen is blacked out or shows an overview of the deck, a slide keeps its place but leaves the keys to the deck.
   * @param {HTMLElement} frame
   */
  function takesKeys(frame) {
    const { left, top, width, height } = visiblePart(frame);
    const isThumbnail = width < frame.offsetWidth / 2 && width < innerWidth / 4;
    if (isThumbnail) return false;

    return [0.2, 0.5, 0.8].some((share) => document.elementFromPoint(left + share * width, top + share * height) === frame);
  }

  /** Whether a transition may be about to bring a slide on screen, or to take one off it. */
  function isInTransition() {
    const frames = allSlides().map((slide) => slide.frame).filter((frame) => !isMarkedHidden(frame));
    return document.getAnimations().some(({ effect, playState }) => {
      if (playState !== "running" || !(effect instanceof KeyframeEffect)) return false;
      return effect.getComputedTiming().endTime !== Infinity && frames.some((frame) => effect.target?.contains(frame));
    });
  }

  /** Tells the slides that have appeared or disappeared, and returns those on screen. */
  function refresh() {
    const slides = allSlides();
    for (const slide of slides) {
      if (slide.isShown === isOnScreen(slide.frame)) continue;

      slide.isShown = !slide.isShown;
      if (slide.isShown) {
        slide.visit += 1;
        slide.isFromEnd = isGoingBack;
        load(slide);
        lastShown = slide;
      } else {
        if (slide === inUse) inUse = undefined;
        if (document.activeElement === slide.frame) takeFocusBack();
      }
      sendState(slide);
      schedulePreload();
    }
    return slides.filter((slide) => slide.isShown);
  }

  function refreshSoon() {
    if (isRefreshDue) return;
    isRefreshDue = true;
    requestAnimationFrame(() => {
      isRefreshDue = false;
      refresh();
      if (isInTransition()) refreshSoon();
    });
  }

  function schedulePreload() {
    clearTimeout(preloadTimer);
    preloadTimer = setTimeout(preloadNext, PRELOAD_DELAY_MS);
  }

  /** Loads the slide that comes next, once it can't slow down one that's on screen. */
  function preloadNext() {
    const slides = allSlides();
    if (slides.some((slide) => slide.isShown && slide.status === "loading")) return;

    const next = slides[lastShown ? slides.indexOf(lastShown) + 1 : 0];
    if (!next || next.isPreloaded) return;
    next.isPreloaded = true;
    load(next);
    sendState(next);
  }

  function takeFocusBack() {
    if (!(document.activeElement instanceof HTMLIFrameElement)) return;
    document.activeElement.blur();
    window.focus();
  }

  /**
   * 1 for a key that goes forward, -1 for one that goes back, and otherwise 0.
   * @param {Press} press
   */
  function directionOf({ key, shiftKey }) {
    if (shiftKey) return key === " " ? -1 : 0;
    if (["PageDown", "ArrowRight", "ArrowDown", " "].includes(key)) return 1;
    return ["PageUp", "ArrowLeft", "ArrowUp"].includes(key) ? -1 : 0;
  }

  /**
   * Resolves to whether `condition` became true in time.
   * @param {() => boolean} condition
   * @param {number} timeoutMs
   */
  async function waitUntil(condition, timeoutMs) {
    const deadline = performance.now() + timeoutMs;
    while (!condition()) {
      if (performance.now() > deadline) return false;
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
    return true;
  }

  /**
   * Resolves to whether the slide used the press.
   * @param {Slide} slide
   * @param {number} direction
   */
  async function step(slide, direction) {
    const hasLeft = () => !slide.isShown || known.get(slide.frame) !== slide;
    let isResponsive = await waitUntil(() => slide.status !== "loading" || hasLeft(), PATIENCE_MS);
    // The presenter has moved on in another way, such as with the mouse.
    if (hasLeft()) return true;

    slide.hasMoved = undefined;
    if (slide.status === "ready") {
      send(slide, { kvorum: direction > 0 ? "next" : "back" });
      isResponsive = await waitUntil(() => slide.hasMoved !== undefined, PATIENCE_MS);
    }

    if (!isResponsive) {
      slide.status = "failed";
      // The presses that piled up were meant for this slide, and would race through the deck.
      presses.length = 1;
    }
    return slide.hasMoved === true;
  }

  /**
   * Repeats a press for the deck. A made-up event doesn't scroll, so this does that too unless the deck objects.
   * @param {Press} press
   * @param {Slide | undefined} slide The slide on screen, which may be inside an element that scrolls.
   */
  function passToDeck(press, slide) {
    const direction = directionOf(press);
    isGoingBack = direction < 0;
    takeFocusBack();

    const event = new KeyboardEvent("keydown", { ...press, bubbles: true, cancelable: true, composed: true });
    isRepeatingPress = true;
    const shouldScroll = (document.activeElement ?? document.body).dispatchEvent(event);
    isRepeatingPress = false;
    if (!shouldScroll || direction === 0 || ["ArrowLeft", "ArrowRight"].includes(press.key)) return;

    const scroller = scrollerOf(slide?.frame);
    // These are the distances that browsers use.
    const distance = press.key.startsWith("Arrow") ? 40 : 0.875 * Math.min(scroller?.clientHeight ?? Infinity, innerHeight);
    (scroller ?? window).scrollBy({ top: direction * distance });
  }

  /** @param {Element | undefined} frame */
  function scrollerOf(frame) {
    for (let parent = frame?.parentElement; parent && parent !== document.body; parent = parent.parentElement) {
      if (parent.scrollHeight > parent.clientHeight && /auto|scroll/.test(getComputedStyle(parent).overflowY)) return parent;
    }
    return undefined;
  }

  /** @param {Press} press */
  function isDeckMoving({ key }) {
    // Holding an arrow key down has to keep a page scrolling.
    const isScrolling = !key.startsWith("Arrow") && performance.now() - scrolledAt < SCROLL_PAUSE_MS;
    return isScrolling || isInTransition();
  }

  /**
   * The slides that get to use a press, in order, starting with the one that the presenter is working in.
   * @param {Slide[]} slides
   * @param {number} direction
   */
  function inTurn(slides, direction) {
    inUse = slides.find((slide) => slide.frame === document.activeElement) ?? inUse;
    const ordered = direction > 0 ? slides : slides.toReversed();
    return inUse && ordered.includes(inUse) ? ordered.slice(ordered.indexOf(inUse)) : ordered;
  }

  /** @param {Press} press */
  async function handle(press) {
    const direction = directionOf(press);
    if (direction === 0) return passToDeck(press, undefined);

    await waitUntil(() => !isDeckMoving(press), MAX_TRANSITION_MS);
    const slides = refresh().filter((slide) => takesKeys(slide.frame));
    for (const slide of inTurn(slides, direction)) {
      if (!(await step(slide, direction))) continue;

      if (slide.isShown) inUse = slide;
      // The next press would otherwise return to the slide that has the focus.
      if (document.activeElement !== slide.frame) takeFocusBack();
      return;
    }

    passToDeck(press, slides[0]);
    // The deck may take until the next frame to start its transition.
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }

  /**
   * Handles the presses in order, because each one depends on where the one before it led.
   * @param {Press} press
   */
  async function enqueue(press) {
    if (presses.push(press) > 1) return;
    while (presses.length > 0) {
      await handle(presses[0]).catch(console.error);
      presses.shift();
    }
  }

  /** @param {KeyboardEvent} event */
  function onKeyDown(event) {
    if (isRepeatingPress) return;

    const { key, code, keyCode, shiftKey, target } = event;
    const press = { key, code, keyCode, shiftKey };
    const isTyping = target instanceof HTMLElement && (target.isContentEditable || target.matches("input, textarea, select"));
    if (directionOf(press) === 0 || isTyping || event.ctrlKey || event.altKey || event.metaKey) {
      isGoingBack = false;
      return;
    }

    if (presses.length === 0 && !isDeckMoving(press) && !refresh().some((slide) => takesKeys(slide.frame))) {
      isGoingBack = directionOf(press) < 0;
      return;
    }

    event.preventDefault();
    event.stopImmediatePropagation();
    // A key that's held down repeats faster than slides can respond, and the deck would run on after it's released.
    if (!event.repeat || presses.length === 0) enqueue(press);
  }

  /** @param {MessageEvent} event */
  function onMessage({ source, data }) {
    const slide = allSlides().find(({ frame }) => frame.contentWindow === source);
    if (!slide) return;

    if (data?.kvorum === "status") {
      slide.hasSpoken = true;
      slide.status = data.status;
      if (data.isGreeting) {
        refresh();
        sendState(slide);
      }
      schedulePreload();
    } else if (data?.kvorum === "stepped") {
      slide.status = "ready";
      slide.hasMoved = data.hasMoved === true;
    } else if (data?.kvorum === "key" && Object.hasOwn(KEY_CODES, data.key)) {
      if (data.isRepeat && presses.length > 0) return;
      enqueue({ key: data.key, code: String(data.code), keyCode: KEY_CODES[data.key], shiftKey: data.shiftKey === true });
    }
  }

  /** @param {Event} event */
  function onLoad({ target }) {
    const slide = allSlides().find(({ frame }) => frame === target);
    if (!slide || slide.isHeldBack) return;

    sendState(slide);
    setTimeout(() => {
      if (!slide.hasSpoken) slide.status = "failed";
    }, GREETING_MS);
  }

  const early = { capture: true, passive: true };
  addEventListener("keydown", onKeyDown, { capture: true });
  addEventListener("message", onMessage);
  addEventListener("scroll", () => (scrolledAt = performance.now()), early);
  document.addEventListener("load", onLoad, early);
  for (const type of ["pointerdown", "wheel"]) addEventListener(type, () => (isGoingBack = false), early);

  // Nothing here polls, so a deck that's at rest does no work.
  for (const type of ["scroll", "resize", "hashchange", "load", "transitionrun", "animationstart"]) addEventListener(type, refreshSoon, early);
  new MutationObserver(() => {
    // A new frame can only be held back right away.
    if (document.readyState === "loading") allSlides();
    refreshSoon();
  }).observe(document, { subtree: true, childList: true, attributes: true });
  refreshSoon();
})();
