//! The handover of the run at a reload, and from one page to another.

use std::time::Duration;

use kvorum_hub_protocol::{FromHub, FromPage, OfferedRun, PageMessage};
use kvorum_playground::{Archive, Input};
use test_server::{Page, get};
use tokio::time::sleep;

use crate::support::hub;

fn offer() -> FromPage {
    FromPage::Offer { brings: OfferedRun::Nothing, token: String::new() }
}

async fn run_of(page: &mut Page) -> Archive {
    let FromHub::Host(Some(run)) = page.hear().await else { panic!("the page gets no run") };
    Archive::parse(&run.text).expect("a run")
}

/// The hub may forward a request before it learns that the page has left.
async fn decline_all(page: &mut Page) {
    while let FromHub::Ask { ticket, .. } = page.hear().await {
        page.say(FromPage::Declined { ticket }).await;
    }
    panic!("the hub sends something else than requests");
}

#[tokio::test]
async fn a_run_that_stood_still_comes_back_as_it_was_until_a_terminal_asks() {
    for inputs in [vec![Input::Step], vec![Input::Step, Input::Step, Input::StepBack, Input::Play]]
    {
        let hub = hub().await;
        let mut page = Page::open(hub).await;
        page.offer(OfferedRun::Run).await;
        inputs.into_iter().for_each(|input| page.playground.apply_and_finish(input).unwrap());
        let left = page.playground.archive();
        page.tell().await;
        page.say(FromPage::Leave).await;
        sleep(Duration::from_millis(100)).await;
        page.say(offer()).await;
        assert_eq!(run_of(&mut page).await, left);

        page.say(FromPage::Leave).await;
        let asking = tokio::spawn(get(hub, "/set?key=a&value=1"));
        tokio::select! {
            answer = asking => assert_eq!(answer.unwrap().0, 200),
            () = decline_all(&mut page) => {}
        }
        page.offer(OfferedRun::Kept).await.expect("the run with the write");
        assert!(page.playground.is_playing() && page.playground.keys() == ["a"]);
    }
}

#[tokio::test]
async fn a_page_that_leaves_before_it_has_shown_its_saved_run_may_bring_it_again() {
    let mut page = Page::open(hub().await).await;
    for _ in 0..2 {
        assert_eq!(page.offer(OfferedRun::Kept).await, None);
        page.say(FromPage::Leave).await;
    }
}

#[tokio::test]
async fn a_takeover_gets_the_run_from_the_hub_or_with_the_last_changes_of_the_host() {
    let hub = hub().await;
    let (mut host, mut other) = (Page::open(hub).await, Page::open(hub).await);
    let takeover = |brings| PageMessage::TakeOver { brings, token: String::new() };
    host.say(takeover(OfferedRun::Run)).await;
    assert_eq!(host.hear().await, FromHub::Host(None));
    assert_eq!(host.serve(hub, "/set?key=a&value=1").await.0, 200);

    other.say(takeover(OfferedRun::Nothing)).await;
    assert_eq!(host.hear().await, FromHub::Hosted);
    host.tell().await;
    host.say(FromPage::Leave).await;
    assert!(run_of(&mut other).await.to_string().contains("set a 1"));
}

#[tokio::test]
async fn a_page_of_version_3_takes_the_run_over_by_repeating_its_offer() {
    let hub = hub().await;
    let (mut host, mut other) = (Page::open(hub).await, Page::open(hub).await);
    host.offer(OfferedRun::Run).await;
    let asking = tokio::spawn(get(hub, "/set?key=a&value=1"));
    host.answer().await;
    assert_eq!(asking.await.unwrap().0, 200);
    other.say(offer()).await;
    assert_eq!(other.hear().await, FromHub::Hosted);

    other.say(offer()).await;
    assert_eq!(host.hear().await, FromHub::Hosted);
    host.tell().await;
    host.say(FromPage::Leave).await;
    assert!(run_of(&mut other).await.to_string().contains("set a 1"));
}

#[tokio::test]
async fn a_host_that_does_not_leave_loses_the_run_and_can_acknowledge_nothing_more() {
    let hub = hub().await;
    let (mut host, mut other) = (Page::open(hub).await, Page::open(hub).await);
    host.offer(OfferedRun::Run).await;
    let asking = tokio::spawn(get(hub, "/set?key=a&value=1"));
    assert!(matches!(host.hear().await, FromHub::Ask { .. }));
    other.say(offer()).await;
    assert_eq!(other.hear().await, FromHub::Hosted);
    other.say(offer()).await;
    run_of(&mut other).await;
    assert_eq!(asking.await.unwrap().0, 503);
}
