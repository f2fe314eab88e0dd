//! The steered search finds mistakes that need a long history, and names the line that did the
//! harm.

use expect_test::expect;
use kvorum_search::{Effort, FaultChoice, Finding, Search, SteeredSearch, shrink};
use kvorum_sim::check::{CheckResult, Property, WrongStep, check_result_of};
use kvorum_sim::cluster::{Action, FaultKind};

use super::mistakes::RAFT;
use super::styles::{OWN_NAMES, PAPER_NAMES, edited, raft_named};
use super::{run_script, source, steered_search};

/// Shrinks the finding, checks that its script fails the same way, and returns the wrong step.
fn shrink_and_replay(search: &SteeredSearch, effort: Effort) -> WrongStep {
    let run = search.finding().expect("a finding");
    let Some(Finding::Broken(_, violation)) = run.report.finding else { panic!("{run:?}") };
    let small = shrink(&run.recording, violation.property, effort, |_| ()).expect("it replays");
    assert_eq!(small.before.events, run.report.events);
    let failure = run_script(&small.script()).unwrap_err();
    assert!(failure.contains(&small.violation.to_string()), "{failure}");
    let step = run.report.wrong_step.clone().expect("a wrong step");
    assert_eq!(small.wrong_step.map(|step| step.lines), Some(step.lines.clone()));
    step
}

#[test]
#[ignore = "thorough"]
fn a_response_of_an_earlier_term_is_found() {
    let only_votes = "(msg.term < this.currentTerm && msg.type === \"RequestVoteResponse\")";
    let program = edited(RAFT, &[("(msg.term < this.currentTerm)", only_votes)]);
    let step = shrink_and_replay(&steered_search(&program, 1, 60_000), Effort(0));

    expect![
        "counts a response that n4 sent back in term 1, so it commits entry 2 without a majority"
    ]
    .assert_eq(&step.misstep.to_string());
    assert!(step.lines[0].1.starts_with("this.matchIndex[from] ="), "{:?}", step.lines);
}

#[test]
#[ignore = "thorough"]
fn a_match_index_that_survives_an_election_is_found() {
    let program = edited(RAFT, &[("matchIndex[peer] = 0", "matchIndex[peer] ??= 0")]);
    let step = shrink_and_replay(&steered_search(&program, 0, 60_000), Effort(0));

    expect!["commits entry 2 when it's on only 1 node, which is not a majority"]
        .assert_eq(&step.misstep.to_string());
}

/// The edit lets a leader commit an entry from an earlier term by counting replicas.
#[test]
#[ignore = "thorough"]
fn the_figure_8_bug_is_found_and_shrinks() {
    let program = edited(OWN_NAMES, &[(" && p.entries[n - 1].t === p.term", "")]);
    let step = shrink_and_replay(&steered_search(&program, 0, 20_000), Effort(3_000));

    expect!["commits entry 1 of an earlier term by counting copies, even though a later leader could still overwrite it"].assert_eq(&step.misstep.to_string());
    assert_eq!(step.lines[0].0, 113);

    // Other seeds find it, too.
    for seed in 1..=2 {
        assert!(steered_search(&program, seed, 20_000).finding().is_some(), "seed {seed}");
    }
}

#[test]
#[ignore = "thorough"]
fn deleting_an_entry_that_does_not_conflict_is_found() {
    let program = edited(raft_named("handler-table"), &[("m.after + 1 + i]", "m.after + 2 + i]")]);

    let step = shrink_and_replay(&steered_search(&program, 0, 20_000), Effort(0));

    expect!["deletes entry 3 even though it does not conflict with the leader's log"]
        .assert_eq(&step.misstep.to_string());
}

#[test]
#[ignore = "thorough"]
fn voting_for_a_log_that_is_one_entry_short_is_found() {
    let program =
        edited(raft_named("pure-helpers"), &[(">= ledger.length;", ">= ledger.length - 1;")]);

    let step = shrink_and_replay(&steered_search(&program, 0, 20_000), Effort(0));

    expect!["votes for n2, whose log is less up-to-date than its own"]
        .assert_eq(&step.misstep.to_string());
}

