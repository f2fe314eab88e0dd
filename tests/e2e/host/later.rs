//! The lazily loaded part of the page: its placeholders on a slow link, and the behavior if it
//! never arrives.

use driver::{HoldMode, Outcome, Page, Site, Window};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

const LOADING_PLACEHOLDER: &str = "Loading this part of the app";

/// The notice while an action, such as a step back, waits for that part.
const LOADING_NOTICE: &str = "Still loading. Just a moment";

/// A first visit: no special query, and empty storage. A page saves its run when it is left, so
/// storage is cleared from a blank page.
async fn first_visit(page: &Page, site: &Site) -> WebDriverResult<()> {
    page.load_url(&site.blank_page_url()).await?;
    let forget = "const [done] = arguments;
        sessionStorage.clear();
        localStorage.clear();
        (async () => {
            for (const kept of await navigator.serviceWorker.getRegistrations())
                await kept.unregister();
            for (const name of await caches.keys()) await caches.delete(name);
        })().then(done);";
    page.driver().execute_async(forget, Vec::new()).await?;
    page.load_url(&site.url()).await?;
    page.find("group", "n1").await?;
    Ok(())
}

/// The cluster plays, also behind a dialog: its time goes on.
async fn plays(page: &Page) -> WebDriverResult<()> {
    let time = "return document.querySelector('[aria-label=\"Cluster time\"]').textContent";
    let before = page.run_js(time).await?;
    page.wait_until("a later time", async || Ok((page.run_js(time).await? != before).then_some(())))
        .await
}

/// The names of the lazily loaded style sheets.
async fn later_styles(page: &Page) -> WebDriverResult<Vec<String>> {
    let later = names(page, "[...document.querySelectorAll('link[href^=\"./later-\"]')]").await?;
    assert!(!later.is_empty(), "the page names later styles");
    Ok(later)
}

/// The names of the files whose styles are in force.
async fn applied_styles(page: &Page) -> WebDriverResult<Vec<String>> {
    names(page, "[...document.styleSheets].filter(it => matchMedia(it.media).matches)").await
}

async fn names(page: &Page, files: &str) -> WebDriverResult<Vec<String>> {
    let names = page.run_js(&format!("return {files}.map(it => it.href.split('/').pop())")).await?;
    Ok(serde_json::from_value(names)?)
}

