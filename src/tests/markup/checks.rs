//! The three outcomes in the verdicts panel and in the header.

use super::header_markup;
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};

use crate::features::details::checks::{evidence_text, summary_text, verdict_rows};

/// The panel's heading, and the evidence of all rows.
fn panel(playground: &Playground) -> (String, Vec<String>) {
    let rows = verdict_rows(playground.verdicts(), &playground.judgments(), &[]);
    (summary_text(&rows, false), rows.iter().map(evidence_text).collect())
}

async fn header(playground: &Playground) -> String {
    header_markup(playground.view().summary).await
}

fn play_a_second(playground: &mut Playground) {
    playground.apply(Input::Speed(Speed::new(1_000))).expect("a speed");
    for _ in 0..1_000 {
        playground.apply(Input::Advance(RealTime::from_millis(1))).expect("it plays");
    }
}

#[tokio::test]
async fn a_property_holds_only_with_evidence() {
    let mut playground = Playground::new(3, 1);
    assert_eq!(panel(&playground).0, "No properties have been checked yet.");
    assert!(header(&playground).await.contains("No violations seen"));

    play_a_second(&mut playground);
    let (words, rows) = panel(&playground);
    assert_eq!(words, "10 properties hold at this point. 7 were not checked.");
    assert_eq!(rows[0], "Evidence: 1 election.");
    assert_eq!(rows[16], "No leadership transfer was seen. Transfer leadership to another node.");

    // The deposed leader n3 reads a replaced value. To refute that, the judge would have to try all
    // subsets of the pairs.
    let pairs = (1..=20)
        .flat_map(|id| [format!("c{id} set k v{id}"), format!("c{} cas k v{id} w{id}", id + 20)]);
    let setup = ["network latency 10ms", "rule read-confirmation off", "rule check-quorum off"];
    let seconds: [Vec<String>; 5] = [
        setup.into_iter().chain(["set k v1 &"]).map(String::from).collect(),
        vec!["partition n3".into()],
        vec!["set k other via n1 &".into()],
        pairs.map(|request| format!("as {request} via n1 &")).collect(),
        vec!["get k from n3 &".into()],
    ];
    for lines in seconds {
        for line in lines {
            playground.apply(Input::Console(line)).expect("a command");
        }
        play_a_second(&mut playground);
    }
    let (_, rows) = panel(&playground);
    assert!(rows.len() == 17 && rows[16].starts_with("The checker gave up on 1 key"), "{rows:?}");
    assert!(header(&playground).await.contains("Responses not checked"));
}
