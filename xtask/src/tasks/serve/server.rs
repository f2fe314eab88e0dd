//! The development server, which serves the app from memory and forwards all other requests to the
//! backend.
//!
//! Each connection carries a single request, so its head decides where the whole connection goes.
//! `httparse` parses that head, and the rest is relayed unread, including a WebSocket.
//!
//! We don't use a server library. Newcomers have to compile all of xtask's dependencies before they
//! see the app, and hyper would add itself and Tokio to that wait. `tiny_http` is small, but it
//! can't relay a WebSocket, because one thread can't read its upgraded stream while another writes.

mod access;
mod request;
#[cfg(test)]
mod tests;

use std::io::{self, BufReader, Read};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use self::access::{CrossSite, LANDING_PAGE, Peer};
use self::request::Request;
use crate::app::bundle::{BoundModule, Files};
use crate::app::files::{fingerprint, media_type};
use crate::app::{lazy_assets, postprocess};

/// Open tabs poll this route for the current build's ID, and reload when it changes.
const BUILD_ROUTE: &str = "/.build";
const RELOAD_POLL_INTERVAL_MS: u32 = 500;

/// A draft polls this route, which responds with 404 until the optimized build has replaced it.
const OPTIMIZED_ROUTE: &str = "/.optimized";

/// Tells the app that the backend isn't ready, so that the app keeps its own run when it does
/// connect (see `src/browser/dev_server.rs`).
const BACKEND_BUILDING_TAG: &str = "<meta name=\"kvorum-hub-building\">\n";

/// A tab that had to wait for the backend calls this route once the backend has accepted its run.
const JOINED_ROUTE: &str = "/.joined";

/// How long HTTP clients wait for that call, which never comes if the tab has been closed.
const JOIN_TIMEOUT: Duration = Duration::from_secs(10);

const WAITING_PAGE: &str = include_str!("waiting.html");

/// The waiting page polls this route for the progress of the first build.
const STATUS_ROUTE: &str = "/.status";

const OK: &str = "200 OK";
const FORBIDDEN: &str = "403 Forbidden";
const NOT_FOUND: &str = "404 Not Found";
const UNAVAILABLE: &str = "503 Service Unavailable";

const BAD_REQUEST_RESPONSE: &[u8] = b"HTTP/1.1 400 Bad Request\r\ncontent-length: 0\r\n\r\n";

const HTML: &str = "text/html; charset=utf-8";
const TEXT: &str = "text/plain; charset=utf-8";

const ENGINE_NOT_READY: &str = "The JavaScript engine is still being built.\n";
const BACKEND_NOT_READY: &str = "\
    Kvorum is still building the server that handles this request. Try again when `cargo xtask \
    serve` prints `server: ready`.\n";
const BACKEND_FAILED: &str = "\
    The server that handles this request has exited or failed to build. See the output of `cargo \
    xtask serve` for details.\n";
const API_IS_LOCAL: &str = "\
    The HTTP API is only available on the machine or container that's running `cargo xtask \
    serve`. To offer it to other machines, use `kvorum --listen`.\n";
const OTHER_SITE: &str = "Other websites aren't allowed to use this server.\n";

/// The state of the Kvorum server that we forward requests to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum BackendState {
    #[default]
    Building,
    Listening(SocketAddr),
    Failed,
}

/// The state that the builders and the connections share.
#[derive(Default)]
struct Site {
    /// The app's `index.html`, or `None` until the first build has finished.
    html: Option<String>,
    /// The progress message that the waiting page shows.
    status: String,
    /// A fingerprint of `html` and `files`, as they were when they were published.
    build_id: String,
    files: Arc<Files>,
    /// Whether the optimized build has replaced the draft in `files`.
    is_optimized: bool,
    lazy_assets: Arc<Files>,
    backend: BackendState,
    /// Whether a tab had to wait for the backend and hasn't handed over its run yet.
    is_tab_joining: bool,
}

/// A handle to the development server, which runs until the process exits.
#[derive(Clone, Default)]
pub(super) struct Server {
    site: Arc<Mutex<Site>>,
    /// Wakes waiting requests when the backend's state changes or a tab finishes joining it.
    backend_changed: Arc<Condvar>,
}

