// Starts Kvorum: fetches the WebAssembly with a progress bar, runs it, and explains any failure in plain words. Trunk writes the
// URLs to fetch into two <link> elements.
//
// This script deliberately knows nothing else about the app, which removes the loading line when it first renders.

class LoadError extends Error {}

// A problem that only the site's owner can fix. Its message is shown to the user.
class SiteError extends Error {}

// A browser reports a violation of the site's policy a moment after the blocked request has failed.
const VIOLATION_DELAY_MS = 100;

const FAILURES = {
  switchedOff:
    "Kvorum needs WebAssembly, which is switched off in this browser. If you use Apple's Lockdown Mode, turn it off for this site. Otherwise, allow WebAssembly in the browser's security settings.",
  outdated:
    "This browser is too old to run Kvorum. Open the page in a current version of Firefox, Chrome, Edge or Safari.",
  load: "Kvorum could not be loaded. Check the connection and reload the page.",
  start: "Kvorum could not start because of an error in its program. Reload the page to try again.",
  run: "Kvorum has stopped because of an error in its program. Reload the page to start again.",
};

const DAMAGED = "is damaged, or the site sent another file in its place";

let failed = false;
let started = false;
/** @type {string | undefined} */
let blockedDirective;

function fail(message, error) {
  console.error(error);
  if (failed) return;
  failed = true;
  globalThis.kvorumSlide?.fail();
  document.getElementById("boot")?.remove();
  const line = document.createElement("p");
  line.id = "boot-failure";
  line.setAttribute("role", "alert");
  line.textContent = message;
  document.body.prepend(line);
}

// After startup, a panic surfaces as an error event on the page. The WebAssembly has trapped in the middle of its work and can't
// be entered again.
function onError(error) {
  if (started && error instanceof WebAssembly.RuntimeError) fail(FAILURES.run, error);
}

/**
 * @param {string} url
 * @param {string} problem
 */
function fileError(url, problem) {
  const advice = "Reload the page. If that doesn't help, tell whoever runs the site.";
  return new SiteError(`Kvorum could not be loaded. The file ${url.split("/").pop()} ${problem}. ${advice}`);
}

/** @param {string} missing */
function policyMessage(missing) {
  return `This site's Content-Security-Policy blocks Kvorum. Ask whoever runs the site to allow ${missing}.`;
}

// These are the newest features that the app can't do without. docs/install.md lists the versions that have them.
function isBrowserCurrent() {
  return CSS.supports("color", "light-dark(red, red)") && "popover" in HTMLElement.prototype;
}

// Tries what a strict policy forbids, and returns the directives that are missing from it.
function missingDirectives() {
  const missing = [];
  try {
    // Every browser can compile the empty module.
    new WebAssembly.Module(Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0));
  } catch {
    missing.push("script-src 'self' 'wasm-unsafe-eval'");
  }

  // The app positions its cards with style attributes.
  const probe = document.createElement("p");
  probe.setAttribute("style", "top:0");
  if (!probe.style.top) missing.push("style-src-attr 'unsafe-inline'");
  return missing;
}

/** @param {string} url */
async function fetchFile(url) {
  const response = await fetch(url);
  if (!response.ok) throw fileError(url, `isn't available on this site (status ${response.status})`);
  return response;
}

/**
 * A browser doesn't say why it rejected a script or a style sheet, so this fetches the file again to find out.
 * @param {string} url
 * @param {string} type The content type that the file needs.
 * @returns {Promise<never>}
 */
async function diagnose(url, type) {
  const sentType = (await fetchFile(url)).headers.get("Content-Type") ?? "no type";
  if (sentType.includes(type.split("/")[1])) throw new LoadError(url);
  throw fileError(url, `is served as ${sentType} instead of ${type}`);
}

// Without its styles, the app would start but be unreadable.
async function checkStyles() {
  const hasStyles = () => getComputedStyle(document.documentElement).getPropertyValue("--ground");
  // In a hidden frame, Firefox computes no styles at all.
  if (hasStyles() || getComputedStyle(document.documentElement).length === 0) return;

  // The style sheet may only be slow. A second link to it tells when it has loaded or failed.
  const link = document.querySelector("link[rel=stylesheet]");
  const retry = link.cloneNode();
  await new Promise((done) => {
    retry.onload = retry.onerror = done;
    link.replaceWith(retry);
  });
  if (!hasStyles()) await diagnose(link.href, "text/css");
}

// Fetches the WebAssembly and updates the progress bar. Returns a new response with the right content type, so that streaming
// compilation works even if the host serves .wasm files with the wrong one.
async function fetchProgram(url) {
  const response = await fetchFile(url);

  const bar = document.querySelector("#boot progress");
  // Content-Length counts compressed bytes, but the stream yields decompressed ones.
  const packed = response.headers.get("Content-Encoding");
  const total = packed ? 0 : Number(response.headers.get("Content-Length"));
  let received = 0;
  const counter = new TransformStream({
    transform(chunk, controller) {
      received += chunk.byteLength;
      if (bar && total > 0) bar.value = Math.min(received / total, 1);
      controller.enqueue(chunk);
    },
  });
  return new Response(response.body.pipeThrough(counter), {
    headers: { "Content-Type": "application/wasm" },
  });
}

/**
 * @param {Error} error
 * @param {string} programUrl
 */
async function explain(error, programUrl) {
  if (error instanceof SiteError) return error.message;
  // The browser is current, so the file is at fault. Many hosts send their home page in place of a missing file.
  if (error instanceof WebAssembly.CompileError || error instanceof WebAssembly.LinkError) {
    return fileError(programUrl, DAMAGED).message;
  }
  // A TypeError means that a request failed.
  if (!(error instanceof LoadError || error instanceof TypeError)) return FAILURES.start;

  await new Promise((done) => setTimeout(done, VIOLATION_DELAY_MS));
  return blockedDirective ? policyMessage(`${blockedDirective} 'self'`) : FAILURES.load;
}

async function start() {
  document.getElementById("boot-hint")?.remove();
  if (!isBrowserCurrent()) return fail(FAILURES.outdated, "no light-dark() or popover");
  // Every current browser has WebAssembly, so a setting must have removed it.
  if (typeof WebAssembly !== "object") return fail(FAILURES.switchedOff, "no WebAssembly");
  const missing = missingDirectives().join(" and ");
  if (missing) return fail(policyMessage(missing), missing);

  // A hidden slide waits until it's about to be shown (`frame.js`).
  await globalThis.kvorumSlide?.needed;

  const programUrl = document.getElementById("kvorum-wasm").href;
  const glueUrl = document.getElementById("kvorum-js").href;
  try {
    const glue = import(glueUrl).catch((error) => {
      if (error instanceof SyntaxError) throw fileError(glueUrl, DAMAGED);
      return diagnose(glueUrl, "text/javascript");
    });
    const [{ default: init }, response] = await Promise.all([glue, fetchProgram(programUrl)]);
    await checkStyles();
    await init({ module_or_path: response });
    started = true;
  } catch (error) {
    fail(await explain(error, programUrl), error);
  }
}

addEventListener("error", (event) => onError(event.error));
addEventListener("unhandledrejection", (event) => onError(event.reason));
addEventListener("securitypolicyviolation", ({ disposition, blockedURI, effectiveDirective }) => {
  const isOwnFile = blockedURI.startsWith(location.origin) && /^(connect|style)-src/.test(effectiveDirective);
  if (disposition === "enforce" && isOwnFile) blockedDirective = effectiveDirective.replace("-elem", "");
});
start();
