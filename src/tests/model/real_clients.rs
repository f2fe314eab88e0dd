//! Where the app shows the cards of real programs.

use expect_test::expect;
use kvorum_api::{KeyHold, RealClient, RequestState, Route};
use kvorum_playground::{Input, Speed};
use kvorum_raft::Index;
use kvorum_raft::store::{ClientId, Command, Expiry, Key, Revision};
use kvorum_server_protocol::{FromServer, ToParticipant, write};
use kvorum_sim::cluster::Operation;

use super::action;
use super::class::{participant, receive};
use super::server::Server;
use super::store::{open_shop, run_frames, server};
use super::store_server::StoreServer;
use super::world::World;
use crate::model::features::class::HostFocus;
use crate::model::features::second_window::state::WindowEvent;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::server::ServerEvent;
use crate::model::{AppState, Effect, Event};

fn report() -> Vec<RealClient> {
    vec![RealClient {
        name: "Ada".to_string(),
        id: ClientId::named(100).expect("a client"),
        first_index: None,
        holds: Vec::new(),
        watching: Some("lock".to_string()),
        request: "watch lock".to_string(),
        request_state: RequestState::Waiting,
    }]
}

/// An app whose server has reported Ada.
fn open_with_ada(server: Server) -> World {
    let mut world = World::with_server("", server);
    world.settle();
    world.send(ServerEvent::Message(FromServer::RealClients(report())));
    world
}

fn cards(state: &AppState) -> Vec<String> {
    state.shown().view().clients.into_iter().map(|card| card.name).collect()
}

#[test]
fn a_program_has_a_card_in_either_kind_of_store_but_not_in_a_lesson() {
    for server in [Server::default(), Server::of_store(StoreServer::new())] {
        let mut world = open_with_ada(server);
        assert_eq!(cards(&world.state), ["Ada"]);

        world.send_and_settle(GuideRequest::Begin("one-copy"));

        assert!(cards(&world.state).is_empty());
    }
}

#[test]
fn the_cards_go_when_the_server_does() {
    let mut world = open_with_ada(Server::default());

    world.send(ServerEvent::Closed(None));

    assert!(cards(&world.state).is_empty());
}

#[test]
fn a_second_window_is_sent_the_programs() {
    let mut world = open_with_ada(Server::default());

    world.state.update(WindowEvent::Heartbeat("window".into()).into());
    let effects = world.state.update(Event::Upkeep(1.0));

    let expected = ToParticipant::RealClients(report());
    assert!(effects.iter().any(|it| matches!(it, Effect::ToWindows(sent) if *sent == expected)));
}

#[test]
fn a_participant_sees_the_cards_unless_the_host_is_showing_another_cluster() {
    let mut state = participant();
    receive(&mut state, ToParticipant::RealClients(report()));
    assert_eq!(cards(&state), ["Ada"]);

    let focus = HostFocus { hides_real_clients: true, ..HostFocus::default() };
    receive(&mut state, ToParticipant::Look(write(&focus)));
    state.update(Event::Upkeep(100.0));

    assert!(cards(&state).is_empty());
}

const WORKERS: [&str; 3] = ["Ada", "Bob", "Cy"];

/// An app that shows a store with three workers, and the captions that it has shown.
struct Workshop {
    world: World,
    captions: Vec<String>,
}

impl Workshop {
    fn new() -> Self {
        let mut workshop = Self { world: open_shop(), captions: Vec::new() };
        workshop.world.send(Input::Speed(Speed::Automatic));
        workshop.report(Vec::new());

        workshop.watch(10);
        workshop.captions.drain(..workshop.captions.len() - 1);
        workshop
    }

    /// Reports the workers, of which Ada has these holds.
    fn report(&mut self, holds: Vec<KeyHold>) {
        let mut workers = WORKERS.map(|name| RealClient {
            name: name.to_string(),
            id: id_of(name),
            first_index: Some(Index::FIRST),
            ..report().remove(0)
        });
        workers[0].holds = holds;
        self.world.send(ServerEvent::Message(FromServer::RealClients(workers.into())));
    }

    /// Returns the index of the store's last entry after the request.
    fn ask(&mut self, name: &str, request: &str) -> u64 {
        let server = server(&mut self.world);
        server.ask_as(Some(id_of(name)), &Route::parse_with_query(request).expect("a request"));
        server.playground.applied().expect("an entry").get()
    }

    fn expire_lock(&mut self, since: u64) {
        let expiry = Expiry { since: Revision(since), key: lock() };
        let operation = Operation::Write(Command::Expire([expiry].into()));
        server(&mut self.world).ask_as(Some(ClientId::TIMER), &Route::Request(operation, None));
    }

    fn watch(&mut self, seconds: usize) {
        for _ in 0..60 * seconds {
            run_frames(&mut self.world, 1);
            let beat = self.world.state.playground.director().beat();
            if let Some(beat) = beat.filter(|beat| self.captions.last() != Some(&beat.text)) {
                self.captions.push(beat.text.clone());
            }
        }
    }
}

fn lock() -> Key {
    Key::new("lock").expect("a key")
}

fn id_of(name: &str) -> ClientId {
    let position = WORKERS.iter().position(|worker| *worker == name).expect("a worker");
    ClientId::named(100 - position as u32).expect("a client")
}

