use std::time::{Duration, Instant};

use kvorum_raft::Index;
use kvorum_raft::store::{Key, Revision};
use kvorum_sim::cluster::Operation;

use super::roster::{RequestId, Roster};
use crate::{ApiResponse, RealClient, RequestState, ResponseBody, Route};

/// A roster with a clock that moves only when a test says so.
struct Scene {
    roster: Roster,
    now: Instant,
}

impl Scene {
    #[expect(clippy::disallowed_methods, reason = "any instant will do as the start")]
    fn new() -> Self {
        Self { roster: Roster::default(), now: Instant::now() }
    }

    /// Ada holds `lock` with revision 2.
    fn with_holder() -> Self {
        let mut scene = Self::new();
        scene.request("Ada", "set?key=lock&value=Ada&ttl=5s", 200, 2);
        scene
    }

    fn begin(&mut self, name: &str, path: &str) -> Option<(RequestId, Route)> {
        let route = Route::parse_with_query(path).unwrap();
        Some((self.roster.begin_request(name, &route, self.now)?, route))
    }

    fn finish(&mut self, (id, route): (RequestId, Route), response: &ApiResponse) {
        self.roster.record_response(id, &route, response, self.now);
        self.roster.end_request(id, self.now);
    }

    fn request(&mut self, name: &str, path: &str, status: u16, revision: u64) {
        let request = self.begin(name, path).unwrap();
        self.finish(request, &response(status, revision));
    }

    fn wait(&mut self, seconds: u64) {
        self.now += Duration::from_secs(seconds);
        self.roster.drop_idle(self.now);
    }

    fn report(&self) -> Vec<RealClient> {
        self.roster.report(Operation::to_string, self.now)
    }

    fn card(&self, name: &str) -> RealClient {
        self.report().into_iter().find(|client| client.name == name).unwrap()
    }

    fn names(&self) -> Vec<String> {
        self.report().into_iter().map(|client| client.name).collect()
    }

    fn holds(&self, name: &str) -> Vec<String> {
        let holds = self.card(name).holds.into_iter().map(|hold| {
            let mark = if hold.is_lost { " lost" } else { "" };
            format!("{} #{}{mark}", hold.key.as_str(), hold.revision)
        });
        holds.collect()
    }
}

fn response(status: u16, revision: u64) -> ApiResponse {
    let response = if status == 200 {
        ApiResponse::success()
    } else {
        ApiResponse::error(status, String::new())
    };
    ApiResponse { revision: Some(Revision(revision)), ..response }
}

#[test]
fn only_a_successful_write_with_a_lifetime_is_a_hold() {
    let mut scene = Scene::with_holder();

    scene.request("Bob", "set?key=lock&value=Bob&ttl=5s&revision=0", 409, 2);
    scene.request("Bob", "set?key=city&value=Oslo", 200, 4);

    assert_eq!(scene.holds("Ada"), ["lock #2"]);
    assert!(scene.holds("Bob").is_empty());
}

#[test]
fn a_transaction_holds_the_keys_that_it_gives_a_lifetime() {
    let mut scene = Scene::new();
    let txn = r#"txn?json={"set":[{"key":"a","value":"1"},{"key":"b","value":"1","ttl":"5s"}]}"#;

    let request = scene.begin("Ada", txn).unwrap();
    scene.finish(request, &ResponseBody::Committed(Revision(7)).into());

    assert_eq!(scene.holds("Ada"), ["b #7"]);
}

#[test]
fn a_hold_ages_until_it_is_renewed() {
    let mut scene = Scene::with_holder();

    scene.wait(3);
    assert_eq!(scene.card("Ada").holds[0].age_ms, 3_000);

    scene.request("Ada", "renew?key=lock&revision=2", 200, 2);
    assert_eq!(scene.card("Ada").holds[0].age_ms, 0);
}

