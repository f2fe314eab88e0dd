// Style: free functions over plain state, after etcd: one tick, pipelined batches, follower reads, and an outbox flushed after each step.
const TICK_MS = 20;
const HEARTBEAT_TICKS = 3;
const ELECTION_TICKS = 9;
const MAX_BATCH = 4;
const COMPACT_AFTER = 20;

const lastIndex = (s) => s.snapshot.index + s.entries.length;
const position = (s, index) => index - s.snapshot.index - 1;
const termAt = (s, index) => (index === s.snapshot.index ? s.snapshot.term : s.entries[position(s, index)].term);
const hasEntry = (s, index, term) => index <= lastIndex(s) && termAt(s, index) === term;
const quorum = (node) => Math.floor((node.peers.length + 1) / 2) + 1;

function post(s, to, type, body) {
  s.outbox.push({ to, msg: { type, term: s.term, ...body } });
}

function restartCountdown(s, node) {
  s.countdown = ELECTION_TICKS + Math.floor(node.random() * ELECTION_TICKS);
}

function enterTerm(s, term, state, vote) {
  Object.assign(s, { term, state, vote, leader: null, unconfirmed: new Map(), dirty: true });
}

function campaign(s, node) {
  enterTerm(s, s.term + 1, "candidate", node.id);
  restartCountdown(s, node);
  s.supporters = [];
  for (const peer of node.peers) post(s, peer, "vote", { index: lastIndex(s), logTerm: termAt(s, lastIndex(s)) });
  countVote(s, node, node.id);
}

function countVote(s, node, voter) {
  if (!s.supporters.includes(voter)) s.supporters.push(voter);
  if (s.supporters.length < quorum(node)) return;
  s.state = "leader";
  s.leader = node.id;
  s.termStart = lastIndex(s) + 1;
  for (const peer of node.peers) s.progress[peer] = { match: 0, next: s.termStart };
  appendLocal(s, node, { term: s.term, id: null, op: null });
}

function appendLocal(s, node, entry) {
  s.entries.push(entry);
  s.dirty = true;
  sendToAll(s, node);
}

function sendToAll(s, node) {
  s.countdown = HEARTBEAT_TICKS;
  for (const peer of node.peers) sendAppend(s, peer);
}

// Moves `next` on without waiting for the answer; a rejection moves it back.
function sendAppend(s, peer) {
  const progress = s.progress[peer];
  if (progress.next <= s.snapshot.index) {
    post(s, peer, "snapshot", { snapshot: s.snapshot });
    progress.next = s.snapshot.index + 1;
    return;
  }
  const prev = progress.next - 1;
  const start = position(s, progress.next);
  const entries = s.entries.slice(start, start + MAX_BATCH);
  post(s, peer, "append", { prev, prevTerm: termAt(s, prev), entries, commit: s.commit, reads: [...s.unconfirmed.keys()] });
  progress.next += entries.length;
}

function follow(s, node, leader) {
  s.state = "follower";
  s.leader = leader;
  restartCountdown(s, node);
}

function loadSnapshot(s) {
  s.store = new Map(s.snapshot.store);
  s.done = new Map(s.snapshot.done);
  s.commit = s.snapshot.index;
  s.applied = s.snapshot.index;
}

function beginRead(s, node, id, origin) {
  s.unconfirmed.set(id, { origin, index: Math.max(s.commit, s.termStart), acks: new Set([node.id]) });
  sendToAll(s, node);
}

function confirmReads(s, from, ids) {
  for (const id of ids) s.unconfirmed.get(id)?.acks.add(from);
}

function setReadIndex(s, id, index) {
  if (s.reads.has(id)) s.reads.get(id).index = index;
}

// A handler only sees messages of the current term.
const HANDLERS = {
  vote(s, node, from, msg) {
    const myTerm = termAt(s, lastIndex(s));
    const logOk = msg.logTerm > myTerm || (msg.logTerm === myTerm && msg.index >= lastIndex(s));
    if (!logOk || (s.vote !== null && s.vote !== from)) return;
    s.vote = from;
    s.dirty = true;
    restartCountdown(s, node);
    post(s, from, "granted", {});
  },

  granted(s, node, from) {
    if (s.state === "candidate") countVote(s, node, from);
  },

  append(s, node, from, msg) {
    follow(s, node, from);
    if (msg.prev < s.snapshot.index) return post(s, from, "accepted", { index: s.commit, reads: msg.reads });
    if (!hasEntry(s, msg.prev, msg.prevTerm)) {
      return post(s, from, "rejected", { retry: msg.prev > lastIndex(s) ? lastIndex(s) + 1 : s.commit + 1, reads: msg.reads });
    }
    let index = msg.prev;
    for (const entry of msg.entries) {
      index += 1;
      if (hasEntry(s, index, entry.term)) continue;
      s.entries = s.entries.slice(0, position(s, index));
      s.entries.push(entry);
      s.dirty = true;
    }
    s.commit = Math.max(s.commit, Math.min(msg.commit, index));
    post(s, from, "accepted", { index, reads: msg.reads });
  },

  snapshot(s, node, from, { snapshot }) {
    follow(s, node, from);
    if (snapshot.index > s.commit) {
      s.entries = hasEntry(s, snapshot.index, snapshot.term) ? s.entries.slice(position(s, snapshot.index) + 1) : [];
      s.snapshot = snapshot;
      loadSnapshot(s);
      s.dirty = true;
    }
    post(s, from, "accepted", { index: snapshot.index, reads: [] });
  },

  accepted(s, node, from, msg) {
    if (s.state !== "leader") return;
    confirmReads(s, from, msg.reads);
    const progress = s.progress[from];
    progress.match = Math.max(progress.match, msg.index);
    progress.next = Math.max(progress.next, progress.match + 1);
    if (progress.next <= lastIndex(s)) sendAppend(s, from);
  },

  rejected(s, node, from, msg) {
    if (s.state !== "leader") return;
    confirmReads(s, from, msg.reads);
    const progress = s.progress[from];
    if (msg.retry >= progress.next) return;
    progress.next = Math.max(msg.retry, progress.match + 1);
    sendAppend(s, from);
  },

  askReadIndex(s, node, from, msg) {
    if (s.state === "leader") beginRead(s, node, msg.id, from);
  },

  readIndex(s, node, from, msg) {
    setReadIndex(s, msg.id, msg.index);
  },

  stale() {}, // only carries a newer term to an old leader
};

