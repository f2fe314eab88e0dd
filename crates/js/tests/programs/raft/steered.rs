//! The steered search finds mistakes that need a long history, and names the line that did the
//! harm.

use kvorum_search::{Effort, FaultChoice, Finding, Search, SteeredSearch, shrink};
use kvorum_sim::check::{Judgment, Property, WrongStep, judgment_of};
use kvorum_sim::cluster::{Action, FaultKind};

use super::mistakes::RAFT;
use super::styles::{OWN_NAMES, PAPER_NAMES, edited, raft};
use super::{play, searched, source};

/// The wrong step of the finding, which must also be that of its script.
fn replayed_step(search: &SteeredSearch, effort: Effort) -> WrongStep {
    let run = search.finding().expect("a finding");
    let Some(Finding::Broken(_, violation)) = run.report.finding else { panic!("{run:?}") };
    let small = shrink(&run.recording, violation.property, effort, |_| ()).expect("it replays");
    assert_eq!(small.before.events, run.report.events);
    let failure = play(&small.script()).unwrap_err();
    assert!(failure.contains(&small.violation.to_string()), "{failure}");
    let step = run.report.wrong_step.clone().expect("a wrong step");
    assert_eq!(small.wrong_step.map(|step| step.lines), Some(step.lines.clone()));
    step
}

#[test]
fn a_response_of_an_earlier_term_is_found() {
    let only_votes = "(msg.term < this.currentTerm && msg.type === \"RequestVoteResponse\")";
    let program = edited(RAFT, &[("(msg.term < this.currentTerm)", only_votes)]);
    let step = replayed_step(&searched(&program, 1, 60_000), Effort(0));
    assert!(step.what.starts_with("counts a response that"), "{step}");
    assert!(step.lines[0].1.starts_with("this.matchIndex[from] ="), "{:?}", step.lines);
}

#[test]
fn a_match_index_that_survives_an_election_is_found() {
    let program = edited(RAFT, &[("matchIndex[peer] = 0", "matchIndex[peer] ??= 0")]);
    let step = replayed_step(&searched(&program, 0, 60_000), Effort(0));
    assert!(step.what.contains("not a majority"), "{step}");
}

#[test]
fn figure_8_breaks_a_property_and_shrinks() {
    let program = edited(OWN_NAMES, &[(" && p.entries[n - 1].t === p.term", "")]);
    let step = replayed_step(&searched(&program, 0, 20_000), Effort(3_000));
    assert!(step.what.contains("of an earlier term"), "{step}");
    assert_eq!(step.lines[0].0, 113);
    for seed in 1..=2 {
        assert!(searched(&program, seed, 20_000).finding().is_some(), "seed {seed}");
    }
}

#[test]
fn a_forbidden_step_that_seldom_does_harm_leads_to_a_lost_entry() {
    for (name, edit, said) in [
        (
            "handler-table",
            ("m.after + 1 + i]", "m.after + 2 + i]"),
            "even though it does not conflict",
        ),
        ("pure-helpers", (">= ledger.length;", ">= ledger.length - 1;"), "less up-to-date"),
    ] {
        let step = replayed_step(&searched(&edited(raft(name), &[edit]), 0, 20_000), Effort(0));
        assert!(step.what.contains(said), "{name}: {step}");
    }
}

#[test]
fn mistakes_that_need_halves_a_comparison_or_an_idle_leader_are_found() {
    let program = raft("pure-helpers");
    for edit in [
        ("ayes.length * 2 <= peers", "ayes.length * 2 < peers"),
        ("op.type === \"cas\"", "op.type !== \"cas\""),
        ("s.offered, [from]: letter.size", "s.offered, [from]: letter.size - 1"),
    ] {
        assert!(searched(&edited(program, &[edit]), 0, 12_000).finding().is_some(), "{edit:?}");
    }
}

#[test]
fn the_cut_of_the_log_is_named() {
    let cut = [(" && this.termAt(index) !== entry.term) this.log.length", ") this.log.length")];
    let step = replayed_step(&searched(&edited(PAPER_NAMES, &cut), 0, 20_000), Effort(0));
    assert_eq!(step.lines[0].0, 149, "{step}");
}

#[test]
fn a_correct_program_has_evidence_and_unreached_lines() {
    let edits = [
        ("= 50;", "= Math.floor(50);"),
        ("  persist(node) {", "  persist(node) { if (node.peers[0] === this.log[-1]) return;"),
        ("  majority(node) {", "  unused() { this.votes = []; }, majority(node) {"),
    ];
    let search = searched(&edited(PAPER_NAMES, &edits), 0, 12_000);
    assert_eq!((search.finding(), search.warning()), (None, None));
    // In line 66, a candidate wins by its own vote, which needs a cluster of one node.
    assert_eq!(search.unreached_lines(), Some(vec![28, 40, 66]));
    // An event is at most one step, so a beginning that runs share has not been counted again.
    let steps = judgment_of(&search.judgments().judgments, Property::Program);
    let Some(Judgment::Holds { count, .. }) = steps else { panic!("{steps:?}") };
    assert!((3_000..search.progress().events).contains(count), "{count}");
}

#[test]
fn a_search_is_the_same_wherever_it_is_stopped() {
    let whole = searched(RAFT, 1, 4_000);
    let mut parts = searched(RAFT, 1, 0);
    for events in [1, 2_500, 3_000, 4_000] {
        parts.run_while(|progress| progress.events < events);
    }
    assert_eq!(parts.progress(), whole.progress());
    assert_eq!(parts.judgments().judgments, whole.judgments().judgments);
}

#[test]
fn only_the_faults_that_are_allowed_are_used() {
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
