//! An app that shows a store whose cluster runs on the server.

use std::collections::BTreeSet;

use expect_test::expect;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;
use kvorum_playground::{Input, Playground, Speed};
use test_support::sweep;

use super::action;
use super::server::Server;
use super::store_server::StoreServer;
use super::world::{Part, World};
use crate::model::Event;
use crate::model::event::Visibility;
use crate::model::features::blackboard::state::BoardEvent;
use crate::model::features::editor::EditorEvent;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::keys::Shortcut;
use crate::model::server::store::StoreStatus;

pub(super) const ORDER_PAID_DUMP: &str = r#"{"key":"order","value":"paid"}"#;

/// Console input that the app runs on a copy, because it could damage the store.
const EXPERIMENTS: [&str; 6] = [
    "clients 2 keys 2 writes 100% every 20ms",
    "chaos 50%",
    "wipe n1",
    "rule prevote off",
    "hold all",
    "set a 1\nset order lost",
];

/// An app whose server has a store that contains `order = paid`.
fn shop(query: &str) -> World {
    let mut server = StoreServer::new();
    server.ask("set?key=order&value=paid");
    World::with_server(query, Server::of_store(server))
}

pub(super) fn open_shop() -> World {
    let mut world = shop("");
    world.settle();
    world
}

pub(super) fn server(world: &mut World) -> &mut StoreServer {
    world.server.as_mut().and_then(|server| server.store.as_mut()).expect("a store")
}

fn status(world: &World) -> StoreStatus {
    world.state.store_status().expect("a store").1
}

pub(super) fn run_frames(world: &mut World, frames: usize) {
    for _ in 0..frames {
        world.upkeep(16.0);
        while world.step(Part::Server) {}
        world.tick();
    }
}

/// Sends an event, and agrees if the app asks for confirmation.
pub(super) fn send_and_confirm(world: &mut World, event: impl Into<Event>) {
    world.send(event);
    world.send(Event::Confirmed);
}

/// Runs frames until the app shows the store's present state, and returns how many it took.
pub(super) fn catch_up(world: &mut World) -> usize {
    let place = |it: &Playground| (it.saved_run().earlier_runs(), it.spot().position.done);
    let frames = (1..3_000).find(|_| {
        run_frames(world, 1);
        let has_all = place(&world.state.playground) == place(&server(world).playground);
        has_all && status(world) == StoreStatus::Present && !world.state.is_loading()
    });
    frames.expect("the page catches up")
}

/// Asserts that the app and the server have the same cluster. Healing is a harmless action that
/// synchronizes their clocks first.
fn assert_same_cluster(world: &mut World) {
    world.send(Input::Pause);
    send_and_confirm(world, Shortcut::Heal);
    run_frames(world, 30);
    let digest = server(world).playground.digest();
    assert_eq!((status(world), world.state.playground.digest()), (StoreStatus::Present, digest));
}

pub(super) fn caption(playground: &Playground) -> Option<String> {
    playground.director().beat().map(|beat| beat.text.to_string())
}

