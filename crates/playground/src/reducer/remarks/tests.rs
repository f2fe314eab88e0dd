//! Remarks about steps, undo, and actions in the past.

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;

use crate::tests::driver::{act, pass, playing};
use crate::{Input, Playground, branch_to_compare};

/// Three nodes, paused after this many milliseconds.
fn played(millis: u64) -> Playground {
    let mut playground = playing(3, 1);
    pass(&mut playground, millis);
    playground
}

fn remark(playground: &Playground) -> (u64, String, Option<usize>) {
    let remark = playground.remark().expect("something is said");
    (remark.number, remark.text.clone(), remark.kept_in)
}

#[test]
fn every_step_says_what_it_did() {
    for seed in 1..=6 {
        let mut playground = Playground::new(3, seed);
        playground.apply(Input::Pause).unwrap();
        act(&mut playground, "set color green");
        for number in 1..=400 {
            playground.apply(Input::Step).unwrap();
            let (told, text, kept_in) = remark(&playground);
            assert_eq!((told, kept_in), (number, None), "seed {seed}, step {number}: {text}");
            assert!(text.ends_with(['.', ')', '"']), "seed {seed}, step {number}: {text}");
        }
    }
}

#[test]
fn a_heartbeat_that_changes_nothing_is_told_too() {
    let mut playground = played(900);
    let mut told = Vec::new();
    for _ in 0..40 {
        playground.apply(Input::Step).unwrap();
        told.push(remark(&playground).1);
    }
    let tells = |text: &str| told.iter().any(|told| told.starts_with(text));
    assert!(tells("A heartbeat from n"), "{told:?}");
    assert!(tells("An AppendEntries response from n"), "{told:?}");
}

#[test]
fn a_step_mentions_the_leaders_new_entry_only_once() {
    let mut playground = played(900);
    act(&mut playground, "set taste sweet");

    let mut remarks = (0..100).map(|_| {
        playground.apply(Input::Step).unwrap();
        remark(&playground).1
    });
    let text = remarks.find(|text| text.contains("sends it to its followers")).unwrap();

    assert!(text.contains("receives `set taste sweet`"), "{text}");
    assert_eq!(text.matches(" appends ").count(), 1, "{text}");
}

#[test]
fn undo_reports_the_branch_that_keeps_the_action_but_offers_no_comparison() {
    let mut playground = played(500);
    playground.apply(Input::Act(Action::Kill(NodeId(2)))).unwrap();
    assert_eq!(playground.remark(), None, "an act at the end of a branch begins no other");
    playground.apply(Input::Undo).unwrap();
    assert_eq!(
        remark(&playground),
        (1, "Your last step, killing n2, was undone.".to_string(), Some(0))
    );
    assert_eq!(branch_to_compare(&playground), None);
}

#[test]
fn undo_describes_the_action_in_plain_words() {
    for (line, expected) in [
        ("set city Rome via n2 once", "Your last step, writing `city = Rome`, was undone."),
        ("get city", "Your last step, reading `city`, was undone."),
        ("partition n1", "Your last step, splitting the network, was undone."),
        ("add n4", "Your last step, adding n4, was undone."),
        ("rule prevote off", "Your last step, turning a rule off, was undone."),
        ("snapshot every 5", "Your last step was undone."),
    ] {
        let mut playground = played(500);
        act(&mut playground, line);

        playground.apply(Input::Undo).unwrap();

        assert_eq!(remark(&playground).1, expected);
    }
}

#[test]
fn an_act_in_the_past_says_where_the_future_is_kept() {
    let mut playground = played(500);
    playground.apply(Input::Seek(Time::from_micros(300_000))).unwrap();
    playground.apply(Input::Act(Action::Kill(NodeId(2)))).unwrap();
    let expected = "You've started a new branch. The original events are still in branch A.";
    assert_eq!(remark(&playground), (1, expected.to_string(), Some(0)));
    assert_eq!(branch_to_compare(&playground), Some(0));
    playground.apply(Input::Restart { nodes: 3, seed: 2 }).unwrap();
    assert_eq!(playground.remark(), None, "another run has other branches");
}

#[test]
fn a_remark_is_the_latest_word_until_something_else_was_done() {
    let mut playground = Playground::new(3, 1);
    let mut remark = |input| {
        assert_eq!(playground.apply(input), Ok(()));
        playground.remark().map(|remark| (remark.number, remark.is_latest))
    };
    assert_eq!(remark(Input::Pause), None);
    assert_eq!(remark(Input::Step), Some((1, true)));
    assert_eq!(remark(Input::Step), Some((2, true)));
    assert_eq!(remark(Input::Pause), Some((2, false)));
    assert_eq!(remark(Input::Step), Some((3, true)));
}
