// Style: one class that follows Figure 2, with a method per RPC, two timers, persist() calls, and log[0] standing for the snapshot.
const HEARTBEAT_MS = 50;
const SNAPSHOT_EVERY = 12;

class Server {
  // Persistent state.
  currentTerm = 0;
  votedFor = null;
  log = [{ index: 0, term: 0, command: null }];
  snapshot = { data: [], results: [] };

  // Volatile state.
  role = "follower";
  leaderId = null;
  commitIndex = 0;
  lastApplied = 0;
  data = new Map();
  results = new Map(); // request id -> answer, for every applied write

  // Candidates and leaders.
  votes = new Set();
  nextIndex = {};
  matchIndex = {};
  round = 0; // numbers the broadcasts; followers echo it
  ackedRound = {};
  pendingReads = [];
  pendingWrites = new Set();

  start(node) {
    if (node.saved) Object.assign(this, node.saved);
    this.data = new Map(this.snapshot.data);
    this.results = new Map(this.snapshot.results);
    this.commitIndex = this.lastApplied = this.log[0].index;
    this.resetElectionTimer(node);
  }

  persist(node) {
    node.save({ currentTerm: this.currentTerm, votedFor: this.votedFor, log: this.log, snapshot: this.snapshot });
  }

  entryAt(index) {
    return this.log[index - this.log[0].index];
  }

  lastEntry() {
    return this.log[this.log.length - 1];
  }

  isMajority(node, count) {
    return count * 2 > node.peers.length + 1;
  }

  resetElectionTimer(node) {
    node.setTimer("election", 150 + Math.floor(node.random() * 150));
  }

  timer(node, name) {
    if (name === "election") this.startElection(node);
    else if (this.role === "leader") this.broadcast(node);
  }

  receive(node, from, msg) {
    if (msg.term > this.currentTerm) this.becomeFollower(node, msg.term, null);
    if (msg.type === "RequestVote") this.onRequestVote(node, from, msg);
    else if (msg.type === "RequestVoteReply") this.onRequestVoteReply(node, from, msg);
    else if (msg.type === "AppendEntries") this.onAppendEntries(node, from, msg);
    else if (msg.type === "InstallSnapshot") this.onInstallSnapshot(node, from, msg);
    else if (msg.type === "AppendReply") this.onAppendReply(node, from, msg);
  }

  becomeFollower(node, term, leaderId) {
    if (this.role === "leader" || leaderId !== null) this.resetElectionTimer(node);
    this.role = "follower";
    this.leaderId = leaderId;
    this.pendingReads = [];
    this.pendingWrites.clear();
    if (term > this.currentTerm) {
      this.currentTerm = term;
      this.votedFor = null;
      this.persist(node);
    }
  }

  startElection(node) {
    this.role = "candidate";
    this.leaderId = null;
    this.currentTerm++;
    this.votedFor = node.id;
    this.votes = new Set([node.id]);
    this.persist(node);
    this.resetElectionTimer(node);
    const last = this.lastEntry();
    for (const peer of node.peers) {
      node.send(peer, { type: "RequestVote", term: this.currentTerm, lastLogIndex: last.index, lastLogTerm: last.term });
    }
    if (this.isMajority(node, this.votes.size)) this.becomeLeader(node);
  }

  onRequestVote(node, from, msg) {
    const last = this.lastEntry();
    const upToDate = msg.lastLogTerm > last.term || (msg.lastLogTerm === last.term && msg.lastLogIndex >= last.index);
    const voteGranted = msg.term === this.currentTerm && (this.votedFor === null || this.votedFor === from) && upToDate;
    if (voteGranted) {
      this.votedFor = from;
      this.persist(node);
      this.resetElectionTimer(node);
    }
    node.send(from, { type: "RequestVoteReply", term: this.currentTerm, voteGranted });
  }

  onRequestVoteReply(node, from, msg) {
    if (this.role !== "candidate" || msg.term !== this.currentTerm || !msg.voteGranted) return;
    this.votes.add(from);
    if (this.isMajority(node, this.votes.size)) this.becomeLeader(node);
  }

  becomeLeader(node) {
    this.role = "leader";
    this.leaderId = node.id;
    node.stopTimer("election");
    for (const peer of node.peers) {
      this.nextIndex[peer] = this.lastEntry().index + 1;
      this.matchIndex[peer] = 0;
      this.ackedRound[peer] = 0;
    }
    this.propose(node, null); // a no-op, to learn what is committed
  }

  propose(node, command) {
    this.log.push({ index: this.lastEntry().index + 1, term: this.currentTerm, command });
    this.persist(node);
    this.broadcast(node);
    this.advanceCommitIndex(node);
  }

  broadcast(node) {
    this.round++;
    for (const peer of node.peers) this.replicateTo(node, peer);
    node.setTimer("heartbeat", HEARTBEAT_MS);
  }

  replicateTo(node, peer) {
    const header = { term: this.currentTerm, round: this.round };
    const base = this.log[0];
    if (this.nextIndex[peer] <= base.index) {
      node.send(peer, { type: "InstallSnapshot", ...header, lastIncludedIndex: base.index, lastIncludedTerm: base.term, snapshot: this.snapshot });
      return;
    }
    const prev = this.entryAt(this.nextIndex[peer] - 1);
    const entries = this.log.slice(this.nextIndex[peer] - base.index);
    node.send(peer, { type: "AppendEntries", ...header, prevLogIndex: prev.index, prevLogTerm: prev.term, entries, leaderCommit: this.commitIndex });
  }

