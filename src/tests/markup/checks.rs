//! How the verdicts panel and the header report whether each property has been checked.

use expect_test::expect;
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};

use super::header_markup;
use crate::features::details::checks::{check_rows, evidence_text, summary_text};

/// Returns the panel's heading and each row's evidence. Unchecked properties come last.
fn panel_text(playground: &Playground) -> (String, Vec<String>) {
    let rows = check_rows(playground.checks(), &[]);
    (summary_text(&rows, false), rows.iter().map(evidence_text).collect())
}

async fn header_html(playground: &Playground) -> String {
    header_markup(playground.view().summary).await
}

fn play_one_second(playground: &mut Playground) {
    playground.apply(Input::Speed(Speed::new(1_000))).expect("a speed");
    for _ in 0..1_000 {
        playground.apply(Input::Advance(RealTime::from_millis(1))).expect("it plays");
    }
}

/// Enters `lines` in the console, and then plays for one second.
fn run_lines(playground: &mut Playground, lines: &[&str]) {
    for &line in lines {
        playground.apply(Input::Console(line.to_string())).expect("a command");
    }
    play_one_second(playground);
}

#[tokio::test]
async fn a_new_cluster_has_no_checked_properties_and_no_violations() {
    let playground = Playground::new(3, 1);

    let (heading, _) = panel_text(&playground);
    expect!["No properties have been checked yet."].assert_eq(&heading);
    assert!(header_html(&playground).await.contains("No violations seen"));
}

#[test]
fn a_property_holds_only_if_the_run_has_evidence_for_it() {
    let mut playground = Playground::new(3, 1);

    // That's long enough for an election, but nobody transfers leadership.
    play_one_second(&mut playground);

    let (heading, evidence) = panel_text(&playground);
    expect!["10 properties hold at this point. 7 were not checked."].assert_eq(&heading);
    expect!["Evidence: 1 election."].assert_eq(&evidence[0]);
    expect!["No leadership transfer was seen. Transfer leadership to another node."]
        .assert_eq(&evidence[16]);
}

#[tokio::test]
async fn responses_are_reported_as_unchecked_when_the_checker_gives_up() {
    // n3 becomes the leader, and is allowed to serve reads without hearing from a majority.
    let mut playground = Playground::new(3, 1);
    play_one_second(&mut playground);
    run_lines(
        &mut playground,
        &[
            "network latency 10ms",
            "rule read-confirmation off",
            "rule check-quorum off",
            "set k v1 &",
        ],
    );

    // The other nodes replace both the leader and the value.
    run_lines(&mut playground, &["partition n3"]);
    run_lines(&mut playground, &["set k other via n1 &"]);

    // Forty clients send 20 pairs of concurrent requests.
    for id in 1..=20 {
        let set = format!("as c{id} set k v{id} via n1 &");
        let cas = format!("as c{} cas k v{id} w{id} via n1 &", id + 20);
        playground.apply(Input::Console(set)).expect("a command");
        playground.apply(Input::Console(cas)).expect("a command");
    }
    play_one_second(&mut playground);

    // n3 returns the old value. To prove that it's stale, the checker would have to try every
    // subset of the pairs.
    run_lines(&mut playground, &["get k from n3 &"]);

    let (_, evidence) = panel_text(&playground);
    assert_eq!(evidence.len(), 17, "{evidence:?}");
    expect!["The checker gave up on 1 key with too many concurrent operations. Use more keys or fewer clients."].assert_eq(&evidence[15]);
    assert!(header_html(&playground).await.contains("Responses not checked"));
}

/// The announcer reports it, in order with the captions.
#[tokio::test]
async fn the_header_explains_a_violation_without_announcing_it() {
    let mut playground = Playground::new(3, 7);
    run_lines(&mut playground, &["rule majority-quorum off"]);

    let header = header_html(&playground).await;

    assert!(header.contains("both became leader in term 1"), "{header}");
    assert!(!header.contains(r#"role="alert""#), "{header}");
}
