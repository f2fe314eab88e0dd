//! Between the members: each request of one to another comes here, and is passed on with what it carries.
//!
//! Bytes are passed on as they came. The one exception is the append after one that was dropped, which is sent whole, since
//! its reader could not count along (see [`frames`](super::frames)). A link that is cut lets no message through: its
//! connections end, as they do where a network fails.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, BodyDataStream, Bytes, to_bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use futures_util::{StreamExt, stream};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use kvorum_trace::trace::Fate;
use tokio::net::TcpListener;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::time::{Instant, sleep_until};

use super::frames::{Frame, Frames, Stream, single};
use super::members::Addresses;
use crate::live::network::{Link, Network, Verdict};

/// The client that passes requests on.
pub(super) type Http = Client<HttpConnector, Body>;

pub(super) fn http() -> Http {
    let mut connector = HttpConnector::new();
    connector.set_nodelay(true);
    Client::builder(TokioExecutor::new()).build(connector)
}

/// How many frames may wait on their way in one stream: then its sender waits, as for a slow network.
const QUEUE: usize = 512;

/// How soon a receiver is tried again that takes nothing.
const AGAIN: Duration = Duration::from_millis(20);

/// The longest single message, in bytes; longer ones have a way of their own.
const MOST: usize = 64 * 1024 * 1024;

/// In front of one member.
#[derive(Clone)]
pub(super) struct Gate {
    /// The member that is asked here.
    pub(super) node: u32,
    pub(super) network: Arc<Network>,
    pub(super) addresses: Arc<Addresses>,
    pub(super) http: Http,
}

/// Serves for ever.
pub(super) async fn serve(listener: TcpListener, gate: Gate) {
    let router = Router::new().fallback(pass).with_state(gate);
    // It ends with the hub alone.
    let _ = axum::serve(listener, router).await;
}

async fn pass(State(gate): State<Gate>, request: Request) -> Response {
    let Some(caller) = gate.caller(request.headers()) else { return gate.forward(request).await };
    let (in_, out) = ((caller, gate.node), (gate.node, caller));
    let path = request.uri().path();
    if path.starts_with("/raft/stream/") {
        let stream = if path.contains("/msgapp/") { Stream::Append } else { Stream::Message };
        return gate.stream(request, out, stream).await;
    }
    match path {
        "/raft" => gate.single(request, in_).await,
        "/raft/snapshot" => gate.snapshot(request, in_).await,
        _ if gate.network.is_cut(in_) || gate.network.is_cut(out) => cut(),
        _ => gate.forward(request).await,
    }
}

fn cut() -> Response {
    (StatusCode::BAD_GATEWAY, "the link is cut\n").into_response()
}

impl Gate {
    /// The member that asks, by the address that it says it has.
    fn caller(&self, headers: &HeaderMap) -> Option<u32> {
        let urls = headers.get("x-peerurls")?.to_str().ok()?;
        let port =
            urls.split(',').next()?.rsplit_once(':')?.1.trim_end_matches('/').parse().ok()?;
        self.addresses.at_gate(port)
    }

    /// Passes a request on, and its answer back.
    async fn forward(&self, mut request: Request) -> Response {
        let Some(port) = self.addresses.peer_port(self.node) else { return cut() };
        let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
        let Ok(uri) = format!("http://127.0.0.1:{port}{path}").parse::<Uri>() else { return cut() };
        *request.uri_mut() = uri;
        request.headers_mut().remove(header::HOST);
        match self.http.request(request).await {
            Ok(response) => response.map(Body::new),
            Err(_) => (StatusCode::BAD_GATEWAY, "the member does not answer\n").into_response(),
        }
    }

    /// One message in a request of its own.
    async fn single(&self, request: Request, link: Link) -> Response {
        let (parts, body) = request.into_parts();
        let Ok(body) = to_bytes(body, MOST).await else { return cut() };
        let Some(message) = single(&body) else {
            self.network.undecoded(link);
            return self.forward(Request::from_parts(parts, body.into())).await;
        };
        if self.network.is_cut(link) {
            return cut();
        }
        let id = self.network.send(link, message);
        match self.arrives(id, link).await {
            Fate::Arrived => {
                self.network.ends(id, Fate::Arrived);
                self.forward(Request::from_parts(parts, body.into())).await
            }
            fate => {
                self.network.ends(id, fate);
                // A network that loses a message tells nobody.
                if fate == Fate::Dropped { StatusCode::NO_CONTENT.into_response() } else { cut() }
            }
        }
    }

