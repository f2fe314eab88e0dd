// Maelstrom's workload broadcast: a node repeats each message to each neighbor until the neighbor confirms it.
// It keeps nothing on disk.
//
//   kvorum run --on "node broadcast.js" --workload broadcast --storm 20s
"use strict";
const readline = require("node:readline");

let me;
const messages = new Set();
const unconfirmed = new Map(); // by neighbor

const send = (dest, body) => console.log(JSON.stringify({ src: me, dest, body }));

function learn(message) {
  if (messages.has(message)) return;
  messages.add(message);
  for (const pending of unconfirmed.values()) pending.add(message);
}

function gossip() {
  for (const [neighbor, pending] of unconfirmed) {
    if (pending.size > 0) send(neighbor, { type: "gossip", messages: [...pending] });
  }
}

setInterval(gossip, 300);

readline.createInterface({ input: process.stdin }).on("close", () => process.exit()).on("line", (line) => {
  const { src, body } = JSON.parse(line);
  const reply = (fields) => send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields });
  switch (body.type) {
    case "init":
      me = body.node_id;
      return reply();
    case "topology":
      for (const neighbor of body.topology[me]) unconfirmed.set(neighbor, new Set(messages));
      return reply();
    case "broadcast":
      learn(body.message);
      return reply();
    case "read":
      return reply({ messages: [...messages] });
    case "gossip":
      body.messages.forEach(learn);
      return reply({ messages: body.messages });
    case "gossip_ok":
      return body.messages.forEach((message) => unconfirmed.get(src)?.delete(message));
  }
});
