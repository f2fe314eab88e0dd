//! Tests pages that stay open while their server restarts without a data folder.

use driver::serve::{CURL_GET, CURL_SET, GET_RESPONSE, SET_RESPONSE};
use driver::stories::open_lesson;
use driver::{Outcome, Page, Window};
use thirtyfour::error::WebDriverResult;

use super::servers::{ClassServer, Proxy, curl_at, start_server};

/// Opens an address in a new tab, as a restarted `kvorum` does, and closes the old one.
async fn move_to_new_tab(page: &Page, address: &str) -> WebDriverResult<()> {
    let has_noticed_disconnect = "() => localStorage.getItem('kvorum-lost-tab') != null";
    page.wait_for_js("the tab to record its lost connection", has_noticed_disconnect, &[]).await?;
    let new_tab = page.driver().new_tab().await?;
    page.driver().close_window().await?;
    page.switch_to_tab(new_tab).await?;
    page.load_url(address).await
}

#[tokio::test]
async fn writes_before_and_right_after_a_restart_are_kept() -> Outcome {
    let (_first, first) = start_server().await;
    let mut proxy = Proxy::start(&first).await;
    let address = proxy.url();
    let story = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        for line in [CURL_SET.to_owned(), CURL_SET.replace("myKey", "city")] {
            assert_eq!(curl_at(&line, &first).await, SET_RESPONSE);
        }

        // The restarted server accepts a write before the page has reconnected.
        let (_second, second) = start_server().await;
        let set_city = CURL_SET.replace("myKey", "city").replace("myValue", "Rome");
        assert_eq!(curl_at(&set_city, &second).await, SET_RESPONSE);

        // The page brings back `myKey`, but its old `city` must not overwrite the new one.
        proxy.switch_to(&second).await;
        page.wait_for_text("city = Rome").await?;
        assert_eq!(curl_at(CURL_GET, &second).await, GET_RESPONSE);
        // A card may have room for only the key that was used last.
        assert_eq!(
            curl_at(&CURL_GET.replace("myKey", "city"), &second).await,
            r#"{"value":"Rome"}"#
        );

        // After another restart, a new tab brings back both keys.
        let (_third, third) = start_server().await;
        proxy.switch_to(&third).await;
        move_to_new_tab(page, &address).await?;
        page.wait_for_text("city = Rome").await?;
        assert_eq!(curl_at(CURL_GET, &third).await, GET_RESPONSE);
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}?speed=1000"), story).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn after_a_restart_the_host_returns_to_the_same_step_and_each_vote_counts_once() -> Outcome {
    let first = ClassServer::start().await;
    let mut proxy = Proxy::start(&first.class_url).await;
    let address = proxy.url();
    let host_url = first.seeded_host_url().replace(&first.class_url, &address);
    let wait_for_question_with_one_vote = async |host: &Page| {
        host.wait_for_text_in("region", "Guide", "Step 3 of").await?;
        host.find("button", "Class 1 of 1 answered").await.map(drop)
    };

    let story = async |host: &Page| {
        first.close_invitation(host).await?;
        let phone = async |anna: &Page| {
            // The host advances to the question in step 3, and Anna answers it.
            host.find("button", "Class 1").await?;
            open_lesson(host, "One copy is not enough").await?;
            for step in 1..=2 {
                host.wait_for_text_in("region", "Guide", &format!("Step {step} of")).await?;
                host.find("button", "Play").await?;
                host.click("button", "Next").await?;
            }
            anna.click("button", "The city is Rome").await?;
            wait_for_question_with_one_vote(host).await?;

            // After a restart, the host opens the new URL in the same tab.
            let second = ClassServer::start().await;
            proxy.switch_to(&second.class_url).await;
            host.wait_for_text("the class was restarted").await?;
            // Only the fragment changes, so the browser does not load the page.
            let host_url = second.seeded_host_url().replace(&second.class_url, &address);
            host.run_js(&format!("location.href = {host_url:?}")).await?;
            wait_for_question_with_one_vote(host).await?;

            // After another restart, the host opens it in a new tab.
            let third = ClassServer::start().await;
            proxy.switch_to(&third.class_url).await;
            move_to_new_tab(host, &third.host_url.replace(&third.class_url, &address)).await?;
            Ok(wait_for_question_with_one_vote(host).await?)
        };
        Window::PHONE.open_at(&address, phone).await
    };
    Window::LAPTOP.open_at(&host_url, story).await
}
