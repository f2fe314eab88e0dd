//! Entering and leaving lessons, challenges, and the tour.

use kvorum_course::CHALLENGES;
use kvorum_playground::{Input, Speed};

use super::world::World;
use super::{action, paused_after, run_state};
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;

#[test]
fn a_reload_reopens_the_lesson_in_the_url_only_until_it_is_left() {
    let mut world = World::open("?lesson=first-election&step=2", false, 1);
    world.reload();
    world.settle_paused();
    assert_eq!(world.state.caption().map(|caption| caption.number), Some(2));

    world.send(GuideRequest::Leave);
    world.send(Input::Act(action("kill n2")));
    let before = run_state(&world.state);

    world.reload_and_settle();
    assert_eq!((run_state(&world.state), world.state.activity.is_course()), (before, false));
}

#[test]
fn the_url_follows_the_lesson_and_a_reload_stays_in_it() {
    let mut world = World::open("?lesson=first-election&step=2&speed=50", false, 1);
    world.settle_paused();
    assert_eq!(world.startup.query, "?lesson=first-election&step=2&speed=50");

    world.send(GuideRequest::BeginAtStep("log-repair", 5));
    assert_eq!(world.startup.query, "?speed=50&lesson=log-repair&step=5");

    world.reload_and_settle();
    let caption = world.state.caption().expect("a lesson");
    assert_eq!((caption.id.as_str(), caption.number), ("log-repair", 5));

    world.send(GuideRequest::Begin("quiet-election"));
    assert_eq!(world.startup.query, "?speed=50&challenge=quiet-election");

    world.send(GuideRequest::Leave);
    assert_eq!(world.startup.query, "?speed=50");
}

#[test]
fn lesson_links_from_version_0_5_open_at_questions_about_the_same_subjects() {
    let links = include_str!("../../../tests/recorded/0.5.0/links.txt");

    // For each link, phrases that identify the question it pointed to.
    let subjects = [
        ["n1 and n2", "Will n4 become the leader"],
        ["When will n1 report", "write succeeded"],
        ["prevLogIndex 2 and prevLogTerm 2", "What will it do?"],
        ["three of the five nodes have stored Oslo", "will it be committed?"],
        ["n1, the old leader", "lease read"],
    ];
    assert_eq!(links.lines().count(), subjects.len());

    for (line, phrases) in links.lines().zip(subjects) {
        let (query, _) = line.split_once(' ').expect("a link and its description");
        let mut world = World::open(query, false, 1);
        world.settle();

        let caption = world.state.caption().expect(query);
        assert!(caption.asks() && !world.state.playground.is_playing(), "{query}: {caption:?}");
        for phrase in phrases {
            assert!(caption.sentence.contains(phrase), "{query}: {}", caption.sentence);
        }
    }
}

#[test]
fn a_counterexample_ends_the_tour() {
    let mut world = paused_after(&["kill n2"], false);
    world.send_and_settle(GuideRequest::Tour);

    world.send_and_settle(Shortcut::Counterexample(0));

    assert!(matches!(world.state.activity, Activity::Free { .. }) && world.state.can_go_back());
}

#[test]
fn a_challenge_pauses_at_the_moment_it_is_solved() {
    let mut world = paused_after(&[], false);
    world.send(GuideRequest::Begin("quiet-election"));

    // Play the solution at high speed, followed by a wait that would run past the win.
    let Activity::Challenge(challenge) = &world.state.activity else { panic!("no challenge") };
    let solution = format!("{}\nwait 2s", challenge.view.challenge.solution.text());
    for input in [Input::Speed(Speed::new(4_000)), Input::Console(solution), Input::Play] {
        world.send(input);
    }
    (0..100).for_each(|_| world.tick());

    let Activity::Challenge(challenge) = &world.state.activity else { panic!("no challenge") };
    let won = challenge.view.solved.expect("a solution").position;
    assert_eq!(world.state.playground.instant().events, won.instant.events);
    assert!(!world.state.playground.is_playing());
}

#[test]
fn a_challenge_that_was_left_does_not_restart_after_a_reload() {
    let is_in_challenge = |world: &World| matches!(world.state.activity, Activity::Challenge(_));
    let mut world = World::open(&format!("?challenge={}", CHALLENGES[0].id), false, 1);
    world.settle();
    world.tick();
    world.settle();
    assert!(is_in_challenge(&world));

    world.send(GuideRequest::Leave);
    world.send(Input::Act(action("kill n2")));
    world.settle_paused();
    let before = run_state(&world.state);

    world.reload_and_settle();
    world.tick();

    assert!(!is_in_challenge(&world));
    assert_eq!(run_state(&world.state), before);
}

#[test]
fn a_url_without_a_lesson_returns_to_the_users_cluster() {
    // The user starts a lesson in the app, opens one by URL, or leaves one and reloads.
    let detours: [fn(&mut World); 3] = [
        |world| world.send(GuideRequest::Begin("first-election")),
        |world| world.go("?lesson=first-election"),
        |world| {
            world.send(GuideRequest::Begin("first-election"));
            world.send(GuideRequest::Leave);
            world.reload();
        },
    ];

    for has_server in [false, true] {
        for (number, detour) in detours.iter().enumerate() {
            let mut world = paused_after(&["kill n2"], has_server);
            let before = run_state(&world.state);

            detour(&mut world);
            world.settle();

            // The cluster is back, and stays after a reload.
            world.go("?nodes=3");
            for _ in 0..2 {
                world.settle();
                assert_eq!(
                    run_state(&world.state),
                    before,
                    "detour {number}, server: {has_server}"
                );
                world.reload();
            }
        }
    }
}

#[test]
fn acting_after_a_lesson_makes_its_cluster_the_users_own() {
    let mut world = paused_after(&["kill n2"], false);
    world.send(GuideRequest::Begin("first-election"));
    world.send(GuideRequest::Leave);

    world.send(Input::Act(action("kill n1")));
    world.settle_paused();
    let before = run_state(&world.state);

    world.go("?nodes=3");
    world.settle();

    assert_eq!(run_state(&world.state), before);
}
