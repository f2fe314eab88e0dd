//! The alternatives to the cluster view: logs, the space-time diagram, charts, and comparisons.

use driver::states::resize_and_wait_for_layout;
use driver::{Outcome, Window};
use serde_json::json;
use thirtyfour::{By, Key};

const FAST: &str = "?seed=42&speed=1000";

#[tokio::test]
#[ignore = "thorough"]
async fn the_logs_view_lists_every_node_and_arrow_keys_move_between_entries() -> Outcome {
    Window::LAPTOP
        .open(FAST, async |page| {
            let leader = page.wait_for_leader_except(&[]).await?;
            for value in ["blue", "green"] {
                page.submit_set("color", value, leader).await?;
                page.wait_for_response(&format!("set color {value}"), "success").await?;
            }

            // `w` opens the logs view.
            page.click("button", "Pause").await?;
            page.press_keys("w").await?;
            for node in 1..=5 {
                page.wait_for_text_in("table", "Logs of all nodes", &format!("n{node}")).await?;
            }

            // The focus starts on the latest entry, and Left moves to the one before it.
            page.driver()
                .execute(
                    "document.querySelector('.matrix button[tabindex=\"0\"]').focus()",
                    Vec::new(),
                )
                .await?;
            page.wait_for_text("set color green").await?;
            page.press_keys(Key::Left + "").await?;
            page.wait_for_text("set color blue").await?;
            Ok(())
        })
        .await
}

