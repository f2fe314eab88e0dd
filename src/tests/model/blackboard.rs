//! The blackboard, Raft as in the paper, and running a cluster by hand.

use kvorum_board::{Ending, Square};
use kvorum_playground::Input;
use kvorum_playground::view::{EntryView, RaftDeviation};
use kvorum_sim::cluster::{Action, MessageAction, MessageRef};

use super::world::World;
use super::{action, sight};
use crate::features::blackboard::state::BoardEvent;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::keys::Shortcut;

fn paused(query: &str) -> World {
    let mut world = World::open(query, false, 1);
    world.settle_paused();
    world
}

fn logs(world: &World) -> String {
    let terms = |log: &[EntryView]| {
        log.iter().map(|entry| entry.term.to_string()).collect::<Vec<_>>().join(" ")
    };
    world
        .state
        .shown()
        .view()
        .nodes
        .iter()
        .map(|node| terms(&node.log))
        .collect::<Vec<_>>()
        .join(" / ")
}

fn is_named_paper(world: &World) -> bool {
    world.state.playground.is_paper()
        && world.state.shown().view().summary.modified == RaftDeviation::No
}

#[test]
fn the_raft_of_the_paper_outlives_start_over_a_reload_and_a_talk() {
    let mut world = paused("?raft=paper");
    for event in [Shortcut::StartOver, Shortcut::Undo, Shortcut::StartOver] {
        world.send(event);
        world.settle();
        assert!(is_named_paper(&world), "{event:?}");
    }
    world.reload();
    world.settle();
    world.send(GuideRequest::Walkthrough(WalkthroughRequest::RecordNew));
    assert!(is_named_paper(&world));
    world.send(GuideRequest::Leave);
    world.send(Shortcut::Paper);
    world.send(Shortcut::StartOver);
    assert!(!world.state.playground.is_paper());
    assert_eq!(world.state.shown().view().summary.modified, RaftDeviation::No);
}

#[test]
fn bad_logs_cost_neither_the_text_nor_the_run() {
    for text in ["1 x", "0", "1 _ 2", "567", "1/1/1/1/1/1/1/1/1/1", "1 1 / 1 2 2 / 1 3"] {
        let mut world = paused("?nodes=3");
        world.send(Input::Act(action("kill n2")));
        let before = sight(&world.state);
        for event in [
            BoardEvent::Open,
            BoardEvent::Type(text.into()),
            BoardEvent::LoadIntoCluster,
            BoardEvent::StartWalkthrough(None),
        ] {
            world.send(event);
            world.settle();
        }
        world.reload();
        world.settle();
        assert!(world.state.shows_blackboard() && world.state.blackboard.text == text, "{text}");
        assert_eq!(sight(&world.state), before, "{text}");
    }
}

#[test]
fn a_linked_board_is_staged_and_the_old_cluster_stays_within_reach() {
    let mut world = paused("?logs=5+6+7/5+8/5+8&guess");
    assert!(world.state.shows_blackboard() && world.state.blackboard.hidden == [true; 3]);
    world.send(Input::Act(action("kill n2")));
    world.send(BoardEvent::LoadIntoCluster);
    world.reload();
    world.settle();
    assert_eq!(logs(&world), "5 6 7 / 5 8 / 5 8");
    assert!(!world.state.shows_blackboard() && !world.state.playground.is_playing());
    assert!(is_named_paper(&world) && world.state.can_go_back());
    for (event, board) in [(Shortcut::StartOver, None), (Shortcut::Undo, Some("5 6 7 / 5 8 / 5 8"))]
    {
        world.send(event);
        world.settle();
        assert_eq!(world.state.played_board(), board);
    }
}

#[test]
fn an_example_costs_neither_the_typed_logs_nor_the_answers() {
    let mut world = paused("");
    for event in [BoardEvent::Open, BoardEvent::Type("1 2 / 1".into())] {
        world.send(event);
        world.settle();
    }
    assert_eq!(world.state.blackboard.replaced_text(), None);
    for (event, hidden) in [(BoardEvent::Exercise, true), (BoardEvent::Figure(0), false)] {
        world.send(event);
        assert_eq!(world.state.blackboard.replaced_text(), Some("1 2 / 1"));
        assert_eq!(world.state.blackboard.hidden, [hidden; 3]);
    }
}

#[test]
fn figure_8_leads_to_both_of_its_endings() {
    let mut world = paused("");
    world.send(Shortcut::Blackboard(Some(2)));
    for (ending, last) in [
        (Ending::Lost, "1 3 / 1 3 / 1 3 / 1 3 / 1 3"),
        (Ending::Committed, "1 2 4 / 1 2 4 / 1 2 4 / 1 / 1 3"),
    ] {
        world.send(BoardEvent::StartWalkthrough(Some((ending, Square { node: 0, index: 1 }))));
        world.settle();
        assert_eq!(logs(&world), "1 2 4 / 1 2 / 1 2 / 1 / 1 3");
        world.send(GuideRequest::Next);
        assert_eq!(logs(&world), last);
        world.send(BoardEvent::Open);
        assert!(
            world.state.shows_blackboard()
                && !world.state.activity.is_course()
                && is_named_paper(&world)
        );
    }
}

#[test]
fn by_hand_each_choice_takes_effect_during_the_pause_and_play_ends_it() {
    for query in ["?nodes=3", "?nodes=3&raft=paper"] {
        let mut world = paused(query);
        world.send(Shortcut::ByHand);
        // The second election also has to get past nodes that have just heard from a leader.
        for (line, leader) in [("timeout n2", 2), ("kill n2", 0), ("timeout n3", 3)] {
            world.send(Input::Act(action(line)));
            while let Some((id, _)) =
                world.state.playground.held_events().unwrap().messages.first().cloned()
            {
                let which = MessageRef::Numbered(id);
                world.send(Input::Act(Action::Mail { which, handling: MessageAction::Deliver }));
            }
            let summary = world.state.shown().view().summary;
            assert_eq!(
                (summary.leader.map_or(0, |it| it.0), summary.violation),
                (leader, None),
                "{query}: {line}"
            );
            assert!(!world.state.playground.is_playing());
        }
        world.send(Shortcut::PlayOrPause);
        assert!(world.state.playground.is_playing() && !world.state.playground.is_by_hand());
    }
}
