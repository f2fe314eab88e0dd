//! A static host for the built page. It serves dist/ below an arbitrary path, to prove that the
//! page works from any folder of any host.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::header::CACHE_CONTROL;
use axum::middleware::{self, Next};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio::time::sleep;
use tower_http::services::ServeDir;

use crate::files;

const FOLDER: &str = "/any/sub/path";
const BLANK: &str = "/blank";

/// How a host treats the files that it holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Held {
    /// They are sent at once.
    Not,
    /// They are on their way until the host lets them go.
    Back,
    /// There are none.
    Missing,
}

/// Serves until it is dropped.
pub struct Site {
    origin: String,
    held: Arc<Mutex<Held>>,
    server: JoinHandle<()>,
}

impl Site {
    /// A host of the release page as it was built.
    pub async fn open() -> Self {
        Self::serve(router()).await
    }

    /// A host on which files with this ending are missing.
    pub async fn open_without(ending: &'static str) -> Self {
        Self::serve(router().layer(middleware::from_fn_with_state(ending, withhold))).await
    }

    /// A host that treats files in this way if their names contain this part.
    pub async fn open_holding(part: &'static str, held: Held) -> Self {
        let held = Arc::new(Mutex::new(held));
        let state = (part, Arc::clone(&held));
        let mut site =
            Self::serve(router().layer(middleware::from_fn_with_state(state, hold))).await;
        site.held = held;
        site
    }

    /// Treats these files in another way from now on, also those that were asked for already.
    pub fn hold(&self, held: Held) {
        *self.held.lock().expect("nobody panics with it") = held;
    }

    /// The address of the page.
    pub fn url(&self) -> String {
        format!("{}{FOLDER}/", self.origin)
    }

    /// The address of an empty document of the same origin.
    pub fn blank(&self) -> String {
        format!("{}{BLANK}", self.origin)
    }

    /// Scheme, host and port: every request of the page must begin with it.
    pub fn origin(&self) -> &str {
        &self.origin
    }

    async fn serve(router: Router) -> Self {
        let listener = fresh_listener().await;
        let address = listener.local_addr().expect("the port's number");
        let server = tokio::spawn(async move {
            axum::serve(listener, router).await.expect("the site keeps serving");
        });
        Self { origin: format!("http://{address}"), held: Arc::new(Mutex::new(Held::Not)), server }
    }
}

/// Listens on a port that no site of these tests has had. A browser may keep a connection to a site that has ended, and
/// would ask the next one at its port through that, in vain.
async fn fresh_listener() -> TcpListener {
    static HAD: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());
    loop {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("its number").port();
        if HAD.lock().expect("nobody panics with it").insert(port) {
            return listener;
        }
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        self.server.abort();
    }
}

async fn withhold(State(ending): State<&'static str>, request: Request, next: Next) -> Response {
    if request.uri().path().ends_with(ending) {
        return StatusCode::NOT_FOUND.into_response();
    }
    next.run(request).await
}

type Holding = (&'static str, Arc<Mutex<Held>>);

async fn hold(State((part, held)): State<Holding>, request: Request, next: Next) -> Response {
    let name = request.uri().path().rsplit('/').next().unwrap_or_default();
    if !name.contains(part) {
        return next.run(request).await;
    }
    loop {
        let held = *held.lock().expect("nobody panics with it");
        match held {
            Held::Not => break,
            Held::Missing => return StatusCode::NOT_FOUND.into_response(),
            Held::Back => sleep(Duration::from_millis(20)).await,
        }
    }
    // Whoever comes again has to wait again.
    ([(CACHE_CONTROL, "no-store")], next.run(request).await).into_response()
}

fn router() -> Router {
    // With an icon of its own, so that the browser asks for none.
    let blank = "<!doctype html><title>Frame</title><link rel=\"icon\" href=\"data:,\">";
    let blank = get(move || async move { Html(blank) });
    // Where a file lies beside its compressed copy, as for a measurement, that is sent.
    let files = ServeDir::new(files::page()).precompressed_br();
    Router::new().nest_service(FOLDER, files).route(BLANK, blank)
}
