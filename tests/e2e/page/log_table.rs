//! The log table next to the cards.

use driver::states::resize_and_wait_for_layout;
use driver::{Outcome, Page, Window};
use serde_json::json;
use thirtyfour::error::WebDriverResult;

const START: &str = "?seed=42&mode=watch&speed=1000";

/// Waits until a node's row reads like `term 1 no-op committed, term 1 city=Oslo committed`.
async fn wait_for_row(page: &Page, node: u32, entries: &str) -> WebDriverResult<()> {
    let is_equal = "(node, wanted) => [...document.querySelectorAll(
            `.log-panel .block[data-node='${node}']`
        )].map(it => [...it.children].map(part => part.textContent).join(' ')).join(', ') === wanted";
    let what = format!("{entries:?} in the row of n{node}");
    page.wait_for_js(&what, is_equal, &[json!(node), json!(entries)]).await.map(drop)
}

#[tokio::test]
async fn the_table_shows_which_nodes_have_an_entry_and_whether_it_is_committed() -> Outcome {
    const NO_OP: &str = "term 1 no-op committed";
    Window::LAPTOP
        .open(START, async |page| {
            let leader = page.wait_for_leader_except(&[]).await?;
            let follower = leader % 5 + 1;
            wait_for_row(page, follower, NO_OP).await?;

            // A write commits without reaching a follower that's down.
            page.click_node_button(follower, "Kill").await?;
            page.click("button", "Set").await?;
            let committed = format!("{NO_OP}, term 1 city=Oslo committed");
            wait_for_row(page, leader, &committed).await?;
            wait_for_row(page, follower, NO_OP).await?;
            page.wait_for_response("set city Oslo", "success").await?;

            // A write to a leader that's cut off stays uncommitted.
            page.click("button", "Pause").await?;
            page.click("button", "Split network").await?;
            page.submit_palette_command(&format!("set city Lima via n{leader}")).await?;
            page.click("button", "Play").await?;
            let stuck = format!("{committed}, term 1 city=Lima on disk, not known to be committed");
            wait_for_row(page, leader, &stuck).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_write_stays_readable_after_an_election_and_a_membership_change() -> Outcome {
    const CUT_OFF_LABELS: &str = "return [...document.querySelectorAll('.log-panel code')]
        .filter(it => it.scrollWidth > it.clientWidth).map(it => it.textContent)";
    Window::LAPTOP
        .open(START, async |page| {
            let leader = page.wait_for_leader_except(&[]).await?;
            page.click("button", "Set").await?;
            page.wait_for_response("set city Oslo", "success").await?;
            page.click_node_button(leader, "Kill").await?;
            page.wait_for_leader_except(&[leader]).await?;
            page.click("button", "Add node").await?;

            for label in ["n6 votes", "+n6", "city=Oslo"] {
                page.wait_for_text_in("table", "Logs of all nodes", label).await?;
            }
            assert_eq!(page.run_js(CUT_OFF_LABELS).await?, json!([]));
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn hiding_the_table_returns_the_logs_to_the_cards_and_survives_a_reload() -> Outcome {
    let has_squares = "count => document.querySelectorAll('.card .block').length === count";
    Window::LAPTOP
        .open(START, async |page| {
            wait_for_row(page, 1, "term 1 no-op committed").await?;
            page.wait_for_js("no squares on the cards", has_squares, &[json!(0)]).await?;

            page.press_enter_on("button", "Hide logs").await?;
            page.wait_for_focus("button", "Show logs").await?;
            page.wait_for_js("a square on each card", has_squares, &[json!(5)]).await?;

            // *Show logs* is there only if the table is still hidden.
            page.reload().await?;
            page.click("button", "Show logs").await?;
            page.find("table", "Logs of all nodes").await?;

            // Showing it again is remembered too.
            page.reload().await?;
            page.find("table", "Logs of all nodes").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn projector_text_is_at_least_18_pixels_in_lessons_and_partitions() -> Outcome {
    const SMALL_TEXT: &str = "return [...document.querySelectorAll(`.card-name, .card-role,
            .card-term, .card-vote, .card-tally, .card-side, .pairs li, .client-line, .guide-text, .answer,
            .message-callout, .log-panel :is(th, td, b, code)`)]
        .filter(it => it.textContent && it.checkVisibility())
        .filter(it => parseFloat(getComputedStyle(it).fontSize) * it.currentCSSZoom < 18)
        .map(it => it.textContent)";

    Window::LAPTOP
        .with_site(async |page| {
            page.resize(1280, 720).await?;

            // A lesson about logs, which also highlights entry 2 on n1 and n3.
            page.open_app("?lesson=log-matching&step=6&projector&speed=1000").await?;
            page.wait_for_text("prevLogIndex 2, prevLogTerm 2").await?;
            page.wait_for_text_in("table", "Logs of all nodes", "n3’s nextIndex").await?;
            let discussed = "return [...document.querySelectorAll('[data-discussed] .block')]
                .map(it => `${it.dataset.node}:${it.dataset.entry}`)";
            assert_eq!(page.run_js(discussed).await?, json!(["1:2", "3:2"]));
            assert_eq!(page.run_js(SMALL_TEXT).await?, json!([]));

            // A lesson that shows votes.
            page.open_app("?lesson=first-election&step=5&projector&speed=1000").await?;
            page.wait_for_text_in("group", "n3", "voted for n4").await?;
            assert_eq!(page.run_js(SMALL_TEXT).await?, json!([]));

            // A partition, after the majority has elected a new leader.
            page.open_app(&format!("{START}&projector")).await?;
            let old_leader = page.wait_for_leader_except(&[]).await?;
            page.click("button", "Split network").await?;
            let leader = format!("n{}", page.wait_for_leader_except(&[old_leader]).await?);
            page.wait_for_text_in("group", &leader, "Leader").await?;
            page.wait_for_text(&format!("voted for {leader}")).await?;
            assert_eq!(page.run_js(SMALL_TEXT).await?, json!([]));
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_huge_value_is_shown_in_full_without_breaking_the_layout() -> Outcome {
    let value = "x".repeat(60_000);
    Window::LAPTOP
        .open(START, async |page| {
            page.wait_for_leader_except(&[]).await?;

            // Paste the value, since typing it would be too slow.
            let paste = "const field = document.getElementById('value');
                field.value = 'x'.repeat(60000);
                field.dispatchEvent(new InputEvent('input', { bubbles: true }))";
            page.run_js(paste).await?;
            page.click("button", "Set").await?;
            page.wait_for_stored_value(1, "city = xxx").await?;

            page.click("button", "Get").await?;
            let field = page.find("textbox", "Full value").await?;
            assert!(field.prop("value").await? == Some(value.clone()));

            // Nothing overflows, and the cluster view keeps a quarter of the window's height.
            page.click("button", "Pause").await?;
            let measure = format!("return ({})(0.25)", crate::looks::MEASURE);
            for size in [(1366, 650), (390, 664), (900, 650)] {
                resize_and_wait_for_layout(page, size).await?;
                assert_eq!(page.run_js(&measure).await?, json!([]), "{size:?}");
            }

            // The same holds with both drawers open.
            page.click("button", "Faults").await?;
            page.click("button", "Details").await?;
            page.find("tab", "Events").await?;
            resize_and_wait_for_layout(page, (900, 650)).await?;
            assert_eq!(page.run_js(&measure).await?, json!([]), "with both drawers");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_panel_fits_its_rows_and_mentions_terms_only_for_bare_numbers() -> Outcome {
    const LEGEND: &str = "return document.querySelector('.matrix-legend').innerText";
    Window::LAPTOP
        .open(START, async |page| {
            page.wait_for_leader_except(&[]).await?;
            wait_for_row(page, 1, "term 1 no-op committed").await?;
            let table = page.bounds_of("table", "Logs of all nodes").await?;
            let panel = page.bounds_of("region", "Log table").await?;
            let room_below_rows = panel.y + panel.height - table.y - table.height;
            assert!(room_below_rows < 48.0, "more than one line of legend: {room_below_rows} px");
            assert!(!page.run_js(LEGEND).await?.to_string().contains("Numbers are terms"));

            // With this many entries, the older ones shrink to their terms.
            for number in 1..=6 {
                page.submit_palette_command(&format!("set key{number} Oslo")).await?;
                // The next command's shortcut would be lost while the list is still open.
                page.wait_until_gone("combobox", "Question or command").await?;
                page.wait_for_text(&format!("set key{number} = Oslo")).await?;
            }
            page.wait_for_text_in("region", "Log table", "Numbers are terms").await?;
            let growth = page.bounds_of("region", "Log table").await?.height - panel.height;
            assert!(growth < 1.0, "the legend grew by {growth} px");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_legend_lists_what_the_table_has_and_stays_inside_its_panel() -> Outcome {
    const SMALL_PROJECTOR: Window = Window { width: 1024, height: 768, ..Window::LAPTOP };
    const LEGEND: &str =
        "const panel = document.querySelector('.log-panel').getBoundingClientRect();
        return [...document.querySelectorAll('.matrix-legend [data-safety]')]
            .map(it => [it.textContent, it.getBoundingClientRect().bottom <= panel.bottom])";

    let scenario = async |page: &Page| {
        // No side of the partition can commit Cairo, but two nodes have it on disk.
        page.click("button", "Show me").await?;
        page.fast_forward(page.wait_for_text_in("region", "Guide", "The answer is")).await?;

        let expected = json!([["committed", true], ["not known to be committed", true]]);
        assert_eq!(page.run_js(LEGEND).await?, expected);
        Ok(())
    };
    SMALL_PROJECTOR.open("?lesson=partition-and-heal&step=8&projector&speed=2000", scenario).await
}
