//! Tests the cached app, both offline and when its web host is updated to a new version.

use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use driver::stories::{self, FAST_QUERY, finish_lesson_step, open_lesson};
use driver::{Outcome, Page, Window, code, files};
use kvorum_course::{Entry, Lesson};
use kvorum_raft::Rule;
use serde_json::json;
use thirtyfour::error::WebDriverResult;
use tokio::sync::oneshot;

/// The page waits 20 seconds on a first visit before it caches anything. This script skips the
/// wait.
const SKIP_CACHE_DELAY: &str = "const wait = window.setTimeout;
    window.setTimeout = (work, ms, ...given) => wait(work, ms === 20_000 ? 0 : ms, ...given);";
const WINDOW: Window = Window { init_script: SKIP_CACHE_DELAY, ..Window::FRESH_BROWSER };

const FOLDER: &str = "/a/folder/";
const UPDATE_NOTICE: &str = "A new version of Kvorum is available.";

/// The mark in the file names of the next build's lazily loaded part.
const NEXT_VERSION_MARK: &str = "f00df00d";

/// How the names of those files begin.
const RENAMED_PREFIXES: [&str; 2] = ["kvorum-later-", "code-engine-"];

/// A web host that can switch to the next build, whose lazily loaded part has another name.
/// Stopping it closes its port and every connection.
struct WebHost {
    url: String,
    is_updated: Arc<AtomicBool>,
    stop_sender: oneshot::Sender<()>,
    thread: JoinHandle<()>,
}

impl WebHost {
    fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        listener.set_nonblocking(true).expect("a listener for tokio");
        let address = listener.local_addr().expect("the port's number");
        let is_updated = Arc::new(AtomicBool::new(false));
        let router = Router::new().fallback(serve_file).with_state(Arc::clone(&is_updated));
        let (stop_sender, stop_receiver) = oneshot::channel();
        // All connections end with the runtime.
        let thread = thread::spawn(move || {
            let runtime = tokio::runtime::Runtime::new().expect("a runtime");
            runtime.block_on(async {
                let listener = tokio::net::TcpListener::from_std(listener).expect("a listener");
                tokio::select! {
                    served = async { axum::serve(listener, router).await } => {
                        served.expect("it serves")
                    }
                    _ = stop_receiver => {}
                }
            });
        });
        Self { url: format!("http://{address}{FOLDER}"), is_updated, stop_sender, thread }
    }

    fn deploy_next_version(&self) {
        self.is_updated.store(true, Ordering::Relaxed);
    }

    /// Stops the host, and waits until it is gone.
    fn stop(self) {
        self.stop_sender.send(()).expect("it serves until now");
        self.thread.join().expect("it ends");
    }
}

/// Serves a file of the release build. After an update, it imitates a new version by changing the
/// build ID and renaming the lazily loaded files, whose old names then return 404.
async fn serve_file(State(is_updated): State<Arc<AtomicBool>>, uri: Uri) -> Response {
    let is_updated = is_updated.load(Ordering::Relaxed);
    let name = match uri.path().strip_prefix(FOLDER) {
        Some("") => "index.html",
        name => name.unwrap_or("none"),
    };

    let is_next_version_file = name.contains(NEXT_VERSION_MARK);
    if RENAMED_PREFIXES.iter().any(|stem| name.starts_with(stem))
        && is_next_version_file != is_updated
    {
        return StatusCode::NOT_FOUND.into_response();
    }

    let Ok(mut bytes) =
        fs::read(Path::new(&files::app_folder()).join(name.replace(NEXT_VERSION_MARK, "")))
    else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let content_type = match name.rsplit('.').next().unwrap_or_default() {
        "css" => "text/css",
        "html" => "text/html",
        "js" => "text/javascript",
        "svg" => "image/svg+xml",
        "wasm" => "application/wasm",
        _ => "application/octet-stream",
    };

    if is_updated && (name == "index.html" || name == "service-worker.js") {
        let text = String::from_utf8(bytes).expect("a text");
        let rename =
            |text: String, stem: &&str| text.replace(stem, &format!("{stem}{NEXT_VERSION_MARK}"));
        let text = RENAMED_PREFIXES.iter().fold(text, rename);
        let build = build_id(&read_index_html()).to_owned();
        bytes = text.replace(&build, &format!("{NEXT_VERSION_MARK}{build}")).into_bytes();
    }
    ([(header::CONTENT_TYPE, content_type)], bytes).into_response()
}

