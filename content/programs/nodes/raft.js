// Raft for Maelstrom's workload lin-kv, with the names of the paper's Figure 2. It needs Node.js and no packages.
//
//   kvorum nodes node raft.js
//   kvorum run --on "node raft.js" --storm 60s
//
// Reads go through the log like writes. There are no snapshots and no changes of members.
"use strict";
const fs = require("node:fs");
const readline = require("node:readline");

const HEARTBEAT_MS = 150;
const ELECTION_MS = 700; // up to twice as long, by chance
const BATCH = 64;

let me, peers;

// On disk. Entry 0 is a placeholder, so that indexes start at 1.
let currentTerm = 0, votedFor = null;
const log = [{ term: 0 }];

// In memory.
let state = "follower", leaderId = null, commitIndex = 0, lastApplied = 0;
let votes, nextIndex, matchIndex, electionTimer;
const store = new Map();
const waiting = new Map(); // by index: the client that waits for this entry

const lastIndex = () => log.length - 1;
const majority = () => Math.floor((peers.length + 1) / 2) + 1;
const send = (dest, body) => console.log(JSON.stringify({ src: me, dest, body }));

// The disk: a file that only grows, with one line for each change.

let disk = null;

function load() {
  if (!process.env.KVORUM_DATA) return;
  disk = fs.openSync(`${process.env.KVORUM_DATA}/raft.jsonl`, "a+");
  const bytes = fs.readFileSync(disk);
  const whole = bytes.lastIndexOf("\n") + 1; // a crash may have torn the last line
  fs.ftruncateSync(disk, whole);
  for (const line of bytes.toString("utf8", 0, whole).split("\n").filter(Boolean)) {
    const saved = JSON.parse(line);
    ({ currentTerm, votedFor } = saved);
    log.splice(saved.from, Infinity, ...saved.entries);
  }
}

// Saves the term, the vote and the entries from an index on. Call it before a message reveals them.
function save(from = log.length) {
  if (disk === null) return;
  fs.appendFileSync(disk, JSON.stringify({ currentTerm, votedFor, from, entries: log.slice(from) }) + "\n");
  fs.fdatasyncSync(disk);
}

// Elections (section 5.2).

function resetElectionTimer() {
  clearTimeout(electionTimer);
  electionTimer = setTimeout(startElection, ELECTION_MS * (1 + Math.random()));
}

function startElection() {
  resetElectionTimer();
  if (state === "leader") return;
  [state, leaderId, votes] = ["candidate", null, new Set()];
  [currentTerm, votedFor] = [currentTerm + 1, me];
  save();
  const last = { lastLogIndex: lastIndex(), lastLogTerm: log.at(-1).term };
  for (const peer of peers) send(peer, { type: "RequestVote", term: currentTerm, candidateId: me, ...last });
  countVote(me);
}

function onRequestVote(src, { term, lastLogIndex, lastLogTerm }) {
  const ownTerm = log.at(-1).term;
  const upToDate = lastLogTerm > ownTerm || (lastLogTerm === ownTerm && lastLogIndex >= lastIndex());
  const voteGranted = term === currentTerm && upToDate && (votedFor === null || votedFor === src);
  if (voteGranted) {
    votedFor = src;
    save();
    resetElectionTimer();
  }
  send(src, { type: "RequestVoteReply", term: currentTerm, voteGranted });
}

function onRequestVoteReply(src, { term, voteGranted }) {
  if (state === "candidate" && term === currentTerm && voteGranted) countVote(src);
}

function countVote(voter) {
  votes.add(voter);
  if (votes.size < majority()) return;
  console.error(`leader of term ${currentTerm}`);
  [state, leaderId] = ["leader", me];
  nextIndex = new Map(peers.map((peer) => [peer, log.length]));
  matchIndex = new Map(peers.map((peer) => [peer, 0]));
  propose(null); // a no-op entry commits the entries of earlier terms
}

// Replication (section 5.3).

function propose(command) {
  log.push({ term: currentTerm, command });
  save(lastIndex());
  peers.forEach(replicate);
  advanceCommitIndex();
}

function replicate(peer) {
  const prevLogIndex = nextIndex.get(peer) - 1;
  const entries = log.slice(prevLogIndex + 1, prevLogIndex + 1 + BATCH);
  nextIndex.set(peer, prevLogIndex + 1 + entries.length); // if they are lost, the peer refuses the next message
  const prevLogTerm = log[prevLogIndex].term;
  send(peer, { type: "AppendEntries", term: currentTerm, leaderId: me, prevLogIndex, prevLogTerm, entries, leaderCommit: commitIndex });
}

