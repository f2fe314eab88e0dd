//! Tests the main user scenarios in Firefox and WebKit, using a release build of the app and one
//! instance of each browser.
//!
//! By default, these tests cover only the areas where browsers differ most: input, layout, storage,
//! and workers. Set `KVORUM_SWEEPS=full` to include the remaining scenarios, which `tests/e2e` also
//! runs in Chromium.
//!
//! Run the tests with `cargo xtask test engines`. They need these environment variables:
//!
//! - `KVORUM_PROGRAMS` is the folder that contains Kvorum's binaries.
//! - `KVORUM_DIST` is the folder that contains the release build of the app.
//! - `FIREFOX` and `GECKODRIVER` are the paths to Firefox and its driver.
//! - `MINIBROWSER` and `WEBKITDRIVER` are the paths to WebKit's browser and its driver.
//! - `XVFB` is the path to Xvfb, which provides a virtual display for WebKit.

#![expect(
    clippy::disallowed_methods,
    reason = "how long a story took is for people, and decides nothing"
)]

mod course;
mod looks;

use std::io::{Write, stdout};
use std::time::{Duration, Instant};

use driver::engines::Engine;
use driver::lab::{self, Lab};
use driver::{Outcome, Page, Site, code, handout, stories};
use kvorum_course::LESSONS;
use kvorum_raft::Rule;
use test_support::sweep;
use tokio::time::timeout;

/// The timeout for one story, enough for the longest, that of Paxos, on a busy machine with two
/// cores.
const STORY_TIMEOUT: Duration = code::DUEL_TIMEOUT.saturating_add(Duration::from_secs(60));
/// The timeout for a screenshot of a page that has failed.
const SCREENSHOT_TIMEOUT: Duration = Duration::from_secs(20);

#[tokio::test]
async fn firefox_passes_the_main_scenarios() -> Outcome {
    check_main_scenarios(Engine::Firefox).await
}

#[tokio::test]
async fn webkit_passes_the_main_scenarios() -> Outcome {
    check_main_scenarios(Engine::WebKit).await
}

#[tokio::test]
async fn firefox_runs_the_standalone_html_file() -> Outcome {
    check_standalone_html(Engine::Firefox).await
}

#[tokio::test]
async fn webkit_runs_the_standalone_html_file() -> Outcome {
    check_standalone_html(Engine::WebKit).await
}

async fn check_standalone_html(engine: Engine) -> Outcome {
    let address = handout::save_html(&format!("{engine:?}.html"), &handout::PLAIN_HTML);
    let scenarios = async |page: &Page| {
        let runner = StoryRunner { engine, page };
        if sweep::is_full() {
            runner
                .run("a reload and a lesson in one file", handout::check_reload_and_lesson(page))
                .await;
        }
        runner.run("a search in one file", handout::check_offline_search(page)).await;
        Ok(())
    };
    engine.start_driver("handout").await.with_browser(&address, scenarios).await
}

async fn check_main_scenarios(engine: Engine) -> Outcome {
    let site = Site::start().await;
    let running = engine.start_driver("stories").await;
    let scenarios = async |page: &Page| {
        let runner = StoryRunner { engine, page };
        runner.run("early input", stories::check_early_input(page)).await;
        runner.run("a first visit", looks::check_first_visit(page)).await;
        runner.run("a lesson", check_lesson(page)).await;
        runner.run("a reload", check_reload(page)).await;
        runner
            .run(
                "the search",
                stories::check_search_with_rule_toggled(page, Rule::ElectionRestriction),
            )
            .await;
        if sweep::is_full() {
            runner.run("the main journey", check_main_journey(page)).await;
            runner.run("rewind and a link", check_rewind_and_link(page)).await;
            runner.run("a program", code::check_counterexample_search(page)).await;
            runner.run("Paxos", code::check_paxos_lesson(page)).await;
            runner.run("Paxos's duel", code::check_paxos_duel(page)).await;
            runner.run("an exercise", course::check_exercise(page)).await;
            runner.run("the gradebook", course::check_gradebook(page)).await;
            runner.run("a Go lab", check_go_lab(page, engine)).await;
        }
        runner.run("looks", looks::check_layout_with_all_panels(page, &site)).await;
        Ok(())
    };
    running.with_browser(&site.url(), scenarios).await
}

async fn check_main_journey(page: &Page) -> Outcome {
    page.open_app("?seed=2&speed=2000").await?;
    stories::check_main_journey(page).await
}

async fn check_go_lab(page: &Page, engine: Engine) -> Outcome {
    let (kvorum, copy) = (env!("CARGO_BIN_EXE_kvorum-tested"), format!("{engine:?}"));
    lab::check_run_and_search(page, &Lab::serve(kvorum, "fixed-leader", &copy, &[]).await).await
}

async fn check_lesson(page: &Page) -> Outcome {
    page.open_app("?seed=1&speed=2000").await?;
    stories::check_lesson(page, LESSONS[1].text).await
}

async fn check_rewind_and_link(page: &Page) -> Outcome {
    page.open_app("?seed=3&speed=2000").await?;
    stories::check_rewind_and_fork(page).await?;
    let (link, digest, time) = stories::read_share_dialog(page).await?;
    page.open_app_at(&link).await?;
    stories::check_same_run_from_link(page, (&link, &digest, &time)).await
}

async fn check_reload(page: &Page) -> Outcome {
    page.open_app(stories::FAST_QUERY).await?;
    stories::check_run_survives_reload(page).await
}

/// Runs stories in one browser engine, and prints their progress.
struct StoryRunner<'a> {
    engine: Engine,
    page: &'a Page,
}

impl StoryRunner<'_> {
    /// Runs a story to its end, and prints how long it took.
    ///
    /// # Panics
    /// If the story fails or times out. The message names the engine and the story, and describes
    /// the page.
    async fn run(&self, name: &str, story: impl Future<Output = Outcome>) {
        let Self { engine, page } = self;
        let started = Instant::now();
        let failure = match timeout(STORY_TIMEOUT, story).await {
            Ok(Ok(())) => None,
            Ok(Err(error)) => Some(error.to_string()),
            Err(_) => Some(format!("it has not ended after {STORY_TIMEOUT:?}")),
        };
        if let Some(failure) = failure {
            let seen = timeout(SCREENSHOT_TIMEOUT, page.describe_for_failure()).await;
            let seen = seen.unwrap_or_else(|_| "the browser does not answer".to_owned());
            panic!("{engine:?}, {name}: {failure}; {seen}");
        }
        // Not `println!`, whose output the test harness captures.
        let seconds = started.elapsed().as_secs_f64();
        let _ = writeln!(stdout(), "{engine:?}: {name} in {seconds:.1} s");
    }
}
