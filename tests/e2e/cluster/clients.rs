//! The *Clients* view, which shows a linearization of the operations or why there isn't one.

use driver::states::Run;
use driver::{Outcome, Page, Window};
use thirtyfour::error::WebDriverResult;
use thirtyfour::{By, Key};

/// Opens a prepared run with five client operations, and switches to the *Clients* view.
async fn open_clients_view(page: &Page) -> WebDriverResult<()> {
    Run::History.open(page).await?;
    page.press_keys("o").await?;
    page.wait_for_text("Linearizable:").await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_keyboard_can_list_the_operations_and_jump_to_one() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            open_clients_view(page).await?;

            // The chart has a summary for screen readers.
            let chart = page.driver().find(By::Id("clients-canvas")).await?;
            let label = chart.attr("aria-label").await?.unwrap_or_default();
            assert!(label.starts_with("Chart of 5 operations on 4 keys"), "{label}");

            // The control after the chart opens a table of the same operations.
            page.tab_to("group", "Scrollable chart of operations").await?;
            page.press_keys(Key::Tab + "").await?;
            page.press_keys(Key::Enter + "").await?;
            let table = page.text_of("table", "The latest operations").await?;
            for expected in
                ["set taste sweet … pending It may never have taken effect.", "set color green"]
            {
                assert!(table.contains(expected), "{expected:?} in {table}");
            }
            assert!(table.contains("It's number 2 in the order."), "{table}");

            // The first row is the newest operation. Its button jumps to the time of its request.
            let now = page.text_of("timer", "Cluster time").await?;
            page.press_keys(Key::Tab + "").await?;
            page.press_keys(Key::Tab + "").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for("an earlier instant", async || {
                Ok(page.text_of("timer", "Cluster time").await? != now)
            })
            .await?;
            page.wait_for_text_in("list", "The cluster now", "In the past").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn non_linearizable_operations_are_listed_and_link_to_their_requests() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            Run::Unordered.open(page).await?;
            page.click("tab", "Checks").await?;
            page.click("button", "Show client operations").await?;

            // The read returned blue, although green had overwritten it.
            let list_name = "Contradictory operations on color";
            for expected in [
                "set color blue and got a response",
                "set color green and got a response",
                "get color and got a response",
            ] {
                page.wait_for_text_in("list", list_name, expected).await?;
            }
            page.wait_for_text_in("list", list_name, "later: blue.").await?;
            let operations = page.find("list", list_name).await?;
            assert_eq!(operations.find_all(By::Tag("li")).await?.len(), 3);
            page.wait_for_text(
                "For color, these 3 operations can't be put in a valid order, no matter what the \
                 others did:",
            )
            .await?;

            // Focusing an operation highlights its row in the *Requests* tab.
            page.click("tab", "Requests").await?;
            let time_button = operations.find(By::Css("li:last-child button")).await?;
            let request_time = time_button.text().await?;
            time_button.focus().await?;
            let is_highlighted = "return document.querySelector('.journey[data-lit]') !== null";
            page.wait_for("the request is marked", async || {
                Ok(page.run_js(is_highlighted).await? == true)
            })
            .await?;

            // Jump to when the read was sent. At that point, the history was still linearizable.
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("timer", "Cluster time", request_time.trim_end_matches(" s"))
                .await?;
            page.wait_for_text("Linearizable:").await?;
            Ok(())
        })
        .await
}

/// Returns the page coordinates of a point in the first key's first bar, by scanning that row of
/// the canvas for opaque pixels.
const FIND_FIRST_BAR: &str = "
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
#[ignore = "thorough"]
async fn hovering_over_a_bar_describes_it_even_after_a_long_idle_period() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            open_clients_view(page).await?;

            // Speed up, and let the cluster run without requests until its clock passes 10 s.
            page.click("button", "Play").await?;
            page.press_keys("+++++++").await?;
            page.wait_for("ten seconds of cluster time", async || {
                let now = page.text_of("timer", "Cluster time").await?;
                let now: f64 = now.trim_end_matches(" s").parse().expect("seconds");
                Ok(now > 10.0)
            })
            .await?;
            page.click("button", "Pause").await?;
            page.find("button", "Play").await?;

            let bar: Option<(f64, f64)> =
                serde_json::from_value(page.run_js(FIND_FIRST_BAR).await?)?;
            page.move_mouse_to(bar.expect("a bar that is filled")).await?;
            page.wait_for_text("set color blue and got a response").await?;
            Ok(())
        })
        .await
}
