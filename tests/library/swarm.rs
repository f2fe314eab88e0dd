//! Runs a small batch of randomly generated clusters and tests that the failures it finds can be
//! shrunk. To run a larger batch, use `kvorum swarm`.

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Bookmark, Input, Playground};
use kvorum_raft::Rule;
use kvorum_search::{
    Effort, FaultChoice, Finding, Search, SearchJudgments, ShrunkRun, record_trial, shrink,
};
use kvorum_sim::check::{Judgment, Property, Unit};
use kvorum_sim::cluster::{Action, FaultKind};
use test_support::sweep;

#[test]
fn random_clusters_under_random_faults_break_nothing() {
    let mut events = 0;
    for seed in 0..200 {
        let report = Search::default().run(seed);
        events += report.events;
        assert_eq!(report.finding, None, "kvorum swarm --seeds {seed}..{}", seed + 1);
    }
    assert!(events > 500_000, "something happened: {events} events");
}

/// Seeds that once found a bug are kept, so that it never comes back.
#[test]
fn seeds_that_once_found_a_bug_find_none() {
    // 41: a change that was not committed yet was reported as done, and its machine switched off.
    // 874, 4066: the last server with the newest log was not a member any more and started no
    // election. 2071: a machine that was switched off while it was being added was added all the
    // same. 27242, 43922: a server became a member while a response that said otherwise was in
    // flight. 10: a client gave its new session the name of the one before. 125888: a server that
    // was removed and taken back was switched off by one that knew of no members yet. 123138: a
    // follower far behind came nearer, entry by entry, and was given up too early. 825686: an
    // answer to what a leader had sent in an earlier term counted in the one that it led now.
    // 14203, 36979: a server whose disk had failed while it was paused stopped after everything was
    // restored, and the search did not start it again.
    let seeds = [10, 41, 874, 2071, 4066, 14203, 27242, 36979, 43922, 125888, 123138, 825686];
    for seed in seeds {
        assert_eq!(
            Search::default().run(seed).finding,
            None,
            "kvorum swarm --seeds {seed}..{}",
            seed + 1
        );
    }
}

/// A follower with a slow disk is always a snapshot behind, and the network duplicates its
/// responses. Answering each copy, and the copies of those answers, would lead to millions of
/// messages.
#[test]
fn copies_of_messages_do_not_beget_more() {
    let events = Search::default().run(24846).events;
    assert!(events < 100_000, "kvorum swarm --seeds 24846..24847: {events} events");
}

/// For each rule, the seed of a run of at most five servers that breaks the named property without
/// it.
const BREAKING_SEEDS: &[(Rule, u64, Property)] = &[
    (Rule::ElectionRestriction, 2, Property::LeaderCompleteness),
    (Rule::VoteOnDisk, 1295, Property::ElectionSafety),
    (Rule::LogOnDisk, 73, Property::LeaderCompleteness),
    (Rule::StepDown, 1, Property::ElectionSafety),
    (Rule::TermGrows, 17, Property::ElectionSafety),
    (Rule::ConsistencyCheck, 0, Property::LogMatching),
    (Rule::CurrentTermCommit, 2439, Property::LeaderCompleteness),
    (Rule::MajorityQuorum, 7, Property::ElectionSafety),
    (Rule::JointConsensus, 1, Property::QuorumOverlap),
    (Rule::CommitBeforeChange, 4665, Property::QuorumOverlap),
    (Rule::OneChangeAtATime, 4, Property::QuorumOverlap),
    (Rule::NoOp, 20, Property::Liveness),
    (Rule::ReadConfirmation, 2915, Property::Linearizability),
    (Rule::LeaderStickiness, 171, Property::LeaseSafety),
    (Rule::LeaseDrift, 618, Property::LeaseSafety),
    (Rule::DuplicateSuppression, 0, Property::ExactlyOnce),
    (Rule::SessionsInSnapshots, 0, Property::StateMachineSafety),
    (Rule::RandomTimeouts, 93, Property::Liveness),
    (Rule::PreVote, 74, Property::Liveness),
    (Rule::CheckQuorum, 7, Property::Liveness),
    (Rule::FirstNodeLeads, 98, Property::LeaderCompleteness),
];

/// A search without a rule, in clusters small enough for the page.
fn without(rule: Rule) -> Search {
    Search { most_nodes: 5, ..Search::for_rule(rule) }
}