impl Server {
    /// Starts accepting connections, with a thread for each listener.
    pub(super) fn start(listeners: Vec<TcpListener>) -> Self {
        let server = Self::default();
        for listener in listeners {
            let server = server.clone();
            thread::spawn(move || server.accept_connections(&listener));
        }
        server
    }

    fn accept_connections(&self, listener: &TcpListener) {
        for client in listener.incoming().flatten() {
            let server = self.clone();
            // An I/O error, such as a client disconnecting, ends only this connection's thread.
            thread::spawn(move || {
                let peer = Peer::at(client.peer_addr()?.ip());
                server.handle_connection(&client, peer)
            });
        }
    }

    /// Starts serving a new build of the app. Open tabs reload if it differs from the previous one.
    pub(super) fn publish_app(&self, html: String, files: Files) {
        let contents = files.values().map(Vec::as_slice).chain([html.as_bytes()]);
        let fingerprints: String = contents.map(fingerprint).collect();
        let build_id = fingerprint(fingerprints.as_bytes());

        let mut site = self.site();
        site.html = Some(html);
        site.build_id = build_id;
        site.files = Arc::new(files);

        // The same source change may affect the engine, so make the app wait for a new one.
        site.lazy_assets = Arc::default();
    }

    /// Serves another build of the same sources under the existing file names. Open tabs don't
    /// reload, but the workers for their next search fetch the new module.
    pub(super) fn replace_module(&self, module: &BoundModule) {
        let mut site = self.site();
        module.replace_in(Arc::make_mut(&mut site.files));
        site.is_optimized = true;
    }

    pub(super) fn publish_lazy_assets(&self, files: Files) {
        self.site().lazy_assets = Arc::new(files);
    }

    pub(super) fn set_status(&self, status: &str) {
        self.site().status = status.to_owned();
    }

    /// Records the backend's state, and wakes the requests that are waiting for it.
    pub(super) fn set_backend(&self, state: BackendState) {
        self.site().backend = state;
        self.backend_changed.notify_all();
    }

    fn site(&self) -> MutexGuard<'_, Site> {
        self.site.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reads one request, and either responds to it or forwards it to the backend.
    fn handle_connection(&self, client: &TcpStream, peer: Peer) -> io::Result<()> {
        client.set_nodelay(true)?;
        let mut reader = BufReader::new(client);
        let Some(request) = Request::read(&mut reader)? else {
            return io::Write::write_all(&mut &*client, BAD_REQUEST_RESPONSE);
        };
        let respond =
            |status, content_type, body: &[u8]| request.respond(client, status, content_type, body);

        match CrossSite::of(&request) {
            Some(CrossSite::LinkToApp) => return respond(OK, HTML, LANDING_PAGE.as_bytes()),
            Some(CrossSite::Forbidden) => return respond(FORBIDDEN, TEXT, OTHER_SITE.as_bytes()),
            None => {}
        }

        // Copy each response out of the site first, so that a slow client can't hold up the lock.
        if request.is_for_app() {
            let (status, html) = self.site().index_response(peer);
            return respond(status, HTML, html.as_bytes());
        }
        if request.path == BUILD_ROUTE {
            let build_id = self.site().build_id.clone();
            return respond(OK, TEXT, build_id.as_bytes());
        }
        if request.path == OPTIMIZED_ROUTE {
            let is_optimized = self.site().is_optimized;
            return respond(if is_optimized { OK } else { NOT_FOUND }, TEXT, b"");
        }
        if request.path == STATUS_ROUTE {
            let status = self.site().status.clone();
            return respond(OK, TEXT, status.as_bytes());
        }

        let file_name = request.path.trim_start_matches('/');
        let file_sets = self.site().file_sets();
        if let Some(content) = file_sets.iter().find_map(|files| files.get(file_name)) {
            return respond(OK, media_type(file_name), content);
        }
        if file_name.starts_with(lazy_assets::PREFIX) {
            return respond(NOT_FOUND, TEXT, ENGINE_NOT_READY.as_bytes());
        }

        // The backend can't check this itself, because all of its connections come from us.
        if peer == Peer::Remote {
            return respond(FORBIDDEN, TEXT, API_IS_LOCAL.as_bytes());
        }

        if request.path == JOINED_ROUTE {
            self.site().is_tab_joining = false;
            self.backend_changed.notify_all();
            return respond(OK, TEXT, b"");
        }
        self.forward_to_backend(&request, reader, client)
    }

