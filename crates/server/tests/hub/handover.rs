//! The handover of the run at a reload, and from one page to another.

use std::time::Duration;

use kvorum_hub_protocol::{FromHub, FromPage, OfferedRun, PageMessage};
use kvorum_playground::{Archive, Input};
use test_server::{HostTab, http_get};
use tokio::time::sleep;

use crate::support::hub;

fn offer() -> FromPage {
    FromPage::Offer { brings: OfferedRun::Nothing, token: String::new() }
}

async fn run_of(page: &mut HostTab) -> Archive {
    let FromHub::Host(Some(run)) = page.receive().await else { panic!("the page gets no run") };
    Archive::parse(&run.text).expect("a run")
}

/// The hub may forward a request before it learns that the page has left.
async fn decline_all(page: &mut HostTab) {
    while let FromHub::Ask { ticket, .. } = page.receive().await {
        page.send(FromPage::Declined { ticket }).await;
    }
    panic!("the hub sends something else than requests");
}

#[tokio::test]
async fn a_run_that_stood_still_comes_back_as_it_was_until_a_terminal_asks() {
    for inputs in [vec![Input::Step], vec![Input::Step, Input::Step, Input::StepBack, Input::Play]]
    {
        let hub = hub().await;
        let mut page = HostTab::connect(hub).await;
        page.offer_to_host(OfferedRun::Run).await;
        inputs.into_iter().for_each(|input| page.playground.apply_and_finish(input).unwrap());
        let left = page.playground.archive();
        page.send_update().await;
        page.send(FromPage::Leave).await;
        sleep(Duration::from_millis(100)).await;
        page.send(offer()).await;
        assert_eq!(run_of(&mut page).await, left);

        page.send(FromPage::Leave).await;
        let asking = tokio::spawn(http_get(hub, "/set?key=a&value=1"));
        tokio::select! {
            answer = asking => assert_eq!(answer.unwrap().0, 200),
            () = decline_all(&mut page) => {}
        }
        page.offer_to_host(OfferedRun::Kept).await.expect("the run with the write");
        assert!(page.playground.is_playing() && page.playground.keys() == ["a"]);
    }
}

#[tokio::test]
async fn a_page_that_leaves_before_it_has_shown_its_saved_run_may_bring_it_again() {
    let mut page = HostTab::connect(hub().await).await;
    for _ in 0..2 {
        assert_eq!(page.offer_to_host(OfferedRun::Kept).await, None);
        page.send(FromPage::Leave).await;
    }
}

#[tokio::test]
async fn a_takeover_gets_the_run_from_the_hub_or_with_the_last_changes_of_the_host() {
    let hub = hub().await;
    let (mut host, mut other) = (HostTab::connect(hub).await, HostTab::connect(hub).await);
    let takeover = |brings| PageMessage::TakeOver { brings, token: String::new() };
    host.send(takeover(OfferedRun::Run)).await;
    assert_eq!(host.receive().await, FromHub::Host(None));
    assert_eq!(host.get_while_hosting(hub, "/set?key=a&value=1").await.0, 200);

    other.send(takeover(OfferedRun::Nothing)).await;
    assert_eq!(host.receive().await, FromHub::Hosted);
    host.send_update().await;
    host.send(FromPage::Leave).await;
    assert!(run_of(&mut other).await.to_string().contains("set a 1"));
}

#[tokio::test]
async fn a_page_of_version_3_takes_the_run_over_by_repeating_its_offer() {
    let hub = hub().await;
    let (mut host, mut other) = (HostTab::connect(hub).await, HostTab::connect(hub).await);
    host.offer_to_host(OfferedRun::Run).await;
    let asking = tokio::spawn(http_get(hub, "/set?key=a&value=1"));
    host.respond_to_next_request().await;
    assert_eq!(asking.await.unwrap().0, 200);
    other.send(offer()).await;
    assert_eq!(other.receive().await, FromHub::Hosted);

    other.send(offer()).await;
    assert_eq!(host.receive().await, FromHub::Hosted);
    host.send_update().await;
    host.send(FromPage::Leave).await;
    assert!(run_of(&mut other).await.to_string().contains("set a 1"));
}

#[tokio::test]
async fn a_host_that_does_not_leave_loses_the_run_and_can_acknowledge_nothing_more() {
    let hub = hub().await;
    let (mut host, mut other) = (HostTab::connect(hub).await, HostTab::connect(hub).await);
    host.offer_to_host(OfferedRun::Run).await;
    let asking = tokio::spawn(http_get(hub, "/set?key=a&value=1"));
    assert!(matches!(host.receive().await, FromHub::Ask { .. }));
    other.send(offer()).await;
    assert_eq!(other.receive().await, FromHub::Hosted);
    other.send(offer()).await;
    run_of(&mut other).await;
    assert_eq!(asking.await.unwrap().0, 503);
}
