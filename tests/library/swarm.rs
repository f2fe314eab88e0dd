//! Runs a small batch of randomly generated clusters and tests that the failures it finds can be
//! shrunk. To run a larger batch, use `kvorum swarm`.

use std::collections::BTreeSet;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Archive, Bookmark, Input, Playground};
use kvorum_raft::Rule;
use kvorum_search::{
    Effort, FaultChoice, Finding, Search, SearchChecks, ShrunkRun, record_trial, shrink,
};
use kvorum_sim::check::{CheckResult, Property, Unit};
use kvorum_sim::cluster::{Action, FaultKind};
use test_support::sweep;

#[test]
fn random_clusters_with_random_faults_violate_no_property() {
    let mut events = 0;
    for seed in 0..200 {
        let report = Search::default().run(seed);
        events += report.events;
        assert_eq!(report.finding, None, "kvorum swarm --seeds {seed}..{}", seed + 1);
    }

    assert!(events > 500_000, "the runs are too short: {events} events");
}

#[test]
fn regression_seeds_violate_no_property() {
    // Each comment says what the seeds below it check.
    #[rustfmt::skip]
    let seeds = [
        // A client's new session gets a different ID than its previous one.
        10,
        // A membership change isn't reported as done until it's committed.
        41,
        // A removed node still starts an election if it's the only one with the newest log.
        874,
        // A node can become a member while a response that says otherwise is in flight.
        27242,
        // A node that's removed and added back isn't shut down by one that knows no members yet.
        125888,
        // A follower that's far behind gets enough time as long as it's making progress.
        123138,
        // A leader ignores responses to messages that it sent in an earlier term.
        825686,
    ];

    for seed in seeds {
        let finding = Search::default().run(seed).finding;
        assert_eq!(finding, None, "kvorum swarm --seeds {seed}..{}", seed + 1);
    }
}

/// These runs came from seeds that now stand for other runs.
#[test]
fn recorded_regressions_violate_no_property() {
    for saved_run in [
        // A node that's shut down while it's being added doesn't become a member.
        include_str!("../recorded/0.9.0-swarm/2071.kvorum"),
        // A removed node still starts an election if it's the only one with the newest log.
        include_str!("../recorded/0.9.0-swarm/4066.kvorum"),
        // Duplicated responses to a snapshot don't multiply.
        include_str!("../recorded/0.9.0-swarm/24846.kvorum"),
        // A node can become a member while a response that says otherwise is in flight.
        include_str!("../recorded/0.9.0-swarm/43922.kvorum"),
    ] {
        let archive = Archive::parse(saved_run).expect("a saved run");
        let mut playground = Playground::new(1, 0);

        playground.apply_and_finish(Input::open(archive)).expect("it opens");

        assert_eq!(playground.differs_from(), None);
        assert!(playground.checks().iter().all(|check| !check.is_violated()));
    }
}

#[test]
fn a_node_whose_disk_failed_during_a_pause_is_restarted_after_the_repair() {
    let search = Search { wanted: Some(Property::ElectionSafety), ..Search::default() };

    let (report, recording) = search.record(14203);

    let [.., repair, last] = &recording.actions[..] else { panic!("too few actions") };
    assert!(matches!(last.action, Action::Restart(_)) && last.when.at > repair.when.at, "{last:?}");
    assert_eq!(report.finding, None);
}

/// A follower with a slow disk is always a snapshot behind, and the network duplicates its
/// responses. Answering each copy, and the copies of those answers, would lead to millions of
/// messages.
#[test]
fn duplicated_messages_do_not_cause_a_message_storm() {
    let events = Search::default().run(24846).events;
    assert!(events < 100_000, "kvorum swarm --seeds 24846..24847: {events} events");
}

