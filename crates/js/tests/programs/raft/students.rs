//! Bugs as students make them, in Rafts with helpers, an outbox, batches and reads without an
//! entry: each is found, with its line.

use kvorum_diagnosis::{Explanation, explain, explain_stall};
use kvorum_js::JavaScript;
use kvorum_raft::store::Word;
use kvorum_script::recording::Recording;
use kvorum_script::{Runner, Verbosity};
use kvorum_search::Finding;
use kvorum_sim::check::Property;
use kvorum_sim::program::install;
use test_support::sweep;

use super::styles::edited;
use super::{play_with, searched};

const LAB_CLASS: &str = include_str!("data/lab-class.js");
const READY_LOOP: &str = include_str!("data/ready-loop.js");
const SMALL_BATCHES: &str = include_str!("data/small-batches.js");
const LOG_MODULE: &str = include_str!("data/log-module.js");
const TICKS: &str = include_str!("data/ticks-and-outbox.js");
const GO_LAB: &str = include_str!("data/go-lab-class.js");
const FUNCTIONS: &str = include_str!("data/ticking-functions-outbox.js");
const SENTINEL: &str = include_str!("data/sentinel-and-batches.js");
const PIPELINE: &str = include_str!("data/pipeline-and-follower-reads.js");
const ROLE_TABLES: &str = include_str!("data/role-tables.js");

/// The budget of a search: several turns of each tactic.
const EVENTS: u64 = 150_000;

