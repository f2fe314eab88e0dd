({
  store: new Map(),
  answers: new Map(), // by the number of a request

  start(node) {
    Object.assign(this, node.saved);
  },

  request(node, id, op) {
    if (node.id !== "n1") return node.redirect(id, "n1");
    // A client that gets no answer asks again with the same number.
    if (!this.answers.has(id)) {
      this.answers.set(id, this.execute(op));
      node.save({ store: this.store, answers: this.answers });
    }
    node.reply(id, this.answers.get(id));
  },

  // Returns the value that the key had before.
  execute({ type, key, value, from }) {
    const before = this.store.get(key) ?? null;
    if (type === "set" || (type === "cas" && before === from)) this.store.set(key, value);
    if (type === "delete") this.store.delete(key);
    return before;
  },
})
