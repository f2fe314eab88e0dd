//! The pages of a store, and its repair without one.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::fs;

use kvorum_determinism::digest::Digest;
use kvorum_hub_protocol::{
    FromFollower, FromHub, FromPage, OfferedRun, Position, Replacement, Seen, ToFollower,
};
use kvorum_playground::{Archive, Chain, Input, Playground};
use kvorum_server::{Audience, Listeners, StoreListener};
use serde_json::json;
use tempfile::{TempDir, tempdir};
use test_server::{FollowerTab, HostTab, http_get};
use tokio::net::TcpListener;

use crate::restart::{crashed, open, value};
use crate::store::expect;
use crate::support::hub_with;

fn after(lines: &[&str]) -> Playground {
    let mut playground = Playground::new(5, 1);
    for line in lines {
        playground.apply(Input::Console(line.to_string())).unwrap();
        playground.finish_run();
    }
    playground
}

/// A folder of version 1, in which a page has played this run up to a position.
fn older_folder(playground: &Playground, position: Position) -> TempDir {
    let state = json!({ "position": position, "has_writes": true });
    let body = format!("{state}\n{}", playground.saved_run());
    let header = format!("#= {} {}", body.len(), Digest::of(body.as_bytes()));
    let checksum = Digest::of(header.as_bytes());
    let folder = tempdir().unwrap();
    let journal = format!("# Kvorum journal, version 1\n{header} {checksum}\n{body}");
    fs::write(folder.path().join("run.journal"), journal).unwrap();
    folder
}

#[tokio::test]
async fn no_page_plays_or_delays_a_store_and_each_sees_what_the_others_do() {
    let bind = async || TcpListener::bind("127.0.0.1:0").await.unwrap();
    let store = Some(StoreListener { listener: bind().await, token: None });
    let listeners = Listeners { store, ..bind().await.into() };
    let hub = listeners.page.local_addr().unwrap();
    tokio::spawn(kvorum_server::serve(listeners, Audience::Terminals, None));
    let mut older = HostTab::connect(hub).await;
    older.send(FromPage::Offer { brings: OfferedRun::Run, token: String::new() }).await;
    assert_eq!(older.receive().await, FromHub::Hosted);
    let (mut one, mut frozen) =
        (FollowerTab::connect(hub).await.unwrap(), FollowerTab::connect(hub).await.unwrap());
    assert_eq!(http_get(hub, "/set?key=city&value=Oslo").await.0, 200);
    one.run_command("kill n5").await.unwrap();
    frozen.apply_next_message().await.unwrap();
    assert_eq!(frozen.playground.recording().actions.len(), 2);
    assert_eq!(frozen.playground.recording(), one.playground.recording());
}

#[tokio::test]
async fn the_server_refuses_an_experiment_even_if_a_page_sends_one() {
    let folder = tempdir().unwrap();
    let mut tab = FollowerTab::connect(hub_with(open(&folder)).await).await.unwrap();
    for line in
        ["wipe n1", "clients 2 keys 2 writes 100% every 20ms", "hold all", "rule prevote off"]
    {
        let seen = Seen { run: 0, events: 0, at: 0, until: 0 };
        tab.send(FromFollower::Act(seen, vec!["kill n2".into(), line.into()])).await;
        let answer = tab.receive().await.unwrap();
        assert!(
            matches!(&answer, ToFollower::Acted(Err(why)) if why.contains("copy")),
            "{answer:?}"
        );
    }
    tab.send_and_load_run(FromFollower::Begin).await;
    assert_eq!(tab.playground.recording().actions, []);
}

#[tokio::test]
async fn a_data_folder_has_each_write_when_it_is_answered_or_shown() {
    let folder = tempdir().unwrap();
    let mut tab = FollowerTab::connect(hub_with(open(&folder)).await).await.unwrap();
    tab.run_command("set city Oslo").await.unwrap();
    let second = crashed(folder.path());
    let hub = hub_with(open(&second)).await;
    expect(hub, &[("GET /keys", 200, "city"), ("GET /set?key=size&value=4", 200, "")]).await;
    let third = crashed(second.path());
    let hub = hub_with(open(&third)).await;
    assert_eq!(http_get(hub, "/get?key=city").await, value("Oslo"));
    assert_eq!(http_get(hub, "/get?key=size").await, value("4"));
}

#[tokio::test]
async fn a_start_does_not_replay_the_idle_day_after_the_last_write() {
    let playground = after(&["set size 3"]);
    let position = Position { events: 15_000_000, at: 86_000_000_000, ..Position::of(&playground) };
    let folder = older_folder(&playground, position);
    let data = open(&folder).unwrap();
    assert_eq!(data.run().unwrap().archive.branches[0].played.events, position.events);
    let hub = hub_with(Some(data)).await;
    assert!(FollowerTab::connect(hub).await.unwrap().playground.instant().events < 100_000);
    assert_eq!(http_get(hub, "/get?key=size").await, value("3"));
}

#[tokio::test]
async fn a_cluster_that_a_page_replaces_stays_in_the_data_folder_and_can_come_back() {
    let folder = tempdir().unwrap();
    let hub = hub_with(open(&folder)).await;
    http_get(hub, "/set?key=city&value=Oslo").await;
    let mut tab = FollowerTab::connect(hub).await.unwrap();
    let new = Replacement::New { nodes: 3, seed: 8 };
    for (replacement, status) in [(new, 404), (Replacement::Previous, 200)] {
        tab.send_and_load_run(FromFollower::Replace(replacement)).await.unwrap();
        let copy = crashed(folder.path());
        for hub in [hub, hub_with(open(&copy)).await] {
            assert_eq!(http_get(hub, "/get?key=city").await.0, status);
        }
    }
    let text = fs::read_to_string(folder.path().join("replaced-1.kvorum")).unwrap();
    assert!(Archive::parse(&text).is_ok() && text.contains("set city Oslo"), "{text}");
}

#[tokio::test]
async fn one_request_repairs_what_a_page_has_left_and_health_names_it() {
    for (line, status) in [
        ("kill n1 n2 n3", 503),
        ("pause n1 n2 n3", 503),
        ("partition n1 n2 | n3 n4 | n5", 503),
        ("hold all", 503),
        ("clients 2 keys 2 writes 100% every 20ms", 200),
        ("chaos 1%", 200),
        ("rule prevote off", 200),
    ] {
        let playground = after(&["set city Oslo", line]);
        let folder = older_folder(&playground, Position::of(&playground));
        let exchanges = [
            ("GET /health", status, "POST /repair"),
            ("GET /repair", 405, "POST"),
            ("POST /repair", 200, "success"),
        ];
        expect(hub_with(open(&folder)).await, &exchanges).await;
        let copy = crashed(folder.path());
        let exchanges = [
            ("GET /health", 200, r#"{"status":"healthy"}"#),
            ("GET /get?key=city", 200, "Oslo"),
            ("POST /repair", 200, r#""done":[]"#),
        ];
        expect(hub_with(open(&copy)).await, &exchanges).await;
    }
}
