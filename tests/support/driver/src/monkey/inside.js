// The monkey's script, which runs in each page before the app does. It records errors and long tasks, and defines `window.monkey`
// for `executor.rs`.
(() => {
  const errors = [];
  const longTaskMillis = [];
  let wasmMemory = null;

  const recordError = (kind, message) => errors.push(`${kind}: ${message}`.slice(0, 900));
  addEventListener("error", (event) => recordError("error", event.message || `no ${event.target?.src || event.target?.href}`), true);
  addEventListener("unhandledrejection", (event) => recordError("unhandled rejection", event.reason));
  addEventListener("securitypolicyviolation", (event) => recordError("policy", event.violatedDirective));
  const logError = console.error;
  console.error = (...args) => {
    recordError("console", args.join(" "));
    logError.apply(console, args);
  };

  new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) longTaskMillis.push(Math.round(duration));
  }).observe({ type: "longtask", buffered: true });

  // Captures the app's WebAssembly memory. Workers have their own, which isn't measured.
  for (const name of ["instantiate", "instantiateStreaming"]) {
    const instantiate = WebAssembly[name];
    WebAssembly[name] = async (...args) => {
      const result = await instantiate.apply(WebAssembly, args);
      wasmMemory = (result.instance ?? result).exports.memory ?? wasmMemory;
      return result;
    };
  }

  const CONTROLS = "button, a[href], input:not([type=file]), select, textarea, summary, [role=tab], [role=option], [role=slider], [tabindex='0']";
  const POPUPS = "dialog[open], [role=dialog], [role=listbox], .menu";
  const ROLES_BY_TAG = { A: "link", SELECT: "list", TEXTAREA: "field", SUMMARY: "summary", MAIN: "main", BODY: "body" };
  const ROLES_BY_INPUT_TYPE = { checkbox: "box", radio: "radio", range: "slider", button: "button", submit: "button" };

  // Shortens text to one line, and removes the simulated translator's marks so that a control keeps its name.
  const normalize = (text) => (text ?? "").replace(/[«»]/g, "").replace(/\s+/g, " ").trim().slice(0, 90);
  const roleOf = (element) =>
    element.getAttribute("role") ??
    (element.tagName === "INPUT" ? (ROLES_BY_INPUT_TYPE[element.type] ?? "field") : (ROLES_BY_TAG[element.tagName] ?? element.tagName.toLowerCase()));
  const nameOf = (element) =>
    normalize(element.ariaLabel || element.labels?.[0]?.innerText || element.innerText || element.title || element.placeholder || element.id);
  const isVisible = (element) => element.checkVisibility({ visibilityProperty: true }) && element.getClientRects().length > 0;
  const isEnabled = (element) => !element.disabled && !element.closest("[inert]") && !element.closest("fieldset:disabled");
  const describe = (element) => (element ? `${roleOf(element)} ${nameOf(element)}`.slice(0, 60) : "nothing");

  // The usable controls, each with its role, its name, and its index among controls with the same role and name.
  function usableControls() {
    const scope = [...document.querySelectorAll("dialog:modal")].pop() ?? document;
    const counts = new Map();
    return [...scope.querySelectorAll(CONTROLS)].filter((element) => isVisible(element) && isEnabled(element)).map((element) => {
      const key = describe(element);
      const nth = counts.get(key) ?? 0;
      counts.set(key, nth + 1);
      const options = element.tagName === "SELECT" ? [...element.options].map((option) => option.text) : undefined;
      return { element, role: roleOf(element), name: nameOf(element), nth, options };
    });
  }

  const findControl = (role, name, nth) =>
    usableControls().find((control) => control.role === role && control.name === name && control.nth === nth)?.element;

  // The point at which to click a control, at `fraction` of its width, or null if it's gone or covered.
  function clickPoint(role, name, nth, fraction) {
    const element = findControl(role, name, nth);
    if (!element) return null;
    element.scrollIntoView({ block: "nearest", inline: "nearest" });
    const box = element.getBoundingClientRect();
    const [x, y] = [box.x + box.width * fraction, box.y + box.height / 2];
    const topmost = document.elementFromPoint(x, y);
    const label = element.labels?.[0];
    return topmost && (element.contains(topmost) || topmost.contains(element) || label?.contains(topmost)) ? [x, y] : null;
  }

  // Selects an option of a drop-down list by its text. Returns whether the list and the option exist.
  function selectOption(name, nth, option) {
    const element = findControl("list", name, nth);
    if (!element || ![...element.options].some((candidate) => candidate.text === option)) return false;
    element.focus();
    element.selectedIndex = [...element.options].findIndex((candidate) => candidate.text === option);
    for (const kind of ["input", "change"]) element.dispatchEvent(new Event(kind, { bubbles: true }));
    return true;
  }

  const findVisible = (selector) => [...document.querySelectorAll(selector)].filter(isVisible);

  // `outside` is the last focused element outside any popup; `opener` had the focus when the first open popup took it.
  let outside = null;
  let opener = null;
  addEventListener("focusin", ({ target }) => {
    if (target.closest(POPUPS)) {
      opener ??= outside;
      return;
    }
    outside = target;
    // A closing popup returns the focus before it disappears, so check in the next frame.
    requestAnimationFrame(() => (opener = findVisible(POPUPS).length ? opener : null));
  });
  // A click on the background clears the focus, so a popup then has no element to return it to.
  addEventListener("focusout", ({ relatedTarget }) => {
    if (!relatedTarget) setTimeout(() => (outside = document.activeElement === document.body ? null : outside));
  });

  const toMegabytes = (bytes) => Math.round(bytes / 1e4) / 100;

  // Returns the state of the page, whose fields are described at `PageSnapshot`, and clears the recorded errors and long tasks.
  function snapshot() {
    const focus = document.activeElement;
    const popups = findVisible(POPUPS).map(describe);
    const lastOpener = opener;
    if (!popups.length) opener = null;
    return {
      errors: errors.splice(0),
      stopped: document.getElementById("boot-failure")?.innerText ?? null,
      long: longTaskMillis.splice(0),
      heap: toMegabytes(performance.memory?.usedJSHeapSize ?? 0),
      wasm: toMegabytes(wasmMemory?.buffer.byteLength ?? 0),
      elements: document.getElementsByTagName("*").length,
      focus: describe(focus),
      lost: !focus || focus === document.body,
      left: outside ? describe(outside) : null,
      opener: lastOpener?.isConnected && isVisible(lastOpener) && isEnabled(lastOpener) && lastOpener !== document.body ? describe(lastOpener) : null,
      popups,
      within: !!focus?.closest(POPUPS),
      clock: document.getElementById("clock")?.innerText ?? "",
      plays: !!document.querySelector(".transport .play")?.title.startsWith("Pause"),
      replaced: !!document.querySelector(".page[data-practice=open], .page[data-board]"),
      working: findVisible(".notice.progress").map((element) => normalize(element.innerText))[0] ?? null,
      said: findVisible("[role=alert]").map((element) => normalize(element.innerText)).filter(Boolean),
      guided: findVisible("section.guide").map((element) => normalize(element.innerText))[0] ?? null,
      usable: usableControls().map(({ role, name, nth, options }) => ({ role, name, nth, options })),
    };
  }

  const isJobRunning = () => findVisible(".notice.progress").length > 0;

  // Calls `done` once the last action has been rendered.
  function afterRender(done) {
    requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(done)));
  }

  // Tampers with the saved runs in IndexedDB. Calls `done` with whether that worked. A busy database may never respond, so
  // this gives up after a while, unless the whole page is frozen.
  function tamperWithStorage(action, done) {
    setTimeout(() => done(false), 5_000);
    if (action === "forget the tab") {
      sessionStorage.clear();
      return done(true);
    }

    const request = indexedDB.open("kvorum");
    request.onerror = () => done(false);
    // The database doesn't exist yet, and the monkey must not create it.
    request.onupgradeneeded = () => request.transaction.abort();
    request.onsuccess = () => {
      const database = request.result;
      const finish = (succeeded) => {
        database.close();
        done(succeeded);
      };
      if (!database.objectStoreNames.contains("runs")) return finish(false);
      const transaction = database.transaction("runs", "readwrite");
      transaction.oncomplete = () => finish(true);
      transaction.onerror = transaction.onabort = () => finish(false);

      const runs = transaction.objectStore("runs");
      const allRuns = runs.getAll();
      allRuns.onsuccess = () => {
        const run = allRuns.result[0];
        if (action === "clear") runs.clear();
        else if (action === "add nonsense") runs.put({ id: "nonsense", name: 7, text: "nonsense" });
        else if (run && action === "delete one") runs.delete(run.id);
        else if (run && action === "cut one") runs.put({ ...run, text: run.text?.slice(0, run.text.length / 2) });
        else if (run && action === "alter one") runs.put({ ...run, text: run.text?.replaceAll("1", "2") });
        else if (run && action === "take one") runs.put({ ...run, tab: "another" });
      };
    };
  }

  window.monkey = { clickPoint, selectOption, snapshot, isJobRunning, afterRender, tamperWithStorage };
})();