    /// A snapshot: its message, and then the whole store.
    async fn snapshot(&self, request: Request, link: Link) -> Response {
        let (parts, body) = request.into_parts();
        let (mut body, mut frames) = (body.into_data_stream(), Frames::new(Stream::Message));
        let first = loop {
            match body.next().await {
                Some(Ok(bytes)) => frames.add(&bytes),
                Some(Err(_)) | None => return cut(),
            }
            if let Some(frame) = frames.next() {
                break frame;
            }
        };
        let Some(message) = first.message().filter(|_| !self.network.is_cut(link)) else {
            return cut();
        };
        let id = self.network.send(link, message);
        let fate = self.arrives(id, link).await;
        if fate != Fate::Arrived {
            self.network.ends(id, fate);
            return cut();
        }
        let rest = frames.rest();
        let head = stream::iter([Ok(first.bytes), Ok(rest)]);
        let response =
            self.forward(Request::from_parts(parts, Body::from_stream(head.chain(body)))).await;
        let fate = if response.status().is_success() { Fate::Arrived } else { Fate::Unreachable };
        self.network.ends(id, fate);
        response
    }

    /// Waits until a message is there, or will never be.
    async fn arrives(&self, id: u64, link: Link) -> Fate {
        let mut changes = self.network.changes();
        loop {
            let due = match self.network.verdict(id) {
                _ if self.network.is_cut(link) => return Fate::Cut,
                Verdict::Goes => return Fate::Arrived,
                Verdict::Dropped => return Fate::Dropped,
                Verdict::Waits(due) => due,
            };
            tokio::select! {
                () = sleep_until(due) => {}
                _ = changes.changed() => {}
            }
        }
    }

    /// A long answer that is a stream of messages, from the member that is asked to the one that asks.
    async fn stream(&self, request: Request, link: Link, stream: Stream) -> Response {
        if self.network.is_cut(link) {
            return cut();
        }
        let ids = ids(&request);
        let response = self.forward(request).await;
        if !response.status().is_success() {
            return response;
        }
        let (parts, body) = response.into_parts();
        let (to, from) = channel(QUEUE);
        let carrier = Carrier {
            network: Arc::clone(&self.network),
            link,
            ids,
            frames: Frames::new(stream),
            waiting: VecDeque::new(),
            to,
            has_gap: false,
        };
        tokio::spawn(carrier.carry(body.into_data_stream()));
        Response::from_parts(parts, Body::from_stream(stream_of(from)))
    }
}

/// The ids of the member that is asked and of the one that asks, as they stand in the request of a stream.
fn ids(request: &Request) -> (u64, u64) {
    let header = |name: &str| {
        let text = request.headers().get(name)?.to_str().ok()?;
        u64::from_str_radix(text, 16).ok()
    };
    (header("x-raft-to").unwrap_or_default(), header("x-server-from").unwrap_or_default())
}

fn stream_of(
    from: Receiver<Result<Bytes, Infallible>>,
) -> impl futures_util::Stream<Item = Result<Bytes, Infallible>> {
    stream::unfold(from, |mut from| async { Some((from.recv().await?, from)) })
}

/// Carries the frames of one stream.
struct Carrier {
    network: Arc<Network>,
    link: Link,
    /// The ids of the sender and of the receiver.
    ids: (u64, u64),
    frames: Frames,
    /// What is on its way, each with its number if it is a message.
    waiting: VecDeque<(Option<u64>, Frame)>,
    to: Sender<Result<Bytes, Infallible>>,
    /// Whether the frame before the next one was dropped.
    has_gap: bool,
}

impl Carrier {
    async fn carry(mut self, mut body: BodyDataStream) {
        let mut changes = self.network.changes();
        let mut is_open = true;
        loop {
            if self.network.is_cut(self.link) || self.to.is_closed() {
                return self.breaks_off();
            }
            let due = self.pass_on();
            if !is_open && self.waiting.is_empty() {
                return self.breaks_off();
            }
            tokio::select! {
                bytes = body.next(), if is_open && self.waiting.len() < QUEUE => match bytes {
                    Some(Ok(bytes)) => self.take(&bytes),
                    Some(Err(_)) | None => is_open = false,
                },
                () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {}
                _ = changes.changed() => {}
                () = self.to.closed() => {}
            }
        }
    }

