// Paxos, as in Lamport's "Paxos Made Simple" (2001).
//
// Each node is proposer, acceptor and learner. One run of Paxos chooses one value,
// for ever. So each key has a row of slots, and each slot has a run of its own,
// which chooses the next request for that key: a write or a read.

// true: only a leader proposes. false: each node proposes for its own clients.
const LEADER = true;

const HEARTBEAT = 50; // ms
const SILENCE = 200; // after this time, the leader counts as dead
const RETRY = 200; // after this time, a proposer tries a higher ballot

const number = (name) => Number(name.slice(1));
const words = ({ op }) => (op.type === "set" ? op.value : op.type);

({
  card: [], // see `show`

  // Saved on disk, by key: the `chosen` requests, and for the next slot the highest
  // ballot that was `promised`, and the last proposal that was `accepted`.
  keys: new Map(),

  // Lost in a crash.
  store: new Map(),
  lastApplied: 0, // the number of requests in the store
  answers: new Map(), // the answer to each chosen request, by its id
  wanted: [], // requests { id, op } of our clients that are not chosen yet
  proposals: new Map(), // what we propose now, by key
  leader: null,

  start(node) {
    for (const [key, { chosen, promised, accepted }] of node.saved?.keys ?? []) {
      for (const request of chosen) this.execute(request);
      this.keys.set(key, { chosen, promised, accepted });
      this.show(key);
    }
    if (LEADER) this.follow(node, null);
  },

  timer(node, name) {
    if (name === "lead") this.lead(node);
    else this.propose(node, name.slice("retry ".length));
  },

  request(node, id, op) {
    if (this.answers.has(id)) return node.reply(id, this.answers.get(id));
    if (LEADER && this.leader !== node.id) return node.redirect(id, this.leader);
    if (!this.wanted.some((other) => other.id === id)) this.wanted.push({ id, op });
    if (!this.proposals.has(op.key)) this.propose(node, op.key);
  },

  receive(node, from, msg) {
    const { type, key, slot } = msg;
    if (type === "Alive") return number(from) < number(node.id) && this.follow(node, from);
    // A node takes part only in its first open slot. A node that is behind catches up.
    const { chosen } = this.instance(key);
    if (slot > chosen.length + 1) return this.tell(node, from, key, { type: "Behind" });
    if (type === "Chosen") return this.learn(node, key, msg.requests.slice(chosen.length + 1 - slot));
    if (slot <= chosen.length) {
      const isAsked = type === "Prepare" || type === "Accept" || type === "Behind";
      if (isAsked) node.send(from, { type: "Chosen", key, slot, requests: chosen.slice(slot - 1) });
    } else if (type === "Prepare" || type === "Accept") this.answerProposer(node, from, msg);
    else if (type === "Promise" || type === "Accepted") this.count(node, from, msg);
    else if (type === "Refused") this.outbid(node, key, msg.promised);
  },

  // ---- The proposer

  // Phase 1. The ballots of n2 among three nodes are 2, 5, 8, ..., so no two nodes share one.
  propose(node, key, above = 0) {
    const request = this.wanted.find(({ op }) => op.key === key);
    this.proposals.delete(key);
    if (!request) return node.stopTimer(`retry ${key}`);
    const [size, own] = [node.peers.length + 1, number(node.id)];
    const highest = Math.max(above, this.instance(key).promised);
    const ballot = own + size * (Math.floor((highest - own) / size) + 1);
    this.proposals.set(key, { ballot, request, awaits: "Promise", heard: [], seen: 0 });
    node.setTimer(`retry ${key}`, RETRY);
    node.log(`prepares ballot ${ballot}`);
    this.tellAll(node, key, { type: "Prepare", ballot });
  },

  count(node, from, { type, key, ballot, accepted }) {
    const proposal = this.proposals.get(key);
    if (proposal?.ballot !== ballot || proposal.awaits !== type) return;
    if (!proposal.heard.includes(from)) proposal.heard.push(from);
    // The rule that makes Paxos safe: what may be chosen already replaces our own request.
    if (accepted && accepted.ballot > proposal.seen) {
      Object.assign(proposal, { request: accepted.request, seen: accepted.ballot });
    }
    if (proposal.heard.length <= (node.peers.length + 1) / 2) return;
    const { request, seen } = proposal;
    if (type === "Accepted") return this.tellAll(node, key, { type: "Chosen", requests: [request] });
    // Phase 2.
    Object.assign(proposal, { awaits: "Accepted", heard: [] });
    node.log(`proposes ${words(request)} in ballot ${ballot}${seen ? `, as ballot ${seen} did` : ""}`);
    this.tellAll(node, key, { type: "Accept", ballot, request });
  },

  // A proposer that hears of a higher ballot begins again at once.
  outbid(node, key, ballot) {
    if (this.proposals.get(key)?.ballot < ballot) this.propose(node, key, ballot);
  },

  // ---- The acceptor

  answerProposer(node, from, { type, key, ballot, request }) {
    const instance = this.instance(key);
    const { promised, accepted } = instance;
    if (ballot < promised) return this.tell(node, from, key, { type: "Refused", promised });
    instance.promised = ballot;
    if (type === "Accept") instance.accepted = { ballot, request };
    node.save({ ...this.show(key), keys: this.keys });
    if (type === "Accept") this.tell(node, from, key, { type: "Accepted", ballot });
    else this.tell(node, from, key, { type: "Promise", ballot, accepted });
    this.outbid(node, key, ballot);
  },

  // ---- The learner

  learn(node, key, requests) {
    if (requests.length === 0) return;
    const chosen = [...this.instance(key).chosen, ...requests];
    this.keys.set(key, { chosen, promised: 0, accepted: null });
    for (const request of requests) this.execute(request);
    this.show(key);
    node.log(`learns that ${this.chosen} is chosen for slot ${this.slot} of ${key}`);
    for (const { id } of this.wanted) if (this.answers.has(id)) node.reply(id, this.answers.get(id));
    this.wanted = this.wanted.filter(({ id }) => !this.answers.has(id));
    this.propose(node, key);
  },

  execute({ id, op: { type, key, value, from } }) {
    const before = this.store.get(key) ?? null;
    if (type === "set" || (type === "cas" && before === from)) this.store.set(key, value);
    if (type === "delete") this.store.delete(key);
    this.answers.set(id, before);
    this.lastApplied += 1;
  },

  // ---- The leader: a node that hears from no lower one. Two leaders are slow, but safe.

  lead(node) {
    Object.assign(this, { state: "leader", leader: node.id });
    for (const peer of node.peers) node.send(peer, { type: "Alive" });
    node.setTimer("lead", HEARTBEAT);
  },

  follow(node, leader) {
    Object.assign(this, { state: "follower", leader });
    for (const { id } of this.wanted.splice(0)) node.redirect(id, leader);
    node.setTimer("lead", node.id === "n1" ? 0 : SILENCE + HEARTBEAT * number(node.id));
  },

  // ---- Helpers

  instance(key) {
    if (!this.keys.has(key)) this.keys.set(key, { chosen: [], promised: 0, accepted: null });
    return this.keys.get(key);
  },

  tell(node, to, key, fields, slot = this.instance(key).chosen.length + 1) {
    if (to === node.id) this.receive(node, to, { ...fields, key, slot });
    else node.send(to, { ...fields, key, slot });
  },

  // To ourselves first: a ballot is on our disk before others see it, so we never use it twice.
  tellAll(node, key, fields) {
    const slot = this.instance(key).chosen.length + 1;
    const all = fields.type === "Chosen" ? [...node.peers, node.id] : [node.id, ...node.peers];
    for (const to of all) this.tell(node, to, key, fields, slot);
  },

  // The card shows the key that was changed last, and the disk while the node is down.
  show(key) {
    const { chosen, promised, accepted } = this.instance(key);
    const shown = {
      card: promised > 0 ? ["accepted", "promised"] : ["chosen", "slot"],
      accepted: accepted && `${words(accepted.request)} (${accepted.ballot})`,
      promised,
      chosen: chosen.length > 0 ? words(chosen.at(-1)) : null,
      slot: chosen.length,
    };
    Object.assign(this, shown);
    return shown;
  },
})
