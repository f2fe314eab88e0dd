//! Traces as links, as exports for other tools, and as pictures.

use expect_test::expect;
use kvorum_determinism::time::Time;
use kvorum_export::picture::{Picture, PictureOptions};
use kvorum_playground::view::MarkKind;
use kvorum_playground::{BadLink, Exportable, Format, Input, ViewSource};
use kvorum_raft::NodeId;
use kvorum_trace::format::{Status, TraceEvent, TraceEventKind};
use kvorum_trace::{Cluster, Observation, Source, format};

use super::{KILLED, PARTITIONED, TWO_LEADERS, TraceBuilder, open_at_end};

fn export(trace: &Observation, format: Format) -> String {
    trace.export(format).finish().expect("a short file")
}

#[test]
fn a_link_restores_the_whole_trace_and_the_playback_position() {
    let mut trace = open_at_end(TWO_LEADERS);
    // Between two events of one instant, and between two instants.
    for inputs in [
        vec![Input::Seek(Time::from_micros(115_000)), Input::StepBack],
        vec![Input::Seek(Time::from_micros(137_500))],
    ] {
        inputs.into_iter().for_each(|input| assert_eq!(trace.apply(input), Ok(None)));

        // The link is found even inside other text.
        let email =
            format!("See (http://localhost:8080/#{}).", trace.to_fragment().expect("a link"));
        assert!(Observation::has_link(&email));

        let opened = Observation::of_link(&email).expect("it opens");
        assert_eq!((opened.view(), opened.text()), (trace.view(), trace.text()));
    }
}

#[test]
fn a_link_that_is_truncated_or_has_an_unknown_version_is_rejected() {
    let link = open_at_end(KILLED).to_fragment().expect("a link");
    let error_of = |link: &str| Observation::of_link(link).expect_err("it is rejected");

    let truncated = &link[..link.len() - 9];
    assert_eq!(error_of(truncated), BadLink::Damaged.to_string());

    let version_2 = link.replacen("1.", "2.", 1);
    assert_eq!(error_of(&version_2), BadLink::Version("2".to_string()).to_string());
}

#[test]
fn a_word_that_ends_in_trace_does_not_start_a_link() {
    assert!(!Observation::has_link("backtrace=1.AAAA"));
}

