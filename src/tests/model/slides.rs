//! Stepping through a slide (`embed=slide`) with a remote.

use std::rc::Rc;

use kvorum_course::demonstrations;
use kvorum_course::{CourseFile, LESSONS};
use kvorum_determinism::time::RealTime;
use kvorum_playground::director::Demonstration;
use kvorum_playground::{Input, Playground, Speed};
use kvorum_script::recording::Recording;

use super::action;
use super::server::Server;
use super::store_server::StoreServer;
use super::world::World;
use crate::model::features::slide::SlideCommand::{self, Back, End, Hide, Next, Resume, Start};
use crate::model::guide::request::GuideRequest;
use crate::model::startup::{StartupContext, StorageKey};
use crate::model::{AppState, Effect, Event};

fn open(query: &str) -> World {
    let mut world = World::open(&format!("?embed=slide&{query}"), false, 1);
    world.settle();
    world
}

/// Opens a run in which the user wrote a key, killed n1, and restarted it, a second apart.
fn open_run(query: &str) -> (World, Recording) {
    let mut shared = Playground::new(3, 5);
    shared.apply(Input::Speed(Speed::new(1_000))).unwrap();
    for line in [None, Some("set a 1"), Some("kill n1"), Some("restart n1")] {
        if let Some(line) = line {
            shared.apply(Input::Act(action(line))).unwrap();
        }
        (0..10).for_each(|_| shared.apply(Input::Advance(RealTime::from_millis(100))).unwrap());
    }

    let mut world = open(query);
    world.startup.link = Some(shared.bookmark().to_fragment());
    world.go(&format!("?embed=slide&{query}"));
    world.settle();
    (world, shared.recording().clone())
}

fn step(world: &World) -> usize {
    world.state.slide_steps().expect("steps").current
}

/// Presses a key until it would go to the deck, and lists the step that each press led to.
fn press_until_deck(world: &mut World, command: SlideCommand) -> Vec<usize> {
    let mut steps = Vec::new();
    while world.state.slide_can_move(command) {
        world.send(command);
        steps.push(step(world));
        assert!(steps.len() < 100, "the slide traps the lecturer: {steps:?}");
    }
    assert_eq!(world.state.notice(), None);
    steps
}

#[test]
fn a_step_of_a_run_ends_with_the_caption_of_its_action() {
    let (mut world, _) = open_run("step=3");

    world.send(Next);

    assert_eq!(step(&world), 3);
    let caption = &world.state.playground.director().beat().expect("a caption").text;
    assert!(!caption.contains("regular heartbeats"), "{caption}");
}

#[test]
fn forward_reveals_an_answer_then_finishes_the_step_and_then_advances() {
    let mut world = open("lesson=safety&step=5&to=8");
    assert_eq!(step(&world), 5);

    // Steps 6 and 7 are questions.
    assert_eq!(press_until_deck(&mut world, Next), [5, 6, 6, 6, 7, 7, 7, 8, 8]);

    // Neither one press too many nor the guide's own buttons lead out of the range.
    world.send(Next);
    world.send(GuideRequest::Next);
    world.send(GuideRequest::Leave);
    world.send(Event::Escape { has_sheet: false });
    assert_eq!(step(&world), 8);

    assert_eq!(press_until_deck(&mut world, Back), [7, 6, 5]);
}

#[test]
fn a_slide_restarts_at_the_end_from_which_it_is_entered() {
    let mut world = open("lesson=safety&step=5&to=7");
    let at_start = world.state.playground.digest();
    press_until_deck(&mut world, Next);
    let at_end = world.state.playground.digest();

    world.send(Start);
    assert_eq!((step(&world), world.state.playground.digest()), (5, at_start));

    world.send(End);
    assert_eq!((step(&world), world.state.playground.digest()), (7, at_end));
    assert!(!world.state.slide_can_move(Next));
}

