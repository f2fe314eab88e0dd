// Style: like etcd. One class, one ticking clock, a progress record per peer, and an outbox that is flushed after the changes are saved.
const TICK_MS = 25;
const HEARTBEAT_TICKS = 2;
const ELECTION_TICKS = 7;
const MAX_BATCH = 8;
const COMPACT_AFTER = 12;

class Server {
  term = 0;
  vote = null;
  entries = [{ index: 0, term: 0 }]; // the first item stands for the snapshot
  image = { kv: {}, done: {} };
  role = "follower";
  lead = null;
  committed = 0;
  applied = 0;
  kv = {};
  done = {};
  elapsed = 0;
  deadline = ELECTION_TICKS;
  ballots = {};
  progress = {};
  proposals = {};
  round = 0;
  reads = [];
  outbox = [];
  dirty = false;

  start(node) {
    if (node.saved) {
      this.term = node.saved.term;
      this.vote = node.saved.vote;
      this.entries = node.saved.entries;
      this.image = node.saved.image;
      this.loadImage();
    }
    this.resetClock(node);
    node.setTimer("tick", 1 + Math.floor(node.random() * TICK_MS));
  }

  timer(node) {
    node.setTimer("tick", TICK_MS);
    this.elapsed++;
    if (this.role === "leader") {
      if (this.elapsed >= HEARTBEAT_TICKS) this.broadcast(node);
    } else if (this.elapsed >= this.deadline) {
      this.campaign(node);
    }
    this.flush(node);
  }

  receive(node, from, m) {
    if (m.term > this.term) this.becomeFollower(m.term);
    if (m.term < this.term) {
      if (m.kind === "app" || m.kind === "snap") this.post(from, { kind: "outdated" });
    } else if (m.kind === "vote") {
      this.onVote(node, from, m);
    } else if (m.kind === "voteResp") {
      this.onVoteResp(node, from, m);
    } else if (m.kind === "app" || m.kind === "snap") {
      this.role = "follower";
      this.lead = from;
      this.resetClock(node);
      if (m.kind === "app") this.onAppend(from, m);
      else this.onSnapshot(from, m);
    } else if (m.kind === "appResp" && this.role === "leader") {
      this.onAppendResp(node, from, m);
    }
    this.flush(node);
  }

  request(node, id, op) {
    if (this.role !== "leader") return node.redirect(id, this.lead);
    if (op.type === "get") {
      this.round++;
      this.reads.push({ id, key: op.key, round: this.round, index: null });
    } else {
      this.proposals[id] = true;
      this.append({ id, op });
    }
    this.broadcast(node);
    this.flush(node);
  }

  first() { return this.entries[0].index; }
  last() { return this.entries[this.entries.length - 1]; }
  at(index) { return this.entries[index - this.first()]; }
  quorum(node) { return Math.floor((node.peers.length + 1) / 2) + 1; }
  post(to, m) { this.outbox.push({ to, m: { ...m, term: this.term } }); }

  append(fields) {
    this.entries.push({ index: this.last().index + 1, term: this.term, ...fields });
    this.dirty = true;
  }

  resetClock(node) {
    this.elapsed = 0;
    this.deadline = ELECTION_TICKS + Math.floor(node.random() * ELECTION_TICKS);
  }

  loadImage() {
    this.kv = { ...this.image.kv };
    this.done = { ...this.image.done };
    this.committed = this.first();
    this.applied = this.first();
  }

  becomeFollower(term) {
    this.term = term;
    this.vote = null;
    this.role = "follower";
    this.lead = null;
    this.reads = [];
    this.proposals = {};
    this.dirty = true;
  }

  campaign(node) {
    this.term++;
    this.vote = node.id;
    this.role = "candidate";
    this.lead = null;
    this.ballots = { [node.id]: true };
    this.dirty = true;
    this.resetClock(node);
    for (const peer of node.peers) this.post(peer, { kind: "vote", index: this.last().index, logTerm: this.last().term });
  }

  onVote(node, from, m) {
    const free = this.vote === null || this.vote === from;
    const upToDate = m.logTerm > this.last().term || (m.logTerm === this.last().term && m.index >= this.last().index);
    if (free && upToDate) {
      this.vote = from;
      this.dirty = true;
      this.resetClock(node);
    }
    this.post(from, { kind: "voteResp", granted: free && upToDate });
  }

  onVoteResp(node, from, m) {
    if (this.role !== "candidate") return;
    this.ballots[from] = m.granted;
    const yes = Object.values(this.ballots).filter((granted) => granted).length;
    if (yes < this.quorum(node)) return;
    this.role = "leader";
    this.lead = node.id;
    for (const peer of node.peers) this.progress[peer] = { match: 0, next: this.last().index + 1, round: 0 };
    this.append({ id: null, op: null });
    this.broadcast(node);
  }