fn read_index_html() -> String {
    fs::read_to_string(Path::new(&files::app_folder()).join("index.html")).expect("the page")
}

fn build_id(page: &str) -> &str {
    let after = page.split("name=\"kvorum-build\" content=\"").nth(1);
    after.and_then(|after| after.split('"').next()).expect("a release names its build")
}

/// Waits until the browser has cached the whole release.
async fn wait_until_cached(page: &Page) -> WebDriverResult<()> {
    page.wait_for("the app to be cached", async || {
        let is_cached = page.run_js("return !!navigator.serviceWorker.controller").await?;
        Ok(is_cached == true)
    })
    .await
}

/// Triggers the browser's periodic check for an update, and waits until the next version is cached.
async fn wait_for_update_download(page: &Page) -> WebDriverResult<()> {
    // Poll: a busy browser may take longer than the driver allows for one script.
    let check_for_update = "return navigator.serviceWorker.getRegistration().then(it => {
        if (!it.installing && !it.waiting) it.update().catch(() => {});
        return !!it.waiting;
    })";
    page.wait_for("the next version", async || Ok(page.run_js(check_for_update).await? == true))
        .await
}

/// Whether the page is running the next version.
async fn is_next_version(page: &Page) -> bool {
    let build = "return document.querySelector('meta[name=kvorum-build]').content";
    // A page can't answer while it is loading.
    let build = page.run_js(build).await.unwrap_or_default();
    build.as_str().is_some_and(|build| build.starts_with(NEXT_VERSION_MARK))
}

/// Accepts the update notice, and waits until the next version has loaded.
async fn accept_update(page: &Page) -> WebDriverResult<()> {
    page.wait_for_text(UPDATE_NOTICE).await?;
    page.click("button", "Use it now").await?;
    page.wait_for("the next version of the page", async || Ok(is_next_version(page).await)).await
}