#[test]
fn a_trace_that_is_too_large_has_no_link() {
    let mut builder = TraceBuilder::new();
    builder.event(&format!(r#""printed":{{"node":1,"line":"{}"}}"#, "x".repeat(4_000_000)));

    assert_eq!(open_at_end(&builder.text).to_fragment(), None);
}

#[test]
fn the_text_export_lists_every_event_except_the_details() {
    let trace = open_at_end(KILLED);

    let text = export(&trace, Format::Text);

    let exported = text.lines().map(|line| line.split_once(" s  ").expect("a time").1);
    let events = trace.lines(0).filter(|line| !line.is_detail()).map(|line| line.sentence().text);
    assert_eq!(exported.collect::<Vec<_>>(), events.collect::<Vec<_>>());
}

#[test]
fn the_csv_export_has_a_row_for_a_fault() {
    let csv = export(&open_at_end(KILLED), Format::Csv);

    let row = csv.split("\r\n").find(|row| row.starts_with("0.571216,fault,"));
    expect!["0.571216,fault,n2,no,n2 is killed and loses everything that wasn't saved to disk."]
        .assert_eq(row.expect("a row for the kill"));
}

#[test]
fn an_export_stops_at_the_current_instant() {
    let mut trace = open_at_end(KILLED);
    let full_text = export(&trace, Format::Text);

    // Rewind to a microsecond before n2 is killed.
    trace.apply(Input::Seek(Time::from_micros(571_215))).expect("an instant");
    let partial_text = export(&trace, Format::Text);

    let omitted = full_text.strip_prefix(partial_text.as_str()).expect("a prefix of the full text");
    expect!["0.571216 s  n2 is killed and loses everything that wasn't saved to disk."]
        .assert_eq(omitted.lines().next().expect("an omitted event"));
}

#[test]
fn the_jepsen_export_has_an_invocation_and_an_outcome_for_each_request() {
    let history = export(&open_at_end(PARTITIONED), Format::Jepsen);
    let count = |kind: &str| history.matches(&format!(":type {kind}")).count();

    // Two of the three requests succeed, and the outcome of the third is unknown.
    assert_eq!([count(":invoke"), count(":ok"), count(":info")], [3, 2, 1], "{history}");
}

#[test]
fn in_the_shiviz_export_a_received_message_carries_the_clock_of_its_sender() {
    let log = export(&open_at_end(PARTITIONED), Format::ShiViz);

    // After a header of two lines, each event has a description and a line with its vector clock.
    let lines: Vec<&str> = log.lines().skip(2).collect();
    let clock = |event: &[&str], host: &str| {
        let clock: serde_json::Value =
            serde_json::from_str(event[1].split_once(' ').expect("a host").1).expect("JSON");
        clock[host].as_u64().expect("a count")
    };

    let mut received = 0;
    for event in lines.chunks(2) {
        let Some((_, message)) = event[0].split_once(" s receives ") else { continue };
        let (message, sender) = message.split_once(" from ").expect("a sender");
        let sent = lines.chunks(2).find(|it| it[0].contains(&format!(" s sends {message} to ")));
        assert!(clock(event, sender) >= clock(sent.expect("it was sent"), sender), "{event:?}");
        received += 1;
    }

    // Besides the messages between nodes, two requests and their two responses arrived.
    assert_eq!(received, PARTITIONED.matches("\"arrived\"").count() + 4);
}

#[test]
fn every_picture_can_show_a_trace_except_for_comparisons() {
    let trace = open_at_end(KILLED);

    let mut errors = Vec::new();
    for picture in Picture::ALL {
        match picture.draw(&trace, &PictureOptions::default(), &trace.title()) {
            Ok(svg) => assert!(svg.contains("etcd 3.5.1") && !picture.compares()),
            Err(error) => {
                assert!(picture.compares(), "{error}");
                errors.push(error);
            }
        }
    }

    expect![[r#"
        A trace has no branches to compare.
        You can't compare states in a trace because it doesn't record a node's full state."#]]
    .assert_eq(&errors.join("\n"));
}

#[test]
fn the_storyboard_shows_the_cluster_right_after_a_fault() {
    let trace = open_at_end(KILLED);

    let instants = trace.storyboard().finish().instants;

    let fault = instants.iter().find(|it| it.kind == MarkKind::Fault).expect("the kill");
    assert_eq!(fault.at, Time::from_micros(571_216));
    assert_eq!(fault.view.summary.running, 2);
}

#[test]
fn the_frames_of_a_film_show_the_leader_until_it_is_killed() {
    let trace = open_at_end(KILLED);

    // n2 is killed at 571 ms, between the second and the third frame.
    let mut film = trace.film((Time::from_micros(560_000), Time::from_micros(580_000)), 3);
    let frames: Vec<_> = (0..9).filter_map(|_| film.advance()).collect();

    let leaders: Vec<_> = frames.iter().map(|frame| frame.view.summary.leader).collect();
    assert_eq!(leaders, [Some(NodeId(2)), Some(NodeId(2)), None]);
}

/// A live cluster forgets its earlier half after 500,000 events.
#[test]
fn a_long_live_trace_summarizes_its_oldest_events_but_a_file_keeps_them() {
    // Every event is checked against every node and leader, so keep only the header of an etcd
    // trace, and add a single node that doesn't lead.
    let mut events = format::read(KILLED).expect("a trace");
    events.truncate(1);
    let at = Time::from_micros(1_000);
    let members = TraceEventKind::Members { voters: vec![1], learners: Vec::new() };
    let status = Status { node: 1, term: 3, leader: None, commit_index: 0, last_applied: 0 };
    events.extend([members, TraceEventKind::Status(status)].map(|what| TraceEvent { at, what }));
    events.resize(500_001, TraceEvent { at, what: TraceEventKind::Held { id: 0 } });

    // A live trace is saved with a summary in place of the dropped events, so it starts in term 3.
    let mut live = Observation::new(Source::Live);
    live.hear(events.clone());
    let text = live.text();
    let beginning: String = text.split_inclusive('\n').take(50).collect();
    assert_eq!(open_at_end(&beginning).view().summary.term, 3);
    assert!(text.lines().count() < 300_000);

    // A file keeps every event, so it starts at time 0 and in term 0.
    let file = Observation::of_events(events).expect("a trace");
    assert_eq!((file.now(), file.view().summary.term), (Time::ZERO, 0));
}

#[test]
fn a_message_can_be_read_after_it_has_arrived_unless_it_was_held() {
    let mut builder = TraceBuilder::new();
    builder.message((1, 2), "Vote", 1, r#","json":"{}""#).message((1, 3), "Vote", 1, "");
    builder.event(r#""held":{"id":4}"#);
    let trace = open_at_end(&builder.text);

    // A message's ID is the index of the event that sent it.
    let message = trace.message(2).expect("it has just arrived");
    assert!(message.has_ended() && message.text.is_some_and(|text| text.json == "{}"));

    // Message 4 was held, and message 9 doesn't exist.
    assert_eq!((trace.message(4), trace.message(9)), (None, None));
}

#[test]
fn reading_a_value_from_before_the_trace_is_allowed_only_with_old_data() {
    let is_broken = |builder: &TraceBuilder, has_old_data| {
        let begun = format!(r#""has_old_data":{has_old_data},"system""#);
        let checks = open_at_end(&builder.text.replace(r#""system""#, &begun)).checks();
        checks.iter().any(|check| check.is_violated())
    };

    // A read returns a value that nobody wrote in this trace, which only old data can explain.
    let mut builder = TraceBuilder::new();
    builder.request(1, "get a", 1).request(2, "set a new", 1).response(2, r#""written""#);
    builder.response(1, r#"{"value":"old"}"#);
    assert!(is_broken(&builder, false) && !is_broken(&builder, true));

    // Old data is no excuse once the key has been overwritten.
    builder.request(3, "set b new", 1).response(3, r#""written""#);
    builder.request(4, "get b", 1).response(4, r#"{"value":"old"}"#);
    assert!(is_broken(&builder, true));
}

/// Whether a property breaks in a trace whose first events are replaced with their summary, as in a
/// long live trace.
fn breaks_after_cut(builder: &TraceBuilder, cut: usize) -> bool {
    let (events, mut before) = (format::read(&builder.text).expect("a trace"), Cluster::default());
    let (dropped, kept) = events.split_at(cut);
    dropped.iter().for_each(|event| before.apply(event));
    let summary = before.retell().into_iter().map(|what| TraceEvent { at: before.now(), what });
    let trace = Observation::of_events(summary.chain(kept.iter().cloned()).collect());
    let trace = trace.expect("a trace").at_end();
    let is_broken = trace.checks().iter().any(|check| check.is_violated());
    assert_eq!(trace.operations_without_order().is_empty(), !is_broken, "cut at {cut}");
    is_broken
}

#[test]
fn summarizing_the_start_of_a_trace_flags_stale_reads_but_not_correct_ones() {
    let written = r#""written""#;
    let mut builder = TraceBuilder::new();
    builder.request(1, "set a first", 1).response(1, written);
    builder.request(2, "cas a first second", 1).response(2, written);

    // The answer to this write comes after another write has replaced its value.
    builder.request(3, "set b slow", 1).request(4, "set b fast", 1).response(4, written);
    builder.response(3, written);

    // This write takes effect long after its client gave up.
    builder.request(5, "set c late", 1).response(5, r#""unknown""#);
    builder.request(6, "set c early", 1).response(6, written);

    builder.request(7, "set d gone", 1).response(7, written);
    builder.request(8, "delete d", 1).response(8, r#""deleted""#);
    builder.request(9, "cas a first third", 1).response(9, r#""differed""#);

    // All of these reads are correct, wherever the trace is cut.
    let before_reads = builder.events as usize;
    let reads = [("a", r#""second""#), ("b", r#""fast""#), ("c", r#""late""#), ("d", "null")];
    for (request, (key, value)) in (10..).zip(reads) {
        builder.request(request, &format!("get {key}"), 1);
        builder.response(request, &format!(r#"{{"value":{value}}}"#));
    }
    for cut in 2..=builder.events as usize {
        assert!(!breaks_after_cut(&builder, cut), "cut at {cut}");
    }

    // A stale read is caught even if all the writes are only in the summary.
    builder.request(20, "get a", 1).response(20, r#"{"value":"first"}"#);
    assert!(breaks_after_cut(&builder, before_reads));
}
