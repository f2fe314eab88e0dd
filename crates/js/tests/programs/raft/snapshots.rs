//! A Raft with snapshots, or with reads that need no entry, is checked and searched like any other.

use expect_test::expect;
use kvorum_diagnosis::{Explanation, explain, explain_stall};
use kvorum_js::JavaScript;
use kvorum_raft::store::Word;
use kvorum_script::recording::Recording;
use kvorum_script::{Runner, Verbosity};
use kvorum_search::{Effort, Finding, shrink};
use kvorum_sim::check::{CheckResult, Property, Run, WrongStep};
use kvorum_sim::program::install;

use super::styles::edited;
use super::{background, cause_lines, run_program, run_script, source, steered_search};

/// The log begins with a dummy in place of the snapshot's last entry.
const SNAPSHOTS: &str = include_str!("data/snapshots.js");

/// Pre-votes, no-op entries and ReadIndex.
const READ_INDEX: &str = include_str!("data/read-index.js");

type Edits<'e> = &'e [(&'e str, &'e str)];

const WITHOUT_DUMMY: Edits = &[
    ("rf.base + rf.log.length - 1", "rf.base + rf.log.length"),
    (
        "rf.log[index - rf.base]",
        "index === rf.base ? { term: rf.baseTerm } : rf.log[index - rf.base - 1]",
    ),
    ("log: [{ term: 0 }],", "log: [], baseTerm: 0,"),
    ("log, base, snapshot }", "log, base, baseTerm, snapshot }"),
    ("this.log[0].term", "this.baseTerm"),
    ("- this.base + 1)", "- this.base)"),
    ("slice(0, index - this.base)", "slice(0, index - this.base - 1)"),
    (
        "this.log = [{ term: msg.lastIncludedTerm }, ",
        "this.baseTerm = msg.lastIncludedTerm; this.log = [",
    ),
    (
        "this.log = [{ term: at(this, this.lastApplied).term }, ",
        "this.baseTerm = at(this, this.lastApplied).term; this.log = [",
    ),
];

const WITH_NO_OP: Edits = &[
    (
        "state = \"leader\";",
        "state = \"leader\"; this.log.push({ term: this.currentTerm }); this.persist(node);",
    ),
    ("this.nextIndex[peer] = last(this) + 1", "this.nextIndex[peer] = last(this)"),
    ("if (this.seen[id] === undefined) {", "if (!op) continue; if (this.seen[id] === undefined) {"),
];

const INDEX_IN_ENTRIES: Edits = &[
    ("  base: 0,", ""),
    ("log: [{ term: 0 }]", "log: [{ term: 0, index: 0 }]"),
    ("log, base, snapshot }", "log, snapshot }"),
    ("this.base = index;", ""),
    ("this.base = this.lastApplied;", ""),
    ("rf.base", "rf.log[0].index"),
    ("this.base", "this.log[0].index"),
    ("{ term: msg.lastIncludedTerm }", "{ term: msg.lastIncludedTerm, index }"),
    ("this.lastApplied).term }", "this.lastApplied).term, index: this.lastApplied }"),
    ("id, op });", "id, op, index: last(this) + 1 });"),
];

const SAVED_AS_TEXT: Edits = &[
    ("node.save({", "node.save(JSON.stringify({"),
    ("base, snapshot });", "base, snapshot }));"),
    ("this, node.saved)", "this, JSON.parse(node.saved))"),
];

/// A leader's entries are replaced by a snapshot, and all nodes restart with theirs.
const SCRIPT: &str = "timeout n1\nwait leader\nset a 1\npartition n1\nset b 1 via n1 &\nwait 600ms
    repeat 12 { set a 2 via n2 }\nheal\nwait 200ms\nkill n1\nkill n2\nkill n3\nrestart n1\nrestart n2\nrestart n3
    wait 600ms\nget a\nexpect answer value 2\nwait commit 14 on all";

