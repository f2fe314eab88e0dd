// A Raft in the style of a course's lab: one class, the paper's names, and a dummy entry that stands for the snapshot.
const HEARTBEAT_MS = 50;
const SNAPSHOT_EVERY = 8;

class Server {
  currentTerm = 0;
  votedFor = null;
  log = [{ term: 0 }];
  lastIncludedIndex = 0;
  snapshot = { kv: {}, results: {} };

  state = "follower";
  leaderId = null;
  commitIndex = 0;
  lastApplied = 0;
  kv = {};
  results = {};

  votes = new Set();
  nextIndex = {};
  matchIndex = {};
  waiting = new Set();
  round = 0;
  ackedRound = {};
  pendingReads = [];

  start(node) {
    if (node.saved) Object.assign(this, node.saved);
    this.restoreSnapshot();
    this.resetElectionTimer(node);
  }

  persist(node) {
    const { currentTerm, votedFor, log, lastIncludedIndex, snapshot } = this;
    node.save({ currentTerm, votedFor, log, lastIncludedIndex, snapshot });
  }

  restoreSnapshot() {
    this.kv = { ...this.snapshot.kv };
    this.results = { ...this.snapshot.results };
    this.commitIndex = this.lastIncludedIndex;
    this.lastApplied = this.lastIncludedIndex;
  }

  lastLogIndex() {
    return this.lastIncludedIndex + this.log.length - 1;
  }

  entryAt(index) {
    return this.log[index - this.lastIncludedIndex];
  }

  isMajority(node, count) {
    return count > (node.peers.length + 1) / 2;
  }

  resetElectionTimer(node) {
    node.setTimer("election", 150 + Math.floor(node.random() * 150));
  }

  timer(node, name) {
    if (name === "election") this.startElection(node);
    else if (this.state === "leader") this.broadcast(node);
  }

  receive(node, from, msg) {
    if (msg.term > this.currentTerm) this.stepDown(node, msg.term);
    switch (msg.type) {
      case "RequestVote":
        return this.onRequestVote(node, from, msg);
      case "RequestVoteReply":
        return this.onRequestVoteReply(node, from, msg);
      case "AppendEntries":
        return this.onAppendEntries(node, from, msg);
      case "AppendEntriesReply":
        return this.onAppendEntriesReply(node, from, msg);
      case "InstallSnapshot":
        return this.onInstallSnapshot(node, from, msg);
      case "InstallSnapshotReply":
        return this.onInstallSnapshotReply(node, from, msg);
    }
  }

  stepDown(node, term) {
    if (this.state === "leader") this.resetElectionTimer(node);
    this.state = "follower";
    this.currentTerm = term;
    this.votedFor = null;
    this.leaderId = null;
    this.pendingReads = [];
    this.waiting.clear();
    this.persist(node);
  }

  startElection(node) {
    this.state = "candidate";
    this.currentTerm += 1;
    this.votedFor = node.id;
    this.leaderId = null;
    this.votes = new Set([node.id]);
    this.persist(node);
    this.resetElectionTimer(node);
    const lastLogIndex = this.lastLogIndex();
    const lastLogTerm = this.entryAt(lastLogIndex).term;
    for (const peer of node.peers) node.send(peer, { type: "RequestVote", term: this.currentTerm, lastLogIndex, lastLogTerm });
  }

