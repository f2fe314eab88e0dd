//! The blackboard, Raft as in the paper, and running a cluster by hand.

use kvorum_board::{Ending, Square};
use kvorum_playground::Input;
use kvorum_playground::view::{EntryView, RaftDeviation};
use kvorum_sim::cluster::{Action, MessageAction, MessageRef};

use super::world::World;
use super::{action, run_state};
use crate::model::features::blackboard::state::BoardEvent;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::keys::Shortcut;

fn paused(query: &str) -> World {
    let mut world = World::open(query, false, 1);
    world.settle_paused();
    world
}

/// The terms in each node's log, in the blackboard's notation, such as `1 2 / 1`.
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

/// Whether the cluster runs Raft as in the paper, without being labeled as modified.
fn is_unmodified_paper_raft(world: &World) -> bool {
    world.state.playground.is_paper()
        && world.state.shown().view().summary.modified == RaftDeviation::No
}

#[test]
fn paper_mode_stays_on_until_the_user_turns_it_off() {
    let mut world = paused("?raft=paper");

    // It survives starting over and undoing that...
    for event in [Shortcut::StartOver, Shortcut::Undo, Shortcut::StartOver] {
        world.send_and_settle(event);
        assert!(is_unmodified_paper_raft(&world), "{event:?}");
    }

    // ...as well as a reload and recording a walkthrough.
    world.reload_and_settle();
    world.send(GuideRequest::Walkthrough(WalkthroughRequest::RecordNew));
    assert!(is_unmodified_paper_raft(&world));
    world.send(GuideRequest::Leave);

    // Once it's turned off, a new cluster runs the default Raft.
    world.send(Shortcut::Paper);
    world.send(Shortcut::StartOver);
    assert!(!world.state.playground.is_paper());
    assert_eq!(world.state.shown().view().summary.modified, RaftDeviation::No);
}

#[test]
fn invalid_logs_keep_the_typed_text_and_leave_the_run_unchanged() {
    // All but the last are malformed or too large. The last can't occur in Raft.
    for text in ["1 x", "0", "1 _ 2", "567", "1/1/1/1/1/1/1/1/1/1", "1 1 / 1 2 2 / 1 3"] {
        let mut world = paused("?nodes=3");
        world.send(Input::Act(action("kill n2")));
        let before = run_state(&world.state);

        for event in [
            BoardEvent::Open,
            BoardEvent::Type(text.into()),
            BoardEvent::LoadIntoCluster,
            BoardEvent::StartWalkthrough(None),
        ] {
            world.send_and_settle(event);
        }

        world.reload_and_settle();

        assert!(world.state.shows_blackboard() && world.state.blackboard.text == text, "{text}");
        assert_eq!(run_state(&world.state), before, "{text}");
    }
}

#[test]
fn logs_from_a_link_load_into_a_cluster_that_survives_a_reload_and_an_undone_start_over() {
    // `guess` hides the three answers.
    let mut world = paused("?logs=5+6+7/5+8/5+8&guess");
    assert!(world.state.shows_blackboard() && world.state.blackboard.hidden == [true; 3]);

    // Act first, so that there's a run to go back to.
    world.send(Input::Act(action("kill n2")));
    world.send(BoardEvent::LoadIntoCluster);
    world.reload_and_settle();

    assert_eq!(logs(&world), "5 6 7 / 5 8 / 5 8");
    assert!(!world.state.shows_blackboard() && !world.state.playground.is_playing());
    assert!(is_unmodified_paper_raft(&world) && world.state.can_go_back());

    // Starting over discards the loaded logs, and Undo restores them.
    for (event, board) in [(Shortcut::StartOver, None), (Shortcut::Undo, Some("5 6 7 / 5 8 / 5 8"))]
    {
        world.send_and_settle(event);
        assert_eq!(world.state.played_board(), board);
    }
}

#[test]
fn opening_an_example_keeps_the_typed_logs_and_only_an_exercise_hides_the_answers() {
    let mut world = paused("");
    for event in [BoardEvent::Open, BoardEvent::Type("1 2 / 1".into())] {
        world.send_and_settle(event);
    }
    assert_eq!(world.state.blackboard.replaced_text(), None);

    for (event, hidden) in [(BoardEvent::Exercise, true), (BoardEvent::Figure(0), false)] {
        world.send(event);
        assert_eq!(world.state.blackboard.replaced_text(), Some("1 2 / 1"));
        assert_eq!(world.state.blackboard.hidden, [hidden; 3]);
    }
}

#[test]
fn the_figure_8_walkthrough_reaches_both_endings() {
    let mut world = paused("");

    // The figure at index 2 is Figure 8 (c).
    world.send(Shortcut::Blackboard(Some(2)));

    for (ending, last) in [
        (Ending::Lost, "1 3 / 1 3 / 1 3 / 1 3 / 1 3"),
        (Ending::Committed, "1 2 4 / 1 2 4 / 1 2 4 / 1 / 1 3"),
    ] {
        // The walkthrough follows n1's entry from term 2, and starts with the figure's logs.
        world.send_and_settle(BoardEvent::StartWalkthrough(Some((
            ending,
            Square { node: 0, index: 1 },
        ))));
        assert_eq!(logs(&world), "1 2 4 / 1 2 / 1 2 / 1 / 1 3");

        world.send(GuideRequest::Next);
        assert_eq!(logs(&world), last);

        // Reopening the blackboard ends the walkthrough.
        world.send(BoardEvent::Open);
        assert!(
            world.state.shows_blackboard()
                && !world.state.activity.is_course()
                && is_unmodified_paper_raft(&world)
        );
    }
}

#[test]
fn manual_mode_applies_each_choice_while_paused_and_ends_on_play() {
    for query in ["?nodes=3", "?nodes=3&raft=paper"] {
        let mut world = paused(query);
        world.send(Shortcut::ByHand);

        // The second election also has to get past nodes that have just heard from a leader.
        for (line, leader) in [("timeout n2", Some(2)), ("kill n2", None), ("timeout n3", Some(3))]
        {
            world.send(Input::Act(action(line)));

            // Deliver every held message.
            while let Some((id, _)) =
                world.state.playground.held_events().unwrap().messages.first().cloned()
            {
                let which = MessageRef::Numbered(id);
                world.send(Input::Act(Action::Message { which, handling: MessageAction::Deliver }));
            }

            let summary = world.state.shown().view().summary;
            assert_eq!(
                (summary.leader.map(|id| id.0), summary.violation),
                (leader, None),
                "{query}: {line}"
            );
            assert!(!world.state.playground.is_playing());
        }

        world.send(Shortcut::PlayOrPause);
        assert!(world.state.playground.is_playing() && !world.state.playground.is_by_hand());
    }
}

#[test]
fn a_reload_keeps_the_users_own_logs_behind_an_exercise_and_continues_the_series() {
    let mut world = paused("");
    for event in [BoardEvent::Open, BoardEvent::Type("1 2\n1".into()), BoardEvent::Exercise] {
        world.send(event);
    }
    let first_exercise = world.state.blackboard.text.clone();

    world.reload_and_settle();
    assert_eq!(world.state.blackboard.text, first_exercise);
    assert_eq!(world.state.blackboard.replaced_text(), Some("1 2\n1"));

    world.send(BoardEvent::Exercise);
    assert_ne!(world.state.blackboard.text, first_exercise);
}
