//! Layout from a phone to a laptop: nothing overflows, and no card covers another.

use driver::layout::{FIND_TRUNCATED_CONTROLS, poll_cards_fit};
use driver::states::{link_to_run_with_violation, resize_and_wait_for_layout};
use driver::{ColorScheme, Outcome, Page, Window};
use kvorum_raft::Rule;
use serde_json::{Value, json};
use thirtyfour::ElementRect;
use thirtyfour::error::WebDriverResult;

use super::MEASURE;

const SIZES: [(u32, u32); 5] = [(390, 844), (844, 390), (768, 1024), (1280, 720), (1440, 900)];
const VIOLATION_CHIP: &str = "Safety violated: committed entry lost. Show the checks";

#[tokio::test]
#[ignore = "thorough"]
async fn cards_fit_for_every_cluster_size_and_screen() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            for nodes in [3, 5, 7, 25, 51] {
                page.resize(1440, 900).await?;
                page.submit_console_command(&format!("cluster {nodes} seed 42")).await?;
                page.wait_for_text_in("list", "The cluster now", &format!("of {nodes}")).await?;

                for (width, height) in SIZES {
                    page.resize(width, height).await?;
                    let context = format!("{nodes} nodes at {width}x{height}");
                    page.wait_until(&format!("cards on the stage with {context}"), async || {
                        poll_cards_fit(page, nodes, f64::from(width)).await
                    })
                    .await?;
                }
            }
            Ok(())
        })
        .await
}

/// The smallest screen that WCAG demands, and common small phones.
#[tokio::test]
#[ignore = "thorough"]
async fn the_cluster_and_menu_fit_on_the_smallest_phones() -> Outcome {
    Window { width: 320, height: 568, ..Window::LAPTOP }
        .open("?seed=42&paused", async |page| {
            for (width, height) in [(320, 568), (320, 256), (360, 640), (375, 667)] {
                page.resize(width, height).await?;
                page.wait_until(&format!("cards on the stage at {width}x{height}"), async || {
                    poll_cards_fit(page, 5, f64::from(width)).await
                })
                .await?;
                let cluster_view = page.bounds_of("main", "Cluster view").await?;
                assert!(cluster_view.height >= 180.0, "{width}x{height}: {cluster_view:?}");

                // No button in the header or the menu sticks out sideways.
                page.click("button", "Menu").await?;
                for button in ["Lessons", "Data", "Menu", "Share…", "Saved runs…", "Search", "Help"]
                {
                    let area = page.bounds_of("button", button).await?;
                    let (left, right) = (area.x, area.x + area.width);
                    assert!(
                        left >= 0.0 && right <= f64::from(width),
                        "{button}, {width}: {area:?}"
                    );
                }
                page.click("button", "Menu").await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn five_logs_fit_between_the_drawers_in_a_short_window() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.click("button", "Next election").await?;
            page.wait_for_leader_except(&[]).await?;

            page.resize(1366, 650).await?;
            page.switch_view("Logs").await?;
            let logs = ("group", "Logs, scrollable sideways");
            let fits_without_scrolling = "it => it.scrollHeight <= it.clientHeight";
            page.wait_for_js_on_element(
                "five whole rows",
                logs,
                fits_without_scrolling,
                Value::Null,
            )
            .await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn disabling_a_rule_does_not_move_the_view_switcher() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            for (width, height) in SIZES {
                page.resize(width, height).await?;
                page.switch_view("Rules").await?;
                let before = page.bounds_of("combobox", "More views").await?;

                page.click("switch", Rule::SessionsInSnapshots.about().name).await?;
                page.wait_for_text_in("list", "The cluster now", "sessions-in-snapshots off")
                    .await?;
                let after = page.bounds_of("combobox", "More views").await?;
                assert_eq!((before.x, before.y), (after.x, after.y), "{width}x{height}");

                // Enable the rule again for the next size.
                page.click("switch", Rule::SessionsInSnapshots.about().name).await?;
                page.wait_for("all rules on again", async || {
                    let now = page.text_of("list", "The cluster now").await?;
                    Ok(now.contains("sessions-in-snapshots was off"))
                })
                .await?;
            }
            Ok(())
        })
        .await
}

/// The warnings have to fit on the header's single line.
#[tokio::test]
#[ignore = "thorough"]
async fn status_warnings_do_not_move_the_cluster_view() -> Outcome {
    const SIZES: [(u32, u32); 2] = [(1280, 720), (1440, 900)];
    let bounds_at_each_size = async |page: &Page| {
        let mut stages = Vec::new();
        for size in SIZES {
            resize_and_wait_for_layout(page, size).await?;
            stages.push(cluster_view_bounds(page).await?);
        }
        WebDriverResult::Ok(stages)
    };
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            let original = bounds_at_each_size(page).await?;

            // A safety violation.
            page.open_app(&link_to_run_with_violation()).await?;
            page.find("button", VIOLATION_CHIP).await?;
            // The notice about the shared run has a row of its own.
            page.click("button", "OK: close this message").await?;
            assert_eq!(bounds_at_each_size(page).await?, original, "broken");

            // Viewing the past.
            page.click("button", "Step back").await?;
            page.wait_for_text_in("list", "The cluster now", "In the past").await?;
            assert_eq!(bounds_at_each_size(page).await?, original, "the past");

            // A partition and a lost quorum.
            page.submit_console_command("partition n1 | n2 n3").await?;
            page.wait_for_text_in("list", "The cluster now", "Split 1 | 2").await?;
            page.submit_console_command("kill n1").await?;
            page.wait_for_text_in("list", "The cluster now", "No quorum: 1 of 3").await?;
            assert_eq!(bounds_at_each_size(page).await?, original, "partitioned");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_phone_hides_the_suggestion_to_make_room_for_a_violation() -> Outcome {
    Window::PHONE
        .open(&link_to_run_with_violation().replacen('?', "?mode=watch", 1), async |page| {
            page.find("button", VIOLATION_CHIP).await?;

            let is_suggestion_visible =
                "return document.querySelector('.next-step').checkVisibility()";
            assert_eq!(page.run_js(is_suggestion_visible).await?, false);
            Ok(())
        })
        .await
}

/// Selected options are fully visible: the client, the node, the consistency of a read, the state
/// of a disk.
#[tokio::test]
#[ignore = "thorough"]
async fn no_dropdown_truncates_its_selected_option() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.click("tab", "Inspector").await?;
            page.click("button", "More").await?;
            page.find("combobox", "Client").await?;

            // The second pass adds the compare-and-set fields and the *Two branches* view.
            for comparing in [false, true] {
                for (width, height) in SIZES {
                    page.resize(width, height).await?;
                    let cut = page.run_js(FIND_TRUNCATED_CONTROLS).await?;
                    assert_eq!(cut, json!([]), "comparing: {comparing}, {width}x{height}");
                }
                page.resize(1440, 900).await?;
                if !comparing {
                    page.click("button", "Compare-and-set…").await?;
                    page.find("textbox", "Expected").await?;
                    page.switch_view("Two branches").await?;
                }
            }
            Ok(())
        })
        .await
}

