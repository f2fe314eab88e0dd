//! The release in the browser's cache: without any network, and when the host gets the next
//! version.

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
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;
use tokio::sync::oneshot;

/// The page waits 20 seconds on a first visit before it caches anything. This script skips the
/// wait.
const SKIP_CACHE_DELAY: &str = "const wait = window.setTimeout;
    window.setTimeout = (work, ms, ...given) => wait(work, ms === 20_000 ? 0 : ms, ...given);";
const WINDOW: Window = Window { init_script: SKIP_CACHE_DELAY, ..Window::FRESH_BROWSER };

const FOLDER: &str = "/a/folder/";
const NOTICE: &str = "A new version of Kvorum is available.";

/// The mark in the file names of the next build's lazily loaded part.
const NEXT: &str = "f00df00d";

/// How the names of those files begin.
const RENAMED: [&str; 2] = ["kvorum-later-", "code-engine-"];

/// A web host that can switch to the next build, whose lazily loaded part has another name.
/// Stopping it closes its port and every connection.
struct Host {
    url: String,
    has_next: Arc<AtomicBool>,
    end: oneshot::Sender<()>,
    thread: JoinHandle<()>,
}

impl Host {
    fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        listener.set_nonblocking(true).expect("a listener for tokio");
        let address = listener.local_addr().expect("the port's number");
        let has_next = Arc::new(AtomicBool::new(false));
        let router = Router::new().fallback(file).with_state(Arc::clone(&has_next));
        let (end, ended) = oneshot::channel();
        // All connections end with the runtime.
        let thread = thread::spawn(move || {
            let runtime = tokio::runtime::Runtime::new().expect("a runtime");
            runtime.block_on(async {
                let listener = tokio::net::TcpListener::from_std(listener).expect("a listener");
                tokio::select! {
                    served = async { axum::serve(listener, router).await } => {
                        served.expect("it serves")
                    }
                    _ = ended => {}
                }
            });
        });
        Self { url: format!("http://{address}{FOLDER}"), has_next, end, thread }
    }

    fn gets_the_next_build(&self) {
        self.has_next.store(true, Ordering::Relaxed);
    }

    /// Stops the host, and waits until it is gone.
    fn end(self) {
        self.end.send(()).expect("it serves until now");
        self.thread.join().expect("it ends");
    }
}

async fn file(State(has_next): State<Arc<AtomicBool>>, uri: Uri) -> Response {
    let has_next = has_next.load(Ordering::Relaxed);
    let name = match uri.path().strip_prefix(FOLDER) {
        Some("") => "index.html",
        name => name.unwrap_or("none"),
    };
    let is_of_next = name.contains(NEXT);
    if RENAMED.iter().any(|stem| name.starts_with(stem)) && is_of_next != has_next {
        return StatusCode::NOT_FOUND.into_response();
    }
    let Ok(mut bytes) = fs::read(Path::new(&files::app_folder()).join(name.replace(NEXT, "")))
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
    if has_next && (name == "index.html" || name == "service-worker.js") {
        let text = String::from_utf8(bytes).expect("a text");
        let rename = |text: String, stem: &&str| text.replace(stem, &format!("{stem}{NEXT}"));
        let text = RENAMED.iter().fold(text, rename);
        let build = build_of(&text_of_page()).to_owned();
        bytes = text.replace(&build, &format!("{NEXT}{build}")).into_bytes();
    }
    ([(header::CONTENT_TYPE, content_type)], bytes).into_response()
}

fn text_of_page() -> String {
    fs::read_to_string(Path::new(&files::app_folder()).join("index.html")).expect("the page")
}

fn build_of(page: &str) -> &str {
    let after = page.split("name=\"kvorum-build\" content=\"").nth(1);
    after.and_then(|after| after.split('"').next()).expect("a release names its build")
}

/// Waits until the browser has cached the whole release.
async fn is_kept(page: &Page) -> WebDriverResult<()> {
    page.wait_until("a release that is kept", async || {
        let is_kept = page.run_js("return !!navigator.serviceWorker.controller").await?;
        Ok((is_kept == true).then_some(()))
    })
    .await
}

/// Triggers the browser's periodic check for an update, and waits until the next version is cached.
async fn looks_for_the_next_version(page: &Page) -> WebDriverResult<()> {
    // Poll: a busy browser may take longer than the driver allows for one script.
    let look = "return navigator.serviceWorker.getRegistration().then(it => {
        if (!it.installing && !it.waiting) it.update().catch(() => {});
        return !!it.waiting;
    })";
    page.wait_until("the next version", async || {
        Ok((page.run_js(look).await? == true).then_some(()))
    })
    .await
}

/// Whether the page is of the next build.
async fn is_next(page: &Page) -> bool {
    let build = "return document.querySelector('meta[name=kvorum-build]').content";
    // A page can't answer while it is loading.
    let build = page.run_js(build).await.unwrap_or_default();
    build.as_str().is_some_and(|build| build.starts_with(NEXT))
}

/// Takes the next version by its notice.
async fn takes_the_next_version(page: &Page) -> WebDriverResult<()> {
    page.wait_for_text(NOTICE).await?;
    page.click("button", "Use it now").await?;
    page.wait_until("the next version of the page", async || Ok(is_next(page).await.then_some(())))
        .await
}

