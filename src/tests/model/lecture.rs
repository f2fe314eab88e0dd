//! A lecture with only the remote: plans, polls and boards in a class.

use kvorum_course::{LECTURE_PLANS, Lesson};
use kvorum_hub_protocol::{ClassQuestion, ClassView, Command, FromHub, HostView};

use super::world::World;
use crate::features::blackboard::state::BoardEvent;
use crate::model::guide::activity::Activity;
use crate::model::guide::lecture::PlanPosition;
use crate::model::guide::request::GuideRequest;
use crate::model::hub::HubEvent;
use crate::model::layout::panels::Dialog;
use crate::model::notice::Offer;

fn host() -> World {
    let mut world = World::open("", true, 1);
    world.settle();
    report_class(&mut world, None);
    world
}

fn report_class(world: &mut World, question: Option<ClassQuestion>) {
    let class = ClassView { question, ..ClassView::default() };
    world.send(HubEvent::Message(FromHub::Class(HostView { class, ..HostView::default() })));
}

/// Returns the commands that the class gets.
fn press(world: &mut World, request: GuideRequest) -> Vec<Command> {
    world.send(request);
    world.settle();
    std::mem::take(&mut world.hub.as_mut().unwrap().class_commands)
}

/// The active lesson and its step, or the active challenge.
fn place(world: &World) -> Option<(String, usize)> {
    match &world.state.activity {
        Activity::Challenge(active) => Some((active.view.challenge.id().to_string(), 1)),
        _ => world.state.caption().map(|caption| (caption.id.to_string(), caption.number)),
    }
}

#[test]
fn next_alone_leads_through_every_step_and_question_of_a_plan() {
    for (plan, lecture) in LECTURE_PLANS.iter().enumerate() {
        let mut world = host();
        press(&mut world, GuideRequest::BeginPart(PlanPosition { plan, part: 0 }));
        for part in lecture.parts {
            let lesson = part.entry().and_then(|entry| Lesson::parse(entry.text).ok());
            let steps = lesson.map(|lesson| lesson.steps).unwrap_or_default();
            let notice = world.state.notice().map(|notice| notice.text);
            assert!(world.state.plan_prompt().or(notice.as_deref()).unwrap().contains(part.prompt));
            assert_eq!(
                world.state.can_hand_over_run(),
                part.id.is_none(),
                "students write in free play"
            );
            for number in 1..=steps.len().max(1) {
                let here = part.id.map(|id| (id.to_string(), number));
                assert_eq!(place(&world), here);
                let mut commands = Vec::new();
                // To answer, to skip the wait, to the summary, and onward.
                for _ in 0..4 {
                    if place(&world) == here {
                        commands.extend(press(&mut world, GuideRequest::Next));
                    }
                }
                let asks = steps.get(number - 1).is_some_and(|step| step.choices.is_some());
                assert_eq!(commands.contains(&Command::Reveal), asks, "{here:?}");
            }
        }
        assert_eq!((place(&world), world.state.plan), (None, None));
        assert_eq!(world.state.panels.dialog, Some(Dialog::PlanHomework(plan)));
    }
}

#[test]
fn a_plan_offers_projector_mode_until_the_teacher_moves_on() {
    let offers = |world: &World| world.state.notice().map(|notice| notice.offers);
    let mut world = host();
    press(&mut world, GuideRequest::BeginPart(PlanPosition { plan: 0, part: 0 }));
    assert_eq!(offers(&world), Some(vec![Offer::Projector]));
    press(&mut world, GuideRequest::Next);
    assert_eq!((offers(&world), world.state.appearance.screen.projector), (None, false));
    let part = LECTURE_PLANS[0].parts.len() - 1;
    press(&mut world, GuideRequest::BeginPart(PlanPosition { plan: 0, part }));
    assert_eq!(offers(&world), Some(vec![Offer::Homework]));
}

#[test]
fn a_plan_outlives_a_reload_goes_back_and_ends_when_it_is_left() {
    let mut world = host();
    press(&mut world, GuideRequest::BeginPart(PlanPosition { plan: 0, part: 1 }));
    world.reload();
    world.settle();
    press(&mut world, GuideRequest::Back);
    assert!(world.state.caption().is_some_and(|at| at.id.as_str() == "one-copy" && at.is_last()));
    press(&mut world, GuideRequest::Begin("old-news"));
    press(&mut world, GuideRequest::Next);
    assert_eq!(place(&world), Some(("first-election".into(), 1)));
    press(&mut world, GuideRequest::Leave);
    world.reload();
    world.settle();
    press(&mut world, GuideRequest::Next);
    assert_eq!(place(&world), None);
}

#[test]
fn next_reveals_a_poll_puts_it_away_and_then_reveals_the_board() {
    let mut world = host();
    press(&mut world, GuideRequest::Begin("one-copy"));
    world.send(BoardEvent::Figure(1));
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
    report_class(&mut world, None);
    for revealed in 0..=3 {
        assert_eq!(world.state.blackboard.hidden, [0, 1, 2].map(|answer| answer >= revealed));
        press(&mut world, GuideRequest::Next);
    }
    assert_eq!(
        (world.state.shows_blackboard(), place(&world)),
        (false, Some(("one-copy".into(), 1)))
    );
    world.send(BoardEvent::Figure(2));
    assert_eq!(world.state.blackboard.hidden, [true; 3]);
}
