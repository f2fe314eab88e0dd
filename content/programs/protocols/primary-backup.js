// Primary and backup: one node serves the clients, and copies each write to all others.
//
// If the primary falls silent, a backup takes over. No majority is needed, so the last
// running node still answers. But silence is not death: across a cut link, both sides go on.

const HEARTBEAT = 50; // ms
const SILENCE = 200; // after this time, a node counts as dead

const number = (name) => Number(name.slice(1));

({
  card: ["last", "view"],

  // Saved on disk.
  view: 0, // grows with each takeover
  writes: [], // { id, op }, in the order of the primary

  // Lost in a crash.
  state: "follower", // Kvorum calls the primary "leader"
  primary: null,
  store: new Map(),
  answers: new Map(), // the answer to each write, by its id
  last: null, // the value of the last write, for the card

  // Used by the primary.
  copied: {}, // how many writes each backup has
  heard: {}, // when each backup answered last
  waiting: [], // answers { id, before, needs } that wait for the backups

  start(node) {
    if (node.saved) {
      this.view = node.saved.view;
      for (const write of node.saved.writes) this.execute(write);
    }
    if (node.id === "n1" && !node.saved) return this.takeOver(node);
    this.watchPrimary(node);
  },

  timer(node, name) {
    if (name === "takeover") return this.takeOver(node);
    this.copyToAll(node);
    this.answerClients(node);
  },

  receive(node, from, msg) {
    if (msg.view < this.view) return;
    if (msg.type === "Copy") this.follow(node, from, msg);
    if (msg.type === "Copied" && this.state === "leader") {
      this.copied[from] = msg.count;
      this.heard[from] = node.now;
      this.answerClients(node);
    }
  },

  request(node, id, op) {
    if (this.state !== "leader") return node.redirect(id, this.primary);
    if (op.type !== "get" && !this.answers.has(id)) {
      this.execute({ id, op });
      this.save(node);
      this.copyToAll(node);
    }
    // A read waits for the copies too: it must not show a value that a crash can undo.
    const before = op.type === "get" ? this.read(op.key) : this.answers.get(id);
    this.waiting.push({ id, before, needs: this.writes.length });
    this.answerClients(node);
  },

  // ---- The primary

  takeOver(node) {
    this.state = "leader";
    this.primary = node.id;
    this.view += 1;
    this.save(node);
    node.log(`is the primary of view ${this.view}`);
    for (const peer of node.peers) {
      this.copied[peer] = 0;
      this.heard[peer] = node.now;
    }
    this.copyToAll(node);
  },

  // Without new writes, this message is the heartbeat.
  copyToAll(node) {
    for (const peer of node.peers) {
      const first = this.copied[peer];
      node.send(peer, { type: "Copy", view: this.view, first, writes: this.writes.slice(first) });
    }
    node.setTimer("heartbeat", HEARTBEAT);
  },

  // The primary waits for every backup that seems alive, even if none is left.
  answerClients(node) {
    const alive = node.peers.filter((peer) => node.now - this.heard[peer] < SILENCE);
    const everywhere = Math.min(this.writes.length, ...alive.map((peer) => this.copied[peer]));
    while (this.waiting.length > 0 && this.waiting[0].needs <= everywhere) {
      const { id, before } = this.waiting.shift();
      node.reply(id, before);
    }
  },

  // ---- A backup

  follow(node, from, { view, first, writes }) {
    if (view > this.view || from !== this.primary) {
      // The data of a new primary replaces ours, so we need all of it.
      if (first > 0) return node.send(from, { type: "Copied", view, count: 0 });
      node.log(`is a backup of ${from} now, and takes its data`);
      Object.assign(this, { state: "follower", primary: from, view, writes: [], waiting: [] });
      Object.assign(this, { store: new Map(), answers: new Map(), last: null });
      node.stopTimer("heartbeat");
    }
    const fresh = first <= this.writes.length ? writes.slice(this.writes.length - first) : [];
    for (const write of fresh) this.execute(write);
    if (fresh.length > 0) this.save(node);
    node.send(from, { type: "Copied", view, count: this.writes.length });
    this.watchPrimary(node);
  },

  // The backups take turns: n3 waits longer than n2, and by then hears from n2.
  watchPrimary(node) {
    node.setTimer("takeover", SILENCE + 2 * HEARTBEAT * (number(node.id) - 1));
  },

  // ---- Helpers

  execute({ id, op }) {
    const { type, key, value, from } = op;
    const before = this.read(key);
    if (type === "set" || (type === "cas" && before === from)) this.store.set(key, value);
    if (type === "delete") this.store.delete(key);
    this.writes.push({ id, op });
    this.answers.set(id, before);
    this.last = this.read(key);
  },

  read(key) {
    return this.store.get(key) ?? null;
  },

  save(node) {
    const { view, writes, card, last } = this;
    node.save({ view, writes, card, last });
  },
})
