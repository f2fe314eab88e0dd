// Maelstrom's workload g-counter, with the counter in the service seq-kv.
//
//   kvorum run --on "node g_counter.js" --workload g-counter --storm 20s
"use strict";
const { randomUUID } = require("node:crypto");
const readline = require("node:readline");

let me;
let lastId = Date.now() * 1000; // so that an answer from before a restart matches no new request
const calls = new Map();

const send = (dest, body) => console.log(JSON.stringify({ src: me, dest, body }));

function ask(body) {
  return new Promise((resolve) => {
    calls.set(++lastId, resolve);
    send("seq-kv", { ...body, msg_id: lastId });
  });
}

async function read() {
  // seq-kv may answer from the past, but never from before this node's last write.
  await ask({ type: "write", key: me, value: randomUUID() });
  return (await ask({ type: "read", key: "counter" })).value ?? 0;
}

async function add(delta) {
  for (;;) {
    const from = await read();
    const answer = await ask({ type: "cas", key: "counter", from, to: from + delta, create_if_not_exists: true });
    if (answer.type === "cas_ok") return;
  }
}

readline.createInterface({ input: process.stdin }).on("line", async (line) => {
  const { src, body } = JSON.parse(line);
  const reply = (fields) => send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields });
  if (src === "seq-kv") {
    calls.get(body.in_reply_to)?.(body);
    calls.delete(body.in_reply_to);
  } else if (body.type === "init") {
    me = body.node_id;
    reply();
  } else if (body.type === "add") {
    await add(body.delta);
    reply();
  } else if (body.type === "read") {
    reply({ value: await read() });
  }
});
