//! Binds the server's sockets, decides which routes each one serves, and handles shutdown.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use std::{future, io};

use anyhow::Result;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::HeaderValue;
use axum::http::header::{CACHE_CONTROL, X_FRAME_OPTIONS};
use axum::middleware::{Next, from_fn, from_fn_with_state, map_response};
use axum::response::Response;
use axum::{Extension, Router};
use kvorum_server_protocol::LIMITS;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
#[cfg(feature = "https")]
use tokio_rustls::rustls::ServerConfig;

use crate::api::{self, WatchGate};
use crate::http::access::{self, Access};
use crate::http::open_files::OPEN_FILES;
use crate::http::{HttpServer, safe_methods};
use crate::token::Token;

/// The app loads in seconds, but each browser would keep six idle connections open for minutes. A
/// class has too many browsers for that.
const CLASS_IDLE_TIMEOUT: Duration = Duration::from_secs(10);

/// This is longer than the idle timeouts of nginx (60 s), Go (90 s), and Google Cloud's load
/// balancers (600 s), so they never send a write on a connection that we're about to close.
const IDLE_TIMEOUT: Duration = Duration::from_secs(620);

/// How long a response waits for a client that has stopped reading it.
const WRITE_TIMEOUT: Duration = Duration::from_secs(60);

/// How long to wait when checking whether a port is in use. Windows takes several seconds to report
/// that nothing is listening.
const PROBE_TIMEOUT: Duration = Duration::from_millis(100);

/// A running server.
///
/// The future is boxed so that it's compiled in this crate. An `async fn` would be compiled in the
/// command-line crate that awaits it, which `cargo install` doesn't optimize.
pub type Serving = Pin<Box<dyn Future<Output = Result<()>> + Send>>;

pub struct Listeners {
    /// Serves the app, including its fault controls, as well as the HTTP API.
    pub page: TcpListener,
    /// Unless this is empty, tabs and HTTP clients need one of these tokens to use `page`.
    pub page_tokens: Vec<Token>,
    pub store: Option<StoreListener>,
    /// When this future completes, the server finishes its open requests and returns.
    pub stop: Pin<Box<dyn Future<Output = ()> + Send>>,
}

/// A socket that serves only the HTTP API.
pub struct StoreListener {
    listener: TcpListener,
    token: Option<Token>,
    #[cfg(feature = "https")]
    tls: Option<Arc<ServerConfig>>,
}

impl StoreListener {
    /// Serves plain HTTP. Without a token, it accepts only local requests.
    pub fn new(listener: TcpListener, token: Option<Token>) -> Self {
        Self {
            listener,
            token,
            #[cfg(feature = "https")]
            tls: None,
        }
    }

    /// Serves HTTPS instead.
    #[cfg(feature = "https")]
    #[must_use]
    pub fn with_tls(self, config: Arc<ServerConfig>) -> Self {
        Self { tls: Some(config), ..self }
    }

    async fn serve(self, server: HttpServer) {
        #[cfg(feature = "https")]
        if let Some(config) = self.tls {
            return server.serve_https(self.listener, config).await;
        }
        server.serve(self.listener).await;
    }
}

impl From<TcpListener> for Listeners {
    /// Serves everything on a single socket and never stops.
    fn from(listener: TcpListener) -> Self {
        Self {
            page: listener,
            page_tokens: Vec::new(),
            store: None,
            stop: Box::pin(future::pending()),
        }
    }
}

impl Listeners {
    /// Serves all routes on the main socket, and only the API on the store's socket if there is
    /// one. Returns after `self.stop` completes and the open requests have finished or timed out.
    pub(crate) async fn serve(
        self,
        api_routes: Router,
        app_routes: Router,
        access: Access,
    ) -> Result<()> {
        let (stop_sender, stopping) = watch::channel(());
        let watch_gate = WatchGate::new(OPEN_FILES.max_watches(), stopping.clone());
        let api_routes = api_routes.layer(Extension(watch_gate));

        let new_server = |router: Router, guard: Guard| HttpServer {
            router: router.layer(from_fn_with_state(guard, guard_and_finish)),
            idle_timeout: idle_timeout(access),
            write_timeout: WRITE_TIMEOUT,
            stopping: stopping.clone(),
        };

        let page_routes = page_routes(api_routes.clone(), app_routes, self.page_tokens.into());
        let main_server = new_server(page_routes, Guard::Origin(access)).serve(self.page);
        let store_server = async {
            if let Some(store) = self.store {
                let routes = api_routes.layer(from_fn(safe_methods::reject_writes_by_get));
                let guard = match store.token.clone() {
                    Some(token) => Guard::Token(Arc::from([token])),
                    None => Guard::Origin(Access::ThisMachine),
                };
                store.serve(new_server(routes, guard)).await;
            }
        };

        let shutdown_deadline = async {
            self.stop.await;
            // Dropping the sender tells both servers to shut down.
            drop(stop_sender);
            // A client that never completes its request must not keep the server alive.
            sleep(LIMITS.request_timeout).await;
        };
        tokio::select! {
            _ = async { tokio::join!(main_server, store_server) } => Ok(()),
            () = shutdown_deadline => Ok(()),
        }
    }
}