#[tokio::test]
async fn reloaded_without_any_network_it_plays_a_lesson_and_searches_in_the_laboratory() -> Outcome
{
    let host = Host::start();
    let url = host.url.clone();
    WINDOW
        .open_at(&url, async move |page| {
            is_kept(page).await?;
            host.end();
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
async fn the_mode_code_is_kept_once_it_was_used() -> Outcome {
    const IS_CACHED: &str = "return Promise.all(['engine', 'editor']
        .map(it => caches.match(document.getElementById('kvorum-' + it).href)))
        .then(all => all.filter(Boolean).length)";
    let host = Host::start();
    let url = host.url.clone();
    WINDOW
        .open_at(&url, async move |page| {
            is_kept(page).await?;
            assert_eq!(page.run_js(IS_CACHED).await?, 0);
            page.click_menu_item("Code").await?;
            page.wait_until("both files", async || {
                Ok((page.run_js(IS_CACHED).await? == 2).then_some(()))
            })
            .await?;
            host.end();
            code::check_counterexample_search(page).await
        })
        .await
}

#[tokio::test]
async fn an_update_that_arrives_while_a_lesson_runs_waits_and_loses_nothing() -> Outcome {
    let host = Host::start();
    WINDOW
        .open_at(&format!("{}{FAST_QUERY}", host.url), async |page| {
            is_kept(page).await?;
            let lesson = Lesson::parse(Entry::named("leader-lost").expect("a lesson").text)?;
            open_lesson(page, &lesson.heading.title).await?;
            finish_lesson_step(page, 1, &lesson).await?;
            host.gets_the_next_build();
            looks_for_the_next_version(page).await?;
            page.click("button", "Next").await?;
            finish_lesson_step(page, 2, &lesson).await?;
            let shown = page.run_js("return document.body.innerText").await?;
            assert!(!shown.as_str().unwrap_or_default().contains(NOTICE), "{shown}");

            page.press_keys(Key::Escape + "").await?;
            page.wait_for_text(NOTICE).await?;
            page.click_node_button(2, "Kill").await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            assert!(!is_next(page).await, "nobody has asked for it yet");
            takes_the_next_version(page).await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_tab_of_the_earlier_version_goes_on_after_another_has_taken_the_next() -> Outcome {
    let host = Host::start();
    // Paused, because a browser defers idle work by up to a minute while the page plays.
    let url = format!("{}?paused", host.url);
    WINDOW
        .open_at(&url, async move |page| {
            is_kept(page).await?;
            host.gets_the_next_build();
            looks_for_the_next_version(page).await?;
            let first = page.driver().window().await?;
            let second = page.driver().new_tab().await?;
            page.switch_to_tab(second.clone()).await?;
            page.open_app("?paused").await?;
            assert!(!is_next(page).await, "nobody has asked for it yet");
            page.switch_to_tab(first).await?;
            takes_the_next_version(page).await?;
            host.end();

            page.switch_to_tab(second).await?;
            assert!(!is_next(page).await, "this tab was left alone");
            // As a worker of the laboratory asks for it.
            let ask = "const [id, done] = arguments;
                fetch(document.getElementById(id).href)
                    .then(it => done(it.status), error => done(`${error}`))";
            for part in ["kvorum-later", "kvorum-wasm", "kvorum-js", "kvorum-searcher"] {
                let answer = page.driver().execute_async(ask, vec![json!(part)]).await?;
                assert_eq!(*answer.json(), json!(200), "{part}");
            }
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_editor_offers_the_next_version_once_the_host_has_replaced_its_files() -> Outcome {
    const WITHOUT_CACHE: &str = "delete Navigator.prototype.serviceWorker;";
    for init_script in [SKIP_CACHE_DELAY, WITHOUT_CACHE] {
        let host = Host::start();
        Window { init_script, ..Window::FRESH_BROWSER }
            .open_at(&format!("{}?seed=5&speed=1000&mode=study", host.url), async |page| {
                page.wait_for_leader_except(&[]).await?;
                if init_script == SKIP_CACHE_DELAY {
                    is_kept(page).await?;
                }
                page.click_node_button(2, "Kill").await?;
                host.gets_the_next_build();

                page.click_menu_item("Code").await?;
                // The editor makes the offer only after the notice has been dismissed.
                page.wait_for_text("The editor will open once you've updated.").await?;
                page.find("button", "Use it now").await?;
                assert!(page.find_all("button", "Use the new version").await?.is_empty());
                page.click("button", "OK: close this message").await?;
                page.click("button", "Use the new version").await?;

                page.wait_until("the next version", async || Ok(is_next(page).await.then_some(())))
                    .await?;
                page.wait_for_text_in("group", "n2", "Down").await?;
                Ok(())
            })
            .await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_notice_offers_the_next_version_once_the_host_has_replaced_the_second_download() -> Outcome
{
    let init_script = "const original = window.fetch;
        const released = new Promise(done => window.releaseDownload = done);
        window.fetch = async (address, ...rest) => {
            if (`${address}`.includes('kvorum-later')) await released;
            return original(address, ...rest);
        };";
    let host = Host::start();
    Window { init_script, ..Window::FRESH_BROWSER }
        .open_at(&format!("{}?mode=watch", host.url), async |page| {
            page.find("group", "n1").await?;
            host.gets_the_next_build();
            page.run_js("releaseDownload()").await?;

            page.press_keys("x").await?;
            page.wait_for_text("Kvorum has been updated").await?;
            page.click("button", "Use it now").await?;

            page.wait_until("the next version", async || Ok(is_next(page).await.then_some(())))
                .await?;
            Ok(())
        })
        .await
}

/// A damaged cache is ignored.
#[tokio::test]
async fn a_damaged_copy_costs_nothing_while_there_is_a_network() -> Outcome {
    let host = Host::start();
    WINDOW
        .open_at(&host.url, async |page| {
            is_kept(page).await?;
            let damage = "const [done] = arguments;
                (async () => {
                    for (const name of await caches.keys()) {
                        const cache = await caches.open(name);
                        for (const file of await cache.keys())
                            await cache.put(file, new Response('damaged'));
                    }
                })().then(() => done(true))";
            page.driver().execute_async(damage, Vec::new()).await?;
            page.reload().await?;
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}
