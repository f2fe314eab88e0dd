// Style: free functions over one state record, as in etcd: a single tick, an outbox that is flushed after the save, and reads at followers.
const TICK_MS = 25;
const BEAT_TICKS = 2;
const WINDOW = 6; // entries in one message
const COMPACT_AT = 16; // applied entries that trigger a compaction
const KEEP = 4; // applied entries that stay in the log, for slow followers

// ---- The log: entries[0] has the index offset + 1 ----
const lastIndex = (disk) => disk.offset + disk.entries.length;
const entryAt = (disk, index) => disk.entries[index - disk.offset - 1];
const termAt = (disk, index) => (index === disk.offset ? disk.offsetTerm : entryAt(disk, index).term);
const holds = (disk, index, term) => index <= lastIndex(disk) && termAt(disk, index) === term;
const quorum = (node) => Math.floor((node.peers.length + 1) / 2) + 1;

function append(r, entry) {
  r.disk.entries.push(entry);
  r.dirty = true;
}

function post(r, to, kind, body) {
  r.outbox.push({ to, msg: { kind, term: r.disk.term, ...body } });
}

// ---- The state machine ----
const copyMachine = (m) => ({ applied: m.applied, data: new Map(m.data), done: new Map(m.done) });
const lookup = (machine, key) => machine.data.get(key) ?? null;

function runOnce(machine, id, op) {
  if (machine.done.has(id)) return machine.done.get(id);
  const before = lookup(machine, op.key);
  if (op.type === "set" || (op.type === "cas" && before === op.from)) machine.data.set(op.key, op.value);
  if (op.type === "delete") machine.data.delete(op.key);
  machine.done.set(id, before);
  return before;
}

// Only for a machine that is behind the commit index.
function applyNext(r) {
  const { id, op } = entryAt(r.disk, r.machine.applied + 1);
  r.machine.applied += 1;
  if (op === null) return;
  const before = runOnce(r.machine, id, op);
  if (r.writers.delete(id)) r.answers.push({ id, before });
}

// The image is a second machine, which stays at the log's offset.
function compact(r) {
  const disk = r.disk;
  const upTo = r.machine.applied - KEEP;
  disk.offsetTerm = termAt(disk, upTo);
  for (const { id, op } of disk.entries.splice(0, upTo - disk.offset)) {
    if (op !== null) runOnce(disk.image, id, op);
  }
  disk.offset = upTo;
  disk.image.applied = upTo;
  r.dirty = true;
}

// ---- Roles ----
function rewind(r, node) {
  r.ticksLeft = 7 + Math.floor(node.random() * 7);
}

function enterTerm(r, term, vote) {
  r.disk.term = term;
  r.disk.vote = vote;
  r.dirty = true;
  r.leader = null;
  r.checks = [];
}

function campaign(r, node) {
  enterTerm(r, r.disk.term + 1, node.id);
  r.role = "candidate";
  r.ballots = [node.id];
  rewind(r, node);
  const index = lastIndex(r.disk);
  for (const peer of node.peers) post(r, peer, "vote", { index, logTerm: termAt(r.disk, index) });
}

function takeOffice(r, node) {
  r.role = "leader";
  r.leader = node.id;
  for (const peer of node.peers) r.progress[peer] = { match: 0, next: lastIndex(r.disk) + 1 };
  append(r, { term: r.disk.term, id: null, op: null });
  beat(r, node);
}

function obey(r, node, leader) {
  r.role = "follower";
  r.leader = leader;
  rewind(r, node);
}

// ---- The leader's work ----
function feed(r, peer) {
  const disk = r.disk;
  const prev = r.progress[peer].next - 1;
  if (prev < disk.offset) return post(r, peer, "snapshot", { index: disk.offset, logTerm: disk.offsetTerm, image: disk.image });
  const entries = disk.entries.slice(prev - disk.offset, prev - disk.offset + WINDOW);
  post(r, peer, "append", { prev, prevTerm: termAt(disk, prev), entries, commit: r.commit });
  r.progress[peer].next += entries.length; // optimistic: a refusal takes it back
}

function beat(r, node) {
  r.ticksLeft = BEAT_TICKS;
  for (const peer of node.peers) feed(r, peer);
}

function advanceCommit(r, node) {
  const matches = [lastIndex(r.disk), ...node.peers.map((peer) => r.progress[peer].match)];
  const index = matches.sort((a, b) => b - a)[quorum(node) - 1];
  if (index > r.commit && termAt(r.disk, index) === r.disk.term) r.commit = index;
}

// Asks everybody whether we still lead, on behalf of the read `id` that waits at `origin`.
function checkLead(r, node, id, origin) {
  r.checks = r.checks.filter((check) => check.id !== id).slice(-100);
  r.checks.push({ id, origin, acks: new Set([node.id]) });
  for (const peer of node.peers) post(r, peer, "probe", { id });
}

function grantReads(r, node) {
  if (termAt(r.disk, r.commit) !== r.disk.term) return;
  const confirmed = (check) => check.acks.size >= quorum(node);
  for (const { id, origin } of r.checks.filter(confirmed)) {
    if (origin === node.id) setReadIndex(r, id, r.commit);
    else post(r, origin, "readGrant", { id, index: r.commit });
  }
  r.checks = r.checks.filter((check) => !confirmed(check));
}

function setReadIndex(r, id, index) {
  const read = r.readers.find((reader) => reader.id === id);
  if (read) read.index = index;
}

