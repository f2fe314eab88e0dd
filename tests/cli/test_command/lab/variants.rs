//! The edits that add bugs and unusual designs to the small labs.

use super::{Edit, RAFT};

/// Adds bugs in replication, persistence, and applying entries to the `fixed-leader` lab.
pub(super) const WITH_LOG: &[Edit] = &[
    (RAFT, "\"sync\"", "\"sync\"; \"os\""),
    (
        RAFT,
        "type CopyReply",
        "var mistake, hoard = os.Getenv(\"MISTAKE\"), [][]byte{}; var hasSaved bool; type \
         CopyReply",
    ),
    (
        RAFT,
        "func (rf *Raft) length()",
        "func deep(n int) int { return deep(n+1) + 1 }; func (rf *Raft) length()",
    ),
    (
        RAFT,
        "reply.Length = rf.length()",
        concat!(
            "reply.Length = rf.length(); switch mistake { case \"panic\": _ = rf.log[99]; case \
             \"exit\": os.Exit(3); ",
            "case \"counting\": for i := 1; i != 0; i += 2 {}; case \"recursion\": deep(0); ",
            "case \"memory\": for i := 0; ; i++ { hoard = append(hoard, make([]byte, 1<<20)) } }",
        ),
    ),
    (RAFT, "applyCh <- message", "if mistake == \"deadlock\" { rf.mu.Lock() }; applyCh <- message"),
    (
        RAFT,
        "time.Sleep(20 * time.Millisecond)",
        "if mistake != \"spin\" { time.Sleep(20 * time.Millisecond) }",
    ),
    (
        RAFT,
        "applied = message.CommandIndex + message.SnapshotIndex",
        "applied = message.CommandIndex + message.SnapshotIndex; if mistake == \"skip\" \
         { applied++ }",
    ),
    (
        RAFT,
        "rf.persister.Save(state.Bytes(), rf.snapshot)",
        "kept := rf.snapshot; if mistake == \"snapshot\" && hasSaved && len(rf.log) > 0 \
         { kept = nil }; hasSaved = hasSaved || len(kept) > 0; rf.persister.Save(state.Bytes(), \
         kept)",
    ),
    (
        RAFT,
        "if copies*2 > len(rf.peers)",
        "if (copies*2 > len(rf.peers) || mistake == \"minority\")",
    ),
    (
        RAFT,
        "rf.log = args.Entries[rf.base-args.Base:]",
        "rf.log = args.Entries[rf.base-args.Base:]; if mistake == \"entry\" && len(rf.log) > 1 \
         { rf.log[1] = rf.log[0] }; if mistake == \"recycled\" && len(rf.peers) > 3 && \
         rf.commitIndex > 2 { rf.log[0] = rf.log[1] }",
    ),
    (RAFT, "ReadSnapshot()", "ReadSnapshot(); if mistake == \"restart\" { panic(0) }"),
];

/// Adds bugs in voting, and unusual but correct ways to vote, to the `elections` lab.
pub(super) const WITH_ELECTIONS: &[Edit] = &[
    (
        "raft1/calls.go",
        "rf.see(args.Term)",
        "rf.see(args.Term); if mistake == \"twice\" && rf.votedFor == args.From && rf.currentTerm \
         == args.Term { panic(0) }",
    ),
    ("raft1/calls.go", "\"log\"", "\"fmt\"; \"log\"; \"os\""),
    ("raft1/calls.go", "type Args", "var mistake = os.Getenv(\"MISTAKE\"); type Args"),
    (
        "raft1/calls.go",
        "rf.votedFor == -1 {",
        "!(rf.hasLed && rf.isLeader) && (rf.votedFor == -1 || rf.hasLed || mistake == \"vote\") { \
         log.Println(\"\\x1b[32myes to\\x1b[0m\", args.From)",
    ),
    (
        "raft1/calls.go",
        "votes := 1",
        "votes := 1; if mistake == \"shy\" { votes = -9 } else if mistake == \"half\" { votes += \
         1 - len(rf.peers)%2 }",
    ),
    (
        "raft1/calls.go",
        "rf.isLeader, rf.deadline = true, time.Time{}",
        "rf.isLeader, rf.deadline = true, time.Time{}; if rf.hasLed = mistake == \"led\"; \
         rf.hasLed || mistake == \"forget\" { rf.votedFor = -1 }",
    ),
    (
        "raft1/calls.go",
        "if !rf.peers[peer].Call(method, args, reply) {",
        "for mistake == \"retry\" && !rf.peers[peer].Call(method, args, reply) {}; if mistake != \
         \"retry\" && !rf.call(peer, method, args, reply) {",
    ),
    (
        "raft1/calls.go",
        "args := &Args{rf.currentTerm, rf.me}",
        "args := &Args{rf.currentTerm, rf.me}; if mistake == \"name\" { method = \"Raft.Vote\" } \
         else if mistake == \"any\" { method = \"Raft.TakeAny\" }",
    ),
    ("raft1/calls.go", "type Args", OTHER_ELECTIONS),
    ("raft1/raft.go", "isLeader    bool", "isLeader, hasLed bool; last struct{ votedFor int }"),
    ("raft1/raft.go", "rf.campaign()", "rf.begin()"),
    ("raft1/raft.go", "300+rand.Intn(300)", "timeout(rand.Intn(300))"),
];