#[test]
fn a_hold_starts_over_once_under_a_new_leader() {
    let mut scene = Scene::with_holder();
    scene.wait(3);

    scene.roster.follow_lifetime_restarts(1, scene.now);
    scene.wait(1);
    scene.roster.follow_lifetime_restarts(1, scene.now);

    assert_eq!(scene.card("Ada").holds[0].age_ms, 1_000);
}

#[test]
fn a_renewal_shows_a_hold_from_before_the_server_started() {
    let mut scene = Scene::new();

    scene.request("Ada", "renew?key=lock&revision=2", 200, 2);

    assert_eq!(scene.holds("Ada"), ["lock #2"]);
}

#[test]
fn a_lost_hold_is_shown_until_a_response_tells_the_program() {
    let mut scene = Scene::with_holder();

    scene.request("Bob", "set?key=lock&value=Bob&ttl=5s&revision=0", 200, 9);
    scene.request("Ada", "set?key=report&value=late", 200, 10);
    assert_eq!(scene.holds("Ada"), ["lock #2 lost"]);
    assert_eq!(scene.holds("Bob"), ["lock #9"]);

    scene.request("Ada", "renew?key=lock&revision=2", 409, 9);
    assert!(scene.holds("Ada").is_empty());
    assert_eq!(scene.card("Ada").request_state, RequestState::Rejected(Some(Revision(9))));
}

#[test]
fn a_program_ends_its_hold_by_deleting_the_key_or_making_it_permanent() {
    for (path, revision) in [("delete?key=lock", 0), ("set?key=lock&value=free", 3)] {
        let mut scene = Scene::with_holder();

        scene.request("Ada", path, 200, revision);

        assert!(scene.holds("Ada").is_empty(), "{path}");
    }
}

#[test]
fn a_read_that_may_be_older_than_a_hold_does_not_end_it() {
    let mut scene = Scene::new();
    let earlier_read = scene.begin("Ada", "get?key=lock").unwrap();
    scene.request("Ada", "set?key=lock&value=Ada&ttl=5s", 200, 2);

    scene.finish(earlier_read, &response(404, 0));
    scene.request("Ada", "get?key=lock&reads=stale", 404, 0);

    assert_eq!(scene.holds("Ada"), ["lock #2"]);
}

#[test]
fn only_the_latest_holds_are_followed() {
    let mut scene = Scene::new();

    for revision in 2..10 {
        scene.request("Ada", &format!("set?key=k{revision}&value=v&ttl=5s"), 200, revision);
    }

    assert_eq!(scene.holds("Ada"), ["k6 #6", "k7 #7", "k8 #8", "k9 #9"]);
    assert_eq!(scene.roster.keys_to_watch(scene.now), [], "they may be replaced as quickly");
    scene.wait(1);
    assert_eq!(scene.roster.keys_to_watch(scene.now).len(), 4);
}

#[test]
fn a_watch_is_shown_until_its_client_disconnects() {
    let mut scene = Scene::new();
    let (watch, _) = scene.begin("Bob", "watch?prefix=jobs/").unwrap();
    assert_eq!(scene.card("Bob").watching.as_deref(), Some("jobs/*"));

    scene.roster.end_request(watch, scene.now);

    let card = scene.card("Bob");
    assert_eq!(card.watching, None);
    assert_eq!(card.request_state, RequestState::Disconnected);
}

#[test]
fn an_idle_program_is_dropped_unless_it_waits_or_holds_a_key() {
    let mut scene = Scene::with_holder();
    scene.begin("Bob", "watch?key=lock");
    scene.request("Cy", "get?key=lock", 200, 2);

    scene.wait(59);
    assert_eq!(scene.names(), ["Ada", "Bob", "Cy"]);
    scene.wait(1);
    assert_eq!(scene.names(), ["Ada", "Bob"]);

    // The room needs time to see that the hold was lost.
    scene.roster.mark_lost(&Key::new("lock").unwrap(), Revision(2), scene.now);
    scene.wait(59);
    assert_eq!(scene.holds("Ada"), ["lock #2 lost"]);
    scene.wait(1);
    assert_eq!(scene.names(), ["Bob"]);
}