#[test]
fn actions_on_a_store_have_the_same_effects_and_captions_as_without_a_server() {
    let mut world = World::with_server("", Server::of_store(StoreServer::new()));
    world.settle();
    let mut standalone = World::open("?nodes=3&seed=1", false, 1);
    standalone.settle();

    // The empty line compares the two before any action.
    for line in ["", "set city Oslo", "kill leader", "get city", "add n4", "cut n1 -> n2"] {
        for world in [&mut world, &mut standalone] {
            send_and_confirm(world, Input::Console(line.into()));
        }
        // The round trip to the server takes this frame.
        run_frames(&mut world, usize::from(!line.is_empty()));

        for _ in 0..100 {
            let [ours, theirs] = [&mut world, &mut standalone].map(|world| {
                run_frames(world, 10);
                (world.state.playground.digest(), caption(&world.state.playground))
            });
            assert_eq!(ours, theirs, "after `{line}`");
        }
    }

    assert_eq!(server(&mut world).playground.recording(), standalone.state.playground.recording());
    assert_eq!(server(&mut world).ask("dump"), r#"{"key":"city","value":"Oslo"}"#);
}

#[test]
fn a_single_request_is_animated_but_a_burst_is_skipped_in_one_step() {
    let mut world = open_shop();
    run_frames(&mut world, 600);
    let jumps = world.state.playground.jumps();

    // Animating one request takes many frames.
    server(&mut world).ask("set?key=a&value=1");
    assert!(catch_up(&mut world) > 20);

    // After each burst of ten, the only new instant shown is the server's latest.
    for _ in 0..5 {
        for _ in 0..10 {
            server(&mut world).ask("set?key=a&value=2");
        }

        let before = world.state.playground.instant();
        let shown_instants = (0..32).map(|_| {
            run_frames(&mut world, 1);
            world.state.playground.instant()
        });
        let shown_instants: BTreeSet<_> =
            shown_instants.filter(|instant| *instant != before).collect();
        assert_eq!(
            shown_instants,
            [server(&mut world).playground.instant()].into(),
            "only the latest instant is shown"
        );
    }

    // Skipping ahead never required a seek.
    assert_eq!(world.state.playground.jumps(), jumps);
    assert_same_cluster(&mut world);
}

#[test]
fn slow_playback_of_an_outage_catches_up_soon_after_the_repair() {
    let mut world = open_shop();
    world.send(Input::Speed(Speed::new(50)));
    world.send(Input::Console("kill n1 n2".into()));
    world.send(Event::Confirmed);
    run_frames(&mut world, 5);

    // A client runs into the outage and then repairs the store.
    for request in ["get?key=order", "repair"] {
        server(&mut world).ask(request);
    }

    assert!(catch_up(&mut world) < 400);
}

#[test]
fn the_app_downloads_the_whole_run_again_only_after_missing_too_many_runs() {
    // The first download happens when the app opens.
    for (missed_runs, downloads) in [(1, 1), (2, 1), (4, 2)] {
        let mut world = open_shop();
        world.send(Input::Pause);
        let instant = world.state.playground.instant();

        // The server starts new runs while the app stays paused.
        for run in 0..missed_runs {
            server(&mut world).ask(&format!("set?key=k{run}&value=1"));
            server(&mut world).drop_history();
            run_frames(&mut world, 5);
        }
        assert_eq!(
            (status(&world), world.state.playground.instant()),
            (StoreStatus::Past, instant)
        );

        world.send(Shortcut::End);
        catch_up(&mut world);
        assert_same_cluster(&mut world);
        assert_eq!(server(&mut world).whole_runs, downloads);
    }
}

#[test]
fn an_experiment_runs_on_a_copy_and_shows_a_notice() {
    let typed = EXPERIMENTS.map(|text| vec![Event::from(Input::Console(text.into()))]);
    let in_past = vec![Input::Seek(Time::from_micros(1)).into(), Shortcut::AddNode.into()];
    let clicked = [in_past, vec![Shortcut::Undo.into()], vec![Shortcut::ByHand.into()]];

    let mut notices = Vec::new();
    for (case, events) in typed.into_iter().chain(clicked).enumerate() {
        let mut world = open_shop();

        events.into_iter().for_each(|event| world.send(event));
        let notice = world.state.notice().unwrap_or_else(|| panic!("no notice in case {case}"));
        notices.push(notice.text);

        // Later actions go to the copy too, so the store has only its original write.
        world.send(Input::Act(action("set order lost")));
        run_frames(&mut world, 10);
        assert_eq!(status(&world), StoreStatus::Detached);
        assert_eq!(server(&mut world).playground.recording().actions.len(), 1, "{case}");

        world.send(Shortcut::Back);
        catch_up(&mut world);
        assert_same_cluster(&mut world);
    }

    expect![[r#"
        You're working on a copy, so the real store won't be affected.
        You're working on a copy, so the real store won't be affected.
        You're working on a copy, so the real store won't be affected.
        You're working on a copy, so the real store won't be affected.
        You're working on a copy, so the real store won't be affected.
        You're working on a copy, so the real store won't be affected.
        You're working on a copy, so the real store won't be affected.
        You're working on a copy. Undo can't take back a change to the real store, so it remains.
        You're working on a copy, so the real store won't be affected."#]]
    .assert_eq(&notices.join("\n"));
}

#[test]
fn a_lesson_runs_apart_from_the_store_and_back_returns_to_the_store() {
    for query in ["", "?lesson=one-copy"] {
        let mut world = shop(query);
        world.settle();
        if query.is_empty() {
            world.send(GuideRequest::Begin("one-copy"));
        }

        // A client writes a second key during the lesson.
        server(&mut world).ask("set?key=meanwhile&value=1");
        run_frames(&mut world, 5);
        assert!(status(&world) == StoreStatus::Detached && world.state.activity.is_course());

        world.send(GuideRequest::Leave);
        assert!(world.state.can_go_back());
        world.send(Shortcut::Back);
        catch_up(&mut world);
        assert_eq!(world.state.playground.keys().len(), 2);
    }
}

#[test]
fn a_disconnected_app_rejects_a_write_and_catches_up_after_reconnecting() {
    let mut world = open_shop();

    // Disconnect, but keep the server so that it can come back with its data.
    let unreachable = world.server.replace(Server::default());
    world.toggle_server();

    world.send(Input::Act(action("set order lost")));
    expect!["Nothing was changed because the Kvorum server didn't respond."]
        .assert_eq(&world.state.notice().expect("a notice").text);
    assert_eq!(status(&world), StoreStatus::Disconnected);

    world.server = unreachable;
    catch_up(&mut world);
    assert_eq!(server(&mut world).ask("dump"), ORDER_PAID_DUMP);
    assert_eq!(world.state.notice(), None);
}

#[test]
fn an_action_reaches_the_store_if_the_app_is_behind_but_not_if_it_is_paused_in_the_past() {
    for (is_paused, expected, actions) in
        [(false, StoreStatus::Behind, 3), (true, StoreStatus::Past, 2)]
    {
        let mut world = open_shop();
        if is_paused {
            world.send(Input::Pause);
        }

        server(&mut world).ask("set?key=a&value=1");
        run_frames(&mut world, 5);
        assert_eq!(status(&world), expected);

        // The store has two writes, so `kill n1` would be its third action.
        send_and_confirm(&mut world, Input::Act(action("kill n1")));
        run_frames(&mut world, 5);
        assert_eq!(server(&mut world).playground.recording().actions.len(), actions);
    }
}

#[test]
fn the_app_reloads_the_run_if_an_action_is_never_acknowledged() {
    let mut world = open_shop();

    // The action is lost on its way to the server.
    send_and_confirm(&mut world, Input::Act(action("kill n1")));
    let unreachable = world.server.take();
    while world.step(Part::Server) {}
    world.server = unreachable;

    // Wait until the request times out.
    world.upkeep(31_000.0);
    expect!["The Kvorum server didn't respond. Your last action may or may not have taken effect."]
        .assert_eq(&world.state.notice().expect("a notice").text);

    world.settle();
    assert_eq!(server(&mut world).whole_runs, 2);
    assert_same_cluster(&mut world);
    expect!["The Kvorum server is back. Check whether your last action took effect."]
        .assert_eq(&world.state.notice().expect("a notice").text);
}

/// Performs the event numbered `choice`, which may switch to a copy or another run.
fn perform_any_event(world: &mut World, choice: u64, rng: &mut Rng) {
    match choice {
        0 => world.send(Shortcut::Undo),
        1 => world.send(Shortcut::StartOver),
        2..6 => world.send(Shortcut::Back),
        6 => world.send(GuideRequest::Begin("one-copy")),
        7 => world.send(GuideRequest::Leave),
        8 => world.send(GuideRequest::Tour),
        9 => world.send(GuideRequest::Walkthrough(WalkthroughRequest::RecordRun)),
        10 => world.send(Input::Seek(Time::from_micros(1))),
        11 => world.send(Shortcut::AddNode),
        12 => world.send(Input::Restart { nodes: 2, seed: 2 }),
        13 => world.send(Input::GiveUp),
        14 => world.send(Shortcut::Code),
        15 => world.send(EditorEvent::Preview(World::program(), None)),
        16 => [BoardEvent::Figure(0), BoardEvent::LoadIntoCluster]
            .into_iter()
            .for_each(|it| world.send(it)),
        17 => [Visibility::Hidden, Visibility::Visible].into_iter().for_each(|it| world.send(it)),
        18 => world.reload(),
        19 => world.send(Input::Console(rng.pick(&EXPERIMENTS).expect("one").to_string())),
        20 => drop(world.step(Part::Database)),
        21..26 => world.settle(),
        _ => perform_event_on_store(world, choice - 26),
    }
}

/// Performs the event numbered `choice`. None of these makes the app switch to a copy.
fn perform_event_on_store(world: &mut World, choice: u64) {
    match choice {
        0 => world.send(Shortcut::PlayOrPause),
        1 => world.send(Shortcut::Step),
        2 => world.send(Shortcut::StepBack),
        3 => world.send(Input::Speed(Speed::new(20_000))),
        4 => world.send(Input::Console("wait 1s".into())),
        5 => [Shortcut::End, Shortcut::RestartLeader].into_iter().for_each(|it| world.send(it)),
        6 => server(world).drop_history(),
        7..10 => drop(server(world).ask("get?key=order")),
        10..12 => world.tick(),
        12 => drop(world.step(Part::Server)),
        _ => run_frames(world, 2),
    }
}

#[test]
fn no_sequence_of_events_changes_the_stores_data_without_confirmation() {
    for seed in 0..sweep::size(150, 3_000) {
        let mut rng = Rng::new(seed, 0);
        let mut world = shop("");

        let choices = [(); 20].map(|()| rng.range(0..=42));
        for choice in choices {
            perform_any_event(&mut world, choice, &mut rng);
        }
        run_frames(&mut world, 5);

        assert_eq!(server(&mut world).ask("dump"), ORDER_PAID_DUMP, "seed {seed}: {choices:?}");
    }
}

#[test]
fn the_app_catches_up_after_any_sequence_of_pauses_requests_and_new_runs() {
    for seed in 0..sweep::size(100, 2_000) {
        let mut rng = Rng::new(seed, 0);
        let mut world = open_shop();

        let choices = [(); 24].map(|()| rng.range(0..=16));
        println!("seed {seed}: {choices:?}");
        choices.into_iter().for_each(|choice| perform_event_on_store(&mut world, choice));
        run_frames(&mut world, 20);

        world.send(Shortcut::End);
        catch_up(&mut world);
        assert_same_cluster(&mut world);
    }
}
