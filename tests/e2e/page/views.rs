//! The views of an instant: each opens, shows all nodes, and leads to another instant.

use driver::states::resize_and_wait_for_layout;
use driver::{Outcome, Window};
use serde_json::json;

const FAST: &str = "?seed=42&speed=1000";

#[tokio::test]
async fn the_logs_are_aligned_and_read_by_the_arrows() -> Outcome {
    Window::LAPTOP
        .open(FAST, async |page| {
            let leader = page.wait_for_leader_except(&[]).await?;
            for value in ["blue", "green"] {
                page.submit_set("color", value, leader).await?;
                page.wait_for_response(&format!("set color {value}"), "success").await?;
            }
            page.click("button", "Pause").await?;
            page.press_keys("w").await?;
            for node in 1..=5 {
                page.wait_for_text_in("table", "Logs of all nodes", &format!("n{node}")).await?;
            }
            page.driver()
                .execute(
                    "document.querySelector('.matrix button[tabindex=\"0\"]').focus()",
                    Vec::new(),
                )
                .await?;
            page.wait_for_text("set color green").await?;
            page.press_keys(thirtyfour::Key::Left + "").await?;
            page.wait_for_text("set color blue").await?;
            Ok(())
        })
        .await
}

/// A card draws a log as a row of blocks. Their tooltips are built on hover, since building all of
/// them would be too slow.
#[tokio::test]
async fn a_block_says_what_its_entry_does_once_it_is_pointed_at() -> Outcome {
    const BLOCK: &str = ".block[data-entry='2'][data-safety=disk]";
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.press_keys("]").await?;
            page.wait_for_leader_except(&[]).await?;
            page.run_console_command("set color blue").await?;
            page.click("tab", "Events").await?;
            let block = page
                .wait_until("an entry on a disk that is not committed", async || {
                    page.click("button", "Step").await?;
                    let found = page.driver().find_all(thirtyfour::By::Css(BLOCK)).await?;
                    Ok(found.into_iter().next())
                })
                .await?;
            assert_eq!(block.attr("title").await?, None, "nobody has pointed at it");
            let area = page.element_bounds(&block).await?;
            page.move_mouse_to((area.x + area.width / 2.0, area.y + area.height / 2.0)).await?;
            page.wait_until("a title", async || {
                let title = block.attr("title").await?.unwrap_or_default();
                let is_whole = title.starts_with("Entry 2, term 1: ")
                    && title.ends_with("(on disk, not known to be committed)");
                Ok(is_whole.then_some(()))
            })
            .await
            .map_err(Into::into)
        })
        .await
}

