//! The proxy between etcd members: it sees, delays and drops their messages.
//!
//! Bytes are forwarded unchanged, except for the append after a dropped one, which is encoded in
//! full because the receiver's state is out of date (see [`frames`](super::frames)). Cutting a link
//! closes its connections, as a real network failure does.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, BodyDataStream, Bytes, to_bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use axum::serve::ListenerExt;
use futures_util::future::BoxFuture;
use futures_util::{StreamExt, stream};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use kvorum_trace::format::Fate;
use tokio::net::TcpListener;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::mpsc::{Sender, channel};
use tokio::time::{Instant, sleep_until};

use super::frames::{Frame, Frames, Stream, single};
use super::ports::Addresses;
use crate::live::network::{DeliveryDecision, Link, Network};

/// The client that passes requests on.
pub(super) type Http = Client<HttpConnector, Body>;

pub(super) fn http() -> Http {
    let mut connector = HttpConnector::new();
    connector.set_nodelay(true);
    Client::builder(TokioExecutor::new()).build(connector)
}

/// The limit of frames in flight per stream. Beyond it the sender blocks, as on a slow network.
const MAX_QUEUED_FRAMES: usize = 512;

/// The delay before retrying a receiver whose buffer is full.
const RETRY_DELAY: Duration = Duration::from_millis(20);

/// The size limit of a single message, in bytes. Snapshots have their own route.
const MAX_MESSAGE_BYTES: usize = 64 * 1024 * 1024;

/// The proxy in front of one member.
#[derive(Clone)]
pub(super) struct MemberProxy {
    /// The member behind this proxy.
    pub(super) node: u32,
    pub(super) network: Arc<Network>,
    pub(super) addresses: Arc<Addresses>,
    pub(super) http: Http,
}

/// Serves until the task is aborted. The box keeps its code out of the unoptimized command line.
pub(super) fn serve(listener: TcpListener, proxy: MemberProxy) -> BoxFuture<'static, ()> {
    let router = Router::new().fallback(pass).with_state(proxy);
    // Nagle's algorithm would delay a message by up to 40 ms. A failure is harmless.
    let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
    Box::pin(async {
        // `axum::serve` never returns.
        let _ = axum::serve(listener, router).await;
    })
}

async fn pass(State(proxy): State<MemberProxy>, request: Request) -> Response {
    let Some(caller) = proxy.caller(request.headers()) else { return proxy.forward(request).await };
    let (incoming, outgoing) = ((caller, proxy.node), (proxy.node, caller));
    let path = request.uri().path();
    if path.starts_with("/raft/stream/") {
        let stream = if path.contains("/msgapp/") { Stream::Append } else { Stream::Message };
        return proxy.stream(request, outgoing, stream).await;
    }
    match path {
        "/raft" => proxy.single(request, incoming).await,
        "/raft/snapshot" => proxy.snapshot(request, incoming).await,
        _ if proxy.network.is_cut(incoming) || proxy.network.is_cut(outgoing) => cut(),
        _ => proxy.forward(request).await,
    }
}

fn cut() -> Response {
    (StatusCode::BAD_GATEWAY, "the link is cut\n").into_response()
}

impl MemberProxy {
    /// The calling member, identified by the peer URL that it advertises.
    fn caller(&self, headers: &HeaderMap) -> Option<u32> {
        let urls = headers.get("x-peerurls")?.to_str().ok()?;
        let port =
            urls.split(',').next()?.rsplit_once(':')?.1.trim_end_matches('/').parse().ok()?;
        self.addresses.at_gate(port)
    }

    /// Forwards a request to the member, and returns its response.
    async fn forward(&self, mut request: Request) -> Response {
        let Some(port) = self.addresses.of_node(self.node).map(|ports| ports.peer) else {
            return cut();
        };
        let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
        let Ok(uri) = format!("http://127.0.0.1:{port}{path}").parse::<Uri>() else { return cut() };
        *request.uri_mut() = uri;
        request.headers_mut().remove(header::HOST);
        match self.http.request(request).await {
            Ok(response) => response.map(Body::new),
            Err(_) => (StatusCode::BAD_GATEWAY, "the member isn't responding\n").into_response(),
        }
    }