/// For each rule, the seed of a run of at most five servers that breaks the named property without
/// it.
const BREAKING_SEEDS: &[(Rule, u64, Property)] = &[
    (Rule::ElectionRestriction, 2, Property::LeaderCompleteness),
    (Rule::VoteOnDisk, 49, Property::ElectionSafety),
    (Rule::LogOnDisk, 73, Property::LeaderCompleteness),
    (Rule::StepDown, 2, Property::ElectionSafety),
    (Rule::TermGrows, 17, Property::ElectionSafety),
    (Rule::ConsistencyCheck, 0, Property::LogMatching),
    (Rule::CurrentTermCommit, 4322, Property::LeaderCompleteness),
    (Rule::MajorityQuorum, 7, Property::ElectionSafety),
    (Rule::JointConsensus, 1, Property::QuorumOverlap),
    (Rule::CommitBeforeChange, 6754, Property::QuorumOverlap),
    (Rule::OneChangeAtATime, 4, Property::QuorumOverlap),
    (Rule::NoOp, 20, Property::Liveness),
    (Rule::ReadConfirmation, 2915, Property::Linearizability),
    (Rule::LeaderStickiness, 171, Property::LeaseSafety),
    (Rule::LeaseDrift, 632, Property::LeaseSafety),
    (Rule::DuplicateSuppression, 0, Property::ExactlyOnce),
    (Rule::SessionsInSnapshots, 0, Property::StateMachineSafety),
    (Rule::RandomTimeouts, 93, Property::Liveness),
    (Rule::PreVote, 685, Property::Liveness),
    (Rule::CheckQuorum, 74, Property::Liveness),
    (Rule::FirstNodeLeads, 48, Property::LeaderCompleteness),
];

/// A search without a rule, in clusters small enough for the app.
fn search_without(rule: Rule) -> Search {
    Search { max_nodes: 5, ..Search::for_rule(rule) }
}

#[test]
fn every_rule_has_a_breaking_seed() {
    let mut rules_with_seeds: Vec<Rule> = BREAKING_SEEDS.iter().map(|(rule, ..)| *rule).collect();
    let mut all_rules: Vec<Rule> = Rule::TABLE.iter().map(|about| about.rule).collect();
    rules_with_seeds.sort();
    all_rules.sort();

    assert_eq!(rules_with_seeds, all_rules);
}

#[test]
fn disabling_a_rule_violates_its_property() {
    for (rule, seed, property) in BREAKING_SEEDS {
        let command = swarm_command(*rule, *seed);
        assert_eq!(rule.about().falls, property.name());

        let Some(Finding::Broken(_, violation)) = search_without(*rule).run(*seed).finding else {
            panic!("{command} violates nothing");
        };
        assert_eq!(violation.property, *property, "{command}");

        // The same seed passes with the rule enabled.
        let with_rule = Search { switched: Vec::new(), ..search_without(*rule) };
        assert_eq!(with_rule.run(*seed).finding, None, "{command}, but with the rule");
    }
}

/// The rules at which faults can be aimed: plain chance needs thousands of runs for most of them.
const AIMED_AT: [Rule; 7] = [
    Rule::CurrentTermCommit,
    Rule::CommitBeforeChange,
    Rule::VoteOnDisk,
    Rule::LeaderStickiness,
    Rule::LeaseDrift,
    Rule::PreVote,
    Rule::ReadConfirmation,
];

/// A search that disables `rule` and aims its faults at it, as the app does.
fn aimed_search(rule: Rule) -> Search {
    Search { aimed_at: vec![rule], ..search_without(rule) }
}

#[test]
fn aimed_faults_expose_a_disabled_rule_within_100_runs() {
    for rule in AIMED_AT {
        let breaks = |seed: &u64| {
            let finding = aimed_search(rule).run(*seed).finding;
            matches!(finding, Some(Finding::Broken(..)))
        };
        assert!((0..100).any(|seed| breaks(&seed)), "{rule}: no violation in 100 runs");
    }
}

#[test]
fn aimed_faults_violate_nothing_while_the_rule_is_enabled() {
    for rule in AIMED_AT {
        let with_rule = Search { aimed_at: vec![rule], ..Search::default() };
        for seed in 0..20 {
            let command = format!("kvorum swarm --seeds {seed}..{} --aim-at {rule}", seed + 1);
            assert_eq!(with_rule.run(seed).finding, None, "{command}");
        }
    }
}

