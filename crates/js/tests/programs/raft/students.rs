//! Bugs as students make them, in Rafts with helpers, an outbox, batches and reads without an
//! entry: each is found, with its line.

use expect_test::expect;
use kvorum_diagnosis::{Explanation, explain, explain_stall};
use kvorum_js::JavaScript;
use kvorum_raft::store::Word;
use kvorum_script::recording::Recording;
use kvorum_script::{Runner, Verbosity};
use kvorum_sim::check::Property;
use kvorum_sim::program::install;
use test_support::sweep;

use super::styles::edited;
use super::{background, run_program, steered_search};

const LAB_CLASS: &str = include_str!("data/lab-class.js");
const READY_LOOP: &str = include_str!("data/ready-loop.js");
pub(super) const SMALL_BATCHES: &str = include_str!("data/small-batches.js");
const LOG_MODULE: &str = include_str!("data/log-module.js");
pub(super) const TICKS: &str = include_str!("data/ticks-and-outbox.js");
pub(super) const GO_LAB: &str = include_str!("data/go-lab-class.js");
pub(super) const FUNCTIONS: &str = include_str!("data/ticking-functions-outbox.js");
pub(super) const SENTINEL: &str = include_str!("data/sentinel-and-batches.js");
pub(super) const PIPELINE: &str = include_str!("data/pipeline-and-follower-reads.js");
const ROLE_TABLES: &str = include_str!("data/role-tables.js");

/// The budget of a search: several turns of each tactic.
pub(super) const EVENTS: u64 = 150_000;

/// Plants a bug, and asserts that a cause of the finding, or the origin of its message, contains
/// `line`.
#[track_caller]
fn assert_bug_traced_to(program: &str, edit: (&str, &str), line: &str) -> Explanation {
    let search = steered_search(&edited(program, &[edit]), 0, EVENTS);
    let run = search.finding().expect("a finding");
    let why = match &run.report.wrong_step {
        Some(step) => explain(&run.recording, run.report.events, step),
        None => explain_stall(&run.recording, run.report.events),
    };
    let origin = why.origin.iter().map(|(_, text)| text);
    let mut texts = why.causes.iter().map(|it| &it.text).chain(origin);
    assert!(texts.any(|it| it.contains(line)), "{:?}: {why:?}", run.report);
    why
}

/// Runs a script on three nodes, after n1 has become the leader.
fn run_with_leader(program: &str, script: &str) -> Runner {
    let beginning = format!(
        "cluster 3 seed 1\nprogram {}\nnetwork latency 2ms\ntimeout n1\nwait leader\n",
        Word(program)
    );
    install(&JavaScript);
    let mut runner = Runner::new(Verbosity::Summary);
    // The script ends where a property breaks.
    let _ = runner.run_script(&(beginning + script));
    runner
}

/// Runs a script as `run_with_leader` does, and explains its wrong step.
fn explain_wrong_step(program: &str, script: &str) -> Explanation {
    let runner = run_with_leader(program, script);
    let step = runner.run().wrong_step().expect("a wrong step");
    explain(&Recording::of(&runner), runner.run().cluster().events(), &step)
}

#[test]
#[ignore = "thorough"]
fn the_search_reports_nothing_for_correct_programs() {
    for program in [LAB_CLASS, READY_LOOP, SMALL_BATCHES, LOG_MODULE] {
        let search = steered_search(program, 0, sweep::size(4_000, 12_000));
        assert_eq!((search.finding(), search.warning()), (None, None));
    }
}

#[test]
#[ignore = "thorough"]
fn a_follower_may_answer_a_late_append_with_its_commit_index() {
    // n2 learns that entry 3 is committed, while the leader does not hear that n2 has it.
    let script = "network latency 2ms\ntimeout n1\nwait leader\nwait 100ms\nset a 1 via n1\nwait 100ms
        cut n2 -> n1\nset a 2 via n1\nwait 100ms\nset a 3 via n1\nwait 100ms\nset a 4 via n1\nwait 100ms\nexpect commit 5 on n1";
    let run = run_program(READY_LOOP, script).unwrap();

    assert_eq!((run.violation(), run.wrong_step()), (None, None));
}

