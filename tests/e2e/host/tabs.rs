//! Several tabs and reloads with one hub.

use std::time::Duration;

use driver::serve::{CURL_GET, CURL_SET, GET_RESPONSE, SET_RESPONSE, run_curl};
use driver::{KvorumServer, Outcome, Page, Window, stories};
use tokio::time::sleep;

use crate::binary;

const ELSEWHERE: &str = "HTTP clients are using a different cluster";

pub(super) async fn hub() -> (KvorumServer, String) {
    binary::serve(&mut binary::command(&[])).await
}

#[tokio::test]
async fn a_reload_shows_a_paused_cluster_at_its_instant() -> Outcome {
    let (_hub, address) = hub().await;
    let story = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        page.click("button", "Pause").await?;
        let (_, digest, time) = stories::read_share_dialog(page).await?;
        page.click_node_button(2, "Kill").await?;
        page.click("button", "Undo").await?;
        page.open_blank_page().await?;
        // The hub would play meanwhile.
        sleep(Duration::from_millis(300)).await;
        page.go_back().await?;
        page.reload().await?;
        page.wait_for_leader_except(&[]).await?;
        page.find("button", "Play").await?;
        let (_, digest_now, time_now) = stories::read_share_dialog(page).await?;
        assert_eq!((digest_now, time_now), (digest, time));
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}/?speed=1000"), story).await
}

#[tokio::test]
async fn a_second_window_says_that_terminals_use_another_and_takes_over() -> Outcome {
    let (_hub, address) = hub().await;
    let curl = async |line: &str| run_curl(&line.replace("http://localhost:8080", &address)).await;
    let story = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        assert_eq!(curl(CURL_SET).await, SET_RESPONSE);
        let first = page.driver().window().await?;
        let second = page.driver().new_window().await?;
        page.switch_to_tab(second).await?;
        page.open_app_at(&format!("{address}/?speed=1000")).await?;
        page.wait_for_text(ELSEWHERE).await?;
        page.click("button", "Take over").await?;
        page.wait_for_text("myKey = myValue").await?;
        page.wait_until_text_gone(ELSEWHERE).await?;
        assert_eq!(curl(&CURL_SET.replace("myKey", "second")).await, SET_RESPONSE);
        page.wait_for_text("second = myValue").await?;
        assert_eq!(curl(CURL_GET).await, GET_RESPONSE);

        page.switch_to_tab(first).await?;
        page.wait_for_text(ELSEWHERE).await?;
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}/?speed=1000"), story).await
}
