//! The development server: sends the page from memory, and passes all other requests on to the hub.
//!
//! It uses the standard library alone, because everything that xtask depends on is compiled before
//! the first page. Each connection carries one request, so the request line decides where the whole
//! connection goes.

mod access;
#[cfg(test)]
mod tests;

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use self::access::{CrossSite, LANDING_PAGE, Peer, SECURITY_HEADERS};
use crate::app::bundle::{BoundModule, Files};
use crate::app::files::{fingerprint, media_type};
use crate::app::{lazy_assets, postprocess};

/// The route that names the current build. The page asks for it, and reloads when the answer
/// changes.
const BUILD_ROUTE: &str = "/.build";

/// Tells the page that no hub answers yet, so that it keeps its own run when the hub arrives
/// (`src/browser/dev_server.rs`).
const HUB_IS_BUILDING: &str = "<meta name=\"kvorum-hub-building\">\n";

/// The route by which such a page reports that the hub has taken its run.
const JOINED_ROUTE: &str = "/.joined";

/// How long terminals wait for that report. The page may have been closed.
const JOIN_TIMEOUT: Duration = Duration::from_secs(10);

const WAITING_PAGE: &str = include_str!("waiting.html");

/// The route from which the waiting page learns what is being built.
const STATUS_ROUTE: &str = "/.status";

const HUB_NOT_YET: &str = "\
    Kvorum is still building the server that handles this request. Try again when `cargo xtask \
    serve` prints `hub: ready`.\n";
const HUB_FAILED: &str = "\
    The server that handles this request has exited or failed to build. See the output of `cargo \
    xtask serve` for details.\n";
const API_IS_LOCAL: &str = "\
    The HTTP API is only available on the machine or container that's running `cargo xtask \
    serve`. To offer it to other machines, use `kvorum --listen`.\n";
const OTHER_SITE: &str = "Other websites aren't allowed to use this server.\n";

/// Far above the hub's own limit, so that the hub's error message reaches the client.
const MAX_HEAD_BYTES: u64 = 4 << 20;

/// The state of the hub behind the server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Hub {
    #[default]
    Building,
    At(SocketAddr),
    Failed,
}

#[derive(Default)]
struct Site {
    /// `index.html`; `None` before the first build.
    page: Option<String>,
    /// The step that the first build has reached.
    status: String,
    /// The fingerprint of the page and its files.
    build: String,
    files: Arc<Files>,
    /// The engine and the editor.
    code: Arc<Files>,
    hub: Hub,
    /// Whether a page has waited for the hub, and has not yet given it its run.
    is_page_joining: bool,
}

/// A handle of the server, which runs until the process ends.
#[derive(Clone, Default)]
pub(super) struct Server(Arc<(Mutex<Site>, Condvar)>);

