//! Time travel and playback: rewinding, branching, the timeline, and the pace of drawing.

use driver::stories::{self, FAST_QUERY, read_share_dialog};
use driver::{Outcome, Site, Window};
use serde_json::{Value, json};

use crate::binary;

#[tokio::test]
async fn a_run_can_be_rewound_forked_and_shared() -> Outcome {
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}{FAST_QUERY}", site.url()), async |page| {
            stories::check_rewind_and_fork(page).await?;

            let (link, digest, time) = read_share_dialog(page).await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            assert_link_reproduces_run(&link, &digest, &time).await
        })
        .await
}

/// Checks that `link` leads to the same run in a second window and in `kvorum replay`.
async fn assert_link_reproduces_run(link: &str, digest: &str, time: &str) -> Outcome {
    Window::LAPTOP
        .open_at(link, async |page| {
            stories::check_same_run_from_link(page, (link, digest, time)).await?;

            // A truncated link is rejected with a reason, and the app keeps working.
            let truncated = &link[..link.len() - 7];
            page.open_app(&format!("?other#{}", truncated.split_once('#').expect("a link").1))
                .await?;
            page.wait_for_text("This link is damaged").await?;
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await?;

    let output = binary::command(&["replay", link, "--json"]).output()?;
    let replay: Value = serde_json::from_slice(&output.stdout)?;
    assert_eq!(replay["digest"], json!(digest));
    Ok(())
}

/// Counts how often any canvas is cleared over about 20 frames.
const COUNT_REDRAWS: &str = "
    window.cleared ??= (() => {
        const counts = { all: 0 }, its = CanvasRenderingContext2D.prototype, clear = its.clearRect;
        its.clearRect = function (...area) { counts.all++; return clear.apply(this, area); };
        return counts;
    })();
    const before = cleared.all;
    const frames = left => new Promise(requestAnimationFrame)
        .then(() => left ? frames(left - 1) : cleared.all - before);
    return frames(20);";

/// Measures the ratio of cluster time to real time over 300 ms.
const MEASURE_PACE: &str = "
    const clock = () =>
        [parseFloat(document.getElementById('clock').innerText) * 1000, performance.now()];
    const [cluster, real] = clock();
    return new Promise(done => setTimeout(() => {
        const now = clock();
        done((now[0] - cluster) / (now[1] - real));
    }, 300));";

/// Resolves when the clock has just been painted. With late frames it lags by several of them.
const CLOCK_PAINTED: &str = "new Promise(painted => {
    const observer = new MutationObserver(() => painted(observer.disconnect()));
    const changes = { subtree: true, childList: true, characterData: true };
    observer.observe(document.getElementById('clock'), changes);
})";

#[tokio::test]
#[ignore = "thorough"]
async fn playback_keeps_the_chosen_speed_and_a_paused_app_does_not_redraw() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&paused", async |page| {
            page.click("button", "Next election").await?;
            page.wait_for_leader_except(&[]).await?;
            page.wait_for("no redraws", async || Ok(page.run_js(COUNT_REDRAWS).await? == 0))
                .await?;

            // Playing redraws the canvas.
            page.click("button", "Play").await?;
            page.wait_until("steady redraws", async || {
                Ok(page.run_js(COUNT_REDRAWS).await?.as_u64().filter(|count| *count > 10))
            })
            .await?;

            // `speed=1000` is real time. A stalled browser can only lower the pace, so retry on a
            // low value and fail on a high one.
            page.wait_for("real time", async || {
                let script = format!("return {CLOCK_PAINTED}.then(() => {{ {MEASURE_PACE} }})");
                let pace = page.run_js(&script).await?.as_f64().unwrap_or_default();
                assert!(pace < 2.0, "{pace} times as fast as real time");
                Ok(pace > 1.0 / 6.0)
            })
            .await?;

            // Pausing stops both the drawing and the clock.
            page.click("button", "Pause").await?;
            page.wait_for("no redraws", async || Ok(page.run_js(COUNT_REDRAWS).await? == 0))
                .await?;
            assert_eq!(page.run_js(MEASURE_PACE).await?, 0, "no time passes");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn details_adds_the_jump_and_zoom_buttons_to_the_timeline() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused&mode=watch", async |page| {
            page.find("slider", "Timeline").await?;
            page.wait_until_gone("button", "Zoom in").await?;

            page.click("button", "Details").await?;
            page.wait_for_text_in("contentinfo", "Playback", "Jump to").await?;
            page.click("button", "Next election").await?;
            page.wait_for_leader_except(&[]).await?;

            page.click("button", "Zoom in").await?;
            let zoom_out = ("button", "Zoom out");
            page.wait_for_js_on_element(
                "a zoomed timeline",
                zoom_out,
                "it => !it.disabled",
                Value::Null,
            )
            .await?;
            Ok(())
        })
        .await
}

/// Makes every frame appear late to the page. From the tenth on, records which details change
/// within frames, and which between.
const LATE_FRAMES: &str = "
    const ask = requestAnimationFrame,
        seen = window.seen = { within: new Set(), between: new Set() };
    let time = performance.now(), frames = 0;
    const note = (where, changes) =>
        frames > 10 && changes.forEach(it => where.add(it.attributeName ?? 'clock'));
    const observer = new MutationObserver(changes => note(seen.between, changes));
    observer.observe(
        document.body,
        { subtree: true, attributeFilter: ['stroke-dashoffset', 'aria-valuetext'] }
    );
    observer.observe(document.getElementById('clock'), { subtree: true, characterData: true });
    window.requestAnimationFrame = frame => ask(() => {
        frames++;
        frame(time += 40);
        note(seen.within, observer.takeRecords());
    });";

#[tokio::test]
#[ignore = "thorough"]
async fn a_slow_device_updates_the_clock_rings_and_slider_only_between_frames() -> Outcome {
    Window::PHONE
        .open("?seed=42&speed=200", async |page| {
            page.wait_for_leader_except(&[]).await?;
            page.run_js(LATE_FRAMES).await?;

            // Wait until the clock, the timer rings, and the slider have each been updated.
            let count_updated = "return new Set([...seen.within, ...seen.between]).size";
            page.wait_for("three details", async || Ok(page.run_js(count_updated).await? == 3))
                .await?;

            // None of those updates happened during a frame.
            assert_eq!(page.run_js("return [...seen.within]").await?, json!([]));
            Ok(())
        })
        .await
}
