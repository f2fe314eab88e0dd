// Starts Kvorum: fetches the WebAssembly with a progress bar, runs it, and explains any failure in plain words. Trunk writes the
// URLs to fetch into two <link> elements.
//
// This script deliberately knows nothing else about the app, which removes the loading line when it first renders.

class LoadError extends Error {}

const FAILURES = {
  unsupported:
    "Kvorum needs WebAssembly, which this browser does not have or has switched off. Open the page in a current version of Firefox, Chrome, Edge or Safari.",
  outdated:
    "This browser is too old to run Kvorum. Open the page in a current version of Firefox, Chrome, Edge or Safari.",
  load: "Kvorum could not be loaded. Check the connection and reload the page.",
  start: "Kvorum could not start because of an error in its program. Reload the page to try again.",
  run: "Kvorum has stopped because of an error in its program. Reload the page to start again.",
};

let failed = false;
let started = false;

function fail(kind, error) {
  console.error(error);
  if (failed) return;
  failed = true;
  document.getElementById("boot")?.remove();
  const line = document.createElement("p");
  line.id = "boot-failure";
  line.setAttribute("role", "alert");
  line.textContent = FAILURES[kind];
  document.body.prepend(line);
}

// After startup, a panic surfaces as an error event on the page. The WebAssembly has trapped in the middle of its work and can't
// be entered again.
function onError(error) {
  if (started && error instanceof WebAssembly.RuntimeError) fail("run", error);
}

// Fetches the WebAssembly and updates the progress bar. Returns a new response with the right content type, so that streaming
// compilation works even if the host serves .wasm files with the wrong one.
async function fetchProgram(url) {
  let response;
  try {
    response = await fetch(url);
  } catch (error) {
    throw new LoadError(`${url}: ${error.message}`);
  }
  if (!response.ok) throw new LoadError(`${url}: ${response.status} ${response.statusText}`);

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

// A TypeError means that the connection was lost; a LinkError, that the two files come from different builds.
async function start() {
  if (typeof WebAssembly !== "object") return fail("unsupported", "no WebAssembly");
  try {
    const program = fetchProgram(document.getElementById("kvorum-wasm").href);
    const glue = import(document.getElementById("kvorum-js").href).catch((error) => {
      throw new LoadError(error.message);
    });
    const [{ default: init }, response] = await Promise.all([glue, program]);
    await init({ module_or_path: response });
    started = true;
  } catch (error) {
    if (error instanceof WebAssembly.CompileError) {
      fail("outdated", error);
    } else if ([LoadError, TypeError, WebAssembly.LinkError].some((kind) => error instanceof kind)) {
      fail("load", error);
    } else {
      fail("start", error);
    }
  }
}

addEventListener("error", (event) => onError(event.error));
addEventListener("unhandledrejection", (event) => onError(event.reason));
start();
