//! An app whose cluster handles the requests that HTTP clients send to the server.

use kvorum_api::{LiveRequest, Route};
use kvorum_determinism::time::Time;
use kvorum_playground::director::Demonstration;
use kvorum_playground::{Input, Playground};
use kvorum_server_protocol::FromServer;
use kvorum_sim::cluster::{Action, ClusterConfig};

use super::action;
use super::server::Server;
use super::world::{Part, World};
use crate::model::Event;
use crate::model::event::Visibility;
use crate::model::guide::lecture::PlanPosition;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::keys::Shortcut;
use crate::model::layout::panels::PanelMessage;
use crate::model::run::confirmation::Confirmation;
use crate::model::run::origin::RunSource;
use crate::model::server::ServerEvent;

const NEW_CLUSTER: ClusterConfig = ClusterConfig { nodes: 7, seed: 4 };

/// A server that has acknowledged `order = paid`, after the user killed n3.
fn shop() -> Server {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Act(action("kill n3"))).expect("a node");
    playground.apply(Input::Act(action("as c1 set order paid"))).expect("a write");
    while playground.writes() == 0 {
        playground.apply(Input::Step).expect("an event");
    }
    playground.apply(Input::Play).expect("it plays");
    Server::with_writes(playground.archive(), None)
}

fn open_shop() -> World {
    let mut world = World::with_server("", shop());
    world.settle();
    world
}

fn server(world: &World) -> &Server {
    world.server.as_ref().expect("a server")
}

/// Writes as an HTTP client. Returns the status and how many frames the response took.
fn set(world: &mut World, key: &str, value: &str) -> (Option<u16>, usize) {
    let ticket = server(world).answers.len();
    send_write(world, ticket, key, value);
    await_response(world, ticket).expect("an answer")
}

fn send_write(world: &mut World, ticket: usize, key: &str, value: &str) {
    let parameters = [("key".into(), key.into()), ("value".into(), value.into())];
    let request = LiveRequest::http(Route::parse("set", &parameters).expect("a valid write"));
    world.send(ServerEvent::Message(FromServer::Request { ticket: ticket as u64, request }));
}

/// Runs frames until the request has a response. Returns its status and the number of frames, or
/// `None` if there's no response within 3,000 frames.
fn await_response(world: &mut World, ticket: usize) -> Option<(Option<u16>, usize)> {
    (1..3_000).find_map(|frames| {
        world.tick();
        world.upkeep(16.0);
        while world.step(Part::Server) {}
        Some((*server(world).answers.get(ticket)?, frames))
    })
}

/// The keys at the end of the server's copy of the run.
fn keys_on_server(world: &World) -> Vec<String> {
    let mut playground = Playground::new(1, 1);
    playground
        .apply_and_finish(Input::open(server(world).run.clone().expect("a run")))
        .expect("it opens");
    playground.apply_and_finish(Input::SeekEnd).expect("it has an end");
    playground.keys().iter().map(ToString::to_string).collect()
}

/// How many writes the open confirmation dialog says would be discarded.
fn writes_to_discard(world: &World) -> Option<u64> {
    let Confirmation::Writes { writes, .. } = world.state.pending_confirmation()? else {
        panic!("no store")
    };
    Some(writes)
}

#[test]
fn no_write_is_acknowledged_while_a_confirmation_is_pending() {
    for (is_confirmed, keys) in [(true, &["late"][..]), (false, &["late", "open", "order"])] {
        let mut world = open_shop();

        // The confirmation counts `order` and the write that's in progress.
        send_write(&mut world, 0, "open", "1");
        world.send(Shortcut::StartOver);
        assert_eq!(writes_to_discard(&world), Some(2));

        // A later write has to wait, so the count stays correct.
        send_write(&mut world, 1, "late", "1");
        assert_eq!((await_response(&mut world, 1), writes_to_discard(&world)), (None, Some(2)));

        // Once the user confirms or cancels, it goes to whichever cluster remains.
        let cancel = PanelMessage::CloseDialog(world.state.panels.dialog_generation);
        world.send(if is_confirmed { Event::Confirmed } else { cancel.into() });
        assert!(await_response(&mut world, 1).is_some());
        assert_eq!(keys_on_server(&world), keys);
    }
}

#[test]
fn a_single_request_is_animated_but_a_stream_gets_a_response_every_frame() {
    let mut world = open_shop();

    // The first two requests are animated. From the third on, they count as a stream.
    let frames = [(); 4].map(|()| set(&mut world, "a", "1").1);
    assert!(frames[0] > 20 && frames[1] > 20 && frames[2..] == [1, 1], "{frames:?}");

    // After a break, requests are animated again.
    world.upkeep(2_000.0);
    assert!(set(&mut world, "a", "2").1 > 20);
}

#[test]
fn a_request_waits_until_the_run_has_loaded() {
    let mut world = World::with_server("", shop());
    while world.step(Part::Server) {}
    assert!(world.state.is_loading());

    assert_eq!(set(&mut world, "early", "1").0, Some(200));
    assert_eq!(keys_on_server(&world), ["early", "order"]);
}

#[test]
fn dropping_history_keeps_the_data_and_the_dead_node() {
    let mut world = open_shop();

    // Write enough data for the app to drop its history twice.
    for _ in 0..12 {
        assert_eq!(set(&mut world, "large", &"x".repeat(60_000)).0, Some(200));
    }

    world.reload_and_settle();

    let playground = &world.state.playground;
    assert_eq!((playground.saved_run().earlier_runs(), playground.view().summary.running), (2, 2));
    assert_eq!(keys_on_server(&world), ["large", "order"]);
    assert!(!server(&world).has_lost_writes);
}

