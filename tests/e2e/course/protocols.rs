//! Protocols other than Raft: their lessons, their weaknesses, and the comparison table.
//!
//! The small sweep searches for one failure. `crates/js/tests/programs/raft/protocols.rs` gives
//! the workers' tasks for all of them to a native engine.

use driver::code::{check_paxos_duel, check_paxos_lesson, native_digest};
use driver::stories::read_share_dialog;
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
    Window { init_script: sweep::size(ONE_CORE, ""), ..Window::LAPTOP }
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_paxos_lesson_runs_and_the_search_finds_dueling_proposers() -> Outcome {
    window_for_searches()
        .open("?seed=1", async |page| {
            check_paxos_lesson(page).await?;

            // The search is slow, so only the full sweep runs it and then checks the fix.
            if sweep::is_full() {
                check_paxos_duel(page).await?;
                page.paste_program(&Example::program("paxos").ok_or("no such example")?).await?;
                page.wait_for_report("The same run now passes every check").await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_protocol_lesson_ends_with_a_search_that_finds_the_protocols_weakness() -> Outcome {
    window_for_searches()
        .open("?seed=1", async |page| {
            let others = PROTOCOLS.iter().filter(|it| it.name != "paxos");
            let failures = others.filter_map(|it| Some((it, it.weakness.as_ref()?)));
            for (protocol, weakness) in sweep::sample(3, failures) {
                // Step 99 is past the end, so the lesson opens at its last step.
                page.open_app(&format!("?lesson={}&step=99&speed=2000", protocol.name)).await?;
                page.wait_for_text_in("region", "Guide", "The cluster is yours now.").await?;
                page.wait_for_focus("button", "Next").await?;
                page.press_keys(Key::Enter + "").await?;

                // Start the search from the summary.
                page.press_enter_on("button", &format!("Find {}", weakness.words)).await?;
                page.wait_for_program(&Example::program(weakness.example).ok_or("no example")?)
                    .await?;
                page.wait_for_report(&format!("{}: ", weakness.property)).await?;
                page.wait_for_report(&weakness.advice.replace('`', "")).await?;
                page.wait_for_text("Found after").await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_protocol_comparison_matches_native_results_and_opens_their_runs() -> Outcome {
    install(&kvorum_js::JavaScript);
    Window::LAPTOP
        .open("?seed=1&paused", async |page| {
            page.press_keys("L").await?;
            page.press_enter_on("button", "Compare them with Raft").await?;
            page.wait_for_text_in("dialog", COMPARISON, "Click one to watch the run.").await?;

            // Each cell shows the result that the same experiment gives natively.
            let cells = "return [...document.querySelectorAll('.protocols .result')].map(it => \
                it.textContent.replace('\\u00a0', ' '))";
            let mut expected = Vec::new();
            for (protocol, experiment) in
                PROTOCOLS.iter().flat_map(|it| Experiment::ALL.map(|one| (it, one)))
            {
                expected.push(experiment.on(protocol)?.words);
            }
            assert_eq!(page.run_js(cells).await?, serde_json::json!(expected));

            // A cell opens its run, which has the same digest natively. The + key speeds it up.
            page.press_enter_on("button", "wrong responses").await?;
            page.wait_until_gone("dialog", COMPARISON).await?;
            page.wait_for_text(
                "Primary and backup, the link between n1 and n3 is cut: wrong responses.",
            )
            .await?;
            page.wait_for_text_in("group", "n1", "view").await?;
            page.press_keys("+++++").await?;
            page.wait_for_text_in("list", "The cluster now", "linearizability").await?;
            let (link, digest, _) = read_share_dialog(page).await?;
            assert_eq!(native_digest(&link), digest);
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_program_lesson_waits_for_the_engine_unless_another_lesson_is_opened() -> Outcome {
    let site = Site::start_holding_files("code-engine", HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&format!("{}?lesson=quorum&step=3&speed=2000", site.url()), async |page| {
            // While the engine is held back, open a lesson that doesn't need it.
            page.wait_for_text("The lesson will start automatically.").await?;
            page.click("button", "Lessons").await?;
            page.click("button", "Who leads?").await?;
            page.wait_until_text_gone("The lesson will start automatically.").await?;

            // The comparison shows that the engine has loaded, but the first lesson doesn't return.
            site.set_hold_mode(HoldMode::Serve);
            page.click("button", "Lessons").await?;
            page.click("button", "Compare them with Raft").await?;
            page.wait_for_text_in("dialog", COMPARISON, "Click one to watch").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for_text_in("region", "Guide", "Who leads?").await?;

            // In a browser, programs are slow enough that skipping to a step takes many slices.
            page.open_app("?lesson=paxos&step=9&speed=2000").await?;
            page.wait_for_text_in("region", "Guide", "Step 9 of").await?;

            // A program lesson can be answered, and it keeps its step after a reload.
            page.open_app("?lesson=quorum&step=3&speed=3000").await?;
            page.wait_for_text_in("region", "Guide", "Step 3 of").await?;
            page.click("button", "Oslo, from n3 alone").await?;
            page.wait_for_text_in("region", "Guide", "Correct. ").await?;
            page.click("button", "Next").await?;
            page.wait_for_text_in("region", "Guide", "Step 4 of").await?;
            page.reload().await?;
            page.wait_for_text_in("region", "Guide", "Step 4 of").await?;
            Ok(())
        })
        .await
}
