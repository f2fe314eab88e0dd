//! Tests the app while its lazily loaded part, the second download, is delayed or missing.

use driver::{HoldMode, Outcome, Page, Site, Window};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

const LOADING_PLACEHOLDER: &str = "Loading this part of the app";

/// The notice while an action, such as a step back, waits for that part.
const LOADING_NOTICE: &str = "Still loading. Just a moment";

/// Opens the app with no query and empty storage. The app saves its run when you leave it, so this
/// clears the storage from a blank page.
async fn open_as_first_visit(page: &Page, site: &Site) -> WebDriverResult<()> {
    page.load_url(&site.blank_page_url()).await?;
    let clear_storage = "const [done] = arguments;
        sessionStorage.clear();
        localStorage.clear();
        (async () => {
            for (const kept of await navigator.serviceWorker.getRegistrations())
                await kept.unregister();
            for (const name of await caches.keys()) await caches.delete(name);
        })().then(done);";
    page.driver().execute_async(clear_storage, Vec::new()).await?;
    page.load_url(&site.url()).await?;
    page.find("group", "n1").await?;
    Ok(())
}

/// Waits until the cluster's clock advances. Works even while a dialog covers the clock.
async fn wait_for_time_to_advance(page: &Page) -> WebDriverResult<()> {
    let time = "return document.querySelector('[aria-label=\"Cluster time\"]').textContent";
    let before = page.run_js(time).await?;
    page.wait_for("a later time", async || Ok(page.run_js(time).await? != before)).await
}

/// The names of the lazily loaded style sheets.
async fn lazy_style_sheets(page: &Page) -> WebDriverResult<Vec<String>> {
    let lazy_sheets =
        file_names(page, "[...document.querySelectorAll('link[href^=\"./later-\"]')]").await?;
    assert!(!lazy_sheets.is_empty(), "the page names later styles");
    Ok(lazy_sheets)
}

/// The names of the style sheets that currently apply.
async fn applied_style_sheets(page: &Page) -> WebDriverResult<Vec<String>> {
    file_names(page, "[...document.styleSheets].filter(it => matchMedia(it.media).matches)").await
}

async fn file_names(page: &Page, files: &str) -> WebDriverResult<Vec<String>> {
    let names = page.run_js(&format!("return {files}.map(it => it.href.split('/').pop())")).await?;
    Ok(serde_json::from_value(names)?)
}

/// How to open each feature, and the role and name of the element that then appears.
const LAZY_FEATURES: [(Trigger, (&str, &str)); 8] = [
    (Trigger::Button("Lessons"), ("dialog", "Lessons and challenges")),
    (Trigger::Key("?"), ("dialog", "Legend and keyboard shortcuts")),
    (Trigger::Menu("Share…"), ("dialog", "Share this run")),
    (Trigger::Key(":"), ("dialog", "Search")),
    (Trigger::Key("x"), ("main", "Rules")),
    (Trigger::Key("d"), ("main", "Space-time")),
    (Trigger::Key("o"), ("main", "Clients")),
    (Trigger::Key("j"), ("tab", "Checks")),
];

