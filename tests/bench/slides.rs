//! Measures what the hidden slides of a deck cost, in startup time and in processor time.

use std::time::Duration;

use driver::{Outcome, Page, Site, Window, files, handout};
use serde_json::json;
use tokio::time::sleep;

use crate::common::median;

const VISITS: usize = 5;
const SLIDES: usize = 10;

/// The app's timers stop two seconds after its last work.
const SETTLING_TIME: Duration = Duration::from_secs(3);
const OBSERVATION_TIME: Duration = Duration::from_secs(2);
/// An idle browser collects its garbage now and then, which the median leaves out.
const OBSERVATIONS: usize = 7;

/// Shows one section at a time, and notes when each slide is first ready.
const DECK_SCRIPT: &str = "const startedAt = performance.now();
    var readyAfter = new Map();
    addEventListener('message', ({ source, data }) => {
        if (data.status === 'ready' && !readyAfter.has(source))
            readyAfter.set(source, performance.now() - startedAt);
    });
    var show = index => document.querySelectorAll('section')
        .forEach((section, other) => section.hidden = other !== index);";

pub(crate) async fn run() -> Outcome {
    let site = Site::start().await;
    handout::save_html("kvorum.html", &handout::export_html(&[]));
    std::fs::copy(format!("{}/slides.js", files::app_folder()), files::output_path("slides.js"))?;

    // The decks take turns, so that a change in the machine's speed affects them all.
    let decks = [(Some(&site), 1), (Some(&site), SLIDES), (None, 1), (None, SLIDES)];
    let mut samples = decks.map(|_| Vec::new());
    for _ in 0..VISITS {
        for ((host, count), samples) in decks.into_iter().zip(&mut samples) {
            samples.push(time_first_slide_ms(host, count).await?);
        }
    }
    let [hosted_one, hosted_ten, file_one, file_ten] = samples.map(median);
    let (shown_ms, hidden_ms) = busy_ms_shown_and_hidden(&site).await?;

    let figures = json!({
        "slides_hosted_one_ms": hosted_one,
        "slides_hosted_first_of_ten_ms": hosted_ten,
        "slides_file_one_ms": file_one,
        "slides_file_first_of_ten_ms": file_ten,
        "slides_one_shown_busy_ms_per_s": shown_ms,
        "slides_ten_hidden_busy_ms_per_s": hidden_ms,
    });
    println!("{figures}");
    Ok(())
}

/// Opens a deck of `count` slides that show `query`, either on `host` or as local files.
async fn open_deck(page: &Page, host: Option<&Site>, count: usize, query: &str) -> Outcome {
    let folder = host.map(Site::url).unwrap_or_default();
    let app = if host.is_some() { &folder } else { "kvorum.html" };

    let mut html = format!(
        "<!doctype html><script>{DECK_SCRIPT}</script><script src='{folder}slides.js'></script>"
    );
    for index in 0..count {
        let hidden = if index == 0 { "" } else { "hidden" };
        html += &format!(
            "<section {hidden}><iframe src='{app}?embed=slide&{query}' width=920 height=560 \
             loading=lazy></iframe></section>"
        );
    }

    if let Some(site) = host {
        page.load_url(&site.blank_page_url()).await?;
        page.run_js(&format!("document.write({}); document.close()", json!(html))).await?;
    } else {
        page.load_url(&handout::save_html("deck.html", &html)).await?;
    }
    Ok(())
}

/// Waits until a slide is ready, and returns how long after the deck's start that was.
async fn wait_for_slide_ms(page: &Page, index: usize) -> Outcome<u64> {
    let ready_after = "index => window.readyAfter?.has(frames[index])
        && Math.round(readyAfter.get(frames[index]))";
    let elapsed = page.wait_for_js("a slide", ready_after, &[json!(index)]).await?;
    Ok(elapsed.as_u64().ok_or("no time")?)
}

async fn time_first_slide_ms(host: Option<&Site>, count: usize) -> Outcome<u64> {
    let mut elapsed_ms = 0;
    let visit = async |page: &Page| {
        open_deck(page, host, count, "lesson=safety&step=5&to=8").await?;
        elapsed_ms = wait_for_slide_ms(page, 0).await?;
        Ok(())
    };
    Window::FRESH_BROWSER.with_site(visit).await?;
    Ok(elapsed_ms)
}

/// Starts ten clusters that would run forever, and measures with the last one shown and with none.
async fn busy_ms_shown_and_hidden(site: &Site) -> Outcome<(f64, f64)> {
    let mut busy_ms = (0.0, 0.0);
    let visit = async |page: &Page| {
        open_deck(page, Some(site), SLIDES, "seed=42").await?;
        for index in 0..SLIDES {
            page.run_js(&format!("show({index})")).await?;
            wait_for_slide_ms(page, index).await?;
        }

        page.driver().cdp().send_raw("Performance.enable", json!({})).await?;
        let shown_ms = busy_ms_per_second(page).await?;
        page.run_js("show(-1)").await?;
        busy_ms = (shown_ms, busy_ms_per_second(page).await?);
        Ok(())
    };
    Window::FRESH_BROWSER.with_site(visit).await?;
    Ok(busy_ms)
}

/// The deck and its slides have the same origin, so they all run on the thread that this measures.
async fn busy_ms_per_second(page: &Page) -> Outcome<f64> {
    let task_seconds = async || -> Outcome<f64> {
        let response = page.driver().cdp().send_raw("Performance.getMetrics", json!({})).await?;
        let mut metrics = response["metrics"].as_array().into_iter().flatten();
        let tasks = metrics.find(|metric| metric["name"] == "TaskDuration");
        Ok(tasks.and_then(|metric| metric["value"].as_f64()).ok_or("no TaskDuration")?)
    };

    sleep(SETTLING_TIME).await;
    let mut busy_micros = Vec::new();
    for _ in 0..OBSERVATIONS {
        let before = task_seconds().await?;
        sleep(OBSERVATION_TIME).await;
        busy_micros.push(((task_seconds().await? - before) * 1e6) as u64);
    }

    let busy_ms = median(busy_micros) as f64 / 1_000.0 / OBSERVATION_TIME.as_secs_f64();
    Ok((busy_ms * 10.0).round() / 10.0)
}