#[test]
fn a_range_is_limited_to_the_steps_that_exist() {
    for (range, expected) in [
        ("", (1, 12)),
        ("step=0&to=x", (1, 12)),
        ("step=4&to=2", (4, 4)),
        ("step=90&to=99", (12, 12)),
    ] {
        let steps = open(&format!("lesson=safety&{range}")).state.slide_steps().unwrap();

        assert_eq!((steps.current, steps.last), expected, "{range}");
        assert_eq!(steps.first, steps.current, "{range}");
    }
}

#[test]
fn a_teachers_lesson_opens_at_the_slides_first_step() {
    let mut world = open("step=3&to=4");
    let text = LESSONS[1].text.replace(&format!("#id {}", LESSONS[1].id), "#id mine");

    // This is how a lesson starts once the viewer has allowed its program.
    world.send(GuideRequest::BeginFile(Rc::new(CourseFile::parse(&text).unwrap()), 1));

    assert_eq!(world.state.caption().unwrap().id.as_str(), "mine");
    assert_eq!(step(&world), 3);
    assert_eq!(press_until_deck(&mut world, Next).last(), Some(&4));
}

#[test]
fn the_cluster_responds_to_a_card_and_the_next_press_returns_to_the_lesson() {
    let mut undisturbed = open("lesson=safety&step=1&to=2");
    press_until_deck(&mut undisturbed, Next);

    for command in [Next, Back] {
        let mut world = open("lesson=safety&step=1&to=2");
        world.send(Next);
        world.send(Input::Act(action("kill n3")));
        assert!(world.state.playground.is_playing());
        world.tick();

        world.send(command);
        press_until_deck(&mut world, Next);

        assert_eq!(world.state.playground.digest(), undisturbed.state.playground.digest());
    }
}

#[test]
fn every_demonstration_can_be_stepped_through_in_both_directions() {
    for (id, demonstration) in demonstrations::IDS {
        let count = demonstrations::steps(demonstration);
        let mut world = open(&format!("demonstration={id}"));

        let has_clients = Demonstration::OF_CLIENTS.contains(&demonstration);
        let running = demonstrations::running(&world.state.playground);
        assert_eq!(running, has_clients.then_some(demonstration));

        let mut forward = press_until_deck(&mut world, Next);
        forward.dedup();
        assert_eq!(forward, Vec::from_iter(2..=count), "{id}");
        let at_end = world.state.playground.digest();

        assert_eq!(press_until_deck(&mut world, Back), Vec::from_iter((1..count).rev()), "{id}");

        world.send(End);
        assert_eq!(world.state.playground.digest(), at_end, "{id}");
    }
}

#[test]
fn a_demonstration_keeps_to_its_range() {
    for id in ["two-leaders", "lost-update"] {
        let mut world = open(&format!("demonstration={id}&step=2&to=3"));

        assert_eq!(press_until_deck(&mut world, Next), [2, 3, 3], "{id}");
        assert_eq!(press_until_deck(&mut world, Back), [2], "{id}");
    }
}

#[test]
fn the_second_step_of_two_leaders_ends_with_two_leaders() {
    let mut world = open("demonstration=two-leaders&to=2");

    world.send(End);

    let cluster = world.state.playground.cluster();
    assert_eq!(cluster.running_nodes().filter(|node| node.is_leader()).count(), 2);
}

#[test]
fn a_step_ends_with_the_caption_of_its_outcome() {
    let mut world = open("demonstration=lost-write");

    world.send(End);

    let caption = &world.state.playground.director().beat().unwrap().text;
    assert!(caption.contains("Lima"), "{caption}");
}

#[test]
fn content_that_cannot_be_shown_gets_a_notice_and_leaves_the_keys_to_the_deck() {
    for query in ["demonstration=no-such", "demonstration=two-leaders&nodes=1", "lesson=no-such"] {
        let state = open(query).state;

        assert!(state.notice().is_some(), "{query}");
        assert!(!state.slide_can_move(Next) && !state.slide_can_move(Back), "{query}");
    }
}