impl Server {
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
            // A client may disconnect at any time; that ends only its own thread.
            thread::spawn(move || server.answer(&client, Peer::at(client.peer_addr()?.ip())));
        }
    }

    /// Replaces the page. The engine may depend on the same change, so the page waits for the next
    /// one.
    pub(super) fn publish_page(&self, page: String, files: Files) {
        let contents = files.values().map(Vec::as_slice).chain([page.as_bytes()]);
        let build = fingerprint(contents.map(fingerprint).collect::<String>().as_bytes());
        let mut site = self.site();
        (site.page, site.build, site.files) = (Some(page), build, Arc::new(files));
        site.code = Arc::default();
    }

    /// Sends another build of the same sources under the old names. An open page does not reload,
    /// but the workers of its next search fetch this build.
    pub(super) fn replace_module(&self, module: &BoundModule) {
        module.replace_in(Arc::make_mut(&mut self.site().files));
    }

    pub(super) fn publish_code(&self, files: Files) {
        self.site().code = Arc::new(files);
    }

    pub(super) fn set_status(&self, status: &str) {
        self.site().status = status.to_owned();
    }

    pub(super) fn set_hub(&self, hub: Hub) {
        self.site().hub = hub;
        self.0.1.notify_all();
    }

    fn site(&self) -> MutexGuard<'_, Site> {
        self.0.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn answer(&self, client: &TcpStream, peer: Peer) -> io::Result<()> {
        client.set_nodelay(true)?;
        let mut reader = BufReader::new(client);
        let Some(request) = Request::read(&mut reader)? else { return Ok(()) };
        let respond = |status, kind, body: &[u8]| request.respond(client, status, kind, body);

        match CrossSite::of(&request) {
            Some(CrossSite::LinkToApp) => return respond(OK, HTML, LANDING_PAGE.as_bytes()),
            Some(CrossSite::Forbidden) => return respond(FORBIDDEN, TEXT, OTHER_SITE.as_bytes()),
            None => {}
        }

        let (path, site) = (request.path.as_str(), self.site());
        let name = path.trim_start_matches('/');
        if request.is_for_app() {
            let (status, page) = site.index(peer);
            drop(site);
            return respond(status, HTML, page.as_bytes());
        }

        let (build, folders) = (site.build.clone(), [&site.files, &site.code].map(Arc::clone));
        drop(site);
        if path == BUILD_ROUTE {
            return respond(OK, TEXT, build.as_bytes());
        }
        if path == STATUS_ROUTE {
            let status = self.site().status.clone();
            return respond(OK, TEXT, status.as_bytes());
        }
        if let Some(content) = folders.iter().find_map(|files| files.get(name)) {
            return respond(OK, media_type(name), content);
        }
        if name.starts_with(lazy_assets::PREFIX) {
            let why = b"The JavaScript engine is still being built.\n";
            return respond("404 Not Found", TEXT, why);
        }

        // The Kvorum server can't check this itself, because all of its connections come from us.
        if peer == Peer::Remote {
            return respond(FORBIDDEN, TEXT, API_IS_LOCAL.as_bytes());
        }

        if path == JOINED_ROUTE {
            self.site().is_page_joining = false;
            self.0.1.notify_all();
            return respond(OK, TEXT, b"");
        }
        let hub = if path.starts_with("/hub/") { self.await_hub() } else { self.await_page() };
        match hub {
            Hub::At(address) => match TcpStream::connect(address) {
                Ok(hub) => request.pass_on(reader, client, &hub),
                Err(_) => respond(UNAVAILABLE, TEXT, HUB_FAILED.as_bytes()),
            },
            Hub::Building => respond(UNAVAILABLE, TEXT, HUB_NOT_YET.as_bytes()),
            Hub::Failed => respond(UNAVAILABLE, TEXT, HUB_FAILED.as_bytes()),
        }
    }

    /// Holds the connection of a page while the hub is being built.
    fn await_hub(&self) -> Hub {
        let mut site = self.site();
        site.is_page_joining |= site.hub == Hub::Building;
        let site = self.0.1.wait_while(site, |site| site.hub == Hub::Building);
        site.unwrap_or_else(PoisonError::into_inner).hub
    }

    /// Holds the request of a terminal while a page joins a new hub. The page's run replaces that
    /// of the hub, so a write that the hub confirmed before would be lost.
    fn await_page(&self) -> Hub {
        let is_joining = |site: &mut Site| site.is_page_joining && matches!(site.hub, Hub::At(_));
        let waited = self.0.1.wait_timeout_while(self.site(), JOIN_TIMEOUT, is_joining);
        let (mut site, wait) = waited.unwrap_or_else(PoisonError::into_inner);
        site.is_page_joining &= !wait.timed_out();
        site.hub
    }
}

impl Site {
    /// The status and the text of `index.html`, with the script that reloads it.
    fn index(&self, peer: Peer) -> (&'static str, String) {
        let (status, page) =
            self.page.as_deref().map_or((UNAVAILABLE, WAITING_PAGE), |page| (OK, page));
        let page = match (peer, self.hub) {
            (Peer::Remote, _) => postprocess::without_hub(page),
            (Peer::Local, Hub::At(_)) => page.to_owned(),
            (Peer::Local, _) => page.replacen("</head>", &format!("{HUB_IS_BUILDING}</head>"), 1),
        };

        let reload = format!(
            "<script>setInterval(() => fetch({BUILD_ROUTE:?}).then(it => it.ok ? it.text() : \
             '').then(build => build && build !== {:?} && location.reload(), () => {{}}), \
             500)</script>\n",
            self.build
        );
        (status, page.replacen("</head>", &format!("{reload}</head>"), 1))
    }
}

