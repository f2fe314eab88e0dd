//! Injecting faults into messages, links, and the whole network by mouse, touch, and keyboard.

use driver::{Outcome, Page, Window};
use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

/// A five-node cluster, paused at time zero.
const PAUSED: &str = "?seed=42&paused";

#[tokio::test]
async fn a_message_can_be_inspected_delayed_and_dropped() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            step_until_messages_are_in_flight(page).await?;

            // Open the second message in the list with the keyboard.
            page.press_keys("m").await?;
            page.find("dialog", "Messages in flight").await?;
            page.wait_for("the focus on the first message", async || {
                let (role, name) = page.focused_role_and_name().await?;
                Ok(role == "button" && name.starts_with("PreVote "))
            })
            .await?;
            page.press_keys(Key::Down + "").await?;
            page.press_keys(Key::Enter + "").await?;
            let dialog = wait_for_message_dialog(page).await?;
            page.wait_for_text_in("dialog", &dialog, "PreVote").await?;

            page.click("summary", "Fields").await?;
            page.wait_for_text_in("dialog", &dialog, "lastLogIndex 0").await?;

            // *Delay* postpones its arrival by 50 ms.
            let original_ms = arrival_time_ms(page, &dialog).await?;
            page.click("button", "Delay").await?;
            page.wait_for("a later arrival", async || {
                Ok(arrival_time_ms(page, &dialog).await? == original_ms + 50)
            })
            .await?;

            // A delay that you type stays in the field when the card updates.
            page.press_keys(Key::Tab + "200").await?;
            for delay_ms in [250, 450] {
                page.click("button", "Delay").await?;
                page.wait_for(&format!("a total delay of {delay_ms} ms"), async || {
                    let arrival_ms = arrival_time_ms(page, &dialog).await?;
                    Ok(arrival_ms == original_ms + delay_ms)
                })
                .await?;
            }

            page.click("button", "Drop").await?;
            page.wait_for_text("is no longer in flight.").await?;
            assert_eq!(page.find_all("dialog", &dialog).await?.len(), 0, "the dialog closes");
            page.wait_for_text("dropped manually").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn clicking_a_moving_message_opens_it_and_pauses_playback() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&nodes=2&speed=50", async |page| {
            page.fast_forward(page.wait_for_leader_except(&[])).await?;

            // Keep clicking halfway between the two nodes until a message passes by.
            let midpoint = page.midpoint_between_cards(1, 2).await?;
            page.wait_for("a message under the pointer", async || {
                click_at(page, midpoint).await?;
                let opened = page.run_js(OPEN_DIALOG_NAME).await?;
                Ok(opened.as_str().is_some_and(|name| name.starts_with("Message m")))
            })
            .await?;

            page.find("button", "Play").await?;
            page.wait_for_text("Paused to give you time to read.").await?;

            page.press_keys(Key::Escape + "").await?;
            page.wait_for("a closed dialog", async || {
                Ok(page.run_js(OPEN_DIALOG_NAME).await?.is_null())
            })
            .await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_link_can_be_cut_made_lossy_and_restored() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            click_at(page, page.midpoint_between_cards(1, 2).await?).await?;
            page.find("dialog", "Link between n1 and n2").await?;

            // Cutting one direction leaves the other alone.
            page.click("button", "Cut n1 → n2").await?;
            page.find("button", "Restore n1 → n2").await?;
            page.find("button", "Cut n2 → n1").await?;
            page.click("button", "Restore n1 → n2").await?;
            page.find("button", "Cut n1 → n2").await?;

            // Add some message loss.
            page.find("slider", "Loss n2 → n1").await?.send_keys(Key::Right + "").await?;
            page.wait_for("a lossy link", async || Ok(modified_link_style(page).await? == "lossy"))
                .await?;
            page.press_keys(Key::Escape + "").await?;

            // Reopen the link with the keyboard, from n2's card, and reset it.
            page.press_enter_on("button", "Actions for n2").await?;
            page.press_enter_on("button", "Network links…").await?;
            page.find("group", "Network links for n2").await?;
            page.wait_for("the first of its links", async || {
                let (_, name) = page.focused_role_and_name().await?;
                Ok(name == "Link to n1 slow or lossy")
            })
            .await?;
            page.press_keys(Key::Enter + "").await?;
            page.find("dialog", "Link between n1 and n2").await?;
            page.press_enter_on("button", "Back to normal").await?;
            page.wait_for("a normal link", async || {
                Ok(modified_link_style(page).await?.is_empty())
            })
            .await?;

            // Cut and restore both directions at once.
            page.click("button", "Cut both ways").await?;
            page.find("button", "Restore n1 → n2").await?;
            page.click("button", "Restore both ways").await?;
            page.find("button", "Cut n2 → n1").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn dragging_a_line_partitions_the_cluster_unless_it_misses_or_is_canceled() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            let view = page.bounds_of("main", "Cluster view").await?;
            let left = view.x + 20.0;
            let right = view.x + view.width - 20.0;

            // A line just below n1 separates it from the other four.
            let below = page.card_center(1).await?.1 + 90.0;
            page.drag([(left, below), (left + 200.0, below), (right, below)]).await?;
            page.wait_for_text_in("group", "n1", "side").await?;
            page.wait_for_text_in("list", "The cluster now", "Split 1 | 4").await?;
            page.click("button", "Heal").await?;
            page.wait_for("no sides", async || Ok(!shows_partition(page).await?)).await?;

            // A line above all the cards separates nothing.
            let top = view.y + 4.0;
            page.drag([(left, top), (left + 200.0, top), (right, top)]).await?;
            page.wait_for_text("That line doesn't split the network").await?;

            // Escape cancels a line that is being drawn.
            page.send_mouse_event("mousePressed", (left, below)).await?;
            page.send_mouse_event("mouseMoved", (right, below)).await?;
            page.wait_for_text_in("group", "n1", "side").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for("no sides", async || Ok(!shows_partition(page).await?)).await?;
            page.send_mouse_event("mouseReleased", (right, below)).await?;
            assert!(
                !shows_partition(page).await?,
                "a canceled line must not partition the cluster"
            );
            Ok(())
        })
        .await
}