  onRequestVote(node, from, args) {
    const myIndex = this.lastLogIndex();
    const myTerm = this.entryAt(myIndex).term;
    const upToDate = args.lastLogTerm > myTerm || (args.lastLogTerm === myTerm && args.lastLogIndex >= myIndex);
    const canVote = this.votedFor === null || this.votedFor === from;
    let voteGranted = false;
    if (args.term === this.currentTerm && canVote && upToDate) {
      voteGranted = true;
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
    for (const peer of node.peers) {
      this.nextIndex[peer] = this.lastLogIndex() + 1;
      this.matchIndex[peer] = 0;
      this.ackedRound[peer] = 0;
    }
    this.log.push({ term: this.currentTerm, id: null, op: null });
    this.persist(node);
    this.broadcast(node);
  }

  broadcast(node) {
    this.round += 1;
    for (const peer of node.peers) this.replicateTo(node, peer);
    node.setTimer("heartbeat", HEARTBEAT_MS);
  }

  replicateTo(node, peer) {
    const prevLogIndex = this.nextIndex[peer] - 1;
    if (prevLogIndex < this.lastIncludedIndex) {
      node.send(peer, {
        type: "InstallSnapshot",
        term: this.currentTerm,
        lastIncludedIndex: this.lastIncludedIndex,
        lastIncludedTerm: this.log[0].term,
        data: this.snapshot,
      });
      return;
    }
    node.send(peer, {
      type: "AppendEntries",
      term: this.currentTerm,
      prevLogIndex,
      prevLogTerm: this.entryAt(prevLogIndex).term,
      entries: this.log.slice(prevLogIndex + 1 - this.lastIncludedIndex),
      leaderCommit: this.commitIndex,
      round: this.round,
    });
  }

  followLeader(node, leader) {
    this.state = "follower";
    this.leaderId = leader;
    this.resetElectionTimer(node);
  }

  onAppendEntries(node, from, args) {
    const reply = { type: "AppendEntriesReply", term: this.currentTerm, success: false, round: 0, matchIndex: 0, conflictIndex: 0 };
    if (args.term < this.currentTerm) return node.send(from, reply);
    this.followLeader(node, from);
    reply.round = args.round;
    if (args.prevLogIndex < this.lastIncludedIndex) {
      reply.success = true;
      reply.matchIndex = this.lastIncludedIndex;
      return node.send(from, reply);
    }
    if (args.prevLogIndex > this.lastLogIndex()) {
      reply.conflictIndex = this.lastLogIndex() + 1;
      return node.send(from, reply);
    }
    const conflictTerm = this.entryAt(args.prevLogIndex).term;
    if (conflictTerm !== args.prevLogTerm) {
      let first = args.prevLogIndex;
      while (first > this.lastIncludedIndex + 1 && this.entryAt(first - 1).term === conflictTerm) first -= 1;
      reply.conflictIndex = first;
      return node.send(from, reply);
    }
    for (let i = 0; i < args.entries.length; i++) {
      const index = args.prevLogIndex + 1 + i;
      if (index > this.lastLogIndex() || this.entryAt(index).term !== args.entries[i].term) {
        this.log = this.log.slice(0, index - this.lastIncludedIndex).concat(args.entries.slice(i));
        this.persist(node);
        break;
      }
    }
    const lastNew = args.prevLogIndex + args.entries.length;
    this.commitIndex = Math.max(this.commitIndex, Math.min(args.leaderCommit, lastNew));
    this.applyCommitted(node);
    reply.success = true;
    reply.matchIndex = lastNew;
    node.send(from, reply);
  }

  onAppendEntriesReply(node, from, reply) {
    if (this.state !== "leader" || reply.term !== this.currentTerm) return;
    this.ackedRound[from] = Math.max(this.ackedRound[from], reply.round);
    if (reply.success) {
      this.matchIndex[from] = Math.max(this.matchIndex[from], reply.matchIndex);
      this.nextIndex[from] = this.matchIndex[from] + 1;
      this.advanceCommitIndex(node);
    } else if (reply.conflictIndex > this.matchIndex[from] && reply.conflictIndex < this.nextIndex[from]) {
      this.nextIndex[from] = reply.conflictIndex;
      this.replicateTo(node, from);
    }
    this.serveReads(node);
  }

  advanceCommitIndex(node) {
    for (let n = this.lastLogIndex(); n > this.commitIndex; n--) {
      const count = 1 + node.peers.filter((peer) => this.matchIndex[peer] >= n).length;
      if (this.isMajority(node, count) && this.entryAt(n).term === this.currentTerm) {
        this.commitIndex = n;
        break;
      }
    }
    this.applyCommitted(node);
  }

  onInstallSnapshot(node, from, args) {
    const reply = { type: "InstallSnapshotReply", term: this.currentTerm, matchIndex: 0 };
    if (args.term < this.currentTerm) return node.send(from, reply);
    this.followLeader(node, from);
    reply.matchIndex = args.lastIncludedIndex;
    if (args.lastIncludedIndex <= this.commitIndex) return node.send(from, reply);
    const hasEntry = args.lastIncludedIndex <= this.lastLogIndex() && this.entryAt(args.lastIncludedIndex).term === args.lastIncludedTerm;
    const rest = hasEntry ? this.log.slice(args.lastIncludedIndex - this.lastIncludedIndex + 1) : [];
    this.log = [{ term: args.lastIncludedTerm }, ...rest];
    this.lastIncludedIndex = args.lastIncludedIndex;
    this.snapshot = args.data;
    this.restoreSnapshot();
    this.persist(node);
    node.send(from, reply);
  }

  onInstallSnapshotReply(node, from, reply) {
    if (this.state !== "leader" || reply.term !== this.currentTerm) return;
    this.matchIndex[from] = Math.max(this.matchIndex[from], reply.matchIndex);
    this.nextIndex[from] = Math.max(this.nextIndex[from], this.matchIndex[from] + 1);
  }

  applyCommitted(node) {
    while (this.lastApplied < this.commitIndex) {
      this.lastApplied += 1;
      const { id, op } = this.entryAt(this.lastApplied);
      if (op === null) continue;
      if (!(id in this.results)) this.results[id] = this.execute(op);
      if (this.waiting.delete(id)) node.reply(id, this.results[id]);
    }
    if (this.lastApplied - this.lastIncludedIndex >= SNAPSHOT_EVERY) this.takeSnapshot(node);
  }

  execute(op) {
    const before = this.kv[op.key] ?? null;
    if (op.type === "delete") delete this.kv[op.key];
    else if (op.type === "set" || before === op.from) this.kv[op.key] = op.value;
    return before;
  }

  takeSnapshot(node) {
    const index = this.lastApplied;
    this.log = [{ term: this.entryAt(index).term }, ...this.log.slice(index - this.lastIncludedIndex + 1)];
    this.lastIncludedIndex = index;
    this.snapshot = { kv: { ...this.kv }, results: { ...this.results } };
    this.persist(node);
  }

  request(node, id, op) {
    if (this.state !== "leader") return node.redirect(id, this.leaderId);
    if (op.type === "get") {
      this.pendingReads.push({ id, key: op.key, round: this.round + 1 });
    } else {
      this.log.push({ term: this.currentTerm, id, op });
      this.waiting.add(id);
      this.persist(node);
    }
    this.broadcast(node);
  }

  // Committed entries are applied at once, so the state machine has always reached the read index.
  serveReads(node) {
    if (this.entryAt(this.commitIndex).term !== this.currentTerm) return;
    while (this.pendingReads.length > 0) {
      const read = this.pendingReads[0];
      const acks = 1 + node.peers.filter((peer) => this.ackedRound[peer] >= read.round).length;
      if (!this.isMajority(node, acks)) break;
      this.pendingReads.shift();
      node.reply(read.id, this.kv[read.key] ?? null);
    }
  }
}
