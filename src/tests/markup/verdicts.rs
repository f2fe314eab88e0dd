//! The evidence that the *Checks* tab and the *Clients* view give for their verdicts.

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Landmark};
use kvorum_trace::Observation;
use roxmltree::{Document, Node};

use super::{render, session};
use crate::features::details::checks::{self, ChecksTab};
use crate::features::diagrams::clients::ClientsView;
use crate::model::Event;
use crate::model::features::observed::ObservedEvent;
use crate::ui::handles::{FeedProps, Handles};
use crate::ui::highlight::SharedHighlight;
use crate::ui::session::Session;
use crate::ui::widgets::request_trace::{self, RequestTrace};

fn play_half_a_second(session: &Session) {
    for _ in 0..50 {
        session.send(Event::Tick(RealTime::from_millis(10)));
    }
}

fn run_command(session: &Session, line: &str) {
    session.apply(Input::Console(line.into())).expect("a command");
    play_half_a_second(session);
}

async fn render_checks(session: Session) -> String {
    let pointer = SharedHighlight::default();
    let props = checks::Props { session, pointer, feed: 0, explanation: None, event_count: 0 };
    render::<ChecksTab>(props).await
}

fn text(node: Node) -> String {
    node.descendants().filter(Node::is_text).filter_map(|node| node.text()).collect()
}

/// Asserts that the element with the accessible name `label` contains `expected`.
#[track_caller]
fn assert_labeled_text(html: &str, label: &str, expected: &str) {
    let document = Document::parse(html).expect("well-formed markup");
    let element = document.descendants().find(|node| node.attribute("aria-label") == Some(label));
    let text = text(element.unwrap_or_else(|| panic!("no {label:?} in {html}")));
    assert!(text.contains(expected), "no {expected:?} in {text:?}");
}

#[tokio::test]
async fn a_check_that_holds_is_one_line_until_it_is_expanded() {
    let session = session("?seed=42&paused");
    session.send(Input::Next(Landmark::Election));
    while session.playground().progress().is_some() {
        session.send(Event::Tick(RealTime::from_millis(10)));
    }

    let html = render_checks(session).await;

    let document = Document::parse(&html).expect("well-formed markup");
    let checks: Vec<_> =
        document.descendants().filter(|node| node.has_tag_name("details")).collect();
    assert!(checks.iter().all(|check| !check.has_attribute("open")), "{html}");

    let line = checks[0].children().find(|node| node.has_tag_name("summary")).expect("a summary");
    assert_eq!(text(line), "One leader per term✓ holds");
    for expected in ["Evidence:", "election-safety", "paper §5.2"] {
        assert!(text(checks[0]).contains(expected), "no {expected:?} in {html}");
    }
}

/// In this trace from another implementation, n2 votes for both n1 and n3 in term 1, and both of
/// them go on to send heartbeats.
#[tokio::test]
async fn a_violation_in_an_imported_trace_shows_its_evidence() {
    const TRACE: &str = r#"{"at":0,"what":{"begun":{"engine":"myraft","heartbeat":50000,"election_timeout":150000,"latency":5000}}}
{"at":0,"what":{"members":{"voters":[1,2,3],"learners":[]}}}
{"at":100000,"what":{"sent":{"id":1,"from":2,"to":1,"arrives_at":105000,"message":{"kind":"VoteResp","term":1}}}}
{"at":110000,"what":{"sent":{"id":2,"from":1,"to":3,"arrives_at":115000,"message":{"kind":"Heartbeat","term":1}}}}
{"at":130000,"what":{"sent":{"id":3,"from":2,"to":3,"arrives_at":135000,"message":{"kind":"VoteResp","term":1}}}}
{"at":140000,"what":{"sent":{"id":4,"from":3,"to":1,"arrives_at":145000,"message":{"kind":"Heartbeat","term":1}}}}
{"at":900000,"what":{"started":{"node":3}}}"#;
    let session = session("?paused");
    let recording = Observation::of_file(TRACE).expect("a trace");
    session.send(ObservedEvent::Recording(Box::new(recording)));
    session.send(Input::SeekEnd);

    let html = render_checks(session).await;

    let two_leaders = "Evidence that election-safety is violated";
    assert_labeled_text(&html, two_leaders, "n3 is the leader of term 1");
    let two_votes = "Evidence that one-vote is violated";
    assert_labeled_text(&html, two_votes, "n2 votes for n3 in term 1");
    assert_labeled_text(&html, two_votes, "Go to 0.100s");
}

#[tokio::test]
async fn a_stale_read_is_reported_even_though_the_checker_skips_it() {
    let session = session("?seed=42&speed=1000");
    play_half_a_second(&session);
    let follower = session.view().summary.leader.expect("a leader").0 % 5 + 1;

    // An isolated follower misses a write, so reading from it returns a stale result.
    run_command(&session, &format!("partition n{follower}"));
    run_command(&session, "set city Oslo");
    run_command(&session, &format!("get city from n{follower} stale"));

    let mut traces = session.view().request_traces.into_iter();
    let request_trace = traces.find(|trace| !trace.is_write()).expect("the read");
    let request = render::<RequestTrace>(request_trace::Props { request_trace }).await;
    assert!(request.contains("stale: Oslo was saved"), "{request}");

    let html = render::<ClientsView>(FeedProps { handles: Handles::new(session), feed: 0 }).await;
    assert_labeled_text(&html, "Latest stale reads", "because Oslo was already acknowledged");
    let view = text(Document::parse(&html).expect("well-formed markup").root());
    assert!(view.contains("1 read was stale"), "{view}");
    assert!(view.contains("The linearizability checker skipped 1 weaker read: get city"), "{view}");
}