function leaderDuties(s, node) {
  for (let index = lastIndex(s); index > s.commit; index--) {
    const copies = 1 + node.peers.filter((peer) => s.progress[peer].match >= index).length;
    if (copies >= quorum(node) && termAt(s, index) === s.term) s.commit = index;
  }
  for (const [id, read] of [...s.unconfirmed]) {
    if (read.acks.size < quorum(node)) continue;
    s.unconfirmed.delete(id);
    if (read.origin === node.id) setReadIndex(s, id, read.index);
    else post(s, read.origin, "readIndex", { id, index: read.index });
  }
}

function applyEntry(s, { id, op }) {
  if (op === null || s.done.has(id)) return;
  const before = s.store.get(op.key) ?? null;
  if (op.type === "set" || (op.type === "cas" && before === op.from)) s.store.set(op.key, op.value);
  if (op.type === "delete") s.store.delete(op.key);
  s.done.set(id, before);
}

function compact(s) {
  const snapshot = { index: s.applied, term: termAt(s, s.applied), store: new Map(s.store), done: new Map(s.done) };
  s.entries = s.entries.slice(position(s, s.applied) + 1);
  s.snapshot = snapshot;
  s.dirty = true;
}

// Ends every step: commit, apply, save, and only then talk.
function flush(s, node) {
  if (s.state === "leader") leaderDuties(s, node);
  for (; s.applied < s.commit; s.applied++) applyEntry(s, s.entries[position(s, s.applied + 1)]);
  if (s.applied - s.snapshot.index >= COMPACT_AFTER) compact(s);
  if (s.dirty) node.save({ term: s.term, vote: s.vote, entries: s.entries, snapshot: s.snapshot });
  s.dirty = false;
  for (const { to, msg } of s.outbox) node.send(to, msg);
  s.outbox = [];
  for (const id of s.writes) if (s.done.has(id)) node.reply(id, s.done.get(id));
  s.writes = s.writes.filter((id) => !s.done.has(id));
  for (const [id, read] of [...s.reads]) {
    if (read.index === null || s.applied < read.index) continue;
    node.reply(id, s.store.get(read.key) ?? null);
    s.reads.delete(id);
  }
}

({
  term: 0,
  vote: null,
  entries: [],
  snapshot: { index: 0, term: 0, store: new Map(), done: new Map() },
  dirty: false, // one of the four fields above has changed
  outbox: [],
  state: "follower",
  leader: null,
  countdown: 0, // ticks to the next heartbeat or election
  supporters: [],
  progress: {},
  termStart: 0, // index of the leader's no-op
  commit: 0,
  applied: 0,
  store: new Map(),
  done: new Map(), // answers to applied writes, by request id
  writes: [], // ids of the writes that this node has to answer
  reads: new Map(), // gets that this node has to answer
  unconfirmed: new Map(), // read indexes that wait for a quorum

  start(node) {
    Object.assign(this, node.saved);
    loadSnapshot(this);
    restartCountdown(this, node);
    node.setTimer("tick", TICK_MS);
  },

  timer(node) {
    node.setTimer("tick", TICK_MS);
    this.countdown -= 1;
    if (this.countdown > 0) return;
    if (this.state === "leader") sendToAll(this, node);
    else campaign(this, node);
    flush(this, node);
  },

  receive(node, from, msg) {
    if (msg.term > this.term) {
      if (this.state === "leader") restartCountdown(this, node);
      enterTerm(this, msg.term, "follower", null);
    }
    if (msg.term === this.term) HANDLERS[msg.type](this, node, from, msg);
    else if (msg.type === "append") post(this, from, "stale", {});
    flush(this, node);
  },

  request(node, id, op) {
    if (op.type === "get" && this.leader !== null) {
      this.reads.set(id, { key: op.key, index: null });
      if (this.state === "leader") beginRead(this, node, id, node.id);
      else post(this, this.leader, "askReadIndex", { id });
    } else if (this.state === "leader") {
      if (!this.writes.includes(id)) this.writes.push(id);
      if (!this.done.has(id)) appendLocal(this, node, { term: this.term, id, op });
    } else {
      node.redirect(id, this.leader);
    }
    flush(this, node);
  },
})
