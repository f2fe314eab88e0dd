//! Time travel on the page: seeking back, forking, comparing, sharing, and reloading.

use std::path::Path;

use driver::stories::{self, FAST_QUERY, read_share_dialog, wait_until_saved};
use driver::{Outcome, Page, Site, Window};
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};
use serde_json::{Value, json};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use crate::binary;

#[tokio::test]
async fn a_user_seeks_back_forks_compares_and_shares() -> Outcome {
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}{FAST_QUERY}", site.url()), async |page| {
            stories::check_rewind_and_fork(page).await?;
            let (link, digest, time) = read_share_dialog(page).await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            opens_elsewhere(&link, &digest, &time).await
        })
        .await
}

/// In a browser without stored runs, and natively.
async fn opens_elsewhere(link: &str, digest: &str, time: &str) -> Outcome {
    Window::LAPTOP
        .open_at(link, async |page| {
            stories::check_same_run_from_link(page, (link, digest, time)).await?;
            // A truncated link is refused with a reason, and the page keeps showing the current
            // run.
            let cut = &link[..link.len() - 7];
            page.open_app(&format!("?other#{}", cut.split_once('#').expect("a link").1)).await?;
            page.wait_for_text("This link is damaged").await?;
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await?;
    let kvorum = binary::command(&["replay", link, "--json"]).output()?;
    let object: Value = serde_json::from_slice(&kvorum.stdout)?;
    assert_eq!(object["digest"], json!(digest), "natively it comes to the same");
    Ok(())
}

/// How often a canvas is cleared in so many frames.
const CLEARED: &str = "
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
const PACE: &str = "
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
async fn time_passes_at_the_chosen_speed_and_a_still_page_draws_nothing() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&paused", async |page| {
            page.click("button", "Next election").await?;
            page.wait_for_leader_except(&[]).await?;
            page.wait_until("rest", async || Ok((page.run_js(CLEARED).await? == 0).then_some(())))
                .await?;
            page.click("button", "Play").await?;
            page.wait_until("motion", async || {
                Ok(page.run_js(CLEARED).await?.as_u64().filter(|count| *count > 10))
            })
            .await?;
            // A stalled browser can only lower the pace, so retry on a low value and fail on a high
            // one.
            page.wait_until("real time", async || {
                let script = format!("return {CLOCK_PAINTED}.then(() => {{ {PACE} }})");
                let pace = page.run_js(&script).await?.as_f64().unwrap_or_default();
                assert!(pace < 2.0, "{pace} times as fast as life");
                Ok((pace > 1.0 / 6.0).then_some(()))
            })
            .await?;
            page.click("button", "Pause").await?;
            page.wait_until("rest", async || Ok((page.run_js(CLEARED).await? == 0).then_some(())))
                .await?;
            assert_eq!(page.run_js(PACE).await?, 0, "no time passes");
            Ok(())
        })
        .await
}