#[test]
fn programs_that_have_gone_quiet_give_their_cards_to_active_ones() {
    let mut scene = Scene::with_holder();
    scene.request("Bob", "get?key=lock", 200, 2);
    scene.begin("Cy", "watch?key=lock");
    scene.request("Dee", "set?key=other&value=Dee&ttl=5s", 200, 3);
    scene.roster.mark_lost(&Key::new("lock").unwrap(), Revision(2), scene.now);

    // While every program has a card, none moves.
    scene.wait(5);
    assert_eq!(scene.names(), ["Ada", "Bob", "Cy", "Dee"]);

    scene.request("Eve", "get?key=lock", 200, 0);
    scene.wait(1);
    assert_eq!(scene.names(), ["Cy", "Dee", "Eve", "Ada", "Bob"]);

    // The room needs time to see that a hold was lost.
    scene.roster.mark_lost(&Key::new("other").unwrap(), Revision(3), scene.now);
    scene.wait(3);
    assert_eq!(scene.names(), ["Cy", "Dee", "Eve", "Ada", "Bob"]);
}

#[test]
fn a_full_roster_takes_a_new_name_only_in_place_of_an_idle_one() {
    let mut scene = Scene::with_holder();
    for number in 1..RealClient::MAX_COUNT {
        scene.request(&format!("w{number}"), "get?key=lock", 200, 2);
    }
    let replaced_id = scene.card("w1").id;
    scene.roster.set_first_index(replaced_id, Index::FIRST);
    assert!(scene.begin("Late", "get?key=lock").is_none());

    scene.wait(5);
    scene.request("Late", "get?key=lock", 200, 2);

    assert_eq!(scene.names().len(), RealClient::MAX_COUNT);
    assert_eq!(scene.names()[..2], ["Ada", "w2"]);
    assert_eq!((scene.card("Late").id, scene.card("Late").first_index), (replaced_id, None));
}

#[test]
fn the_programs_entries_start_earlier_once_the_cluster_has_been_replaced() {
    let mut scene = Scene::new();
    for name in ["Ada", "Bob"] {
        scene.request(name, "get?key=lock", 404, 0);
        scene.roster.set_first_index(scene.card(name).id, Index::new(50).unwrap());
    }

    scene.request("Ada", "renew?key=lock&revision=7", 200, 7);
    assert_eq!(scene.card("Ada").first_index, Index::new(50), "a renewal keeps an old revision");

    scene.request("Ada", "set?key=city&value=Oslo", 200, 2);
    assert_eq!(scene.card("Bob").first_index, Index::new(2));
}

#[test]
fn a_report_stays_small_whatever_the_requests_contain() {
    let mut scene = Scene::new();
    let long = "x".repeat(60_000);

    scene.begin("Ada", &format!("set?key=k&value={long}"));
    scene.begin("Bob", &format!("watch?prefix={long}"));

    assert!(postcard::to_vec(&scene.report()).unwrap().len() < 500);
}

fn name_in(path: &str, name: &str) -> Result<Option<String>, ApiResponse> {
    let parameters = [("key".into(), "k".into()), ("client".into(), name.into())];
    RealClient::name_in(&Route::parse(path, &parameters)?, &parameters)
}

#[test]
fn a_name_is_trimmed_and_a_blank_one_is_none() {
    assert_eq!(name_in("get", " Åsa 2 "), Ok(Some("Åsa 2".to_string())));
    assert_eq!(name_in("get", " "), Ok(None));
}

#[test]
fn a_health_check_has_no_name() {
    assert_eq!(name_in("health", "Ada"), Ok(None));
}

#[test]
fn a_name_that_is_too_long_or_has_a_line_break_is_rejected() {
    assert!(name_in("get", &"ü".repeat(64)).is_ok());

    for name in ["ü".repeat(65), "A\nda".to_string()] {
        let response = name_in("get", &name).unwrap_err();
        assert!(response.status() == 400 && response.into_text().contains("at most 64 characters"));
    }
}