#[test]
fn discarding_writes_requires_a_confirmation_that_counts_them() {
    let past = || Event::from(Input::Seek(Time::from_micros(1)));

    // Undo discards the last write. A new cluster or a branch in the past discards both.
    for (writes, events) in [
        (1, vec![Shortcut::Undo.into()]),
        (2, vec![Shortcut::StartOver.into()]),
        (2, vec![Event::NewCluster(NEW_CLUSTER, None)]),
        (2, vec![Event::Try(Input::Console("cluster 7 seed 4".into()))]),
        (2, vec![past(), Shortcut::AddNode.into()]),
        (2, vec![past(), Event::Try(Input::Console("kill n1".into()))]),
    ] {
        let mut world = open_shop();
        set(&mut world, "second", "2");

        for event in events {
            world.send_and_settle(event);
        }
        assert_eq!((writes_to_discard(&world), keys_on_server(&world).len()), (Some(writes), 2));

        world.send_and_settle(Event::Confirmed);
        assert_eq!(keys_on_server(&world).len() as u64, 2 - writes);
    }
}

#[test]
fn start_over_can_be_undone_after_a_request_a_hidden_tab_and_a_reload() {
    let mut world = open_shop();
    world.send(Shortcut::StartOver);
    world.send(Event::Confirmed);

    set(&mut world, "later", "1");
    for visibility in [Visibility::Hidden, Visibility::Visible] {
        world.send_and_settle(visibility);
    }
    world.reload_and_settle();

    // Undo restores the old cluster, at the cost of the write to the new one.
    world.send(Shortcut::Undo);
    assert_eq!(writes_to_discard(&world), Some(1));
    world.send_and_settle(Event::Confirmed);
    assert_eq!(keys_on_server(&world), ["order"]);
}

#[test]
fn the_setup_of_a_new_cluster_waits_for_the_confirmation() {
    let mut world = open_shop();
    let basic_raft = Input::Together(Action::choose_raft(true));

    world.send(Event::NewCluster(NEW_CLUSTER, Some(Box::new(basic_raft))));
    assert!(!world.state.playground.is_paper());

    world.send(Event::Confirmed);
    assert_eq!(world.state.playground.recording().cluster_config, NEW_CLUSTER);
    assert!(world.state.playground.is_paper());
}

#[test]
fn a_new_cluster_waits_until_the_servers_writes_can_be_counted() {
    let mut world = World::with_server("", shop());

    world.send_and_settle(Event::NewCluster(NEW_CLUSTER, None));

    assert_eq!(writes_to_discard(&world), Some(1));
}

/// Each kind of event that puts another run on the screen.
fn replacements() -> Vec<Event> {
    let other = || Playground::new(3, 9);
    vec![
        Input::open(other().archive()).into(),
        Event::open(other().archive(), RunSource::File(None)),
        Event::Link(other().bookmark().to_fragment()),
        Event::Try(Input::Program(World::program())),
        Shortcut::Course("one-copy").into(),
        Shortcut::Course("quiet-election").into(),
        Shortcut::Counterexample(0).into(),
        GuideRequest::Tour.into(),
        GuideRequest::BeginPart(PlanPosition { plan: 0, part: 0 }).into(),
        GuideRequest::Walkthrough(WalkthroughRequest::RecordNew).into(),
    ]
}

#[test]
fn opening_another_run_asks_before_it_discards_a_write() {
    for (index, event) in replacements().into_iter().enumerate() {
        let mut world = open_shop();

        world.send_and_settle(event);
        assert_eq!(writes_to_discard(&world), Some(1), "event {index}");
        assert_eq!(keys_on_server(&world), ["order"], "event {index}");

        world.send_and_settle(Event::Confirmed);
        assert!(!keys_on_server(&world).contains(&"order".into()), "event {index}");
    }
}

#[test]
fn a_demonstration_that_needs_a_new_cluster_asks_first() {
    let mut world = open_shop();
    world.send(Input::Act(action("partition n1")));

    world.send(Demonstration::LostUpdate);

    assert_eq!(writes_to_discard(&world), Some(1));
}

#[test]
fn a_lesson_in_the_address_asks_before_it_discards_the_servers_writes() {
    for is_confirmed in [true, false] {
        let mut world = World::with_server("?lesson=one-copy", shop());
        world.settle();
        assert_eq!((writes_to_discard(&world), keys_on_server(&world).len()), (Some(1), 1));

        let cancel = PanelMessage::CloseDialog(world.state.panels.dialog_generation);
        world.send_and_settle(if is_confirmed { Event::Confirmed } else { cancel.into() });

        assert_eq!(world.state.activity.is_course(), is_confirmed);
        assert_eq!(keys_on_server(&world).contains(&"order".into()), !is_confirmed);
    }
}

#[test]
fn a_plan_asks_before_its_next_lesson_discards_a_write_and_the_remote_can_answer() {
    let mut world = World::open("", true, 1);
    world.settle();
    world.send(GuideRequest::BeginPart(PlanPosition { plan: 0, part: 0 }));
    world.send(Event::NewCluster(NEW_CLUSTER, None));
    world.send(Input::Play);
    set(&mut world, "order", "paid");

    world.send(GuideRequest::Next);
    assert_eq!(writes_to_discard(&world), Some(1));
    world.send(GuideRequest::Back);
    assert_eq!((writes_to_discard(&world), world.state.activity.is_course()), (None, false));

    world.send(GuideRequest::Next);
    world.send(GuideRequest::Next);
    assert_eq!(world.state.plan, Some(PlanPosition { plan: 0, part: 1 }));
}
