//! Every route limits what a client can make the server hold in memory.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::net::SocketAddr;

use expect_test::expect;
use futures_util::{SinkExt, StreamExt};
use kvorum_server_protocol::{FromPage, LIMITS, OfferedRun, add, write};
use test_server::{Client, HostTab, RESPONSE_TIMEOUT, http_request};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message;

use crate::class::start_class_with;
use crate::support::{start_server, transcript};

/// Larger than the operating system's socket buffers, so the server has to read it.
const LARGE_BODY_BYTES: usize = 12_000_000;

async fn status_of(server: SocketAddr, request: &str, body: &[u8]) -> u16 {
    Client::new(server).fetch_async(request, body).await.unwrap().status
}

#[tokio::test]
async fn a_body_that_is_too_long_is_rejected_before_it_is_sent() {
    let (server, _) = start_class_with(None).await;
    for path in ["/set", "/health", "/repair", "/hub/class/poll?id=1", "/hub/page/poll?id=2"] {
        let mut stream = BufReader::new(TcpStream::connect(server).await.unwrap());
        let headers = "host: localhost\r\nexpect: 100-continue\r\ncontent-length: 1000000";
        let head = format!("POST {path} HTTP/1.1\r\n{headers}\r\n\r\n");
        stream.write_all(head.as_bytes()).await.unwrap();

        let mut status_line = String::new();
        stream.read_line(&mut status_line).await.unwrap();
        assert!(status_line.starts_with("HTTP/1.1 413 "), "{path}: {status_line}");
    }
}

/// Like Python's `urllib`, this client reads nothing until it has sent its whole request.
#[tokio::test]
async fn a_client_that_sends_a_large_body_anyway_still_gets_the_response() {
    let (server, _) = start_class_with(None).await;
    let body = vec![b'x'; LARGE_BODY_BYTES];
    for (request, status) in [
        ("POST /set", 413),
        ("POST /hub/class/poll?id=1", 413),
        ("PUT /set", 405),
        ("GET /nothing", 404),
    ] {
        assert_eq!(status_of(server, request, &body).await, status, "{request}");
    }
}

/// Every four zero bytes are an empty message, which serves as a keepalive.
#[tokio::test]
async fn a_poll_full_of_keepalives_is_rejected() {
    let (server, _) = start_class_with(None).await;
    for request in ["POST /hub/class/poll?id=1", "POST /hub/page/poll?id=2"] {
        assert_eq!(status_of(server, request, &[0; 8]).await, 200, "{request}");
        assert_eq!(status_of(server, request, &[0; 400_000]).await, 413, "{request}");
    }
}

#[tokio::test]
async fn a_request_with_too_many_parameters_is_rejected() {
    let (status, body) =
        http_request(start_server().await, "POST /keys", &"a=&".repeat(100_000)).await;

    assert_eq!(status, 400, "{body}");
    expect![[r#"
        the request has more than 1000 parameters
    "#]]
    .assert_eq(&body);
}

fn offer(token: &str) -> Vec<u8> {
    write(&FromPage::Offer { brings: OfferedRun::Run, token: token.to_string(), take_over: false })
}

/// A valid message that's far too large for a participant.
fn large_message() -> Vec<u8> {
    write(&FromPage::Look(vec![0; 3 * LIMITS.request_bytes]))
}

#[tokio::test]
async fn in_a_class_only_the_host_may_poll_with_large_messages() {
    let (server, token) = start_class_with(None).await;
    for (token, status) in [("wrong", 413), (token.as_str(), 200)] {
        let request = format!("POST /hub/page/poll?id={token}");
        let mut client = Client::new(server);

        // Offer to host, and poll until the server has replied.
        let mut body = Vec::new();
        add(&mut body, &offer(token));
        while client.fetch_async(&request, &body).await.unwrap().body.is_empty() {
            body.clear();
        }

        let mut body = Vec::new();
        add(&mut body, &large_message());
        assert_eq!(status_of(server, &request, &body).await, status);
    }
}

#[tokio::test]
async fn in_a_class_only_the_host_may_send_large_websocket_messages() {
    let (server, token) = start_class_with(None).await;

    // The server replies to this offer only if it has read the large message before it.
    let mut guest = HostTab::connect(server).await;
    for message in [large_message(), offer("wrong")] {
        let _ = guest.socket.send(Message::Binary(message.into())).await;
    }
    while let Some(Ok(message)) = timeout(RESPONSE_TIMEOUT, guest.socket.next()).await.unwrap() {
        assert!(!message.is_binary());
    }

    let mut host = HostTab::host_class(server, &token).await;
    host.socket.send(Message::Binary(large_message().into())).await.unwrap();
    assert_eq!(host.get_while_hosting(server, "/set?key=a&value=1").await.0, 200);
    assert!(host.playground.keys().contains(&"a".to_string()));
}

#[tokio::test]
async fn a_repeated_parameter_of_a_listing_is_rejected() {
    let server = start_server().await;

    let requests = [
        "GET /keys?limit=1&limit=2",
        "GET /keys?offset=1&offset=2",
        "GET /keys?prefix=1&prefix=2",
        "GET /keys?after=1&after=2",
    ];
    expect![[r#"
        GET /keys?limit=1&limit=2 -> 400 the parameter `limit` was given more than once
        GET /keys?offset=1&offset=2 -> 400 the parameter `offset` was given more than once
        GET /keys?prefix=1&prefix=2 -> 400 the parameter `prefix` was given more than once
        GET /keys?after=1&after=2 -> 400 the parameter `after` was given more than once
    "#]]
    .assert_eq(&transcript(server, &requests).await);
}