/// Projector mode scales the app up, so pointer positions have to be scaled too.
#[tokio::test]
#[ignore = "thorough"]
async fn on_a_projector_a_click_opens_a_link_and_a_line_partitions_the_cluster() -> Outcome {
    Window::LAPTOP
        .open(&format!("{PAUSED}&projector"), async |page| {
            click_at(page, page.midpoint_between_cards(1, 2).await?).await?;
            page.find("dialog", "Link between n1 and n2").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Link between n1 and n2").await?;

            // A line between n2 and n3 separates the two lowest cards from the rest.
            let view = page.bounds_of("main", "Cluster view").await?;
            let left = view.x + 20.0;
            let right = view.x + view.width - 20.0;
            let between = (page.card_center(2).await?.1 + page.card_center(3).await?.1) / 2.0;
            page.drag([(left, between), (left + 200.0, between), (right, between)]).await?;
            page.wait_for_text_in("list", "The cluster now", "Split").await?;
            for (node, side) in [(1, "A"), (2, "A"), (5, "A"), (3, "B"), (4, "B")] {
                page.wait_for_text_in("group", &format!("n{node}"), &format!("side {side}"))
                    .await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_swipe_partitions_the_cluster_without_scrolling_the_page() -> Outcome {
    Window { width: 390, height: 844, ..Window::LAPTOP }
        .open(&format!("{PAUSED}&mode=watch"), async |page| {
            page.enable_touch().await?;
            let view = page.bounds_of("main", "Cluster view").await?;
            let (x, y) = page.card_center(1).await?;

            // Swipe across the view between n1 and the next row of cards. A touch too close to a
            // card would select it.
            let below = y + (page.card_center(5).await?.1 - y) * 0.3;
            page.send_touch_event("touchStart", Some((view.x + 8.0, below))).await?;
            for step in 1..=8 {
                let at = view.x + 8.0 + f64::from(step) * (view.width - 16.0) / 8.0;
                page.send_touch_event("touchMove", Some((at, below))).await?;
            }
            page.wait_until("the sides of the line", async || {
                Ok(shows_partition(page).await?.then_some(()))
            })
            .await?;

            // Lifting the finger applies the partition.
            page.send_touch_event("touchEnd", None).await?;
            page.wait_for_text_in("list", "The cluster now", "1 | 4").await?;
            assert!(shows_partition(page).await?, "n1 at {x},{y} is partitioned from the others");
            let scrolled = page.run_js("return [scrollX, scrollY]").await?;
            assert_eq!(scrolled, json!([0, 0]), "the page stays where it is");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_chaos_slider_injects_faults_and_restore_all_clears_them() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=2000", async |page| {
            // Turn chaos all the way up, and wait for a fault.
            page.find("slider", "Chaos").await?.send_keys(Key::End + "").await?;
            page.wait_for_text_in("list", "The cluster now", "Chaos 100 %").await?;
            page.wait_until("something broken", async || {
                Ok(page.find("button", "Restore all").await?.is_enabled().await?.then_some(()))
            })
            .await?;

            // Turn it off again.
            page.click("button", "Pause").await?;
            page.find("slider", "Chaos").await?.send_keys(Key::Home + "").await?;
            page.wait_for("no chip", async || {
                let chips = page.text_of("list", "The cluster now").await?;
                Ok(!chips.contains("Chaos"))
            })
            .await?;

            // The button is disabled if the faults have already ended on their own.
            let restore_all = page.find("button", "Restore all").await?;
            if restore_all.is_enabled().await? {
                page.click_element(&restore_all).await?;
            }
            page.wait_for("nothing broken", async || {
                Ok(!page.find("button", "Restore all").await?.is_enabled().await?)
            })
            .await?;
            page.wait_for_text_in("list", "The cluster now", "of 5").await?;
            assert!(!shows_partition(page).await?);
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_latency_range_is_one_slider_with_two_thumbs() -> Outcome {
    let story = async |page: &Page| {
        // Both thumbs share a track.
        let track = page.bounds_of("slider", "Latency, minimum").await?;
        let other_track = page.bounds_of("slider", "Latency, maximum").await?;
        assert_eq!(
            (track.x, track.y, track.width),
            (other_track.x, other_track.y, other_track.width)
        );

        let y = track.y + track.height / 2.0;
        let left_end = (track.x + 2.0, y);
        let right_end = (track.x + track.width - 2.0, y);

        // A click on the track moves the nearer thumb.
        page.drag([left_end; 3]).await?;
        page.wait_for_text_in("group", "Latency", "1–20 ms").await?;
        page.drag([right_end; 3]).await?;
        page.wait_for_text_in("group", "Latency", "1–1000 ms").await?;

        // One thumb pushes the other along, and can be dragged away from it again.
        page.find("slider", "Latency, minimum").await?.send_keys(Key::End + "").await?;
        page.wait_for_text_in("group", "Latency", "Latency 1000 ms").await?;
        let left_half_of_thumb = (track.x + track.width - 12.0, y);
        page.drag([left_half_of_thumb, (track.x + 50.0, y), left_end]).await?;
        page.wait_for_text_in("group", "Latency", "1–1000 ms").await?;
        Ok(())
    };
    Window::LAPTOP.open(PAUSED, story).await
}

async fn click_at(page: &Page, point: (f64, f64)) -> WebDriverResult<()> {
    page.send_mouse_event("mousePressed", point).await?;
    page.send_mouse_event("mouseReleased", point).await?;
    Ok(())
}

/// Returns the name of the dialog that's open in the cluster view, or null.
const OPEN_DIALOG_NAME: &str =
    "return document.querySelector('.stage [role=dialog]')?.ariaLabel ?? null";

/// Waits for a message's dialog to open, and returns its name.
async fn wait_for_message_dialog(page: &Page) -> WebDriverResult<String> {
    page.wait_until("the card of a message", async || {
        let name = page.run_js(OPEN_DIALOG_NAME).await?;
        Ok(name.as_str().filter(|name| name.starts_with("Message m")).map(str::to_owned))
    })
    .await
}

/// Returns how the link with custom settings is drawn: "slow", "lossy", or "other". Returns an
/// empty string if all links are normal.
async fn modified_link_style(page: &Page) -> WebDriverResult<String> {
    let script = "const line = document.querySelector('.links line[stroke*=link-odd]');
        const states = { '14 6': 'slow', '3.5 5': 'lossy' };
        return line ? states[line.getAttribute('stroke-dasharray')] ?? 'other' : ''";
    Ok(page.run_js(script).await?.as_str().unwrap_or_default().to_owned())
}

async fn step_until_messages_are_in_flight(page: &Page) -> WebDriverResult<()> {
    page.wait_for("a message in flight", async || {
        page.press_keys(".").await?;
        page.press_keys("m").await?;
        let list = page.text_of("dialog", "Messages in flight").await?;
        page.press_keys(Key::Escape + "").await?;
        Ok(!list.contains("No message"))
    })
    .await
}

/// Reads the arrival time from a message's dialog. For `arrives at 0.215 s`, it returns 215.
async fn arrival_time_ms(page: &Page, dialog: &str) -> WebDriverResult<u64> {
    let text = page.text_of("dialog", dialog).await?;
    let time = text.split_once("arrives at ").map(|(_, rest)| rest);
    let digits: Option<String> = time
        .and_then(|rest| rest.split(' ').next())
        .map(|time| time.chars().filter(char::is_ascii_digit).collect());
    Ok(digits.and_then(|digits| digits.parse().ok()).unwrap_or_else(|| panic!("{text}")))
}

/// Whether any card says on which side of a partition it is.
async fn shows_partition(page: &Page) -> WebDriverResult<bool> {
    Ok(page.run_js("return document.querySelector('.card[data-side]') !== null").await? == true)
}
