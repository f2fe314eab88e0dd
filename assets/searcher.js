// A worker that searches for counterexamples. It starts another instance of the app, which finds no
// page and waits for a search request. The first message has the app's files, or their addresses.
//
// For a page that is a local file, Chromium starts no module worker, a worker can't read the page's
// blob: addresses, and in WebKit it can't import a module.

/** @param {string | Blob} file */
function addressOf(file) {
  return file instanceof Blob ? URL.createObjectURL(file) : file;
}

/**
 * Runs a script, and returns its default export. wasm-bindgen's has one `export`, at its end.
 * @param {string | Blob} file
 */
async function load(file) {
  if (typeof file === "string") return (await import(file)).default;
  const body = (await file.text())
    .replaceAll("import.meta.url", "location.href")
    .replace(/export ?\{[^}]*?([\w$]+) as default[^}]*\}/, "return $1");
  const classic = new Blob([`self.exported = (() => { "use strict"; ${body}\n})();`], { type: file.type });
  Reflect.get(globalThis, "importScripts")(addressOf(classic));
  return Reflect.get(globalThis, "exported");
}

/** @param {MessageEvent<(string | Blob)[]>} event */
async function start({ data: [glue, program, later, go] }) {
  Object.assign(globalThis, { kvorumLater: addressOf(later) });
  const [init] = await Promise.all([load(glue), go && load(go)]);
  await init({ module_or_path: addressOf(program) });
}

addEventListener("message", (event) => start(event).catch((error) => postMessage(`failed ${error.message}`)), { once: true });