fn page_routes(api_routes: Router, app_routes: Router, tokens: Arc<[Token]>) -> Router {
    let api_routes = api_routes.layer(from_fn(safe_methods::reject_prefetched_writes));
    let app_routes = app_routes.layer(map_response(forbid_framing));
    if tokens.is_empty() {
        return api_routes.merge(app_routes);
    }

    api_routes
        .route_layer(from_fn_with_state(Arc::clone(&tokens), access::check_token))
        .merge(app_routes.layer(from_fn_with_state(tokens, access::check_tab_token)))
}

fn idle_timeout(access: Access) -> Duration {
    match access {
        Access::Network => CLASS_IDLE_TIMEOUT,
        Access::ThisMachine => IDLE_TIMEOUT,
    }
}

/// The check that every request to a socket has to pass.
#[derive(Clone)]
enum Guard {
    Origin(Access),
    Token(Arc<[Token]>),
}

/// Each layer clones all the inner ones for every request, so this middleware does several jobs.
async fn guard_and_finish(
    State(guard): State<Guard>,
    peer: ConnectInfo<SocketAddr>,
    request: Request,
    next: Next,
) -> Response {
    let response = match guard {
        Guard::Origin(access) => access::check_origin(State(access), peer, request, next).await,
        Guard::Token(tokens) => access::check_token(State(tokens), request, next).await,
    };
    forbid_caching(api::explain_status(response))
}

/// Forbids caching unless the response has its own policy, as the app's files do.
/// Otherwise, a cache could return a stale value for a read, or swallow a write that uses `GET`.
fn forbid_caching(mut response: Response) -> Response {
    response.headers_mut().entry(CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    response
}

/// Middleware that keeps other sites from showing the app in a frame. The access check can't,
/// because browsers don't say who is asking when they load a class from a network address.
async fn forbid_framing(mut response: Response) -> Response {
    response.headers_mut().insert(X_FRAME_OPTIONS, HeaderValue::from_static("SAMEORIGIN"));
    response
}

/// Binds to an address, unless another program is already accepting connections there.
///
/// Binding alone doesn't always detect a conflict. macOS and Windows let 127.0.0.1 share a port
/// with a wildcard address, and `localhost` may resolve to another program on `::1`.
pub async fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    if address.port() != 0 && is_in_use(address).await {
        return Err(io::ErrorKind::AddrInUse.into());
    }
    TcpListener::bind(address).await
}

/// Checks whether another program is listening on an address by trying to connect to it.
async fn is_in_use(address: SocketAddr) -> bool {
    // Browsers may resolve `localhost` to either loopback address, so both have to be free.
    let serves_localhost = address.ip().is_unspecified() || address.ip() == Ipv4Addr::LOCALHOST;
    let ips = if serves_localhost {
        vec![Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()]
    } else {
        vec![address.ip()]
    };

    for ip in ips {
        let connect = TcpStream::connect((ip, address.port()));
        if let Ok(Ok(_)) = timeout(PROBE_TIMEOUT, connect).await {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Linux itself refuses to share the port, so only the probe can be tested here.
    #[tokio::test]
    async fn a_wildcard_address_is_in_use_while_its_port_is_bound_on_loopback() {
        let other = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let wildcard = (Ipv4Addr::UNSPECIFIED, other.local_addr().unwrap().port()).into();
        assert!(is_in_use(wildcard).await);

        drop(other);
        assert!(!is_in_use(wildcard).await);
    }
}
