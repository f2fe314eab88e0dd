// Style: free functions over plain state, as in etcd: one tick timer, a table of handlers, progress records, and an outbox flushed after saving.
const TICK = 25, BEAT_TICKS = 2, BATCH = 8, COMPACT_AT = 16;
const top = (d) => d.offset + d.entries.length;
const termOf = (d, i) => (i === d.offset ? d.offsetTerm : d.entries[i - d.offset - 1].term);
const quorum = (io) => ((io.node.peers.length + 1) >> 1) + 1;
const post = (s, io, to, body) => io.out.push([to, { ...body, term: s.disk.term }]);

function step(s, node, work) {
  const io = { node, out: [], answers: [], dirty: false };
  work(io);
  applyCommitted(s, io);
  releaseReads(s, io);
  if (io.dirty) node.save(s.disk);
  for (const [to, msg] of io.out) node.send(to, msg);
  for (const [id, value] of io.answers) node.reply(id, value);
}
function rearm(s, io) {
  s.ticksLeft = 7 + Math.floor(io.node.random() * 7);
}
function restore(s) {
  s.data = new Map(s.disk.image.data);
  s.results = new Map(s.disk.image.results);
  s.applied = s.disk.offset;
  s.commit = s.disk.offset;
}
function enterTerm(s, io, term, vote, mode) {
  if (s.mode === "lead") rearm(s, io);
  s.disk.term = term;
  s.disk.vote = vote;
  s.mode = mode;
  s.boss = null;
  s.queries = [];
  s.clients = new Set();
  io.dirty = true;
}
function campaign(s, io) {
  enterTerm(s, io, s.disk.term + 1, io.node.id, "campaign");
  s.ballots = new Set([io.node.id]);
  rearm(s, io);
  for (const p of io.node.peers) post(s, io, p, { kind: "vote", top: top(s.disk), topTerm: termOf(s.disk, top(s.disk)) });
}
function lead(s, io) {
  s.mode = "lead";
  s.progress = new Map(io.node.peers.map((p) => [p, { next: top(s.disk) + 1, match: 0, round: 0 }]));
  propose(s, io, null, null);
  s.termStart = top(s.disk);
  beat(s, io);
}
function propose(s, io, id, op) {
  s.disk.entries.push({ term: s.disk.term, id, op });
  io.dirty = true;
}
function beat(s, io) {
  s.round += 1;
  s.ticksLeft = BEAT_TICKS;
  for (const p of io.node.peers) feed(s, io, p);
}
function feed(s, io, p) {
  const d = s.disk, prev = s.progress.get(p).next - 1;
  if (prev < d.offset) return post(s, io, p, { kind: "snap", round: s.round, upTo: d.offset, upToTerm: d.offsetTerm, image: d.image });
  const items = d.entries.slice(prev - d.offset, prev - d.offset + BATCH);
  post(s, io, p, { kind: "app", round: s.round, prev, prevTerm: termOf(d, prev), items, commit: s.commit });
}
function heardLeader(s, io, from) {
  s.mode = "follow";
  s.boss = from;
  rearm(s, io);
}
function maybeCommit(s, io) {
  const marks = [top(s.disk), ...[...s.progress.values()].map((pr) => pr.match)].sort((a, b) => b - a);
  const n = marks[quorum(io) - 1];
  if (n > s.commit && termOf(s.disk, n) === s.disk.term) s.commit = n;
}
function applyCommitted(s, io) {
  const d = s.disk;
  for (; s.applied < s.commit; s.applied++) {
    const { id, op } = d.entries[s.applied - d.offset];
    if (!op) continue;
    if (!s.results.has(id)) {
      const old = s.data.get(op.key) ?? null;
      if (op.type === "delete") s.data.delete(op.key);
      else if (op.type === "set" || old === op.from) s.data.set(op.key, op.value);
      s.results.set(id, old);
    }
    if (s.clients.delete(id)) io.answers.push([id, s.results.get(id)]);
  }
  if (s.applied - d.offset < COMPACT_AT) return;
  d.offsetTerm = termOf(d, s.applied);
  d.entries = d.entries.slice(s.applied - d.offset);
  d.offset = s.applied;
  d.image = { data: [...s.data], results: [...s.results] };
  io.dirty = true;
}
function releaseReads(s, io) {
  if (s.mode !== "lead") return;
  s.queries = s.queries.filter((q) => {
    const acks = 1 + [...s.progress.values()].filter((pr) => pr.round >= q.round).length;
    if (acks < quorum(io) || s.applied < q.index) return true;
    io.answers.push([q.id, s.data.get(q.key) ?? null]);
    return false;
  });
}
const HANDLERS = {
  vote(s, io, from, m) {
    const d = s.disk, myTerm = termOf(d, top(d));
    const behind = m.topTerm < myTerm || (m.topTerm === myTerm && m.top < top(d));
    if (behind || (d.vote !== null && d.vote !== from)) return;
    d.vote = from;
    io.dirty = true;
    rearm(s, io);
    post(s, io, from, { kind: "ballot" });
  },
  ballot(s, io, from) {
    if (s.mode !== "campaign") return;
    s.ballots.add(from);
    if (s.ballots.size >= quorum(io)) lead(s, io);
  },
  app(s, io, from, m) {
    const d = s.disk;
    heardLeader(s, io, from);
    if (m.prev < s.commit) return post(s, io, from, { kind: "ack", round: m.round, match: s.commit });
    if (m.prev > top(d) || termOf(d, m.prev) !== m.prevTerm) {
      return post(s, io, from, { kind: "nack", round: m.round, prev: m.prev, retry: m.prev > top(d) ? top(d) + 1 : s.commit + 1 });
    }
    m.items.forEach((item, k) => {
      const i = m.prev + 1 + k;
      if (i <= top(d) && termOf(d, i) === item.term) return;
      d.entries = [...d.entries.slice(0, i - d.offset - 1), item];
      io.dirty = true;
    });
    const match = m.prev + m.items.length;
    s.commit = Math.max(s.commit, Math.min(m.commit, match));
    post(s, io, from, { kind: "ack", round: m.round, match });
  },
  snap(s, io, from, m) {
    const d = s.disk;
    heardLeader(s, io, from);
    if (m.upTo > s.commit) {
      d.entries = m.upTo <= top(d) && termOf(d, m.upTo) === m.upToTerm ? d.entries.slice(m.upTo - d.offset) : [];
      d.offset = m.upTo;
      d.offsetTerm = m.upToTerm;
      d.image = m.image;
      restore(s);
      io.dirty = true;
    }
    post(s, io, from, { kind: "ack", round: m.round, match: m.upTo });
  },
  ack(s, io, from, m) {
    if (s.mode !== "lead") return;
    const pr = s.progress.get(from);
    pr.round = Math.max(pr.round, m.round);
    if (m.match <= pr.match) return;
    pr.match = m.match;
    pr.next = m.match + 1;
    maybeCommit(s, io);
    if (pr.next <= top(s.disk)) feed(s, io, from);
  },
  nack(s, io, from, m) {
    if (s.mode !== "lead") return;
    const pr = s.progress.get(from);
    if (m.prev !== pr.next - 1) return;
    pr.next = Math.max(pr.match + 1, m.retry);
    feed(s, io, from);
  },
  outdated() {},
};

