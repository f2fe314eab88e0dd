//! Practice mode together with the cluster that it covers, reloads, and homework.

use kvorum_course::AssignedSet;
use kvorum_playground::view::MessageContent;
use kvorum_playground::{Exportable, Input};
use kvorum_practice::{Kind, Kinds, Link, Problem, ProblemSet};

use super::world::World;
use super::{action, run_state};
use crate::model::features::homework::state::HomeworkDialog;
use crate::model::features::practice::state::review::{Review, Reviewer};
use crate::model::features::practice::state::round::Round;
use crate::model::features::practice::state::{PracticeEvent, PracticeView};
use crate::model::features::student::StudentEvent;
use crate::model::keys::Shortcut;
use crate::model::layout::panels::Dialog;

fn round(world: &World) -> Round {
    world.state.practice.round.as_deref().expect("a round").clone()
}

/// Enters the correct answer and checks it.
fn solve(world: &mut World) {
    let key = round(world).attempt.expect("a problem").problem.key().clone();
    world.send(PracticeEvent::Edit(key));
    world.send(PracticeEvent::Check);
}

#[test]
fn practice_pauses_the_cluster_until_it_is_exited_even_across_a_reload() {
    let mut world = World::loaded("");
    world.send_and_settle(Shortcut::Practice(Some(Kinds::MIXED)));
    assert!(!world.state.playground.is_playing());

    let before = round(&world).session;
    world.reload_and_settle();
    assert_eq!((world.state.practice.view, round(&world).session), (PracticeView::Round, before));

    world.send(PracticeEvent::Exit);
    assert!(world.state.playground.is_playing());
}

#[test]
fn acting_on_the_cluster_closes_practice_but_keeps_the_round() {
    let mut world = World::loaded("?practice=vote");

    // A dialog isn't an action on the cluster.
    world.send(Shortcut::Lessons);
    assert!(world.state.practice.is_open());

    world.send(Input::Act(action("kill n2")));
    world.reload();
    assert!(!world.state.practice.is_open());

    world.send(PracticeEvent::Continue);
    assert_eq!(world.state.practice.view, PracticeView::Round);
}

#[test]
fn watching_any_kind_of_problem_returns_to_the_users_run() {
    let mut world = World::loaded("?nodes=2&paused");
    world.send_and_settle(Input::Act(action("kill n2")));
    let own_run = run_state(&world.state);

    for kind in Kind::ALL {
        // A problem can't be watched until its answer has been checked.
        world.send(PracticeEvent::Open(Link::Study(kind.into())));
        world.send(PracticeEvent::Watch);
        assert!(world.state.practice.is_open(), "{kind:?} was watched before its check");

        // Problems about a message play in the cluster, and the others on the blackboard.
        solve(&mut world);
        world.send(PracticeEvent::Watch);
        assert!(world.state.practice.is_watching() && world.state.notice().is_none(), "{kind:?}");
        let has_message = matches!(kind, Kind::Vote | Kind::Append | Kind::Leader);
        assert_eq!(world.state.can_deliver_watched_message(), has_message, "{kind:?}");
        assert_eq!(world.state.shows_blackboard(), !has_message, "{kind:?}");

        world.send(PracticeEvent::Deliver);
        assert!(!world.state.can_deliver_watched_message() && world.state.notice().is_none());

        // Continuing returns to the feedback and restores the user's run.
        world.send_and_settle(PracticeEvent::Continue);
        assert!(world.state.practice.is_open() && round(&world).feedback().is_some(), "{kind:?}");
        assert_eq!(run_state(&world.state), own_run, "{kind:?}");
    }
}

#[test]
fn only_a_reply_from_the_current_term_is_drawn_as_a_new_copy() {
    // The leader receives a reply from an old term in 7-4242, and from its own term in 0-1.
    for (problem, content) in
        [("7-4242", MessageContent::Outdated), ("0-1", MessageContent::Stored)]
    {
        let mut world = World::loaded(&format!("?practice=leader&problem={problem}"));
        solve(&mut world);
        world.send(PracticeEvent::Watch);

        let messages = world.state.playground.still_facts().traffic.messages;
        assert_eq!(messages[0].content, content);
    }
}

