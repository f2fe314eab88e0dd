// Starts a handout, the page as one file (crates/handout). It rebuilds the packed index.html in this
// document, with a blob: address in place of each file's name. Keep this script ASCII.

/** @type {Record<string, string>} */
const MEDIA_TYPES = {
  css: "text/css",
  html: "text/html",
  js: "text/javascript",
  svg: "image/svg+xml",
  wasm: "application/wasm",
};

// The app asks for these when it needs them (src/browser/handout.rs). It may need its own second
// part at an instant at which it can't wait, so that is not among them.
const LARGE_FILES = "#kvorum-editor, #kvorum-engine, #kvorum-go-host";
const CONTENT = "./content.txt";
const CONTENT_PARAMETERS = ["lesson", "challenge", "demonstration", "logs"];
const DAMAGED = "This file is damaged: some of it is missing or was changed. Download it again.";
const OUTDATED = "This browser is too old to run Kvorum. Open the file in a current version of Firefox, Chrome, Edge or Safari.";
const ADVICE = "Download the file, and open it in Firefox, Chrome, Edge or Safari.";
const BLOCKED = `This preview does not let Kvorum run. ${ADVICE}`;
const NO_WASM = `Kvorum needs WebAssembly, which is switched off here. ${ADVICE}`;
const LOCKED_DOWN =
  "Kvorum needs WebAssembly, which is switched off in this browser. If you use Apple's Lockdown Mode, turn it off for this page. Otherwise, allow WebAssembly in the browser's security settings.";

const cover = /** @type {HTMLElement} */ (document.getElementById("cover"));
/** @type {{ needed: Promise<void>, fail(): void } | undefined} Present if this is a slide (frame.js). */
const slide = Reflect.get(window, "kvorumSlide");

/** @type {Map<string, Promise<string>>} */
const addresses = new Map();
/** @type {Map<string, ArrayBuffer>} */
const contents = new Map();

function removeUnpacked() {
  for (const element of document.querySelectorAll("[data-unpacked]")) element.remove();
}

/** @param {string} sentence */
function say(sentence) {
  cover.hidden = false;
  cover.querySelector("p")?.replaceChildren(sentence);
}

/** @param {string} sentence */
function giveUp(sentence) {
  say(sentence);
  slide?.fail();
}

/** @param {string} path A file as index.html names it, such as ./boot.js. */
function findPacked(path) {
  return [...document.scripts].find((script) => `./${script.dataset.file}` === path);
}

/** @param {number} code A printable character other than those from 60 to 62. */
function digitOf(code) {
  return code < 60 ? code - 33 : code - 36;
}

/**
 * Reverses crates/handout/src/base91.rs, which writes 13 bits as two digits.
 * @param {string} text An editor may have wrapped or indented it.
 */
function decodeBase91(text) {
  const codes = new TextEncoder().encode(text.replace(/\s/g, ""));
  const bytes = new Uint8Array(Math.floor((codes.length * 13) / 16));
  let bits = 0;
  let bitCount = 0;
  let index = 0;
  for (let length = 0; length < bytes.length; length++) {
    if (bitCount < 8) {
      const high = index + 1 < codes.length ? digitOf(codes[index + 1]) : 0;
      bits |= (digitOf(codes[index]) + 91 * high) << bitCount;
      bitCount += 13;
      index += 2;
    }
    bytes[length] = bits;
    bits >>= 8;
    bitCount -= 8;
  }
  return bytes;
}

/** @param {string} path */
function inflate(path) {
  const packed = new Response(decodeBase91(findPacked(path)?.text ?? ""));
  return new Response(packed.body?.pipeThrough(new DecompressionStream("gzip")));
}

/** @param {string} path */
async function createAddress(path) {
  const type = MEDIA_TYPES[path.slice(path.lastIndexOf(".") + 1)];
  const bytes = await inflate(path).arrayBuffer();
  const address = URL.createObjectURL(new Blob([bytes], { type }));
  contents.set(address, bytes);
  document.querySelector(`link[href="${path}"]`)?.setAttribute("href", address);
  return address;
}

/**
 * The address of a file, which is unpacked only once.
 * @param {string} path
 */
async function unpack(path) {
  if (path.startsWith("blob:")) return path;
  const address = addresses.get(path) ?? createAddress(path);
  addresses.set(path, address);
  return address;
}

/** @param {Element} element */
function pathOf(element) {
  return element.getAttribute("src") ?? element.getAttribute("href") ?? "";
}

/**
 * A link or a script of index.html, for this document.
 * @param {Element} original
 */
async function rebuild(original) {
  const path = pathOf(original);
  if (original.matches("script")) {
    return Object.assign(document.createElement("script"), { type: "module", src: await unpack(path) });
  }
  const link = document.importNode(original);
  link.removeAttribute("data-building");
  if (link.matches("[rel$=preload]")) link.setAttribute("rel", "alternate");
  if (!link.matches(LARGE_FILES)) link.setAttribute("href", await unpack(path));
  return link;
}

/**
 * @param {Element} parent
 * @param {Iterable<Element>} elements
 */
