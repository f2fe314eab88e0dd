//! Tests how the server hands its cluster to a tab after a reload, and from one tab to another.

use driver::serve::{CURL_GET, CURL_SET, GET_RESPONSE, SET_RESPONSE};
use driver::{Outcome, Page, Window, stories};
use thirtyfour::error::WebDriverResult;

use super::servers::{curl_at, start_server};

const OTHER_CLUSTER_NOTICE: &str = "HTTP clients are using a different cluster";

/// Waits until the server has taken the cluster back from a tab that has left. A request that it
/// forwards to that tab before noticing gets an error message instead of a list of nodes.
async fn wait_until_server_runs_cluster(page: &Page, address: &str) -> WebDriverResult<()> {
    page.wait_for("the server to run the cluster", async || {
        // Unlike a request for a key, this one doesn't resume a paused cluster.
        let status = curl_at("curl http://localhost:8080/cluster", address).await;
        Ok(status.contains(r#""nodes":"#))
    })
    .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_paused_cluster_is_unchanged_after_leaving_the_page_and_reloading() -> Outcome {
    let (_server, address) = start_server().await;
    let story = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        page.click("button", "Pause").await?;
        let (_, digest, time) = stories::read_share_dialog(page).await?;

        // An action that was undone must not come back.
        page.click_node_button(2, "Kill").await?;
        page.click("button", "Undo").await?;

        // While the tab is away, the server has the cluster and must keep it paused. The
        // server's own tests check that it stays that way while time passes.
        page.open_blank_page().await?;
        wait_until_server_runs_cluster(page, &address).await?;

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
#[ignore = "thorough"]
async fn a_second_window_can_take_over_the_cluster_that_http_clients_use() -> Outcome {
    let (_server, address) = start_server().await;
    let curl = async |line: &str| curl_at(line, &address).await;
    let story = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        assert_eq!(curl(CURL_SET).await, SET_RESPONSE);

        // A second window starts with a cluster of its own.
        let first = page.driver().window().await?;
        let second = page.driver().new_window().await?;
        page.switch_to_tab(second).await?;
        page.open_app_at(&format!("{address}/?speed=1000")).await?;
        page.wait_for_text(OTHER_CLUSTER_NOTICE).await?;

        // After taking over, it shows the earlier write and serves new requests.
        page.click("button", "Take over").await?;
        page.wait_for_text("myKey = myValue").await?;
        page.wait_until_text_gone(OTHER_CLUSTER_NOTICE).await?;
        assert_eq!(curl(&CURL_SET.replace("myKey", "second")).await, SET_RESPONSE);
        page.wait_for_text("second = myValue").await?;
        assert_eq!(curl(CURL_GET).await, GET_RESPONSE);

        // Now the first window gets the notice.
        page.switch_to_tab(first).await?;
        page.wait_for_text(OTHER_CLUSTER_NOTICE).await?;
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}/?speed=1000"), story).await
}
