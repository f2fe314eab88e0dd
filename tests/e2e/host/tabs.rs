//! Several tabs and reloads with one hub.

use std::time::Duration;

use driver::serve::{GET, SET, SUCCESS, VALUE, typed};
use driver::{Hub, Outcome, Page, Window, stories};
use tokio::time::sleep;

use crate::binary;

const ELSEWHERE: &str = "HTTP clients are using a different cluster";

pub(super) async fn hub() -> (Hub, String) {
    binary::serve(&mut binary::command(&[])).await
}

#[tokio::test]
async fn a_reload_shows_a_paused_cluster_at_its_instant() -> Outcome {
    let (_hub, address) = hub().await;
    let story = async |page: &Page| {
        page.leader(&[]).await?;
        page.click("button", "Pause").await?;
        let (_, digest, time) = stories::shared(page).await?;
        page.press_on(2, "Kill").await?;
        page.click("button", "Undo").await?;
        page.leave().await?;
        // The hub would play meanwhile.
        sleep(Duration::from_millis(300)).await;
        page.back().await?;
        page.reload().await?;
        page.leader(&[]).await?;
        page.find("button", "Play").await?;
        let (_, digest_now, time_now) = stories::shared(page).await?;
        assert_eq!((digest_now, time_now), (digest, time));
        Ok(())
    };
    Window::LAPTOP.visit(&format!("{address}/?speed=1000"), story).await
}

#[tokio::test]
async fn a_second_window_says_that_terminals_use_another_and_takes_over() -> Outcome {
    let (_hub, address) = hub().await;
    let curl = async |line: &str| typed(&line.replace("http://localhost:8080", &address)).await;
    let story = async |page: &Page| {
        page.leader(&[]).await?;
        assert_eq!(curl(SET).await, SUCCESS);
        let first = page.driver().window().await?;
        let second = page.driver().new_window().await?;
        page.switch_to(second).await?;
        page.goto(&format!("{address}/?speed=1000")).await?;
        page.sees(ELSEWHERE).await?;
        page.click("button", "Take over").await?;
        page.sees("myKey = myValue").await?;
        page.wait_until_text_gone(ELSEWHERE).await?;
        assert_eq!(curl(&SET.replace("myKey", "second")).await, SUCCESS);
        page.sees("second = myValue").await?;
        assert_eq!(curl(GET).await, VALUE);

        page.switch_to(first).await?;
        page.sees(ELSEWHERE).await?;
        Ok(())
    };
    Window::LAPTOP.visit(&format!("{address}/?speed=1000"), story).await
}
