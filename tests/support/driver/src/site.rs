//! A static file server for the release build of the app, with variants that simulate slow or
//! misconfigured hosts. The app is served under an arbitrary path, to show that it works from any
//! folder.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY};
use axum::http::{HeaderName, HeaderValue, StatusCode};
use axum::middleware::{self, Next};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio::time::sleep;
use tower_http::services::ServeDir;

use crate::files;

const APP_PATH: &str = "/any/sub/path";
const BLANK_PAGE_PATH: &str = "/blank";

/// How a site responds to requests for the files selected in [`Site::start_holding_files`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HoldMode {
    /// Responds immediately.
    Serve,
    /// Delays the response until the mode changes.
    Delay,
    /// Responds with 404 Not Found.
    NotFound,
}

/// A web server on its own port, which runs until it's dropped.
pub struct Site {
    origin: String,
    hold_mode: Arc<Mutex<HoldMode>>,
    server: JoinHandle<()>,
}

impl Site {
    /// Serves the release build of the app.
    pub async fn start() -> Self {
        Self::serve(app_router()).await
    }

    /// Serves the app, but responds with 404 Not Found to paths that end in `suffix`.
    pub async fn start_without_files(suffix: &'static str) -> Self {
        Self::serve(app_router().layer(middleware::from_fn_with_state(suffix, respond_not_found)))
            .await
    }

    /// Serves the app, applying `mode` to the files whose names contain `name_part`. Call
    /// [`Site::set_hold_mode`] to change the mode later.
    pub async fn start_holding_files(name_part: &'static str, mode: HoldMode) -> Self {
        let mode = Arc::new(Mutex::new(mode));
        let state = (name_part, Arc::clone(&mode));
        let mut site =
            Self::serve(app_router().layer(middleware::from_fn_with_state(state, apply_hold_mode)))
                .await;
        site.hold_mode = mode;
        site
    }

    /// Serves the app, adding a response header for paths that end in `suffix`.
    pub async fn start_with_header(suffix: &'static str, name: HeaderName, value: &str) -> Self {
        let value = HeaderValue::from_str(value).expect("a valid header");
        let set_header = move |request: Request, next: Next| {
            let header = [(name.clone(), value.clone())];
            async move {
                if !request.uri().path().ends_with(suffix) {
                    return next.run(request).await;
                }
                (header, next.run(request).await).into_response()
            }
        };
        Self::serve(app_router().layer(middleware::from_fn(set_header))).await
    }

    /// Serves the app, but returns a home page for paths that end in `suffix`, as some hosts do
    /// when a file is missing.
    pub async fn start_with_fallback(suffix: &'static str) -> Self {
        let fall_back = move |request: Request, next: Next| async move {
            if request.uri().path().ends_with(suffix) {
                return Html("<!doctype html><title>Home</title>").into_response();
            }
            next.run(request).await
        };
        Self::serve(app_router().layer(middleware::from_fn(fall_back))).await
    }

    /// Serves a single HTML file under a content security policy, as a course platform would.
    pub async fn start_file_preview(html: String, policy: &'static str) -> Self {
        let file = get(move || async move { ([(CONTENT_SECURITY_POLICY, policy)], Html(html)) });
        Self::serve(Router::new().route(&format!("{APP_PATH}/"), file)).await
    }

    /// Changes how the selected files are served. This also applies to requests that are already
    /// waiting.
    pub fn set_hold_mode(&self, mode: HoldMode) {
        *self.hold_mode.lock().expect("nobody panics with it") = mode;
    }

    /// The app's URL.
    pub fn url(&self) -> String {
        format!("{}{APP_PATH}/", self.origin)
    }

    /// The URL of an empty page with the same origin as the app.
    pub fn blank_page_url(&self) -> String {
        format!("{}{BLANK_PAGE_PATH}", self.origin)
    }

    /// The site's scheme, host, and port.
    pub fn origin(&self) -> &str {
        &self.origin
    }

    async fn serve(router: Router) -> Self {
        let listener = listen_on_unused_port().await;
        let address = listener.local_addr().expect("the port's number");
        let server = tokio::spawn(async move {
            axum::serve(listener, router).await.expect("the site keeps serving");
        });
        Self {
            origin: format!("http://{address}"),
            hold_mode: Arc::new(Mutex::new(HoldMode::Serve)),
            server,
        }
    }
}

/// Listens on a port that no earlier site of these tests has used. A browser may keep a connection
/// to a stopped site, and would try to reuse it for a new site on the same port.
async fn listen_on_unused_port() -> TcpListener {
    static USED_PORTS: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());
    loop {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("its number").port();
        if USED_PORTS.lock().expect("nobody panics with it").insert(port) {
            return listener;
        }
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        self.server.abort();
    }
}

async fn respond_not_found(
    State(suffix): State<&'static str>,
    request: Request,
    next: Next,
) -> Response {
    if request.uri().path().ends_with(suffix) {
        return StatusCode::NOT_FOUND.into_response();
    }
    next.run(request).await
}

/// The text that selects files by name, and the current mode for those files.
type HoldState = (&'static str, Arc<Mutex<HoldMode>>);

/// Middleware that delays or rejects requests for the selected files, depending on the current
/// mode.
async fn apply_hold_mode(
    State((name_part, mode)): State<HoldState>,
    request: Request,
    next: Next,
) -> Response {
    let file_name = request.uri().path().rsplit('/').next().unwrap_or_default();
    if !file_name.contains(name_part) {
        return next.run(request).await;
    }

    loop {
        let current_mode = *mode.lock().expect("nobody panics with it");
        match current_mode {
            HoldMode::Serve => break,
            HoldMode::NotFound => return StatusCode::NOT_FOUND.into_response(),
            HoldMode::Delay => sleep(Duration::from_millis(20)).await,
        }
    }

    // Disable caching, so that the next visit has to wait too.
    ([(CACHE_CONTROL, "no-store")], next.run(request).await).into_response()
}

/// Routes requests to the app's files and to the blank page.
fn app_router() -> Router {
    // An inline icon keeps the browser from requesting a favicon.
    let blank = "<!doctype html><title>Frame</title><link rel=\"icon\" href=\"data:,\">";
    let blank = get(move || async move { Html(blank) });

    // Serve a precompressed copy if there is one, as the benchmarks do.
    let files = ServeDir::new(files::app_folder()).precompressed_br();
    Router::new().nest_service(APP_PATH, files).route(BLANK_PAGE_PATH, blank)
}