#[test]
#[ignore = "thorough"]
fn bugs_that_need_an_even_split_a_cas_or_an_idle_leader_are_found() {
    let program = raft_named("pure-helpers");

    for edit in [
        // Half of the votes win an election.
        ("ayes.length * 2 <= peers", "ayes.length * 2 < peers"),
        // The check for a compare-and-swap is inverted.
        ("op.type === \"cas\"", "op.type !== \"cas\""),
        // The leader keeps resending the last entry that a follower has acknowledged.
        ("s.offered, [from]: letter.size", "s.offered, [from]: letter.size - 1"),
    ] {
        assert!(
            steered_search(&edited(program, &[edit]), 0, 12_000).finding().is_some(),
            "{edit:?}"
        );
    }
}

#[test]
#[ignore = "thorough"]
fn truncating_the_log_without_a_conflict_is_blamed_on_its_line() {
    let cut = [(" && this.termAt(index) !== entry.term) this.log.length", ") this.log.length")];
    let step = shrink_and_replay(&steered_search(&edited(PAPER_NAMES, &cut), 0, 20_000), Effort(0));

    assert_eq!(step.lines[0].0, 149, "{step}");
}

/// The edits add code that never runs to lines 28 and 40.
#[test]
#[ignore = "thorough"]
fn a_passing_search_reports_its_step_count_and_unreached_lines() {
    let edits = [
        ("= 50;", "= Math.floor(50);"),
        ("  persist(node) {", "  persist(node) { if (node.peers[0] === this.log[-1]) return;"),
        ("  majority(node) {", "  unused() { this.votes = []; }, majority(node) {"),
    ];
    let search = steered_search(&edited(PAPER_NAMES, &edits), 0, 12_000);

    assert_eq!((search.finding(), search.warning()), (None, None));
    // In line 66, a candidate wins by its own vote, which needs a cluster of one node.
    assert_eq!(search.unreached_lines(), Some(vec![28, 40, 66]));

    // An event is at most one step, so a prefix that runs share wasn't counted twice.
    let steps = check_result_of(&search.check_results().check_results, Property::Program);
    let Some(CheckResult::Holds { count, .. }) = steps else { panic!("{steps:?}") };

    assert!((3_000..search.progress().events).contains(count), "{count}");
}

#[test]
#[ignore = "thorough"]
fn pausing_and_resuming_a_search_does_not_change_its_result() {
    let whole = steered_search(RAFT, 1, 4_000);
    let mut parts = steered_search(RAFT, 1, 0);

    for events in [1, 2_500, 3_000, 4_000] {
        parts.run_while(|progress| progress.events < events);
    }

    assert_eq!(parts.progress(), whole.progress());
    assert_eq!(parts.check_results().check_results, whole.check_results().check_results);
}

#[test]
#[ignore = "thorough"]
fn the_search_uses_only_the_allowed_faults() {
    let choice: FaultChoice = "no-kill,no-tear,no-timeout,no-duplicate".parse().unwrap();
    let (faults, background) = choice.for_trials(&FaultKind::ALL).unwrap();
    let program = source(&edited(OWN_NAMES, &[(" && p.entries[n - 1].t === p.term", "")]));
    let mut search =
        SteeredSearch::new(Search { faults, ..Search::default() }, background, program, 0);
    search.run_while(|progress| progress.events < 40_000);
    let actions = &search.finding().expect("a finding").recording.actions;

    for timed in actions.iter().filter(|timed| !matches!(timed.action, Action::Program { .. })) {
        let line = timed.action.to_string();
        assert!(!["kill", "timeout", "duplicate"].iter().any(|it| line.starts_with(it)), "{line}");
    }
}
