//! Giving a lecture with a presenter remote, including plans, polls, and the blackboard.

use kvorum_course::{LECTURE_PLANS, Lesson};
use kvorum_playground::Input;
use kvorum_server_protocol::{ClassQuestion, ClassView, Command, FromServer, HostView};

use super::action;
use super::world::World;
use crate::model::features::blackboard::state::BoardEvent;
use crate::model::features::second_window::state::WindowEvent;
use crate::model::guide::activity::Activity;
use crate::model::guide::lecture::PlanPosition;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::layout::panels::{Dialog, PanelMessage};
use crate::model::notice::Offer;
use crate::model::server::ServerEvent;

/// A teacher's app with a class in progress.
fn host() -> World {
    let mut world = World::open("", true, 1);
    world.settle();
    report_class(&mut world, None);
    world
}

/// Delivers the server's report that the class is showing `question`.
fn report_class(world: &mut World, question: Option<ClassQuestion>) {
    let class = ClassView { question, ..ClassView::default() };
    world.send(ServerEvent::Message(FromServer::Class(HostView { class, ..HostView::default() })));
}

/// Sends `request`, and returns the commands that the class receives as a result.
fn press(world: &mut World, request: GuideRequest) -> Vec<Command> {
    world.send_and_settle(request);
    std::mem::take(&mut world.server.as_mut().unwrap().class_commands)
}

/// The active lesson and its step, or the active challenge.
fn current_step(world: &World) -> Option<(String, usize)> {
    match &world.state.activity {
        Activity::Challenge(active) => Some((active.view.challenge.id().to_string(), 1)),
        _ => world.state.caption().map(|caption| (caption.id.to_string(), caption.number)),
    }
}

#[test]
fn pressing_next_visits_every_step_and_reveals_every_question_of_a_plan() {
    for (plan, lecture) in LECTURE_PLANS.iter().enumerate() {
        let mut world = host();
        press(&mut world, GuideRequest::BeginPart(PlanPosition { plan, part: 0 }));

        for part in lecture.parts {
            let lesson = part.entry().and_then(|entry| Lesson::parse(entry.text).ok());
            let steps = lesson.map(|lesson| lesson.steps).unwrap_or_default();

            // The teacher sees the part's prompt.
            let notice = world.state.notice().map(|notice| notice.text);
            assert!(world.state.plan_prompt().or(notice.as_deref()).unwrap().contains(part.prompt));
            assert_eq!(
                world.state.can_hand_over_run(),
                part.id.is_none(),
                "students write in free play"
            );

            for number in 1..=steps.len().max(1) {
                let here = part.id.map(|id| (id.to_string(), number));
                assert_eq!(current_step(&world), here);

                let mut commands = Vec::new();
                // A step takes up to four presses: reveal the answer, skip the wait, show the
                // summary, and move on.
                for _ in 0..4 {
                    if current_step(&world) == here {
                        commands.extend(press(&mut world, GuideRequest::Next));
                    }
                }

                let has_question = steps.get(number - 1).is_some_and(|step| step.choices.is_some());
                assert_eq!(commands.contains(&Command::Reveal), has_question, "{here:?}");
            }
        }

        // The plan ends by offering its homework.
        assert_eq!((current_step(&world), world.state.plan), (None, None));
        assert_eq!(world.state.panels.dialog, Some(Dialog::PlanHomework(plan)));
    }
}

fn offers(world: &World) -> Option<Vec<Offer>> {
    world.state.notice().map(|notice| notice.offers)
}

#[test]
fn a_plan_offers_projector_mode_until_the_teacher_moves_on() {
    let mut world = host();

    press(&mut world, GuideRequest::BeginPart(PlanPosition { plan: 0, part: 0 }));
    assert_eq!(offers(&world), Some(vec![Offer::Projector]));

    press(&mut world, GuideRequest::Next);
    assert_eq!(offers(&world), None);
    assert!(!world.state.appearance.screen.projector);
}

#[test]
fn the_last_part_of_a_plan_offers_homework() {
    let mut world = host();
    press(&mut world, GuideRequest::BeginPart(PlanPosition { plan: 0, part: 0 }));
    press(&mut world, GuideRequest::Next);

    let last_part = LECTURE_PLANS[0].parts.len() - 1;
    press(&mut world, GuideRequest::BeginPart(PlanPosition { plan: 0, part: last_part }));

    assert_eq!(offers(&world), Some(vec![Offer::Homework]));
}

