// Style: one class that follows Figure 2, with a method per RPC, explicit persist() calls and a sentinel entry for the snapshot.
const HEARTBEAT_MS = 50;
const MAX_BATCH = 4;
const SNAPSHOT_EVERY = 12;

class Server {
  // Persistent. log[0] stands for the last entry that the snapshot includes.
  currentTerm = 0;
  votedFor = null;
  log = [{ index: 0, term: 0 }];
  snapshot = { store: new Map(), results: new Map() };

  // Volatile.
  state = "follower";
  leaderId = null;
  commitIndex = 0;
  lastApplied = 0;
  store = new Map();
  results = new Map(); // request id -> the value before its write
  votes = new Set();

  // Only for leaders.
  nextIndex = {};
  matchIndex = {};
  noopIndex = 0;
  round = 0; // raised for each read, and echoed by the followers
  ackedRound = {};
  pendingReads = [];
  pendingWrites = new Set();

  start(node) {
    if (node.saved) Object.assign(this, node.saved);
    this.loadSnapshot();
    this.resetElectionTimer(node);
  }

  timer(node, name) {
    if (name === "election") this.startElection(node);
    else this.broadcast(node);
  }

  receive(node, from, msg) {
    if (msg.term > this.currentTerm) this.stepDown(node, msg.term);
    switch (msg.type) {
      case "RequestVote": return this.onRequestVote(node, from, msg);
      case "RequestVoteReply": return this.onRequestVoteReply(node, from, msg);
      case "AppendEntries": return this.onAppendEntries(node, from, msg);
      case "AppendEntriesReply": return this.onAppendEntriesReply(node, from, msg);
      case "InstallSnapshot": return this.onInstallSnapshot(node, from, msg);
      case "InstallSnapshotReply": return this.onInstallSnapshotReply(node, from, msg);
    }
  }

  request(node, id, op) {
    if (this.state !== "leader") return node.redirect(id, this.leaderId);
    if (op.type === "get") {
      const readIndex = Math.max(this.commitIndex, this.noopIndex);
      this.round += 1;
      this.pendingReads.push({ id, key: op.key, readIndex, round: this.round });
    } else {
      if (this.results.has(id)) return node.reply(id, this.results.get(id));
      this.pendingWrites.add(id);
      this.log.push({ index: this.last().index + 1, term: this.currentTerm, id, op });
      this.persist(node);
    }
    this.broadcast(node);
  }

  // ---- Helpers ----
  base() { return this.log[0].index; }
  last() { return this.log[this.log.length - 1]; }
  entry(index) { return this.log[index - this.base()]; }
  isMajority(node, count) { return count * 2 > node.peers.length + 1; }
  resetElectionTimer(node) { node.setTimer("election", 150 + Math.floor(node.random() * 150)); }

  persist(node) {
    node.save({ currentTerm: this.currentTerm, votedFor: this.votedFor, log: this.log, snapshot: this.snapshot });
  }

  stepDown(node, term) {
    if (this.state === "leader") {
      node.stopTimer("heartbeat");
      this.resetElectionTimer(node);
    }
    this.state = "follower";
    this.currentTerm = term;
    this.votedFor = null;
    this.leaderId = null;
    this.pendingReads = [];
    this.pendingWrites.clear();
    this.persist(node);
  }

  follow(node, leader) {
    this.state = "follower";
    this.leaderId = leader;
    this.resetElectionTimer(node);
  }

  // ---- Elections ----
  startElection(node) {
    this.state = "candidate";
    this.currentTerm += 1;
    this.votedFor = node.id;
    this.leaderId = null;
    this.votes = new Set([node.id]);
    this.persist(node);
    this.resetElectionTimer(node);
    const args = { type: "RequestVote", term: this.currentTerm, lastLogIndex: this.last().index, lastLogTerm: this.last().term };
    for (const peer of node.peers) node.send(peer, args);
  }

  onRequestVote(node, from, args) {
    const mine = this.last();
    const upToDate = args.lastLogTerm > mine.term || (args.lastLogTerm === mine.term && args.lastLogIndex >= mine.index);
    const canVote = this.votedFor === null || this.votedFor === from;
    const voteGranted = args.term === this.currentTerm && canVote && upToDate;
    if (voteGranted) {
      this.votedFor = from;
      this.persist(node);
      this.resetElectionTimer(node);
    }
    node.send(from, { type: "RequestVoteReply", term: this.currentTerm, voteGranted });
  }

  onRequestVoteReply(node, from, reply) {
    if (this.state !== "candidate" || reply.term !== this.currentTerm) return;
    if (reply.voteGranted) this.votes.add(from);
    if (this.isMajority(node, this.votes.size)) this.becomeLeader(node);
  }

  becomeLeader(node) {
    this.state = "leader";
    this.leaderId = node.id;
    node.stopTimer("election");
    this.noopIndex = this.last().index + 1;
    for (const peer of node.peers) {
      this.nextIndex[peer] = this.noopIndex;
      this.matchIndex[peer] = 0;
      this.ackedRound[peer] = 0;
    }
    this.log.push({ index: this.noopIndex, term: this.currentTerm, id: null, op: null });
    this.persist(node);
    this.broadcast(node);
  }

  // ---- Replication ----
  broadcast(node) {
    for (const peer of node.peers) this.replicate(node, peer);
    node.setTimer("heartbeat", HEARTBEAT_MS);
  }

