//! Lifetimes in real time, in a temporary store and in a class.
#![expect(clippy::disallowed_methods, reason = "these lifetimes are in real time")]

use std::time::{Duration, Instant};

use kvorum_api::{ApiResponse, Route};
use kvorum_playground::Input;
use kvorum_server_protocol::{FromPage, FromServer, OfferedRun};
use serde_json::json;
use tempfile::tempdir;
use test_server::{HostTab, Participant, http_get};

use crate::class::start_class_with;
use crate::restart::open_data;
use crate::support::{assert_no_violations, get_json, start_server};

const UNTIL_LOCK_IS_GONE: &str = "/watch?key=lock&revision=2&wait=50s";

#[tokio::test]
async fn a_key_expires_in_a_temporary_store_without_a_tab() {
    let server = start_server().await;

    let started = Instant::now();
    assert_eq!(http_get(server, "/set?key=lock&value=Ada&ttl=300ms").await.0, 200);

    assert_eq!(get_json(server, UNTIL_LOCK_IS_GONE).await["value"], json!(null));
    assert!(started.elapsed() >= Duration::from_millis(300));
    assert_no_violations(server).await;
}

#[tokio::test]
async fn a_key_expires_in_the_hosts_tab_once_that_is_no_longer_paused() {
    let server = start_server().await;
    let mut page = HostTab::connect(server).await;
    page.offer_to_host(OfferedRun::Run).await;

    // The tab rejects the first expiry, because the server doesn't know yet that it's paused.
    page.playground.apply(Input::Console("set lock Ada ttl 1ms real".into())).unwrap();
    page.playground.finish_run();
    page.send_update().await;
    page.playground.apply(Input::Pause).unwrap();
    page.respond_to_next_request().await;
    assert_eq!(page.playground.keys(), ["lock"]);

    page.playground.apply(Input::Play).unwrap();
    let (_, body) = page.get_while_hosting(server, UNTIL_LOCK_IS_GONE).await;

    assert_eq!(body, "{\"key\":\"lock\",\"value\":null,\"revision\":0}\n");
    let last_action = &page.playground.recording().actions.last().unwrap().action;
    assert_eq!(last_action.to_string(), "expire lock since 2");
}

#[tokio::test]
async fn an_expiry_waits_for_a_renewal_that_the_hosts_tab_is_still_working_on() {
    let server = start_server().await;
    let mut page = HostTab::connect(server).await;
    page.offer_to_host(OfferedRun::Run).await;
    tokio::spawn(http_get(server, "/renew?key=lock&revision=2"));
    let FromServer::Request { ticket, .. } = page.receive().await else { panic!("no renewal") };

    // The key's time is up at once, but the next request that the tab gets isn't an expiry.
    page.playground.apply(Input::Console("set lock Ada ttl 1ms real".into())).unwrap();
    page.playground.finish_run();
    page.send_update().await;
    tokio::time::sleep(Duration::from_millis(500)).await;
    tokio::spawn(http_get(server, "/cluster"));
    let FromServer::Request { request, .. } = page.receive().await else { panic!("no request") };
    assert_eq!(request.route, Route::Cluster);

    // The key does expire once the renewal has failed.
    page.send(FromPage::Answer { ticket, response: ApiResponse::error(503, String::new()) }).await;
    let (_, body) = page.get_while_hosting(server, UNTIL_LOCK_IS_GONE).await;
    assert_eq!(body, "{\"key\":\"lock\",\"value\":null,\"revision\":0}\n");
}

#[tokio::test]
async fn a_participants_lifetime_in_a_store_is_real_and_the_class_sees_it_end() {
    let folder = tempdir().unwrap();
    let (server, _) = start_class_with(open_data(&folder)).await;
    let mut anna = Participant::join(server, "Anna").await;

    assert_eq!(anna.request_and_wait("set lock Anna ttl 100ms if revision 0").await.0, 200);

    let lines = |anna: &Participant| -> Vec<String> {
        anna.mirror.recording().actions.iter().map(|timed| timed.action.to_string()).collect()
    };
    anna.receive_until(|anna| lines(anna).len() == 2).await;
    let expected = ["as c1 set lock Anna ttl 100ms real if revision 0", "expire lock since 2"];
    assert_eq!(lines(&anna), expected);
}

#[tokio::test]
async fn a_participant_can_watch_a_key_but_not_expire_it() {
    let (server, token) = start_class_with(None).await;
    let mut host = HostTab::host_class(server, &token).await;
    let mut anna = Participant::join(server, "Anna").await;

    assert_eq!(anna.request_and_wait("expire lock since 2").await.0, 400);

    let ((status, _), ()) =
        tokio::join!(anna.request_and_wait("watch lock"), host.respond_to_next_request());
    assert_eq!(status, 200);
    assert_eq!(host.playground.recording().actions[0].action.to_string(), "as c1 watch lock");
}