/// Faults are listed in the header, which must not wrap on a phone or a projector.
#[tokio::test]
#[ignore = "thorough"]
async fn a_disk_fault_or_partition_does_not_move_the_cluster_view() -> Outcome {
    Window::PHONE
        .open("?seed=42&paused&nodes=25", async |page| {
            for (nodes, (width, height), projector) in
                [(25, (390, 844), false), (5, (390, 844), false), (5, (1280, 720), true)]
            {
                let context = format!("{nodes} nodes at {width}x{height}");
                page.submit_palette_command(&format!("cluster {nodes} seed 42")).await?;
                page.wait_for_text_in("list", "The cluster now", &format!("of {nodes}")).await?;
                resize_and_wait_for_layout(page, (width, height)).await?;
                page.click("button", "Next election").await?;
                page.wait_for_leader_except(&[]).await?;
                if projector {
                    page.press_keys("p").await?;
                    page.wait_until_gone("button", "Split").await?;
                }
                page.find("main", "Cluster view").await?;

                let original = cluster_view_bounds(page).await?;
                for (line, status) in
                    [("disk n1 lies", "disk of n1 lies"), ("partition n1 | n2", "1 | 1")]
                {
                    page.submit_palette_command(line).await?;
                    page.wait_for_text_in("list", "The cluster now", status).await?;
                    assert_eq!(cluster_view_bounds(page).await?, original, "{line}, {context}");
                }
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn projector_mode_fits_both_the_guide_and_the_cluster() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&paused", async |page| {
            page.click("button", "Lessons").await?;
            page.click("button", "First election").await?;
            page.find("region", "Guide").await?;

            // Enter projector mode, which hides the fault controls.
            page.find("main", "Cluster view").await?.focus().await?;
            page.press_keys("p").await?;
            page.wait_until_gone("button", "Split").await?;

            for (width, height) in [(1280, 720), (1440, 900), (390, 844)] {
                resize_and_wait_for_layout(page, (width, height)).await?;
                page.wait_until(&format!("cards on the stage at {width}x{height}"), async || {
                    poll_cards_fit(page, 5, f64::from(width)).await
                })
                .await?;

                let guide = page.bounds_of("region", "Guide").await?;
                let cluster_view = page.bounds_of("main", "Cluster view").await?;
                assert!(guide.x >= 0.0, "{width}x{height}: {guide:?}");
                assert!(guide.x + guide.width <= f64::from(width), "{width}x{height}: {guide:?}");
                // A wide window has the guide beside the cluster, and a phone has it below.
                let gap = if width >= 900 {
                    guide.x - cluster_view.x - cluster_view.width
                } else {
                    guide.y - cluster_view.y - cluster_view.height
                };
                assert!(gap >= 0.0, "{width}x{height}: {guide:?}");
                assert!(guide.y + guide.height <= f64::from(height), "{width}x{height}: {guide:?}");
                assert!(cluster_view.height >= 280.0, "{width}x{height}: {cluster_view:?}");
            }
            Ok(())
        })
        .await
}

/// The position and size of the stage, as text.
async fn cluster_view_bounds(page: &Page) -> WebDriverResult<String> {
    let ElementRect { x, y, width, height } = page.bounds_of("main", "Cluster view").await?;
    Ok(format!("{width} by {height} at {x}, {y}"))
}

#[tokio::test]
async fn projector_mode_hides_controls_enlarges_cards_and_has_a_spotlight() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.click("button", "Next election").await?;
            page.wait_for_leader_except(&[]).await?;
            let before = page.bounds_of("group", "n1").await?;

            // `p` enters projector mode, which keeps the caption.
            page.press_keys("p").await?;
            page.wait_for_text_in(
                "region",
                "What has just happened",
                "wins a majority and becomes leader",
            )
            .await?;
            page.wait_for("no controls", async || {
                Ok(page.find_all("button", "Split").await?.is_empty())
            })
            .await?;
            page.wait_until("larger cards, each on the stage", async || {
                let after = page.bounds_of("group", "n1").await?;
                let is_larger = after.height > before.height;
                Ok(if is_larger { poll_cards_fit(page, 5, 1440.0).await? } else { None })
            })
            .await?;
            page.find("region", "What has just happened").await?;

            // `l` turns on a spotlight that follows the pointer.
            page.press_keys("l").await?;
            let light = "const light = document.querySelector('.spotlight');
                return getComputedStyle(light).display !== 'none'
                    && light.style.getPropertyValue('--x')";
            let cluster_view = page.find("main", "Cluster view").await?;
            page.wait_until("a spotlight around the pointer", async || {
                let pointer = page.driver().action_chain().move_to_element_center(&cluster_view);
                pointer.perform().await?;
                Ok(page.run_js(light).await?.as_str().filter(|x| x.ends_with("px")).map(drop))
            })
            .await?;

            // Turning both off brings the controls back.
            page.press_keys("lp").await?;
            page.find("button", "Split").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn an_embedded_page_shows_only_the_requested_parts_and_stores_nothing() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&embed", async |page| {
            for (query, shown, hidden) in [
                ("embed", ["Play", "Kill n1"], ["Set", "Menu"]),
                ("embed=stage,request", ["Set", "Kill n1"], ["Play", "Menu"]),
                ("embed=stage,timeline,events", ["Play", "Kill n1"], ["Set", "Split"]),
            ] {
                page.resize(960, 540).await?;
                page.open_app(&format!("?seed=42&paused&{query}")).await?;

                for name in shown {
                    page.find("button", name).await?;
                }
                page.find("link", "Open in Kvorum").await?;
                for name in hidden {
                    assert!(page.find_all("button", name).await?.is_empty(), "{name}, {query}");
                }

                // The layout holds in a wide frame and a narrow one.
                for (width, height) in [(960, 540), (390, 600)] {
                    page.resize(width, height).await?;
                    page.wait_until(&format!("cards on the stage with {query}"), async || {
                        poll_cards_fit(page, 5, f64::from(width)).await
                    })
                    .await?;
                    let measure = format!("return ({MEASURE})(0.25)");
                    page.wait_for(&format!("nothing covered at {width}x{height}"), async || {
                        Ok(page.run_js(&measure).await? == json!([]))
                    })
                    .await?;
                }

                let stored_key_count =
                    page.run_js("return Object.keys(sessionStorage).length").await?;
                assert_eq!(stored_key_count, 0, "{query}");
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn with_reduced_motion_messages_stay_still_while_time_passes() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.emulate_media(ColorScheme::Light, true).await?;
            page.open_app("?seed=42&speed=1&paused").await?;
            page.find("main", "Cluster view").await?;
            let blank = capture_canvas(page).await?;

            // Put n1's messages in flight for longer than any election timeout. At a thousandth of
            // real time, nothing else is sent or delivered for over a minute.
            page.submit_console_command("network latency 900ms").await?;
            page.submit_console_command("timeout n1").await?;
            let clock = page.text_of("timer", "Cluster time").await?;
            page.click("button", "Play").await?;
            let first = capture_canvas(page).await?;
            assert!(first != blank, "no messages were drawn");

            // The clock advances, but neither the canvas nor any animation does.
            page.wait_for("time that passes", async || {
                let now = page.text_of("timer", "Cluster time").await?;
                Ok(now != clock)
            })
            .await?;
            assert!(first == capture_canvas(page).await?, "the messages moved");
            let moving =
                "return document.getAnimations().filter(it => it.playState === 'running').length";
            assert_eq!(page.run_js(moving).await?, 0);
            Ok(())
        })
        .await
}

/// Returns the canvas as a data URL. It waits 40 frames first, because the app reads the system's
/// preferences only twice a second.
async fn capture_canvas(page: &Page) -> WebDriverResult<Value> {
    let picture = "const [done] = arguments;
        const canvas = document.getElementById('stage-canvas');
        const frames = left => left ? requestAnimationFrame(() => frames(left - 1))
            : done(canvas.toDataURL());
        frames(40);";
    Ok(page.driver().execute_async(picture, Vec::new()).await?.json().clone())
}
