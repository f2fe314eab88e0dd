// Helper modules for the log and the store, snake_case names, a pipelined next_index, separate probes for reads, and no no-op entry.
const HEARTBEAT_INTERVAL = 50;
const MAX_APPLIED_IN_LOG = 10;

const Log = {
  last_index: (log) => log.offset + log.items.length,
  last_term: (log) => (log.items.length > 0 ? log.items[log.items.length - 1].term : log.offset_term),
  get: (log, index) => log.items[index - log.offset - 1],
  after: (log, index) => log.items.slice(index - log.offset),
  term_at(log, index) {
    if (index < log.offset || index > Log.last_index(log)) return null;
    return index === log.offset ? log.offset_term : Log.get(log, index).term;
  },
  first_of_term(log, index) {
    let first = index;
    while (first - 1 > log.offset && Log.term_at(log, first - 1) === Log.term_at(log, index)) first--;
    return first;
  },
  merge(log, prev_index, entries) {
    let index = prev_index;
    for (const entry of entries) {
      index++;
      if (index <= Log.last_index(log) && Log.term_at(log, index) !== entry.term) log.items.splice(index - log.offset - 1);
      if (index > Log.last_index(log)) log.items.push(entry);
    }
  },
  compact(log, index, term) {
    log.items = Log.term_at(log, index) === term ? Log.after(log, index) : [];
    log.offset = index;
    log.offset_term = term;
  },
};

const Store = {
  dump: (store) => ({ values: [...store.values], seen: [...store.seen] }),
  load: (image) => ({ values: new Map(image.values), seen: new Map(image.seen) }),
  read: (store, key) => store.values.get(key) ?? null,
  apply(store, id, command) {
    if (store.seen.has(id)) return store.seen.get(id);
    const old_value = Store.read(store, command.key);
    if (command.type === "set") store.values.set(command.key, command.value);
    if (command.type === "cas" && old_value === command.from) store.values.set(command.key, command.value);
    if (command.type === "delete") store.values.delete(command.key);
    store.seen.set(id, old_value);
    return old_value;
  },
};

const quorum_size = (node) => Math.floor((node.peers.length + 1) / 2) + 1;

class Server {
  constructor() {
    this.current_term = 0;
    this.voted_for = null;
    this.log = { offset: 0, offset_term: 0, items: [] };
    this.image = { values: [], seen: [] };
    this.role = "FOLLOWER";
    this.leader_hint = null;
    this.commit_index = 0;
    this.last_applied = 0;
    this.kv = Store.load(this.image);
    this.votes_received = new Set();
    this.followers = {};
    this.pending_writes = new Map();
    this.pending_reads = [];
    this.probe_id = 0;
  }

  start(node) {
    const disk = node.saved;
    if (disk) {
      this.current_term = disk.current_term;
      this.voted_for = disk.voted_for;
      this.log = disk.log;
      this.image = disk.image;
      this.kv = Store.load(disk.image);
      this.commit_index = disk.log.offset;
      this.last_applied = disk.log.offset;
    }
    this.reset_timeout(node);
  }

  write_disk(node) {
    node.save({ current_term: this.current_term, voted_for: this.voted_for, log: this.log, image: this.image });
  }

  send(node, to, kind, body) {
    node.send(to, { kind, term: this.current_term, ...body });
  }

  reset_timeout(node) {
    node.setTimer("timeout", 160 + Math.floor(node.random() * 160));
  }

  timer(node, name) {
    if (name === "timeout") {
      this.reset_timeout(node);
      if (this.role !== "LEADER") this.run_for_leader(node);
    } else if (this.role === "LEADER") {
      this.heartbeat(node);
    }
  }

  receive(node, sender, msg) {
    if (msg.term > this.current_term) {
      this.current_term = msg.term;
      this.voted_for = null;
      this.become_follower(node, null);
      this.write_disk(node);
    }
    if (msg.term < this.current_term) {
      if (msg.kind === "append" || msg.kind === "snapshot") this.send(node, sender, "newer_term", {});
      return;
    }
    if (msg.kind === "ask_vote") this.on_ask_vote(node, sender, msg);
    else if (msg.kind === "vote") this.on_vote(node, sender);
    else if (msg.kind === "append") this.on_append(node, sender, msg);
    else if (msg.kind === "snapshot") this.on_snapshot(node, sender, msg);
    else if (msg.kind === "accepted") this.on_accepted(node, sender, msg);
    else if (msg.kind === "rejected") this.on_rejected(node, sender, msg);
    else if (msg.kind === "probe") this.send(node, sender, "probe_ok", { probe_id: msg.probe_id });
    else if (msg.kind === "probe_ok") this.on_probe_ok(node, sender, msg);
  }

  become_follower(node, leader) {
    this.role = "FOLLOWER";
    this.leader_hint = leader;
    for (const read of this.pending_reads) node.redirect(read.id, leader);
    this.pending_reads = [];
    this.pending_writes.clear();
  }

  run_for_leader(node) {
    this.role = "CANDIDATE";
    this.leader_hint = null;
    this.current_term++;
    this.voted_for = node.id;
    this.votes_received = new Set([node.id]);
    this.write_disk(node);
    for (const peer of node.peers) {
      this.send(node, peer, "ask_vote", { last_index: Log.last_index(this.log), last_term: Log.last_term(this.log) });
    }
  }

  on_ask_vote(node, sender, msg) {
    if (this.voted_for !== null && this.voted_for !== sender) return;
    if (msg.last_term < Log.last_term(this.log)) return;
    if (msg.last_term === Log.last_term(this.log) && msg.last_index < Log.last_index(this.log)) return;
    this.voted_for = sender;
    this.write_disk(node);
    this.reset_timeout(node);
    this.send(node, sender, "vote", {});
  }

