//# never
// Stage 1 of "Build it", with its solution. crates/course/src/exercises/versions.rs explains the lines that begin with //#.
//#
// A store on one node. `this` is its memory. Only saved data survives a crash.
// Answers that follow `node.save` wait until the data is on disk.

({
  store: new Map(), // the keys and their values

  // Runs at the first start, and again after each crash.
  start(node) {
    // TODO: Restore this.store from node.saved. That has what you last gave to
    // node.save, or null if you have never saved.
    //# 1..1

    //# 1+..
    if (node.saved) this.store = node.saved;
    //#
  },

  // A client asks for one of these:
  //   { type: "get", key }
  //   { type: "set", key, value }
  //   { type: "delete", key }
  //   { type: "cas", key, from, value }   compare and set: only if the value is `from`
  request(node, id, op) {
    // TODO: Change this.store as op says, and keep it with node.save(data). Answer
    // with node.reply(id, before): the value that the key had before, or null.
    //# 1..1

    //# 1+..
    const before = this.store.get(op.key) ?? null;
    if (op.type === "set") this.store.set(op.key, op.value);
    if (op.type === "cas" && before === op.from) this.store.set(op.key, op.value);
    if (op.type === "delete") this.store.delete(op.key);
    node.save(this.store);
    node.reply(id, before);
    //#
  },
})
