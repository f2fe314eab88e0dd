//! A correct Raft never gets a violation, however it formats its messages, and a mistake is found
//! in every style.

use kvorum_playground::ViewSource;
use test_support::sweep;

use super::model::{Mistake, World};
use super::styles::STYLES;
use super::{broken, told};

/// The number of trials for each style; `STORMS=500` searches for longer.
pub(super) fn seeds() -> u64 {
    std::env::var("STORMS").ok().and_then(|count| count.parse().ok()).unwrap_or(sweep::size(2, 4))
}

#[test]
fn a_correct_raft_is_shown_as_it_is_and_never_accused() {
    for (style, seed) in STYLES.iter().flat_map(|style| (0..seeds()).map(move |seed| (style, seed)))
    {
        let mut world = World::new(style, None, seed);
        world.storm(500);
        world.calm();
        let (observation, run) =
            (world.watcher.observation(), format!("{}, seed {seed}", style.name));
        let sentences = told(&observation);
        assert_eq!(broken(&observation), [""; 0], "{run}: {:?}", observation.view().summary);
        assert_eq!(observation.verdicts().len(), 6, "{run}: all but those of reports and clients");
        assert!(world.understood * 10 >= world.sent * 9, "{run}: {} understood", world.understood);
        assert!(
            ["even though it's from an earlier term", "in term 0", "for term 0", "of term 0"]
                .iter()
                .all(|it| !sentences.contains(it)),
            "{run}"
        );
        let view = observation.view();
        for shown in &view.nodes {
            let node = &world.nodes[shown.id.0 as usize];
            let seen = (shown.term, view.summary.leader == Some(shown.id), shown.log_len);
            assert_eq!(seen, (node.term, node.leads, node.log.len() as u64), "{run}: {}", shown.id);
            assert_eq!(shown.commit_index, node.commit as u64, "{run}: {}", shown.id);
            assert!(!shown.log.is_empty(), "{run}: {}", shown.id);
            for entry in &shown.log {
                let (term, value) = node.log[entry.index as usize - 1];
                let what = value.map_or("no-op".to_string(), |value| format!("set 1 {value}"));
                assert_eq!(
                    (entry.term, entry.what.to_string()),
                    (term, what),
                    "{run}: {}",
                    shown.id
                );
            }
        }
    }
}

#[test]
fn a_missing_rule_is_found_in_every_style() {
    let mistakes =
        [(Mistake::ForgetsVote, "one-vote"), (Mistake::VotesForOldLogs, "leader-completeness")];
    let pairs = STYLES.iter().flat_map(|it| mistakes.map(|of| (it, of)));
    for (style, (mistake, property)) in sweep::sample(3, pairs) {
        let is_found = (0..200).any(|seed| {
            let mut world = World::new(style, Some(mistake), seed);
            world.storm(500);
            broken(&world.watcher.observation()).contains(&property)
        });
        assert!(is_found, "{}: {mistake:?}", style.name);
    }
}