  // `index` is the last matching index after a success, and the index to try next after a failure.
  answerLeader(node, leader, msg, success, index) {
    node.send(leader, { type: "AppendReply", term: this.currentTerm, requestTerm: msg.term, round: msg.round, success, index });
  }

  onAppendEntries(node, from, msg) {
    if (msg.term < this.currentTerm) return this.answerLeader(node, from, msg, false, 0);
    this.becomeFollower(node, msg.term, from);
    const base = this.log[0].index;
    if (msg.prevLogIndex < base) return this.answerLeader(node, from, msg, true, base);
    const prev = this.entryAt(msg.prevLogIndex);
    if (!prev) return this.answerLeader(node, from, msg, false, this.lastEntry().index + 1);
    if (prev.term !== msg.prevLogTerm) {
      const firstOfTerm = this.log.find((entry) => entry.index > base && entry.term === prev.term);
      return this.answerLeader(node, from, msg, false, firstOfTerm.index);
    }
    const firstNew = msg.entries.findIndex((entry) => this.entryAt(entry.index)?.term !== entry.term);
    if (firstNew !== -1) {
      this.log = this.log.slice(0, msg.entries[firstNew].index - base).concat(msg.entries.slice(firstNew));
      this.persist(node);
    }
    const lastNewIndex = msg.prevLogIndex + msg.entries.length;
    this.commitIndex = Math.max(this.commitIndex, Math.min(msg.leaderCommit, lastNewIndex));
    this.applyCommitted(node);
    this.answerLeader(node, from, msg, true, lastNewIndex);
  }

  onInstallSnapshot(node, from, msg) {
    if (msg.term < this.currentTerm) return this.answerLeader(node, from, msg, false, 0);
    this.becomeFollower(node, msg.term, from);
    const index = msg.lastIncludedIndex;
    if (index <= this.commitIndex) return this.answerLeader(node, from, msg, true, index);
    const agrees = this.entryAt(index)?.term === msg.lastIncludedTerm;
    const rest = agrees ? this.log.filter((entry) => entry.index > index) : [];
    this.log = [{ index, term: msg.lastIncludedTerm, command: null }, ...rest];
    this.snapshot = msg.snapshot;
    this.data = new Map(msg.snapshot.data);
    this.results = new Map(msg.snapshot.results);
    this.commitIndex = this.lastApplied = index;
    this.persist(node);
    this.answerLeader(node, from, msg, true, index);
  }

  onAppendReply(node, from, msg) {
    if (this.role !== "leader" || msg.requestTerm !== this.currentTerm) return;
    this.ackedRound[from] = Math.max(this.ackedRound[from], msg.round);
    if (msg.success) {
      this.matchIndex[from] = Math.max(this.matchIndex[from], msg.index);
      this.nextIndex[from] = this.matchIndex[from] + 1;
      this.advanceCommitIndex(node);
    } else if (msg.index < this.nextIndex[from] && this.nextIndex[from] > this.matchIndex[from] + 1) {
      this.nextIndex[from] = Math.max(msg.index, this.matchIndex[from] + 1);
      this.replicateTo(node, from);
    }
    this.serveReads(node);
  }

  advanceCommitIndex(node) {
    const matched = [this.lastEntry().index, ...node.peers.map((peer) => this.matchIndex[peer])];
    matched.sort((a, b) => a - b);
    const index = matched[Math.floor((matched.length - 1) / 2)];
    if (index > this.commitIndex && this.entryAt(index).term === this.currentTerm) {
      this.commitIndex = index;
      this.applyCommitted(node);
    }
  }

  applyCommitted(node) {
    while (this.lastApplied < this.commitIndex) {
      this.lastApplied++;
      const command = this.entryAt(this.lastApplied).command;
      if (command === null) continue;
      if (!this.results.has(command.id)) this.results.set(command.id, this.execute(command.op));
      if (this.pendingWrites.delete(command.id)) node.reply(command.id, this.results.get(command.id));
    }
    if (this.lastApplied - this.log[0].index < SNAPSHOT_EVERY) return;
    const { index, term } = this.entryAt(this.lastApplied);
    this.log = [{ index, term, command: null }, ...this.log.filter((entry) => entry.index > index)];
    this.snapshot = { data: [...this.data], results: [...this.results] };
    this.persist(node);
  }

  execute(op) {
    const before = this.data.get(op.key) ?? null;
    if (op.type === "delete") this.data.delete(op.key);
    else if (op.type === "set" || before === op.from) this.data.set(op.key, op.value);
    return before;
  }

  request(node, id, op) {
    if (this.role !== "leader") return node.redirect(id, this.leaderId);
    if (op.type === "get") {
      this.pendingReads.push({ id, key: op.key, readIndex: this.commitIndex, round: this.round + 1 });
      this.broadcast(node);
      this.serveReads(node);
    } else if (this.results.has(id)) {
      node.reply(id, this.results.get(id));
    } else if (!this.pendingWrites.has(id)) {
      this.pendingWrites.add(id);
      this.propose(node, { id, op });
    }
  }

  // ReadIndex: a read waits for a commit in this term, and for a majority to answer a broadcast sent after the read came.
  serveReads(node) {
    if (this.entryAt(this.commitIndex).term !== this.currentTerm) return;
    while (this.pendingReads.length > 0) {
      const read = this.pendingReads[0];
      const acks = node.peers.filter((peer) => this.ackedRound[peer] >= read.round).length;
      if (!this.isMajority(node, acks + 1) || this.lastApplied < read.readIndex) return;
      node.reply(read.id, this.data.get(read.key) ?? null);
      this.pendingReads.shift();
    }
  }
}
