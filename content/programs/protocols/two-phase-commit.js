// Two-phase commit, after Gray (1978): a transaction changes two keys on two nodes, or neither.
//
// A customer has two accounts: `set ada 70/30` writes the key ada.checking = 70 on n2, and
// ada.savings = 30 on n3. A value without a slash goes to the first account alone.
// The node that a client asks is the coordinator. The cluster needs at least three nodes.

// true: a participant that has voted yes waits for the decision. false: it gives up.
const WAITING = true;

const ACCOUNTS = { n2: "checking", n3: "savings" }; // the participants
const TIMEOUT = 200; // ms

const split = (value) => {
  const [checking, ...rest] = value === null ? [null] : value.split("/");
  return { n2: checking, n3: rest.length > 0 ? rest.join("/") : null };
};
const join = ({ n2, n3 }) => (n3 === null ? n2 : `${n2 ?? ""}/${n3}`);

({
  // The coordinator.
  count: 0, // saved: numbers its transactions
  committed: new Map(), // saved: each Commit, until both participants have confirmed it
  open: new Map(), // the transactions that wait for votes
  phase: "idle", // of the last transaction, for the card

  // A participant; all saved.
  accounts: new Map(),
  locks: new Map(), // the transaction that it has voted for, by customer
  answers: new Map(), // the answer to each committed request, by its id

  start(node) {
    Object.assign(this, node.saved);
    for (const key of this.locks.keys()) node.setTimer(`lock ${key}`, TIMEOUT);
    this.card = ACCOUNTS[node.id] ? [ACCOUNTS[node.id], "lockedBy"] : ["phase"];
    for (const key of [...this.accounts.keys(), ...this.locks.keys()]) this.show(node, key);
  },

  receive(node, from, msg) {
    if (msg.type === "Prepare") this.vote(node, from, msg);
    if (msg.type === "Commit" || msg.type === "Abort") this.obey(node, from, msg);
    if (msg.type === "Vote") this.countVote(node, from, msg);
    if (msg.type === "Done") this.forget(node, from, msg);
    if (msg.type === "Decision?") this.repeatDecision(node, from, msg);
  },

  timer(node, name) {
    if (name.startsWith("lock ")) this.doubt(node, name.slice("lock ".length));
    else this.abort(node, name);
  },

  // ---- The coordinator

  // Phase 1: can both participants do it?
  request(node, id, op) {
    this.count += 1;
    this.save(node);
    const tx = `${node.id}.${this.count}`;
    this.open.set(tx, { id, op, balances: {} });
    this.phase = "asks for votes";
    node.setTimer(tx, TIMEOUT);
    const values = split(op.value ?? null);
    for (const to of Object.keys(ACCOUNTS)) {
      this.tell(node, to, { type: "Prepare", tx, key: op.key, id, value: values[to] });
    }
  },

  // Phase 2: commit if both say yes.
  countVote(node, from, { tx, yes, balance, earlier }) {
    if (!this.open.has(tx)) return;
    if (!yes) return this.abort(node, tx);
    const { id, op, balances } = this.open.get(tx);
    balances[from] = balance;
    if (Object.keys(balances).length < 2) return;
    const before = earlier ? earlier.before : join(balances);
    const writes = op.type === "cas" ? before === op.from : op.type !== "get";
    const commit = { type: "Commit", tx, key: op.key, before, writes };
    // This save is the decision: from here on, the transaction has happened.
    this.committed.set(tx, { commit, missing: Object.keys(ACCOUNTS) });
    this.save(node);
    this.announce(node, commit, "committed");
    node.reply(id, before);
  },

  abort(node, tx) {
    const { id, op } = this.open.get(tx);
    this.announce(node, { type: "Abort", tx, key: op.key }, "aborted");
    node.redirect(id, null); // the client tries again
  },

  announce(node, decision, phase) {
    this.open.delete(decision.tx);
    node.stopTimer(decision.tx);
    this.phase = phase;
    node.log(`has ${phase} transaction ${decision.tx}`);
    for (const to of Object.keys(ACCOUNTS)) this.tell(node, to, decision);
  },

  // A transaction that is neither open nor committed was aborted, or lost in a crash.
  repeatDecision(node, from, { tx, key }) {
    if (this.open.has(tx)) return;
    this.tell(node, from, this.committed.get(tx)?.commit ?? { type: "Abort", tx, key });
  },

  forget(node, from, { tx }) {
    const decided = this.committed.get(tx);
    if (!decided) return;
    decided.missing = decided.missing.filter((name) => name !== from);
    if (decided.missing.length === 0) this.committed.delete(tx);
    if (this.committed.size === 0 && this.phase === "committed") this.phase = "done";
  },

  // ---- A participant

  // A yes is a promise to commit if asked, even after a crash. So it locks the key on disk.
  vote(node, from, { tx, key, id, value }) {
    const lock = this.locks.get(key);
    if (lock && lock.tx !== tx) return this.tell(node, from, { type: "Vote", tx, yes: false });
    this.locks.set(key, { tx, coordinator: from, id, value });
    this.show(node, key);
    this.save(node);
    node.log(`locks ${key}.${ACCOUNTS[node.id]}, and votes yes`);
    node.setTimer(`lock ${key}`, TIMEOUT);
    const earlier = this.answers.has(id) ? { before: this.answers.get(id) } : null;
    const balance = this.accounts.get(key) ?? null;
    this.tell(node, from, { type: "Vote", tx, yes: true, balance, earlier });
  },

  obey(node, from, { type, tx, key, before, writes }) {
    const lock = this.locks.get(key);
    if (lock?.tx === tx) {
      // A client that has missed its answer asks again: its write must not happen twice.
      if (type === "Commit" && !this.answers.has(lock.id)) {
        if (writes) this.accounts.set(key, lock.value);
        if (writes) node.log(`writes ${key}.${ACCOUNTS[node.id]} = ${lock.value}`);
        this.answers.set(lock.id, before);
      }
      this.unlock(node, key);
    }
    if (type === "Commit") this.tell(node, from, { type: "Done", tx });
  },

  // The decision is late. It can be either, and only the coordinator knows.
  doubt(node, key) {
    const { tx, coordinator } = this.locks.get(key);
    if (!WAITING) {
      node.log(`gives up on transaction ${tx}`);
      return this.unlock(node, key);
    }
    node.setTimer(`lock ${key}`, TIMEOUT);
    this.tell(node, coordinator, { type: "Decision?", tx, key });
  },

  unlock(node, key) {
    this.locks.delete(key);
    this.show(node, key);
    this.save(node);
    node.stopTimer(`lock ${key}`);
  },

  // ---- Helpers

  tell(node, to, msg) {
    if (to === node.id) this.receive(node, to, msg);
    else node.send(to, msg);
  },

  // The card shows the account that was used last.
  show(node, key) {
    this[ACCOUNTS[node.id]] = this.accounts.get(key) ?? null;
    this.lockedBy = this.locks.get(key)?.coordinator ?? null;
  },

  save(node) {
    const { count, committed, accounts, locks, answers, checking, savings, lockedBy } = this;
    const card = ACCOUNTS[node.id] ? this.card : []; // while the node is down
    node.save({ count, committed, accounts, locks, answers, card, checking, savings, lockedBy });
  },
})
