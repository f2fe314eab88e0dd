//! A page that follows a store.

use std::collections::BTreeSet;

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;
use kvorum_playground::{Chain, Input, Playground, ServedStore, Speed};
use test_support::sweep;

use super::action;
use super::hub::Hub;
use super::store_server::StoreServer;
use super::world::{Part, World};
use crate::features::blackboard::state::BoardEvent;
use crate::model::Event;
use crate::model::editor::EditorEvent;
use crate::model::event::Visibility;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::hub::store::StoreStatus;
use crate::model::keys::Shortcut;
use crate::model::notice::Offer;
use crate::model::run::confirmation::Confirmation;

const PAID: &str = r#"{"key":"order","value":"paid"}"#;
const EXPERIMENTS: [&str; 6] = [
    "clients 2 keys 2 writes 100% every 20ms",
    "chaos 50%",
    "wipe n1",
    "rule prevote off",
    "hold all",
    "set a 1\nset order lost",
];

/// A page whose store has `order = paid`.
fn shop(query: &str) -> World {
    let mut server = StoreServer::new();
    server.ask("set?key=order&value=paid");
    World::with_hub(query, Hub::of_store(server))
}

fn open_shop() -> World {
    let mut world = shop("");
    world.settle();
    world
}

fn server(world: &mut World) -> &mut StoreServer {
    world.hub.as_mut().and_then(|hub| hub.store.as_mut()).expect("a store")
}

fn status(world: &World) -> StoreStatus {
    world.state.store_status().expect("a store").1
}

fn play(world: &mut World, frames: usize) {
    for _ in 0..frames {
        world.upkeep(16.0);
        while world.step(Part::Hub) {}
        world.tick();
    }
}

/// The number of frames until the page shows the present.
fn catch_up(world: &mut World) -> usize {
    let place = |it: &Playground| (it.saved_run().earlier_runs(), it.spot().position.done);
    let frames = (1..3_000).find(|_| {
        play(world, 1);
        let has_all = place(&world.state.playground) == place(&server(world).playground);
        has_all && status(world) == StoreStatus::Present && !world.state.is_loading()
    });
    frames.expect("the page catches up")
}

/// Compares both clusters after an action that makes the page meet the server.
fn assert_same_cluster(world: &mut World) {
    world.send(Input::Pause);
    world.send(Shortcut::Heal);
    play(world, 30);
    let digest = server(world).playground.digest();
    assert_eq!((status(world), world.state.playground.digest()), (StoreStatus::Present, digest));
}

fn caption(playground: &Playground) -> Option<String> {
    playground.director().beat().map(|beat| beat.text.to_string())
}