#[test]
fn a_plan_keeps_its_position_until_the_teacher_leaves_it() {
    let mut world = host();
    press(&mut world, GuideRequest::BeginPart(PlanPosition { plan: 0, part: 1 }));

    // After a reload, Back still goes to the last step of the previous part.
    world.reload_and_settle();
    press(&mut world, GuideRequest::Back);
    assert!(world.state.caption().is_some_and(|at| at.id.as_str() == "one-copy" && at.is_last()));

    // After a detour to another lesson, Next returns to the plan.
    press(&mut world, GuideRequest::Begin("old-news"));
    press(&mut world, GuideRequest::Next);
    assert_eq!(current_step(&world), Some(("first-election".into(), 1)));

    // Once the teacher leaves, the plan doesn't return, even after a reload.
    press(&mut world, GuideRequest::Leave);
    world.reload_and_settle();
    press(&mut world, GuideRequest::Next);
    assert_eq!(current_step(&world), None);
}

#[test]
fn next_reveals_and_withdraws_a_poll_before_revealing_the_blackboards_answers() {
    let mut world = host();
    press(&mut world, GuideRequest::Begin("one-copy"));
    world.send(BoardEvent::Figure(1));

    // A poll has a tally only after it has been revealed.
    for (tally, command) in [(None, Command::Reveal), (Some(vec![0, 1]), Command::Withdraw)] {
        let poll = ClassQuestion {
            number: 1,
            text: "Can (b) win?".into(),
            choices: vec!["Yes".into(), "No".into()],
            tally,
            right: None,
            because: None,
            is_of_lesson: false,
        };
        report_class(&mut world, Some(poll));
        assert_eq!(press(&mut world, GuideRequest::Next), [command]);
    }

    // Without a poll, each press reveals one of the three answers.
    report_class(&mut world, None);
    for revealed in 0..=3 {
        assert_eq!(world.state.blackboard.hidden, [0, 1, 2].map(|answer| answer >= revealed));
        press(&mut world, GuideRequest::Next);
    }

    // The fourth press closed the blackboard without advancing the lesson.
    assert_eq!(
        (world.state.shows_blackboard(), current_step(&world)),
        (false, Some(("one-copy".into(), 1)))
    );

    // The next figure starts with its answers hidden again.
    world.send(BoardEvent::Figure(2));
    assert_eq!(world.state.blackboard.hidden, [true; 3]);
}

#[test]
fn the_remote_resumes_a_lesson_after_the_teacher_kills_a_node() {
    for request in [GuideRequest::Next, GuideRequest::Back] {
        let mut world = host();
        // This step waits at a question.
        press(&mut world, GuideRequest::BeginAtStep("log-repair", 5));
        world.tick();
        let running_before = world.state.shown().view().summary.running;

        world.send(Input::Act(action("kill n2")));
        world.tick();
        assert!(world.state.caption().is_some_and(|caption| caption.trouble.is_some()));

        press(&mut world, request);
        world.tick();

        let caption = world.state.caption().expect("a lesson");
        assert_eq!((caption.number, caption.trouble), (5, None));
        assert_eq!(world.state.shown().view().summary.running, running_before);
    }
}

#[test]
fn back_returns_to_the_homework_and_then_to_the_last_part() {
    let mut world = host();
    let last_part = PlanPosition { plan: 0, part: LECTURE_PLANS[0].parts.len() - 1 };
    press(&mut world, GuideRequest::BeginPart(last_part));
    press(&mut world, GuideRequest::Next);
    world.send(PanelMessage::CloseDialog(world.state.panels.dialog_generation));
    world.reload_and_settle();

    press(&mut world, GuideRequest::Back);
    assert_eq!(world.state.panels.dialog, Some(Dialog::PlanHomework(0)));

    press(&mut world, GuideRequest::Back);
    assert_eq!((world.state.panels.dialog, world.state.plan), (None, Some(last_part)));
}

#[test]
fn another_lesson_ends_the_way_back_to_the_homework() {
    let mut world = host();
    let end = PlanPosition { plan: 0, part: LECTURE_PLANS[0].parts.len() };
    press(&mut world, GuideRequest::BeginPart(end));
    world.send(PanelMessage::CloseDialog(world.state.panels.dialog_generation));

    press(&mut world, GuideRequest::Begin("one-copy"));
    press(&mut world, GuideRequest::Leave);

    assert!(!world.state.accepts_remote());
}

#[test]
fn next_reveals_an_answer_when_only_a_projector_window_is_watching() {
    let mut world = World::loaded("?lesson=log-repair&step=5");
    world.tick();
    assert!(world.state.caption().is_some_and(|caption| caption.asks()));
    world.send(WindowEvent::Heartbeat("projector".into()));

    world.send(GuideRequest::Next);

    assert!(world.state.caption().is_some_and(|caption| !caption.asks()));
}

#[test]
fn projector_mode_survives_a_reload() {
    let mut world = host();
    press(&mut world, GuideRequest::BeginPart(PlanPosition { plan: 0, part: 0 }));
    world.send_and_settle(Shortcut::Projector);

    world.reload_and_settle();

    assert!(world.state.appearance.screen.projector);
}