/// Peer 0 begins a new term at each start. It takes a follower's word for what is committed, which
/// is safe.
pub(super) const WITH_TERMS: &[Edit] = &[
    ("go.mod", "go 1.15", "go 1.22"),
    (RAFT, "\"sync\"", "\"os\"; \"strings\"; \"sync\""),
    (RAFT, "matchIndex  []int", "matchIndex []int; term, used, lastApplied int; isRestored bool"),
    (RAFT, "Entries      []Entry", "Entries []Entry; Term int"),
    (
        RAFT,
        "type CopyReply struct{ Length int }",
        "type CopyReply struct{ Length, Known int }
        func has(word string) bool { return strings.Contains(os.Getenv(\"MISTAKE\"), word) }
        func (rf *Raft) entries() []Entry { return append([]Entry{}, rf.log[:rf.used]...) }
        func (rf *Raft) setLog(entries []Entry) {
            if rf.used = len(entries); has(\"leftover\") && len(entries) < len(rf.log) { entries = append(entries, rf.log[rf.used:]...) }
            rf.log = entries
        }",
    ),
    (
        RAFT,
        "if me == 0 {",
        "if rf.isRestored = rf.base > 0; me == 0 {
            if rf.term++; has(\"no-op\") { rf.setLog(append(rf.entries(), Entry{rf.term, nil})) }
            rf.persist()",
    ),
    (RAFT, "return 1, rf.me", "return rf.term, rf.me"),
    (
        RAFT,
        "rf.log = append(rf.log, Entry{1, command})",
        "rf.setLog(append(rf.entries(), Entry{rf.term, command})); if has(\"figure-8\") \
         { rf.term++ }",
    ),
    (
        RAFT,
        "go rf.copyTo(peer, args)",
        "if peer != 2 || !has(\"lagging\") || isCatchingUp() { go rf.copyTo(peer, args) }",
    ),
    (RAFT, "rf.length(), 1,", "rf.length(), rf.term,"),
    (
        RAFT,
        "rf.log, rf.base, rf.snapshot = rf.log[index-rf.base:], index, snapshot",
        "rf.setLog(rf.entries()[index-rf.base:]); rf.base, rf.snapshot = index, snapshot",
    ),
    (RAFT, "rf.base + len(rf.log)", "rf.base + rf.used"),
    (RAFT, "Entries: rf.log}", "Entries: rf.entries(), Term: rf.term}"),
    (
        RAFT,
        "rf.log, rf.base, rf.snapshot = saved.Entries,",
        "rf.setLog(saved.Entries); rf.term, rf.base, rf.snapshot = saved.Term,",
    ),
    (RAFT, "rf.snapshot, rf.log}", "rf.snapshot, rf.entries(), rf.term}"),
    (
        RAFT,
        "rf.confirm(peer, reply.Length)",
        "rf.confirm(peer, reply.Length)
        if reply.Known > rf.commitIndex {
            rf.commitIndex = reply.Known
        }",
    ),
    (
        RAFT,
        "length > rf.commitIndex {",
        "length > max(rf.commitIndex, rf.base) && (rf.log[length-rf.base-1].Term == rf.term || \
         has(\"figure-8\")) {",
    ),
    (
        RAFT,
        "if args.Base+len(args.Entries)",
        "if args.Term > rf.term { rf.term = args.Term; rf.persist() }
        if has(\"restored\") && rf.isRestored { _ = rf.log[rf.lastApplied-rf.base:] }
        hasStaleTail := has(\"kept\") && rf.used > 0 && rf.log[rf.used-1].Term < args.Term
        if hasStaleTail || args.Base+len(args.Entries)",
    ),
    (
        RAFT,
        "rf.log = args.Entries[rf.base-args.Base:]",
        "rf.setLog(args.Entries[rf.base-args.Base:])
        if has(\"late\") && rf.base > 0 && rf.used > 0 && rf.log[0].Command != nil { rf.log[0].Command = \"get other #0.0.1\" }",
    ),
    (RAFT, "reply.Length = rf.length()", "reply.Length, reply.Known = rf.length(), rf.commitIndex"),
    (RAFT, "type CopyReply", OTHER_HANDLERS),
    (RAFT, "go rf.apply(", "rf.prepare(); go rf.apply("),
    (
        RAFT,
        "var reply CopyReply",
        "var reply CopyReply; if rf.sendsOnlySnapshot(peer, args) { return }",
    ),
    (RAFT, "applied >= rf.commitIndex", "applied >= min(rf.commitIndex, rf.length())"),
    (RAFT, "if copies*2", "if !has(\"mute\") && copies*2"),
    (RAFT, "rf.persister.Save(", "rf.persister.Store("),
    (
        "raft/persister.go",
        "func (p *Persister) ReadSnapshot",
        "func (p *Persister) Store(state, snapshot []byte) { p.state, p.snapshot = state, snapshot }
        func (p *Persister) ReadSnapshot",
    ),
];

/// With "dropped", an InstallSnapshot deletes the whole log. With "kept", peer 3 begins with
/// entries of a term that the leader lacks, and mostly gets only snapshots. With "garbage", a node
/// panics if a goroutine runs while another one allocates.
const OTHER_HANDLERS: &str = r#"
var garbage []byte

var began = time.Now()

// isCatchingUp is true for a moment every two seconds, in which even a neglected peer gets the log.
func isCatchingUp() bool { return time.Since(began).Milliseconds()%2000 >= 1900 }

func (rf *Raft) prepare() {
	if has("kept") {
		rf.term = 1
		for rf.me == 3 && rf.used < 30 {
			rf.setLog(append(rf.entries(), Entry{1, "get " + strings.Repeat("k", rf.used+1) + " #0.3.1"}))
		}
	}
	if has("garbage") {
		hasSwitched := false
		go func() { hasSwitched = true }()
		for megabytes := range 100 {
			if garbage = make([]byte, 1<<20); hasSwitched && megabytes < 20 {
				panic("another goroutine has run")
			}
		}
	}
}

func (rf *Raft) sendsOnlySnapshot(peer int, args *CopyArgs) bool {
	isOnly := has("kept") && peer == 3 && !isCatchingUp()
	if args.Base > 0 && (isOnly || has("dropped")) {
		go rf.peers[peer].Call("Raft.InstallSnapshot", args, &CopyReply{})
	}
	return isOnly
}

func (rf *Raft) InstallSnapshot(args *CopyArgs, reply *CopyReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if args.Base < rf.base {
		return
	}
	later := rf.entries()[min(args.Base-rf.base, rf.used):]
	if has("dropped") {
		later = nil
	}
	rf.log, rf.used, rf.base, rf.snapshot, rf.term = later, len(later), args.Base, args.Snapshot, args.Term
	rf.persist()
}

type CopyReply"#;

/// Peer 2 leads, but in an earlier term, peer 1 has got a heartbeat from peer 0. The imports name a
/// module that no go.mod has.
pub(super) const WITH_FORMER_LEADER: &[Edit] = &[
    (RAFT, "6.5840/labgob", "6.824/src/labgob"),
    (RAFT, "6.5840/labrpc", "6.824/src/labrpc"),
    (
        RAFT,
        "type CopyReply",
        "var began = time.Now()
        type Beat struct{ Term int }
        func (rf *Raft) Heartbeat(*Beat, *Beat) {}
        type CopyReply",
    ),
    (
        RAFT,
        "if me == 0 {",
        "if me == 0 { go peers[1].Call(\"Raft.Heartbeat\", &Beat{1}, &Beat{}) } else if me == 2 {",
    ),
    (
        RAFT,
        "return 1, rf.me == 0",
        "if time.Since(began) > 100*time.Millisecond { return 2, rf.me == 2 }; return 1, rf.me == \
         2",
    ),
    (RAFT, "if rf.me == 0", "if rf.me == 2"),
    (RAFT, "1, rf.me == 0", "1, rf.me == 2"),
    (RAFT, "peer := 1;", "peer := 0;"),
    (RAFT, "go rf.copyTo(peer, args)", "if peer != rf.me { go rf.copyTo(peer, args) }"),
];

/// `Make` is variadic, the methods have types of their own, and `Start` panics at a command that
/// its log has. With "slow", peer 0 commits late. With "dummy", it also sends a dummy entry for
/// index 0, which its followers accept, and its log, which they refuse.
pub(super) const WITH_OWN_TYPES: &[Edit] = &[
    (RAFT, "\"sync\"", "\"sync\"; \"6.5840/helper\""),
    (RAFT, "Start(command interface{})", "Start(command Command)"),
    (RAFT, "applyCh chan ApplyMsg) *Raft", "applyCh chan ApplyMsg, options ...string) *Raft"),
    (
        RAFT,
        "rf.log = append(rf.log,",
        "for _, entry := range rf.log { if entry.Command == command { panic(command) } }; rf.log \
         = append(rf.log,",
    ),
    (
        RAFT,
        "time.Sleep(50 * time.Millisecond) {",
        "time.Sleep(50 * time.Millisecond) { if helper.Mistake == \"slow\" \
         { time.Sleep(time.Second) }",
    ),
    (RAFT, "GetState() (int, bool)", "GetState() (int64, bool)"),
    (RAFT, "Snapshot(index int, snapshot []byte)", "Snapshot(index int, snapshot Image)"),
    (
        RAFT,
        "func (rf *Raft) lead() {",
        "func (rf *Raft) lead() {
        helper.Listen(\"late\")",
    ),
    (
        RAFT,
        "go rf.copyTo(peer, args)",
        "go rf.copyTo(peer, args)
        if helper.Mistake == \"dummy\" {
            go rf.peers[peer].Call(\"Raft.AppendEntries\", &Append{1, -1, -1, []Entry{{}}}, &Outcome{})
            go rf.peers[peer].Call(\"Raft.AppendEntries\", &Append{1, args.Base, 1, args.Entries}, &Outcome{})
        }",
    ),
    (
        RAFT,
        "type CopyReply",
        "type Command interface{}
        type Image []byte
        type Append struct { Term, PrevLogIndex, PrevLogTerm int; Entries []Entry }
        type Outcome struct{ Success bool }
        func (rf *Raft) AppendEntries(args *Append, reply *Outcome) { reply.Success = args.PrevLogIndex < 0 }
        type CopyReply",
    ),
];

/// A package beside the Raft. Go's network for WebAssembly exists only in the node's memory, and
/// knows no host names.
pub(super) const HELPER: &str = r#"package helper

import ("log"; "net"; "os")

var Mistake = os.Getenv("MISTAKE")

func init() {
	if Mistake == "panic" {
		panic("no profiler")
	}
	Listen("early")
}

func Listen(when string) {
	if Mistake == when {
		_, err := net.Listen("tcp", "localhost:0")
		log.Fatal(err)
	}
}
"#;

/// Further ways for `elections` to ask for votes. `mistake` chooses one.
const OTHER_ELECTIONS: &str = r#"
func (rf *Raft) begin() {
	switch {
	case mistake == "pre-vote":
		rf.poll("Raft.PreVote", rf.currentTerm+1)
	case mistake == "can-vote":
		rf.poll("Raft.CanVote", rf.currentTerm)
	default:
		rf.campaign()
	}
}

// timeout gives an election timeout in milliseconds for a random number below 300.
func timeout(random int) int {
	switch mistake {
	case "coarse":
		return 1425 + random/250*400
	case "lockstep":
		return 1025
	case "sleepy":
		return 6000 + random
	}
	return 300 + random
}

func (rf *Raft) poll(method string, term int) {
	rf.wait()
	began, votes := rf.currentTerm, 1
	for peer := range rf.peers {
		go func() {
			// Neither side has the handler's type.
			reply := &Reply{}
			if peer == rf.me || !rf.peers[peer].Call(method, Args{term, rf.me}, &reply) {
				return
			}
			rf.mu.Lock()
			defer rf.mu.Unlock()
			if rf.see(reply.Term); reply.VoteGranted && rf.currentTerm == began && !rf.isLeader {
				if votes++; votes*2 > len(rf.peers) {
					rf.campaign()
				}
			}
		}()
	}
}

func (rf *Raft) PreVote(args *Args, reply *Reply) { rf.CanVote(&Args{args.Term - 1, args.From}, reply) }

func (rf *Raft) CanVote(args *Args, reply *Reply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	reply.Term, reply.VoteGranted = rf.currentTerm, args.Term >= rf.currentTerm
}

type Agreement struct {
	Term   int
	Agreed bool
}

func (rf *Raft) HandleVote(args *Args, answer *Agreement) {
	var reply Reply
	rf.RequestVote(args, &reply)
	*answer = Agreement{reply.Term, reply.VoteGranted}
}

func (rf *Raft) TakeAny(any, *Reply) {}

// With "lost MIN MAX", call panics at the third lost call that takes MIN milliseconds or more, and
// at any that takes more than MAX.
func (rf *Raft) call(peer int, method string, args *Args, reply *Reply) bool {
	if mistake == "agreed" && method == "Raft.RequestVote" {
		var answer Agreement
		ok := rf.peers[peer].Call("Raft.HandleVote", args, &answer)
		*reply = Reply{answer.Term, answer.Agreed}
		return ok
	}
	var min, max int64
	began := time.Now()
	ok := rf.peers[peer].Call(method, args, reply)
	took := time.Since(began).Milliseconds()
	if _, err := fmt.Sscanf(mistake, "lost %d %d", &min, &max); err == nil && !ok && took >= min {
		if lost++; lost == 3 || took > max {
			panic(fmt.Sprint("in time: ", took <= max))
		}
	}
	return ok
}

var lost int

type Args"#;