#[derive(Clone, Copy)]
enum Trigger {
    Button(&'static str),
    Menu(&'static str),
    Key(&'static str),
}

impl Trigger {
    async fn open(self, page: &Page) -> WebDriverResult<()> {
        match self {
            Self::Button(name) => page.click("button", name).await,
            Self::Menu(item) => page.click_menu_item(item).await,
            Self::Key(key) => page.press_keys(key).await,
        }
    }
}

#[tokio::test]
#[ignore = "thorough"]
async fn each_lazy_feature_shows_a_placeholder_until_it_has_loaded() -> Outcome {
    let site = Site::start_holding_files("kvorum-later", HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            for (trigger, (role, name)) in LAZY_FEATURES {
                site.set_hold_mode(HoldMode::Delay);
                open_as_first_visit(page, &site).await?;

                // The cluster keeps running behind the placeholder.
                trigger.open(page).await?;
                page.wait_for_text(LOADING_PLACEHOLDER).await?;
                wait_for_time_to_advance(page).await?;

                site.set_hold_mode(HoldMode::Serve);
                page.find(role, name).await?;
                page.wait_until_text_gone(LOADING_PLACEHOLDER).await?;
                assert_eq!(applied_style_sheets(page).await?, lazy_style_sheets(page).await?);
            }
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_url_that_needs_the_second_download_shows_the_loading_screen_until_it_arrives() -> Outcome
{
    let site = Site::start_holding_files("kvorum-later", HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            for (query, expected_text) in [
                ("?lesson=split-vote", "Next"),
                ("?challenge=quiet-election", "Hint"),
                ("?seed=42&mode=study", "Isolate leader"),
            ] {
                site.set_hold_mode(HoldMode::Delay);
                page.load_url(&format!("{}{query}", site.url())).await?;
                page.wait_for_text("Loading Kvorum").await?;

                site.set_hold_mode(HoldMode::Serve);
                page.wait_for_text(expected_text).await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_failed_second_download_can_be_retried_while_the_cluster_keeps_running() -> Outcome {
    let site = Site::start_holding_files("kvorum-later", HoldMode::NotFound).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            open_as_first_visit(page, &site).await?;
            page.fast_forward(page.wait_for_text("Part of the app failed to load.")).await?;

            // The Rules view explains the failure, and the cluster keeps running.
            page.press_keys("x").await?;
            page.wait_for_text("This part of the app failed to load. One of its files may be")
                .await?;
            wait_for_time_to_advance(page).await?;

            // Back in the cluster view, the Lessons dialog offers a retry.
            page.press_keys("v").await?;
            page.click("button", "Lessons").await?;
            page.find("button", "Try again").await?;

            // Once the file is available, a retry opens the dialog.
            site.set_hold_mode(HoldMode::Serve);
            page.click("button", "Try again").await?;
            page.find("dialog", "Lessons and challenges").await?;
            page.press_keys(Key::Escape + "").await?;
            wait_for_time_to_advance(page).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_initial_styles_apply_until_every_lazy_style_sheet_has_loaded() -> Outcome {
    let complete_site = Site::start().await;
    Window::LAPTOP
        .open_at(&complete_site.blank_page_url(), async |page| {
            open_as_first_visit(page, &complete_site).await?;
            let lazy_sheets = lazy_style_sheets(page).await?;

            // With just one of the lazy sheets missing, only the initial sheet applies.
            let site =
                Site::start_holding_files(lazy_sheets[1].clone().leak(), HoldMode::NotFound).await;
            open_as_first_visit(page, &site).await?;
            let initial_sheets = applied_style_sheets(page).await?;
            assert!(
                initial_sheets.len() == 1 && !lazy_sheets.contains(&initial_sheets[0]),
                "{initial_sheets:?}"
            );
            page.click("button", "Lessons").await?;
            page.find("button", "Try again").await?;
            assert_eq!(applied_style_sheets(page).await?, initial_sheets);

            // Once the missing sheet arrives, the lazy sheets replace the initial one.
            site.set_hold_mode(HoldMode::Serve);
            page.click("button", "Try again").await?;
            page.find("dialog", "Lessons and challenges").await?;
            assert_eq!(applied_style_sheets(page).await?, lazy_sheets);
            Ok(())
        })
        .await
}

/// Calling a function in the lazily loaded module blocks the page on a synchronous request for it,
/// so nothing that a new user is likely to do may call one.
#[tokio::test]
async fn a_first_visit_never_waits_for_a_function() -> Outcome {
    let site = Site::start_holding_files("kvorum-later", HoldMode::NotFound).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            open_as_first_visit(page, &site).await?;
            page.fast_forward(page.wait_for_text("Part of the app failed to load.")).await?;

            // Kill the leader, and then step forward, step back, toggle playback, and heal.
            let leader = page.wait_for_leader_except(&[]).await?;
            page.click_node_button(leader, "Kill").await?;
            page.fast_forward(page.wait_for_leader_except(&[leader])).await?;
            for key in [".", ",", " ", "h"] {
                page.press_keys(key).await?;
            }

            // Draw one line that cuts off n1, and another that passes above all the nodes.
            let cluster_view = page.bounds_of("main", "Cluster view").await?;
            let (left, right) = (cluster_view.x + 5.0, cluster_view.x + cluster_view.width - 5.0);
            let between = page.card_center(1).await?.1.midpoint(page.card_center(2).await?.1);
            for height in [between, cluster_view.y + 4.0] {
                page.drag([(left, height), (left + 200.0, height), (right, height)]).await?;
            }
            page.wait_for_text_in("list", "The cluster now", "Split 1 | 4").await?;
            page.wait_for_text("That line doesn't split the network").await?;
            wait_for_time_to_advance(page).await?;

            // None of that made a synchronous request or crashed the app.
            let count_blocking_requests = "return performance.getEntriesByType('resource')\
                .filter(it => it.initiatorType === 'xmlhttprequest').length";
            assert_eq!(page.run_js(count_blocking_requests).await?, 0);
            page.wait_until_gone("alert", "Kvorum has stopped").await?;

            // Leaving the page doesn't need the module either, although nothing can be saved.
            page.reload().await?;
            page.wait_for_text("Your changes from before the reload weren't saved").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn actions_before_the_second_download_are_applied_in_order_and_saved() -> Outcome {
    let site = Site::start_holding_files("kvorum-later", HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            open_as_first_visit(page, &site).await?;
            page.press_keys(" ").await?;
            page.find("button", "Play").await?;

            // Step forward, step back, focus n1, and kill it. Stepping back needs the second
            // download, so the actions after it have to wait too.
            for key in [".", ",", "1"] {
                page.press_keys(key).await?;
            }
            // A card's shortcuts work only once it has the focus.
            page.wait_for_focus("group", "n1").await?;
            page.press_keys("k").await?;
            page.wait_for_text(LOADING_NOTICE).await?;

            // The kill takes effect once the download arrives.
            site.set_hold_mode(HoldMode::Serve);
            page.wait_for_text_in("group", "n1", "Down").await?;
            page.wait_until_text_gone(LOADING_NOTICE).await?;

            // It's also saved, so it survives a reload.
            let saved_run = "return sessionStorage.getItem('kvorum-run')";
            page.wait_until("a kept run", async || {
                Ok(page.run_js(saved_run).await?.as_str().map(|_| ()))
            })
            .await?;
            page.reload().await?;
            page.wait_for_text_in("group", "n1", "Down").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn text_typed_before_search_has_loaded_goes_into_its_field() -> Outcome {
    let site = Site::start_holding_files("kvorum-later", HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            open_as_first_visit(page, &site).await?;

            // As shortcuts, these keys would press *Close* and then add a node.
            page.press_keys(":").await?;
            page.wait_for_focus("textbox", "Question or command").await?;
            page.press_keys("what is a").await?;

            site.set_hold_mode(HoldMode::Serve);
            page.wait_for_focus("combobox", "Question or command").await?;
            page.press_keys(" term").await?;

            let field = page.find("combobox", "Question or command").await?;
            assert_eq!(field.prop("value").await?.as_deref(), Some("what is a term"));
            assert_eq!(page.run_js("return document.querySelectorAll('.card').length").await?, 5);
            Ok(())
        })
        .await
}
