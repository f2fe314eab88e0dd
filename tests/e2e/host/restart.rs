//! Pages that stay open while their hub is restarted without a data folder.

use driver::serve::{CURL_GET, CURL_SET, GET_RESPONSE, SET_RESPONSE, run_curl};
use driver::stories::open_lesson;
use driver::{Outcome, Page, Window};
use thirtyfour::error::WebDriverResult;

use super::class::{Class, Network};
use super::tabs::hub;

async fn curl(line: &str, address: &str) -> String {
    run_curl(&line.replace("http://localhost:8080", address)).await
}

/// Opens an address in a new tab, as a restarted `kvorum` does, and closes the old one.
async fn move_to_new_tab(page: &Page, address: &str) -> WebDriverResult<()> {
    let noted = "() => localStorage.getItem('kvorum-lost-tab') != null";
    page.wait_for_js("the note of the lost tab", noted, &[]).await?;
    let new = page.driver().new_tab().await?;
    page.driver().close_window().await?;
    page.switch_to_tab(new).await?;
    page.load_url(address).await
}

#[tokio::test]
async fn writes_before_and_right_after_a_restart_are_kept() -> Outcome {
    let (_first, first) = hub().await;
    let mut network = Network::to(&first).await;
    let address = network.url();
    let story = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        for line in [CURL_SET.to_owned(), CURL_SET.replace("myKey", "city")] {
            assert_eq!(curl(&line, &first).await, SET_RESPONSE);
        }
        let (_second, second) = hub().await;
        let set_city = CURL_SET.replace("myKey", "city").replace("myValue", "Rome");
        assert_eq!(curl(&set_city, &second).await, SET_RESPONSE);
        network.switch_to(&second).await;
        page.wait_for_text("city = Rome").await?;
        assert_eq!(curl(CURL_GET, &second).await, GET_RESPONSE);
        // A card may have room for only the key that was used last.
        assert_eq!(curl(&CURL_GET.replace("myKey", "city"), &second).await, r#"{"value":"Rome"}"#);

        let (_third, third) = hub().await;
        network.switch_to(&third).await;
        move_to_new_tab(page, &address).await?;
        page.wait_for_text("city = Rome").await?;
        assert_eq!(curl(CURL_GET, &third).await, GET_RESPONSE);
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}?speed=1000"), story).await
}

#[tokio::test]
async fn a_teacher_gets_back_to_the_same_step_and_each_vote_counts_once() -> Outcome {
    let first = Class::start().await;
    let mut network = Network::to(&first.class).await;
    let address = network.url();
    let lead = first.lead().replace(&first.class, &address);
    let is_back = async |host: &Page| {
        host.wait_for_text_in("region", "Guide", "Step 3 of").await?;
        host.find("button", "Class 1 of 1 answered").await.map(drop)
    };
    let story = async |host: &Page| {
        first.invites(host).await?;
        let phone = async |anna: &Page| {
            host.find("button", "Class 1").await?;
            open_lesson(host, "One copy is not enough").await?;
            for step in 1..=2 {
                host.wait_for_text_in("region", "Guide", &format!("Step {step} of")).await?;
                host.find("button", "Play").await?;
                host.click("button", "Next").await?;
            }
            anna.click("button", "The city is Rome").await?;
            is_back(host).await?;

            let second = Class::start().await;
            network.switch_to(&second.class).await;
            host.wait_for_text("the class was restarted").await?;
            // Only the fragment changes, so the browser does not load the page.
            let lead = second.lead().replace(&second.class, &address);
            host.run_js(&format!("location.href = {lead:?}")).await?;
            is_back(host).await?;

            let third = Class::start().await;
            network.switch_to(&third.class).await;
            move_to_new_tab(host, &third.host.replace(&third.class, &address)).await?;
            Ok(is_back(host).await?)
        };
        Window::PHONE.open_at(&address, phone).await
    };
    Window::LAPTOP.open_at(&lead, story).await
}
