//! A class: its host, participants who follow and send requests, and misbehaving clients.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::net::SocketAddr;
use std::path::Path;

use expect_test::expect;
use futures_util::SinkExt;
use kvorum_playground::Input;
use kvorum_server::{Audience, ClassOptions, DataFolder, Site, Token};
use kvorum_server_protocol::{
    ClassQuestion, Command, FromPage, FromParticipant, FromServer, LIMITS, OfferedRun,
    RequestPolicy, ToParticipant, VERSION, add, read, split, write,
};
use test_server::{Client, HostTab, Participant, http_get, join_message};
use tokio::net::TcpListener;
use tokio_tungstenite::tungstenite::Message;

/// Starts a server with a class, and returns its address and the host's token.
async fn start_class() -> (SocketAddr, String) {
    start_class_with(None).await
}

pub(crate) async fn start_class_with(data: Option<DataFolder>) -> (SocketAddr, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let token = data.as_ref().and_then(DataFolder::token).unwrap_or(Token::generate().unwrap());
    let digits = token.secret().to_string();
    // The repository's `index.html` is enough of a page.
    let site = Site::of_folder(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")).unwrap();
    let addresses = vec![format!("http://{address}/")];
    tokio::spawn(kvorum_server::serve(
        listener.into(),
        Audience::Class(ClassOptions { site, token, addresses }),
        data,
    ));
    (address, digits)
}

#[tokio::test]
async fn participants_mirror_the_hosts_cluster_and_send_requests_to_it() {
    let (server, token) = start_class().await;
    let mut host = HostTab::host_class(server, &token).await;
    let mut anna = Participant::join(server, "Anna").await;
    assert_eq!(anna.receive().await, Ok(ToParticipant::Welcome { client: Some(1) }));

    // Anna sees the host's action.
    host.playground.apply(Input::Console("kill n3".to_string())).unwrap();
    host.send_update().await;
    let digest = host.playground.digest();
    anna.receive_until(|anna| anna.mirror.digest() == digest).await;

    // Her write runs in the host's tab.
    anna.send_request("set city Oslo").await;
    host.respond_to_next_request().await;
    assert_eq!(anna.wait_for_response().await, (200, r#"{"status":"success"}"#.to_string()));
    let done = host.playground.recording().actions.last().unwrap().action.to_string();
    assert_eq!(done, "as c1 set city Oslo", "the server assigns the client");

    // Both she and a latecomer see the result.
    host.send_update().await;
    let digest = host.playground.digest();
    let mut late = Participant::join(server, "Ben").await;
    for participant in [&mut anna, &mut late] {
        participant.receive_until(|it| it.mirror.digest() == digest).await;
    }
    let names = [(1, "Anna".to_string()), (2, "Ben".to_string())];
    anna.receive_until(|anna| anna.class.names == names).await;
}

#[tokio::test]
async fn the_server_runs_the_class_while_the_host_is_away() {
    let (server, token) = start_class().await;
    let mut anna = Participant::join(server, "Anna").await;
    anna.receive_until(|anna| anna.mirror.instant().events > 0).await;

    let host = HostTab::host_class(server, &token).await;
    let digest = host.playground.digest();
    anna.receive_until(|anna| anna.mirror.digest() == digest).await;

    drop(host);
    anna.send_request("set city Oslo").await;
    assert_eq!(anna.wait_for_response().await.0, 200);

    // The host's next tab gets the run, including Anna's write.
    let mut other = HostTab::connect(server).await;
    other
        .send(FromPage::Offer {
            brings: OfferedRun::Nothing,
            token: token.clone(),
            take_over: false,
        })
        .await;
    let FromServer::Host(Some(run)) = other.receive().await else { panic!("the run of the class") };
    assert!(run.text.contains("as c1 set city Oslo"), "{}", run.text);
}

/// Otherwise the running cluster would give the answer away.
#[tokio::test]
async fn the_cluster_waits_for_an_absent_host_during_a_lesson_question() {
    let (server, token) = start_class().await;
    let mut host = HostTab::host_class(server, &token).await;
    let mut anna = Participant::join(server, "Anna").await;

    let choices = ["n1", "n2"].map(ToString::to_string);
    host.send_class_command(Command::put("Who leads next?", &choices, true).unwrap()).await;
    anna.receive_until(|anna| anna.class.question.is_some() && anna.class.has_host).await;
    let played = format!("#: played {} ", host.playground.instant().events);

    drop(host);
    anna.receive_until(|anna| !anna.class.has_host).await;
    let (status, why) = anna.request_and_wait("set city Oslo").await;
    assert_eq!(status, 503, "{why}");
    expect!["the lesson is showing a question, so the cluster is waiting for the host"]
        .assert_eq(&why);

    // The returning host finds the run at the same event.
    let mut back = HostTab::connect(server).await;
    back.send(FromPage::Offer { brings: OfferedRun::Nothing, token, take_over: false }).await;
    let FromServer::Host(Some(run)) = back.receive().await else { panic!("the run of the class") };
    assert!(run.text.contains(&played), "{played}: {}", run.text);
}

#[tokio::test]
async fn a_participant_can_send_only_key_value_requests() {
    let (server, token) = start_class().await;
    let mut anna = Participant::join(server, "Anna").await;
    let done = (200, r#"{"status":"success"}"#.to_string());

    // Without a host, the server runs the cluster itself.
    assert_eq!(anna.request_and_wait("set city Oslo").await, done);
    assert_eq!(anna.request_and_wait("cas city Oslo Rome").await, done);

    // Participants get the same responses as HTTP clients.
    let conflict = (409, "not changed: the value is Rome".to_string());
    assert_eq!(anna.request_and_wait("cas city Oslo Lima").await, conflict);

    // Faults, waiting, another client's name, and a second line are all rejected.
    for (line, expected_status, reason) in [
        ("kill n1", 400, expect!["participants can only read, write, and watch keys"]),
        ("wait 1s", 400, expect!["participants can only read, write, and watch keys"]),
        (
            "as c9 set city Oslo",
            403,
            expect!["participants can't choose the client of their requests"],
        ),
    ] {
        let (status, body) = anna.request_and_wait(line).await;
        assert_eq!(status, expected_status, "{line}: {body}");
        reason.assert_eq(&body);
    }
    assert_eq!(anna.request_and_wait("set a b\nkill n1").await.0, 400);

    let mut host = HostTab::host_class(server, &token).await;
    // The server repeats Anna's write in the run that the host has brought.
    host.respond_to_next_request().await;
    assert_eq!(host.playground.keys(), ["city"]);

    anna.send_request("delete city").await;
    host.respond_to_next_request().await;
    assert_eq!(anna.wait_for_response().await, done);
    let done = host.playground.recording().actions.last().unwrap().action.to_string();
    assert_eq!(done, "as c1 delete city");
}

#[tokio::test]
async fn a_question_is_counted_and_revealed() {
    let (server, token) = start_class().await;
    let mut host = HostTab::host_class(server, &token).await;
    let mut anna = Participant::join(server, "Anna").await;
    let mut ben = Participant::join(server, "Ben").await;
    host.wait_for_class_view(|view| view.people.len() == 2).await;

    let choices = ["n1", "n2"].map(ToString::to_string);
    host.send_class_command(Command::put("Who leads?", &choices, false).unwrap()).await;
    for (participant, choice) in [(&mut anna, 0), (&mut ben, 1)] {
        participant.receive_until(|it| it.class.question.is_some()).await;
        participant.send(FromParticipant::Answer { question: 1, choice }).await;
    }
    let view = host.wait_for_class_view(|view| view.counts() == (2, 2)).await;
    assert_eq!(view.class.question.unwrap().tally, None, "the tally is hidden even from the host");

    host.send_class_command(Command::Reveal).await;
    host.send_class_command(Command::Right { choice: 1, because: None }).await;
    let is_shown = |question: &ClassQuestion| {
        (question.tally.as_deref(), question.right) == (Some(&[1, 1]), Some(1))
    };
    anna.receive_until(|anna| anna.class.question.as_ref().is_some_and(is_shown)).await;
}

#[tokio::test]
async fn only_the_token_holder_can_host_restrict_or_end_a_class() {
    let (server, token) = start_class().await;

    // With a wrong token, a page can't host, take over, or end the class.
    let mut stranger = HostTab::connect(server).await;
    stranger
        .send(FromPage::Offer { brings: OfferedRun::Run, token: "0".repeat(32), take_over: false })
        .await;
    assert_eq!(stranger.receive().await, FromServer::Hosted);
    stranger
        .send(FromPage::Offer { brings: OfferedRun::Run, token: "0".repeat(32), take_over: true })
        .await;
    assert_eq!(stranger.receive().await, FromServer::Hosted);
    stranger.send_class_command(Command::End).await;

    // The real host can switch requests off...
    let mut host = HostTab::host_class(server, &token).await;
    let mut anna = Participant::join(server, "Anna").await;
    host.send_class_command(Command::MayAsk(RequestPolicy::Never)).await;
    anna.receive_until(|anna| anna.class.request_policy == RequestPolicy::Never).await;
    anna.send_request("set city Oslo").await;
    let (status, reason) = anna.wait_for_response().await;
    assert_eq!(status, 403, "{reason}");
    expect!["the host has switched requests off"].assert_eq(&reason);

    // ...and end the class.
    host.send_class_command(Command::End).await;
    let ended = loop {
        match anna.receive().await {
            Ok(ToParticipant::Ended) => break true,
            Ok(_) => {}
            Err(_) => break false,
        }
    };
    assert!(ended, "Anna is notified before the connection closes");
}

#[tokio::test]
async fn a_misbehaving_participant_is_disconnected_without_affecting_the_class() {
    let (server, token) = start_class().await;
    let mut host = HostTab::host_class(server, &token).await;
    let mut anna = Participant::join(server, "Anna").await;

    // Answering before joining, using a newer version, and sending a malformed message. The first
    // two bytes of a message are its version.
    let answer = write(&FromParticipant::Answer { question: 1, choice: 0 });
    let mut later = answer.clone();
    later[..2].copy_from_slice(&(VERSION + 1).to_le_bytes());
    for (messages, reason) in [
        (vec![answer.clone()], expect!["this tab hasn't joined the class"]),
        (
            vec![later],
            expect![
                "the app and the server have different versions (10, 9); reload the page or restart the server"
            ],
        ),
        (vec![[&answer[..2], &[200, 200]].concat()], expect!["the message is damaged"]),
    ] {
        let mut other = Participant::connect(server).await;
        for message in messages {
            other.socket.send(Message::Binary(message.into())).await.unwrap();
        }
        let end = other.receive().await.unwrap_err();
        reason.assert_eq(&end);
    }

    // Sending too many messages. The connection may be reset before the reason arrives.
    let mut flood = Participant::join(server, "Flood").await;
    for _ in 0..=2 * LIMITS.participant_messages {
        // The connection may have ended already.
        let _ = flood.socket.send(Message::Binary(answer.clone().into())).await;
    }
    let end = loop {
        if let Err(end) = flood.receive().await {
            break end;
        }
    };
    assert!(end.is_empty() || end.contains("messages in a second"), "{end}");

    // Sending a message of 1 MiB.
    let mut large = Participant::connect(server).await;
    let _ = large.socket.send(Message::Binary(vec![0; 1 << 20].into())).await;
    assert!(large.receive().await.is_err());

    // Anna still follows the host.
    host.playground.apply(Input::Console("kill n3".to_string())).unwrap();
    host.send_update().await;
    let digest = host.playground.digest();
    anna.receive_until(|anna| anna.mirror.digest() == digest).await;
}

/// Polls like a page whose network blocks WebSockets.
async fn poll(server: SocketAddr, messages: &[FromParticipant]) -> (u16, Vec<ToParticipant>) {
    let mut framed = Vec::new();
    messages.iter().for_each(|message| add(&mut framed, &write(message)));
    let answer =
        Client::new(server).fetch_async("POST /hub/class/poll?id=7", &framed).await.unwrap();
    let (status, body) = (answer.status, answer.body);
    let messages = if status == 200 { split(&body).unwrap() } else { Vec::new() };
    let read = |message| read(message, LIMITS.host_message_bytes).unwrap();
    let received = messages.into_iter().map(read).collect();
    (status, received)
}

#[tokio::test]
async fn a_participant_can_join_by_polling() {
    let (server, _) = start_class().await;
    let (_, mut received) = poll(server, &[join_message("Anna", "Anna")]).await;
    while received.len() < 3 {
        received.extend(poll(server, &[]).await.1);
    }

    assert_eq!(received[0], ToParticipant::Welcome { client: Some(1) });
    assert!(
        received
            .iter()
            .any(|message| matches!(message, ToParticipant::Shows(news) if news.run.is_some()))
    );

    // Joining again is accepted as a change of name, even with a different ID.
    let (status, _) = poll(server, &[join_message(&"x".repeat(100), "")]).await;
    assert_eq!(status, 200);
}

#[tokio::test]
async fn a_class_server_serves_the_app_in_class_mode_and_the_store_api() {
    let (server, _) = start_class().await;
    let (status, page) = http_get(server, "/").await;
    assert!(status == 200 && page.contains(r#"name="kvorum-hub" content="class""#));

    assert_eq!(http_get(server, "/assets/icons/favicon.svg").await.0, 200);
    assert_eq!(http_get(server, "/nothing.html").await.0, 404);
    assert_eq!(http_get(server, "/set?key=a&value=1").await.0, 200, "a local HTTP client");
}

#[tokio::test]
async fn a_participant_who_is_waiting_for_a_client_gets_one_when_another_leaves() {
    let (server, _) = start_class().await;
    let mut seated = Vec::new();
    for number in 1..=100 {
        let mut participant = Participant::join(server, &format!("Student {number}")).await;
        assert_eq!(
            participant.receive().await,
            Ok(ToParticipant::Welcome { client: Some(number) })
        );
        seated.push(participant);
    }

    // All 100 clients are taken, so a latecomer can only watch.
    let mut late = Participant::join(server, "Late").await;
    assert_eq!(late.receive().await, Ok(ToParticipant::Welcome { client: None }));
    assert_eq!(late.request_and_wait("set city Oslo").await.0, 403);

    // The student with client 7 leaves.
    drop(seated.remove(6));
    let welcome = async {
        while late.receive().await.unwrap() != (ToParticipant::Welcome { client: Some(7) }) {}
    };
    tokio::time::timeout(test_server::RESPONSE_TIMEOUT, welcome).await.unwrap();
    assert_eq!(late.request_and_wait("set city Oslo").await.0, 200);
}