#[test]
#[ignore = "thorough"]
fn a_wrong_match_index_is_traced_to_the_line_that_set_it() {
    let right = "success) {\n      this.matchIndex[from] = Math.max(this.matchIndex[from], \
        reply.matchIndex);";
    let edit = (right, "success) {\n      this.matchIndex[from] = this.lastLogIndex();");

    let why = assert_bug_traced_to(LAB_CLASS, edit, "[from] = this.lastLogIndex()");

    expect!["n1 set `matchIndex.n3` to 2 at 0.023s, but n3 doesn't have the leader's entry 2"]
        .assert_eq(background(&why));
}

/// Without a comparator, JavaScript sorts numbers as strings.
#[test]
#[ignore = "thorough"]
fn a_wrong_commit_with_correct_match_indexes_is_traced_to_the_calculation() {
    let edit = ("sort((a, b) => b - a)", "sort().reverse()");

    let why = assert_bug_traced_to(LOG_MODULE, edit, "sort().reverse()");

    assert_eq!(why.background, None);
}

#[test]
#[ignore = "thorough"]
fn a_wrong_majority_size_is_traced_to_its_helper() {
    let half = "Math.ceil((node.peers.length + 1) / 2)";

    assert_bug_traced_to(LOG_MODULE, ("Math.floor((node.peers.length + 1) / 2) + 1", half), half);
}

#[test]
#[ignore = "thorough"]
fn counting_a_vote_twice_is_not_blamed_on_the_majority_helper() {
    let edit = ("if (!r.granted.includes(from)) ", "");

    let why = assert_bug_traced_to(READY_LOOP, edit, "r.granted.push(from)");

    assert!(why.causes.iter().all(|it| !it.text.starts_with("const quorum")), "{why:?}");
}

#[test]
#[ignore = "thorough"]
fn a_wrong_commit_in_a_helper_is_traced_to_its_caller() {
    let edit = ("if (termOf(r.hard, index) === r.hard.epoch) ", "");

    assert_bug_traced_to(READY_LOOP, edit, "commitTo(r, index);");
}

#[test]
#[ignore = "thorough"]
fn a_message_from_a_helper_is_traced_to_the_line_that_made_it() {
    let whole = "{ index: Log.last_index(this.log) }";

    assert_bug_traced_to(LOG_MODULE, ("{ index: last_new }", whole), whole);
}