/// Plants a bug, and asserts that a cause of the finding, or the origin of its message, contains
/// `line`.
#[track_caller]
fn traced(program: &str, edit: (&str, &str), line: &str) -> Explanation {
    let search = searched(&edited(program, &[edit]), 0, EVENTS);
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

#[track_caller]
fn assert_breaks(program: &str, edits: &[(&str, &str)], property: Property) {
    assert_breaks_within(EVENTS, program, edits, property);
}

#[track_caller]
fn assert_breaks_within(events: u64, program: &str, edits: &[(&str, &str)], property: Property) {
    let search = searched(&edited(program, edits), 0, events);
    let finding = search.finding().and_then(|it| it.report.finding);
    assert!(
        matches!(finding, Some(Finding::Broken(_, it)) if it.property == property),
        "{finding:?}"
    );
}

#[track_caller]
fn assert_says(why: &Explanation, words: &str) {
    assert!(why.background.as_ref().is_some_and(|it| it.contains(words)), "{why:?}");
}

#[test]
fn the_correct_programs_are_not_accused() {
    for program in [LAB_CLASS, READY_LOOP, SMALL_BATCHES, LOG_MODULE] {
        let search = searched(program, 0, sweep::size(4_000, 12_000));
        assert_eq!((search.finding(), search.warning()), (None, None));
    }
}

#[test]
fn a_follower_may_answer_a_late_append_with_its_commit_index() {
    // n2 learns that entry 3 is committed, while the leader does not hear that n2 has it.
    let script = "network latency 2ms\ntimeout n1\nwait leader\nwait 100ms\nset a 1 via n1\nwait 100ms
        cut n2 -> n1\nset a 2 via n1\nwait 100ms\nset a 3 via n1\nwait 100ms\nset a 4 via n1\nwait 100ms\nexpect commit 5 on n1";
    let run = play_with(READY_LOOP, script).unwrap();
    assert_eq!((run.violation(), run.wrong_step()), (None, None));
}

#[test]
fn a_false_number_is_traced_to_the_leaders_line_that_set_it() {
    let right = "success) {\n      this.matchIndex[from] = Math.max(this.matchIndex[from], \
        reply.matchIndex);";
    let edit = (right, "success) {\n      this.matchIndex[from] = this.lastLogIndex();");
    assert_says(
        &traced(LAB_CLASS, edit, "[from] = this.lastLogIndex()"),
        "doesn't have the leader's entry",
    );
}

#[test]
fn true_numbers_leave_the_calculation_to_blame() {
    let why = traced(LOG_MODULE, ("sort((a, b) => b - a)", "sort().reverse()"), "sort().reverse()");
    assert_eq!(why.background, None);
}

#[test]
fn the_helper_for_a_majority_is_named_only_if_the_votes_were_counted_right() {
    let half = "Math.ceil((node.peers.length + 1) / 2)";
    traced(LOG_MODULE, ("Math.floor((node.peers.length + 1) / 2) + 1", half), half);
    let why = traced(READY_LOOP, ("if (!r.granted.includes(from)) ", ""), "r.granted.push(from)");
    assert!(why.causes.iter().all(|it| !it.text.starts_with("const quorum")), "{why:?}");
}

#[test]
fn harm_in_a_helper_is_traced_to_its_call() {
    traced(READY_LOOP, ("if (termOf(r.hard, index) === r.hard.epoch) ", ""), "commitTo(r, index);");
}

#[test]
fn a_message_from_a_helper_is_traced_to_the_line_that_made_it() {
    let whole = "{ index: Log.last_index(this.log) }";
    traced(LOG_MODULE, ("{ index: last_new }", whole), whole);
}

#[test]
fn an_old_read_says_whether_its_leader_was_new_or_deposed() {
    let edit = ("Math.max(this.volatile.commit, l.noopIndex)", "this.volatile.commit");
    let why = traced(SMALL_BATCHES, edit, "const index = this.volatile.commit");
    assert_says(&why, "hasn't yet committed an entry from its own term");
    let why = traced(READY_LOOP, ("if (read.ctx <= m.ctx) ", ""), "read.acks.add(from)");
    assert_says(&why, "is responding as the leader of term");
}

#[test]
fn a_response_to_a_request_of_an_earlier_term_is_found() {
    let edit = (
        "m.request.term !== this.persistent.term) return;\n    l.acked",
        "m.term !== this.persistent.term) return;\n    l.acked",
    );
    traced(SMALL_BATCHES, edit, "m.request.seq");
}

#[test]
fn a_vote_that_a_heartbeat_clears_is_found() {
    let edit = (
        "this.volatile.leader = from;",
        "this.volatile.leader = from; this.persistent.votedFor = null;",
    );
    traced(SMALL_BATCHES, edit, edit.1);
}

#[test]
fn a_snapshot_is_traced_to_the_lines_that_made_and_restored_it() {
    traced(LAB_CLASS, (", results: { ...this.results } }", " }"), "this.snapshot = { kv:");
    let merged =
        "Store.load({ values: [...this.kv.values, ...msg.image.values], seen: msg.image.seen })";
    traced(LOG_MODULE, ("Store.load(msg.image)", merged), merged);
}

#[test]
fn an_answer_for_a_replaced_entry_is_named() {
    let why = traced(LOG_MODULE, ("this.pending_writes.clear();", ""), "this.pending_writes.set(");
    assert_says(&why, "even though the request's entry had been overwritten");
}

#[test]
fn a_tail_that_survives_a_conflicting_snapshot_breaks_no_commit() {
    let right = "this.termAt(m.index) === m.lastTerm ? p.entries.slice(m.index - p.snapIndex) : []";
    let edit = (right, "p.entries.slice(m.index - p.snapIndex)");
    assert_breaks(SMALL_BATCHES, &[edit], Property::LogMatching);
}

#[test]
fn a_stall_names_the_lines_of_the_exchange_that_repeats() {
    let why = traced(READY_LOOP, ("prev < base.index", "prev <= base.index"), "prev <= base.index");
    assert_says(&why, "but is stuck at 0 of the leader's");
}

#[test]
fn a_candidate_that_needs_too_many_votes_is_found() {
    let edit = ("this.votes = new Set([node.id]);", "this.votes = new Set();");
    assert_says(&traced(LAB_CLASS, edit, edit.1), "no node wins an election");
}

#[test]
fn an_answer_from_a_queue_is_traced_to_the_conditions_that_let_it_in() {
    let edit = (" || this.at(this.committed).term !== this.term) return;", ") return;");
    let why = traced(TICKS, edit, "if (this.role !== \"leader\") return;");
    assert!(
        why.origin.as_ref().is_some_and(|it| it.1.contains("answers.push([read.id")),
        "{why:?}"
    );
}

#[test]
fn a_vote_that_a_shared_function_clears_is_traced_to_its_call() {
    let edit = (
        "this.role = \"follower\";\n      this.lead = from;",
        "this.becomeFollower(m.term); this.lead = from;",
    );
    traced(TICKS, edit, edit.1);
}

#[test]
fn a_missing_save_is_placed_after_the_last_change() {
    let why =
        traced(ROLE_TABLES, ("restore(s);\n    persist(s, node);", "restore(s);"), "restore(s);");
    assert_eq!(why.causes[0].part, "nothing is saved after this");
}

#[test]
fn a_candidate_that_never_tries_again_keeps_its_fields() {
    let only_follower = "this.role === \"follower\" && this.elapsed >= this.deadline";
    traced(TICKS, ("this.elapsed >= this.deadline", only_follower), only_follower);
}

#[test]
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
fn an_error_is_traced_to_the_last_change_of_a_number_that_it_reads() {
    let edit = ("= this.matchIndex[from] + 1;", "= this.matchIndex[from] + 2;");
    traced(LAB_CLASS, edit, edit.1);
}

#[test]
fn a_follower_that_does_not_confirm_a_snapshot_again_is_found() {
    let edit =
        ("<= this.commitIndex) return node.send(from, reply);", "<= this.commitIndex) return;");
    let why = traced(LAB_CLASS, edit, "prevLogIndex < this.lastIncludedIndex");
    assert_says(&why, "but is stuck at");
    assert_eq!(why.causes.len(), 2, "{why:?}");
}

#[test]
fn a_vote_that_is_saved_only_with_a_new_term_is_given_twice() {
    let edit = ("d.vote = from;\n    io.dirty = true;", "d.vote = from;");
    assert_breaks(FUNCTIONS, &[edit], Property::OneVote);
}

#[test]
fn a_read_must_not_join_a_round_that_has_begun() {
    let edit = ("this.round++;", "if (this.reads.length === 0) this.round++;");
    assert_breaks(TICKS, &[edit], Property::Linearizability);
}

#[test]
fn a_read_must_not_outlive_its_leaders_term() {
    let counts_refusals = (
        "if (m.prev !== pr.next - 1) return;",
        "pr.round = Math.max(pr.round, m.round); if (m.prev !== pr.next - 1) return;",
    );
    assert_breaks(
        FUNCTIONS,
        &[counts_refusals, ("  s.queries = [];\n", "")],
        Property::Linearizability,
    );
}

#[test]
fn a_comparison_that_has_failed_must_not_be_executed_again() {
    let edit = (
        "this.done[id] = before;",
        "if (op.type !== \"cas\" || before === op.from) this.done[id] = before;",
    );
    assert_breaks(TICKS, &[edit], Property::Linearizability);
}

#[test]
fn a_follower_that_refuses_entries_before_its_snapshot_stalls() {
    let edit = ("args, true, this.base());", "args, false, this.base() + 1);");
    assert_breaks(GO_LAB, &[edit], Property::Liveness);
}

#[test]
fn a_snapshot_must_not_replace_later_applied_entries() {
    let edit = ("args.index <= this.commitIndex", "args.index <= this.base()");
    assert_breaks(GO_LAB, &[edit], Property::Monotonic);
}

#[test]
fn a_missing_timer_is_traced_to_the_change_of_role() {
    let edit = ("if (this.role === \"leader\") this.resetElection(node);", "");
    assert_says(&traced(GO_LAB, edit, "this.role = \"follower\";"), "without setting a timer");
}

#[test]
fn a_snapshot_that_leaves_a_field_behind_is_traced_to_the_line_beside_it() {
    let why = traced(FUNCTIONS, ("s.applied = s.disk.offset;", ""), "s.commit = s.disk.offset;");
    assert_says(&why, "without updating `applied`");
    // Each read begins another exchange without end, so the flood comes soon.
    let writes = (1..=15).map(|it| format!("set k {it} via n1\n")).collect::<String>();
    let reads = (1..=90).map(|it| format!("as c{it} get k from n1 &\n")).collect::<String>();
    let script = format!("partition n3\n{writes}heal\nwait 100ms\n{reads}wait 1s");
    let why = explained(&edited(FUNCTIONS, &[("d.offsetTerm = m.upToTerm;", "")]), &script);
    assert_eq!(why.causes[0].text, "d.offset = m.upTo;");
    assert!(why.causes[0].part.ends_with("no line changed its term"), "{why:?}");
}

#[test]
fn an_index_beyond_the_log_is_traced_to_the_hint_or_the_election() {
    let edit = ("m.prev > top(d) ? top(d) + 1 : s.commit + 1", "top(d) + 1");
    let writes: String = (1..=9).map(|it| format!("as c{it} set k {it} via n1 &\n")).collect();
    // The third leader begins at an entry that n1 has with another term.
    let later = "wait 10ms\nkill n1\nwait 500ms\nkill n2\nkill n3\nrestart n2\nrestart n3\n\
        wait leader\nheal\nrestart n1\nwait 100ms";
    let why = explained(
        &edited(FUNCTIONS, &[edit]),
        &format!("wait 20ms\npartition n1\n{writes}{later}"),
    );
    assert_says(&why, "but its log has only");
    assert!(why.causes[0].text.contains("retry: top(d) + 1"), "{why:?}");
    let right = "this.nextIndex[p] = this.last().index + 1;";
    let wrong = format!("if (!(p in this.nextIndex)) {right}");
    assert_says(&traced(GO_LAB, (right, &wrong), &wrong), "left over from an earlier term");
}

#[test]
fn a_stale_read_is_traced_to_acknowledgments_of_an_earlier_term() {
    let edit =
        ("this.ackedSeq[p] = 0;", "this.seq = 0; if (!(p in this.ackedSeq)) this.ackedSeq[p] = 0;");
    assert_says(&traced(GO_LAB, edit, edit.1), "left over from an earlier term");
}

#[test]
fn a_broken_property_is_traced_to_an_early_commit_or_answer() {
    let edit = ("restore(this);", "restore(this); this.commit = top(this.disk);");
    assert_says(&traced(FUNCTIONS, edit, edit.1), "before any leader did");
    let right = "if (id in this.done) return node.reply(id, this.done[id]);";
    let wrong = "if (this.waiting[id]) return node.reply(id, this.kv[op.key] ?? null);";
    assert_says(&traced(GO_LAB, (right, &format!("{right}\n{wrong}")), wrong), "was not committed");
}

#[test]
fn a_log_with_only_its_dummy_is_shown_as_empty() {
    let edit = ("if (args.entries.length > 0) this.persist(node);", "");
    let runner = played(&edited(GO_LAB, &[edit]), "set k 1");
    let knew = runner.run().wrong_step().expect("a wrong step").knew;
    assert!(knew.contains(&("log".to_owned(), "0 entries".to_owned())), "{knew:?}");
}

/// Plays a script on three nodes, of which n1 leads.
fn played(program: &str, script: &str) -> Runner {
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

fn explained(program: &str, script: &str) -> Explanation {
    let runner = played(program, script);
    let step = runner.run().wrong_step().expect("a wrong step");
    explain(&Recording::of(&runner), runner.run().cluster().events(), &step)
}

#[test]
fn a_restart_that_breaks_a_property_is_traced_to_the_last_save() {
    let edit = (
        "s.disk.snapshot = snapshot;\n  persist(s, node);\n}\n\nfunction restore",
        "persist(s, node); // early\n  s.disk.snapshot = snapshot;\n}\n\nfunction restore",
    );
    // The leader takes its snapshot before the last entry is committed.
    let writes: String = (1..=20).map(|it| format!("as c{it} set k {it} via n1 &\n")).collect();
    let script = writes + "wait 20ms\nkill n1\nrestart n1\nwait 1ms";
    let why = explained(&edited(ROLE_TABLES, &[edit]), &script);
    assert_says(&why, "n1 restarts with the data that it saved");
    assert!(why.causes[0].text.ends_with("// early"), "{why:?}");
}

#[test]
fn a_save_after_the_response_is_named() {
    let save = "if (args.entries.length > 0) this.persist(node);";
    let answer = "this.answer(node, from, args, true, lastNew);";
    let program = edited(GO_LAB, &[(save, ""), (answer, &format!("{answer}\n{save}"))]);
    let why = explained(&program, "set k 1");
    let first = &why.causes[0];
    assert_eq!((&*first.text, &*first.part), (save, "this saves only after the message is sent"));
}

#[test]
fn a_leader_that_never_commits_is_traced_to_its_calculation() {
    let edit = ("[top(s.disk), ...[...s.progress", "[...[...s.progress");
    assert_says(&traced(FUNCTIONS, edit, edit.1), "but does not commit entry");
}

#[test]
fn a_voter_must_not_demand_a_longer_log_of_a_later_term() {
    let edit = ("(m.topTerm === myTerm && m.top < top(d))", "m.top < top(d)");
    assert_breaks(FUNCTIONS, &[edit], Property::Liveness);
}

#[test]
fn a_follower_must_not_commit_beyond_a_full_message() {
    let edit = ("Math.min(m.commit, match)", "Math.min(m.commit, top(d))");
    assert_breaks(FUNCTIONS, &[edit], Property::AcknowledgedWrites);
}

#[test]
fn entries_that_a_snapshot_deletes_are_lost_although_messages_are_small() {
    let edit = ("agrees ? this.log.slice(index - this.base() + 1) : []", "[]");
    assert_breaks(SENTINEL, &[edit], Property::LeaderCompleteness);
}

#[test]
fn a_follower_restarts_before_its_next_step_saves_a_snapshot() {
    let edit = ("copyMachine(m.image);\n      r.dirty = true;", "copyMachine(m.image);");
    assert_breaks(PIPELINE, &[edit], Property::Liveness);
}

#[test]
fn a_repeated_request_gets_its_first_answer() {
    let edit = ("return machine.done.get(id);", "return lookup(machine, op.key);");
    assert_breaks_within(30_000, PIPELINE, &[edit], Property::Linearizability);
}

#[test]
fn a_snapshot_that_is_sent_forever_is_traced_to_its_response() {
    let wrong = "this.matchIndex[from] = Math.max(this.matchIndex[from], reply.index);";
    let right = "this.recordMatch(node, from, reply.index);\n  }\n\n  // ---- The key";
    traced(SENTINEL, (right, &format!("{wrong}\n  }}\n\n  // ---- The key")), wrong);
}
