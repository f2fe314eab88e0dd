//! A restart of the hub, with and without a data folder. `crates/cli/tests/hub/crashes.rs` kills
//! real processes.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::fs;
use std::net::SocketAddr;
use std::path::Path;

use kvorum_hub_protocol::{
    Command, FromHub, FromPage, FromParticipant, OfferedRun, Person, ToParticipant,
};
use kvorum_playground::Input;
use kvorum_server::DataFolder;
use tempfile::{TempDir, tempdir};
use test_server::{HostTab, Participant, http_get};

use crate::class::class_with;
use crate::support::hub;

pub(crate) fn value(text: &str) -> (u16, String) {
    (200, format!("{{\"value\":\"{text}\"}}\n"))
}

pub(crate) fn open(folder: &TempDir) -> Option<DataFolder> {
    Some(DataFolder::open(folder.path()).unwrap())
}

/// The folder as a crash at this instant would leave it.
pub(crate) fn crashed(folder: &Path) -> TempDir {
    let copy = tempdir().unwrap();
    for name in ["run.journal", "class.json"].iter().filter(|name| folder.join(name).exists()) {
        fs::copy(folder.join(name), copy.path().join(name)).unwrap();
    }
    copy
}

/// A page that has acknowledged `city = Oslo` and `size = 3`.
async fn page_with_writes(hub: SocketAddr) -> HostTab {
    let mut page = HostTab::connect(hub).await;
    page.offer_to_host(OfferedRun::Run).await;
    for path in ["/set?key=city&value=Oslo", "/set?key=size&value=3"] {
        assert_eq!(page.get_while_hosting(hub, path).await.0, 200);
    }
    page
}

#[tokio::test]
async fn a_write_between_a_restart_and_the_return_of_the_page_is_kept_with_the_earlier_ones() {
    for brings in [OfferedRun::Run, OfferedRun::Kept] {
        let page = page_with_writes(hub().await).await;
        let restarted = hub().await;
        assert_eq!(http_get(restarted, "/set?key=city&value=Rome").await.0, 200);
        let mut page = page.reconnect(restarted).await;
        assert_eq!(page.offer_to_host(brings).await, None);
        assert_eq!(page.get_while_hosting(restarted, "/get?key=city").await, value("Rome"));
        assert_eq!(page.get_while_hosting(restarted, "/get?key=size").await, value("3"));
    }
}

#[tokio::test]
async fn a_paused_page_gets_the_write_later_and_no_request_overtakes_it() {
    let mut page = page_with_writes(hub().await).await;
    page.playground.apply(Input::Pause).unwrap();
    let restarted = hub().await;
    http_get(restarted, "/set?key=city&value=Rome").await;
    let mut page = page.reconnect(restarted).await;
    page.offer_to_host(OfferedRun::Run).await;
    let (status, why) = page.get_while_hosting(restarted, "/get?key=city").await;
    assert!(status == 503 && why.contains("paused"), "{why}");
    page.send(FromPage::Leave).await;
    let mut next = page.reconnect(restarted).await;
    next.offer_to_host(OfferedRun::Nothing).await;
    next.playground.apply(Input::Play).unwrap();
    assert_eq!(next.get_while_hosting(restarted, "/get?key=city").await, value("Rome"));
}

#[tokio::test]
async fn a_page_that_was_cut_off_gets_the_writes_that_the_hub_has_acknowledged_meanwhile() {
    let hub = hub().await;
    let mut page = page_with_writes(hub).await.reconnect(hub).await;
    // A request fails if it is forwarded before the hub notices the end of the old connection.
    while http_get(hub, "/set?key=city&value=Rome").await.0 != 200 {}
    assert!(page.offer_to_host(OfferedRun::Run).await.is_some());
    assert_eq!(page.get_while_hosting(hub, "/get?key=city").await, value("Rome"));
}

#[tokio::test]
async fn a_page_that_has_left_the_run_can_acknowledge_nothing() {
    let hub = hub().await;
    let mut page = HostTab::connect(hub).await;
    page.offer_to_host(OfferedRun::Run).await;
    let asking = tokio::spawn(http_get(hub, "/set?key=a&value=1"));
    let FromHub::Ask { ticket, .. } = page.receive().await else { panic!("no request") };
    page.send(FromPage::Leave).await;
    page.send(FromPage::Answer { ticket, status: 200, body: String::new() }).await;
    assert_eq!(asking.await.unwrap().0, 503);
}

#[tokio::test]
async fn a_class_in_a_data_folder_keeps_its_address_its_question_and_its_votes() {
    let folder = tempdir().unwrap();
    let (hub, token) = class_with(open(&folder)).await;
    http_get(hub, "/set?key=city&value=Oslo").await;
    let mut host = HostTab::host_store_class(hub, &token).await;
    host.send_class_command(Command::put("Who?", &["n1".into(), "n2".into()], false).unwrap())
        .await;
    for name in ["Anna", "Ben"] {
        let mut participant = Participant::join(hub, name).await;
        participant.receive_until(|it| it.class.question.is_some()).await;
        participant.send(FromParticipant::Answer { question: 1, choice: 1 }).await;
        let has_voted = |it: &Person| it.name == name && it.has_answered;
        host.wait_for_class_view(|view| view.people.iter().any(has_voted)).await;
    }

    let copy = crashed(folder.path());
    let (hub, _) = class_with(open(&copy)).await;
    let mut anna = Participant::join(hub, "Anna").await;
    anna.receive_until(|it| it.mirror.keys().len() == 1).await;
    anna.send(FromParticipant::Answer { question: 1, choice: 1 }).await;
    HostTab::host_store_class(hub, &token).await.send_class_command(Command::Reveal).await;
    anna.receive_until(|it| it.class.question.as_ref().is_some_and(|put| put.tally.is_some()))
        .await;
    assert_eq!(anna.class.question.unwrap().tally, Some(vec![0, 2]));
}

#[tokio::test]
async fn a_participant_from_before_the_restart_sees_no_other_cluster_than_the_hosts() {
    let (hub, token) = class_with(None).await;
    let mut anna = Participant::connect(hub).await;
    anna.send(FromParticipant::Join { id: "a".into(), name: String::new(), client: Some(4) }).await;
    assert_eq!(anna.receive().await, Ok(ToParticipant::Welcome { client: Some(4) }));
    Participant::join(hub, "Newcomer")
        .await
        .receive_until(|it| it.mirror.instant().events > 0)
        .await;
    let host = HostTab::host_class(hub, &token).await;
    assert!(matches!(anna.receive().await, Ok(ToParticipant::Shows(_))));
    assert_eq!(anna.mirror.recording(), host.playground.recording());
}
