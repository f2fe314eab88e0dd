//! A restart of the server, with and without a data folder. `crates/cli/tests/server/crashes.rs` kills
//! real processes.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::fs;
use std::net::SocketAddr;
use std::path::Path;

use expect_test::expect;
use kvorum_api::ApiResponse;
use kvorum_playground::Input;
use kvorum_server::DataFolder;
use kvorum_server_protocol::{
    Command, FromPage, FromParticipant, FromServer, OfferedRun, Person, ToParticipant,
};
use tempfile::{TempDir, tempdir};
use test_server::{HostTab, Participant, http_get};

use crate::class::start_class_with;
use crate::support::start_server;

pub(crate) fn value_response(text: &str) -> (u16, String) {
    (200, format!("{{\"value\":\"{text}\"}}\n"))
}

pub(crate) fn open_data(folder: &TempDir) -> Option<DataFolder> {
    Some(DataFolder::open(folder.path()).unwrap())
}

/// The folder as a crash at this instant would leave it.
pub(crate) fn copy_as_if_crashed(folder: &Path) -> TempDir {
    let copy = tempdir().unwrap();
    for name in ["run.journal", "class.json"].iter().filter(|name| folder.join(name).exists()) {
        fs::copy(folder.join(name), copy.path().join(name)).unwrap();
    }
    copy
}

/// A page that has acknowledged `city = Oslo` and `size = 3`.
async fn page_with_writes(server: SocketAddr) -> HostTab {
    let mut page = HostTab::connect(server).await;
    page.offer_to_host(OfferedRun::Run).await;
    for path in ["/set?key=city&value=Oslo", "/set?key=size&value=3"] {
        assert_eq!(page.get_while_hosting(server, path).await.0, 200);
    }
    page
}

#[tokio::test]
async fn a_write_made_before_the_page_reconnects_is_merged_into_its_run() {
    for brings in [OfferedRun::Run, OfferedRun::Kept] {
        let page = page_with_writes(start_server().await).await;

        // A new server stands in for a restart without a data folder.
        let restarted = start_server().await;
        assert_eq!(http_get(restarted, "/set?key=city&value=Rome").await.0, 200);

        let mut page = page.reconnect(restarted).await;
        assert_eq!(page.offer_to_host(brings).await, None);
        assert_eq!(
            page.get_while_hosting(restarted, "/get?key=city").await,
            value_response("Rome")
        );
        assert_eq!(page.get_while_hosting(restarted, "/get?key=size").await, value_response("3"));
    }
}

#[tokio::test]
async fn writes_that_are_too_many_to_merge_are_kept_and_the_page_is_told() {
    let page = page_with_writes(start_server().await).await;
    let restarted = start_server().await;
    for number in 0..=100 {
        assert_eq!(http_get(restarted, &format!("/set?key=k{number}&value=1")).await.0, 200);
    }

    let mut page = page.reconnect(restarted).await;
    assert!(page.offer_to_host(OfferedRun::Kept).await.is_some());

    let FromServer::Warning(warning) = page.receive().await else { panic!("no warning") };
    assert!(warning.contains("more than 100 keys"), "{warning}");
    assert_eq!(page.get_while_hosting(restarted, "/get?key=k0").await, value_response("1"));
}