#[test]
fn homework_saves_only_the_first_check_and_resumes_after_the_saved_responses() {
    let set = AssignedSet::new(Kinds::MIXED, 2, "Week 3").expect("a set");
    let saved = |world: &World| world.state.record().attempts(&set).remove(0);

    let mut world = World::loaded("");
    world.send(StudentEvent::StartAttempt(set.clone()));

    // Checking without an answer saves nothing.
    world.send(PracticeEvent::Check);
    assert_eq!(saved(&world).responses, []);

    // The first answer is saved, but a second check isn't.
    solve(&mut world);
    assert!(matches!(saved(&world).responses[..], [Some(_)]));
    let after_first_check = world.state.record();
    solve(&mut world);
    assert_eq!(world.state.record(), after_first_check);

    // A similar problem doesn't count toward the set.
    world.send(PracticeEvent::TrySimilar);
    assert_eq!((round(&world).session.number(), round(&world).session.total()), (1, 2));

    // With the first response saved, the homework resumes at the second problem.
    let attempt = saved(&world);
    world.send(PracticeEvent::OpenHomework(attempt.variant(), attempt.responses));
    solve(&mut world);
    assert!(matches!(saved(&world).responses[..], [Some(_), Some(_)]));
    world.send(PracticeEvent::Next);
    assert_eq!((round(&world).session.solved(), round(&world).session.current()), (2, None));

    world.send(PracticeEvent::BackToAssignment);
    assert_eq!(world.state.panels.dialog, Some(Dialog::Homework(HomeworkDialog::Assignment)));
}

#[test]
fn a_review_survives_a_reload_and_neither_reveals_nor_records_answers() {
    let set = ProblemSet::new(Kinds::MIXED, 3, 7).expect("a set");
    let second = Problem::generate(set.problem_ids()[1]).expect("a problem");
    let responses = vec![None, Some(second.key().clone())];
    let review = Review::new(set, responses, Reviewer::Student).expect("valid responses");

    let mut world = World::loaded("");
    world.send(PracticeEvent::OpenReview { review: review.into(), position: 0 });
    world.reload_and_settle();

    // Try to change the saved answer, and to open the unanswered third problem.
    world.send(PracticeEvent::Edit(second.initial_response()));
    world.send(PracticeEvent::Check);
    world.send(PracticeEvent::Next);
    world.send(PracticeEvent::ReviewProblem(2));

    // The review stays on the second problem, with its original answer.
    assert_eq!(round(&world).position(), 1);
    assert!(round(&world).feedback().is_some_and(|feedback| feedback.is_correct));
    let progress = world.state.practice.progress.as_ref().expect("loaded results");
    assert_eq!(progress.tally(second.id().kind).attempted, 0);
}

#[test]
fn deleted_results_do_not_return_from_another_tab_or_after_a_reload() {
    let attempted = |world: &World| {
        world.state.practice.progress.as_ref().expect("loaded results").tally(Kind::Vote).attempted
    };

    let mut world = World::loaded("?practice=vote");
    solve(&mut world);
    let mut other_tab = World::new_tab(&world.record_storage);
    other_tab.settle();
    other_tab.send(PracticeEvent::Open(Link::Study(Kind::Safe.into())));
    assert_eq!((attempted(&world), attempted(&other_tab)), (1, 1));

    // The other tab still has the old result when it saves a new one.
    world.send(StudentEvent::DeleteWork);
    solve(&mut other_tab);
    other_tab.send(StudentEvent::StorageChanged);
    assert_eq!((attempted(&world), attempted(&other_tab)), (0, 0));

    world.reload_and_settle();
    assert_eq!(world.state.practice.view, PracticeView::Menu);
    assert!(world.state.practice.round.is_none());
    assert_eq!(attempted(&world), 0);
}
