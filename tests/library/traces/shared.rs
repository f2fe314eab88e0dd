//! Traces as links, as exports for other tools, and as pictures.

use kvorum_determinism::time::Time;
use kvorum_playground::view::MarkKind;
use kvorum_playground::{Exportable, Format, Input, ViewSource};
use kvorum_raft::NodeId;
use kvorum_render::drawing::picture::{Picture, PictureOptions};
use kvorum_trace::format::{TraceEvent, TraceEventKind};
use kvorum_trace::{Cluster, Observation, Source, format};

use super::{KILLED, PARTITIONED, TWO_LEADERS, TraceBuilder, ended};

fn export(trace: &Observation, format: Format) -> String {
    trace.export(format).finish().expect("a short file")
}

#[test]
fn a_link_has_the_whole_trace_and_the_instant() {
    let mut trace = ended(TWO_LEADERS);
    // Between two events of one instant, and between two instants.
    for inputs in [
        vec![Input::Seek(Time::from_micros(115_000)), Input::StepBack],
        vec![Input::Seek(Time::from_micros(137_500))],
    ] {
        inputs.into_iter().for_each(|input| assert_eq!(trace.apply(input), Ok(None)));
        let mail =
            format!("See (http://localhost:8080/#{}).", trace.to_fragment().expect("a link"));
        assert!(Observation::has_link(&mail));
        let opened = Observation::of_link(&mail).expect("it opens");
        assert_eq!((opened.view(), opened.text()), (trace.view(), trace.text()));
    }
}

