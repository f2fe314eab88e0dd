//! Measures *Code* mode: how fast `raft.js` runs, and how soon the search finds each of the
//! deliberate mistakes in `mistakes.json`.

use driver::code::RAFT_PROGRAM;
use driver::counterexample_search::number_before;
use driver::{Outcome, Page};
use serde_json::Value;
use thirtyfour::error::WebDriverResult;

use crate::common::Report;

/// Each mistake replaces the text `from` with `to`. The app should then report a counterexample
/// that quotes the code in `line` and includes the phrase in `said`.
const MISTAKES: &str = include_str!("../../../content/programs/mistakes.json");

/// Measures how long an edit takes to rerun ten seconds of history, and then how many times faster
/// than real time the program runs.
pub(super) async fn measure_speed(page: &Page, report: &mut Report) -> Outcome {
    page.open_app("?seed=1&mode=code&paused&speed=100000").await?;
    page.wait_for_program(RAFT_PROGRAM).await?;
    let cluster_time_at_edit = play_until(page, 10.0).await?;

    // This time includes the app's delay after the last keystroke.
    let edited_at = page_clock_seconds(page).await?;
    page.paste_program(&format!("{RAFT_PROGRAM}\n")).await?;
    page.wait_for_report("Your last edit").await?;
    let rerun_ended_at = page_clock_seconds(page).await?;
    report.insert("program_rerun_seconds".to_owned(), (rerun_ended_at - edited_at).into());

    let cluster_seconds = play_until(page, 50.0).await? - cluster_time_at_edit;
    let real_seconds = page_clock_seconds(page).await? - rerun_ended_at;
    report.insert("program_times_life".to_owned(), (cluster_seconds / real_seconds).into());
    Ok(())
}

/// Searches for each mistake, and counts how often the app's diagnosis is correct.
pub(super) async fn search_for_mistakes(page: &Page, report: &mut Report) -> Outcome {
    let mistakes: Vec<Value> = serde_json::from_str(MISTAKES)?;
    let mut correct_diagnoses = 0;
    let mut longest_seconds = 0.0_f64;

    eprintln!("| mistake | seconds, with shrinking | actions | right line |\n|---|---|---|---|");
    for (seed, mistake) in mistakes.iter().enumerate() {
        let field = |name: &str| mistake[name].as_str().unwrap_or_default();
        page.open_app(&format!("?seed={seed}&mode=code&paused")).await?;
        page.paste_program(&RAFT_PROGRAM.replacen(field("from"), field("to"), 1)).await?;
        page.wait_for_report("Your last edit").await?;

        let seconds = time_search(page).await?;
        longest_seconds = longest_seconds.max(seconds);

        let diagnosis = page.text_of("group", "Report").await?;
        let is_correct = diagnosis.contains(field("line")) && diagnosis.contains(field("said"));
        if is_correct {
            correct_diagnoses += 1;
        }

        let actions = number_before(&diagnosis, " action").unwrap_or_default();
        eprintln!("| {} | {seconds:.1} | {actions} | {is_correct} |", field("name"));
    }

    report.insert("program_mistakes".to_owned(), mistakes.len().into());
    report.insert("program_mistakes_named".to_owned(), correct_diagnoses.into());
    report.insert("program_search_seconds_longest".to_owned(), longest_seconds.into());
    Ok(())
}

/// Returns how many seconds it takes to find and shrink a counterexample.
async fn time_search(page: &Page) -> WebDriverResult<f64> {
    let started_at = page_clock_seconds(page).await?;
    page.click("button", "Find a counterexample").await?;
    page.wait_for_text("Found after").await?;
    page.wait_for_report("First wrong ").await?;
    Ok(page_clock_seconds(page).await? - started_at)
}

/// Returns the real time since the page was opened.
async fn page_clock_seconds(page: &Page) -> WebDriverResult<f64> {
    Ok(page.run_js("return performance.now() / 1000").await?.as_f64().unwrap_or_default())
}

/// Plays until cluster time reaches `seconds`, pauses, and returns the actual cluster time.
async fn play_until(page: &Page, seconds: f64) -> WebDriverResult<f64> {
    let script = format!(
        "const togglePlayback = () =>
            document.dispatchEvent(new KeyboardEvent('keydown', {{ key: ' ' }}));
        const clusterTime = () => parseFloat(document.querySelector('[role=timer]').innerText);

        togglePlayback();
        return new Promise(function poll(resolve) {{
            if (clusterTime() < {seconds}) return requestAnimationFrame(() => poll(resolve));
            togglePlayback();
            resolve(clusterTime());
        }})"
    );
    Ok(page.run_js(&script).await?.as_f64().unwrap_or_default())
}
