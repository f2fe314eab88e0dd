//! Accepts HTTP connections without exceeding the limit on open files, and closes idle ones.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::pin::pin;
use std::time::Duration;

use axum::Router;
use axum::extract::{ConnectInfo, Request};
use axum::http::header::CONNECTION;
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::malformed_requests::ExplainingStream;
use crate::open_files::OPEN_FILES;

const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

#[derive(Clone)]
pub(crate) struct HttpServer {
    pub(crate) router: Router,
    /// How long to keep a connection open while waiting for its next request.
    pub(crate) idle_timeout: Duration,
    /// Dropping this channel's sender starts a graceful shutdown.
    pub(crate) stopping: watch::Receiver<()>,
}

impl HttpServer {
    /// Accepts connections until shutdown begins, and then waits for open requests to finish.
    pub(crate) async fn serve(mut self, listener: TcpListener) {
        let mut connections = JoinSet::new();
        loop {
            let (stream, peer) = tokio::select! {
                accepted = accept(&listener) => accepted,
                _ = self.stopping.changed() => break,
            };
            connections.spawn(self.clone().serve_connection(stream, peer));

            // Remove finished tasks so that the set doesn't keep growing.
            while connections.try_join_next().is_some() {}
        }

        drop(listener);
        while connections.join_next().await.is_some() {}
    }

    /// Serves requests on one connection until it closes or the server shuts down.
    async fn serve_connection(mut self, stream: ExplainingStream, peer: SocketAddr) {
        let router = TowerToHyperService::new(self.router);
        let service = service_fn(move |mut request: Request<Incoming>| {
            // The access check needs the client's address.
            request.extensions_mut().insert(ConnectInfo(peer));
            let response = router.call(request);
            async move { response.await.map(close_if_files_are_scarce) }
        });

        let mut builder = http1::Builder::new();
        builder.timer(TokioTimer::new()).header_read_timeout(self.idle_timeout);
        let mut connection =
            pin!(builder.serve_connection(TokioIo::new(stream), service).with_upgrades());

        // Errors are ignored because they affect only this client, which has either disconnected or
        // already received a response.
        tokio::select! {
            _ = connection.as_mut() => return,
            _ = self.stopping.changed() => connection.as_mut().graceful_shutdown(),
        }
        let _ = connection.await;
    }
}

/// Turns off keep-alive when the server is running out of file descriptors, which leaves the rest
/// for WebSockets. A response that upgrades to a WebSocket is left alone.
fn close_if_files_are_scarce(mut response: Response) -> Response {
    if OPEN_FILES.are_scarce() && response.status() != StatusCode::SWITCHING_PROTOCOLS {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

/// Waits until there's a file descriptor to spare, and then accepts a connection. Retries on
/// errors.
async fn accept(listener: &TcpListener) -> (ExplainingStream, SocketAddr) {
    let permit = OPEN_FILES.acquire_permit().await;
    loop {
        match listener.accept().await.map_err(|error| error.kind()) {
            Ok((stream, peer)) => {
                // Otherwise Nagle's algorithm delays small messages by up to 40 ms.
                let _ = stream.set_nodelay(true);
                return (ExplainingStream::new(stream, permit), peer);
            }
            // The client gave up before we accepted its connection.
            Err(ErrorKind::ConnectionAborted | ErrorKind::ConnectionReset) => {}
            // Any other error most likely means that we've run out of file descriptors.
            Err(_) => {
                OPEN_FILES.warn_once();
                sleep(ACCEPT_RETRY_DELAY).await;
            }
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use axum::routing::get;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;
    use tokio::time::timeout;

    use super::*;

    const IDLE_TIMEOUT: Duration = Duration::from_millis(300);

    /// Sends a request, reads nothing during a pause, and then reads until the server closes.
    pub(crate) async fn exchange(router: Router, request: &str, pause: Duration) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut stream = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (_stop, stopping) = watch::channel(());
        tokio::spawn(HttpServer { router, idle_timeout: IDLE_TIMEOUT, stopping }.serve(listener));
        stream.write_all(request.as_bytes()).await.unwrap();
        sleep(pause).await;
        let mut answer = String::new();
        let read = timeout(Duration::from_secs(20), stream.read_to_string(&mut answer)).await;
        read.expect("the server closes the connection").unwrap();
        answer
    }

    #[tokio::test]
    async fn an_idle_connection_is_closed_but_neither_a_slow_answer_nor_a_slow_reader() {
        const BYTES: usize = 20_000_000;
        assert_eq!(exchange(Router::new(), "", Duration::ZERO).await, "");
        let slow = async || {
            sleep(2 * IDLE_TIMEOUT).await;
            "x".repeat(BYTES)
        };
        let router = Router::new().route("/", get(slow));
        let answer = exchange(router, "GET / HTTP/1.1\r\nhost: a\r\n\r\n", 5 * IDLE_TIMEOUT).await;
        assert_eq!(answer.split_once("\r\n\r\n").unwrap().1.len(), BYTES);
    }
}
