//! The protocols beside Raft: their lessons, their failures, and the comparison.
//!
//! The small sweep searches for one failure. `crates/js/tests/programs/raft/protocols.rs` gives
//! the workers' tasks for all of them to a native engine.

use driver::code::{native_digest, paxos_duel, paxos_lesson};
use driver::stories::shared;
use driver::{HoldMode, Outcome, Site, Window};
use kvorum_course::{Experiment, PROTOCOLS};
use kvorum_script::examples::Example;
use kvorum_sim::program::install;
use test_support::sweep;
use thirtyfour::Key;

const COMPARISON: &str = "Raft and other protocols";

/// Each worker finds and shrinks a run of its own, so the small sweep has only one.
fn window_for_searches() -> Window {
    const ONE_CORE: &str = "Object.defineProperty(navigator, 'hardwareConcurrency', { value: 1 })";
    Window { script: sweep::size(ONE_CORE, ""), ..Window::LAPTOP }
}

#[tokio::test]
async fn the_lesson_on_paxos_plays_and_the_search_finds_its_duel() -> Outcome {
    window_for_searches()
        .open("?seed=1", async |page| {
            paxos_lesson(page).await?;
            if sweep::is_full() {
                paxos_duel(page).await?;
                page.paste_program(&Example::program("paxos").ok_or("no such example")?).await?;
                page.reports("The same run now passes every check").await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
async fn each_lesson_leads_by_keyboard_to_its_failure() -> Outcome {
    window_for_searches()
        .open("?seed=1", async |page| {
            let others = PROTOCOLS.iter().filter(|it| it.name != "paxos");
            let failures = others.filter_map(|it| Some((it, it.weakness.as_ref()?)));
            for (protocol, weakness) in sweep::sample(3, failures) {
                page.go(&format!("?lesson={}&step=99&speed=2000", protocol.name)).await?;
                page.shows("region", "Guide", "The cluster is yours now.").await?;
                page.wait_for_focus("button", "Next").await?;
                page.press(Key::Enter + "").await?;
                page.tab_to("button", &format!("Find {}", weakness.words)).await?;
                page.press(Key::Enter + "").await?;
                page.has_program(&Example::program(weakness.example).ok_or("no example")?).await?;
                page.reports(&format!("{}: ", weakness.property)).await?;
                page.reports(&weakness.advice.replace('`', "")).await?;
                page.sees("Found after").await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_comparison_has_the_results_of_this_process_and_opens_their_runs() -> Outcome {
    install(&kvorum_js::JavaScript);
    Window::LAPTOP
        .open("?seed=1&paused", async |page| {
            page.press("L").await?;
            page.tab_to("button", "Compare them with Raft").await?;
            page.press(Key::Enter + "").await?;
            page.shows("dialog", COMPARISON, "Click one to watch the run.").await?;
            let cells = "return [...document.querySelectorAll('.protocols .result')].map(it => \
                it.textContent.replace('\\u00a0', ' '))";
            let mut wanted = Vec::new();
            for (protocol, experiment) in
                PROTOCOLS.iter().flat_map(|it| Experiment::ALL.map(|one| (it, one)))
            {
                wanted.push(experiment.on(protocol)?.words);
            }
            assert_eq!(page.script(cells).await?, serde_json::json!(wanted));

            page.tab_to("button", "wrong responses").await?;
            page.press(Key::Enter + "").await?;
            page.wait_until_gone("dialog", COMPARISON).await?;
            page.sees("Primary and backup, the link between n1 and n3 is cut: wrong responses.")
                .await?;
            page.shows("group", "n1", "view").await?;
            page.press("+++++").await?;
            page.shows("list", "The cluster now", "linearizability").await?;
            let (link, digest, _) = shared(page).await?;
            assert_eq!(native_digest(&link), digest);
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_lesson_waits_for_the_engine_and_another_one_can_overtake_it() -> Outcome {
    let site = Site::open_holding("code-engine", HoldMode::Back).await;
    Window::LAPTOP
        .visit(&format!("{}?lesson=quorum&step=3&speed=2000", site.url()), async |page| {
            page.sees("The lesson will start automatically.").await?;
            page.click("button", "Lessons").await?;
            page.click("button", "Who leads?").await?;
            page.wait_until_text_gone("The lesson will start automatically.").await?;
            site.hold(HoldMode::Not);
            page.click("button", "Lessons").await?;
            page.click("button", "Compare them with Raft").await?;
            page.shows("dialog", COMPARISON, "Click one to watch").await?;
            page.press(Key::Escape + "").await?;
            page.shows("region", "Guide", "Who leads?").await?;

            // In a browser, programs are slow enough that skipping to a step takes many slices.
            page.go("?lesson=paxos&step=9&speed=2000").await?;
            page.shows("region", "Guide", "Step 9 of").await?;

            page.go("?lesson=quorum&step=3&speed=3000").await?;
            page.shows("region", "Guide", "Step 3 of").await?;
            page.click("button", "Oslo, from n3 alone").await?;
            page.shows("region", "Guide", "Correct. ").await?;
            page.click("button", "Next").await?;
            page.shows("region", "Guide", "Step 4 of").await?;
            page.reload().await?;
            page.shows("region", "Guide", "Step 4 of").await?;
            Ok(())
        })
        .await
}