function onAppendEntries(src, { term, prevLogIndex, prevLogTerm, entries, leaderCommit }) {
  const reply = (fields) => send(src, { type: "AppendEntriesReply", term: currentTerm, ...fields });
  if (term < currentTerm) return reply({ success: false });
  [state, leaderId] = ["follower", src];
  resetElectionTimer();
  if (log[prevLogIndex]?.term !== prevLogTerm) {
    // The leader can skip all entries of the conflicting term.
    let conflictIndex = Math.min(prevLogIndex, log.length);
    while (log[conflictIndex - 1].term === log[conflictIndex]?.term) conflictIndex--;
    return reply({ success: false, conflictIndex });
  }
  // Only a conflict removes entries: a late message must not shorten the log.
  const known = entries.findIndex((entry, i) => log[prevLogIndex + 1 + i]?.term !== entry.term);
  if (known >= 0) {
    log.splice(prevLogIndex + 1 + known, Infinity, ...entries.slice(known));
    save(prevLogIndex + 1 + known);
  }
  const matched = prevLogIndex + entries.length;
  commit(Math.min(leaderCommit, matched));
  reply({ success: true, matchIndex: matched });
}

function onAppendEntriesReply(src, reply) {
  if (state !== "leader" || reply.term !== currentTerm) return;
  if (reply.success) {
    matchIndex.set(src, Math.max(matchIndex.get(src), reply.matchIndex));
    advanceCommitIndex();
  } else if (reply.conflictIndex) {
    nextIndex.set(src, Math.min(nextIndex.get(src), reply.conflictIndex));
  }
  if (nextIndex.get(src) <= lastIndex()) replicate(src);
}

function advanceCommitIndex() {
  const index = [lastIndex(), ...matchIndex.values()].sort((a, b) => b - a)[majority() - 1];
  if (log[index].term === currentTerm) commit(index); // section 5.4.2
}

function commit(index) {
  commitIndex = Math.max(commitIndex, index);
  while (lastApplied < commitIndex) {
    const { term, command } = log[++lastApplied];
    const result = command && execute(command);
    const asker = waiting.get(lastApplied);
    waiting.delete(lastApplied);
    if (asker?.term === term) answer(asker, result);
  }
}

// Clients. A follower forwards a request to the leader, and relays the answer.

function execute({ type, key, value, from, to }) {
  if (type !== "write" && !store.has(key)) return { type: "error", code: 20, text: "no such key" };
  if (type === "read") return { type: "read_ok", value: store.get(key) };
  if (type === "cas" && store.get(key) !== from) return { type: "error", code: 22, text: "another value" };
  store.set(key, type === "cas" ? to : value);
  return { type: `${type}_ok` };
}

function onRequest(asker, command) {
  if (state === "leader") {
    waiting.set(log.length, { ...asker, term: currentTerm });
    propose(command);
  } else if (leaderId !== null && asker.via === me) {
    send(leaderId, { type: "Forward", asker, command });
  } else {
    answer(asker, { type: "error", code: 11, text: "no leader is known" });
  }
}

function answer({ client, id, via }, result) {
  if (via === me) send(client, { ...result, in_reply_to: id });
  else send(via, { type: "Relay", asker: { client, id, via }, result });
}

// Messages.

function onInit(src, { msg_id, node_id, node_ids }) {
  [me, peers] = [node_id, node_ids.filter((id) => id !== node_id)];
  load();
  resetElectionTimer();
  setInterval(() => state === "leader" && peers.forEach(replicate), HEARTBEAT_MS);
  send(src, { type: "init_ok", in_reply_to: msg_id });
}

const onClient = (src, { msg_id, ...command }) => onRequest({ client: src, id: msg_id, via: me }, command);

const handlers = {
  init: onInit,
  read: onClient,
  write: onClient,
  cas: onClient,
  Forward: (_, { asker, command }) => onRequest(asker, command),
  Relay: (_, { asker, result }) => answer(asker, result),
  RequestVote: onRequestVote,
  RequestVoteReply: onRequestVoteReply,
  AppendEntries: onAppendEntries,
  AppendEntriesReply: onAppendEntriesReply,
};

const onOther = (src, { type, msg_id }) => send(src, { type: "error", code: 10, text: `${type} is not supported`, in_reply_to: msg_id });

readline.createInterface({ input: process.stdin }).on("close", () => process.exit()).on("line", (line) => {
  const { src, body } = JSON.parse(line);
  if (body.term > currentTerm) {
    [currentTerm, votedFor, state, leaderId] = [body.term, null, "follower", null];
    save();
  }
  (handlers[body.type] ?? onOther)(src, body);
});
