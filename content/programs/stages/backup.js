//# never
// Stage 2 of "Build it", with its solution. crates/course/src/exercises/versions.rs explains the lines that begin with //#.
//#
// Two nodes run this program: n1 is the primary, n2 its backup. A node that crashes
// stays down, so the disk is of no use. One client asks at a time.

const PING = 50; // ms between two signs of life
const PATIENCE = 200; // ms of silence after which the other node counts as dead

({
  role: "backup",
  isAlone: false,
  store: new Map(), // the keys and their values
  waiting: new Map(), // answers that wait for the backup, by the id of the request
  card: ["role", "isAlone"], // the fields that the node's card shows

  request(node, id, op) {
    if (this.role !== "primary") return node.redirect(id, "n1");
    const before = this.execute(op);
    if (this.isAlone) return node.reply(id, before);
    // TODO: Send the backup a copy: node.send("n2", { type: "Copy", id, op }).
    // The next line answers too early. When is it safe to answer? this.waiting can
    // keep the answer until then.
    //# ..2
    node.reply(id, before);
    //# 2+..
    this.waiting.set(id, before);
    node.send("n2", { type: "Copy", id, op });
    //#
  },

  receive(node, from, msg) {
    node.setTimer("silence", PATIENCE);
    // TODO: Handle "Copy", and any other type of message that you make up.
    //# 2..2

    //# 2+..
    if (msg.type === "Copy") {
      this.execute(msg.op);
      node.send(from, { type: "Copied", id: msg.id });
    }
    if (msg.type === "Copied" && this.waiting.has(msg.id)) {
      node.reply(msg.id, this.waiting.get(msg.id));
      this.waiting.delete(msg.id);
    }
    //#
  },

  start(node) {
    if (node.id === "n1") this.role = "primary";
    node.setTimer("ping", PING);
    node.setTimer("silence", PATIENCE);
  },

  timer(node, name) {
    if (name === "ping") {
      node.send(node.peers[0], { type: "Ping" });
      node.setTimer("ping", PING);
    }
    if (name === "silence") this.goOnAlone(node);
  },

  goOnAlone(node) {
    this.role = "primary";
    this.isAlone = true;
    for (const [id, before] of this.waiting) node.reply(id, before);
    this.waiting.clear();
  },

  // Returns the value that the key had before.
  execute({ type, key, value, from }) {
    const before = this.store.get(key) ?? null;
    if (type === "set" || (type === "cas" && before === from)) this.store.set(key, value);
    if (type === "delete") this.store.delete(key);
    return before;
  },
})
