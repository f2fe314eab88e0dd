// A Raft in the style of a library: free functions, a ticking clock, separate heartbeats, and an outbox that is sent after the save.
const TICK_MS = 25;
const HEARTBEAT_TICKS = 2;
const ELECTION_TICKS = 7;
const MAX_BATCH = 4;
const COMPACT_AFTER = 12;
const FOLLOWER = 0;
const CANDIDATE = 1;
const LEADER = 2;

const top = (hard) => hard.base.index + hard.ents.length;
const quorum = (io) => Math.floor((io.peers.length + 1) / 2) + 1;

function termOf(hard, index) {
  if (index === hard.base.index) return hard.base.epoch;
  if (index < hard.base.index || index > top(hard)) return -1;
  return hard.ents[index - hard.base.index - 1].epoch;
}

function post(r, to, kind, body) {
  r.outbox.push({ to, m: { kind, epoch: r.hard.epoch, ...body } });
}

function rearm(r, io) {
  r.elapsed = 0;
  r.timeout = ELECTION_TICKS + Math.floor(io.random() * ELECTION_TICKS);
}

function follow(r, epoch, lead) {
  if (epoch > r.hard.epoch) {
    r.hard.epoch = epoch;
    r.hard.ballot = "";
    r.dirty = true;
  }
  r.mode = FOLLOWER;
  r.lead = lead;
  r.reads = [];
  r.clients = [];
}

function campaign(r, io) {
  r.mode = CANDIDATE;
  r.lead = null;
  r.hard.epoch++;
  r.hard.ballot = io.id;
  r.dirty = true;
  r.granted = [io.id];
  rearm(r, io);
  io.peers.forEach((p) => post(r, p, "vote", { index: top(r.hard), logEpoch: termOf(r.hard, top(r.hard)) }));
}

function takeOffice(r, io) {
  r.mode = LEADER;
  r.lead = io.id;
  r.progress = new Map(io.peers.map((p) => [p, { match: 0, next: top(r.hard) + 1 }]));
  r.firstOwn = top(r.hard) + 1;
  propose(r, io, null, null);
}

function propose(r, io, id, cmd) {
  r.hard.ents.push({ epoch: r.hard.epoch, id, cmd });
  r.dirty = true;
  io.peers.forEach((p) => sendAppend(r, p));
}

function sendAppend(r, to) {
  const { base, ents } = r.hard;
  const prev = r.progress.get(to).next - 1;
  if (prev < base.index) return post(r, to, "snap", { base });
  const batch = ents.slice(prev - base.index, prev - base.index + MAX_BATCH);
  post(r, to, "app", { prev, prevEpoch: termOf(r.hard, prev), batch, commit: r.committed });
}

function sendBeats(r) {
  r.elapsed = 0;
  for (const [to, pr] of r.progress) {
    post(r, to, "beat", { commit: Math.min(pr.match, r.committed), ctx: r.readSeq });
  }
}

function commitTo(r, index) {
  if (index > r.committed) r.committed = index;
}

function maybeCommit(r, io) {
  const matches = [top(r.hard), ...[...r.progress.values()].map((pr) => pr.match)];
  matches.sort((a, b) => b - a);
  const index = matches[quorum(io) - 1];
  if (termOf(r.hard, index) === r.hard.epoch) commitTo(r, index);
}

function loadBase(r) {
  r.data = new Map(r.hard.base.data);
  r.done = new Map(r.hard.base.done);
  r.applied = r.hard.base.index;
  commitTo(r, r.hard.base.index);
}

function stepVote(r, io, from, m) {
  const mine = termOf(r.hard, top(r.hard));
  const isBehind = m.logEpoch < mine || (m.logEpoch === mine && m.index < top(r.hard));
  const isTaken = r.hard.ballot !== "" && r.hard.ballot !== from;
  if (isBehind || isTaken) return;
  r.hard.ballot = from;
  r.dirty = true;
  rearm(r, io);
  post(r, from, "voted", {});
}

function stepAppend(r, from, m) {
  if (m.prev < r.committed) return post(r, from, "ack", { index: r.committed });
  if (termOf(r.hard, m.prev) !== m.prevEpoch) return post(r, from, "nack", { prev: m.prev, hint: r.committed });
  m.batch.forEach((ent, i) => {
    const index = m.prev + 1 + i;
    if (termOf(r.hard, index) === ent.epoch) return;
    r.hard.ents.splice(index - r.hard.base.index - 1);
    r.hard.ents.push(ent);
    r.dirty = true;
  });
  commitTo(r, Math.min(m.commit, m.prev + m.batch.length));
  post(r, from, "ack", { index: m.prev + m.batch.length });
}

function stepSnapshot(r, from, { base }) {
  if (base.index > r.committed) {
    const agrees = termOf(r.hard, base.index) === base.epoch;
    r.hard.ents = agrees ? r.hard.ents.slice(base.index - r.hard.base.index) : [];
    r.hard.base = base;
    r.dirty = true;
    loadBase(r);
  }
  post(r, from, "ack", { index: r.committed });
}

