// Quorum reads and writes, after Attiya, Bar-Noy and Dolev (1995).
//
// A write goes to a majority, and a read asks a majority. Two majorities share a node, so
// a read meets every finished write. One node numbers the writes; every node serves reads.

// true: before a read answers, a majority must have what it has found.
const WRITE_BACK = true;

const WRITER = "n1";
const RETRY = 200; // ms until a node is asked again
const PATIENCE = 3; // rounds, until the client asks again anyway

const NOTHING = { version: 0, value: null };

({
  card: ["value", "version"],

  // Saved on disk.
  copies: new Map(), // { version, value }, by key
  answers: new Map(), // the writer's answer to each write, by its id
  starts: 0, // tells this node's rounds from those before its last crash

  // Lost in a crash.
  rounds: new Map(), // the open rounds of messages, by their name
  count: 0,

  // The copy that was changed last, for the card.
  value: null,
  version: 0,

  start(node) {
    Object.assign(this, node.saved);
    for (const key of this.copies.keys()) this.show(key);
    this.starts += 1;
    this.save(node);
  },

  request(node, id, op) {
    if (op.type === "get") return this.begin(node, { type: "Read", key: op.key }, id, null);
    if (node.id !== WRITER) return node.redirect(id, WRITER);
    // With a single writer, its own copy is always the newest.
    const { version, value: before } = this.copyOf(op.key);
    if (!this.answers.has(id)) {
      this.answers.set(id, before);
      const isRefused = op.type === "cas" && before !== op.from;
      const value = isRefused ? before : (op.value ?? null);
      this.keep(node, op.key, { version: version + 1, value });
    }
    this.write(node, op.key, id, this.answers.get(id));
  },

  receive(node, from, msg) {
    const { type, round, key } = msg;
    if (msg.copy) this.keep(node, key, msg.copy);
    if (type === "Read") node.send(from, { type: "Found", round, key, copy: this.copyOf(key) });
    if (type === "Write") node.send(from, { type: "Written", round });
    if (type === "Found" || type === "Written") this.countAnswer(node, from, round);
  },

  timer(node, name) {
    this.rounds.get(name).tries += 1;
    if (this.rounds.get(name).tries < PATIENCE) this.ask(node, name);
    else this.rounds.delete(name);
  },

  // ---- Rounds: ask everybody, and wait for a majority

  write(node, key, id, before) {
    this.begin(node, { type: "Write", key, copy: this.copyOf(key) }, id, before);
  },

  begin(node, msg, id, before) {
    this.count += 1;
    const name = `${this.starts}.${this.count}`;
    this.rounds.set(name, { msg: { ...msg, round: name }, id, before, heard: [], tries: 0 });
    this.ask(node, name);
    this.countAnswer(node, node.id, name);
  },

  ask(node, name) {
    const { msg, heard } = this.rounds.get(name);
    for (const peer of node.peers) if (!heard.includes(peer)) node.send(peer, msg);
    node.setTimer(name, RETRY);
  },

  countAnswer(node, from, name) {
    const round = this.rounds.get(name);
    if (!round || round.heard.includes(from)) return;
    round.heard.push(from);
    if (round.heard.length <= (node.peers.length + 1) / 2) return;
    this.rounds.delete(name);
    node.stopTimer(name);
    if (round.msg.type === "Write") node.reply(round.id, round.before);
    else this.finishRead(node, round.msg.key, round.id, round.heard);
  },

  // Our copy is now the newest that the majority has. But it may be from an unfinished
  // write, which the next read can miss.
  finishRead(node, key, id, heard) {
    const { version, value } = this.copyOf(key);
    node.log(`reads ${key} from ${heard.join(", ")}: the newest is version ${version}`);
    if (WRITE_BACK) this.write(node, key, id, value);
    else node.reply(id, value);
  },

  // ---- Copies

  copyOf(key) {
    return this.copies.get(key) ?? NOTHING;
  },

  keep(node, key, copy) {
    if (copy.version <= this.copyOf(key).version) return;
    this.copies.set(key, copy);
    this.show(key);
    this.save(node);
    node.log(`stores ${key} = ${copy.value} as version ${copy.version}`);
  },

  show(key) {
    Object.assign(this, this.copyOf(key));
  },

  save(node) {
    const { copies, answers, starts, card, value, version } = this;
    node.save({ copies, answers, starts, card, value, version });
  },
})