    /// Proxies a request that carries a single message.
    async fn single(&self, request: Request, link: Link) -> Response {
        let (parts, body) = request.into_parts();
        let Ok(body) = to_bytes(body, MAX_MESSAGE_BYTES).await else { return cut() };
        let Some(message) = single(&body) else {
            self.network.undecoded(link);
            return self.forward(Request::from_parts(parts, body.into())).await;
        };
        if self.network.is_cut(link) {
            return cut();
        }
        let id = self.network.send(link, message, self.network.latency);
        let fate = self.wait_for_fate(id, link).await;
        self.network.finish(id, fate);
        match fate {
            Fate::Arrived => self.forward(Request::from_parts(parts, body.into())).await,
            // Report success: a network does not tell the sender about a lost message.
            Fate::Dropped => StatusCode::NO_CONTENT.into_response(),
            _ => cut(),
        }
    }

    /// Proxies a snapshot: one message, followed by the whole store.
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
        let id = self.network.send(link, message, self.network.latency);
        let fate = self.wait_for_fate(id, link).await;
        if fate != Fate::Arrived {
            self.network.finish(id, fate);
            return cut();
        }
        let rest = frames.rest();
        let head = stream::iter([Ok(first.bytes), Ok(rest)]);
        let response =
            self.forward(Request::from_parts(parts, Body::from_stream(head.chain(body)))).await;
        let fate = if response.status().is_success() { Fate::Arrived } else { Fate::Unreachable };
        self.network.finish(id, fate);
        response
    }

    /// Waits until a message is due, dropped or cut off.
    async fn wait_for_fate(&self, id: u64, link: Link) -> Fate {
        let mut changes = self.network.changes();
        loop {
            let due = match self.network.decision(id, Instant::now()) {
                _ if self.network.is_cut(link) => return Fate::Cut,
                DeliveryDecision::Deliver => return Fate::Arrived,
                DeliveryDecision::Dropped => return Fate::Dropped,
                DeliveryDecision::HoldUntil(due) => due,
            };
            tokio::select! {
                () = sleep_until(due) => {}
                _ = changes.changed() => {}
            }
        }
    }

    /// Proxies a streaming response. Its messages flow from the called member to the caller.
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
        let (to, from) = channel(MAX_QUEUED_FRAMES);
        let relay = StreamRelay {
            network: Arc::clone(&self.network),
            link,
            ids,
            frames: Frames::new(stream),
            waiting: VecDeque::new(),
            to,
            has_gap: false,
        };
        tokio::spawn(relay.run(body.into_data_stream()));
        let relayed = stream::unfold(from, |mut from| async { Some((from.recv().await?, from)) });
        Response::from_parts(parts, Body::from_stream(relayed))
    }
}

/// Etcd's ids of the called member and of the caller, from the headers of a stream request.
fn ids(request: &Request) -> (u64, u64) {
    let header = |name: &str| {
        let text = request.headers().get(name)?.to_str().ok()?;
        u64::from_str_radix(text, 16).ok()
    };
    (header("x-raft-to").unwrap_or_default(), header("x-server-from").unwrap_or_default())
}

/// Relays the frames of one stream.
struct StreamRelay {
    network: Arc<Network>,
    link: Link,
    /// The ids of the sender and of the receiver.
    ids: (u64, u64),
    frames: Frames,
    /// The frames in flight, each with its id if it is a message.
    waiting: VecDeque<(Option<u64>, Frame)>,
    to: Sender<Result<Bytes, Infallible>>,
    /// Whether the frame before the next one was dropped.
    has_gap: bool,
}

impl StreamRelay {
    async fn run(mut self, mut body: BodyDataStream) {
        let mut changes = self.network.changes();
        let mut is_open = true;
        while !self.network.is_cut(self.link) && !self.to.is_closed() {
            let due = self.pass_on();
            if !is_open && self.waiting.is_empty() {
                break;
            }
            let has_room = self.waiting.len() < MAX_QUEUED_FRAMES;
            tokio::select! {
                bytes = body.next(), if is_open && has_room => match bytes {
                    Some(Ok(bytes)) => self.take(&bytes),
                    Some(Err(_)) | None => is_open = false,
                },
                () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {}
                _ = changes.changed() => {}
                () = self.to.closed() => {}
            }
        }
        // The stream closes. Frames in flight are lost; those already forwarded still arrive.
        for id in self.waiting.iter().filter_map(|(id, _)| *id) {
            self.network.finish(id, Fate::Cut);
        }
    }