/// How each part is opened, and the role and name of the element that proves it.
const PARTS: [(Trigger, (&str, &str)); 8] = [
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
async fn on_a_slow_link_each_part_says_that_it_is_on_its_way_and_then_opens() -> Outcome {
    let site = Site::start_holding_files("kvorum-later", HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            for (opens, (role, name)) in PARTS {
                site.set_hold_mode(HoldMode::Delay);
                first_visit(page, &site).await?;
                opens.open(page).await?;
                page.wait_for_text(LOADING_PLACEHOLDER).await?;
                plays(page).await?;
                site.set_hold_mode(HoldMode::Serve);
                page.find(role, name).await?;
                page.wait_until_text_gone(LOADING_PLACEHOLDER).await?;
                assert_eq!(applied_styles(page).await?, later_styles(page).await?);
            }
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

#[tokio::test]
async fn an_address_that_asks_for_a_later_part_waits_for_it() -> Outcome {
    let site = Site::start_holding_files("kvorum-later", HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            for (query, seen) in [
                ("?lesson=split-vote", "Next"),
                ("?challenge=quiet-election", "Hint"),
                ("?seed=42&mode=study", "Isolate leader"),
            ] {
                site.set_hold_mode(HoldMode::Delay);
                page.load_url(&format!("{}{query}", site.url())).await?;
                page.wait_for_text("Loading Kvorum").await?;
                site.set_hold_mode(HoldMode::Serve);
                page.wait_for_text(seen).await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
async fn what_does_not_arrive_is_explained_and_asked_for_again_while_the_cluster_plays() -> Outcome
{
    let site = Site::start_holding_files("kvorum-later", HoldMode::NotFound).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            first_visit(page, &site).await?;
            page.fast_forward(page.wait_for_text("Part of the app failed to load.")).await?;
            page.press_keys("x").await?;
            page.wait_for_text("This part of the app failed to load. One of its files may be")
                .await?;
            plays(page).await?;
            page.press_keys("v").await?;
            page.click("button", "Lessons").await?;
            page.find("button", "Try again").await?;
            site.set_hold_mode(HoldMode::Serve);
            page.click("button", "Try again").await?;
            page.find("dialog", "Lessons and challenges").await?;
            page.press_keys(Key::Escape + "").await?;
            plays(page).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_first_styles_stay_until_each_of_the_later_files_has_arrived() -> Outcome {
    let plain = Site::start().await;
    Window::LAPTOP
        .open_at(&plain.blank_page_url(), async |page| {
            first_visit(page, &plain).await?;
            let later = later_styles(page).await?;
            let site = Site::start_holding_files(later[1].clone().leak(), HoldMode::NotFound).await;
            first_visit(page, &site).await?;
            let first = applied_styles(page).await?;
            assert!(first.len() == 1 && !later.contains(&first[0]), "{first:?}");
            page.click("button", "Lessons").await?;
            page.find("button", "Try again").await?;
            assert_eq!(applied_styles(page).await?, first);
            site.set_hold_mode(HoldMode::Serve);
            page.click("button", "Try again").await?;
            page.find("dialog", "Lessons and challenges").await?;
            assert_eq!(applied_styles(page).await?, later);
            Ok(())
        })
        .await
}

/// The first module can call into the lazily loaded one, but the page then blocks until that has
/// arrived.
#[tokio::test]
async fn a_first_visit_never_waits_for_a_function() -> Outcome {
    let site = Site::start_holding_files("kvorum-later", HoldMode::NotFound).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            first_visit(page, &site).await?;
            page.wait_for_text("Part of the app failed to load.").await?;
            let leader = page.wait_for_leader_except(&[]).await?;
            page.click_node_button(leader, "Kill").await?;
            page.wait_for_leader_except(&[leader]).await?;
            for key in [".", ",", " ", "h"] {
                page.press_keys(key).await?;
            }
            // Below n1, above the others; and above all of them.
            let stage = page.bounds_of("main", "Cluster view").await?;
            let (left, right) = (stage.x + 5.0, stage.x + stage.width - 5.0);
            let between = page.card_center(1).await?.1.midpoint(page.card_center(2).await?.1);
            for height in [between, stage.y + 4.0] {
                page.drag([(left, height), (left + 200.0, height), (right, height)]).await?;
            }
            page.wait_for_text_in("list", "The cluster now", "Split 1 | 4").await?;
            page.wait_for_text("That line doesn't split the network").await?;
            plays(page).await?;
            let asked = "return performance.getEntriesByType('resource').filter(it => \
                it.initiatorType === 'xmlhttprequest').length";
            assert_eq!(page.run_js(asked).await?, 0);
            page.wait_until_gone("alert", "Kvorum has stopped").await?;
            Ok(())
        })
        .await
}

/// Actions from before the rest has loaded are applied in order, and saved.
#[tokio::test]
async fn what_is_done_before_the_rest_is_there_keeps_its_order_and_is_kept() -> Outcome {
    let site = Site::start_holding_files("kvorum-later", HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            first_visit(page, &site).await?;
            page.press_keys(" ").await?;
            page.find("button", "Play").await?;
            // Stepping back waits for the rest, so the keys after it wait too.
            for key in [".", ",", "1"] {
                page.press_keys(key).await?;
            }
            // The keys of a card work once it has the focus.
            page.wait_for_focus("group", "n1").await?;
            page.press_keys("k").await?;
            page.wait_for_text(LOADING_NOTICE).await?;
            site.set_hold_mode(HoldMode::Serve);
            page.wait_for_text_in("group", "n1", "Down").await?;
            page.wait_until_text_gone(LOADING_NOTICE).await?;
            let kept = "return sessionStorage.getItem('kvorum-run')";
            page.wait_until("a kept run", async || {
                Ok(page.run_js(kept).await?.as_str().map(|_| ()))
            })
            .await?;
            page.reload().await?;
            page.wait_for_text_in("group", "n1", "Down").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_reload_before_the_rest_is_there_says_that_actions_were_not_saved() -> Outcome {
    const LOST: &str = "Your changes from before the reload weren't saved";
    let site = Site::start_holding_files("kvorum-later", HoldMode::NotFound).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            first_visit(page, &site).await?;
            page.click_node_button(
                page.fast_forward(page.wait_for_leader_except(&[])).await?,
                "Kill",
            )
            .await?;
            page.reload().await?;
            page.wait_for_text(LOST).await?;
            // Without an action, there is no notice.
            page.reload().await?;
            plays(page).await?;
            let text = page.run_js("return document.body.textContent").await?;
            assert!(!text.to_string().contains(LOST));
            Ok(())
        })
        .await
}

#[tokio::test]
async fn text_typed_before_search_has_loaded_goes_into_its_field() -> Outcome {
    let site = Site::start_holding_files("kvorum-later", HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            first_visit(page, &site).await?;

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