#[tokio::test]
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
async fn a_device_that_misses_frames_draws_clock_rings_and_slider_between_them() -> Outcome {
    Window::PHONE
        .open("?seed=42&speed=200", async |page| {
            page.wait_for_leader_except(&[]).await?;
            page.run_js(LATE_FRAMES).await?;
            let all = "return new Set([...seen.within, ...seen.between]).size";
            page.wait_until("three details", async || {
                Ok((page.run_js(all).await? == 3).then_some(()))
            })
            .await?;
            assert_eq!(page.run_js("return [...seen.within]").await?, json!([]));
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_qr_code_of_a_run_fills_the_screen() -> Outcome {
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}?seed=42&paused", site.url()), async |page| {
            page.press_keys("s").await?;
            page.click("button", "Show QR code").await?;
            let code = page.find("img", "QR code for this link").await?;
            let area = code.rect().await?;
            assert!(area.width.min(area.height) >= 800.0, "it fills the screen: {area:?}");
            page.press_keys(Key::Escape + "").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Share this run").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_run_goes_on_after_a_reload() -> Outcome {
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}{FAST_QUERY}", site.url()), stories::check_run_survives_reload)
        .await
}

#[tokio::test]
async fn a_run_damaged_in_the_storage_gives_a_notice() -> Outcome {
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}{FAST_QUERY}", site.url()), async |page| {
            let leader = page.wait_for_leader_except(&[]).await?;
            page.click_node_button(leader, "Kill").await?;
            page.click("button", "Pause").await?;
            let (_, digest, _) = read_share_dialog(page).await?;
            wait_until_saved(page, &digest).await?;
            storage(page, "run.text = run.text.replace('kill', 'pause'); runs.put(run)").await?;
            page.reload().await?;
            page.wait_for_text("Couldn't open the saved run").await?;
            page.wait_for_text("damaged").await?;
            page.click("button", "OK: close this message").await?;
            page.wait_for_leader_except(&[]).await?;
            page.click_menu_item("Saved runs…").await?;
            page.click("button", "Delete 5 nodes, seed 42").await?;
            page.wait_for_text("No earlier runs yet").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

#[tokio::test]
async fn without_storage_the_page_says_so_and_works() -> Outcome {
    const REFUSE: &str =
        "IDBFactory.prototype.open = () => { throw new DOMException('no', 'SecurityError') }";
    Window { init_script: REFUSE, ..Window::LAPTOP }
        .open("?seed=1&speed=2000", async |page| {
            page.wait_for_text("Your browser isn't storing data for this page").await?;
            page.wait_for_leader_except(&[]).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_file_is_opened_and_a_damaged_one_is_refused() -> Outcome {
    let mut playground = Playground::new(3, 9);
    let mut inputs = vec![Input::Speed(Speed::new(1_000))];
    inputs.extend(vec![Input::Advance(RealTime::from_millis(1)); 600]);
    inputs.push(Input::Console("set shape circle".to_string()));
    inputs.extend(vec![Input::Advance(RealTime::from_millis(1)); 400]);
    for input in inputs.into_iter().chain([Input::Pause]) {
        playground.apply(input).expect("all of it can be done");
    }
    let text = playground.archive().to_string();
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let (whole, cut) = (folder.join("whole.kvorum"), folder.join("cut.kvorum"));
    std::fs::write(&whole, &text)?;
    std::fs::write(&cut, &text[..text.len() - 9])?;

    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}?seed=42&paused", site.url()), async |page| {
            let choose = async |file: &Path| {
                page.press_keys("s").await?;
                page.find("dialog", "Share this run").await?;
                let field = thirtyfour::By::Css("dialog[open] input[type=file]");
                page.driver().find(field).await?.send_keys(file.to_string_lossy()).await
            };
            choose(&cut).await?;
            page.wait_for_text("This recording is damaged").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.000").await?;
            page.click("button", "OK: close this message").await?;

            choose(&whole).await?;
            page.wait_for_text_in("timer", "Cluster time", "1.000").await?;
            assert_eq!(read_share_dialog(page).await?.1, playground.digest().to_string());

            // A file dropped on the page is opened, too.
            page.open_app("?seed=43&paused").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.000").await?;
            let script = "const carried = new DataTransfer();
                carried.items.add(new File([arguments[0]], 'run.kvorum'));
                const drop = { dataTransfer: carried, bubbles: true, cancelable: true };
                document.body.dispatchEvent(new DragEvent('drop', drop));";
            page.driver().execute(script, vec![json!(text)]).await?;
            page.wait_for_text_in("timer", "Cluster time", "1.000").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

/// Runs a script on every stored run.
async fn storage(page: &Page, script: &str) -> WebDriverResult<()> {
    let script = format!(
        "const done = arguments[0];
        const open = indexedDB.open('kvorum');
        open.onsuccess = () => {{
            const change = open.result.transaction('runs', 'readwrite');
            const runs = change.objectStore('runs');
            const all = runs.getAll();
            all.onsuccess = () => all.result.forEach(run => {{ {script} }});
            change.oncomplete = () => {{ open.result.close(); done(true); }};
        }};"
    );
    page.driver().execute_async(&script, Vec::new()).await.map(drop)
}

/// A link of a version that behaved differently opens with every action at its time, and says so.
#[tokio::test]
async fn a_link_of_an_earlier_version_opens_and_says_that_it_differs() -> Outcome {
    let link = include_str!("../../recorded/link-1-before-mending.txt").trim();
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}?seed=1&paused#{link}", site.url()), async |page| {
            page.wait_for_text("replays the branch differently, starting at event").await?;
            page.wait_for_text_in("timer", "Cluster time", "4.700").await?;
            page.wait_for_text("shape = round").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}