    fn take(&mut self, bytes: &[u8]) {
        self.frames.add(bytes);
        while let Some(frame) = self.frames.next() {
            if frame.is_undecoded() {
                self.network.undecoded(self.link);
            }
            if frame.is_keepalive() && self.to.try_send(Ok(frame.bytes.clone())).is_ok() {
                // Keepalives overtake delayed messages, so that the connection does not time out.
                continue;
            }
            let id = frame
                .message()
                .map(|message| self.network.send(self.link, message, self.network.latency));
            self.waiting.push_back((id, frame));
        }
    }

    /// Forwards the frames that are due, in order. Returns when to check again.
    fn pass_on(&mut self) -> Option<Instant> {
        while let Some((id, frame)) = self.waiting.front() {
            let decision = id
                .map_or(DeliveryDecision::Deliver, |id| self.network.decision(id, Instant::now()));
            match decision {
                DeliveryDecision::HoldUntil(due) => return Some(due),
                DeliveryDecision::Dropped => self.has_gap = true,
                DeliveryDecision::Deliver => {
                    let has_gap = self.has_gap && id.is_some();
                    let bytes = if has_gap {
                        frame.whole(self.ids.0, self.ids.1)
                    } else {
                        frame.bytes.clone()
                    };
                    match self.to.try_reserve() {
                        Ok(place) => {
                            // Record the arrival first, so that it precedes any reply in the trace.
                            if let Some(id) = &id {
                                self.network.finish(*id, Fate::Arrived);
                            }
                            place.send(Ok(bytes));
                            self.has_gap &= !has_gap;
                        }
                        Err(TrySendError::Full(())) => return Some(Instant::now() + RETRY_DELAY),
                        Err(TrySendError::Closed(())) => return None,
                    }
                }
            }
            if let Some((Some(id), _)) = self.waiting.pop_front()
                && decision == DeliveryDecision::Dropped
            {
                self.network.finish(id, Fate::Dropped);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use axum::routing::get;
    use kvorum_trace::format::SystemInfo;

    use super::*;
    use crate::live::Journal;

    /// A fake member answers with a recorded stream, which a peer requests through the proxy.
    #[tokio::test]
    async fn what_is_let_through_arrives_byte_for_byte() {
        const BYTES: &[u8] = include_bytes!("samples/append.bin");
        let folder = tempfile::tempdir().unwrap();
        let addresses = Arc::new(Addresses::of(folder.path(), 2).unwrap());
        let ports = addresses.all();
        let member = TcpListener::bind((Ipv4Addr::LOCALHOST, ports[&1].peer)).await.unwrap();
        let pieces = || {
            Body::from_stream(stream::iter(
                BYTES.chunks(7).map(|chunk| Ok::<_, Infallible>(Bytes::from_static(chunk))),
            ))
        };
        let router =
            Router::new().route("/raft/stream/msgapp/2", get(move || async move { pieces() }));
        tokio::spawn(async move { axum::serve(member, router).await });
        let journal = Arc::new(Journal::new(SystemInfo::default()));
        let network = Arc::new(Network::new(Arc::clone(&journal), Duration::from_millis(5)));
        let at = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let port = at.local_addr().unwrap().port();
        tokio::spawn(serve(at, MemberProxy { node: 1, network, addresses, http: http() }));
        let request = Request::get(format!("http://127.0.0.1:{port}/raft/stream/msgapp/2"))
            .header("X-PeerURLs", format!("http://127.0.0.1:{}", ports[&2].gate))
            .body(Body::empty())
            .unwrap();
        let mut body =
            Body::new(http().request(request).await.unwrap().into_body()).into_data_stream();
        let mut received = Vec::new();
        while let Some(Ok(bytes)) = body.next().await {
            received.extend_from_slice(&bytes);
        }
        let (count, all) = (received.len(), BYTES.len());
        assert!(BYTES.starts_with(&received) && count + 64 > all, "{count} of {all}");
        let seen = journal.trace();
        assert!(seen.contains("set color blue") && !seen.contains("undecoded"), "{seen}");
    }
}
