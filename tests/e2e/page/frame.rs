//! The frame around the cluster view: the header, caption, request bar, and playback controls.

use driver::states::resize_and_wait_for_layout;
use driver::{Outcome, Page, Window};
use serde_json::{Value, json};
use test_support::sweep;
use thirtyfour::error::WebDriverResult;

const SIZES: [(u32, u32); 9] = [
    (1440, 900),
    (1366, 650),
    (1280, 720),
    (1000, 700),
    (899, 1200),
    (820, 1180),
    (768, 1024),
    (390, 844),
    (390, 664),
];

/// Lists the name and bounds of each part of the frame, and marks those that are off the screen.
/// The buttons for jumping along the timeline are left out, because they appear with *Details*.
async fn frame_layout(page: &Page) -> WebDriverResult<Value> {
    page.run_js(
        "return [...document.querySelectorAll(`.top, .top-buttons > *, .caption, .caption > *,
            .guide, .guide button, .request-bar, .request-bar > .field, .request-bar > .button,
            .transport, .transport .button:not(.landmarks *), .timeline, .speed-list`)]
        .filter(it => it.checkVisibility()).map(it => {
            const { x, y, width, height, right, bottom } = it.getBoundingClientRect();
            const isOff = x < 0 || y < 0 || right > innerWidth + 1 || bottom > innerHeight + 1;
            return `${it.className} ${it.ariaLabel ?? ''}: \
                ${[x, y, width, height].map(Math.round)}${isOff ? ' is off the screen' : ''}`;
        })",
    )
    .await
}

/// A phone has most of the header's buttons in its menu.
async fn click_in_header(page: &Page, width: u32, name: &str) -> WebDriverResult<()> {
    if width < 600 { page.click_menu_item(name).await } else { page.click("button", name).await }
}

#[tokio::test]
#[ignore = "thorough"]
async fn toggling_the_drawers_does_not_move_the_frame() -> Outcome {
    let scenario = async |page: &Page| {
        for query in ["?seed=42&paused&mode=watch", "?lesson=one-copy&mode=watch&speed=2000"] {
            page.open_app(query).await?;
            page.find("button", if query.contains("lesson") { "Next" } else { "Play" }).await?;
            for size in sweep::sample(2, SIZES) {
                resize_and_wait_for_layout(page, size).await?;
                let closed = frame_layout(page).await?;
                assert!(!closed.to_string().contains("off the screen"), "{size:?}: {closed}");

                // Only the last click leaves both drawers closed. A narrow screen needs one click
                // fewer, because it shows one drawer at a time.
                let wide = ["Faults", "Details", "Faults", "Details"];
                let clicks =
                    if size.0 < 900 { &["Faults", "Details", "Details"][..] } else { &wide };
                for (number, drawer) in (1..).zip(clicks) {
                    click_in_header(page, size.0, drawer).await?;
                    let has_panel =
                        "has => [...document.querySelectorAll('#sheet-controls, #sheet-log')]
                        .some(it => it.checkVisibility()) === has";
                    page.wait_for_js("the drawers", has_panel, &[json!(number < clicks.len())])
                        .await?;
                    assert_eq!(
                        frame_layout(page).await?,
                        closed,
                        "{query}, {size:?}, click {number}"
                    );
                }
            }
        }
        Ok(())
    };
    Window::LAPTOP.with_site(scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn start_over_can_be_undone_on_every_screen() -> Outcome {
    let scenario = async |page: &Page| {
        for (width, height, projector) in
            [(1440, 900, ""), (1280, 720, "&projector"), (768, 1024, ""), (390, 664, "")]
        {
            page.resize(width, height).await?;
            page.open_app(&format!("?seed=42&mode=watch&paused&width={width}{projector}")).await?;
            page.click_node_button(2, "Kill").await?;

            // Starting over replaces the cluster, so n2 is running.
            click_in_header(page, width, "Start over").await?;
            page.find("button", "Kill n2").await?;
            page.wait_for_text_in(
                "region",
                "What has just happened",
                "Click Undo to get the old one back",
            )
            .await?;

            // *Undo* brings back the cluster in which it's down.
            page.click("button", "Undo").await?;
            page.find("button", "Restart n2").await?;

            // On a narrow screen, the speed is set with a dropdown.
            if width < 900 {
                page.select_option("Speed", "1×").await?;
                page.click("button", "Play").await?;
                page.wait_for_leader_except(&[]).await?;
            }
        }
        Ok(())
    };
    Window::LAPTOP.with_site(scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn leaving_code_mode_returns_to_raft_unless_the_program_was_edited() -> Outcome {
    let scenario = async |page: &Page| {
        // Whether or not the unedited program runs, leaving restores Raft and keeps the typed
        // value.
        page.fill("Value", "typed").await?;
        for should_run in [false, true] {
            page.click_menu_item("Code").await?;
            let run = page.find("button", "Run the program on a new cluster").await?;
            if should_run {
                page.click_element(&run).await?;
                page.find("button", "Back to Raft").await?;
            }
            page.click("button", "Code").await?;
            page.find("button", "Add node").await?;
        }

        assert_eq!(page.find("textbox", "Value").await?.value().await?.as_deref(), Some("typed"));

        // An edited program stays, even after a reload, until you click *Back to Raft*.
        page.click_menu_item("Code").await?;
        page.find("button", "Run the program on a new cluster").await?;
        page.paste_program("({ start() {} })").await?;
        page.find("button", "Back to Raft").await?;
        page.click("button", "Code").await?;
        page.reload().await?;
        page.wait_for_text_in("list", "The cluster now", "Program").await?;
        page.click("button", "Back to Raft").await?;
        page.click("button", "Add node").await?;
        page.find("group", "n6").await?;
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&mode=watch&speed=1000", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_menu_has_no_empty_group_on_any_screen() -> Outcome {
    const HAS_ITEMS: &str =
        "expected => [...document.querySelectorAll('#page-menu :is(button, hr)')]
        .filter(it => it.checkVisibility())
        .map(it => it.innerText || '|')
        .join(' ') === expected";
    let laptop = "Share… Saved runs… New cluster… | Projector Basic Raft Manual mode Code \
        | Settings Help";
    let phone_in_lesson =
        "Explore… Search Faults Details | Share… Saved runs… New cluster… | Settings Help";

    let scenario = async |page: &Page| {
        for (width, query, expected) in
            [(1440, "?seed=42&paused", laptop), (390, "?lesson=one-copy", phone_in_lesson)]
        {
            page.resize(width, 844).await?;
            page.open_app(query).await?;
            page.find("main", "Cluster view").await?;

            page.click("button", "Menu").await?;
            page.wait_for_js(expected, HAS_ITEMS, &[json!(expected)]).await?;
        }
        Ok(())
    };
    Window::LAPTOP.with_site(scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_faults_sheet_on_a_phone_has_a_button_that_closes_it() -> Outcome {
    let scenario = async |page: &Page| {
        resize_and_wait_for_layout(page, (390, 664)).await?;
        page.click("button", "Menu").await?;
        page.click("button", "Faults").await?;

        page.click("button", "Hide faults").await?;

        page.wait_until_gone("complementary", "Faults").await?;
        page.wait_for_focus("main", "Cluster view").await?;
        Ok(())
    };
    Window::LAPTOP.open("?lesson=one-copy", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_leaders_menu_is_one_column_that_fits_a_short_window() -> Outcome {
    let scenario = async |page: &Page| {
        resize_and_wait_for_layout(page, (1366, 650)).await?;
        let leader = page.wait_for_leader_except(&[]).await?;
        page.click("button", &format!("Actions for n{leader}")).await?;

        let first = page.bounds_of("button", "How to read this card").await?;
        let last = page.bounds_of("button", "Show rising terms").await?;
        assert!((first.x - last.x).abs() < 1.0, "{first:?}, {last:?}");

        let cluster_view = page.bounds_of("main", "Cluster view").await?;
        let menu = page.bounds_of("group", &format!("Menu for n{leader}")).await?;
        assert!(last.y + last.height <= menu.y + menu.height, "{last:?} is outside {menu:?}");
        assert!(menu.y >= cluster_view.y + 16.0, "{menu:?} in {cluster_view:?}");
        assert!(
            menu.y + menu.height <= cluster_view.y + cluster_view.height - 16.0,
            "{menu:?} in {cluster_view:?}"
        );
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&mode=watch&speed=1000", scenario).await
}