  on_vote(node, sender) {
    if (this.role !== "CANDIDATE") return;
    this.votes_received.add(sender);
    if (this.votes_received.size < quorum_size(node)) return;
    this.role = "LEADER";
    this.leader_hint = node.id;
    for (const peer of node.peers) this.followers[peer] = { next_index: Log.last_index(this.log) + 1, match_index: 0 };
    this.heartbeat(node);
  }

  heartbeat(node) {
    for (const peer of node.peers) this.send_entries(node, peer);
    if (this.pending_reads.length > 0) this.send_probes(node);
    node.setTimer("heartbeat", HEARTBEAT_INTERVAL);
  }

  send_entries(node, peer) {
    const follower = this.followers[peer];
    const prev_index = follower.next_index - 1;
    if (prev_index < this.log.offset) {
      this.send(node, peer, "snapshot", { index: this.log.offset, index_term: this.log.offset_term, image: this.image });
      follower.next_index = this.log.offset + 1;
      return;
    }
    const entries = Log.after(this.log, prev_index);
    this.send(node, peer, "append", { prev_index, prev_term: Log.term_at(this.log, prev_index), entries, leader_commit: this.commit_index });
    follower.next_index += entries.length;
  }

  on_append(node, sender, msg) {
    this.become_follower(node, sender);
    this.reset_timeout(node);
    if (msg.prev_index < this.log.offset) return this.send(node, sender, "accepted", { index: this.commit_index });
    if (msg.prev_index > Log.last_index(this.log)) return this.send(node, sender, "rejected", { retry_at: Log.last_index(this.log) + 1 });
    if (Log.term_at(this.log, msg.prev_index) !== msg.prev_term) {
      return this.send(node, sender, "rejected", { retry_at: Log.first_of_term(this.log, msg.prev_index) });
    }
    Log.merge(this.log, msg.prev_index, msg.entries);
    if (msg.entries.length > 0) this.write_disk(node);
    const last_new = msg.prev_index + msg.entries.length;
    this.send(node, sender, "accepted", { index: last_new });
    this.commit_up_to(node, Math.min(msg.leader_commit, last_new));
  }

  on_snapshot(node, sender, msg) {
    this.become_follower(node, sender);
    this.reset_timeout(node);
    if (msg.index <= this.commit_index) return this.send(node, sender, "accepted", { index: this.commit_index });
    Log.compact(this.log, msg.index, msg.index_term);
    this.image = msg.image;
    this.kv = Store.load(msg.image);
    this.commit_index = msg.index;
    this.last_applied = msg.index;
    this.write_disk(node);
    this.send(node, sender, "accepted", { index: msg.index });
  }

  on_accepted(node, sender, msg) {
    if (this.role !== "LEADER") return;
    const follower = this.followers[sender];
    follower.match_index = Math.max(follower.match_index, msg.index);
    follower.next_index = Math.max(follower.next_index, follower.match_index + 1);
    const matches = [Log.last_index(this.log), ...node.peers.map((peer) => this.followers[peer].match_index)];
    matches.sort((a, b) => b - a);
    const replicated = matches[quorum_size(node) - 1];
    if (Log.term_at(this.log, replicated) === this.current_term) this.commit_up_to(node, replicated);
    this.finish_reads(node);
  }

  on_rejected(node, sender, msg) {
    if (this.role !== "LEADER") return;
    const follower = this.followers[sender];
    if (msg.retry_at >= follower.next_index || msg.retry_at <= follower.match_index) {
      follower.next_index = follower.match_index + 1;
      return;
    }
    follower.next_index = msg.retry_at;
    this.send_entries(node, sender);
  }

  commit_up_to(node, index) {
    if (index <= this.commit_index) return;
    this.commit_index = index;
    while (this.last_applied < this.commit_index) {
      this.last_applied++;
      const entry = Log.get(this.log, this.last_applied);
      const result = Store.apply(this.kv, entry.id, entry.command);
      if (this.pending_writes.has(this.last_applied)) node.reply(this.pending_writes.get(this.last_applied), result);
      this.pending_writes.delete(this.last_applied);
    }
    if (this.last_applied - this.log.offset >= MAX_APPLIED_IN_LOG) {
      this.image = Store.dump(this.kv);
      Log.compact(this.log, this.last_applied, Log.term_at(this.log, this.last_applied));
      this.write_disk(node);
    }
  }

  request(node, id, command) {
    if (this.role !== "LEADER") return node.redirect(id, this.leader_hint);
    // There is no no-op, so a read becomes the term's first entry if no write has come before it.
    if (command.type === "get" && Log.last_term(this.log) === this.current_term) {
      this.probe_id++;
      this.pending_reads.push({ id, key: command.key, probe_id: this.probe_id, acks: new Set([node.id]) });
      return this.send_probes(node);
    }
    this.log.items.push({ term: this.current_term, id, command });
    this.pending_writes.set(Log.last_index(this.log), id);
    this.write_disk(node);
    for (const peer of node.peers) this.send_entries(node, peer);
  }

  send_probes(node) {
    for (const peer of node.peers) this.send(node, peer, "probe", { probe_id: this.probe_id });
  }

  on_probe_ok(node, sender, msg) {
    for (const read of this.pending_reads) {
      if (msg.probe_id >= read.probe_id) read.acks.add(sender);
    }
    this.finish_reads(node);
  }

  finish_reads(node) {
    if (Log.term_at(this.log, this.commit_index) !== this.current_term) return;
    const confirmed = (read) => read.acks.size >= quorum_size(node);
    for (const read of this.pending_reads.filter(confirmed)) node.reply(read.id, Store.read(this.kv, read.key));
    this.pending_reads = this.pending_reads.filter((read) => !confirmed(read));
  }
}
