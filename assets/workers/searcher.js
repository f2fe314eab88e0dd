// A worker that searches for counterexamples. It starts another instance of the app, which finds no
// page and waits for a search request. The first message has the addresses of the app's files.
//
// In a handout, that message has their bytes instead, and unpack.js puts the scripts before this one.

/** @param {MessageEvent<any[]>} event */
async function start({ data: [glue, program, later, go] }) {
  Object.assign(globalThis, { kvorumLater: later });
  const init = Reflect.get(globalThis, "kvorumInit") ?? (await import(glue)).default;
  if (typeof go === "string") await import(go);
  await init({ module_or_path: program });
}

addEventListener("message", (event) => start(event).catch((error) => postMessage(`failed ${error.message}`)), { once: true });
