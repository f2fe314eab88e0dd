// Style: free functions over plain data. A table of handlers for each role, Maps and Sets, and everything durable in one record, `disk`.
const SNAPSHOT_EVERY = 20;

const lastIndex = (s) => s.disk.snapshot.index + s.disk.log.length;
const offset = (s, index) => index - s.disk.snapshot.index - 1;
const termAt = (s, index) => (index === s.disk.snapshot.index ? s.disk.snapshot.term : s.disk.log[offset(s, index)].term);
const isMajority = (node, count) => count > (node.peers.length + 1) / 2;
const persist = (s, node) => node.save(s.disk);
const send = (s, node, to, type, body) => node.send(to, { type, term: s.disk.epoch, ...body });
const armElection = (node) => node.setTimer("election", 150 + Math.floor(node.random() * 150));

function stepDown(s, node, term) {
  if (s.mode === "LEADER") {
    node.stopTimer("heartbeat");
    armElection(node);
  }
  s.mode = "FOLLOWER";
  s.leaderId = null;
  s.disk.epoch = term;
  s.disk.choice = null;
  persist(s, node);
  for (const query of s.queries) node.redirect(query.id, null);
  s.queries = [];
  s.clients.clear();
}

function standForElection(s, node) {
  s.mode = "CANDIDATE";
  s.leaderId = null;
  s.disk.epoch += 1;
  s.disk.choice = node.id;
  s.supporters = new Set([node.id]);
  persist(s, node);
  armElection(node);
  const body = { lastLogIndex: lastIndex(s), lastLogTerm: termAt(s, lastIndex(s)) };
  node.peers.forEach((peer) => send(s, node, peer, "RequestVote", body));
}

function considerVote(s, node, from, msg) {
  const myTerm = termAt(s, lastIndex(s));
  const behind = msg.lastLogTerm < myTerm || (msg.lastLogTerm === myTerm && msg.lastLogIndex < lastIndex(s));
  if (behind || (s.disk.choice !== null && s.disk.choice !== from)) return send(s, node, from, "Vote", { granted: false });
  s.disk.choice = from;
  persist(s, node);
  armElection(node);
  send(s, node, from, "Vote", { granted: true });
}

function countVote(s, node, from, msg) {
  if (msg.granted) s.supporters.add(from);
  if (!isMajority(node, s.supporters.size)) return;
  s.mode = "LEADER";
  s.leaderId = node.id;
  s.next = new Map(node.peers.map((peer) => [peer, lastIndex(s) + 1]));
  s.match = new Map(node.peers.map((peer) => [peer, 0]));
  s.disk.log.push({ term: s.disk.epoch, id: null, op: null });
  s.termStart = lastIndex(s);
  persist(s, node);
  node.stopTimer("election");
  heartbeat(s, node);
}

function heartbeat(s, node) {
  s.beat += 1;
  node.peers.forEach((peer) => update(s, node, peer));
  node.setTimer("heartbeat", 50);
}

function update(s, node, peer) {
  const next = s.next.get(peer);
  if (next <= s.disk.snapshot.index) return send(s, node, peer, "InstallSnapshot", { snapshot: s.disk.snapshot });
  const entries = s.disk.log.slice(offset(s, next));
  send(s, node, peer, "AppendEntries", { prevIndex: next - 1, prevTerm: termAt(s, next - 1), entries, leaderCommit: s.commit, beat: s.beat });
}

function follow(s, node, leader) {
  s.mode = "FOLLOWER";
  s.leaderId = leader;
  armElection(node);
}

function appendEntries(s, node, from, msg) {
  follow(s, node, from);
  const base = s.disk.snapshot.index;
  if (msg.prevIndex > lastIndex(s)) return send(s, node, from, "Rejected", { conflictTerm: null, conflictIndex: lastIndex(s) + 1 });
  if (msg.prevIndex >= base && termAt(s, msg.prevIndex) !== msg.prevTerm) {
    const conflictTerm = termAt(s, msg.prevIndex);
    let conflictIndex = msg.prevIndex;
    while (conflictIndex - 1 > base && termAt(s, conflictIndex - 1) === conflictTerm) conflictIndex -= 1;
    return send(s, node, from, "Rejected", { conflictTerm, conflictIndex });
  }
  const isNew = (index, entry) => index > base && (index > lastIndex(s) || termAt(s, index) !== entry.term);
  const firstNew = msg.entries.findIndex((entry, i) => isNew(msg.prevIndex + 1 + i, entry));
  if (firstNew >= 0) {
    s.disk.log = s.disk.log.slice(0, offset(s, msg.prevIndex + 1 + firstNew)).concat(msg.entries.slice(firstNew));
    persist(s, node);
  }
  const upTo = msg.prevIndex + msg.entries.length;
  commitTo(s, node, Math.min(msg.leaderCommit, upTo));
  send(s, node, from, "Accepted", { upTo, beat: msg.beat });
}

