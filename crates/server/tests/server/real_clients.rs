//! What tabs are told about the programs that name themselves with `client=`.

use std::net::SocketAddr;

use kvorum_api::{RealClient, RequestState};
use kvorum_raft::Index;
use kvorum_raft::store::Revision;
use kvorum_server_protocol::{FromPage, FromServer, LIMITS, OfferedRun, ToParticipant};
use tempfile::tempdir;
use test_server::{FollowerTab, HostTab, Participant, http_get};

use crate::class::start_class_with;
use crate::restart::open_data;
use crate::support::{assert_no_violations, start_server, start_server_with};
use crate::watches::Watcher;

async fn open_tab(server: SocketAddr) -> HostTab {
    let mut tab = HostTab::connect(server).await;
    tab.send(FromPage::Hello).await;
    tab
}

/// Waits until the tab is told something about the program `name` that meets the condition.
async fn wait_for(tab: &mut HostTab, name: &str, is_met: fn(&RealClient) -> bool) -> RealClient {
    loop {
        if let FromServer::RealClients(clients) = tab.receive().await
            && let Some(client) = clients.into_iter().find(|it| it.name == name && is_met(it))
        {
            return client;
        }
    }
}

#[tokio::test]
async fn a_late_tab_sees_who_holds_a_lock_and_who_waits_for_it() {
    let folder = tempdir().unwrap();
    for data in [None, open_data(&folder)] {
        let server = start_server_with(data).await;
        http_get(server, "/set?key=lock&value=Ada&ttl=10m&client=Ada").await;
        let watcher = Watcher::start(server, "key=lock&revision=2&client=Bob").await;

        let ada = wait_for(&mut open_tab(server).await, "Ada", |ada| !ada.holds.is_empty()).await;
        assert_eq!((ada.holds[0].revision, ada.holds[0].is_lost), (Revision(2), false));
        let mut tab = open_tab(server).await;
        wait_for(&mut tab, "Bob", |bob| bob.watching.as_deref() == Some("lock")).await;

        drop(watcher);
        let bob = wait_for(&mut tab, "Bob", |bob| bob.watching.is_none()).await;
        assert_eq!(bob.request_state, RequestState::Disconnected);
    }
}

#[tokio::test]
async fn a_hold_is_marked_as_lost_when_its_key_expires_unseen() {
    let folder = tempdir().unwrap();
    for data in [None, open_data(&folder)] {
        let server = start_server_with(data).await;
        let mut tab = open_tab(server).await;

        http_get(server, "/set?key=lock&value=Ada&ttl=1s&client=Ada").await;

        wait_for(&mut tab, "Ada", |ada| ada.holds.iter().any(|hold| hold.is_lost)).await;
        assert_eq!(http_get(server, "/get?key=lock").await.0, 404);
    }
}

#[tokio::test]
async fn each_program_has_its_own_simulated_client_and_the_run_has_no_names() {
    let folder = tempdir().unwrap();
    let server = start_server_with(open_data(&folder)).await;

    for query in ["value=1", "value=2&client=Ada", "value=3&client=Bob", "value=4&client=Ada"] {
        http_get(server, &format!("/set?key=k&{query}")).await;
    }

    let follower = FollowerTab::connect(server).await.unwrap();
    let actions = follower.playground.recording().actions.iter();
    let lines: Vec<String> = actions.map(|timed| timed.action.to_string()).collect();
    assert_eq!(lines, ["as c1 set k 1", "as c100 set k 2", "as c99 set k 3", "as c100 set k 4"]);

    let bob = wait_for(&mut open_tab(server).await, "Bob", |bob| bob.first_index.is_some()).await;
    assert_eq!((bob.id.name(), bob.first_index), (Some(99), Index::new(4)));
}

#[tokio::test]
async fn a_programs_first_index_is_known_while_a_tab_runs_the_cluster() {
    let server = start_server().await;
    let mut host = HostTab::connect(server).await;
    host.offer_to_host(OfferedRun::Run).await;
    host.get_while_hosting(server, "/set?key=k&value=1").await;

    host.get_while_hosting(server, "/set?key=k&value=2&client=Ada").await;

    let ada = wait_for(&mut open_tab(server).await, "Ada", |ada| ada.first_index.is_some()).await;
    assert_eq!(ada.first_index, Index::new(3));
}

#[tokio::test]
async fn concurrent_requests_succeed_under_one_name_and_under_too_many() {
    let folder = tempdir().unwrap();
    let server = start_server_with(open_data(&folder)).await;
    let names = (0..2 * LIMITS.real_clients).map(|number| format!("w{number}"));

    let mut requests = tokio::task::JoinSet::new();
    for name in std::iter::repeat_n("Ada".to_string(), 50).chain(names) {
        let path = format!("/set?key=k&value=v&client={name}");
        requests.spawn(async move { http_get(server, &path).await.0 });
    }

    assert!(requests.join_all().await.iter().all(|status| *status == 200));
    assert_no_violations(server).await;
}

#[tokio::test]
async fn a_request_with_an_overlong_name_is_rejected_and_changes_nothing() {
    let server = start_server().await;
    let name = "x".repeat(RealClient::MAX_NAME_CHARS + 1);

    assert_eq!(http_get(server, &format!("/set?key=k&value=v&client={name}")).await.0, 400);
    assert_eq!(http_get(server, "/get?key=k").await.0, 404);
}

#[tokio::test]
async fn a_participant_in_a_class_sees_the_programs() {
    let folder = tempdir().unwrap();
    let (server, _token) = start_class_with(open_data(&folder)).await;
    http_get(server, "/set?key=lock&value=Ada&ttl=10m&client=Ada").await;

    let mut anna = Participant::join(server, "Anna").await;

    loop {
        if let ToParticipant::RealClients(clients) = anna.receive().await.unwrap()
            && !clients[0].holds.is_empty()
        {
            assert_eq!((clients[0].name.as_str(), clients[0].id.name()), ("Ada", Some(100)));
            break;
        }
    }
}