#[test]
fn each_step_of_a_run_plays_one_action_and_pauses_before_the_next() {
    let (mut world, recording) = open_run("step=2&to=3");
    assert_eq!(demonstrations::step_count(&recording), 4);

    (0..2_000).for_each(|_| world.tick());

    let playground = &world.state.playground;
    assert!(!playground.is_playing());
    assert_eq!(playground.instant(), recording.actions[1].when);
    assert_eq!(playground.cluster().running_nodes().count(), 3);

    assert_eq!(press_until_deck(&mut world, Next), [3, 3]);
    assert_eq!(world.state.playground.cluster().running_nodes().count(), 2);

    assert_eq!(press_until_deck(&mut world, Back), [2]);
    assert_eq!(world.state.playground.instant(), recording.actions[1].when);
}

#[test]
fn an_experiment_does_not_change_the_later_steps_of_a_run() {
    let (mut world, recording) = open_run("");

    world.send(Input::Act(action("kill n2")));
    press_until_deck(&mut world, Next);

    assert_eq!(step(&world), 4);
    assert_eq!(world.state.playground.recording(), &recording);
}

#[test]
fn a_board_reveals_one_answer_with_each_step() {
    let mut world = open("logs=1+2/1/1&to=3");
    assert_eq!(world.state.blackboard.hidden, [true; 3]);

    assert_eq!(press_until_deck(&mut world, Next), [2, 3]);
    assert_eq!(world.state.blackboard.hidden, [false, false, true]);

    assert_eq!(press_until_deck(&mut world, Back), [2, 1]);
    assert_eq!(world.state.blackboard.hidden, [true; 3]);
}

#[test]
fn a_slide_is_not_ready_before_it_has_opened_its_content() {
    let query = "?embed=slide&logs=1/1/1".into();
    let mut state =
        AppState::new(StartupContext { query, has_deferred: true, ..StartupContext::default() });
    let is_ready = |effects: Vec<Effect>| effects.iter().any(|it| matches!(it, Effect::SlideReady));

    // In a browser, this event comes first.
    assert!(!is_ready(state.update(Event::Deferred { is_loaded: true })));
    assert!(is_ready(state.update(Event::Start)));

    assert!(state.slide_can_move(Next));
}

#[test]
fn a_hidden_slide_stands_still_and_needs_no_timers() {
    let mut world = open("seed=1&speed=1000");
    let start = world.state.playground.now();

    world.send(Hide);
    world.tick();
    assert_eq!(world.state.playground.now(), start);
    assert!(!world.state.needs_upkeep());

    world.send(Resume);
    world.tick();
    assert!(world.state.playground.now() > start);

    world.send(Start);
    assert_eq!(world.state.playground.now(), start);
    assert!(world.state.playground.is_playing());
}

#[test]
fn a_slide_ignores_and_keeps_what_the_viewer_has_stored() {
    let query = "?embed=slide&lesson=safety&to=3";
    let mut startup = StartupContext {
        open_records: Some(Rc::new(|| panic!("the slide has opened the viewer's record"))),
        query: query.into(),
        saves_runs: true,
        has_deferred: true,
        is_reload: true,
        ..StartupContext::default()
    };
    startup.stored[StorageKey::Guide as usize] = Some(format!("one-copy 2 {query}"));
    let mut state = AppState::new(startup);

    let mut effects = state.update(Event::Start);
    assert_eq!(state.caption().unwrap().id.as_str(), "safety");
    (0..9).for_each(|_| effects.extend(state.update(Next.into())));

    let is_storage = |effect: &Effect| matches!(effect, Effect::Store(..) | Effect::OpenStorage(_));
    assert!(!effects.iter().any(is_storage));
}

#[test]
fn an_embed_never_connects_to_a_store() {
    for (query, connects) in [("", true), ("?embed", false), ("?embed=slide", false)] {
        let mut world = World::with_server(query, Server::of_store(StoreServer::new()));
        world.settle();

        assert_eq!(world.state.server.is_store(), connects, "{query}");
    }
}