// ---- Messages, all of the current term ----
const HANDLERS = {
  vote(r, node, from, m) {
    const index = lastIndex(r.disk);
    const logTerm = termAt(r.disk, index);
    if (m.logTerm < logTerm || (m.logTerm === logTerm && m.index < index)) return;
    if (r.disk.vote !== null && r.disk.vote !== from) return;
    r.disk.vote = from;
    r.dirty = true;
    rewind(r, node);
    post(r, from, "ballot", {});
  },

  ballot(r, node, from) {
    if (r.role !== "candidate") return;
    if (!r.ballots.includes(from)) r.ballots.push(from);
    if (r.ballots.length >= quorum(node)) takeOffice(r, node);
  },

  append(r, node, from, m) {
    obey(r, node, from);
    if (m.prev < r.commit) return post(r, from, "accept", { index: r.commit });
    if (!holds(r.disk, m.prev, m.prevTerm)) return post(r, from, "refuse", { prev: m.prev, commit: r.commit });
    let index = m.prev;
    for (const entry of m.entries) {
      index += 1;
      if (holds(r.disk, index, entry.term)) continue;
      r.disk.entries.splice(index - r.disk.offset - 1);
      append(r, entry);
    }
    r.commit = Math.max(r.commit, Math.min(m.commit, index));
    post(r, from, "accept", { index });
  },

  snapshot(r, node, from, m) {
    obey(r, node, from);
    if (m.index <= r.commit) return post(r, from, "accept", { index: r.commit });
    if (!holds(r.disk, m.index, m.logTerm)) {
      Object.assign(r.disk, { entries: [], offset: m.index, offsetTerm: m.logTerm, image: m.image });
      r.machine = copyMachine(m.image);
      r.dirty = true;
    }
    r.commit = m.index;
    post(r, from, "accept", { index: m.index });
  },

  accept(r, node, from, m) {
    if (r.role !== "leader" || m.index <= r.progress[from].match) return;
    const progress = r.progress[from];
    progress.match = m.index;
    progress.next = Math.max(progress.next, m.index + 1);
    advanceCommit(r, node);
    if (progress.next <= lastIndex(r.disk)) feed(r, from);
  },

  refuse(r, _node, from, m) {
    if (r.role !== "leader" || m.prev <= r.progress[from].match) return;
    r.progress[from].next = Math.max(r.progress[from].match, m.commit) + 1; // the next beat sends from here
  },

  probe(r, node, from, m) {
    obey(r, node, from);
    post(r, from, "probeAck", { id: m.id });
  },

  probeAck(r, _node, from, m) {
    const check = r.checks.find((c) => c.id === m.id);
    if (check) check.acks.add(from);
  },

  readAsk(r, node, from, m) {
    if (r.role === "leader") checkLead(r, node, m.id, from);
  },

  readGrant(r, _node, _from, m) {
    setReadIndex(r, m.id, m.index);
  },
};

// Ends every step: apply, then save, and only then talk.
function flush(r, node) {
  while (r.machine.applied < r.commit) applyNext(r);
  if (r.machine.applied - r.disk.offset >= COMPACT_AT) compact(r);
  if (r.role === "leader") grantReads(r, node);
  const ready = (read) => read.index !== null && read.index <= r.machine.applied;
  for (const read of r.readers.filter(ready)) r.answers.push({ id: read.id, before: lookup(r.machine, read.key) });
  r.readers = r.readers.filter((read) => !ready(read));
  if (r.dirty) node.save(r.disk);
  r.dirty = false;
  for (const { to, msg } of r.outbox.splice(0)) node.send(to, msg);
  for (const { id, before } of r.answers.splice(0)) node.reply(id, before);
}

({
  disk: { term: 0, vote: null, entries: [], offset: 0, offsetTerm: 0, image: { applied: 0, data: new Map(), done: new Map() } },
  role: "follower", leader: null, ticksLeft: 0, ballots: [],
  commit: 0, machine: null, progress: {},
  writers: new Set(), readers: [], checks: [],
  dirty: false, outbox: [], answers: [],

  start(node) {
    if (node.saved) this.disk = node.saved;
    this.machine = copyMachine(this.disk.image);
    this.commit = this.disk.offset;
    rewind(this, node);
    node.setTimer("tick", TICK_MS * (1 + node.random()));
  },

  timer(node) {
    node.setTimer("tick", TICK_MS);
    this.ticksLeft -= 1;
    if (this.ticksLeft > 0) return;
    if (this.role === "leader") beat(this, node);
    else campaign(this, node);
    flush(this, node);
  },

  receive(node, from, msg) {
    if (msg.term > this.disk.term) {
      if (this.role === "leader") rewind(this, node);
      this.role = "follower";
      enterTerm(this, msg.term, null);
    }
    if (msg.term < this.disk.term) post(this, from, "newerTerm", {});
    else if (msg.kind !== "newerTerm") HANDLERS[msg.kind](this, node, from, msg);
    flush(this, node);
  },

  request(node, id, op) {
    if (this.leader === null || (op.type !== "get" && this.role !== "leader")) return node.redirect(id, this.leader);
    if (op.type === "get") {
      this.readers = this.readers.filter((read) => read.id !== id).slice(-100); // the oldest have given up
      this.readers.push({ id, key: op.key, index: null });
      if (this.role === "leader") checkLead(this, node, id, node.id);
      else post(this, this.leader, "readAsk", { id });
    } else {
      this.writers.add(id);
      append(this, { term: this.disk.term, id, op });
      beat(this, node);
    }
    flush(this, node);
  },
})