  broadcast(node) {
    this.elapsed = 0;
    for (const peer of node.peers) this.replicate(peer);
  }

  replicate(peer) {
    const prev = this.progress[peer].next - 1;
    if (prev < this.first()) {
      this.post(peer, { kind: "snap", index: this.first(), logTerm: this.entries[0].term, image: this.image, round: this.round });
      return;
    }
    const start = prev + 1 - this.first();
    const batch = this.entries.slice(start, start + MAX_BATCH);
    this.post(peer, { kind: "app", index: prev, logTerm: this.at(prev).term, batch, commit: this.committed, round: this.round });
  }

  onAppend(from, m) {
    if (m.index < this.committed) {
      this.post(from, { kind: "appResp", ok: true, index: this.committed, round: m.round });
      return;
    }
    if (m.index > this.last().index || this.at(m.index).term !== m.logTerm) {
      this.post(from, { kind: "appResp", ok: false, index: m.index, hint: this.last().index, round: m.round });
      return;
    }
    for (const entry of m.batch) {
      const mine = this.at(entry.index);
      if (mine && mine.term === entry.term) continue;
      if (mine) this.entries = this.entries.slice(0, entry.index - this.first());
      this.entries.push(entry);
      this.dirty = true;
    }
    const lastNew = m.index + m.batch.length;
    this.committed = Math.max(this.committed, Math.min(m.commit, lastNew));
    this.post(from, { kind: "appResp", ok: true, index: lastNew, round: m.round });
  }

  onSnapshot(from, m) {
    if (m.index > this.committed) {
      const mine = this.at(m.index);
      const rest = mine && mine.term === m.logTerm ? this.entries.slice(m.index + 1 - this.first()) : [];
      this.entries = [{ index: m.index, term: m.logTerm }, ...rest];
      this.image = m.image;
      this.loadImage();
      this.dirty = true;
    }
    this.post(from, { kind: "appResp", ok: true, index: m.index, round: m.round });
  }

  onAppendResp(node, from, m) {
    const pr = this.progress[from];
    pr.round = Math.max(pr.round, m.round);
    if (!m.ok) {
      if (m.index !== pr.next - 1) return;
      pr.next = Math.max(pr.match + 1, Math.min(m.index, m.hint + 1));
      this.replicate(from);
    } else if (m.index > pr.match) {
      pr.match = m.index;
      pr.next = m.index + 1;
      this.maybeCommit(node);
      if (pr.next <= this.last().index) this.replicate(from);
    }
  }

  maybeCommit(node) {
    const matches = [this.last().index, ...node.peers.map((peer) => this.progress[peer].match)];
    matches.sort((a, b) => b - a);
    const index = matches[this.quorum(node) - 1];
    if (index > this.committed && this.at(index).term === this.term) this.committed = index;
  }

  execute({ id, op }) {
    if (id in this.done) return this.done[id];
    const before = this.kv[op.key] ?? null;
    if (op.type === "set" || (op.type === "cas" && before === op.from)) this.kv[op.key] = op.value;
    if (op.type === "delete") delete this.kv[op.key];
    this.done[id] = before;
    return before;
  }

  applyCommitted(answers) {
    while (this.applied < this.committed) {
      this.applied++;
      const entry = this.at(this.applied);
      if (!entry.op) continue;
      const result = this.execute(entry);
      if (this.proposals[entry.id]) answers.push([entry.id, result]);
      delete this.proposals[entry.id];
    }
  }

  serveReads(node, answers) {
    if (this.role !== "leader" || this.at(this.committed).term !== this.term) return;
    const waiting = [];
    for (const read of this.reads) {
      if (read.index === null) read.index = this.committed;
      const acks = 1 + node.peers.filter((peer) => this.progress[peer].round >= read.round).length;
      if (acks >= this.quorum(node) && this.applied >= read.index) answers.push([read.id, this.kv[read.key] ?? null]);
      else waiting.push(read);
    }
    this.reads = waiting;
  }

  compact() {
    if (this.applied - this.first() < COMPACT_AFTER) return;
    const marker = { index: this.applied, term: this.at(this.applied).term };
    this.entries = [marker, ...this.entries.slice(this.applied + 1 - this.first())];
    this.image = { kv: { ...this.kv }, done: { ...this.done } };
    this.dirty = true;
  }

  flush(node) {
    const answers = [];
    this.applyCommitted(answers);
    this.serveReads(node, answers);
    this.compact();
    if (this.dirty) node.save({ term: this.term, vote: this.vote, entries: this.entries, image: this.image });
    this.dirty = false;
    for (const { to, m } of this.outbox) node.send(to, m);
    this.outbox = [];
    for (const [id, result] of answers) node.reply(id, result);
  }
}