#[test]
#[ignore = "thorough"]
fn a_stale_read_from_a_new_leader_is_explained() {
    let edit = ("Math.max(this.volatile.commit, l.noopIndex)", "this.volatile.commit");

    let why = assert_bug_traced_to(SMALL_BATCHES, edit, "const index = this.volatile.commit");

    expect!["entry 3 was committed before the read arrived, but n3's commit index is only 0. n3 hasn't yet committed an entry from its own term (2)"].assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn a_stale_read_from_a_deposed_leader_is_explained() {
    let edit = ("if (read.ctx <= m.ctx) ", "");

    let why = assert_bug_traced_to(READY_LOOP, edit, "read.acks.add(from)");

    expect!["entry 3 was committed before the read arrived, but n2's commit index is only 1. n2 is responding as the leader of term 1, but n3 took over at 0.033s"].assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn a_response_to_a_request_of_an_earlier_term_is_found() {
    let edit = (
        "m.request.term !== this.persistent.term) return;\n    l.acked",
        "m.term !== this.persistent.term) return;\n    l.acked",
    );

    assert_bug_traced_to(SMALL_BATCHES, edit, "m.request.seq");
}

#[test]
#[ignore = "thorough"]
fn a_vote_that_a_heartbeat_clears_is_found() {
    let buggy = "this.volatile.leader = from; this.persistent.votedFor = null;";
    let edit = ("this.volatile.leader = from;", buggy);

    assert_bug_traced_to(SMALL_BATCHES, edit, buggy);
}

#[test]
#[ignore = "thorough"]
fn a_snapshot_without_request_results_is_traced_to_its_creation() {
    let edit = (", results: { ...this.results } }", " }");

    assert_bug_traced_to(LAB_CLASS, edit, "this.snapshot = { kv:");
}

#[test]
#[ignore = "thorough"]
fn merging_a_snapshot_into_the_store_is_traced_to_the_restore() {
    let merged =
        "Store.load({ values: [...this.kv.values, ...msg.image.values], seen: msg.image.seen })";

    assert_bug_traced_to(LOG_MODULE, ("Store.load(msg.image)", merged), merged);
}

#[test]
#[ignore = "thorough"]
fn a_reply_for_an_overwritten_entry_is_traced_to_the_pending_write() {
    let edit = ("this.pending_writes.clear();", "");

    let why = assert_bug_traced_to(LOG_MODULE, edit, "this.pending_writes.set(");

    expect![
        "n2 responded to request 2 at 0.051s, even though the request's entry had been overwritten"
    ]
    .assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn a_stall_names_the_lines_of_the_exchange_that_repeats() {
    let edit = ("prev < base.index", "prev <= base.index");

    let why = assert_bug_traced_to(READY_LOOP, edit, "prev <= base.index");

    expect!["n4 hears from leader n1 but is stuck at 0 of the leader's 4 entries"]
        .assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn a_candidate_that_omits_its_own_vote_is_found() {
    let buggy = "this.votes = new Set();";
    let edit = ("this.votes = new Set([node.id]);", buggy);

    let why = assert_bug_traced_to(LAB_CLASS, edit, buggy);

    expect!["no node wins an election"].assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn a_queued_stale_read_is_traced_to_the_condition_that_admitted_it() {
    let edit = (" || this.at(this.committed).term !== this.term) return;", ") return;");

    let why = assert_bug_traced_to(TICKS, edit, "if (this.role !== \"leader\") return;");

    assert!(
        why.origin.as_ref().is_some_and(|it| it.1.contains("answers.push([read.id")),
        "{why:?}"
    );
}

#[test]
#[ignore = "thorough"]
fn a_vote_that_a_shared_function_clears_is_traced_to_its_call() {
    let buggy = "this.becomeFollower(m.term); this.lead = from;";
    let edit = ("this.role = \"follower\";\n      this.lead = from;", buggy);

    assert_bug_traced_to(TICKS, edit, buggy);
}

#[test]
#[ignore = "thorough"]
fn a_missing_save_is_reported_at_the_last_state_change() {
    let edit = ("restore(s);\n    persist(s, node);", "restore(s);");

    let why = assert_bug_traced_to(ROLE_TABLES, edit, "restore(s);");

    expect!["nothing is saved after this"].assert_eq(&why.causes[0].part);
}

#[test]
#[ignore = "thorough"]
fn a_candidate_that_never_retries_is_traced_to_its_timeout_check() {
    let only_follower = "this.role === \"follower\" && this.elapsed >= this.deadline";

    assert_bug_traced_to(TICKS, ("this.elapsed >= this.deadline", only_follower), only_follower);
}

#[test]
#[ignore = "thorough"]
fn a_stall_is_not_blamed_on_a_leader_without_a_majority() {
    let edit = (
        "(msg.lastLogTerm === myTerm && msg.lastLogIndex < lastIndex(s))",
        "msg.lastLogIndex < lastIndex(s)",
    );
    let program = edited(ROLE_TABLES, &[edit]);
    let script = "cluster 3 seed 1\nprogram PROGRAM\nnetwork latency 2ms\ntimeout n1\nwait leader\nwait 100ms
        partition n1\nas c1 set a 1 via n1 &\nas c2 set a 2 via n1 &\nas c3 set a 3 via n1 &\ntimeout n2\nwait 100ms
        partition n2\nclients 1 keys 1 writes 100% every 200ms\nwait 10s";
    install(&JavaScript);
    let mut runner = Runner::new(Verbosity::Summary);
    runner.run_script(&script.replace("PROGRAM", &Word(&program).to_string())).unwrap();

    assert!(runner.run().violation_of(Property::Liveness).is_some());

    let why = explain_stall(&Recording::of(&runner), runner.run().cluster().events());

    assert!(why.causes.iter().any(|it| it.text.starts_with("const behind")), "{why:?}");
}

#[test]
#[ignore = "thorough"]
fn an_exception_is_traced_to_the_last_write_of_the_index_it_reads() {
    let buggy = "= this.matchIndex[from] + 2;";
    let edit = ("= this.matchIndex[from] + 1;", buggy);

    assert_bug_traced_to(LAB_CLASS, edit, buggy);
}

#[test]
#[ignore = "thorough"]
fn a_follower_that_does_not_confirm_a_snapshot_again_is_found() {
    let edit =
        ("<= this.commitIndex) return node.send(from, reply);", "<= this.commitIndex) return;");
    let why = assert_bug_traced_to(LAB_CLASS, edit, "prevLogIndex < this.lastIncludedIndex");

    expect!["n5 hears from leader n4 but is stuck at 8 of the leader's 13 entries"]
        .assert_eq(background(&why));
    assert_eq!(why.causes.len(), 2, "{why:?}");
}

#[test]
#[ignore = "thorough"]
fn a_missing_timer_is_traced_to_the_change_of_role() {
    let edit = ("if (this.role === \"leader\") this.resetElection(node);", "");

    let why = assert_bug_traced_to(GO_LAB, edit, "this.role = \"follower\";");

    expect!["n3 became a follower at 1.023s without setting a timer"].assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn an_unset_applied_index_is_traced_to_the_neighboring_assignment() {
    let edit = ("s.applied = s.disk.offset;", "");

    let why = assert_bug_traced_to(FUNCTIONS, edit, "s.commit = s.disk.offset;");

    expect!["n3 restored a snapshot up to entry 16 at 2.495s without updating `applied`"]
        .assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn an_unset_snapshot_term_is_traced_to_the_line_that_sets_the_offset() {
    // Each read begins another exchange without end, so the flood comes soon.
    let writes = (1..=15).map(|it| format!("set k {it} via n1\n")).collect::<String>();
    let reads = (1..=90).map(|it| format!("as c{it} get k from n1 &\n")).collect::<String>();
    let script = format!("partition n3\n{writes}heal\nwait 100ms\n{reads}wait 1s");
    let why =
        explain_wrong_step(&edited(FUNCTIONS, &[("d.offsetTerm = m.upToTerm;", "")]), &script);

    assert_eq!(why.causes[0].text, "d.offset = m.upTo;");
    expect!["this changed the snapshot's index, but no line changed its term"]
        .assert_eq(&why.causes[0].part);
}

#[test]
#[ignore = "thorough"]
fn a_next_index_beyond_the_log_is_traced_to_the_followers_hint() {
    let edit = ("m.prev > top(d) ? top(d) + 1 : s.commit + 1", "top(d) + 1");
    let writes: String = (1..=9).map(|it| format!("as c{it} set k {it} via n1 &\n")).collect();
    // The third leader begins at an entry that n1 has with another term.
    let later = "wait 10ms\nkill n1\nwait 500ms\nkill n2\nkill n3\nrestart n2\nrestart n3\n\
        wait leader\nheal\nrestart n1\nwait 100ms";
    let why = explain_wrong_step(
        &edited(FUNCTIONS, &[edit]),
        &format!("wait 20ms\npartition n1\n{writes}{later}"),
    );

    expect!["n3 set `progress.n1.next` to 11 at 0.979s, but its log has only 3 entries"]
        .assert_eq(background(&why));
    assert!(why.causes[0].text.contains("retry: top(d) + 1"), "{why:?}");
}

#[test]
#[ignore = "thorough"]
fn a_leftover_next_index_is_traced_to_the_election() {
    let right = "this.nextIndex[p] = this.last().index + 1;";
    let wrong = format!("if (!(p in this.nextIndex)) {right}");
    let why = assert_bug_traced_to(GO_LAB, (right, &wrong), &wrong);

    expect!["n5 became the leader at 0.052s with `nextIndex.n1` set to 6, left over from an earlier term"].assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn a_stale_read_is_traced_to_acknowledgments_of_an_earlier_term() {
    let buggy = "this.seq = 0; if (!(p in this.ackedSeq)) this.ackedSeq[p] = 0;";
    let edit = ("this.ackedSeq[p] = 0;", buggy);
    let why = assert_bug_traced_to(GO_LAB, edit, buggy);

    expect!["entry 4 was committed before the read arrived, but n3's commit index is only 2. n3 is responding as the leader of term 5, but n1 took over at 0.106s; n3 became the leader at 0.074s with `ackedSeq.n2` set to 5, left over from an earlier term"].assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn committing_the_whole_log_on_restart_is_traced_to_its_line() {
    let buggy = "restore(this); this.commit = top(this.disk);";
    let edit = ("restore(this);", buggy);

    let why = assert_bug_traced_to(FUNCTIONS, edit, buggy);

    expect!["n3 marked entry 1 as committed at 0.011s, before any leader did"]
        .assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn a_reply_to_an_uncommitted_request_is_traced_to_its_line() {
    let right = "if (id in this.done) return node.reply(id, this.done[id]);";
    let wrong = "if (this.waiting[id]) return node.reply(id, this.kv[op.key] ?? null);";
    let why = assert_bug_traced_to(GO_LAB, (right, &format!("{right}\n{wrong}")), wrong);

    expect!["n2 responded at 1.644s, when entry 4 was not committed"].assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn a_log_with_only_its_dummy_is_shown_as_empty() {
    let edit = ("if (args.entries.length > 0) this.persist(node);", "");
    let runner = run_with_leader(&edited(GO_LAB, &[edit]), "set k 1");
    let knew = runner.run().wrong_step().expect("a wrong step").knew;

    assert!(knew.contains(&("log".to_owned(), "0 entries".to_owned())), "{knew:?}");
}

#[test]
#[ignore = "thorough"]
fn a_restart_that_breaks_a_property_is_traced_to_the_last_save() {
    let edit = (
        "s.disk.snapshot = snapshot;\n  persist(s, node);\n}\n\nfunction restore",
        "persist(s, node); // early\n  s.disk.snapshot = snapshot;\n}\n\nfunction restore",
    );
    // The leader takes its snapshot before the last entry is committed.
    let writes: String = (1..=20).map(|it| format!("as c{it} set k {it} via n1 &\n")).collect();
    let script = writes + "wait 20ms\nkill n1\nrestart n1\nwait 1ms";
    let why = explain_wrong_step(&edited(ROLE_TABLES, &[edit]), &script);

    expect!["n1 restarts with the data that it saved at 0.022s"].assert_eq(background(&why));
    assert!(why.causes[0].text.ends_with("// early"), "{why:?}");
}

#[test]
#[ignore = "thorough"]
fn a_save_after_the_response_is_named() {
    let save = "if (args.entries.length > 0) this.persist(node);";
    let answer = "this.answer(node, from, args, true, lastNew);";
    let program = edited(GO_LAB, &[(save, ""), (answer, &format!("{answer}\n{save}"))]);
    let why = explain_wrong_step(&program, "set k 1");
    let first = &why.causes[0];

    assert_eq!(first.text, save);
    expect!["this saves only after the message is sent"].assert_eq(&first.part);
}

#[test]
#[ignore = "thorough"]
fn a_leader_that_never_commits_is_traced_to_its_calculation() {
    let buggy = "[...[...s.progress";
    let edit = ("[top(s.disk), ...[...s.progress", buggy);

    let why = assert_bug_traced_to(FUNCTIONS, edit, buggy);

    expect!["leader n1 receives responses but does not commit entry 1"].assert_eq(background(&why));
}

#[test]
#[ignore = "thorough"]
fn a_snapshot_that_is_sent_forever_is_traced_to_its_response() {
    let wrong = "this.matchIndex[from] = Math.max(this.matchIndex[from], reply.index);";
    let right = "this.recordMatch(node, from, reply.index);\n  }\n\n  // ---- The key";

    assert_bug_traced_to(SENTINEL, (right, &format!("{wrong}\n  }}\n\n  // ---- The key")), wrong);
}