function add(parent, elements) {
  for (const element of elements) {
    element.toggleAttribute("data-unpacked", true);
    parent.append(element);
  }
}

// The worker of a local file can't be a module in Chromium, and can't load anything in WebKit. So
// its scripts become one classic script. That of wasm-bindgen has one `export`, at its end.
function bundleWorker() {
  const links = ["js", "go-glue", "searcher"].map((name) => /** @type {Element} */ (document.getElementById(`kvorum-${name}`)));
  const [glue, go, searcher] = links.map((link) => new TextDecoder().decode(contents.get(pathOf(link))));
  const classicGlue = glue
    .replaceAll("import.meta.url", "location.href")
    .replace(/export ?\{[^}]*?([\w$]+) as default[^}]*\}/, "self.kvorumInit = $1");
  const scripts = [classicGlue, go, searcher].map((script) => `(() => { "use strict"; ${script}\n})();`);
  links[2].setAttribute("href", URL.createObjectURL(new Blob(scripts, { type: MEDIA_TYPES.js })));
}

// Puts the handout's link into the address, where the app finds it like any other. A reload
// continues where the user was, and a teacher's second window follows the first.
function openContent() {
  const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
  const address = new URL(location.href);
  // An embed saves nothing that it could continue from, and may name its own content.
  const isEmbed = address.searchParams.has("embed");
  const isBack = !isEmbed && navigation && navigation.type !== "navigate";
  const hasOwnContent = isEmbed && CONTENT_PARAMETERS.some((name) => address.searchParams.has(name));
  if (isBack || hasOwnContent || address.hash || address.searchParams.has("follow")) return;
  if (findPacked(CONTENT)) {
    add(document.head, [Object.assign(document.createElement("link"), { id: "kvorum-content", href: CONTENT })]);
  }
  const link = document.querySelector("meta[name=kvorum-handout]")?.getAttribute("content");
  if (!link) return;
  const { searchParams, hash } = new URL(link, "file:///");
  for (const [name, value] of searchParams) {
    if (!address.searchParams.has(name)) address.searchParams.set(name, value);
  }
  address.hash = hash;
  history.replaceState(null, "", address);
}

// Every browser compiles the empty module, unless a policy or a setting forbids it.
function canCompile() {
  try {
    return Boolean(new WebAssembly.Module(Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0)));
  } catch {
    return false;
  }
}

function canFetchBlobs() {
  return fetch(URL.createObjectURL(new Blob(["probe"]))).then(() => true, () => false);
}

/** @param {Element[]} elements Styles or scripts that were just added. */
async function haveLoaded(elements) {
  const results = elements.map((element) => new Promise((done) => {
    element.addEventListener("load", () => done(true));
    element.addEventListener("error", () => done(false));
  }));
  return (await Promise.all(results)).every(Boolean);
}

// A sandbox drops downloads without an error, and a page can't ask what its sandbox allows. But
// every sandbox forbids setting the domain, which a local file does not have.
function isSandboxed() {
  if (location.protocol === "file:") return window.top !== window;
  try {
    Reflect.set(document, "domain", document.domain);
    return false;
  } catch {
    return true;
  }
}

async function start() {
  await slide?.needed;
  if (!document.getElementById("end-of-file")) return giveUp(DAMAGED);
  if (typeof DecompressionStream !== "function") return giveUp(OUTDATED);
  // A browser's "Save page as" writes the unpacked elements into the file.
  removeUnpacked();
  if (!(await canFetchBlobs())) return giveUp(BLOCKED);
  if (typeof WebAssembly !== "object") return giveUp(LOCKED_DOWN);
  if (!canCompile()) return giveUp(NO_WASM);
  document.documentElement.toggleAttribute("data-sandboxed", isSandboxed());
  openContent();

  const index = new DOMParser().parseFromString(await inflate("./index.html").text(), "text/html");
  const originals = [...index.querySelectorAll("link, script")].filter((element) => findPacked(pathOf(element)));
  const elements = await Promise.all(originals.map(rebuild));
  const styles = elements.filter((element) => element.matches("[rel=stylesheet]"));
  add(document.head, index.querySelectorAll("meta[name=kvorum-commit]"));
  add(document.head, elements.filter((element) => element.matches("link")));
  bundleWorker();
  // The app measures the stage when it starts.
  if (!(await haveLoaded(styles))) return giveUp(BLOCKED);

  cover.hidden = true;
  index.querySelector("noscript")?.remove();
  add(document.body, index.querySelectorAll("#app, #picture"));
  const scripts = elements.filter((element) => element.matches("script"));
  add(document.head, scripts);
  if (await haveLoaded(scripts)) return;
  removeUnpacked();
  giveUp(BLOCKED);
}

/** @param {unknown} error */
function fail(error) {
  console.error(error);
  // A frame without an address of its own may not take the handout's link.
  giveUp(error instanceof DOMException && error.name === "SecurityError" ? BLOCKED : DAMAGED);
}

say("Loading Kvorum\u2026");
Object.assign(globalThis, { kvorumUnpack: unpack, kvorumBytes: contents.get.bind(contents) });
addEventListener("DOMContentLoaded", () => start().catch(fail));