#[test]
fn the_four_verbs_act_on_the_store_at_the_shown_instant_and_are_told_as_without_it() {
    let mut world = World::with_hub("", Hub::of_store(StoreServer::new()));
    world.settle();
    let mut alone = World::open("?nodes=3&seed=1", false, 1);
    alone.settle();
    for line in ["", "set city Oslo", "kill leader", "get city", "add n4", "cut n1 -> n2"] {
        for world in [&mut world, &mut alone] {
            world.send(Input::Console(line.into()));
        }
        // The round trip to the server takes this frame.
        play(&mut world, usize::from(!line.is_empty()));
        for _ in 0..100 {
            let [ours, theirs] = [&mut world, &mut alone].map(|world| {
                play(world, 10);
                (world.state.playground.digest(), caption(&world.state.playground))
            });
            assert_eq!(ours, theirs, "after `{line}`");
        }
    }
    assert_eq!(server(&mut world).playground.recording(), alone.state.playground.recording());
    assert_eq!(server(&mut world).ask("dump"), r#"{"key":"city","value":"Oslo"}"#);
}

#[test]
fn a_lone_request_is_told_afterwards_and_a_stream_is_skipped_without_going_back() {
    let mut world = open_shop();
    play(&mut world, 600);
    let jumps = world.state.playground.jumps();
    server(&mut world).ask("set?key=a&value=1");
    assert!(catch_up(&mut world) > 20);
    for _ in 0..5 {
        for _ in 0..10 {
            server(&mut world).ask("set?key=a&value=2");
        }
        let before = world.state.playground.instant();
        let pictures = (0..32).map(|_| {
            play(&mut world, 1);
            world.state.playground.instant()
        });
        let pictures: BTreeSet<_> = pictures.filter(|instant| *instant != before).collect();
        assert_eq!(pictures, [server(&mut world).playground.instant()].into(), "one leap");
    }
    assert_eq!(world.state.playground.jumps(), jumps);
    assert_same_cluster(&mut world);
}

#[test]
fn the_story_of_an_outage_does_not_hide_its_repair_for_long() {
    let mut world = open_shop();
    world.send(Input::Speed(Speed::new(50)));
    world.send(Input::Console("kill n1 n2".into()));
    world.send(Event::Confirmed);
    play(&mut world, 5);
    for request in ["get?key=order", "repair"] {
        server(&mut world).ask(request);
    }
    assert!(catch_up(&mut world) < 400);
}

#[test]
fn a_page_begins_the_next_run_itself_unless_it_has_missed_too_many() {
    for (runs, whole_runs) in [(1, 1), (2, 1), (4, 2)] {
        let mut world = open_shop();
        world.send(Input::Pause);
        let instant = world.state.playground.instant();
        for run in 0..runs {
            server(&mut world).ask(&format!("set?key=k{run}&value=1"));
            server(&mut world).drop_history();
            play(&mut world, 5);
        }
        assert_eq!(
            (status(&world), world.state.playground.instant()),
            (StoreStatus::Past, instant)
        );
        world.send(Shortcut::End);
        catch_up(&mut world);
        assert_same_cluster(&mut world);
        assert_eq!(server(&mut world).whole_runs, whole_runs);
    }
}

#[test]
fn an_experiment_runs_on_a_copy_and_the_page_says_so() {
    let typed = EXPERIMENTS.map(|text| vec![Event::from(Input::Console(text.into()))]);
    let in_past = vec![Input::Seek(Time::from_micros(1)).into(), Shortcut::AddNode.into()];
    let clicked = [in_past, vec![Shortcut::Undo.into()], vec![Shortcut::ByHand.into()]];
    for (case, events) in typed.into_iter().chain(clicked).enumerate() {
        let mut world = open_shop();
        events.into_iter().for_each(|event| world.send(event));
        let notice = world.state.notice();
        assert!(notice.as_ref().is_some_and(|it| it.text.contains("copy")), "{case}: {notice:?}");
        world.send(Input::Act(action("set order lost")));
        play(&mut world, 10);
        assert_eq!(status(&world), StoreStatus::Detached);
        assert_eq!(server(&mut world).playground.recording().actions.len(), 1, "{case}");
        world.send(Shortcut::Back);
        catch_up(&mut world);
        assert_same_cluster(&mut world);
    }
}

#[test]
fn start_over_and_its_undo_ask_also_after_a_reload() {
    let mut world = open_shop();
    for (key, before, after) in [(Shortcut::StartOver, PAID, ""), (Shortcut::Undo, "", PAID)] {
        world.send(key);
        world.settle();
        assert!(world.state.pending_confirmation().is_some());
        assert_eq!(server(&mut world).ask("dump"), before);
        world.send(Event::Confirmed);
        world.settle();
        assert_eq!(server(&mut world).ask("dump"), after);
        world.reload();
        world.settle();
        assert!(!world.state.can_go_back(), "that button never replaces the store");
    }
}

#[test]
fn undo_still_restores_the_store_after_an_action_on_the_new_one() {
    let mut world = open_shop();
    world.send(Shortcut::StartOver);
    world.settle();
    world.send(Event::Confirmed);
    world.settle();
    world.send(Input::Act(action("kill n1")));
    play(&mut world, 10);
    assert_eq!(server(&mut world).playground.recording().actions.len(), 1);
    world.send(Shortcut::Undo);
    world.settle();
    world.send(Event::Confirmed);
    world.settle();
    assert_eq!(server(&mut world).ask("dump"), PAID);
}

#[test]
fn a_lesson_plays_aside_and_the_way_back_leads_to_the_store() {
    for query in ["", "?lesson=one-copy"] {
        let mut world = shop(query);
        world.settle();
        if query.is_empty() {
            world.send(GuideRequest::Begin("one-copy"));
        }
        server(&mut world).ask("set?key=meanwhile&value=1");
        play(&mut world, 5);
        assert!(status(&world) == StoreStatus::Detached && world.state.activity.is_course());
        world.send(GuideRequest::Leave);
        assert!(world.state.can_go_back());
        world.send(Shortcut::Back);
        catch_up(&mut world);
        assert_eq!(world.state.playground.keys().len(), 2);
    }
}

#[test]
fn a_page_without_its_server_refuses_a_write_and_follows_again_later() {
    let mut world = open_shop();
    let hub = world.hub.replace(Hub::default());
    world.toggle_hub();
    world.send(Input::Act(action("set order lost")));
    assert!(world.state.notice().is_some_and(|it| it.text.contains("didn't respond")));
    assert_eq!(status(&world), StoreStatus::Disconnected);
    world.hub = hub;
    catch_up(&mut world);
    assert_eq!(server(&mut world).ask("dump"), PAID);
}

#[test]
fn the_status_says_whether_an_action_goes_to_the_store_while_the_page_is_behind() {
    for (is_paused, expected, actions) in
        [(false, StoreStatus::Behind, 3), (true, StoreStatus::Past, 2)]
    {
        let mut world = open_shop();
        if is_paused {
            world.send(Input::Pause);
        }
        server(&mut world).ask("set?key=a&value=1");
        play(&mut world, 5);
        assert_eq!(status(&world), expected);
        world.send(Input::Act(action("kill n1")));
        play(&mut world, 5);
        assert_eq!(server(&mut world).playground.recording().actions.len(), actions);
    }
}

#[test]
fn a_page_stops_waiting_for_an_acknowledgment_that_never_comes() {
    let mut world = open_shop();
    world.send(Input::Act(action("kill n1")));
    let hub = world.hub.take();
    while world.step(Part::Hub) {}
    world.hub = hub;
    world.upkeep(31_000.0);
    assert!(world.state.notice().is_some_and(|it| it.text.contains("may or may not")));
    world.settle();
    assert_eq!(server(&mut world).whole_runs, 2);
    assert_same_cluster(&mut world);
}

#[test]
fn an_action_that_costs_the_store_its_majority_waits_for_confirmation() {
    let mut world = open_shop();
    for (line, question) in [("kill n1", None), ("kill n2", Some(Confirmation::Majority))] {
        world.send(Input::Act(action(line)));
        play(&mut world, 5);
        assert_eq!(world.state.pending_confirmation(), question);
        assert_eq!(server(&mut world).playground.recording().actions.len(), 2);
    }
    world.send(Event::Confirmed);
    play(&mut world, 5);
    assert_eq!(server(&mut world).playground.recording().actions.len(), 3);
}

#[test]
fn undo_says_that_the_store_is_still_offline_and_offers_to_repair_it() {
    for (fault, repair) in
        [("kill n2", "restart n2"), ("pause n2", "resume n2"), ("partition n2", "heal the network")]
    {
        let mut world = open_shop();
        assert!(!world.state.offers_demonstrations());
        for line in ["kill n1", fault] {
            world.send(Input::Act(action(line)));
            world.send(Event::Confirmed);
            play(&mut world, 5);
        }

        world.send(Shortcut::Undo);
        play(&mut world, 5);
        let notice = world.state.notice().expect("a notice about the copy");
        assert!(notice.text.ends_with(&format!("Kvorum can {repair}.")), "{}", notice.text);
        assert_eq!(notice.offers, [Offer::RepairStore, Offer::ReturnToStore]);
        assert!(server(&mut world).playground.check_health().is_err());

        world.send(Event::RepairStore);
        play(&mut world, 30);
        assert!(server(&mut world).playground.check_health().is_ok(), "{fault}");
        assert!(world.state.server.shows_store());
    }
}

fn click(world: &mut World, choice: u64, rng: &mut Rng) {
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
        _ => watch(world, choice - 26),
    }
}

/// Nothing of this makes a copy.
fn watch(world: &mut World, choice: u64) {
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
        12 => drop(world.step(Part::Hub)),
        _ => play(world, 2),
    }
}

#[test]
fn no_order_of_clicks_changes_a_key_unasked() {
    for seed in 0..sweep::size(150, 3_000) {
        let mut rng = Rng::new(seed, 0);
        let mut world = shop("");
        let choices = [(); 20].map(|()| rng.range(0..=42));
        for choice in choices {
            click(&mut world, choice, &mut rng);
        }
        play(&mut world, 5);
        assert_eq!(server(&mut world).ask("dump"), PAID, "seed {seed}: {choices:?}");
    }
}

#[test]
fn after_any_order_of_pauses_requests_and_new_runs_the_page_has_the_servers_cluster() {
    for seed in 0..sweep::size(100, 2_000) {
        let mut rng = Rng::new(seed, 0);
        let mut world = open_shop();
        let choices = [(); 24].map(|()| rng.range(0..=16));
        println!("seed {seed}: {choices:?}");
        choices.into_iter().for_each(|choice| watch(&mut world, choice));
        play(&mut world, 20);
        world.send(Shortcut::End);
        catch_up(&mut world);
        assert_same_cluster(&mut world);
    }
}
