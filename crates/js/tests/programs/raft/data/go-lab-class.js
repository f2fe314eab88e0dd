// Style: a class ported from a Go lab, with args and replies, a sentinel entry for the snapshot, and one method for each RPC.
class Server {
  role = "follower"; currentTerm = 0; votedFor = null; leaderId = null;
  log = [{ index: 0, term: 0 }]; snapshot = { kv: {}, done: {} };
  commitIndex = 0; lastApplied = 0; kv = {}; done = {};
  votes = []; nextIndex = {}; matchIndex = {}; waiting = {};
  seq = 0; ackedSeq = {}; reads = [];

  start(node) {
    const s = node.saved;
    if (s) {
      this.currentTerm = s.currentTerm;
      this.votedFor = s.votedFor;
      this.log = s.log;
      this.snapshot = s.snapshot;
      this.loadSnapshot();
    }
    this.resetElection(node);
  }
  persist(node) { node.save({ currentTerm: this.currentTerm, votedFor: this.votedFor, log: this.log, snapshot: this.snapshot }); }
  loadSnapshot() {
    this.kv = { ...this.snapshot.kv };
    this.done = { ...this.snapshot.done };
    this.commitIndex = this.base();
    this.lastApplied = this.base();
  }
  base() { return this.log[0].index; }
  last() { return this.log[this.log.length - 1]; }
  at(index) { return this.log[index - this.base()]; }
  majority(node) { return Math.floor((node.peers.length + 1) / 2) + 1; }
  resetElection(node) { node.setTimer("election", 150 + Math.floor(node.random() * 150)); }