/// Counts how many of the first ten runs differ if the search doesn't aim its faults.
fn runs_changed_by_aiming(search: &Search) -> usize {
    let unaimed = Search { aimed_at: Vec::new(), ..search.clone() };
    (0..10).filter(|seed| search.run(*seed) != unaimed.run(*seed)).count()
}

#[test]
fn aiming_changes_some_runs_but_not_all() {
    for rule in AIMED_AT {
        let changed = runs_changed_by_aiming(&aimed_search(rule));

        assert!((1..10).contains(&changed), "{rule}: {changed} of 10 runs");
    }
}

#[test]
fn aiming_changes_nothing_if_leader_faults_are_disabled() {
    for rule in AIMED_AT {
        let mut search = aimed_search(rule);
        search.faults.retain(|kind| *kind != FaultKind::Leader);

        assert_eq!(runs_changed_by_aiming(&search), 0, "{rule}");
    }
}

#[test]
fn aiming_respects_the_maximum_cluster_size() {
    for rule in AIMED_AT {
        let search = Search { max_nodes: 3, ..aimed_search(rule) };

        assert!((0..10).all(|seed| search.record(seed).1.cluster_config.nodes == 3), "{rule}");
    }
}

/// Returns which of drop, duplicate, cut, and kill occur in 12 trials with this `--faults` list.
fn injected_faults(faults: &str) -> Vec<&'static str> {
    let choice: FaultChoice = faults.parse().expect("a list of faults");
    let (faults, background) = choice.for_trials(&FaultKind::ALL).expect("a search can use them");
    let search = Search { faults, max_nodes: 3, ..Search::default() };

    let mut names = BTreeSet::new();
    for seed in 0..12 {
        for timed in record_trial(&search, background, seed, &[]).1.actions {
            match timed.action {
                Action::Network(change) => {
                    let happens = |chance| chance > Some(Chance::NEVER);
                    names.extend(happens(change.loss).then_some("drop"));
                    names.extend(happens(change.duplicate).then_some("duplicate"));
                }
                Action::Cut { .. } => names.extend(["cut"]),
                Action::Kill(_) => names.extend(["kill"]),
                _ => {}
            }
        }
    }
    names.into_iter().collect()
}

#[test]
fn a_fault_list_with_none_or_a_message_fault_injects_only_the_listed_faults() {
    assert_eq!(injected_faults("none"), [""; 0]);
    assert_eq!(injected_faults("drop"), ["drop"]);
    assert_eq!(injected_faults("duplicate,kill"), ["duplicate", "kill"]);
    assert_eq!(injected_faults("none,kill"), ["kill"]);
    assert_eq!(injected_faults("kill,none"), ["kill"]);
}

#[test]
fn an_excluded_fault_is_not_injected_as_part_of_another_fault() {
    for (list, commands) in [
        ("no-kill", &["kill", "restart"][..]),
        ("no-pause", &["pause"]),
        ("no-partition", &["partition"]),
        ("no-cut", &["cut"]),
    ] {
        let choice: FaultChoice = list.parse().expect("a list of faults");
        let (faults, background) = choice.for_trials(&FaultKind::ALL).expect("possible faults");
        let search = Search { faults, max_nodes: 3, ..Search::default() };

        for timed in (0..12).flat_map(|seed| record_trial(&search, background, seed, &[]).1.actions)
        {
            let line = timed.action.to_string();
            assert!(!commands.iter().any(|command| line.starts_with(command)), "{list}: {line}");
        }
    }
}

#[test]
fn background_faults_stay_enabled_unless_the_fault_list_replaces_or_excludes_them() {
    assert_eq!(injected_faults("kill"), ["cut", "drop", "duplicate", "kill"]);
    assert_eq!(injected_faults("no-drop"), ["cut", "duplicate", "kill"]);
}

/// Returns the command that reproduces a run without `rule`.
fn swarm_command(rule: Rule, seed: u64) -> String {
    let flags = format!("--rule-off {rule} --property {} --most-nodes 5", rule.about().falls);
    format!("kvorum swarm --seeds {seed}..{} {flags}", seed + 1)
}

