//! Faults by hand: a message is opened and dropped, a link is cut in one direction, a line
//! partitions the cluster, by mouse, touch and keyboard; and the dial for random faults.

use driver::{Outcome, Page, Window};
use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

/// Paused at the beginning.
const PAUSED: &str = "?seed=42&paused";

#[tokio::test]
async fn a_message_is_opened_by_key_read_delayed_and_dropped() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            first_messages(page).await?;
            page.press_keys("m").await?;
            page.find("dialog", "Messages in flight").await?;
            page.wait_until("the focus on the first message", async || {
                let (role, name) = page.focused_role_and_name().await?;
                Ok((role == "button" && name.starts_with("PreVote ")).then_some(()))
            })
            .await?;
            page.press_keys(Key::Down + "").await?;
            page.press_keys(Key::Enter + "").await?;
            let card = opened_message(page).await?;
            page.wait_for_text_in("dialog", &card, "PreVote").await?;
            page.click("summary", "Fields").await?;
            page.wait_for_text_in("dialog", &card, "last_log_index none").await?;
            let arrives = arrival(page, &card).await?;
            page.click("button", "Delay").await?;
            page.wait_until("a later arrival", async || {
                Ok((arrival(page, &card).await? == arrives + 50).then_some(()))
            })
            .await?;
            page.click("button", "Drop").await?;
            page.wait_for_text("is no longer in flight.").await?;
            assert_eq!(page.find_all("dialog", &card).await?.len(), 0, "the card closes");
            page.wait_for_text("dropped manually").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_click_opens_the_message_drawn_there() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&nodes=2&speed=50", async |page| {
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            // Halfway between two nodes while the cluster plays, until a message passes.
            let at = page.midpoint_between_cards(1, 2).await?;
            page.wait_until("a message under the pointer", async || {
                page.send_mouse_event("mousePressed", at).await?;
                page.send_mouse_event("mouseReleased", at).await?;
                let opened = page.run_js(OPENED).await?;
                Ok(opened.as_str().is_some_and(|name| name.starts_with("Message m")).then_some(()))
            })
            .await?;
            page.find("button", "Play").await?;
            page.wait_for_text("Paused to give you time to read.").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until("a closed card", async || {
                Ok(page.run_js(OPENED).await?.is_null().then_some(()))
            })
            .await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_link_is_cut_one_way_made_lossy_and_brought_back() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            let at = page.midpoint_between_cards(1, 2).await?;
            page.send_mouse_event("mousePressed", at).await?;
            page.send_mouse_event("mouseReleased", at).await?;
            page.find("dialog", "Link between n1 and n2").await?;
            page.click("button", "Cut n1 → n2").await?;
            page.find("button", "Restore n1 → n2").await?;
            page.find("button", "Cut n2 → n1").await?;
            page.click("button", "Restore n1 → n2").await?;
            page.find("button", "Cut n1 → n2").await?;
            page.find("slider", "Loss n2 → n1").await?.send_keys(Key::Right + "").await?;
            page.wait_until("a lossy link", async || {
                Ok((way(page).await? == "lossy").then_some(()))
            })
            .await?;
            page.press_keys(Key::Escape + "").await?;

            // The same by keyboard, from a node's card.
            page.tab_to("button", "Actions for n2").await?;
            page.press_keys(Key::Enter + "").await?;
            page.tab_to("button", "Network links…").await?;
            page.press_keys(Key::Enter + "").await?;
            page.find("group", "Network links for n2").await?;
            page.wait_until("the first of its links", async || {
                let (_, name) = page.focused_role_and_name().await?;
                Ok((name == "Link to n1 slow or lossy").then_some(()))
            })
            .await?;
            page.press_keys(Key::Enter + "").await?;
            page.find("dialog", "Link between n1 and n2").await?;
            page.tab_to("button", "Back to normal").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_until("a normal link", async || {
                Ok(way(page).await?.is_empty().then_some(()))
            })
            .await?;
            page.click("button", "Cut both ways").await?;
            page.find("button", "Restore n1 → n2").await?;
            page.click("button", "Restore both ways").await?;
            page.find("button", "Cut n2 → n1").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_line_partitions_the_cluster_and_one_beside_all_cards_does_not() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            let stage = page.bounds_of("main", "Cluster view").await?;
            let (left, right) = (stage.x + 20.0, stage.x + stage.width - 20.0);
            // Below n1, above the others.
            let below = page.card_center(1).await?.1 + 90.0;
            page.drag([(left, below), (left + 200.0, below), (right, below)]).await?;
            page.wait_for_text_in("group", "n1", "side").await?;
            page.wait_for_text_in("list", "The cluster now", "Split 1 | 4").await?;
            page.click("button", "Heal").await?;
            page.wait_until("no sides", async || Ok((!is_parted(page).await?).then_some(())))
                .await?;

            let top = stage.y + 4.0;
            page.drag([(left, top), (left + 200.0, top), (right, top)]).await?;
            page.wait_for_text("That line doesn't split the network").await?;

            // Escape cancels a line that is being drawn.
            page.send_mouse_event("mousePressed", (left, below)).await?;
            page.send_mouse_event("mouseMoved", (right, below)).await?;
            page.wait_for_text_in("group", "n1", "side").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until("no sides", async || Ok((!is_parted(page).await?).then_some(())))
                .await?;
            page.send_mouse_event("mouseReleased", (right, below)).await?;
            assert!(!is_parted(page).await?, "what was taken back is not done");
            Ok(())
        })
        .await
}

