// One plain object, a table of handlers, persistent and volatile state, small batches, and replies that echo their request.
const HEARTBEAT = 50;
const BATCH = 3;
const SNAPSHOT_THRESHOLD = 6;

const handlers = {
  VoteRequest: (raft, node, from, m) => raft.handleVoteRequest(node, from, m),
  VoteReply: (raft, node, from, m) => raft.handleVoteReply(node, from, m),
  Append: (raft, node, from, m) => raft.handleAppend(node, from, m),
  AppendReply: (raft, node, from, m) => raft.handleAppendReply(node, from, m),
  Install: (raft, node, from, m) => raft.handleInstall(node, from, m),
  InstallReply: (raft, node, from, m) => raft.handleInstallReply(node, from, m),
};

function majority(node) {
  return Math.floor((node.peers.length + 1) / 2) + 1;
}

({
  persistent: { term: 0, votedFor: null, entries: [], snapIndex: 0, snapTerm: 0, snapData: { data: {}, done: {} } },
  volatile: { role: "follower", leader: null, commit: 0, applied: 0, votes: [] },
  leading: { next: {}, match: {}, acked: {}, seq: 0, noopIndex: 0, reads: [], clients: [] },
  machine: { data: {}, done: {} },

  start(node) {
    if (node.saved) this.persistent = node.saved;
    this.loadSnapshot();
    this.armElection(node);
  },

  timer(node, name) {
    if (name === "election") this.becomeCandidate(node);
    if (name === "heartbeat" && this.volatile.role === "leader") this.replicateAll(node);
  },

  receive(node, from, m) {
    if (m.term > this.persistent.term) this.adoptTerm(node, m.term);
    handlers[m.type](this, node, from, m);
  },

  request(node, id, op) {
    const l = this.leading;
    if (this.volatile.role !== "leader") return node.redirect(id, this.volatile.leader);
    if (op.type === "get") {
      const index = Math.max(this.volatile.commit, l.noopIndex);
      l.reads.push({ id, key: op.key, index, seq: l.seq + 1 });
    } else {
      if (id in this.machine.done) return node.reply(id, this.machine.done[id]);
      l.clients.push(id);
      this.persistent.entries.push({ term: this.persistent.term, id, op });
      node.save(this.persistent);
    }
    this.replicateAll(node);
  },

  lastIndex() {
    return this.persistent.snapIndex + this.persistent.entries.length;
  },

  termAt(index) {
    const p = this.persistent;
    if (index === p.snapIndex) return p.snapTerm;
    if (index < p.snapIndex || index > this.lastIndex()) return -1;
    return p.entries[index - p.snapIndex - 1].term;
  },

  armElection(node) {
    node.setTimer("election", 150 + Math.floor(node.random() * 150));
  },

  adoptTerm(node, term) {
    if (this.volatile.role === "leader") {
      node.stopTimer("heartbeat");
      this.armElection(node);
    }
    this.persistent.term = term;
    this.persistent.votedFor = null;
    this.volatile.role = "follower";
    this.volatile.leader = null;
    node.save(this.persistent);
  },

  acceptLeader(node, from) {
    this.volatile.role = "follower";
    this.volatile.leader = from;
    this.armElection(node);
  },

  becomeCandidate(node) {
    const p = this.persistent;
    p.term += 1;
    p.votedFor = node.id;
    node.save(p);
    this.volatile.role = "candidate";
    this.volatile.leader = null;
    this.volatile.votes = [node.id];
    this.armElection(node);
    const ask = { type: "VoteRequest", term: p.term, lastIndex: this.lastIndex(), lastTerm: this.termAt(this.lastIndex()) };
    for (const peer of node.peers) node.send(peer, ask);
  },

  handleVoteRequest(node, from, m) {
    const p = this.persistent;
    const myLastTerm = this.termAt(this.lastIndex());
    const upToDate = m.lastTerm > myLastTerm || (m.lastTerm === myLastTerm && m.lastIndex >= this.lastIndex());
    const granted = m.term === p.term && (p.votedFor === null || p.votedFor === from) && upToDate;
    if (granted) {
      p.votedFor = from;
      node.save(p);
      this.armElection(node);
    }
    node.send(from, { type: "VoteReply", term: p.term, granted, request: m });
  },

  handleVoteReply(node, from, m) {
    const v = this.volatile;
    if (v.role !== "candidate" || m.request.term !== this.persistent.term || !m.granted) return;
    if (!v.votes.includes(from)) v.votes.push(from);
    if (v.votes.length >= majority(node)) this.becomeLeader(node);
  },

  becomeLeader(node) {
    this.volatile.role = "leader";
    this.volatile.leader = node.id;
    node.stopTimer("election");
    this.leading = { next: {}, match: {}, acked: {}, seq: 0, noopIndex: this.lastIndex() + 1, reads: [], clients: [] };
    for (const peer of node.peers) {
      this.leading.next[peer] = this.lastIndex() + 1;
      this.leading.match[peer] = 0;
      this.leading.acked[peer] = 0;
    }
    this.persistent.entries.push({ term: this.persistent.term, id: null, op: null });
    node.save(this.persistent);
    this.replicateAll(node);
  },

  replicateAll(node) {
    this.leading.seq += 1;
    for (const peer of node.peers) this.replicate(node, peer);
    node.setTimer("heartbeat", HEARTBEAT);
  },

  replicate(node, peer) {
    const p = this.persistent;
    const prevIndex = this.leading.next[peer] - 1;
    if (prevIndex < p.snapIndex) {
      node.send(peer, { type: "Install", term: p.term, index: p.snapIndex, lastTerm: p.snapTerm, state: p.snapData });
      return;
    }
    const entries = p.entries.slice(prevIndex - p.snapIndex, prevIndex - p.snapIndex + BATCH);
    const prevTerm = this.termAt(prevIndex);
    node.send(peer, { type: "Append", term: p.term, prevIndex, prevTerm, entries, commit: this.volatile.commit, seq: this.leading.seq });
  },

  answerAppend(node, to, m, ok) {
    const request = { term: m.term, prevIndex: m.prevIndex, count: m.entries.length, seq: m.seq };
    node.send(to, { type: "AppendReply", term: this.persistent.term, ok, hint: this.volatile.commit, request });
  },

  handleAppend(node, from, m) {
    const p = this.persistent;
    if (m.term < p.term) return this.answerAppend(node, from, m, false);
    this.acceptLeader(node, from);
    if (m.prevIndex >= p.snapIndex && this.termAt(m.prevIndex) !== m.prevTerm) return this.answerAppend(node, from, m, false);
    let changed = false;
    for (let i = 0; i < m.entries.length; i++) {
      const index = m.prevIndex + 1 + i;
      if (index <= p.snapIndex || this.termAt(index) === m.entries[i].term) continue;
      p.entries = p.entries.slice(0, index - p.snapIndex - 1);
      p.entries.push(m.entries[i]);
      changed = true;
    }
    if (changed) node.save(p);
    const commit = Math.min(m.commit, m.prevIndex + m.entries.length);
    if (commit > this.volatile.commit) {
      this.volatile.commit = commit;
      this.applyCommitted(node);
    }
    this.answerAppend(node, from, m, true);
  },

  handleAppendReply(node, from, m) {
    const l = this.leading;
    if (this.volatile.role !== "leader" || m.request.term !== this.persistent.term) return;
    l.acked[from] = Math.max(l.acked[from], m.request.seq);
    if (m.ok) {
      this.noteMatch(node, from, m.request.prevIndex + m.request.count);
    } else if (m.request.prevIndex === l.next[from] - 1) {
      l.next[from] = Math.max(l.match[from], Math.min(m.hint, m.request.prevIndex - 1)) + 1;
      this.replicate(node, from);
    }
    this.serveReads(node);
  },

  noteMatch(node, peer, index) {
    const l = this.leading;
    if (index <= l.match[peer]) return;
    l.match[peer] = index;
    l.next[peer] = index + 1;
    for (let n = this.lastIndex(); n > this.volatile.commit; n--) {
      const copies = 1 + node.peers.filter((other) => l.match[other] >= n).length;
      if (copies >= majority(node) && this.termAt(n) === this.persistent.term) {
        this.volatile.commit = n;
        break;
      }
    }
    this.applyCommitted(node);
    if (l.next[peer] <= this.lastIndex()) this.replicate(node, peer);
  },

  handleInstall(node, from, m) {
    const p = this.persistent;
    if (m.term === p.term) {
      this.acceptLeader(node, from);
      if (m.index > this.volatile.commit) {
        p.entries = this.termAt(m.index) === m.lastTerm ? p.entries.slice(m.index - p.snapIndex) : [];
        p.snapIndex = m.index;
        p.snapTerm = m.lastTerm;
        p.snapData = m.state;
        node.save(p);
        this.loadSnapshot();
      }
    }
    node.send(from, { type: "InstallReply", term: p.term, request: { term: m.term, index: m.index } });
  },

  handleInstallReply(node, from, m) {
    if (this.volatile.role !== "leader" || m.request.term !== this.persistent.term) return;
    this.noteMatch(node, from, m.request.index);
    this.serveReads(node);
  },

  loadSnapshot() {
    const p = this.persistent;
    this.machine = { data: { ...p.snapData.data }, done: { ...p.snapData.done } };
    this.volatile.commit = p.snapIndex;
    this.volatile.applied = p.snapIndex;
  },

  takeSnapshot(node) {
    const p = this.persistent;
    const upTo = this.volatile.applied;
    p.snapTerm = this.termAt(upTo);
    p.entries = p.entries.slice(upTo - p.snapIndex);
    p.snapIndex = upTo;
    p.snapData = { data: { ...this.machine.data }, done: { ...this.machine.done } };
    node.save(p);
  },

  applyCommitted(node) {
    const v = this.volatile;
    while (v.applied < v.commit) {
      v.applied += 1;
      const { id, op } = this.persistent.entries[v.applied - this.persistent.snapIndex - 1];
      if (op === null) continue;
      if (!(id in this.machine.done)) this.machine.done[id] = this.execute(op);
      if (this.leading.clients.includes(id)) {
        this.leading.clients = this.leading.clients.filter((other) => other !== id);
        node.reply(id, this.machine.done[id]);
      }
    }
    if (v.applied - this.persistent.snapIndex >= SNAPSHOT_THRESHOLD) this.takeSnapshot(node);
  },

  execute(op) {
    const data = this.machine.data;
    const before = data[op.key] ?? null;
    if (op.type === "set" || (op.type === "cas" && before === op.from)) data[op.key] = op.value;
    if (op.type === "delete") delete data[op.key];
    return before;
  },

  serveReads(node) {
    const l = this.leading;
    while (l.reads.length > 0) {
      const read = l.reads[0];
      const confirmations = 1 + node.peers.filter((peer) => l.acked[peer] >= read.seq).length;
      if (confirmations < majority(node) || this.volatile.applied < read.index) break;
      l.reads.shift();
      node.reply(read.id, this.machine.data[read.key] ?? null);
    }
  },
})