#[test]
fn a_failing_run_shrinks_to_a_small_one_that_violates_the_same_property() {
    for (rule, seed, property) in sweep::sample(4, BREAKING_SEEDS) {
        let command = swarm_command(*rule, *seed);
        let (_, recording) = search_without(*rule).record(*seed);

        let mut sizes = Vec::new();
        let shrunk = shrink(&recording, *property, Effort(1_000_000), |size| sizes.push(size));
        let shrunk = shrunk.unwrap_or_else(|| panic!("{command} breaks when it is played again"));
        let ShrunkRun { before, after, .. } = shrunk;

        // The run is small, and no step of the shrinking made it larger.
        println!("| {rule} | {seed} | {before:?} | {after:?} | {} |", shrunk.tries);
        assert!(after.nodes <= 5 && after.actions <= 30, "{command}: {after:?}");
        assert!((after.nodes, after.actions) <= (before.nodes, before.actions), "{command}");
        assert!(sizes.iter().is_sorted_by(|a, b| (a.nodes, a.actions) >= (b.nodes, b.actions)));

        // It still disables the rule.
        let disables_rule = |timed: &kvorum_script::recording::TimedAction| {
            timed.action.to_string().starts_with(&format!("rule {rule} "))
        };
        assert!(
            shrunk.recording.actions.iter().any(disables_rule),
            "{command}: still without the rule"
        );

        // Its link replays to the same violation.
        let playground = open_link_to(&shrunk);
        assert_eq!(playground.digest(), shrunk.digest, "{command}");
        let checks = playground.checks();
        let check = checks.iter().find(|check| check.property == property.name());
        assert!(check.is_some_and(|check| check.is_violated()), "{command}");
    }
}

/// A playground in which the finding's link was opened.
fn open_link_to(shrunk: &ShrunkRun) -> Playground {
    let ShrunkRun { recording, shown, digest, .. } = shrunk.clone();
    let bookmark = Bookmark { digest: Some(digest), ..Bookmark::new(recording, shown) };
    let read = Bookmark::parse(&bookmark.to_fragment()).expect("it is a link");
    let mut playground = Playground::new(1, 0);
    playground.apply(Input::open(read)).expect("it can be opened");
    while playground.progress().is_some() {
        playground
            .apply(Input::Advance(RealTime::from_millis(1)))
            .expect("it comes to its instant");
    }
    playground
}

#[test]
fn a_run_without_a_violation_is_not_shrunk() {
    let (report, recording) = Search::default().record(3);
    assert_eq!(report.finding, None);

    let shrunk = shrink(&recording, Property::ElectionSafety, Effort(1_000_000), |_| {});
    assert_eq!(shrunk, None);
}

#[test]
fn disabling_any_single_rule_does_not_cause_a_panic() {
    for about in &Rule::TABLE {
        for seed in 0..5 {
            assert!(Search::for_rule(about.rule).run(seed).events > 0, "{} {seed}", about.name);
        }
    }

    // A leader lacks committed entries, and sends its own after a snapshot that has them.
    assert!(search_without(Rule::StepDown).run(5_001_203).events > 0);
}

/// The results of a search that has judged a single property.
fn results_with(check_result: CheckResult) -> SearchChecks {
    let mut search = SearchChecks::default();
    search.check_results.push((Property::OneVote.name(), check_result));
    search
}

#[test]
fn merging_results_adds_up_evidence_and_keeps_the_earliest_violation() {
    let votes = |count| CheckResult::of_count(count, Unit::VOTES, "no {}", "");
    let broken = |at| CheckResult::Broken { at: Time::from_micros(at), how: String::new() };

    // Each case lists two judgments and the result of merging them.
    let cases = [
        (votes(0), votes(0), votes(0)),
        (votes(0), votes(2), votes(2)),
        (votes(1), votes(2), votes(3)),
        (votes(0), broken(2), broken(2)),
        (votes(1), broken(2), broken(2)),
        (broken(1), broken(2), broken(1)),
    ];

    // The order of merging doesn't matter.
    for (one, other, expected) in cases {
        for (first, added) in [(one.clone(), other.clone()), (other, one)] {
            let mut sum = results_with(first);
            sum.merge(&results_with(added));
            assert_eq!(sum.check_results, results_with(expected.clone()).check_results);
        }
    }
}
