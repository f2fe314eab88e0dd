//# never
// Stages 3 to 8 of "Build it", with their solutions. crates/course/src/exercises/versions.rs explains the lines that begin with //#.
//#
// Raft, as in Figure 2 of "In Search of an Understandable Consensus Algorithm".
//
//# ..3+
// This is one node, and `this` is its memory. So far it only elects leaders: there is
// no log and no client, and a node that crashes stays down.
//# 4..
// This is one node, and `this` is its memory. Only saved data survives a crash.
// Messages and answers that follow `node.save` wait until the data is on disk.
//#

const HEARTBEAT = 50; // ms, much less than the shortest election timeout
const ELECTION_MIN = 150;
const ELECTION_MAX = 300;
//# 5..
const MAX_ENTRIES = 20; // in one message
//#

({
  //# 5..
  // Saved on disk.
  //#
  currentTerm: 0,
  //# 4..
  votedFor: null, // in the current term
  //# 5..
  log: [], // entries { term, id, op }; the first has index 1

  // Lost in a crash.
  //# ..4+
  state: "follower", // or "candidate", or "leader"
  //# 5..
  state: "follower",
  leader: null, // where to redirect clients
  commitIndex: 0, // entries up to here can never be lost
  lastApplied: 0, // entries up to here are in the store
  store: new Map(), // the keys and their values
  //# 8..
  answers: new Map(), // the answer to each executed request, by its id
  //# ..4+
  votes: [], // the nodes that have voted for this candidate, such as "n2"
  //# 5..

  // Used by a candidate or a leader.
  votes: [],
  nextIndex: {}, // the next entry to send to each peer
  matchIndex: {}, // the last entry that each peer has confirmed
  //# 5..7
  inherited: 0, // how many entries the leader had when it was elected
  //#

  start(node) {
    //# ..3+
    node.save({}); // the disk stays empty until stage 4
    //# 4..4+
    // TODO: Restore what you have saved. node.saved is null at the first start.
    //# 4..4

    //# 4+..
    Object.assign(this, node.saved);
    //#
    this.resetElectionTimer(node);
  },

  timer(node, name) {
    if (name === "election") this.startElection(node);
    if (name === "heartbeat") this.sendToAll(node);
  },

  receive(node, from, msg) {
    //# ..3+
    const isNewTerm = msg.term > this.currentTerm;
    if (isNewTerm) this.enterTerm(node, msg.term);
    if (msg.type === "RequestVote") return this.answerCandidate(node, from, isNewTerm);
    //# 4..
    if (msg.term > this.currentTerm) this.enterTerm(node, msg.term);
    if (msg.type === "RequestVote") return this.answerCandidate(node, from, msg);
    //#
    if (msg.type === "AppendEntries") return this.answerLeader(node, from, msg);
    // Answers from an earlier term no longer count.
    if (msg.term < this.currentTerm) return;
    if (msg.type === "RequestVoteResponse") this.countVote(node, from, msg);
    //# 5..
    if (msg.type === "AppendEntriesResponse") this.trackFollower(node, from, msg);
    //#
  },

  //# 5..
  request(node, id, op) {
    if (this.state !== "leader") return node.redirect(id, this.leader);
    //# 9..
    // The client missed the answer and asks again.
    if (this.answers.has(id)) return node.reply(id, this.answers.get(id));
    //# 5..5+
    // TODO: Add the entry { term, id, op } to your log, call this.save(node), and
    // then this.sendToAll(node). Don't answer yet: `commit` does that.
    //# 5..5

    //# 5+..
    this.log.push({ term: this.currentTerm, id, op });
    this.save(node);
    this.sendToAll(node);
    //# 7..
    this.advanceCommit(node);
    //# 5..
  },

  //#
  // ---- Elections (section 5.2)

  startElection(node) {
    //# ..3+
    // TODO: Begin the next term as a "candidate" whose only vote is its own (node.id).
    // Ask each of node.peers: node.send(peer, { type: "RequestVote", term: … }).
    // This election can fail, so call this.resetElectionTimer(node) for another try.
    //# 3..3

    //# 3+..
    this.currentTerm += 1;
    //# 4..
    this.votedFor = node.id;
    this.save(node);
    //# 3+..
    this.state = "candidate";
    //# 5..
    this.leader = null;
    //# 3+..
    this.votes = [node.id];
    this.resetElectionTimer(node);
    for (const peer of node.peers) {
      //# 3+..6+ | 3+..5+
      node.send(peer, { type: "RequestVote", term: this.currentTerm });
      //# 7.. | 6..
      node.send(peer, {
        type: "RequestVote",
        term: this.currentTerm,
        lastLogIndex: this.log.length,
        lastLogTerm: this.termAt(this.log.length),
      });
      //# 3+..
    }
    //# 4..
    this.leadIfElected(node);
    //#
  },

  //# ..3+
  // A node votes for a candidate whose request brings it a new term.
  answerCandidate(node, from, voteGranted) {
    //# 4..
  answerCandidate(node, from, msg) {
    //# 4..4+
    // TODO: Change the next line: grant your vote only if msg.term is your current term,
    // and you have not voted for another node in it. If you grant it, remember `from` in
    // this.votedFor, call this.save(node), and reset your election timer.
    //# 4..4
    let voteGranted = true;
    //# 4+..
    let voteGranted = msg.term === this.currentTerm;
    if (this.votedFor && this.votedFor !== from) voteGranted = false; // one vote a term
    //# 7.. | 6..
    if (!this.isUpToDate(msg)) voteGranted = false;
    //# 4+..
    if (voteGranted) {
      this.votedFor = from;
      this.save(node);
      this.resetElectionTimer(node);
    }
    //# ..3+
    if (voteGranted) this.resetElectionTimer(node);
    //#
    node.send(from, { type: "RequestVoteResponse", term: this.currentTerm, voteGranted });
  },

  //# 7.. | 6..
  // Is the candidate's log at least as new as ours? (section 5.4.1)
  isUpToDate({ lastLogTerm, lastLogIndex }) {
    //# 7..7+
    // TODO: Once a majority is enough to commit, a node can lack committed entries, and
    // must not lead. Compare the candidate's last entry with your own, which has the
    // index this.log.length and the term this.termAt(this.log.length).
    //# 7..7 | never
    return true;
    //# 7+.. | 6..
    const ownTerm = this.termAt(this.log.length);
    if (lastLogTerm !== ownTerm) return lastLogTerm > ownTerm;
    return lastLogIndex >= this.log.length;
    //# 7.. | 6..
  },

  //#
  countVote(node, from, msg) {
    //# ..3+
    // TODO: If you are a candidate and msg.voteGranted is true, add `from` to
    // this.votes. Messages can arrive twice. With the votes of a majority, call
    // this.lead(node). The cluster has node.peers.length + 1 nodes.
    //# 3..3

    //# 3+..
    if (this.state !== "candidate" || !msg.voteGranted) return;
    if (!this.votes.includes(from)) this.votes.push(from);
    //# 3+..3+
    if (this.votes.length > (node.peers.length + 1) / 2) this.lead(node);
    //# 4..
    this.leadIfElected(node);
    //#
  },

  //# ..3+
  lead(node) {
    //# 4..
  leadIfElected(node) {
    if (!this.isMajority(node, this.votes.length)) return;
    //#
    this.state = "leader";
    //# 5..
    this.leader = node.id;
    //# 5..7
    this.inherited = this.log.length;
    //#
    node.stopTimer("election");
    //# 5..
    for (const peer of node.peers) {
      this.nextIndex[peer] = this.log.length + 1;
      this.matchIndex[peer] = 0;
    }
    //#
    this.sendToAll(node);
  },

  enterTerm(node, term) {
    this.currentTerm = term;
    //# 4..
    this.votedFor = null;
    //# 5..
    this.leader = null;
    //# 4..
    this.save(node);
    //#
    if (this.state !== "follower") this.stepDown(node);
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

  //# ..4+
  // ---- Heartbeats

  sendToAll(node) {
    for (const peer of node.peers) {
      node.send(peer, { type: "AppendEntries", term: this.currentTerm });
    }
    node.setTimer("heartbeat", HEARTBEAT);
  },

  answerLeader(node, from, msg) {
    if (msg.term === this.currentTerm) this.stepDown(node);
  },
  //# 5..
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
      //# 5..5+
      // TODO: Send the entries after prevLogIndex, up to MAX_ENTRIES of them.
      // The entry with index 1 is this.log[0].
      //# 5..5
      entries: [],
      //# 5+..
      entries: this.log.slice(prevLogIndex, prevLogIndex + MAX_ENTRIES),
      //# 5..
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
      //# 6..6+
      // TODO: Accept only if your entry at msg.prevLogIndex has the term
      // msg.prevLogTerm. this.termAt(index) is undefined beyond the end of your log.
      //# 5..6
      success = true;
      //# 6+..
      success = this.termAt(msg.prevLogIndex) === msg.prevLogTerm;
      //# 5..
    }
    if (success) {
      if (msg.entries.length > 0) this.append(node, msg.prevLogIndex, msg.entries);
      lastIndex = msg.prevLogIndex + msg.entries.length;
      this.commit(node, Math.min(msg.leaderCommit, lastIndex));
    }
    node.send(from, { type: "AppendEntriesResponse", term, success, lastIndex });
  },

  append(node, prevLogIndex, entries) {
    //# 5..5+
    // TODO: entries[0] belongs at index prevLogIndex + 1. Add the entries that you
    // don't have yet: a message can come twice, or late. Then save.
    //# 5..5

    //# 5+..
    for (let i = 0; i < entries.length; i += 1) {
      const index = prevLogIndex + i + 1;
      //# 6..6+
      // TODO: Your entry at this index can be another one than the leader's: then
      // their terms differ. Delete yours, and all after it, before you add the leader's.
      //# 5+..6
      if (index <= this.log.length) continue;
      //# 6+..
      if (this.termAt(index) === entries[i].term) continue;
      // Delete conflicting entries. They were never committed.
      if (index <= this.log.length) this.log.splice(index - 1);
      //# 5+..
      this.log.push(entries[i]);
    }
    this.save(node);
    //# 5..
  },

  trackFollower(node, from, msg) {
    if (this.state !== "leader") return;
    const next = this.nextIndex[from];
    if (msg.success) {
      // Answers can arrive out of order.
      this.matchIndex[from] = Math.max(this.matchIndex[from], msg.lastIndex);
      this.nextIndex[from] = Math.max(next, msg.lastIndex + 1);
      if (msg.lastIndex > this.commitIndex) this.advanceCommit(node);
      //# 9..
      // A follower that is far behind gets more entries at once.
      const isBehind = this.log.length - msg.lastIndex >= MAX_ENTRIES;
      if (isBehind && msg.lastIndex >= next) this.sendTo(node, from);
      //# 6..
    } else if (next > 1) {
      //# 6..6+
      // TODO: The follower has refused. Lower this.nextIndex[from], and send again.
      //# 6..6

      //# 6+..
      // Try again one entry earlier, or at the end of a shorter log.
      this.nextIndex[from] = Math.min(next - 1, msg.lastIndex + 1);
      this.sendTo(node, from);
      //# 5..
    }
  },

  advanceCommit(node) {
    //# 7..7+
    // TODO: Go on while a minority is down. Call this.commit(node, index) for an index
    // that is safe. You have every entry; a peer has those up to this.matchIndex[peer].
    //# 5..7
    // A cautious rule: wait until every node has every entry.
    const last = this.log.length;
    const isEverywhere = node.peers.every((peer) => this.matchIndex[peer] === last);
    if (isEverywhere && last > this.inherited) this.commit(node, last);
    //# 7+..
    for (let index = this.commitIndex + 1; index <= this.log.length; index += 1) {
      // Older entries are committed only along with one of this term (section 5.4.2).
      if (this.termAt(index) !== this.currentTerm) continue;
      const others = node.peers.filter((peer) => this.matchIndex[peer] >= index);
      if (!this.isMajority(node, others.length + 1)) return;
      this.commit(node, index);
    }
    //# 5..
  },

  commit(node, index) {
    if (index > this.commitIndex) this.commitIndex = index;
    while (this.lastApplied < this.commitIndex) {
      const { id, op } = this.log[this.lastApplied];
      this.lastApplied += 1;
      //# 9..
      if (op === null) continue; // a no-op entry of Kvorum's own Raft
      //# 8..8+
      // TODO: A client that gets no answer asks again with the same id. Execute each
      // id once, and give the same answer every time. this.answers is for you.
      //# 5..8
      const before = this.execute(op);
      if (this.state === "leader") node.reply(id, before);
      //# 8+..
      // A request that was sent twice can be in the log twice.
      if (!this.answers.has(id)) this.answers.set(id, this.execute(op));
      if (this.state === "leader") node.reply(id, this.answers.get(id));
      //# 5..
    }
  },
  //# 4..

  // ---- Helpers

  //# 5..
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

  //# 4..
  isMajority(node, count) {
    return count > (node.peers.length + 1) / 2;
  },

  save(node) {
    //# 4..4+
    // TODO: Put into this object what a node must still know after a crash.
    // `start` gets it back as node.saved.
    //# 4..4
    node.save({});
    //# 4+..4+
    node.save({ currentTerm: this.currentTerm, votedFor: this.votedFor });
    //# 5..
    node.save({ currentTerm: this.currentTerm, votedFor: this.votedFor, log: this.log });
    //# 4..
  },
  //#
})