function stepLeader(r, io, from, m) {
  const pr = r.progress.get(from);
  if (m.kind === "ack" && m.index > pr.match) {
    pr.match = m.index;
    pr.next = m.index + 1;
    maybeCommit(r, io);
    if (pr.match < top(r.hard)) sendAppend(r, from);
  } else if (m.kind === "nack" && m.prev === pr.next - 1) {
    pr.next = Math.max(pr.match, m.hint) + 1;
    sendAppend(r, from);
  } else if (m.kind === "beaten") {
    for (const read of r.reads) {
      if (read.ctx <= m.ctx) read.acks.add(from);
    }
    if (pr.match < top(r.hard)) sendAppend(r, from);
  }
}

function step(r, io, from, m) {
  if (m.epoch > r.hard.epoch) follow(r, m.epoch, null);
  const isFromLeader = m.kind === "app" || m.kind === "beat" || m.kind === "snap";
  if (m.epoch < r.hard.epoch) {
    if (isFromLeader) post(r, from, "stale", {});
    return;
  }
  if (isFromLeader) {
    follow(r, m.epoch, from);
    rearm(r, io);
  }
  if (m.kind === "vote") stepVote(r, io, from, m);
  else if (m.kind === "app") stepAppend(r, from, m);
  else if (m.kind === "snap") stepSnapshot(r, from, m);
  else if (m.kind === "beat") {
    commitTo(r, m.commit);
    post(r, from, "beaten", { ctx: m.ctx });
  } else if (m.kind === "voted" && r.mode === CANDIDATE) {
    if (!r.granted.includes(from)) r.granted.push(from);
    if (r.granted.length >= quorum(io)) takeOffice(r, io);
  } else if (r.mode === LEADER) stepLeader(r, io, from, m);
}

function run(data, cmd) {
  const old = data.has(cmd.key) ? data.get(cmd.key) : null;
  if (cmd.type === "set" || (cmd.type === "cas" && old === cmd.from)) data.set(cmd.key, cmd.value);
  if (cmd.type === "delete") data.delete(cmd.key);
  return old;
}

function compact(r) {
  const base = { index: r.applied, epoch: termOf(r.hard, r.applied), data: new Map(r.data), done: new Map(r.done) };
  r.hard.ents = r.hard.ents.slice(base.index - r.hard.base.index);
  r.hard.base = base;
  r.dirty = true;
}

// Ends every step: applies, saves, and only then sends and answers.
function ready(r, io) {
  for (; r.applied < r.committed; r.applied++) {
    const ent = r.hard.ents[r.applied - r.hard.base.index];
    if (ent.cmd && !r.done.has(ent.id)) r.done.set(ent.id, run(r.data, ent.cmd));
  }
  if (r.applied - r.hard.base.index >= COMPACT_AFTER) compact(r);
  if (r.dirty) io.save(r.hard);
  r.dirty = false;
  for (const { to, m } of r.outbox.splice(0)) io.send(to, m);
  for (const id of r.clients.filter((id) => r.done.has(id))) io.reply(id, r.done.get(id));
  r.clients = r.clients.filter((id) => !r.done.has(id));
  const isDue = (read) => read.acks.size >= quorum(io) && r.applied >= read.index;
  for (const read of r.reads.filter(isDue)) io.reply(read.id, r.data.get(read.key) ?? null);
  r.reads = r.reads.filter((read) => !isDue(read));
}

({
  hard: { epoch: 0, ballot: "", ents: [], base: { index: 0, epoch: 0, data: new Map(), done: new Map() } },
  dirty: false,
  mode: FOLLOWER,
  lead: null,
  elapsed: 0,
  timeout: 0,
  granted: [],
  progress: new Map(),
  firstOwn: 0,
  committed: 0,
  applied: 0,
  data: new Map(),
  done: new Map(),
  clients: [],
  reads: [],
  readSeq: 0,
  outbox: [],

  start(io) {
    this.hard = io.saved ?? this.hard;
    loadBase(this);
    rearm(this, io);
    io.setTimer("tick", TICK_MS);
  },

  timer(io) {
    io.setTimer("tick", TICK_MS);
    this.elapsed++;
    if (this.mode === LEADER && this.elapsed >= HEARTBEAT_TICKS) sendBeats(this);
    if (this.mode !== LEADER && this.elapsed >= this.timeout) campaign(this, io);
    ready(this, io);
  },

  receive(io, from, m) {
    step(this, io, from, m);
    ready(this, io);
  },

  request(io, id, cmd) {
    if (this.mode !== LEADER) return io.redirect(id, this.lead);
    if (cmd.type === "get") {
      const index = Math.max(this.committed, this.firstOwn);
      this.reads.push({ id, key: cmd.key, index, ctx: ++this.readSeq, acks: new Set([io.id]) });
      sendBeats(this);
    } else {
      if (!this.clients.includes(id)) this.clients.push(id);
      if (!this.done.has(id)) propose(this, io, id, cmd);
    }
    ready(this, io);
  },
})