/// The request that `Lock.set` makes in the example clients.
fn write_report(holder: &str, token: u64, text: &str) -> String {
    let condition =
        format!(r#"{{"key":"lock","revision":{token}}},{{"key":"lock","value":"{holder}"}}"#);
    format!(r#"txn?json={{"if":[{condition}],"set":[{{"key":"report","value":"{text}"}}]}}"#)
}

#[test]
fn the_captions_tell_of_an_expiry_a_takeover_and_a_late_write() {
    let mut shop = Workshop::new();

    // Ada takes the lock, works for a while, and freezes.
    shop.ask("Ada", "get?key=lock");
    let token = shop.ask("Ada", "set?key=lock&value=@Ada-9f4b&ttl=5s&revision=0");
    shop.ask("Ada", &write_report("@Ada-9f4b", token, "draft"));
    let mut renewed_at = token;
    for _ in 0..5 {
        shop.watch(1);
        renewed_at = shop.ask("Ada", &format!("renew?key=lock&revision={token}"));
    }
    shop.watch(3);
    let revision = Revision(token);
    shop.report(vec![KeyHold { key: lock(), revision, age_ms: 3_000, is_lost: false }]);
    shop.watch(2);

    // Both of the others react within milliseconds.
    shop.expire_lock(renewed_at);
    shop.ask("Bob", "get?key=lock");
    shop.ask("Cy", "get?key=lock");
    let new_token = shop.ask("Bob", "set?key=lock&value=@Bob-1bf8&ttl=5s&revision=0");
    shop.ask("Cy", "set?key=lock&value=@Cy-77aa&ttl=5s&revision=0");
    shop.ask("Bob", &write_report("@Bob-1bf8", new_token, "final"));
    shop.watch(9);

    shop.ask("Ada", &write_report("@Ada-9f4b", token, "old"));
    shop.ask("Ada", "delete?key=lock&expected=@Ada-9f4b");
    shop.ask("Ada", "get?key=lock");
    shop.watch(7);

    shop.ask("Bob", &write_report("@Bob-1bf8", new_token, "more"));
    shop.watch(4);

    // Looking again is no news, but a release is.
    shop.ask("Ada", "get?key=lock");
    shop.watch(4);
    shop.ask("Bob", "delete?key=lock&expected=@Bob-1bf8");
    shop.watch(4);

    expect![[r#"
        Ada took `lock`. The index of that entry, #3, is the token.
        Ada wrote `report = draft`, and the store accepted the token.
        Ada hasn't renewed `lock` for a while, so its lifetime is running out.
        Ada didn't renew `lock` in time, so it expired.
        Bob took over `lock` from Ada. The new token is #11.
        Bob wrote `report = final`, and the store accepted the token.
        Ada's write carried the old token #3, so the store rejected it and left `report` alone.
        Ada found `lock` held by Bob.
        Bob wrote `report = more`, and the store accepted the token.
        Bob released `lock`.
    "#]]
    .assert_eq(&(shop.captions[1..].join("\n") + "\n"));
}

#[test]
fn the_captions_of_a_restored_store_give_revisions_instead_of_indexes() {
    const OFFSET: u64 = 1_000;
    let mut shop = Workshop::new();
    server(&mut shop.world).skip_revisions(OFFSET);

    let token = OFFSET + shop.ask("Ada", "set?key=lock&value=@Ada-9f4b&ttl=5s&revision=0");
    shop.watch(5);
    shop.expire_lock(token);
    let new_token = OFFSET + shop.ask("Bob", "set?key=lock&value=@Bob-1bf8&ttl=5s&revision=0");
    shop.watch(12);

    for caption in [
        format!("Ada took `lock`. The revision of that write, #{token}, is the token."),
        format!("Bob took over `lock` from Ada. The new token is #{new_token}."),
    ] {
        assert!(shop.captions.contains(&caption), "{:#?}", shop.captions);
    }
}

#[test]
fn reading_an_expiring_key_that_is_not_a_lock_gets_an_ordinary_caption() {
    let mut shop = Workshop::new();
    shop.ask("Ada", "set?key=session&value=open&ttl=60s");
    shop.watch(5);

    shop.ask("Bob", "get?key=session");
    shop.watch(5);

    let caption = shop.captions.last().expect("a caption");
    assert!(caption.starts_with("Bob") && caption.contains("open"), "{:#?}", shop.captions);
}

#[test]
fn a_worker_has_its_name_in_the_event_log_and_the_list_of_requests() {
    let mut shop = Workshop::new();

    shop.ask("Bob", "set?key=city&value=Oslo");
    shop.watch(3);

    let playground = &shop.world.state.playground;
    let request = playground.view().request_traces.remove(0);
    let hops = request.hops.iter().map(|hop| format!("{} {}", hop.label, hop.title));
    let texts: Vec<String> = hops.chain(playground.sentences(0).map(|it| it.text)).collect();
    assert!(!texts.iter().any(|text| text.contains("c99")), "{texts:#?}");
    assert!(texts.contains(&"Bob saved `city = Oslo`.".to_string()), "{texts:#?}");
    assert_eq!(request.line(), "Bob: set city Oslo");
    assert_eq!(shop.world.state.client_name(request.client), "Bob");
}

#[test]
fn a_worker_and_a_simulated_client_never_share_a_name() {
    let mut world = open_with_ada(Server::default());

    world.send(Shortcut::AddClient);
    assert_eq!(cards(&world.state), ["Bob", "Ada"]);

    world.send(Input::Act(action("client ada add")));
    assert_eq!(cards(&world.state), ["Bob", "ada", "Ada (HTTP)"]);
}