const OK: &str = "200 OK";
const FORBIDDEN: &str = "403 Forbidden";
const UNAVAILABLE: &str = "503 Service Unavailable";
const HTML: &str = "text/html; charset=utf-8";
const TEXT: &str = "text/plain; charset=utf-8";

/// The head of an HTTP request.
struct Request {
    /// The request line and the headers, each with its line break.
    lines: Vec<Vec<u8>>,
    path: String,
}

impl Request {
    /// `None` if the connection ends before the head does.
    fn read(reader: &mut impl BufRead) -> io::Result<Option<Self>> {
        let (mut head, mut lines) = (reader.take(MAX_HEAD_BYTES), Vec::new());
        loop {
            let mut line = Vec::new();
            head.read_until(b'\n', &mut line)?;
            match line.as_slice() {
                [] => return Ok(None),
                b"\r\n" | b"\n" => break,
                _ => lines.push(line),
            }
        }
        let target = lines.first().and_then(|line| line.split(|byte| *byte == b' ').nth(1));
        let path = target.and_then(|target| target.split(|byte| *byte == b'?').next());
        Ok(path.map(String::from_utf8_lossy).map(String::from).map(|path| Self { lines, path }))
    }

    fn is_for_app(&self) -> bool {
        matches!(self.path.trim_start_matches('/'), "" | "index.html")
    }

    fn header(&self, wanted: &str) -> Option<&str> {
        self.lines[1..]
            .iter()
            .filter_map(|line| str::from_utf8(line).ok()?.split_once(':'))
            .find(|(name, _)| name.eq_ignore_ascii_case(wanted))
            .map(|(_, value)| value.trim())
    }

    fn respond(
        &self,
        mut client: &TcpStream,
        status: &str,
        kind: &str,
        body: &[u8],
    ) -> io::Result<()> {
        let head = format!(
            "HTTP/1.1 {status}\r\ncontent-type: {kind}\r\ncontent-length: {}\r\n\
             {SECURITY_HEADERS}cache-control: no-store\r\nconnection: close\r\n\r\n",
            body.len()
        );
        client.write_all(head.as_bytes())?;
        if !self.lines[0].starts_with(b"HEAD ") {
            client.write_all(body)?;
        }
        // Closing with an unread body would reset the connection, and the client could lose the
        // response.
        client.shutdown(Shutdown::Write)?;
        io::copy(&mut client, &mut io::sink()).map(drop)
    }

    /// Connects the client with the hub until the hub ends the connection: after one response, or
    /// with a WebSocket.
    fn pass_on(
        &self,
        mut rest: impl Read + Send,
        mut client: &TcpStream,
        mut hub: &TcpStream,
    ) -> io::Result<()> {
        let is_header = |line: &[u8], name: &[u8]| line.to_ascii_lowercase().starts_with(name);
        let mut lines: Vec<&[u8]> = self.lines.iter().map(Vec::as_slice).collect();
        if !lines.iter().any(|line| is_header(line, b"upgrade: websocket")) {
            lines.retain(|line| !is_header(line, b"connection:"));
            lines.push(b"connection: close\r\n");
        }
        lines.push(b"\r\n");
        hub.set_nodelay(true)?;
        thread::scope(|scope| {
            scope.spawn(move || {
                // The hub may answer and close before it has read everything.
                let _ = io::copy(&mut lines.concat().as_slice().chain(&mut rest), &mut hub);
                hub.shutdown(Shutdown::Write)
            });
            let answered = io::copy(&mut hub, &mut client);
            client.shutdown(Shutdown::Both).and(answered.map(drop))
        })
    }
}