    fn take(&mut self, bytes: &[u8]) {
        self.frames.add(bytes);
        while let Some(frame) = self.frames.next() {
            if frame.is_undecoded() {
                self.network.undecoded(self.link);
            }
            if frame.is_alive() && self.to.try_send(Ok(frame.bytes.clone())).is_ok() {
                // The connection lives on while a message is held on it.
                continue;
            }
            let id = frame.message().map(|message| self.network.send(self.link, message));
            self.waiting.push_back((id, frame));
        }
    }

    /// Passes on what is due, in its order. Returns when to look again.
    fn pass_on(&mut self) -> Option<Instant> {
        while let Some((id, frame)) = self.waiting.front() {
            let verdict = id.map_or(Verdict::Goes, |id| self.network.verdict(id));
            match verdict {
                Verdict::Waits(due) => return Some(due),
                Verdict::Dropped => self.has_gap = true,
                Verdict::Goes => {
                    let has_gap = self.has_gap && id.is_some();
                    let bytes = if has_gap {
                        frame.whole(self.ids.0, self.ids.1)
                    } else {
                        frame.bytes.clone()
                    };
                    match self.to.try_reserve() {
                        Ok(place) => {
                            // It is written down before anybody can answer it.
                            id.iter().for_each(|id| self.network.ends(*id, Fate::Arrived));
                            place.send(Ok(bytes));
                            self.has_gap &= !has_gap;
                        }
                        Err(TrySendError::Full(())) => return Some(Instant::now() + AGAIN),
                        Err(TrySendError::Closed(())) => return None,
                    }
                }
            }
            if let Some((Some(id), _)) = self.waiting.pop_front()
                && verdict == Verdict::Dropped
            {
                self.network.ends(id, Fate::Dropped);
            }
        }
        None
    }

    /// The connection ends, and what was on its way with it. What was let through before still arrives.
    fn breaks_off(self) {
        for id in self.waiting.iter().filter_map(|(id, _)| *id) {
            self.network.ends(id, Fate::Cut);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use axum::routing::get;
    use kvorum_trace::trace::About;

    use super::*;
    use crate::live::Journal;

    async fn listener() -> (TcpListener, u16) {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        (listener, port)
    }

    /// A member that answers with a recorded stream, and another that asks for it.
    #[tokio::test]
    async fn what_is_let_through_arrives_byte_for_byte() {
        const BYTES: &[u8] = include_bytes!("samples/append.bin");
        let folder = std::env::temp_dir().join(format!("kvorum-proxy-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        let addresses = Arc::new(Addresses::of(&folder, 2).unwrap());
        let ports = addresses.all();
        let member = TcpListener::bind((Ipv4Addr::LOCALHOST, ports[&1].peer)).await.unwrap();
        let pieces = || {
            Body::from_stream(stream::iter(
                BYTES.chunks(7).map(|it| Ok::<_, Infallible>(Bytes::from_static(it))),
            ))
        };
        let router =
            Router::new().route("/raft/stream/msgapp/2", get(move || async move { pieces() }));
        tokio::spawn(async move { axum::serve(member, router).await });
        let journal = Arc::new(Journal::new(About::default()));
        let network = Arc::new(Network::new(Arc::clone(&journal), Duration::from_millis(5)));
        let (at, port) = listener().await;
        tokio::spawn(serve(at, Gate { node: 1, network, addresses, http: http() }));
        let request = Request::get(format!("http://127.0.0.1:{port}/raft/stream/msgapp/2"))
            .header("X-PeerURLs", format!("http://127.0.0.1:{}", ports[&2].gate))
            .body(Body::empty())
            .unwrap();
        let mut body =
            Body::new(http().request(request).await.unwrap().into_body()).into_data_stream();
        let mut came = Vec::new();
        while let Some(Ok(bytes)) = body.next().await {
            came.extend_from_slice(&bytes);
        }
        assert!(
            BYTES.starts_with(&came) && came.len() + 64 > BYTES.len(),
            "{} of {}",
            came.len(),
            BYTES.len()
        );
        let seen = journal.trace();
        assert!(seen.contains("set color blue") && !seen.contains("undecoded"), "{seen}");
        std::fs::remove_dir_all(folder).unwrap();
    }
}
