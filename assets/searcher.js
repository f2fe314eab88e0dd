// A worker that searches for counterexamples. It starts another instance of the app, which finds no page and waits for a search
// request. The app's files have content hashes in their names, so their URLs come in the query string.

const { glue, program, go } = Object.fromEntries(new URL(location.href).searchParams);

Promise.all([import(glue), go && import(go)])
  .then(([{ default: init }]) => init({ module_or_path: program }))
  .catch((error) => postMessage(`failed ${error.message}`));