#[test]
fn a_link_that_was_cut_or_would_be_too_long_is_refused() {
    let link = ended(KILLED).to_fragment().expect("a link");
    let why = |link: &str| Observation::of_link(link).expect_err("it is refused");
    assert!(why(&link[..link.len() - 9]).contains("damaged"));
    assert!(why(&link.replacen("1.", "2.", 1)).contains("version 2"));
    assert!(!Observation::has_link("backtrace=1.AAAA"));
    let mut story = TraceBuilder::new();
    story.tell(&format!(r#""printed":{{"node":1,"line":"{}"}}"#, "x".repeat(4_000_000)));
    assert_eq!(ended(&story.text).to_fragment(), None);
}

#[test]
fn the_events_are_exported_up_to_the_instant_that_is_shown() {
    let mut trace = ended(KILLED);
    let told = trace.lines(0).filter(|line| !line.is_detail()).map(|line| line.sentence().text);
    let text = export(&trace, Format::Text);
    let written = text.lines().map(|line| line.split_once(" s  ").expect("a time").1);
    assert_eq!(written.collect::<Vec<_>>(), told.collect::<Vec<_>>());
    assert!(export(&trace, Format::Csv).contains("\r\n0.571216,fault,n2,no,n2 is killed"));
    trace.apply(Input::Seek(Time::from_micros(571_215))).expect("an instant");
    let before = export(&trace, Format::Text);
    assert!(
        text.starts_with(&before) && text[before.len()..].starts_with("0.571216 s  n2 is killed")
    );
}

#[test]
fn the_history_has_each_request_with_its_end() {
    let history = export(&ended(PARTITIONED), Format::Jepsen);
    let ends =
        [":invoke", ":ok", ":info"].map(|end| history.matches(&format!(":type {end}")).count());
    assert_eq!(ends, [3, 2, 1], "{history}");
}

#[test]
fn each_message_that_arrives_was_sent_and_brings_the_clock_of_its_sender() {
    let log = export(&ended(PARTITIONED), Format::ShiViz);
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
    // Two requests were answered; the trace has no arrival for the third.
    assert_eq!(received, PARTITIONED.matches("\"arrived\"").count() + 4);
}

#[test]
fn pictures_show_the_trace_unless_they_compare() {
    let trace = ended(KILLED);
    for picture in Picture::ALL {
        match picture.draw(&trace, &PictureOptions::default(), &trace.title()) {
            Ok(svg) => assert!(svg.contains("etcd 3.5.1") && !picture.compares()),
            Err(why) => {
                let start = match picture {
                    Picture::States => "You can't compare states in a trace ",
                    _ => "A trace ",
                };
                assert!(why.starts_with(start) && picture.compares(), "{why}");
            }
        }
    }
    let instants = trace.storyboard().finish().instants;
    let fault = instants.iter().find(|it| it.kind == MarkKind::Fault).expect("the kill");
    assert_eq!((fault.at, fault.view.summary.running), (Time::from_micros(571_216), 2));
    let mut film = trace.film((Time::from_micros(560_000), Time::from_micros(580_000)), 3);
    let frames: Vec<_> = (0..9).filter_map(|_| film.go_on()).collect();
    let leaders: Vec<_> = frames.iter().map(|frame| frame.view.summary.leader).collect();
    assert_eq!(leaders, [Some(NodeId(2)), Some(NodeId(2)), None]);
}

/// A live cluster forgets its earlier half after 500,000 events.
#[test]
fn a_long_file_is_kept_whole_and_a_long_live_cluster_is_saved_with_a_beginning() {
    let mut events = format::read(KILLED).expect("a trace");
    let at = events.last().expect("an event").at;
    events.resize(500_001, TraceEvent { at, what: TraceEventKind::Held { id: 0 } });
    let mut live = Observation::new(Source::Live);
    live.hear(events.clone());
    let text = live.text();
    let beginning: String = text.split_inclusive('\n').take(50).collect();
    assert_eq!(ended(&beginning).view().summary.term, 3);
    assert!(text.lines().count() < 300_000);
    let file = Observation::of_events(events).expect("a trace");
    assert_eq!((file.now(), file.view().summary.term), (Time::ZERO, 0));
}

#[test]
fn a_message_can_be_read_after_it_has_arrived_unless_it_was_held() {
    let mut story = super::TraceBuilder::new();
    story.mail((1, 2), "Vote", 1, r#","json":"{}""#).mail((1, 3), "Vote", 1, "");
    story.tell(r#""held":{"id":4}"#);
    let trace = ended(&story.text);
    let message = trace.message(2).expect("it has just arrived");
    assert!(message.has_ended() && message.text.is_some_and(|text| text.json == "{}"));
    assert_eq!((trace.message(4), trace.message(9)), (None, None));
}

#[test]
fn a_value_from_an_earlier_run_is_no_violation() {
    let is_broken = |story: &super::TraceBuilder, has_old_data| {
        let begun = format!(r#""has_old_data":{has_old_data},"system""#);
        let verdicts = ended(&story.text.replace(r#""system""#, &begun)).verdicts();
        verdicts.iter().any(|verdict| verdict.broken.is_some())
    };
    let mut story = super::TraceBuilder::new();
    story.asks(1, "get a", 1).asks(2, "set a new", 1).answers(2, r#""written""#);
    story.answers(1, r#"{"value":"old"}"#);
    assert!(is_broken(&story, false) && !is_broken(&story, true));
    story.asks(3, "set b new", 1).answers(3, r#""written""#);
    story.asks(4, "get b", 1).answers(4, r#"{"value":"old"}"#);
    assert!(is_broken(&story, true));
}

/// Whether a property breaks in a trace whose first events are replaced with their summary, as in a
/// long live trace.
fn breaks_after_cut(story: &TraceBuilder, cut: usize) -> bool {
    let (events, mut before) = (format::read(&story.text).expect("a trace"), Cluster::default());
    let (dropped, kept) = events.split_at(cut);
    dropped.iter().for_each(|event| before.apply(event));
    let summary = before.retell().into_iter().map(|what| TraceEvent { at: before.now(), what });
    let trace = Observation::of_events(summary.chain(kept.iter().cloned()).collect());
    let trace = trace.expect("a trace").at_end();
    let is_broken = trace.verdicts().iter().any(|verdict| verdict.broken.is_some());
    assert_eq!(trace.operations_without_order().is_empty(), !is_broken, "cut at {cut}");
    is_broken
}

#[test]
fn a_trace_without_its_beginning_accuses_only_wrong_reads() {
    let written = r#""written""#;
    let mut story = TraceBuilder::new();
    story.asks(1, "set a first", 1).answers(1, written);
    story.asks(2, "cas a first second", 1).answers(2, written);
    // The answer to this write comes after another write has replaced its value.
    story.asks(3, "set b slow", 1).asks(4, "set b fast", 1).answers(4, written);
    story.answers(3, written);
    // This write takes effect long after its client gave up.
    story.asks(5, "set c late", 1).answers(5, r#""unknown""#);
    story.asks(6, "set c early", 1).answers(6, written);
    story.asks(7, "set d gone", 1).answers(7, written);
    story.asks(8, "delete d", 1).answers(8, r#""deleted""#);
    story.asks(9, "cas a first third", 1).answers(9, r#""differed""#);
    let before_reads = story.events as usize;
    let reads = [("a", r#""second""#), ("b", r#""fast""#), ("c", r#""late""#), ("d", "null")];
    for (request, (key, value)) in (10..).zip(reads) {
        story.asks(request, &format!("get {key}"), 1);
        story.answers(request, &format!(r#"{{"value":{value}}}"#));
    }
    for cut in 2..=story.events as usize {
        assert!(!breaks_after_cut(&story, cut), "cut at {cut}");
    }
    story.asks(20, "get a", 1).answers(20, r#"{"value":"first"}"#);
    assert!(breaks_after_cut(&story, before_reads));
}
