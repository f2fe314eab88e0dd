//! What a phone's small screen could hide.

use driver::{Outcome, Page, Window};

const START: &str = "?seed=1&paused&mode=watch";

#[tokio::test]
#[ignore = "thorough"]
async fn the_menu_offers_explore() -> Outcome {
    let scenario = async |page: &Page| {
        page.click_menu_item("Explore…").await?;
        page.find("dialog", "Explore").await?;
        Ok(())
    };
    Window::SHORT_PHONE.open(START, scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_transactions_rows_scroll_into_view_as_they_appear() -> Outcome {
    const IS_LAST_ROW_IN_VIEW: &str = "count => {
        const row = document.querySelectorAll('.request-row')[count - 1]?.getBoundingClientRect();
        const options = document.querySelector('.request-options').getBoundingClientRect();
        return row && row.top >= options.top && row.bottom <= options.bottom + 1;
    }";

    let scenario = async |page: &Page| {
        for button in ["More", "Revisions…", "Transaction…"] {
            page.click("button", button).await?;
        }
        page.wait_for_js("two rows in view", IS_LAST_ROW_IN_VIEW, &[2.into()]).await?;

        page.click("button", "Add row").await?;
        page.wait_for_js("the new row in view", IS_LAST_ROW_IN_VIEW, &[3.into()]).await?;
        Ok(())
    };
    Window::SHORT_PHONE.open(START, scenario).await
}