#[tokio::test]
async fn lessons_and_the_counterexample_search_work_offline() -> Outcome {
    let host = WebHost::start();
    let url = host.url.clone();
    WINDOW
        .open_at(&url, async move |page| {
            wait_until_cached(page).await?;
            host.stop();

            page.reload().await?;
            page.fast_forward(page.wait_for_leader_except(&[])).await?;

            page.open_app(FAST_QUERY).await?;
            stories::check_lesson(page, Entry::named("leader-lost").expect("a lesson").text)
                .await?;
            stories::check_search_with_rule_toggled(page, Rule::ElectionRestriction).await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_code_mode_is_cached_on_first_use_and_then_works_offline() -> Outcome {
    const COUNT_CACHED_FILES: &str = "return Promise.all(['engine', 'editor']
        .map(it => caches.match(document.getElementById('kvorum-' + it).href)))
        .then(all => all.filter(Boolean).length)";
    let host = WebHost::start();
    let url = host.url.clone();
    WINDOW
        .open_at(&url, async move |page| {
            wait_until_cached(page).await?;

            // The engine and the editor are cached only once the Code mode is opened.
            assert_eq!(page.run_js(COUNT_CACHED_FILES).await?, 0);
            page.click_menu_item("Code").await?;
            page.wait_for("both files", async || Ok(page.run_js(COUNT_CACHED_FILES).await? == 2))
                .await?;

            host.stop();
            code::check_counterexample_search(page).await
        })
        .await
}

#[tokio::test]
async fn an_update_is_offered_only_after_the_lesson_and_keeps_the_run() -> Outcome {
    let host = WebHost::start();
    WINDOW
        .open_at(&format!("{}{FAST_QUERY}", host.url), async |page| {
            wait_until_cached(page).await?;
            let lesson = Lesson::parse(Entry::named("leader-lost").expect("a lesson").text)?;
            open_lesson(page, &lesson.heading.title).await?;
            finish_lesson_step(page, 1, &lesson).await?;

            // An update that's downloaded during the lesson doesn't interrupt it.
            host.deploy_next_version();
            wait_for_update_download(page).await?;
            page.click("button", "Next").await?;
            finish_lesson_step(page, 2, &lesson).await?;
            let shown = page.run_js("return document.body.innerText").await?;
            assert!(!shown.as_str().unwrap_or_default().contains(UPDATE_NOTICE), "{shown}");

            // The notice appears after leaving the lesson, but the app waits for a click.
            page.click("button", "Exit").await?;
            page.wait_for_text(UPDATE_NOTICE).await?;
            page.click_node_button(2, "Kill").await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            assert!(!is_next_version(page).await, "nobody has asked for it yet");

            // The new version continues the same run.
            accept_update(page).await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_old_tab_can_still_load_its_files_after_another_tab_has_updated() -> Outcome {
    let host = WebHost::start();
    // Paused, because a browser defers idle work by up to a minute while the page plays.
    let url = format!("{}?paused", host.url);
    WINDOW
        .open_at(&url, async move |page| {
            wait_until_cached(page).await?;
            host.deploy_next_version();
            wait_for_update_download(page).await?;

            // A second tab still opens the old version.
            let first = page.driver().window().await?;
            let second = page.driver().new_tab().await?;
            page.switch_to_tab(second.clone()).await?;
            page.open_app("?paused").await?;
            assert!(!is_next_version(page).await, "nobody has asked for it yet");

            // The first tab updates, and then the host goes offline.
            page.switch_to_tab(first).await?;
            accept_update(page).await?;
            host.stop();

            page.switch_to_tab(second).await?;
            assert!(!is_next_version(page).await, "this tab was left alone");
            // Fetch the old version's files, as a search worker would. Only the cache has them now.
            let fetch_status = "const [id, done] = arguments;
                fetch(document.getElementById(id).href)
                    .then(it => done(it.status), error => done(`${error}`))";
            for part in ["kvorum-later", "kvorum-wasm", "kvorum-js", "kvorum-searcher"] {
                let status = page.driver().execute_async(fetch_status, vec![json!(part)]).await?;
                assert_eq!(*status.json(), json!(200), "{part}");
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_editor_offers_an_update_if_its_files_are_gone_from_the_host() -> Outcome {
    const DISABLE_SERVICE_WORKER: &str = "delete Navigator.prototype.serviceWorker;";
    for init_script in [SKIP_CACHE_DELAY, DISABLE_SERVICE_WORKER] {
        let host = WebHost::start();
        Window { init_script, ..Window::FRESH_BROWSER }
            .open_at(&format!("{}?seed=5&speed=1000&mode=study", host.url), async |page| {
                page.wait_for_leader_except(&[]).await?;
                if init_script == SKIP_CACHE_DELAY {
                    wait_until_cached(page).await?;
                }
                page.click_node_button(2, "Kill").await?;
                host.deploy_next_version();

                page.click_menu_item("Code").await?;
                // The editor makes the offer only after the notice has been dismissed.
                page.wait_for_text("The editor will open once you've updated.").await?;
                page.find("button", "Use it now").await?;
                assert!(page.find_all("button", "Use the new version").await?.is_empty());
                page.click("button", "OK: close this message").await?;
                page.click("button", "Use the new version").await?;

                page.wait_for("the next version", async || Ok(is_next_version(page).await)).await?;
                page.wait_for_text_in("group", "n2", "Down").await?;
                Ok(())
            })
            .await?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_notice_offers_an_update_if_the_second_download_is_gone_from_the_host() -> Outcome {
    // Holds back the request for the second download until the test calls `releaseDownload`.
    let init_script = "const original = window.fetch;
        const released = new Promise(done => window.releaseDownload = done);
        window.fetch = async (address, ...rest) => {
            if (`${address}`.includes('kvorum-later')) await released;
            return original(address, ...rest);
        };";

    let host = WebHost::start();
    Window { init_script, ..Window::FRESH_BROWSER }
        .open_at(&format!("{}?mode=watch", host.url), async |page| {
            page.find("group", "n1").await?;
            host.deploy_next_version();
            page.run_js("releaseDownload()").await?;

            page.press_keys("x").await?;
            page.wait_for_text("Kvorum has been updated").await?;
            page.click("button", "Use it now").await?;

            page.wait_for("the next version", async || Ok(is_next_version(page).await)).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_corrupted_cache_is_ignored_while_the_host_is_reachable() -> Outcome {
    let host = WebHost::start();
    WINDOW
        .open_at(&host.url, async |page| {
            wait_until_cached(page).await?;

            let corrupt_cache = "const [done] = arguments;
                (async () => {
                    for (const name of await caches.keys()) {
                        const cache = await caches.open(name);
                        for (const file of await cache.keys())
                            await cache.put(file, new Response('damaged'));
                    }
                })().then(() => done(true))";
            page.driver().execute_async(corrupt_cache, Vec::new()).await?;

            page.reload().await?;
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}
