//! The programs of `cargo xtask mutations` are correct, and a sample of the exercises' mutants gets
//! the right verdicts.

use std::collections::BTreeSet;

use expect_test::expect;
use kvorum_course::EXERCISES;
use kvorum_js::JavaScript;
use kvorum_search::{BackgroundFaults, Search, SearchChecks, run_trial};
use kvorum_sim::check::CheckResult;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::{Engine, Source, install};

use crate::mutation::grading::{grade, verdict_error};
use crate::mutation::subjects::{KEPT_RAFTS, RAFTS, gap_mutants, named_mutants, sample};
use crate::mutation::survivors::Survivor;

#[test]
#[ignore = "thorough"]
fn sampled_mutants_of_each_exercise_get_the_expected_verdicts() {
    install(&JavaScript);
    for exercise in &EXERCISES {
        for (name, mutant) in sample(gap_mutants(exercise), 2, 0) {
            let failure = grade(exercise, &mutant);
            assert_eq!(verdict_error(&name, failure.as_ref()), None, "{name}: {failure:?}");
        }
    }
}

#[test]
#[ignore = "thorough"]
fn every_property_is_checked_and_holds_for_each_independent_raft() {
    install(&JavaScript);
    let search = Search::for_programs();

    for (name, program) in RAFTS.iter().chain(&KEPT_RAFTS) {
        let first = [Action::Program { nodes: Vec::new(), source: Source::new(*program) }];
        let mut checked = SearchChecks::default();
        for seed in 0..2 {
            let (report, _, run) = run_trial(&search, BackgroundFaults::ALL, seed, &first);
            assert_eq!((report.finding, report.wrong_step), (None, None), "{name}, seed {seed}");
            checked.add(&run, None);
        }

        // Every property was checked, and held.
        checked
            .check_results
            .retain(|(_, check_result)| !matches!(check_result, CheckResult::Holds { .. }));
        let unchecked: Vec<&str> =
            checked.check_results.iter().map(|(property, _)| *property).collect();
        assert!(unchecked.is_empty(), "{name}: {unchecked:?}");
    }
}

#[test]
#[ignore = "thorough"]
fn mutants_are_valid_javascript_and_keep_the_line_count() {
    for (name, program) in RAFTS.iter().chain(&KEPT_RAFTS) {
        for (name, mutant) in sample(named_mutants(name, program), 10, 0) {
            assert_eq!(JavaScript.check(&Source::new(&*mutant.program)), Ok(()), "{name}");
            assert_eq!(mutant.program.lines().count(), program.lines().count(), "{name}");
        }
    }
}

#[test]
#[ignore = "thorough"]
fn each_listed_survivor_is_a_distinct_mutant_with_a_reason() {
    let rafts = RAFTS.iter().chain(&KEPT_RAFTS).flat_map(|(name, it)| named_mutants(name, it));
    let all = EXERCISES.iter().flat_map(gap_mutants).chain(rafts);
    let mut names: BTreeSet<String> = all.map(|(name, _)| name).collect();

    for Survivor { name, reason, .. } in Survivor::all() {
        assert!(names.remove(name) && reason.ends_with('.'), "{name}");
    }
}

#[test]
#[ignore = "thorough"]
fn denying_every_vote_is_reported_as_a_failed_election() {
    install(&JavaScript);
    let exercise = &EXERCISES[6];
    let rejects_equal_logs = |(name, _): &(String, _)| name.ends_with("99:25 `>=` becomes `>`");
    let (_, mutant) = gap_mutants(exercise).into_iter().find(rejects_equal_logs).unwrap();
    let failure = grade(exercise, &mutant).unwrap().to_string();

    expect!["a connected majority fails to elect a leader within two seconds (n1 doesn't vote for n2 in term 23, even though it hasn't voted yet and n2's log is at least as up to date as its own)"].assert_eq(&failure);
}
