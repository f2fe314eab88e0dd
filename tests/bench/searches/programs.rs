//! The mode *Code*: how fast `raft.js` plays, and how soon the search finds each deliberate mistake
//! in it.

use driver::code::RAFT_PROGRAM;
use driver::counterexample_search::number_before;
use driver::{Outcome, Page};
use serde_json::{Map, Value};
use thirtyfour::error::WebDriverResult;

const MISTAKES: &str = include_str!("../../../content/programs/mistakes.json");

/// The page's own clock, in seconds.
async fn now(page: &Page) -> WebDriverResult<f64> {
    Ok(page.run_js("return performance.now() / 1000").await?.as_f64().unwrap_or_default())
}

/// Plays five nodes until their clock has passed this second, pauses, and returns their clock.
async fn play_until(page: &Page, second: f64) -> WebDriverResult<f64> {
    let play = format!(
        "const space = () => document.dispatchEvent(new KeyboardEvent('keydown', {{ key: ' ' }}));
        const clock = () => parseFloat(document.querySelector('[role=timer]').innerText);
        space();
        return new Promise(function look(done) {{
            if (clock() < {second}) return requestAnimationFrame(() => look(done));
            space();
            done(clock());
        }})"
    );
    Ok(page.run_js(&play).await?.as_f64().unwrap_or_default())
}

pub(crate) async fn speed(page: &Page, report: &mut Map<String, Value>) -> Outcome {
    page.open_app("?seed=1&mode=code&paused&speed=100000").await?;
    page.wait_for_program(RAFT_PROGRAM).await?;
    let from = play_until(page, 10.0).await?;
    let began = now(page).await?;
    page.paste_program(&format!("{RAFT_PROGRAM}\n")).await?;
    page.wait_for_report("Your last edit").await?;
    let changed = now(page).await?;
    // It includes the pause after the last key.
    report.insert("program_rerun_seconds".to_owned(), (changed - began).into());
    let played = play_until(page, 50.0).await? - from;
    report.insert("program_times_life".to_owned(), (played / (now(page).await? - changed)).into());
    Ok(())
}

pub(crate) async fn mistakes(page: &Page, report: &mut Map<String, Value>) -> Outcome {
    let all: Vec<Value> = serde_json::from_str(MISTAKES)?;
    let (mut named, mut longest) = (0, 0.0_f64);
    eprintln!("| mistake | seconds, with shrinking | actions | right line |\n|---|---|---|---|");
    for (seed, mistake) in all.iter().enumerate() {
        let field = |name: &str| mistake[name].as_str().unwrap_or_default();
        page.open_app(&format!("?seed={seed}&mode=code&paused")).await?;
        page.paste_program(&RAFT_PROGRAM.replacen(field("from"), field("to"), 1)).await?;
        page.wait_for_report("Your last edit").await?;
        let began = now(page).await?;
        page.click("button", "Find a counterexample").await?;
        page.wait_for_text("Found after").await?;
        page.wait_for_report("First wrong ").await?;
        let (seconds, said) = (now(page).await? - began, page.text_of("group", "Report").await?);
        let is_right = said.contains(field("line")) && said.contains(field("said"));
        let actions = number_before(&said, " action").unwrap_or_default();
        eprintln!("| {} | {seconds:.1} | {actions} | {is_right} |", field("name"));
        (named, longest) = (named + u32::from(is_right), longest.max(seconds));
    }
    report.insert("program_mistakes".to_owned(), all.len().into());
    report.insert("program_mistakes_named".to_owned(), named.into());
    report.insert("program_search_seconds_longest".to_owned(), longest.into());
    Ok(())
}
