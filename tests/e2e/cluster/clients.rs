//! The view of the clients' operations: their linearization, or the contradiction.

use driver::states::Run;
use driver::{Outcome, Page, Window};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

/// Shows the operations of a run with some history.
async fn history(page: &Page) -> WebDriverResult<()> {
    Run::History.open(page).await?;
    page.press_keys("o").await?;
    page.wait_for_text("Linearizable:").await
}

#[tokio::test]
async fn operations_are_told_in_an_order_and_lead_to_their_instants_by_keyboard() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            history(page).await?;
            let bars = page.driver().find(thirtyfour::By::Id("clients-canvas")).await?;
            let said = bars.attr("aria-label").await?.unwrap_or_default();
            assert!(said.starts_with("Chart of 5 operations on 4 keys"), "{said}");
            page.tab_to("group", "Scrollable chart of operations").await?;
            page.press_keys(Key::Tab + "").await?;
            page.press_keys(Key::Enter + "").await?;
            let table = page.text_of("table", "The latest operations").await?;
            for words in
                ["set taste sweet … pending It may never have taken effect.", "set color green"]
            {
                assert!(table.contains(words), "{words:?} in {table}");
            }
            assert!(table.contains("It's number 2 in the order."), "{table}");
            // The newest comes first: its button leads to the instant of its request.
            let now = page.text_of("timer", "Cluster time").await?;
            page.press_keys(Key::Tab + "").await?;
            page.press_keys(Key::Tab + "").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_until("an earlier instant", async || {
                Ok((page.text_of("timer", "Cluster time").await? != now).then_some(()))
            })
            .await?;
            page.wait_for_text_in("list", "The cluster now", "In the past").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn answers_without_an_order_are_named_and_lead_to_where_they_were_asked() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            Run::Unordered.open(page).await?;
            page.click("tab", "Checks").await?;
            page.click("button", "Show client operations").await?;
            let list = "Contradictory operations on color";
            for words in [
                "set color blue and got a response",
                "set color green and got a response",
                "get color and got a response",
            ] {
                page.wait_for_text_in("list", list, words).await?;
            }
            page.wait_for_text_in("list", list, "later: blue.").await?;
            let few = page.find("list", list).await?;
            assert_eq!(few.find_all(thirtyfour::By::Tag("li")).await?.len(), 3);
            page.wait_for_text(
                "For color, these 3 operations can't be put in a valid order, no matter what the \
                 others did:",
            )
            .await?;
            // An item that is hovered in the list is also marked in the request's row.
            page.click("tab", "Requests").await?;
            let asked = few.find(thirtyfour::By::Css("li:last-child button")).await?;
            let at = asked.text().await?;
            asked.focus().await?;
            let lit = "return document.querySelector('.journey[data-lit]') !== null";
            page.wait_until("the request is marked", async || {
                Ok((page.run_js(lit).await? == true).then_some(()))
            })
            .await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("timer", "Cluster time", at.trim_end_matches(" s")).await?;
            page.wait_for_text("Linearizable:").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_stale_read_is_reported_even_though_the_checker_skips_it() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000", async |page| {
            let follower = page.wait_for_leader_except(&[]).await? % 5 + 1;
            page.submit_palette_command(&format!("partition n{follower}")).await?;
            page.wait_for_text_in("list", "The cluster now", "Split ").await?;
            page.submit_palette_command("set city Oslo").await?;
            page.wait_for_response("set city Oslo", "success").await?;
            page.submit_palette_command(&format!("get city from n{follower} stale")).await?;
            page.wait_for_response("get city", "stale: Oslo was saved").await?;

            page.switch_view("Clients").await?;
            page.wait_for_text("1 read was stale").await?;
            page.wait_for_text_in(
                "list",
                "Latest stale reads",
                "because Oslo was already acknowledged",
            )
            .await?;
            page.wait_for_text("The linearizability checker skipped 1 weaker read: get city")
                .await?;
            Ok(())
        })
        .await
}

/// The first bar of the first key: a filled spot on the canvas, in pixels of the page.
const FIRST_BAR: &str = "
    const canvas = document.querySelector('#clients-canvas');
    const [box, ratio] = [canvas.getBoundingClientRect(), canvas.width / canvas.clientWidth];
    const middle = 66;
    const row = dy => canvas.getContext('2d')
        .getImageData(0, Math.round((middle + dy) * ratio), canvas.width, 1).data;
    const rows = [row(-8), row(0), row(8)];
    for (let x = 0; x < canvas.width; x += 1) {
        if (rows.every(row => row[4 * x + 3] === 255)) {
            return [box.x + x / ratio + 1, box.y + middle];
        }
    }
    return null;";

#[tokio::test]
async fn bars_are_pointed_at_where_they_are_drawn_also_after_clients_have_done_nothing_for_long()
-> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            history(page).await?;
            // At this speed each number of the clock is a second or more without requests.
            page.click("button", "Play").await?;
            page.press_keys("+++++++").await?;
            page.wait_until("ten seconds of cluster time", async || {
                let now = page.text_of("timer", "Cluster time").await?;
                let now: f64 = now.trim_end_matches(" s").parse().expect("seconds");
                Ok((now > 10.0).then_some(()))
            })
            .await?;
            page.click("button", "Pause").await?;
            page.find("button", "Play").await?;
            let bar: Option<(f64, f64)> = serde_json::from_value(page.run_js(FIRST_BAR).await?)?;
            page.move_mouse_to(bar.expect("a bar that is filled")).await?;
            page.wait_for_text("set color blue and got a response").await?;
            Ok(())
        })
        .await
}