#[test]
fn without_a_rule_its_property_falls() {
    let mut rules: Vec<Rule> = BREAKING_SEEDS.iter().map(|(rule, ..)| *rule).collect();
    rules.sort();
    let mut all: Vec<Rule> = Rule::TABLE.iter().map(|about| about.rule).collect();
    all.sort();
    assert_eq!(rules, all, "each rule has its seed");
    for (rule, seed, property) in BREAKING_SEEDS {
        let line = line(*rule, *seed);
        assert_eq!(rule.about().falls, property.name());
        let Some(Finding::Broken(_, violation)) = without(*rule).run(*seed).finding else {
            panic!("{line} breaks nothing");
        };
        assert_eq!(violation.property, *property, "{line}");
        let sound = Search { switched: Vec::new(), ..without(*rule) };
        assert_eq!(sound.run(*seed).finding, None, "{line}, but with the rule");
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

/// The search as the page runs it.
fn aimed(rule: Rule) -> Search {
    Search { aimed_at: vec![rule], ..without(rule) }
}

#[test]
fn aimed_faults_soon_show_what_a_rule_guards_and_break_nothing_with_it() {
    for rule in AIMED_AT {
        let breaks = |seed: &u64| {
            let finding = aimed(rule).run(*seed).finding;
            matches!(finding, Some(Finding::Broken(..)))
        };
        assert!((0..100).any(|seed| breaks(&seed)), "{rule}: no find in 100 runs");
        let sound = Search { aimed_at: vec![rule], ..Search::default() };
        for seed in 0..20 {
            let line = format!("kvorum swarm --seeds {seed}..{} --aim-at {rule}", seed + 1);
            assert_eq!(sound.run(seed).finding, None, "{line}");
        }
    }
}

/// Aiming changes only some runs, and none if it needs a kind of fault that is switched off.
#[test]
fn faults_are_aimed_in_some_runs_and_only_with_the_kinds_that_may_be() {
    for rule in AIMED_AT {
        let changed = |search: &Search| {
            let plain = Search { aimed_at: Vec::new(), ..search.clone() };
            (0..10).filter(|seed| search.run(*seed) != plain.run(*seed)).count()
        };
        let search = aimed(rule);
        assert!((1..10).contains(&changed(&search)), "{rule}");
        let mut calm = search.clone();
        calm.faults.retain(|kind| *kind != FaultKind::Leader);
        assert_eq!(changed(&calm), 0, "{rule}");
        let small = Search { most_nodes: 3, ..search };
        assert!((0..10).all(|seed| small.record(seed).1.cluster_config.nodes == 3), "{rule}");
    }
}

/// The faults that twelve trials have with this value of `--faults`, among drop, duplicate, cut and
/// kill.
fn injected(faults: &str) -> Vec<&'static str> {
    let choice: FaultChoice = faults.parse().expect("a list of faults");
    let (faults, background) = choice.for_trials(&FaultKind::ALL).expect("a search can use them");
    let search = Search { faults, most_nodes: 3, ..Search::default() };
    let mut names = std::collections::BTreeSet::new();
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
fn a_list_with_none_or_a_fault_of_messages_gives_only_its_faults() {
    assert_eq!(injected("none"), [""; 0]);
    assert_eq!(injected("drop"), ["drop"]);
    assert_eq!(injected("duplicate,kill"), ["duplicate", "kill"]);
    assert_eq!(injected("none,kill"), ["kill"]);
    assert_eq!(injected("kill,none"), ["kill"]);
}

#[test]
fn a_fault_that_is_left_out_is_no_part_of_another() {
    for (list, commands) in [
        ("no-kill", &["kill", "restart"][..]),
        ("no-pause", &["pause"]),
        ("no-partition", &["partition"]),
        ("no-cut", &["cut"]),
    ] {
        let choice: FaultChoice = list.parse().expect("a list of faults");
        let (faults, background) = choice.for_trials(&FaultKind::ALL).expect("possible faults");
        let search = Search { faults, most_nodes: 3, ..Search::default() };
        for timed in (0..12).flat_map(|seed| record_trial(&search, background, seed, &[]).1.actions)
        {
            let line = timed.action.to_string();
            assert!(!commands.iter().any(|command| line.starts_with(command)), "{list}: {line}");
        }
    }
}

#[test]
fn other_lists_keep_the_faults_that_every_trial_has() {
    assert_eq!(injected("kill"), ["cut", "drop", "duplicate", "kill"]);
    assert_eq!(injected("no-drop"), ["cut", "duplicate", "kill"]);
}

fn line(rule: Rule, seed: u64) -> String {
    format!("kvorum swarm --seeds {seed}..{} --rule-off {rule} --most-nodes 5", seed + 1)
}

/// A finding is shrunk, and the shrunk run breaks the same property when its link is opened.
#[test]
fn a_find_is_shrunk_and_its_link_breaks_the_same_property() {
    for (rule, seed, property) in sweep::sample(4, BREAKING_SEEDS) {
        let line = line(*rule, *seed);
        let (_, recording) = without(*rule).record(*seed);
        let mut sizes = Vec::new();
        let small = shrink(&recording, *property, Effort(1_000_000), |size| sizes.push(size));
        let small = small.unwrap_or_else(|| panic!("{line} breaks when it is played again"));
        let ShrunkRun { before, after, .. } = small;
        println!("| {rule} | {seed} | {before:?} | {after:?} | {} |", small.tries);
        assert!(after.nodes <= 5 && after.actions <= 30, "{line}: {after:?}");
        assert!((after.nodes, after.actions) <= (before.nodes, before.actions), "{line}");
        assert!(sizes.iter().is_sorted_by(|a, b| (a.nodes, a.actions) >= (b.nodes, b.actions)));
        let is_off = |timed: &kvorum_script::recording::TimedAction| {
            timed.action.to_string().starts_with(&format!("rule {rule} "))
        };
        assert!(small.recording.actions.iter().any(is_off), "{line}: still without the rule");

        let playground = opened(&small);
        assert_eq!(playground.digest(), small.digest, "{line}");
        let verdicts = playground.verdicts();
        let verdict = verdicts.iter().find(|verdict| verdict.property == property.name());
        assert!(verdict.is_some_and(|verdict| verdict.broken.is_some()), "{line}");
    }
}

/// A playground in which the finding's link was opened.
fn opened(small: &ShrunkRun) -> Playground {
    let ShrunkRun { recording, shown, digest, .. } = small.clone();
    let bookmark = Bookmark { digest: Some(digest), ..Bookmark::new(recording, shown) };
    let read = Bookmark::parse(&bookmark.to_fragment()).expect("it is a link");
    let mut playground = Playground::new(1, 0);
    playground.apply(Input::Open(Box::new(read.into()))).expect("it can be opened");
    while playground.progress().is_some() {
        playground
            .apply(Input::Advance(RealTime::from_millis(1)))
            .expect("it comes to its instant");
    }
    playground
}

/// A run that breaks nothing is not shrunk.
#[test]
fn a_sound_run_is_not_shrunk() {
    let (report, recording) = Search::default().record(3);
    assert_eq!(report.finding, None);
    let small = shrink(&recording, Property::ElectionSafety, Effort(1_000_000), |_| {});
    assert_eq!(small, None);
}

/// With any rule off nothing may panic.
#[test]
fn without_any_one_rule_nothing_panics() {
    for about in &Rule::TABLE {
        for seed in 0..5 {
            assert!(Search::for_rule(about.rule).run(seed).events > 0, "{} {seed}", about.name);
        }
    }
    // A leader lacks committed entries, and sends its own after a snapshot that has them.
    assert!(without(Rule::StepDown).run(5_001_203).events > 0);
}

/// The results of a search that has judged a single property.
fn search_with(judgment: Judgment) -> SearchJudgments {
    let mut search = SearchJudgments::default();
    search.judgments.push((Property::OneVote.name(), judgment));
    search
}

#[test]
fn a_violation_outweighs_evidence_and_evidence_outweighs_its_absence() {
    let votes = |count| Judgment::of_count(count, Unit::VOTES, "no {}", "");
    let broken = |at| Judgment::Broken { at: Time::from_micros(at), how: String::new() };
    let cases = [
        (votes(0), votes(0), votes(0)),
        (votes(0), votes(2), votes(2)),
        (votes(1), votes(2), votes(3)),
        (votes(0), broken(2), broken(2)),
        (votes(1), broken(2), broken(2)),
        (broken(1), broken(2), broken(1)),
    ];
    for (one, other, expected) in cases {
        for (first, added) in [(one.clone(), other.clone()), (other, one)] {
            let mut sum = search_with(first);
            sum.merge(&search_with(added));
            assert_eq!(sum.judgments, search_with(expected.clone()).judgments);
        }
    }
}
