//! Exports for other tools, read back by independent libraries.

mod command;
mod jepsen;
mod pictures;
mod shiviz;
mod stills;

use expect_test::expect;
use kvorum_determinism::time::RealTime;
use kvorum_export::picture::{Picture, PictureOptions};
use kvorum_export::storyboard::storyboard;
use kvorum_playground::formats::TooLong;
use kvorum_playground::{Format, Input, Playground, Speed};

use crate::binary;

/// An election, requests with all kinds of results, a partition without a majority, and a kill.
const SAMPLE_SCRIPT: &str = r#"wait leader
set color blue
set "a, b" "say \"hi\""
set "<b>" "x & y"
cas color red green
cas color blue green
get color
get color from n3 stale
partition n1 n2 | n3 n4 | n5
as c2 set color red &
wait 4s
heal
wait leader
kill leader
wait leader
delete color
get color
restart all
wait 600ms"#;

/// Runs a script in the console until it ends.
fn run_script(playground: &mut Playground, script: &str) {
    playground.apply(Input::Speed(Speed::new(1_000))).expect("a valid speed");
    playground.apply(Input::Console(script.to_string())).expect("a valid script");
    while playground.view().script.is_some() {
        playground.apply(Input::Advance(RealTime::from_millis(100))).expect("time can advance");
    }
}

/// Returns five nodes that have run `SAMPLE_SCRIPT`.
fn sample_run() -> Playground {
    let mut playground = Playground::new(5, 42);
    run_script(&mut playground, SAMPLE_SCRIPT);
    playground
}

fn export(playground: &Playground, format: Format) -> String {
    playground.export(format).finish().expect("a short file")
}

/// Returns the rows of the CSV export, after checking its header.
fn csv_rows(playground: &Playground) -> Vec<[String; 5]> {
    let table = export(playground, Format::Csv);
    let mut reader = csv::Reader::from_reader(table.as_bytes());
    let header = reader.headers().expect("a header");
    assert_eq!(header, vec!["seconds", "topic", "node", "detail", "event"]);
    reader.deserialize().map(|row| row.expect("five cells")).collect()
}

#[test]
fn the_csv_export_lists_every_event_in_order() {
    let playground = sample_run();

    let rows = csv_rows(&playground);

    // The event log shows only the most recent events, so it must match the end of the file.
    let event_log: Vec<(String, bool)> =
        playground.sentences(0).map(|sentence| (sentence.text, sentence.detail)).collect();
    let exported: Vec<(String, bool)> =
        rows.iter().map(|[.., detail, event]| (event.clone(), detail == "yes")).collect();
    assert!(exported.len() > event_log.len(), "earlier events are exported too");
    assert_eq!(exported[exported.len() - event_log.len()..], event_log[..]);

    // Commas and quotes survive, and events that aren't about one node have an empty `node` cell.
    let has_event_without_node = |text: &str| {
        rows.iter().any(|[_, _, node, _, event]| node.is_empty() && event.contains(text))
    };
    assert!(has_event_without_node(r#"You sent `set "a, b" "say \"hi\""`"#));
    assert!(has_event_without_node("The network is split: n1 n2 | n3 n4 | n5."));

    let times = rows.iter().map(|[seconds, ..]| seconds.parse::<f64>().unwrap());
    assert!(times.is_sorted());
}

#[test]
fn the_text_export_lists_the_events_that_are_not_details() {
    let playground = sample_run();

    let text = export(&playground, Format::Text);

    let expected: Vec<String> = csv_rows(&playground)
        .iter()
        .filter(|[.., detail, _]| detail == "no")
        .map(|[seconds, .., event]| format!("{seconds} s  {event}"))
        .collect();
    assert_eq!(text.lines().collect::<Vec<_>>(), expected);
}

#[test]
fn an_export_that_exceeds_its_size_limit_fails() {
    let max_bytes = 3 * 1024 * 1024 / 100;

    let result = sample_run().export(Format::ShiViz).at_most(max_bytes).finish();

    assert_eq!(result.unwrap_err(), TooLong(max_bytes));
}

#[test]
fn the_error_for_an_oversized_export_states_the_limit_in_megabytes() {
    expect!["this file would be larger than 64 MiB; go back to an earlier time and export the run up to that point"].assert_eq(&TooLong(64 * 1024 * 1024).to_string());
}

#[test]
fn the_export_command_prints_the_same_files_as_the_library() {
    let playground = sample_run();
    let title = playground.title();
    let link = format!("http://localhost:8080/#{}", playground.bookmark().to_fragment());
    let run_export =
        |format: &str| binary::status_and_streams(binary::run(&["export", format, &link]));

    // Text formats. They're too long for `assert_eq!` to print.
    for format in Format::ALL {
        let (status, stdout, _) = run_export(format.name());
        assert_eq!(status, Some(0), "{format:?}");
        assert!(stdout == export(&playground, format), "{format:?}");
    }

    // The storyboard.
    let (_, stdout, _) = run_export("storyboard");
    assert!(stdout == storyboard(&title, &playground.storyboard().finish()));

    // Pictures. For a comparison, the command makes choices of its own, which `command.rs` tests.
    for picture in Picture::ALL.into_iter().filter(|picture| !picture.compares()) {
        let (_, stdout, _) = run_export(picture.name());
        let svg = picture.draw(&playground, &PictureOptions::default(), &title).unwrap();
        assert!(stdout == svg, "{picture:?}");
    }
}
