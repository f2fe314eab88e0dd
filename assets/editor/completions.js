// Completes the names after `node.` and `this.`.

const NODE = Object.entries({
  id: 'its name, such as "n1"',
  peers: "the names of the other nodes",
  now: "milliseconds on its own clock",
  saved: "the data on disk, in start()",
  random: "()",
  send: "(to, msg)",
  save: "(data)",
  setTimer: "(name, ms)",
  stopTimer: "(name)",
  reply: "(id, before)",
  redirect: "(id, to)",
  log: "(...words)",
}).map(([label, detail]) => ({ label, detail }));

export function complete(context) {
  const typed = context.matchBefore(/\b(node|this)\.\w*/);
  if (!typed) return null;
  const from = typed.from + typed.text.indexOf(".") + 1;
  if (typed.text.startsWith("node")) return { from, options: NODE, validFor: /^\w*$/ };
  const uses = [...context.state.doc.toString().matchAll(/\bthis\.(\w+)/g)];
  const names = new Set(uses.filter((use) => use.index !== typed.from).map((use) => use[1]));
  return { from, options: Array.from(names, (label) => ({ label })), validFor: /^\w*$/ };
}
