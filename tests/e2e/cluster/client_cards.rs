//! The clients' cards, and the demonstrations that feature them.

use driver::{Outcome, Page, Window};
use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use crate::looks::axe::Axe;
use crate::looks::{MEASURE, SMALL_TEXT};

const PROJECTOR: Window = Window { width: 1280, height: 720, ..Window::LAPTOP };

/// Each demonstration, with words from its failure and from its last step.
const DEMONSTRATIONS: [(&str, &str, &str); 3] = [
    ("Show a lost update", "overwrote", "both additions count"),
    ("Show a frozen lock holder", "Bob's report is gone", "Bob's report is safe"),
    ("Show half a transfer", "Bob sees a total of 50", "Bob sees a total of 100"),
];

/// Lists the clients' lines that are cut off, and the entry under discussion if it's out of sight.
const UNREADABLE: &str = "
    const problems = [];
    for (const line of document.querySelectorAll('.client-belief, .client-activity > span')) {
        if (line.scrollWidth > line.clientWidth + 1) problems.push(`cut off: ${line.innerText}`);
    }
    const list = document.querySelector('.log-list')?.getBoundingClientRect();
    const entry = [...document.querySelectorAll('.log-list [data-subject]')].pop();
    const box = entry?.getBoundingClientRect();
    if (!list) problems.push('the log is not a list');
    if (box && (box.top < list.top || box.bottom > list.bottom)) problems.push(entry.innerText);
    return problems;";

async fn wait_for_no_problems(page: &Page, script: &str, context: &str) -> WebDriverResult<()> {
    // The layout follows a change in the next frames, so a problem counts only if it lasts.
    let is_fine = async || {
        let problems = page.run_js(script).await?;
        if problems != json!([]) {
            eprintln!("{problems}");
            return Ok(None);
        }
        Ok(Some(()))
    };
    page.wait_until(&format!("a readable picture for {context:?}"), is_fine).await
}

async fn assert_nothing_is_covered(page: &Page, context: &str) -> WebDriverResult<()> {
    wait_for_no_problems(page, &format!("return ({MEASURE})(0.25)"), context).await
}

/// Presses `PgDn` until the last step, ends the demonstration, and returns the text of each step.
async fn give_demonstration(page: &Page) -> WebDriverResult<Vec<String>> {
    let mut texts = Vec::new();
    loop {
        let step = format!("{} of ", texts.len() + 1);
        let has_arrived = "step => document.querySelector('.guide[data-state=ready] .guide-step')
            ?.innerText.startsWith(step) || null";
        page.fast_forward(page.wait_for_js(&step, has_arrived, &[json!(step)])).await?;

        let text = page.text_of("region", "Guide").await?;
        assert_nothing_is_covered(page, &text).await?;
        wait_for_no_problems(page, UNREADABLE, &text).await?;
        assert_eq!(page.run_js(&format!("return ({SMALL_TEXT})()")).await?, json!([]), "{text}");

        page.press_keys(Key::PageDown + "").await?;
        let is_last = text.contains("Finish");
        texts.push(text);
        if is_last {
            page.click("button", "Finish").await?;
            page.wait_until_gone("region", "Guide").await?;
            return Ok(texts);
        }
    }
}