({
  disk: { term: 0, vote: null, entries: [], offset: 0, offsetTerm: 0, image: { data: [], results: [] } },
  mode: "follow", boss: null, ticksLeft: 0, commit: 0, applied: 0, round: 0, termStart: 0,
  data: new Map(), results: new Map(), progress: new Map(), ballots: new Set(), clients: new Set(), queries: [],

  start(node) {
    if (node.saved) this.disk = node.saved;
    restore(this);
    step(this, node, (io) => rearm(this, io));
    node.setTimer("tick", TICK);
  },
  timer(node) {
    node.setTimer("tick", TICK);
    this.ticksLeft -= 1;
    if (this.ticksLeft <= 0) step(this, node, (io) => (this.mode === "lead" ? beat(this, io) : campaign(this, io)));
  },
  receive(node, from, m) {
    step(this, node, (io) => {
      if (m.term > this.disk.term) enterTerm(this, io, m.term, null, "follow");
      if (m.term === this.disk.term) HANDLERS[m.kind](this, io, from, m);
      else if (m.kind === "app" || m.kind === "snap" || m.kind === "vote") post(this, io, from, { kind: "outdated" });
    });
  },
  request(node, id, op) {
    if (this.mode !== "lead") return node.redirect(id, this.boss);
    step(this, node, (io) => {
      if (op.type === "get") {
        this.queries.push({ id, key: op.key, round: this.round + 1, index: Math.max(this.commit, this.termStart) });
      } else {
        this.clients.add(id);
        propose(this, io, id, op);
      }
      beat(this, io);
    });
  },
})