#[tokio::test]
async fn reads_wait_for_a_write_that_a_paused_page_has_not_applied() {
    let mut page = page_with_writes(start_server().await).await;
    page.playground.apply(Input::Pause).unwrap();

    let restarted = start_server().await;
    http_get(restarted, "/set?key=city&value=Rome").await;

    // The paused page can't apply the write, so the read fails instead of returning Oslo.
    let mut page = page.reconnect(restarted).await;
    page.offer_to_host(OfferedRun::Run).await;
    let (status, why) = page.get_while_hosting(restarted, "/get?key=city").await;
    assert_eq!(status, 503, "{why}");
    expect![[r#"
        the cluster is paused; click Play in the app and try again
    "#]]
    .assert_eq(&why);

    // The write is still applied once the run resumes.
    page.send(FromPage::Leave).await;
    let mut next = page.reconnect(restarted).await;
    next.offer_to_host(OfferedRun::Nothing).await;
    next.playground.apply(Input::Play).unwrap();
    assert_eq!(next.get_while_hosting(restarted, "/get?key=city").await, value_response("Rome"));
}

#[tokio::test]
async fn a_reconnecting_page_gets_the_writes_acknowledged_while_it_was_away() {
    let server = start_server().await;
    let mut page = page_with_writes(server).await.reconnect(server).await;
    // A request fails if it is forwarded before the server notices the end of the old connection.
    while http_get(server, "/set?key=city&value=Rome").await.0 != 200 {}

    assert!(page.offer_to_host(OfferedRun::Run).await.is_some());
    assert_eq!(page.get_while_hosting(server, "/get?key=city").await, value_response("Rome"));
}

#[tokio::test]
async fn a_response_from_a_page_that_has_left_is_ignored() {
    let server = start_server().await;
    let mut page = HostTab::connect(server).await;
    page.offer_to_host(OfferedRun::Run).await;

    let pending_request = tokio::spawn(http_get(server, "/set?key=a&value=1"));
    let FromServer::Request { ticket, .. } = page.receive().await else { panic!("no request") };

    page.send(FromPage::Leave).await;
    page.send(FromPage::Answer { ticket, response: ApiResponse::success() }).await;
    assert_eq!(pending_request.await.unwrap().0, 503);
}

#[tokio::test]
async fn a_class_keeps_its_token_keys_question_and_votes_after_a_crash() {
    let folder = tempdir().unwrap();
    let (server, token) = start_class_with(open_data(&folder)).await;
    http_get(server, "/set?key=city&value=Oslo").await;
    let mut host = HostTab::host_store_class(server, &token).await;

    host.send_class_command(Command::put("Who?", &["n1".into(), "n2".into()], false).unwrap())
        .await;
    for name in ["Anna", "Ben"] {
        let mut participant = Participant::join(server, name).await;
        participant.receive_until(|it| it.class.question.is_some()).await;
        participant.send(FromParticipant::Answer { question: 1, choice: 1 }).await;
        let has_voted = |it: &Person| it.name == name && it.has_answered;
        host.wait_for_class_view(|view| view.people.iter().any(has_voted)).await;
    }

    // After the crash, Anna votes again. She's counted once, and Ben's vote is still there.
    let copy = copy_as_if_crashed(folder.path());
    let (server, _) = start_class_with(open_data(&copy)).await;
    let mut anna = Participant::join(server, "Anna").await;
    anna.receive_until(|it| it.mirror.keys().len() == 1).await;
    anna.send(FromParticipant::Answer { question: 1, choice: 1 }).await;
    HostTab::host_store_class(server, &token).await.send_class_command(Command::Reveal).await;
    anna.receive_until(|it| it.class.question.as_ref().is_some_and(|put| put.tally.is_some()))
        .await;
    assert_eq!(anna.class.question.unwrap().tally, Some(vec![0, 2]));
}

#[tokio::test]
async fn a_returning_participant_sees_no_cluster_until_the_host_is_back() {
    let (server, token) = start_class_with(None).await;

    // Asking for a particular client shows that Anna was here before a restart.
    let mut anna = Participant::connect(server).await;
    anna.send(FromParticipant::Join { id: "a".into(), name: String::new(), client: Some(4) }).await;
    assert_eq!(anna.receive().await, Ok(ToParticipant::Welcome { client: Some(4) }));

    // A newcomer sees the server's own cluster...
    Participant::join(server, "Newcomer")
        .await
        .receive_until(|it| it.mirror.instant().events > 0)
        .await;

    // ...but the first one that Anna sees is the host's.
    let host = HostTab::host_class(server, &token).await;
    assert!(matches!(anna.receive().await, Ok(ToParticipant::Shows(_))));
    assert_eq!(anna.mirror.recording(), host.playground.recording());
}