#[tokio::test]
#[ignore = "thorough"]
async fn each_demonstration_needs_only_page_down_and_covers_nothing_on_a_projector() -> Outcome {
    PROJECTOR
        .with_site(async |page| {
            for nodes in [3, 5] {
                page.open_app(&format!("?seed=42&nodes={nodes}&speed=1000&mode=watch&projector"))
                    .await?;
                page.wait_for_leader_except(&[]).await?;
                page.click("button", "Add client").await?;

                for (name, failure, cure) in DEMONSTRATIONS {
                    page.click("button", name).await?;
                    let texts = give_demonstration(page).await?;

                    let (last, earlier) = texts.split_last().unwrap();
                    assert!(earlier.iter().any(|text| text.contains(failure)), "{texts:#?}");
                    assert!(last.contains(cure), "{last}");
                }
            }
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn any_number_of_clients_fits_on_every_screen() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            for (width, height, projector) in
                [(1440, 900, ""), (1366, 650, ""), (1280, 720, "&projector"), (390, 664, "")]
            {
                page.resize(width, height).await?;
                page.open_app(&format!("?seed=42&mode=watch&paused&width={width}{projector}"))
                    .await?;

                for name in ["Ada", "Bob", "Cy", "Dee"] {
                    page.click("button", "Add client").await?;
                    page.find("button", &format!("Kill {name}")).await?;
                    assert_nothing_is_covered(page, &format!("{name} at {width} px")).await?;
                }

                page.click("button", "Add client").await?;
                page.wait_for_text_in("main", "Cluster view", "+1").await?;
                assert_nothing_is_covered(page, &format!("five clients at {width} px")).await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_client_sends_requests_from_its_menu_and_from_the_request_bar() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&nodes=3&mode=watch&speed=1000", async |page| {
            page.wait_for_leader_except(&[]).await?;
            page.click("button", "Add client").await?;

            // The bar says who sends while its options are hidden.
            page.click("button", "More").await?;
            page.select_option("Client", "Ada").await?;
            page.click("button", "More").await?;
            page.wait_for_text_in("group", "Options in force", "Client: Ada").await?;
            page.click("button", "Set").await?;
            page.wait_for_text_in("group", "Ada", "saved").await?;

            // The menu takes a key.
            page.click("button", "Actions for Ada").await?;
            page.click("combobox", "Key for Ada").await?;
            page.press_keys("visits").await?;
            page.click("button", "Add 1 to visits").await?;
            page.wait_for_text_in("region", "Log", "visits = 1").await?;

            // Enter sends everything that was typed, even before the menu is drawn again.
            page.wait_for_text_in("group", "Ada", "wrote 1").await?;
            page.click("button", "Actions for Ada").await?;
            page.click("combobox", "Key for Ada").await?;
            page.press_keys("job").await?;
            page.press_keys(Key::Tab + "pending" + Key::Enter).await?;
            page.wait_for_text_in("region", "Log", "job = pending").await?;

            // A paused client says why it can't send, and a removed one is no longer chosen.
            page.click("button", "Pause Ada").await?;
            page.click("button", "Get").await?;
            page.wait_for_text("The client Ada is paused, so resume it first.").await?;
            page.click("button", "Actions for Ada").await?;
            page.click("button", "Remove Ada").await?;
            Ok(page.wait_until_gone("group", "Options in force").await?)
        })
        .await
}

#[tokio::test]
async fn a_client_can_be_named_started_and_cut_off_with_the_keyboard() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&nodes=3&mode=watch&speed=1000", async |page| {
            let leader = page.wait_for_leader_except(&[]).await?;
            let press = async |name: &str| {
                page.find("button", name).await?;
                page.press_enter_on("button", name).await
            };
            press("Add client").await?;

            // A bad name is explained, and a good one closes the menu.
            press("Actions for Ada").await?;
            page.fill("Name", "1st").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("group", "Menu for Ada", "letter").await?;
            page.fill("Name", "Grace").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_focus("button", "Actions for Grace").await?;

            // A client that's cut off can't count until the network heals.
            page.press_keys(Key::Enter + "").await?;
            press("Cut off Grace").await?;
            page.wait_for_text_in("group", "Grace", "Cut off").await?;
            page.press_keys(Key::Enter + "").await?;
            press("Add 1 with retries").await?;
            page.click("button", "Heal").await?;
            page.wait_for_stored_value(leader, "counter = 1").await?;
            page.wait_for_text_in("region", "Log", "counter = 1").await?;

            page.click("button", "Pause").await?;
            page.click("button", "Actions for Grace").await?;
            Axe::new().assert_no_violations(page, "a client's menu").await
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_drawn_line_puts_each_client_on_its_side() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&nodes=3&mode=watch&paused", async |page| {
            page.click("button", "Add client").await?;
            page.click("button", "Add client").await?;
            page.find("group", "Bob").await?;
            assert_nothing_is_covered(page, "two clients").await?;

            // A line just above the clients separates them from every node.
            let ada = page.bounds_of("group", "Ada").await?;
            let above = |dx: f64| (ada.x + dx, ada.y - 15.0);
            page.drag([above(0.0), above(100.0), above(200.0)]).await?;
            page.wait_for_text_in("group", "Ada", "Cut off").await?;
            page.wait_for_text_in("group", "Bob", "Cut off").await?;

            // n3 and Ada are on the left, which is side B for a line that's drawn upward.
            let x = ada.x + ada.width + 10.0;
            page.drag([(x, ada.y + 100.0), (x, ada.y), (x, ada.y - 100.0)]).await?;
            page.wait_for_text_in("group", "n3", "side B").await?;
            page.wait_for_text_in("group", "Ada", "Side B").await?;
            page.wait_for_text_in("group", "Bob", "Side A").await?;

            // The drawer moves a client to the other side.
            page.click("button", "Faults").await?;
            page.click("radio", "Bob reaches: B").await?;
            page.wait_for_text_in("group", "Bob", "Side B").await?;
            Ok(())
        })
        .await
}