/// On a projector the page is drawn larger, and pointer positions must still be right.
#[tokio::test]
async fn on_a_projector_a_click_opens_a_link_and_a_line_partitions_the_cluster() -> Outcome {
    Window::LAPTOP
        .open(&format!("{PAUSED}&projector"), async |page| {
            let at = page.midpoint_between_cards(1, 2).await?;
            page.send_mouse_event("mousePressed", at).await?;
            page.send_mouse_event("mouseReleased", at).await?;
            page.find("dialog", "Link between n1 and n2").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Link between n1 and n2").await?;

            // Through the middle of the stage: the two lower cards are on one side.
            let stage = page.bounds_of("main", "Cluster view").await?;
            let (left, right) = (stage.x + 20.0, stage.x + stage.width - 20.0);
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
async fn a_finger_draws_the_line_on_a_phone() -> Outcome {
    Window { width: 390, height: 844, ..Window::LAPTOP }
        .open(&format!("{PAUSED}&mode=watch"), async |page| {
            page.enable_touch().await?;
            let stage = page.bounds_of("main", "Cluster view").await?;
            let (x, y) = page.card_center(1).await?;
            // A third of the way down to the next cards: a touch near a card would select the card.
            let below = y + (page.card_center(5).await?.1 - y) * 0.3;
            page.send_touch_event("touchStart", Some((stage.x + 8.0, below))).await?;
            for step in 1..=8 {
                let at = stage.x + 8.0 + f64::from(step) * (stage.width - 16.0) / 8.0;
                page.send_touch_event("touchMove", Some((at, below))).await?;
            }
            page.wait_until("the sides of the line", async || {
                Ok(is_parted(page).await?.then_some(()))
            })
            .await?;
            page.send_touch_event("touchEnd", None).await?;
            page.wait_for_text_in("list", "The cluster now", "1 | 4").await?;
            assert!(is_parted(page).await?, "n1 at {x},{y} is parted from the others");
            let scrolled = page.run_js("return [scrollX, scrollY]").await?;
            assert_eq!(scrolled, json!([0, 0]), "the page stays where it is");
            Ok(())
        })
        .await
}

#[tokio::test]
async fn chaos_breaks_things_and_all_can_be_mended() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=2000", async |page| {
            page.find("slider", "Chaos").await?.send_keys(Key::End + "").await?;
            page.wait_for_text_in("list", "The cluster now", "Chaos 100 %").await?;
            page.wait_until("something broken", async || {
                Ok(page.find("button", "Restore all").await?.is_enabled().await?.then_some(()))
            })
            .await?;
            page.click("button", "Pause").await?;
            page.find("slider", "Chaos").await?.send_keys(Key::Home + "").await?;
            page.wait_until("no chip", async || {
                let chips = page.text_of("list", "The cluster now").await?;
                Ok((!chips.contains("Chaos")).then_some(()))
            })
            .await?;
            let mend = page.find("button", "Restore all").await?;
            if mend.is_enabled().await? {
                page.click_element(&mend).await?;
            }
            page.wait_until("nothing broken", async || {
                Ok((!page.find("button", "Restore all").await?.is_enabled().await?).then_some(()))
            })
            .await?;
            page.wait_for_text_in("list", "The cluster now", "of 5").await?;
            assert!(!is_parted(page).await?);
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_range_is_one_slider_with_two_thumbs() -> Outcome {
    let story = async |page: &Page| {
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

/// The name of the dialog that is open on the stage.
const OPENED: &str = "return document.querySelector('.stage [role=dialog]')?.ariaLabel ?? null";

async fn opened_message(page: &Page) -> WebDriverResult<String> {
    page.wait_until("the card of a message", async || {
        let name = page.run_js(OPENED).await?;
        Ok(name.as_str().filter(|name| name.starts_with("Message m")).map(str::to_owned))
    })
    .await
}

/// The drawn state of the link that has its own settings.
async fn way(page: &Page) -> WebDriverResult<String> {
    let ask = "const line = document.querySelector('.links line[stroke*=link-odd]');
        const states = { '14 6': 'slow', '3.5 5': 'lossy' };
        return line ? states[line.getAttribute('stroke-dasharray')] ?? 'other' : ''";
    Ok(page.run_js(ask).await?.as_str().unwrap_or_default().to_owned())
}

/// Steps until the first messages are in flight.
async fn first_messages(page: &Page) -> WebDriverResult<()> {
    page.wait_until("a message in flight", async || {
        page.press_keys(".").await?;
        page.press_keys("m").await?;
        let list = page.text_of("dialog", "Messages in flight").await?;
        page.press_keys(Key::Escape + "").await?;
        Ok((!list.contains("No message")).then_some(()))
    })
    .await
}

/// When a message arrives, in milliseconds: `arrives at 0.215 s`.
async fn arrival(page: &Page, card: &str) -> WebDriverResult<u64> {
    let text = page.text_of("dialog", card).await?;
    let time = text.split_once("arrives at ").map(|(_, rest)| rest);
    let digits: Option<String> = time
        .and_then(|rest| rest.split(' ').next())
        .map(|time| time.chars().filter(char::is_ascii_digit).collect());
    Ok(digits.and_then(|digits| digits.parse().ok()).unwrap_or_else(|| panic!("{text}")))
}

/// Whether any card says on which side of a partition it is.
async fn is_parted(page: &Page) -> WebDriverResult<bool> {
    Ok(page.run_js("return document.querySelector('.card[data-side]') !== null").await? == true)
}