function installSnapshot(s, node, from, { snapshot }) {
  follow(s, node, from);
  if (snapshot.index > s.commit) {
    const agrees = snapshot.index <= lastIndex(s) && termAt(s, snapshot.index) === snapshot.term;
    s.disk.log = agrees ? s.disk.log.slice(offset(s, snapshot.index) + 1) : [];
    s.disk.snapshot = snapshot;
    restore(s);
    persist(s, node);
  }
  send(s, node, from, "Accepted", { upTo: snapshot.index, beat: 0 });
}

function accepted(s, node, from, msg) {
  s.match.set(from, Math.max(s.match.get(from), msg.upTo));
  s.next.set(from, Math.max(s.next.get(from), msg.upTo + 1));
  for (let n = lastIndex(s); n > s.commit && termAt(s, n) === s.disk.epoch; n -= 1) {
    const copies = 1 + [...s.match.values()].filter((match) => match >= n).length;
    if (isMajority(node, copies)) commitTo(s, node, n);
  }
  for (const query of s.queries) {
    if (msg.beat >= query.beat) query.witnesses.add(from);
  }
  answerQueries(s, node);
}

function rejected(s, node, from, msg) {
  let next = msg.conflictIndex;
  for (let i = lastIndex(s); i > s.disk.snapshot.index; i -= 1) {
    if (termAt(s, i) !== msg.conflictTerm) continue;
    next = i + 1;
    break;
  }
  next = Math.max(next, s.match.get(from) + 1);
  if (next >= s.next.get(from)) return;
  s.next.set(from, next);
  update(s, node, from);
}

function commitTo(s, node, index) {
  if (index <= s.commit) return;
  s.commit = index;
  while (s.executed < s.commit) {
    s.executed += 1;
    const { id, op } = s.disk.log[offset(s, s.executed)];
    if (op === null) continue;
    if (!s.results.has(id)) s.results.set(id, run(s.data, op));
    if (s.clients.delete(id)) node.reply(id, s.results.get(id));
  }
  if (s.executed - s.disk.snapshot.index >= SNAPSHOT_EVERY) takeSnapshot(s, node);
}

function run(data, op) {
  const old = data.get(op.key) ?? null;
  if (op.type === "delete") data.delete(op.key);
  else if (op.type === "set" || old === op.from) data.set(op.key, op.value);
  return old;
}

function takeSnapshot(s, node) {
  const snapshot = { index: s.executed, term: termAt(s, s.executed), data: [...s.data], results: [...s.results] };
  s.disk.log = s.disk.log.slice(offset(s, s.executed) + 1);
  s.disk.snapshot = snapshot;
  persist(s, node);
}

function restore(s) {
  s.data = new Map(s.disk.snapshot.data);
  s.results = new Map(s.disk.snapshot.results);
  s.commit = s.disk.snapshot.index;
  s.executed = s.disk.snapshot.index;
}

function answerQueries(s, node) {
  const ready = (query) => isMajority(node, query.witnesses.size) && s.executed >= query.readIndex;
  s.queries.filter(ready).forEach((query) => node.reply(query.id, s.data.get(query.key) ?? null));
  s.queries = s.queries.filter((query) => !ready(query));
}

function serve(s, node, id, op) {
  if (op.type === "get") {
    s.queries.push({ id, key: op.key, readIndex: Math.max(s.commit, s.termStart), beat: s.beat + 1, witnesses: new Set([node.id]) });
  } else if (s.results.has(id)) {
    return node.reply(id, s.results.get(id));
  } else {
    s.clients.add(id);
    s.disk.log.push({ term: s.disk.epoch, id, op });
    persist(s, node);
  }
  heartbeat(s, node);
}

const HANDLERS = {
  FOLLOWER: { RequestVote: considerVote, AppendEntries: appendEntries, InstallSnapshot: installSnapshot },
  CANDIDATE: { RequestVote: considerVote, Vote: countVote, AppendEntries: appendEntries, InstallSnapshot: installSnapshot },
  LEADER: { RequestVote: considerVote, Accepted: accepted, Rejected: rejected },
};

({
  disk: { epoch: 0, choice: null, log: [], snapshot: { index: 0, term: 0, data: [], results: [] } },
  mode: "FOLLOWER",
  leaderId: null,
  supporters: new Set(),
  next: new Map(),
  match: new Map(),
  termStart: 0,
  beat: 0,
  commit: 0,
  executed: 0,
  data: new Map(),
  results: new Map(),
  clients: new Set(),
  queries: [],

  start(node) {
    if (node.saved) this.disk = node.saved;
    restore(this);
    armElection(node);
  },

  timer(node, name) {
    if (name === "election") standForElection(this, node);
    else if (this.mode === "LEADER") heartbeat(this, node);
  },

  receive(node, from, msg) {
    if (msg.term > this.disk.epoch) stepDown(this, node, msg.term);
    if (msg.term < this.disk.epoch) {
      if (msg.type in HANDLERS.FOLLOWER) send(this, node, from, "NewerTerm", {});
      return;
    }
    const handler = HANDLERS[this.mode][msg.type];
    if (handler) handler(this, node, from, msg);
  },

  request(node, id, op) {
    if (this.mode === "LEADER") serve(this, node, id, op);
    else node.redirect(id, this.leaderId);
  },
})
