// Raft, as in Figure 2 of "In Search of an Understandable Consensus Algorithm".
//
// This is one node, and `this` is its memory. Only saved data survives a crash.
// Messages and answers that follow `node.save` wait until the data is on disk.

const HEARTBEAT = 50; // ms, much less than the shortest election timeout
const ELECTION_MIN = 150;
const ELECTION_MAX = 300;
const MAX_ENTRIES = 20; // in one message

({
  // Saved on disk.
  currentTerm: 0,
  votedFor: null, // in the current term
  log: [], // entries { term, id, op }; the first has index 1

  // Lost in a crash.
  state: "follower",
  leader: null, // where to redirect clients
  commitIndex: 0, // entries up to here can never be lost
  lastApplied: 0, // entries up to here are in the store
  store: new Map(), // the keys and their values
  answers: new Map(), // the answer to each executed request, by its id

  // Used by a candidate or a leader.
  votes: [],
  nextIndex: {}, // the next entry to send to each peer
  matchIndex: {}, // the last entry that each peer has confirmed

  start(node) {
    Object.assign(this, node.saved);
    this.resetElectionTimer(node);
  },

  timer(node, name) {
    if (name === "election") this.startElection(node);
    if (name === "heartbeat") this.sendToAll(node);
  },

  receive(node, from, msg) {
    if (msg.term > this.currentTerm) this.enterTerm(node, msg.term);
    if (msg.type === "RequestVote") return this.answerCandidate(node, from, msg);
    if (msg.type === "AppendEntries") return this.answerLeader(node, from, msg);
    // Answers from an earlier term no longer count.
    if (msg.term < this.currentTerm) return;
    if (msg.type === "RequestVoteResponse") this.countVote(node, from, msg);
    if (msg.type === "AppendEntriesResponse") this.trackFollower(node, from, msg);
  },

  request(node, id, op) {
    if (this.state !== "leader") return node.redirect(id, this.leader);
    // The client missed the answer and asks again.
    if (this.answers.has(id)) return node.reply(id, this.answers.get(id));
    this.log.push({ term: this.currentTerm, id, op });
    this.save(node);
    this.sendToAll(node);
    this.advanceCommit(node);
  },

  // ---- Elections (section 5.2)

  startElection(node) {
    // GAP 1 of 7: Begin a new term, vote for yourself, and save both.
    this.state = "candidate";
    this.leader = null;
    this.votes = [node.id];
    this.resetElectionTimer(node);
    for (const peer of node.peers) {
      node.send(peer, {
        type: "RequestVote",
        term: this.currentTerm,
        lastLogIndex: this.log.length,
        lastLogTerm: this.termAt(this.log.length),
      });
    }
    this.leadIfElected(node);
  },

  answerCandidate(node, from, msg) {
    let voteGranted = msg.term === this.currentTerm;
    // GAP 2 of 7: Set voteGranted to false if you have voted for another node in this
    // term, or if the candidate's log is not up to date.
    if (voteGranted) {
      this.votedFor = from;
      this.save(node);
      this.resetElectionTimer(node);
    }
    node.send(from, { type: "RequestVoteResponse", term: this.currentTerm, voteGranted });
  },

  // Is the candidate's log at least as new as ours? (section 5.4.1)
  isUpToDate({ lastLogTerm, lastLogIndex }) {
    const ownTerm = this.termAt(this.log.length);
    if (lastLogTerm !== ownTerm) return lastLogTerm > ownTerm;
    return lastLogIndex >= this.log.length;
  },

  countVote(node, from, msg) {
    // GAP 3 of 7: If you are a candidate and the vote is granted, add the voter to
    // this.votes, but only once. Then call leadIfElected.
  },

  leadIfElected(node) {
    if (!this.isMajority(node, this.votes.length)) return;
    this.state = "leader";
    this.leader = node.id;
    node.stopTimer("election");
    for (const peer of node.peers) {
      this.nextIndex[peer] = this.log.length + 1;
      this.matchIndex[peer] = 0;
    }
    this.sendToAll(node);
  },

  enterTerm(node, term) {
    // GAP 4 of 7: Adopt the new term, forget your vote and your leader, and save. Step
    // down unless you are a follower already.
  },

  stepDown(node) {
    this.state = "follower";
    node.stopTimer("heartbeat");
    this.resetElectionTimer(node);
  },

  // Random timeouts make it unlikely that two nodes start an election together.
  resetElectionTimer(node) {
    const timeout = ELECTION_MIN + node.random() * (ELECTION_MAX - ELECTION_MIN);
    node.setTimer("election", timeout);
  },

  // ---- Replication (section 5.3)

  sendToAll(node) {
    for (const peer of node.peers) this.sendTo(node, peer);
    node.setTimer("heartbeat", HEARTBEAT);
  },

  sendTo(node, peer) {
    const prevLogIndex = this.nextIndex[peer] - 1;
    node.send(peer, {
      type: "AppendEntries",
      term: this.currentTerm,
      prevLogIndex,
      prevLogTerm: this.termAt(prevLogIndex),
      entries: this.log.slice(prevLogIndex, prevLogIndex + MAX_ENTRIES),
      leaderCommit: this.commitIndex,
    });
  },

  answerLeader(node, from, msg) {
    const term = this.currentTerm;
    let success = false;
    let lastIndex = this.log.length; // tells the leader where to continue
    if (msg.term === term) {
      if (this.state !== "follower") this.stepDown(node);
      this.leader = from;
      this.resetElectionTimer(node);
      // GAP 5 of 7: Set success to true if your entry at msg.prevLogIndex has the term
      // msg.prevLogTerm.
    }
    if (success) {
      if (msg.entries.length > 0) this.append(node, msg.prevLogIndex, msg.entries);
      lastIndex = msg.prevLogIndex + msg.entries.length;
      this.commit(node, Math.min(msg.leaderCommit, lastIndex));
    }
    node.send(from, { type: "AppendEntriesResponse", term, success, lastIndex });
  },

  append(node, prevLogIndex, entries) {
    for (let i = 0; i < entries.length; i += 1) {
      const index = prevLogIndex + i + 1;
      // GAP 6 of 7: Skip entries[i] if your entry at this index has the same term.
      // Otherwise, delete your entries from this index on, and add the new one.
    }
    this.save(node);
  },

  trackFollower(node, from, msg) {
    if (this.state !== "leader") return;
    const next = this.nextIndex[from];
    if (msg.success) {
      // Answers can arrive out of order.
      this.matchIndex[from] = Math.max(this.matchIndex[from], msg.lastIndex);
      this.nextIndex[from] = Math.max(next, msg.lastIndex + 1);
      if (msg.lastIndex > this.commitIndex) this.advanceCommit(node);
      // A follower that is far behind gets more entries at once.
      const isBehind = this.log.length - msg.lastIndex >= MAX_ENTRIES;
      if (isBehind && msg.lastIndex >= next) this.sendTo(node, from);
    } else if (next > 1) {
      // Try again one entry earlier, or at the end of a shorter log.
      this.nextIndex[from] = Math.min(next - 1, msg.lastIndex + 1);
      this.sendTo(node, from);
    }
  },

  advanceCommit(node) {
    for (let index = this.commitIndex + 1; index <= this.log.length; index += 1) {
      // GAP 7 of 7: Commit this index if its entry is from the current term and a
      // majority has it: you, and the peers whose matchIndex reaches it.
    }
  },

  commit(node, index) {
    if (index > this.commitIndex) this.commitIndex = index;
    while (this.lastApplied < this.commitIndex) {
      const { id, op } = this.log[this.lastApplied];
      this.lastApplied += 1;
      if (op === null) continue; // a no-op entry of Kvorum's own Raft
      // A request that was sent twice can be in the log twice.
      if (!this.answers.has(id)) this.answers.set(id, this.execute(op));
      if (this.state === "leader") node.reply(id, this.answers.get(id));
    }
  },

  // ---- Helpers

  // Returns the value that the key had before.
  execute({ type, key, value, from }) {
    const before = this.store.get(key) ?? null;
    if (type === "set" || (type === "cas" && before === from)) this.store.set(key, value);
    if (type === "delete") this.store.delete(key);
    return before;
  },

  termAt(index) {
    return index === 0 ? 0 : this.log[index - 1]?.term;
  },

  isMajority(node, count) {
    return count > (node.peers.length + 1) / 2;
  },

  save(node) {
    node.save({ currentTerm: this.currentTerm, votedFor: this.votedFor, log: this.log });
  },
})