    /// Forwards a request to the backend, or tells the client why the backend isn't available.
    fn forward_to_backend(
        &self,
        request: &Request,
        body: impl Read + Send,
        client: &TcpStream,
    ) -> io::Result<()> {
        let is_from_tab = request.path.starts_with("/hub/");
        let state = if is_from_tab { self.wait_for_backend() } else { self.wait_for_tab_to_join() };

        let explanation = match state {
            BackendState::Listening(address) => match TcpStream::connect(address) {
                Ok(backend) => return request.forward(body, client, &backend),
                Err(_) => BACKEND_FAILED,
            },
            BackendState::Building => BACKEND_NOT_READY,
            BackendState::Failed => BACKEND_FAILED,
        };
        request.respond(client, UNAVAILABLE, TEXT, explanation.as_bytes())
    }

    /// Blocks a tab's request while the backend is being built, and returns the backend's state.
    fn wait_for_backend(&self) -> BackendState {
        let is_building = |site: &mut Site| site.backend == BackendState::Building;

        let mut site = self.site();
        if site.backend == BackendState::Building {
            site.is_tab_joining = true;
        }

        let result = self.backend_changed.wait_while(site, is_building);
        result.unwrap_or_else(PoisonError::into_inner).backend
    }

    /// Blocks an HTTP client's request while a tab is joining a new backend, and returns the
    /// backend's state. The tab's run replaces the backend's, so an earlier write would be lost.
    fn wait_for_tab_to_join(&self) -> BackendState {
        let is_joining = |site: &mut Site| {
            site.is_tab_joining && matches!(site.backend, BackendState::Listening(_))
        };
        let result = self.backend_changed.wait_timeout_while(self.site(), JOIN_TIMEOUT, is_joining);
        let (mut site, wait) = result.unwrap_or_else(PoisonError::into_inner);

        // The tab may have been closed, so don't make later requests wait for it too.
        if wait.timed_out() {
            site.is_tab_joining = false;
        }
        site.backend
    }
}

impl Site {
    /// Returns the HTTP status and the HTML for `index.html`. That's the waiting page until the
    /// first build has finished, and the app after that.
    fn index_response(&self, peer: Peer) -> (&'static str, String) {
        let (status, html) = match &self.html {
            Some(html) => (OK, html.as_str()),
            None => (UNAVAILABLE, WAITING_PAGE),
        };

        let html = match (peer, self.backend) {
            // Other machines aren't allowed to use the backend.
            (Peer::Remote, _) => postprocess::disable_backend(html),
            (Peer::Local, BackendState::Listening(_)) => html.to_owned(),
            (Peer::Local, _) => append_to_head(html, BACKEND_BUILDING_TAG),
        };
        (status, append_to_head(&html, &self.reload_script()))
    }

    /// Returns a `<script>` element that reloads the tab once a different build is published.
    fn reload_script(&self) -> String {
        let build_id = &self.build_id;
        format!(
            "<script>setInterval(() => fetch({BUILD_ROUTE:?}).then(it => it.ok ? it.text() : \
             '').then(build => build && build !== {build_id:?} && location.reload(), () => {{}}), \
             {RELOAD_POLL_INTERVAL_MS})</script>\n"
        )
    }

    /// Returns handles to all the files that we serve, which stay valid after the site is unlocked.
    fn file_sets(&self) -> [Arc<Files>; 2] {
        [Arc::clone(&self.files), Arc::clone(&self.lazy_assets)]
    }
}

fn append_to_head(html: &str, element: &str) -> String {
    html.replacen("</head>", &format!("{element}</head>"), 1)
}
