#!/usr/bin/env python3
"""Raft, as in Figure 2 of "In Search of an Understandable Consensus Algorithm".

This is one node of a key-value store. It speaks Maelstrom's protocol for the workload
lin-kv: one JSON message a line on stdin and stdout, and notes for people on stderr.

    kvorum nodes python3 raft.py                     # watch it, in real time
    kvorum swarm --on "python3 raft.py" --shrink     # search for bugs, in simulated time
"""

import json
import os
import random
import select
import sys
import time

HEARTBEAT = 150  # ms, much less than the shortest election timeout
ELECTION_TIMEOUT = (500, 1000)  # ms, more than a message and its answer take
MAX_ENTRIES = 50  # in one message

NOT_SUPPORTED, UNAVAILABLE, NO_SUCH_KEY, OTHER_VALUE = 10, 11, 20, 22  # Maelstrom's errors


class Node:
    def __init__(self, init, now):
        self.id = init["node_id"]
        self.peers = [node for node in init["node_ids"] if node != self.id]
        self.now = now
        self.random = random.Random(init.get("seed"))

        # Saved on disk.
        self.current_term = 0
        self.voted_for = None  # in the current term
        self.log = []  # entries {term, op, client}; the first has index 1

        # Lost in a crash.
        self.state = "follower"
        self.leader = None
        self.commit_index = 0  # entries up to here can never be lost, and are in the store
        self.store = {}
        self.reported = 0  # Kvorum knows the entries up to here

        # Used by a candidate or a leader.
        self.votes = set()
        self.next_index = {}  # the next entry to send to each peer
        self.match_index = {}  # the last entry that each peer has confirmed
        self.requests = set()  # the requests that this leader has put into its log

        self.load()
        self.reset_election_timer()

    def receive(self, sender, body):
        kind = body["type"]
        if body.get("term", 0) > self.current_term:
            self.enter_term(body["term"])
        if kind in ("read", "write", "cas"):
            self.serve(sender, body)
        elif kind == "request_vote":
            self.answer_candidate(sender, body)
        elif kind == "append_entries":
            self.answer_leader(sender, body)
        elif "term" not in body:
            if "msg_id" in body:
                self.reply(sender, body, error(NOT_SUPPORTED, f"unknown type {kind}"))
        elif body["term"] < self.current_term:
            pass  # What was meant for an earlier term no longer counts.
        elif kind == "request_vote_ok" and self.state == "candidate":
            self.count_vote(sender, body["vote_granted"])
        elif kind == "append_entries_ok" and self.state == "leader":
            self.track_follower(sender, body)
        elif kind == "forward" and self.state == "leader":
            self.serve(body["client"], body["op"])

    def check_timer(self):
        """A node has one timer: for the next heartbeat if it leads, or else for an election."""
        if self.now < self.deadline:
            return
        if self.state == "leader":
            self.send_to_all()
        else:
            self.start_election()

    # ---- Elections (section 5.2)

    def start_election(self):
        self.current_term += 1
        self.state, self.leader, self.voted_for = "candidate", None, self.id
        self.save()
        self.reset_election_timer()
        note(f"starts an election for term {self.current_term}")
        for peer in self.peers:
            self.call(peer, "request_vote", candidate_id=self.id,
                      last_log_index=len(self.log), last_log_term=self.term_at(len(self.log)))
        self.votes = set()
        self.count_vote(self.id, True)

    def answer_candidate(self, candidate, body):
        is_free = self.voted_for in (None, candidate)
        # The candidate's log must be at least as new as ours (section 5.4.1).
        ours = (self.term_at(len(self.log)), len(self.log))
        is_up_to_date = (body["last_log_term"], body["last_log_index"]) >= ours
        granted = body["term"] == self.current_term and is_free and is_up_to_date
        if granted:
            self.voted_for = candidate
            self.save()
            self.reset_election_timer()
            note(f"votes for {candidate} in term {self.current_term}")
        self.call(candidate, "request_vote_ok", vote_granted=granted)

    def count_vote(self, voter, granted):
        if granted:
            self.votes.add(voter)
        if self.is_majority(len(self.votes)):
            note(f"leads term {self.current_term}")
            self.state, self.leader, self.requests = "leader", self.id, set()
            self.next_index = {peer: len(self.log) + 1 for peer in self.peers}
            self.match_index = {peer: 0 for peer in self.peers}
            self.propose(None, None)  # A no-op entry commits those of earlier terms.

    def enter_term(self, term):
        if self.state == "leader":
            note(f"steps down for term {term}")
            self.reset_election_timer()
        self.current_term = term
        self.state, self.leader, self.voted_for = "follower", None, None
        self.save()

    def reset_election_timer(self):
        # Random timeouts make it unlikely that two nodes start an election together.
        self.deadline = self.now + self.random.randint(*ELECTION_TIMEOUT)

    # ---- Replication (section 5.3)

    def propose(self, client, op):
        self.log.append({"term": self.current_term, "op": op, "client": client})
        self.save(keep=len(self.log) - 1)
        self.send_to_all()
        self.advance_commit()

    def send_to_all(self):
        for peer in self.peers:
            self.send_entries(peer)
        self.deadline = self.now + HEARTBEAT

    def send_entries(self, peer):
        prev = self.next_index[peer] - 1
        self.call(peer, "append_entries", leader_id=self.id,
                  prev_log_index=prev, prev_log_term=self.term_at(prev),
                  entries=self.log[prev:prev + MAX_ENTRIES], leader_commit=self.commit_index)

    def answer_leader(self, leader, body):
        prev, entries = body["prev_log_index"], body["entries"]
        is_current = body["term"] == self.current_term
        if is_current:
            self.state, self.leader = "follower", leader
            self.reset_election_timer()
        if is_current and self.term_at(prev) == body["prev_log_term"]:
            self.append(prev, entries)
            self.commit(min(body["leader_commit"], prev + len(entries)))
            self.call(leader, "append_entries_ok", success=True, match_index=prev + len(entries))
        else:
            # Ask for the entries after our last, or for the whole term that conflicts.
            retry = min(prev, len(self.log) + 1)
            while retry > 1 and self.term_at(retry - 1) == self.term_at(prev):
                retry -= 1
            self.call(leader, "append_entries_ok", success=False, conflict_index=max(retry, 1))

    def append(self, prev, entries):
        for place, entry in enumerate(entries):
            if self.term_at(prev + place + 1) != entry["term"]:
                # This deletes conflicting entries. They were never committed.
                self.log[prev + place:] = entries[place:]
                self.save(keep=prev + place)
                return

    def track_follower(self, peer, body):
        # Answers can arrive twice, and out of order.
        if body["success"] and body["match_index"] >= self.next_index[peer]:
            self.match_index[peer] = body["match_index"]
            self.next_index[peer] = body["match_index"] + 1
            self.advance_commit()
            if len(self.log) - body["match_index"] >= MAX_ENTRIES:
                self.send_entries(peer)
        elif not body["success"] and body["conflict_index"] < self.next_index[peer]:
            self.next_index[peer] = body["conflict_index"]
            self.send_entries(peer)

    def advance_commit(self):
        for index in sorted([len(self.log), *self.match_index.values()]):
            copies = 1 + sum(match >= index for match in self.match_index.values())
            # Older entries are committed only along with one of this term (section 5.4.2).
            if self.is_majority(copies) and self.term_at(index) == self.current_term:
                self.commit(index)

    def commit(self, index):
        for entry in self.log[self.commit_index:index]:
            self.commit_index += 1
            if entry["op"]:
                answer = self.execute(entry["op"])
                if self.state == "leader" and entry["term"] == self.current_term:
                    self.reply(entry["client"], entry["op"], answer)

    # ---- Clients (section 8)

    def serve(self, client, op):
        """Reads go through the log, too: only a majority proves that this node still leads."""
        if self.leader is None:
            self.reply(client, op, error(UNAVAILABLE, "no leader is known"))
        elif self.state != "leader":
            self.call(self.leader, "forward", client=client, op=op)
        elif (client, op["msg_id"]) not in self.requests:  # The network can double a message.
            self.requests.add((client, op["msg_id"]))
            self.propose(client, op)

    def execute(self, op):
        kind, key = op["type"], op["key"]
        if kind != "write" and key not in self.store:
            return error(NO_SUCH_KEY, "key not found")
        if kind == "read":
            return {"type": "read_ok", "value": self.store[key]}
        if kind == "cas" and self.store[key] != op["from"]:
            return {**error(OTHER_VALUE, "the key has another value"), "value": self.store[key]}
        self.store[key] = op["to"] if kind == "cas" else op["value"]
        return {"type": f"{kind}_ok"}

    # ---- The disk: a file with one line for each change

    def load(self):
        folder = os.environ.get("KVORUM_DATA")
        self.file = open(os.path.join(folder, "raft.jsonl"), "a+b") if folder else None
        if not self.file:
            return
        self.file.seek(0)
        *lines, torn = self.file.read().split(b"\n")
        self.file.truncate(self.file.tell() - len(torn))  # A crash can cut the last line.
        for record in map(json.loads, lines):
            self.current_term, self.voted_for = record["term"], record["vote"]
            self.log[record["keep"]:] = record["entries"]
        note(f"starts in term {self.current_term} with {len(self.log)} entries")

    def save(self, keep=None):
        """Saves term and vote, and the entries after the first `keep`. Call it before you send."""
        keep = len(self.log) if keep is None else keep
        self.reported = min(self.reported, keep)
        record = {
            "term": self.current_term,
            "vote": self.voted_for,
            "keep": keep,
            "entries": self.log[keep:],
        }
        if self.file:
            self.file.write(json.dumps(record).encode() + b"\n")
            self.file.flush()
            os.fsync(self.file.fileno())

    # ---- Helpers

    def term_at(self, index):
        if index > len(self.log):
            return None
        return self.log[index - 1]["term"] if index else 0

    def is_majority(self, count):
        return 2 * count > len(self.peers) + 1

    def call(self, peer, kind, **fields):
        self.send(peer, {"type": kind, "term": self.current_term, **fields})

    def reply(self, client, request, answer):
        self.send(client, {**answer, "in_reply_to": request["msg_id"]})

    def send(self, dest, body):
        outbox.append(json.dumps({"src": self.id, "dest": dest, "body": body}) + "\n")

    def report(self):
        """In simulated time: ends a step, asks for the next tick, and shows what to judge."""
        self.send("c0", {
            "type": "done", "next_tick": self.deadline, "state": self.state,
            "current_term": self.current_term, "voted_for": self.voted_for,
            "commit_index": self.commit_index,
            "log_kept": self.reported, "log": self.log[self.reported:],
        })
        self.reported = len(self.log)


