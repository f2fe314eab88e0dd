//! Pages that stay open while their hub is restarted without a data folder.

use driver::serve::{GET, SET, SUCCESS, VALUE, typed};
use driver::stories::choose;
use driver::{Outcome, Page, Window};
use thirtyfour::error::WebDriverResult;

use super::class::{Class, Network};
use super::tabs::hub;

async fn curl(line: &str, address: &str) -> String {
    typed(&line.replace("http://localhost:8080", address)).await
}

/// Opens an address in a new tab, as a restarted `kvorum` does, and closes the old one.
async fn move_to_new_tab(page: &Page, address: &str) -> WebDriverResult<()> {
    let noted = "() => localStorage.getItem('kvorum-lost-tab') != null";
    page.awaits("the note of the lost tab", noted, &[]).await?;
    let new = page.driver().new_tab().await?;
    page.driver().close_window().await?;
    page.switch_to(new).await?;
    page.load(address).await
}

#[tokio::test]
async fn writes_before_and_right_after_a_restart_are_kept() -> Outcome {
    let (_first, first) = hub().await;
    let mut network = Network::to(&first).await;
    let address = network.url();
    let story = async |page: &Page| {
        page.leader(&[]).await?;
        for line in [SET.to_owned(), SET.replace("myKey", "city")] {
            assert_eq!(curl(&line, &first).await, SUCCESS);
        }
        let (_second, second) = hub().await;
        let set_city = SET.replace("myKey", "city").replace("myValue", "Rome");
        assert_eq!(curl(&set_city, &second).await, SUCCESS);
        network.switch_to(&second).await;
        page.sees("city = Rome").await?;
        assert_eq!(curl(GET, &second).await, VALUE);
        // A card may have room for only the key that was used last.
        assert_eq!(curl(&GET.replace("myKey", "city"), &second).await, r#"{"value":"Rome"}"#);

        let (_third, third) = hub().await;
        network.switch_to(&third).await;
        move_to_new_tab(page, &address).await?;
        page.sees("city = Rome").await?;
        assert_eq!(curl(GET, &third).await, VALUE);
        Ok(())
    };
    Window::LAPTOP.visit(&format!("{address}?speed=1000"), story).await
}

#[tokio::test]
async fn a_teacher_gets_back_to_the_same_step_and_each_vote_counts_once() -> Outcome {
    let first = Class::start().await;
    let mut network = Network::to(&first.class).await;
    let address = network.url();
    let lead = first.lead().replace(&first.class, &address);
    let is_back = async |host: &Page| {
        host.shows("region", "Guide", "Step 3 of").await?;
        host.find("button", "Class 1 of 1 answered").await.map(drop)
    };
    let story = async |host: &Page| {
        first.invites(host).await?;
        let phone = async |anna: &Page| {
            host.find("button", "Class 1").await?;
            choose(host, "One copy is not enough").await?;
            for step in 1..=2 {
                host.shows("region", "Guide", &format!("Step {step} of")).await?;
                host.find("button", "Play").await?;
                host.click("button", "Next").await?;
            }
            anna.click("button", "The city is Rome").await?;
            is_back(host).await?;

            let second = Class::start().await;
            network.switch_to(&second.class).await;
            host.sees("the class was restarted").await?;
            // Only the fragment changes, so the browser does not load the page.
            let lead = second.lead().replace(&second.class, &address);
            host.script(&format!("location.href = {lead:?}")).await?;
            is_back(host).await?;

            let third = Class::start().await;
            network.switch_to(&third.class).await;
            move_to_new_tab(host, &third.host.replace(&third.class, &address)).await?;
            Ok(is_back(host).await?)
        };
        Window::PHONE.visit(&address, phone).await
    };
    Window::LAPTOP.visit(&lead, story).await
}