/// Each snapshot style, with the field that holds the snapshot's last index.
fn styles() -> [(&'static str, String); 5] {
    let frequent_snapshots = [WITHOUT_DUMMY, WITH_NO_OP, &[("EVERY = 10", "EVERY = 3")]].concat();
    [
        ("base", SNAPSHOTS.to_owned()),
        ("base", edited(SNAPSHOTS, WITH_NO_OP)),
        ("base", edited(SNAPSHOTS, &frequent_snapshots)),
        ("base", edited(SNAPSHOTS, SAVED_AS_TEXT)),
        ("log.0.index", edited(SNAPSHOTS, INDEX_IN_ENTRIES)),
    ]
}

#[test]
#[ignore = "thorough"]
fn every_property_is_checked_and_holds_for_each_snapshot_style() {
    for (style, (name, program)) in styles().into_iter().enumerate() {
        let layout = source(&program).layout().to_string();
        assert!(
            layout.ends_with(&format!("`{name}` as the end of the snapshot.")),
            "{style}: {layout}"
        );
        let run = run_program(&program, SCRIPT).unwrap();
        assert_eq!((run.violation(), run.wrong_step()), (None, None), "{style}");
        for (property, check_result) in run.check_results() {
            assert!(
                matches!(check_result, CheckResult::Holds { .. }),
                "{style}: {property}: {check_result}"
            );
        }
        let logs: Vec<_> = run.cluster().machines().map(|it| it.shown().unwrap()).collect();
        assert!(logs.iter().all(|it| it.compacted() >= 10 && it.log == logs[0].log), "{style}");
    }
}

/// Runs a program past its first snapshot, which comes too late for Kvorum's experiments to see.
fn run_past_late_snapshot(edits: Edits) -> Run {
    let program = edited(SNAPSHOTS, &[&[("EVERY = 10", "EVERY = 270")], edits].concat());
    let script = "wait leader\nset a 1\nrepeat 280 { set b 2 }
        kill n1\nkill n2\nkill n3\nrestart n1\nrestart n2\nrestart n3\nwait leader\nget a";
    run_script(&format!("cluster 3 seed 1\nprogram {}\n{script}", Word(&program))).unwrap()
}

#[test]
#[ignore = "thorough"]
fn a_late_first_snapshot_leaves_the_log_unchecked_instead_of_violating_a_property() {
    let run = run_past_late_snapshot(&[]);

    assert_eq!((run.violation(), run.wrong_step()), (None, None));
    assert!(matches!(run.check_result(Property::LogMatching), CheckResult::NotChecked(_)));
    assert!(matches!(run.check_result(Property::Linearizability), CheckResult::Holds { .. }));
}

#[test]
#[ignore = "thorough"]
fn a_late_first_snapshot_that_loses_data_still_violates_linearizability() {
    let run = run_past_late_snapshot(&[("{ store: { ...this.store },", "{ store: {},")]);

    let violated: Vec<_> = run.violations().iter().map(|(_, it)| it.property).collect();
    assert_eq!(violated, [Property::Linearizability]);
}

#[test]
#[ignore = "thorough"]
fn the_search_reports_nothing_for_correct_snapshots_and_read_index() {
    let frequent_snapshots = [WITHOUT_DUMMY, WITH_NO_OP, &[("EVERY = 10", "EVERY = 3")]].concat();

    for program in [SNAPSHOTS, &edited(SNAPSHOTS, &frequent_snapshots), READ_INDEX] {
        let search = steered_search(program, 0, 10_000);
        assert_eq!((search.finding(), search.warning()), (None, None));
    }
}

/// Plants a bug, and returns the violated property, the wrong step, and its explanation.
fn search_for_bug(program: &str, edits: Edits) -> (Property, WrongStep, Explanation) {
    let search = steered_search(&edited(program, edits), 0, 25_000);
    let run = search.finding().expect("a finding");
    let Some(Finding::Broken(_, violation)) = run.report.finding else { panic!("{run:?}") };
    let step = run.report.wrong_step.clone().expect("a wrong step");
    let why = explain(&run.recording, run.report.events, &step);
    (violation.property, step, why)
}

/// The edit lets a leader commit an entry from an earlier term by counting replicas.
#[test]
#[ignore = "thorough"]
fn the_figure_8_bug_is_found_in_a_program_with_snapshots() {
    let (property, step, _) =
        search_for_bug(SNAPSHOTS, &[("if (at(this, n).term !== this.currentTerm) break;", "")]);

    assert_eq!((property, step.lines[0].0), (Property::LeaderCompleteness, 182), "{step}");
}

#[test]
#[ignore = "thorough"]
fn a_late_snapshot_that_deletes_confirmed_entries_is_found() {
    let keep = "index <= last(this) && at(this, index).term === msg.lastIncludedTerm";
    let (property, step, why) = search_for_bug(
        SNAPSHOTS,
        &[("index > this.commitIndex", "index > this.base"), (keep, "false")],
    );

    assert_eq!((property, step.lines[0].0), (Property::LeaderCompleteness, 158), "{step}");
    expect!["deletes entry 11 even though the snapshot ends at entry 10 and matches its log"]
        .assert_eq(&step.misstep.to_string());
    assert!(why.causes[0].line == 156 && !cause_lines(&why).contains(&89), "{why:?}");
}

#[test]
#[ignore = "thorough"]
fn entries_that_survive_a_conflicting_snapshot_are_found() {
    let (_, step, why) =
        search_for_bug(SNAPSHOTS, &[(" && at(this, index).term === msg.lastIncludedTerm", "")]);

    expect!["replaces an entry that conflicts with the leader's log but keeps entry 11, which comes after it"].assert_eq(&step.misstep.to_string());
    assert!(cause_lines(&why).contains(&157), "{why:?}");
}

#[test]
#[ignore = "thorough"]
fn acknowledging_a_snapshot_without_saving_it_is_found() {
    let (_, step, _) = search_for_bug(
        SNAPSHOTS,
        &[("this.restore();\n      this.persist(node);", "this.restore();\n")],
    );

    expect!["tells the leader that it has entry 10 without saving it first, so a crash would erase the entry"].assert_eq(&step.misstep.to_string());
}

/// The edit includes the write of 3 in the snapshot while it's still uncommitted.
#[test]
#[ignore = "thorough"]
fn a_snapshot_of_uncommitted_entries_is_a_wrong_step() {
    let edits = [(
        "this.log = [{ term: at(this, this.lastApplied)",
        "if (at(this, last(this)).op.value === '3') this.lastApplied++; this.log = [{ term: \
         at(this, this.lastApplied)",
    )];
    let script = "timeout n1\nwait leader\nrepeat 9 { set a 1 via n1 }\nnetwork latency 10ms
        as c1 set a 2 via n1 &\nwait 5ms\nas c2 set a 3 via n1 &\nwait 40ms";
    let step = run_program(&edited(SNAPSHOTS, &edits), script).unwrap().wrong_step().unwrap();

    expect!["takes a snapshot up to entry 11, which is not committed"]
        .assert_eq(&step.misstep.to_string());
}

#[test]
#[ignore = "thorough"]
fn a_wrong_answer_is_traced_to_the_snapshot_that_was_restored() {
    let (_, _, why) = search_for_bug(SNAPSHOTS, &[("{ ...this.snapshot.seen };", "{};")]);

    expect![[r#"n2 responded with "v2", but according to its own log, the value is "v13". It's as if entry 13 (`set k1 v2`), which repeats an earlier request, had taken effect again; n2 installed a snapshot up to entry 10 at 0.048s"#]].assert_eq(background(&why));
    assert!(cause_lines(&why).contains(&34), "{why:?}");
}

#[test]
#[ignore = "thorough"]
fn a_snapshot_with_the_wrong_term_causes_a_stall_that_shrinks() {
    let edit = [("at(this, this.lastApplied).term }", "this.currentTerm }")];
    let search = steered_search(&edited(SNAPSHOTS, &edit), 0, 25_000);
    let run = search.finding().expect("a finding");
    let small =
        shrink(&run.recording, Property::Liveness, Effort(40_000), |_| ()).expect("a stall");

    assert!(small.after.actions < small.before.actions, "{:?}", small.after);

    let step = small.wrong_step.expect("a wrong step");

    expect!["records term 2 for its snapshot, but the snapshot's last entry (10) is from term 1"]
        .assert_eq(&step.misstep.to_string());
    assert_eq!(step.lines[0].0, 209);
}

#[test]
#[ignore = "thorough"]
fn a_stale_read_is_traced_to_counting_an_earlier_heartbeat_round() {
    for (edit, line) in [
        (("q.round > r.round", "q.round >= r.round"), 181),
        (("key, round: this.round", "key, round: 0"), 191),
    ] {
        let (property, _, why) = search_for_bug(READ_INDEX, &[edit]);
        assert_eq!(property, Property::Linearizability);
        assert!(cause_lines(&why).contains(&line), "{why:?}");
        assert!(why.causes.iter().all(|cause| !cause.text.contains("m.type")), "{why:?}");
    }
}

/// Runs a script on five nodes with the program, after n1 has become the leader.
fn run_with_leader(program: &str, script: &str) -> Runner {
    install(&JavaScript);
    let setup = format!("cluster 5 seed 1\nprogram {}\ntimeout n1\nwait leader\n", Word(program));
    let mut runner = Runner::new(Verbosity::Summary);
    runner.run_script(&(setup + script)).unwrap();
    runner
}

#[test]
#[ignore = "thorough"]
fn a_wrongly_restored_store_is_blamed_first_even_if_the_key_is_short() {
    // The key `l` is also part of `null`, which occurs in the table of executed requests.
    let edit = (
        "this.store = { ...this.snapshot.store };\n    this.seen = { ...this.snapshot.seen };",
        "this.seen = { ...this.snapshot.seen };\n    this.store = { ...this.snapshot.store, l: '1' };",
    );
    let script = "set l 1\nset l 2\nrepeat 8 { set b 3 }\nwait 200ms
        kill n1\nrestart n1\nkill n2\nrestart n2\nkill n3\nrestart n3\nkill n4\nrestart n4
        kill n5\nrestart n5\nwait 1s\nget l";
    let runner = run_with_leader(&edited(SNAPSHOTS, &[edit]), script);

    let step = runner.run().wrong_step().expect("a wrong step");
    let why = explain(&Recording::of(&runner), runner.run().cluster().events(), &step);

    assert!(why.causes[0].text.starts_with("this.store ="), "{why:?}");
}

#[test]
#[ignore = "thorough"]
fn a_stall_is_not_blamed_on_a_request_that_got_its_reply() {
    let runner = run_with_leader(SNAPSHOTS, "set a 1\nwait 5s");

    let why = explain_stall(&Recording::of(&runner), runner.run().cluster().events());

    assert_eq!(why.background, None);
}