outbox = []  # the lines for stdout


def error(code, text):
    return {"type": "error", "code": code, "text": text}


def note(text):
    print(text, file=sys.stderr, flush=True)


def messages():
    """Yields each message, and a tick when no message has come for 10 ms of real time."""
    unread, patience = b"", 0.01
    while True:
        if patience and not select.select([sys.stdin], [], [], patience)[0]:
            yield {"body": {"type": "tick"}}
            continue
        data = os.read(sys.stdin.fileno(), 1 << 16)
        if not data:
            return
        *lines, unread = (unread + data).split(b"\n")
        for message in map(json.loads, lines):
            if "now" in message:
                patience = None  # In simulated time, Kvorum sends the ticks.
            yield message


def main():
    node = None
    for message in messages():
        body, is_simulated = message["body"], "now" in message
        now = message["now"] if is_simulated else time.monotonic() * 1000
        if body["type"] == "init":
            node = Node(body, now)
            node.reply(message["src"], body, {"type": "init_ok", "ticks": True, "reuse": True})
        elif node is None:
            continue
        node.now = now
        if body["type"] not in ("init", "tick"):
            node.receive(message["src"], body)
        node.check_timer()
        if is_simulated:
            node.report()
        sys.stdout.write("".join(outbox))
        sys.stdout.flush()
        outbox.clear()


if __name__ == "__main__":
    main()