  timer(node, name) {
    if (name === "election" && this.role !== "leader") this.startElection(node);
    if (name === "heartbeat" && this.role === "leader") this.broadcast(node);
  }
  receive(node, from, m) {
    if (m.term > this.currentTerm) this.stepDown(node, m.term);
    if (m.type === "VoteArgs") this.requestVote(node, from, m);
    else if (m.type === "VoteReply") this.voteReply(node, from, m);
    else if (m.type === "AppendArgs") this.appendEntries(node, from, m);
    else if (m.type === "SnapshotArgs") this.installSnapshot(node, from, m);
    else if (m.type === "AppendReply") this.appendReply(node, from, m);
  }
  stepDown(node, term) {
    if (this.role === "leader") this.resetElection(node);
    this.role = "follower";
    this.currentTerm = term;
    this.votedFor = null;
    this.leaderId = null;
    this.reads = [];
    this.waiting = {};
    this.persist(node);
  }
  startElection(node) {
    this.role = "candidate";
    this.currentTerm++;
    this.votedFor = node.id;
    this.votes = [node.id];
    this.leaderId = null;
    this.persist(node);
    this.resetElection(node);
    for (const p of node.peers) node.send(p, { type: "VoteArgs", term: this.currentTerm, lastIndex: this.last().index, lastTerm: this.last().term });
  }
  requestVote(node, from, args) {
    const mine = this.last();
    const upToDate = args.lastTerm > mine.term || (args.lastTerm === mine.term && args.lastIndex >= mine.index);
    const granted = args.term === this.currentTerm && upToDate && (this.votedFor === null || this.votedFor === from);
    if (granted) {
      this.votedFor = from;
      this.persist(node);
      this.resetElection(node);
    }
    node.send(from, { type: "VoteReply", term: this.currentTerm, granted });
  }
  voteReply(node, from, reply) {
    if (this.role !== "candidate" || reply.term !== this.currentTerm || !reply.granted) return;
    if (!this.votes.includes(from)) this.votes.push(from);
    if (this.votes.length < this.majority(node)) return;
    this.role = "leader";
    this.leaderId = node.id;
    for (const p of node.peers) {
      this.nextIndex[p] = this.last().index + 1;
      this.matchIndex[p] = 0;
      this.ackedSeq[p] = 0;
    }
    this.log.push({ index: this.last().index + 1, term: this.currentTerm, id: null, op: null });
    this.persist(node);
    this.broadcast(node);
  }
  broadcast(node) {
    this.seq++;
    for (const p of node.peers) this.replicate(node, p);
    node.setTimer("heartbeat", 50);
  }
  replicate(node, p) {
    const prevIndex = this.nextIndex[p] - 1;
    const head = { term: this.currentTerm, seq: this.seq };
    if (prevIndex < this.base()) {
      node.send(p, { type: "SnapshotArgs", ...head, index: this.base(), lastTerm: this.log[0].term, data: this.snapshot });
      return;
    }
    const entries = this.log.slice(prevIndex + 1 - this.base());
    node.send(p, { type: "AppendArgs", ...head, prevIndex, prevTerm: this.at(prevIndex).term, entries, commit: this.commitIndex });
  }
  answer(node, to, args, success, index) {
    node.send(to, { type: "AppendReply", term: this.currentTerm, argsTerm: args.term, seq: args.seq, success, index });
  }
  follow(node, leader) {
    this.role = "follower";
    this.leaderId = leader;
    this.resetElection(node);
  }
  appendEntries(node, from, args) {
    if (args.term < this.currentTerm) return this.answer(node, from, args, false, 0);
    this.follow(node, from);
    if (args.prevIndex < this.base()) return this.answer(node, from, args, true, this.base());
    if (args.prevIndex > this.last().index) return this.answer(node, from, args, false, this.last().index + 1);
    if (this.at(args.prevIndex).term !== args.prevTerm) {
      let first = args.prevIndex;
      while (first > this.base() + 1 && this.at(first - 1).term === this.at(args.prevIndex).term) first--;
      return this.answer(node, from, args, false, first);
    }
    for (const e of args.entries) {
      if (e.index <= this.last().index && this.at(e.index).term !== e.term) this.log = this.log.slice(0, e.index - this.base());
      if (e.index > this.last().index) this.log.push(e);
    }
    if (args.entries.length > 0) this.persist(node);
    const lastNew = args.prevIndex + args.entries.length;
    this.commitIndex = Math.max(this.commitIndex, Math.min(args.commit, lastNew));
    this.apply(node);
    this.answer(node, from, args, true, lastNew);
  }
  installSnapshot(node, from, args) {
    if (args.term < this.currentTerm) return this.answer(node, from, args, false, 0);
    this.follow(node, from);
    if (args.index <= this.commitIndex) return this.answer(node, from, args, true, args.index);
    const agrees = args.index <= this.last().index && this.at(args.index).term === args.lastTerm;
    const tail = agrees ? this.log.slice(args.index - this.base() + 1) : [];
    this.log = [{ index: args.index, term: args.lastTerm }, ...tail];
    this.snapshot = args.data;
    this.loadSnapshot();
    this.persist(node);
    this.answer(node, from, args, true, args.index);
  }
  appendReply(node, from, reply) {
    if (this.role !== "leader" || reply.argsTerm !== this.currentTerm) return;
    this.ackedSeq[from] = Math.max(this.ackedSeq[from], reply.seq);
    if (reply.success) {
      this.matchIndex[from] = Math.max(this.matchIndex[from], reply.index);
      this.nextIndex[from] = this.matchIndex[from] + 1;
      this.advanceCommit(node);
    } else if (reply.index < this.nextIndex[from] && reply.index > this.matchIndex[from]) {
      this.nextIndex[from] = reply.index;
      this.replicate(node, from);
    }
    this.serveReads(node);
  }
  advanceCommit(node) {
    for (let n = this.last().index; n > this.commitIndex; n--) {
      const count = 1 + node.peers.filter((p) => this.matchIndex[p] >= n).length;
      if (count >= this.majority(node) && this.at(n).term === this.currentTerm) this.commitIndex = n;
    }
    this.apply(node);
  }
  apply(node) {
    while (this.lastApplied < this.commitIndex) {
      this.lastApplied++;
      const { id, op } = this.at(this.lastApplied);
      if (op === null) continue;
      if (!(id in this.done)) this.done[id] = this.execute(op);
      if (this.waiting[id]) node.reply(id, this.done[id]);
      delete this.waiting[id];
    }
    if (this.lastApplied - this.base() >= 12) this.compact(node);
  }
  execute(op) {
    const before = this.kv[op.key] ?? null;
    if (op.type === "set" || (op.type === "cas" && before === op.from)) this.kv[op.key] = op.value;
    if (op.type === "delete") delete this.kv[op.key];
    return before;
  }
  compact(node) {
    const sentinel = { index: this.lastApplied, term: this.at(this.lastApplied).term };
    this.log = [sentinel, ...this.log.slice(this.lastApplied - this.base() + 1)];
    this.snapshot = { kv: { ...this.kv }, done: { ...this.done } };
    this.persist(node);
  }
  request(node, id, op) {
    if (this.role !== "leader") return node.redirect(id, this.leaderId);
    if (op.type === "get") {
      this.reads.push({ id, key: op.key, seq: this.seq + 1 });
    } else {
      if (id in this.done) return node.reply(id, this.done[id]);
      this.log.push({ index: this.last().index + 1, term: this.currentTerm, id, op });
      this.waiting[id] = true;
      this.persist(node);
    }
    this.broadcast(node);
  }
  serveReads(node) {
    if (this.at(this.commitIndex).term !== this.currentTerm) return;
    while (this.reads.length > 0) {
      const read = this.reads[0];
      if (1 + node.peers.filter((p) => this.ackedSeq[p] >= read.seq).length < this.majority(node)) return;
      node.reply(read.id, this.kv[read.key] ?? null);
      this.reads.shift();
    }
  }
}