/// A card draws a log as a row of blocks. Their tooltips are built on hover, since building all of
/// them would be too slow.
#[tokio::test]
#[ignore = "thorough"]
async fn a_log_entry_gets_its_tooltip_on_hover() -> Outcome {
    const BLOCK: &str = ".block[data-entry='2'][data-safety=disk]";
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.press_keys("]").await?;
            page.wait_for_leader_except(&[]).await?;
            page.run_console_command("set color blue").await?;
            page.click("tab", "Events").await?;

            // Step until the write is on a disk but isn't committed yet.
            let block = page
                .wait_until("an entry on a disk that is not committed", async || {
                    page.click("button", "Step").await?;
                    let found = page.driver().find_all(By::Css(BLOCK)).await?;
                    Ok(found.into_iter().next())
                })
                .await?;
            assert_eq!(block.attr("title").await?, None, "no tooltip before the hover");

            let area = page.element_bounds(&block).await?;
            page.move_mouse_to((area.x + area.width / 2.0, area.y + area.height / 2.0)).await?;
            page.wait_for("a title", async || {
                let title = block.attr("title").await?.unwrap_or_default();
                let is_expected = title.starts_with("Entry 2, term 1: ")
                    && title.ends_with("(on disk, not known to be committed)");
                Ok(is_expected)
            })
            .await
            .map_err(Into::into)
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_logs_view_renders_only_visible_rows_but_arrow_keys_reach_all() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&nodes=51&speed=1000", async |page| {
            // Five simulated seconds are enough for the first entry to reach all 51 nodes.
            page.wait_for_leader_except(&[]).await?;
            let is_replicated = page.wait_for("an entry in every log", async || {
                let time = page.text_of("timer", "Cluster time").await?;
                let seconds = time.split(' ').next().and_then(|time| time.parse::<f64>().ok());
                Ok(seconds.is_some_and(|seconds| seconds > 5.0))
            });
            page.fast_forward(is_replicated).await?;

            // The logs view (`w`) renders only about a screenful of rows.
            page.click("button", "Pause").await?;
            page.press_keys("w").await?;
            page.wait_for_text_in("table", "Logs of all nodes", "n1").await?;
            let count_rows = "return document.querySelectorAll('.matrix tr[data-node]').length";
            page.wait_for("the rows that are seen", async || {
                let rows = page.run_js(count_rows).await?.as_u64().unwrap_or_default();
                Ok((10..30).contains(&rows))
            })
            .await?;

            // Down still visits every row.
            page.run_js("document.querySelector('.matrix button[data-node=\"1\"]').focus()")
                .await?;
            for node in 2..=51 {
                page.press_keys(Key::Down + "").await?;
                let read_focused_node = "return document.activeElement.dataset.node ?? ''";
                let wanted = node.to_string();
                page.wait_for(&format!("the log of n{node}"), async || {
                    let focused_node = page.run_js(read_focused_node).await?;
                    Ok(focused_node == wanted)
                })
                .await?;
            }
            page.wait_for_text("n51, Entry 1, term").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn clicking_the_space_time_diagram_jumps_to_that_time() -> Outcome {
    for screen in ["", "&projector"] {
        Window::LAPTOP
            .open(&format!("{FAST}{screen}"), async |page| {
                page.wait_for_leader_except(&[]).await?;
                page.click("button", "Pause").await?;
                let before = driver::states::read_paused_clock(page).await?;

                // Open the diagram with `d`, since projector mode hides the view switcher.
                page.press_keys("d").await?;
                page.wait_for_text("Show recent messages as a table").await?;
                let canvas = page.driver().find(By::Id("spacetime-canvas")).await?;
                let label = canvas.attr("aria-label").await?.unwrap_or_default();
                assert!(label.contains("messages arrived"), "{label}");

                // The present is at the right edge, so this clicks on the past.
                let area = page.element_bounds(&canvas).await?;
                let at = (area.x + area.width * 0.8, area.y + area.height / 2.0);
                page.send_mouse_event("mousePressed", at).await?;
                page.send_mouse_event("mouseReleased", at).await?;
                page.wait_for("another instant", async || {
                    Ok(page.text_of("timer", "Cluster time").await? != before)
                })
                .await?;

                // `v` returns to the cluster view.
                page.press_keys("v").await?;
                page.find("group", "n1").await?;
                Ok(())
            })
            .await?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn selecting_an_interval_in_the_charts_jumps_to_it() -> Outcome {
    Window::LAPTOP
        .open(FAST, async |page| {
            let leader = page.wait_for_leader_except(&[]).await?;
            page.submit_set("color", "blue", leader).await?;
            page.wait_for_response("set color blue", "success").await?;
            page.click("button", "Pause").await?;

            // `C` opens the charts.
            page.press_keys("C").await?;
            for chart in ["Throughput", "Commit latency", "Elections"] {
                page.find("heading", chart).await?;
                let drawing = format!(".chart svg[role=img][aria-label^=\"{chart}: \"]");
                page.driver().find(By::Css(drawing)).await?;
            }
            page.wait_for_text(&format!("n{leader} is leader in term")).await?;

            // Hovering selects an interval.
            let before = driver::states::read_paused_clock(page).await?;
            let overlay = page.driver().find(By::Css(".charts-over")).await?;
            page.driver()
                .action_chain()
                .move_to_element_with_offset(&overlay, -150, 0)
                .perform()
                .await?;
            page.wait_for_text("Selected").await?;

            // Click where the pointer is, because the chart's center may be past the end of the
            // run.
            page.driver().action_chain().click().perform().await?;
            page.wait_for("another instant", async || {
                Ok(page.text_of("timer", "Cluster time").await? != before)
            })
            .await?;

            // Return to the present with `n`, and jump again by keyboard, using the table of
            // intervals.
            page.press_keys("n").await?;
            page.wait_for("the end", async || {
                Ok(page.text_of("timer", "Cluster time").await? == before)
            })
            .await?;
            page.driver()
                .execute("document.querySelector('.diagram-table summary').focus()", Vec::new())
                .await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("table", "The latest intervals", &format!("n{leader}")).await?;
            page.press_keys(Key::Tab + "").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for("another instant", async || {
                Ok(page.text_of("timer", "Cluster time").await? != before)
            })
            .await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_charts_keep_their_time_axis_in_a_short_window() -> Outcome {
    const IS_AXIS_VISIBLE: &str = "const bottom = selector =>
            document.querySelector(selector).getBoundingClientRect().bottom;
        return bottom('.charts-axis') <= bottom('.charts') + 1";
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.press_keys("]").await?;
            page.wait_for_leader_except(&[]).await?;
            page.press_keys("C").await?;

            // The no-op entry is still on its way, so there's no latency to report.
            page.wait_for_text("median–").await?;
            for size in [(1366, 650), (390, 664)] {
                resize_and_wait_for_layout(page, size).await?;
                assert_eq!(page.run_js(IS_AXIS_VISIBLE).await?, json!(true), "{size:?}");
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn two_branches_offers_to_start_the_second_one() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&paused", async |page| {
            page.press_keys("y").await?;
            page.click("button", "Start the run").await?;
            page.wait_for_leader_except(&[]).await?;

            page.click("button", "Rewind and branch").await?;
            page.wait_for_text_in("region", "Where they differ", "identical so far").await?;

            page.click("button", "Kill n1").await?;
            page.wait_for_text_in("region", "Where they differ", "The branches first differ at")
                .await?;
            page.find("group", "n1 in A").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn two_states_compares_with_the_leader_until_a_moment_is_pinned() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&paused", async |page| {
            page.press_keys("]").await?;
            let leader = page.wait_for_leader_except(&[]).await?;

            page.press_keys("D").await?;
            page.wait_for_text("4 nodes differ").await?;
            let base = page.find("combobox", "Compare with").await?.prop("value").await?;
            assert_eq!(base, Some(leader.to_string()));

            page.click("button", "Pin this moment").await?;
            page.wait_for_text("You're at the pinned moment").await?;
            page.click("button", "Continue the run").await?;
            page.wait_for_text("5 nodes differ").await?;
            Ok(())
        })
        .await
}
