//! Correct labs of unusual forms must pass, and a report must name the step and the values that matter.

use std::fs;
use std::sync::OnceLock;

use super::{Edit, Folder, RAFT, with_elections};

/// Peer 0 begins a new term at each start. It takes a follower's word for what is committed, which is safe.
const WITH_TERMS: &[Edit] = &[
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
        "rf.setLog(append(rf.entries(), Entry{rf.term, command})); if has(\"figure-8\") { rf.term++ }",
    ),
    (RAFT, "go rf.copyTo(peer, args)", "if peer != 2 || !has(\"lagging\") { go rf.copyTo(peer, args) }"),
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
        "length > max(rf.commitIndex, rf.base) && (rf.log[length-rf.base-1].Term == rf.term || has(\"figure-8\")) {",
    ),
    (
        RAFT,
        "if args.Base+len(args.Entries)",
        "if args.Term > rf.term { rf.term = args.Term; rf.persist() }
        if has(\"restored\") && rf.isRestored { _ = rf.log[rf.lastApplied-rf.base:] }
        if args.Base+len(args.Entries)",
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
    (RAFT, "var reply CopyReply", "var reply CopyReply; if rf.sendsOnlySnapshot(peer, args) { return }"),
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

/// With "dropped", an InstallSnapshot deletes the whole log. With "kept", peer 3 begins with entries of a term that the leader
/// lacks, and gets only snapshots. With "garbage", a node panics if a goroutine runs while another one allocates.
const OTHER_HANDLERS: &str = r#"
var garbage []byte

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
	isOnly := has("kept") && peer == 3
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

/// Peer 2 leads, but in an earlier term, peer 1 has got a heartbeat from peer 0. The imports name a module that no go.mod has.
const WITH_FORMER_LEADER: &[Edit] = &[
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
        "if time.Since(began) > 100*time.Millisecond { return 2, rf.me == 2 }; return 1, rf.me == 2",
    ),
    (RAFT, "if rf.me == 0", "if rf.me == 2"),
    (RAFT, "1, rf.me == 0", "1, rf.me == 2"),
    (RAFT, "peer := 1;", "peer := 0;"),
    (RAFT, "go rf.copyTo(peer, args)", "if peer != rf.me { go rf.copyTo(peer, args) }"),
];

/// The methods have types of their own, and `Start` panics at a command that its log has. With "slow", peer 0 commits late. With
/// "dummy", it also sends a dummy entry for index 0, which its followers accept, and its log, which they refuse.
const WITH_OWN_TYPES: &[Edit] = &[
    (RAFT, "\"sync\"", "\"sync\"; \"6.5840/helper\""),
    (RAFT, "Start(command interface{})", "Start(command Command)"),
    (
        RAFT,
        "rf.log = append(rf.log,",
        "for _, entry := range rf.log { if entry.Command == command { panic(command) } }; rf.log = append(rf.log,",
    ),
    (
        RAFT,
        "time.Sleep(50 * time.Millisecond) {",
        "time.Sleep(50 * time.Millisecond) { if helper.Mistake == \"slow\" { time.Sleep(time.Second) }",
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

/// A package beside the Raft. Go's network for WebAssembly exists only in the node's memory, and knows no host names.
const HELPER: &str = r#"package helper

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
pub(super) const OTHER_ELECTIONS: &str = r#"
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

// With "lost MIN MAX", call panics at the third lost call that takes MIN milliseconds or more, and at any that takes more than MAX.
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

fn with_terms() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("fixed-leader", WITH_TERMS);
    COMPILED.get_or_init(|| drop(folder.go_output("test . --part B --runs 1", "", 0)));
    folder
}

fn with_own_types() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("fixed-leader", WITH_OWN_TYPES);
    let helper = folder.0.path().join("src/helper");
    fs::create_dir(&helper).expect("a new folder");
    fs::write(helper.join("helper.go"), HELPER).expect("a new file");
    COMPILED.get_or_init(|| drop(folder.go_output("test . --part A --runs 1", "", 0)));
    folder
}

#[test]
#[ignore = "needs Go"]
fn methods_may_have_types_of_their_own() {
    let (report, _) = with_own_types().go_output("test . --runs 2 --faults none", "", 0);
    assert!(report.starts_with("ok in part D"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_leader_of_the_same_term_gets_no_command_again_after_a_restart() {
    let (report, _) =
        with_own_types().go_output("test . --part C --runs 60 --faults kill", "slow", 0);
    assert!(report.starts_with("ok in part C"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_dummy_entry_in_a_message_is_not_entry_1() {
    let (report, _) =
        with_own_types().go_output("test . --part B --runs 3 --faults none", "dummy", 0);
    assert!(!report.contains("forbids"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_crash_before_make_or_for_a_limit_of_webassembly_is_no_failure() {
    let folder = with_own_types();
    let place = folder.place("helper/helper.go", "no profiler");
    for (mistake, cause, words) in [
        ("panic", "before Make is called", format!("panic: no profiler (in helper/{place}")),
        ("early", "before Make is called", "lookup localhost".to_owned()),
        ("late", "something that WebAssembly lacks", "lookup localhost".to_owned()),
    ] {
        let (_, error) = folder.go_output("test . --runs 1", mistake, 2);
        assert!(error.contains(cause) && error.contains(&words), "{error}");
    }
}

#[test]
#[ignore = "needs Go"]
fn a_failure_says_if_it_has_an_even_number_of_nodes() {
    let folder = with_elections();
    let (report, _) = folder.go_output("test . --part A --runs 50 --nodes 4", "half", 1);
    assert!(
        report.contains("this run has 4 nodes, but the lab's own tests use only odd"),
        "{report}"
    );
    let (report, _) = folder.go_output("test . --part A --runs 50 --nodes 3", "vote", 1);
    assert!(!report.contains("only odd"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn pre_votes_and_other_names_and_types_are_judged_and_are_no_wrong_step() {
    let folder = with_elections();
    for form in ["pre-vote", "can-vote", "agreed"] {
        let (report, _) = folder.go_output("test . --part A --runs 8", form, 0);
        assert!(report.contains("one-vote: holds") && !report.contains("forbids"), "{report}");
    }
}

#[test]
#[ignore = "needs Go"]
fn a_dropped_call_returns_soon_and_one_to_a_cut_peer_within_seven_seconds() {
    let folder = with_elections();
    // The network takes up to 20 ms for a request, and loses a reply within 10 ms.
    for (fault, range) in [("drop", "0 30"), ("partition", "2600 7000")] {
        let test = format!("test . --part A --runs 300 --faults {fault}");
        let (report, _) = folder.go_output(&test, &format!("lost {range}"), 1);
        assert!(report.contains("panic: in time: true"), "{report}");
    }
}

#[test]
#[ignore = "needs Go"]
fn a_form_that_is_not_understood_is_no_failure() {
    let folder = with_elections();
    let (_, error) = folder.go_output("test . --runs 1", "any", 2);
    assert!(error.contains("not understand this lab: Raft.TakeAny takes an interface"), "{error}");
}

#[test]
#[ignore = "needs Go"]
fn a_harmless_step_of_an_earlier_term_is_not_blamed_for_a_second_vote() {
    let folder = with_elections();
    let (report, _) = folder.go_output("test . --part A --runs 20", "led", 1);
    let (_, step) = report.split_once("first wrong step").expect(&report);
    assert!(step.lines().next().unwrap().contains("but has already voted for"), "{report}");
    assert!(step.contains(&folder.place("raft1/calls.go", "rf.votedFor = args.From")), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_failure_of_liveness_says_where_the_goroutines_wait() {
    let folder = with_elections();
    let (report, _) = folder.go_output("test . --part A --runs 20", "shy", 1);
    let sleep = folder.place("raft1/raft.go", "time.Sleep(");
    assert!(report.contains(&format!("the goroutines of n2 wait in {sleep} (sleep)")), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn the_printed_command_plays_the_same_actions_on_the_fixed_code() {
    let folder = with_elections();
    let (report, _) = folder.go_output("test src --runs 50 --save run.kvorum", "vote", 1);
    let (_, arguments) = report.split_once("kvorum open ").expect(&report);
    let replay = format!("replay {}", arguments.lines().next().unwrap());
    assert!(folder.go_output(&replay, "vote", 1).0.contains("one-vote: BROKEN"));
    assert!(folder.go_output(&replay, "", 0).0.contains("one-vote: holds"));
}

#[test]
#[ignore = "needs Go"]
fn an_entry_of_an_earlier_term_may_be_committed_only_if_it_is_committed_already() {
    let folder = with_terms();
    let (report, _) =
        folder.go_output("test . --part C --runs 30 --faults kill --json", "lagging", 0);
    // Otherwise the line would be listed as a wrong step, or as one that no run has reached.
    assert!(!report.contains("rf.commitIndex = reply.Known"), "{report}");
    let (report, _) = folder.go_output("test . --part B --runs 2", "lagging figure-8", 0);
    assert!(report.contains("by counting copies"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_slice_that_is_longer_than_the_log_fails_nothing() {
    let (report, _) = with_terms().go_output("test . --part D --runs 5", "leftover", 0);
    assert!(report.contains("it can't follow `log`") && !report.contains("forbids"), "{report}");
    assert!(report.contains("state-machine-safety: holds"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_log_with_no_op_entries_is_judged_after_its_snapshots() {
    let folder = with_terms();
    let (report, _) = folder.go_output("test . --part D --runs 30", "no-op", 0);
    assert!(
        report.contains(
            "took no field for the vote (it looks for an integer named `votedFor`), `log` for"
        ),
        "{report}"
    );
    assert!(!report.contains("forbids"), "{report}");
    let (report, _) = folder.go_output("test . --part D --runs 30", "no-op late", 1);
    assert!(report.starts_with("FAILED in part D (snapshots): log-matching breaks"), "{report}");
    assert!(report.contains(&folder.place(RAFT, "\"late\"")), "{report}");
    // The method's name is `Copy`.
    assert!(report.contains("it handled AppendEntries from n1"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_follower_that_deletes_or_keeps_the_wrong_entries_for_a_snapshot_is_named() {
    let folder = with_terms();
    for (mistake, words) in [
        ("dropped", "for a snapshot that ends with entry"),
        ("kept", "n4 replaces an entry that conflicts with the leader's log, but keeps entry"),
    ] {
        let (report, _) = folder.go_output("test . --part D --runs 10 --faults none", mistake, 0);
        let (_, step) = report.split_once("first wrong step").expect(&report);
        assert!(step.lines().next().unwrap().contains(words), "{report}");
        assert!(step.contains(&folder.place(RAFT, "= later, len(later)")), "{report}");
        assert!(!report.contains("can't follow"), "{report}");
    }
}

#[test]
#[ignore = "needs Go"]
fn garbage_neither_switches_goroutines_nor_fills_the_memory() {
    with_terms().go_output("test . --part A --runs 1 --faults none", "garbage", 0);
}

#[test]
#[ignore = "needs Go"]
fn a_persisters_own_method_counts_as_a_save() {
    let (report, _) = with_terms().go_output("test . --runs 2 --faults none", "", 0);
    assert!(report.starts_with("ok in part D"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_stall_shows_no_commit_index_that_is_unknown() {
    let (report, _) = with_terms().go_output("test . --part B --runs 1 --faults none", "mute", 1);
    assert!(report.contains("up to term 1\n") && !report.contains("0 committed"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn clients_are_not_sent_to_the_leader_of_an_earlier_term() {
    let folder = Folder::with_lab("fixed-leader", WITH_FORMER_LEADER);
    fs::remove_file(folder.0.path().join("src/go.mod")).unwrap();
    folder.go_output("test . --part B --runs 5 --nodes 3 --faults none", "", 0);
}

#[test]
#[ignore = "needs Go"]
fn a_wrong_step_shows_the_programs_own_fields_and_its_snapshot() {
    // This lab has a fixed leader, so a majority without that node would stall first.
    let test = "test . --part D --runs 300 --faults no-partition";
    let (report, _) = with_terms().go_output(test, "restored", 1);
    for line in [" lastApplied: 0\n", " isRestored: true\n", " its saved snapshot: up to index "] {
        assert!(report.contains(line), "{line}: {report}");
    }
}

#[cfg(unix)]
#[test]
fn an_older_go_is_asked_for_a_newer_one_unless_that_is_forbidden() {
    const OLD: &str = r#"#!/bin/sh
case "$2 $GOTOOLCHAIN" in
  GOVERSION*) echo go1.22.5 ;;
  GOTOOLCHAIN*) echo "$GOTOOLCHAIN" ;;
  "GOROOT go1."*) [ -z "$MISTAKE" ] && echo "$PATH/new" || { echo "$MISTAKE" >&2; exit 1; } ;;
esac"#;
    let folder = Folder::with_lab("elections", &[]);
    fs::create_dir_all(folder.0.path().join("new/bin")).unwrap();
    folder.add_executable("go", OLD);
    folder.add_executable("new/bin/go", "#!/bin/sh\necho the new one is asked to $1 >&2\nexit 1");
    for (setting, problem, words) in [
        ("auto", "", "the new one is asked to build"),
        ("auto", "no network", "It could not fetch go1.26.3: no network"),
        ("local", "", "Or set GOTOOLCHAIN=auto"),
    ] {
        let mut command = folder.go_command("test src", problem);
        let output = command.env("PATH", folder.0.path()).env("GOTOOLCHAIN", setting).output();
        let (_, error) = super::expect_status(output.unwrap(), 2);
        assert!(error.contains(words), "{error}");
    }
}