  replicate(node, peer) {
    const term = this.currentTerm;
    if (this.nextIndex[peer] <= this.base()) {
      node.send(peer, { type: "InstallSnapshot", term, lastIncludedIndex: this.base(), lastIncludedTerm: this.log[0].term, data: this.snapshot });
      return;
    }
    const prev = this.entry(this.nextIndex[peer] - 1);
    const first = this.nextIndex[peer] - this.base();
    node.send(peer, {
      type: "AppendEntries", term, prevLogIndex: prev.index, prevLogTerm: prev.term,
      entries: this.log.slice(first, first + MAX_BATCH), leaderCommit: this.commitIndex, round: this.round,
    });
  }

  onAppendEntries(node, from, args) {
    const reply = { type: "AppendEntriesReply", term: this.currentTerm, success: false, index: 0, round: 0 };
    if (args.term < this.currentTerm) return node.send(from, reply);
    this.follow(node, from);
    reply.round = args.round;
    if (args.prevLogIndex > this.last().index) return node.send(from, { ...reply, index: this.last().index + 1 });
    if (args.prevLogIndex > this.base() && this.entry(args.prevLogIndex).term !== args.prevLogTerm) {
      const conflictTerm = this.entry(args.prevLogIndex).term;
      return node.send(from, { ...reply, index: this.log.slice(1).find((e) => e.term === conflictTerm).index });
    }
    const fresh = args.entries.filter((e) => e.index > this.base());
    const firstNew = fresh.findIndex((e) => e.index > this.last().index || this.entry(e.index).term !== e.term);
    if (firstNew >= 0) {
      this.log = this.log.slice(0, fresh[firstNew].index - this.base()).concat(fresh.slice(firstNew));
      this.persist(node);
    }
    const lastNew = args.prevLogIndex + args.entries.length;
    this.commitIndex = Math.max(this.commitIndex, Math.min(args.leaderCommit, lastNew));
    this.applyCommitted(node);
    node.send(from, { ...reply, success: true, index: lastNew });
  }

  onAppendEntriesReply(node, from, reply) {
    if (this.state !== "leader" || reply.term !== this.currentTerm) return;
    this.ackedRound[from] = Math.max(this.ackedRound[from], reply.round);
    if (reply.success) {
      this.recordMatch(node, from, reply.index);
    } else if (reply.index > this.matchIndex[from] && reply.index < this.nextIndex[from]) {
      this.nextIndex[from] = reply.index;
      this.replicate(node, from);
    }
    this.serveReads(node);
  }

  recordMatch(node, peer, index) {
    if (index <= this.matchIndex[peer]) return;
    this.matchIndex[peer] = index;
    this.nextIndex[peer] = index + 1;
    for (let n = this.last().index; n > this.commitIndex; n--) {
      const copies = 1 + node.peers.filter((p) => this.matchIndex[p] >= n).length;
      if (this.isMajority(node, copies) && this.entry(n).term === this.currentTerm) this.commitIndex = n;
    }
    this.applyCommitted(node);
    if (index < this.last().index) this.replicate(node, peer);
  }

  // ---- Snapshots ----
  takeSnapshot(node) {
    const { index, term } = this.entry(this.lastApplied);
    this.log = [{ index, term }, ...this.log.slice(index - this.base() + 1)];
    this.snapshot = { store: new Map(this.store), results: new Map(this.results) };
    this.persist(node);
  }

  loadSnapshot() {
    this.store = new Map(this.snapshot.store);
    this.results = new Map(this.snapshot.results);
    this.commitIndex = this.base();
    this.lastApplied = this.base();
  }

  onInstallSnapshot(node, from, args) {
    if (args.term < this.currentTerm) return node.send(from, { type: "InstallSnapshotReply", term: this.currentTerm, index: 0 });
    this.follow(node, from);
    const index = args.lastIncludedIndex;
    if (index > this.commitIndex) {
      const agrees = index <= this.last().index && this.entry(index).term === args.lastIncludedTerm;
      const rest = agrees ? this.log.slice(index - this.base() + 1) : [];
      this.log = [{ index, term: args.lastIncludedTerm }, ...rest];
      this.snapshot = args.data;
      this.loadSnapshot();
      this.persist(node);
    }
    node.send(from, { type: "InstallSnapshotReply", term: this.currentTerm, index });
  }

  onInstallSnapshotReply(node, from, reply) {
    if (this.state !== "leader" || reply.term !== this.currentTerm) return;
    this.recordMatch(node, from, reply.index);
  }

  // ---- The key-value store ----
  applyCommitted(node) {
    while (this.lastApplied < this.commitIndex) {
      this.lastApplied += 1;
      const { id, op } = this.entry(this.lastApplied);
      if (op === null) continue;
      if (!this.results.has(id)) this.results.set(id, this.execute(op));
      if (this.pendingWrites.delete(id)) node.reply(id, this.results.get(id));
    }
    if (this.lastApplied - this.base() >= SNAPSHOT_EVERY) this.takeSnapshot(node);
  }

  execute({ type, key, value, from }) {
    const before = this.store.get(key) ?? null;
    if (type === "delete") this.store.delete(key);
    else if (type === "set" || before === from) this.store.set(key, value);
    return before;
  }

  serveReads(node) {
    while (this.pendingReads.length > 0) {
      const read = this.pendingReads[0];
      const confirmations = 1 + node.peers.filter((p) => this.ackedRound[p] >= read.round).length;
      if (!this.isMajority(node, confirmations) || this.lastApplied < read.readIndex) return;
      node.reply(read.id, this.store.get(read.key) ?? null);
      this.pendingReads.shift();
    }
  }
}
