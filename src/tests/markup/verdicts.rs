//! The three outcomes in the verdicts panel and in the header.

use super::header_markup;
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};

use crate::panels::tabs::verdicts::{evidence, heading, judged};

/// The panel's heading, and the evidence of all rows.
fn panel(playground: &Playground) -> (String, Vec<String>) {
    let rows = judged(playground.verdicts(), &playground.judgments(), &[]);
    (heading(&rows, false), rows.iter().map(evidence).collect())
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
    assert_eq!(panel(&playground).0, "No property is judged yet.");
    assert!(header(&playground).await.contains("all properties hold"));

    play_a_second(&mut playground);
    let (words, rows) = panel(&playground);
    assert_eq!(words, "10 properties hold at this instant. 7 are not judged.");
    assert_eq!(rows[0], "Evidence: 1 election.");
    assert_eq!(rows[16], "No leadership transfer was seen. Transfer the leadership.");

    for id in 1..=14 {
        let write =
            if id % 2 == 0 { "delete color".to_owned() } else { format!("set color v{id}") };
        let write = Input::Console(format!("as c{id} {write} &"));
        playground.apply(write).expect("a request");
    }
    play_a_second(&mut playground);
    let (_, rows) = panel(&playground);
    assert!(rows.len() == 17 && rows[16].starts_with("The judge gave up on 1 key"), "{rows:?}");
    assert!(header(&playground).await.contains("answers not judged"));
}