/// Fifty logs have thousands of entries: only visible ones are laid out, and the arrow keys reach
/// all of them.
#[tokio::test]
async fn of_many_logs_only_the_visible_ones_are_drawn() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&nodes=51&speed=1000", async |page| {
            page.wait_for_leader_except(&[]).await?;
            let is_replicated = page.wait_until("an entry in every log", async || {
                let time = page.text_of("timer", "Cluster time").await?;
                let seconds = time.split(' ').next().and_then(|time| time.parse::<f64>().ok());
                Ok(seconds.is_some_and(|seconds| seconds > 5.0).then_some(()))
            });
            page.fast_forward(is_replicated).await?;
            page.click("button", "Pause").await?;
            page.press_keys("w").await?;
            page.wait_for_text_in("table", "Logs of all nodes", "n1").await?;
            let rows = "return document.querySelectorAll('.matrix tr[data-node]').length";
            page.wait_until("the rows that are seen", async || {
                let rows = page.run_js(rows).await?.as_u64().unwrap_or_default();
                Ok((10..30).contains(&rows).then_some(()))
            })
            .await?;
            page.run_js("document.querySelector('.matrix button[data-node=\"1\"]').focus()")
                .await?;
            for node in 2..=51 {
                page.press_keys(thirtyfour::Key::Down + "").await?;
                let here = "return document.activeElement.dataset.node ?? ''";
                let wanted = node.to_string();
                page.wait_until(&format!("the log of n{node}"), async || {
                    let here = page.run_js(here).await?;
                    Ok((here == wanted).then_some(()))
                })
                .await?;
            }
            page.wait_for_text("n51, Entry 1, term").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_space_time_diagram_leads_to_an_instant_on_a_projector_too() -> Outcome {
    for screen in ["", "&projector"] {
        Window::LAPTOP
            .open(&format!("{FAST}{screen}"), async |page| {
                page.wait_for_leader_except(&[]).await?;
                page.click("button", "Pause").await?;
                let before = driver::states::read_paused_clock(page).await?;
                // A projector has no row of views until one is shown; it has the keys.
                page.press_keys("d").await?;
                page.wait_for_text("Show recent messages as a table").await?;
                let canvas = page.driver().find(thirtyfour::By::Id("spacetime-canvas")).await?;
                let said = canvas.attr("aria-label").await?.unwrap_or_default();
                assert!(said.contains("messages arrived"), "{said}");
                // Some time before now, which is at the right.
                let area = page.element_bounds(&canvas).await?;
                let at = (area.x + area.width * 0.8, area.y + area.height / 2.0);
                page.send_mouse_event("mousePressed", at).await?;
                page.send_mouse_event("mouseReleased", at).await?;
                page.wait_until("another instant", async || {
                    Ok((page.text_of("timer", "Cluster time").await? != before).then_some(()))
                })
                .await?;
                page.press_keys("v").await?;
                page.find("group", "n1").await?;
                Ok(())
            })
            .await?;
    }
    Ok(())
}

#[tokio::test]
async fn the_charts_tell_an_interval_and_lead_to_it() -> Outcome {
    Window::LAPTOP
        .open(FAST, async |page| {
            let leader = page.wait_for_leader_except(&[]).await?;
            page.submit_set("color", "blue", leader).await?;
            page.wait_for_response("set color blue", "success").await?;
            page.click("button", "Pause").await?;
            page.press_keys("C").await?;
            for chart in ["Throughput", "Commit latency", "Elections"] {
                page.find("heading", chart).await?;
                let drawing = format!(".chart svg[role=img][aria-label^=\"{chart}: \"]");
                page.driver().find(thirtyfour::By::Css(drawing)).await?;
            }
            page.wait_for_text(&format!("n{leader} is leader in term")).await?;
            // The charts go to the end of the branch, whatever instant is shown.
            let before = driver::states::read_paused_clock(page).await?;
            let over = page.driver().find(thirtyfour::By::Css(".charts-over")).await?;
            page.driver()
                .action_chain()
                .move_to_element_with_offset(&over, -150, 0)
                .perform()
                .await?;
            page.wait_for_text("Selected").await?;
            // At the pointer: the middle may lie beyond the end.
            page.driver().action_chain().click().perform().await?;
            page.wait_until("another instant", async || {
                Ok((page.text_of("timer", "Cluster time").await? != before).then_some(()))
            })
            .await?;
            // The same by keyboard: the intervals are a table of buttons.
            page.press_keys("n").await?;
            page.wait_until("the end", async || {
                Ok((page.text_of("timer", "Cluster time").await? == before).then_some(()))
            })
            .await?;
            page.driver()
                .execute("document.querySelector('.diagram-table summary').focus()", Vec::new())
                .await?;
            page.press_keys(thirtyfour::Key::Enter + "").await?;
            page.wait_for_text_in("table", "The latest intervals", &format!("n{leader}")).await?;
            page.press_keys(thirtyfour::Key::Tab + "").await?;
            page.press_keys(thirtyfour::Key::Enter + "").await?;
            page.wait_until("another instant", async || {
                Ok((page.text_of("timer", "Cluster time").await? != before).then_some(()))
            })
            .await?;
            Ok(())
        })
        .await
}

#[tokio::test]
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
