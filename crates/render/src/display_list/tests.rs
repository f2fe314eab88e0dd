//! The labels, callouts, and paths of the messages in real runs.

mod collisions;
mod heartbeats;
mod links;

use std::collections::BTreeSet;

use kvorum_playground::view::{MessageEnd, MessageFacts, MessageFilter, Shape};
use kvorum_playground::{Exportable, Input, Playground, ViewSource};
use kvorum_raft::{MessageKind, NodeId};

use super::callouts::Callout;
use super::messages::{MessageDisplayOptions, message_at, messages};
use crate::content::{LastRequest, facts_of_released, label_messages, last_requests};
use crate::drawing::picture::{Picture, PictureOptions};
use crate::geometry::layout::{Layout, Rect};
use crate::geometry::message_path::{MessagePath, closest, distance_between, link, pairs};
use crate::geometry::signs::{Color, Part};

const LAPTOP: (f64, f64) = (1280.0, 514.0);
const PHONE: (f64, f64) = (390.0, 443.0);
const PAUSED: MessageDisplayOptions = MessageDisplayOptions {
    is_paused: true,
    prefers_reduced_motion: false,
    has_request: false,
    spelled_out: None,
    reserved: &[],
};

struct Run(Playground);

impl Run {
    /// A cluster in which n1 is the leader and every node has applied its no-op.
    fn elected(nodes: u32) -> Self {
        let mut run = Self(Playground::new(nodes, 1));
        run.enter("timeout n1");
        run.until(|run| run.0.view().nodes.iter().all(|node| node.last_applied == 1));
        run
    }

    fn enter(&mut self, line: &str) {
        self.0.apply(Input::Console(line.to_string())).unwrap();
    }

    fn request(&mut self, line: &str) {
        self.enter(line);
        self.until(|run| run.0.request_facts()[0].answer.is_some());
    }

    #[track_caller]
    fn until(&mut self, mut is_reached: impl FnMut(&Self) -> bool) {
        for _ in 0..1_500 {
            if is_reached(self) {
                return;
            }
            self.0.apply(Input::Step).unwrap();
        }
        panic!("the run never got there: {:?}", self.labels(LAPTOP));
    }

    fn labeled(&self, (width, height): (f64, f64)) -> (Vec<MessageFacts>, Layout) {
        let ids: Vec<_> = self.0.view().nodes.iter().map(|node| node.id).collect();
        let (layout, mut all) = (Layout::new(width, height, &ids), self.0.still_facts().traffic);
        label_messages(&mut all.messages, &layout);
        (all.messages, layout)
    }

    /// The labels that find room in the picture.
    fn labels(&self, size: (f64, f64)) -> Vec<String> {
        let (all, layout) = self.labeled(size);
        let drawn = messages(&all, &layout, PAUSED);
        drawn.iter().filter(|it| !it.label.is_empty()).map(|it| it.label.to_string()).collect()
    }

    /// The color inside the pill that has this label.
    fn color_of(&self, label: &str) -> Option<Color> {
        let (all, layout) = self.labeled(LAPTOP);
        let drawn = messages(&all, &layout, PAUSED);
        Part::drawn(drawn.iter().find(|flying| flying.label == label)?.sign[0]).1
    }

    fn callouts(&self, size: (f64, f64), kind: MessageKind, to: Option<u32>) -> Vec<Callout> {
        let (all, layout) = self.labeled(size);
        let spelled_out = Some(MessageFilter { kind, from: None, to: to.map(NodeId) });
        let drawn = messages(&all, &layout, MessageDisplayOptions { spelled_out, ..PAUSED });
        let callouts: Vec<_> = drawn.iter().filter_map(|it| it.callout.clone()).collect();
        for place in callouts.iter().filter_map(|callout| callout.place) {
            assert!(place.left() >= 0.0 && place.left() + place.width <= size.0, "{place:?}");
            assert!(place.top() >= 0.0 && place.top() + place.height <= size.1, "{place:?}");
            assert!(message_at(&drawn, &layout, (place.x, place.y), 0.0).is_some());
        }
        callouts
    }

    #[track_caller]
    fn until_fields(&mut self, kind: MessageKind, to: u32, lines: &[&str]) {
        self.until(|run| run.callouts(LAPTOP, kind, Some(to)).iter().any(|it| it.lines == lines));
    }

    fn own_box(&self, subject: Option<u64>) -> String {
        let [own, ..] = last_requests(&self.0.request_facts(), subject);
        let LastRequest { operation, answer, source, .. } = own.unwrap();
        format!("{operation}: {answer} {source}")
    }
}

#[test]
fn a_vote_is_green_but_a_granted_pre_vote_is_gray() {
    let mut run = Run(Playground::new(5, 1));

    run.until(|run| run.color_of("pre-vote granted").is_some());
    assert_eq!(run.color_of("pre-vote granted"), Some(Color::Faint));

    run.until(|run| run.color_of("vote").is_some());
    assert_eq!(run.color_of("vote"), Some(Color::Granted));
}

#[test]
fn only_heartbeats_and_vote_requests_are_named_after_the_first_election() {
    const NAMES: [&str; 7] = [
        "AppendEntries: no-op",
        "RequestVote",
        "acknowledgment",
        "heartbeat",
        "pre-vote",
        "pre-vote granted",
        "vote",
    ];
    for seed in 1..=5 {
        let mut run = Run(Playground::new(5, seed));
        let names_until = |run: &mut Run, millis| {
            let mut seen = BTreeSet::new();
            run.until(|run| {
                let labels = run.labels(LAPTOP);
                for name in NAMES {
                    let count = labels.iter().filter(|label| *label == name).count();
                    assert!(count <= 1, "{count} messages are named {name}");
                    seen.extend((count > 0).then_some(name));
                }
                run.0.now().as_millis() >= millis
            });
            seen.into_iter().collect::<Vec<_>>()
        };
        assert_eq!(names_until(&mut run, 1_000), NAMES, "seed {seed}");
        let leader = run.0.view().summary.leader.unwrap();
        run.enter(&format!("kill {leader}"));
        assert_eq!(
            names_until(&mut run, 2_500),
            ["RequestVote", "heartbeat", "pre-vote"],
            "seed {seed}"
        );
        assert!(run.0.view().summary.term > 1);
    }
}

#[test]
fn the_timer_that_expires_first_is_labeled_until_its_election_is_underway() {
    let mut run = Run(Playground::new(5, 3));
    let picture = |run: &Run| Picture::Stage.draw(&run.0, &PictureOptions::default(), "").unwrap();
    let first = run.0.traffic().first_timer.unwrap();
    assert!(picture(&run).contains("election timer"));
    run.until(|run| !run.0.traffic().messages.is_empty());
    assert_eq!(run.0.traffic().messages[0].view.from, MessageEnd::Node(first));
    assert_eq!(run.0.traffic().first_timer, Some(first));
    assert!(picture(&run).contains(">pre-vote<"));
    run.until(|run| run.0.view().summary.leader.is_some());
    assert!(!picture(&run).contains("election timer"));
    run.0.apply(Input::Seek(kvorum_determinism::time::Time::ZERO)).unwrap();
    assert_eq!(run.0.traffic().first_timer, Some(first));
}

#[test]
fn the_messages_that_a_sentence_is_about_spell_out_their_fields() {
    let mut run = Run::elected(3);
    run.enter("set city Cairo via n1");
    let append =
        ["AppendEntries to n2", "prevLogIndex 1, prevLogTerm 1", "entry 2: city = Cairo (term 1)"];
    run.until_fields(MessageKind::AppendEntries, 2, &append);
    let (_, layout) = run.labeled(LAPTOP);
    let [Callout { place: Some(place), .. }] =
        run.callouts(LAPTOP, MessageKind::AppendEntries, Some(2))[..]
    else {
        panic!("only one message goes to n2");
    };
    assert!(!layout.nodes.values().any(|card| card.crowds(&place, 0.0)), "{place:?}");
    assert!(!run.callouts(PHONE, MessageKind::AppendEntries, None).is_empty());
    assert_eq!(run.callouts(LAPTOP, MessageKind::RequestVote, None), []);
    let reply = ["AppendEntries reply to n1", "term 1, success true"];
    run.until_fields(MessageKind::AppendEntriesResponse, 1, &reply);
    run.until(|run| run.0.view().nodes.iter().all(|node| node.log_len == 2));
    for line in ["raft paper", "kill n1", "timeout n2"] {
        run.enter(line);
    }
    let request = ["RequestVote to n3", "term 2", "lastLogIndex 2, lastLogTerm 1"];
    run.until_fields(MessageKind::RequestVote, 3, &request);
    let vote = ["RequestVote reply to n2", "term 2, voteGranted true"];
    run.until_fields(MessageKind::RequestVoteResponse, 2, &vote);
}

#[test]
fn a_broadcast_has_one_label_and_one_callout() {
    let mut run = Run::elected(7);
    run.enter("set city Cairo via n1");
    run.until(|run| {
        let (all, _) = run.labeled(LAPTOP);
        all.iter().filter(|message| message.view.label == "city = Cairo").count() == 6
    });

    assert_eq!(run.labels(LAPTOP), ["city = Cairo"]);
    assert_eq!(run.callouts((1920.0, 874.0), MessageKind::AppendEntries, None).len(), 1);
}

#[test]
fn a_rejection_says_why_in_red_and_a_new_copy_is_confirmed_in_green() {
    let mut run = Run::elected(5);
    run.enter("partition n5");
    run.request("set city Oslo via n1");
    run.request("set city Rome via n1");
    run.enter("heal");
    run.until(|run| run.color_of("No: I have no entry 3") == Some(Color::Refused));
    assert!(run.labels(PHONE).contains(&"No: I have no entry 3".to_string()));
    run.until(|run| run.color_of("2 entries") == Some(Color::Own));
    run.until(|run| run.color_of("stored") == Some(Color::Granted));
}

#[test]
fn a_message_between_two_nodes_follows_their_link() {
    let mut message = Run::elected(2).0;
    while message.motion().messages.is_empty() {
        message.apply(Input::Step).unwrap();
    }
    let mut message = message.motion().messages.remove(0);
    for (width, height) in [LAPTOP, PHONE, (1366.0, 345.0), (1113.0, 404.0)] {
        for count in 2..=9 {
            let layout = Layout::new(width, height, &(1..=count).map(NodeId).collect::<Vec<_>>());
            for (a, b) in pairs(&layout) {
                let (start, end) = link(&layout, a, b).unwrap();
                let passes_a_card = |margin: f64| {
                    let mut others = layout.nodes.iter().filter(|(id, _)| ![a, b].contains(id));
                    others.any(|(_, card)| {
                        let mut parts = (0..=200).map(|step| f64::from(step) / 200.0);
                        parts.any(|part| {
                            let x = start.0 + (end.0 - start.0) * part;
                            let y = start.1 + (end.1 - start.1) * part;
                            card.crowds(&Rect::around(x, y, (0.0, 0.0)), margin)
                        })
                    })
                };
                if passes_a_card(0.0) {
                    // The link is hidden behind a third card.
                    continue;
                }
                let limit = if passes_a_card(8.0) { 27.01 } else { 5.01 };
                for ends in [(a, b), (b, a)] {
                    (message.from, message.to) =
                        (MessageEnd::Node(ends.0), MessageEnd::Node(ends.1));
                    let path = MessagePath::of(&message, &layout).unwrap();
                    for at in [0.0, 0.25, 0.5, 0.75, 1.0].map(|progress| path.point(progress)) {
                        let off = distance_between(closest(start, end, at), at);
                        assert!(off <= limit, "{ends:?} of {count} on {width} is {off} px off");
                    }
                }
            }
        }
    }
}

#[test]
fn a_label_stays_near_its_link() {
    for size in [LAPTOP, PHONE] {
        let mut run = Run(Playground::new(5, 2));
        run.until(|run| {
            let (all, layout) = run.labeled(size);
            for flying in messages(&all, &layout, PAUSED) {
                let (start, end) = (flying.path.point(0.0), flying.path.point(1.0));
                let mut along = (0..=50).map(|step| flying.path.point(f64::from(step) / 50.0));
                let area = flying.area(&layout);
                let is_near = along.any(|(x, y)| {
                    (x - area.x).abs() <= area.width / 2.0 && (y - area.y).abs() <= 30.0
                });
                assert!(is_near, "{} at {area:?} is far from {start:?} {end:?}", flying.label);
            }
            run.0.now().as_millis() > 600
        });
    }
}

#[test]
fn the_clients_box_shows_the_request_that_the_caption_is_about() {
    let mut run = Run::elected(3);
    run.request("set city Lima via n1");
    let earlier = run.0.request_facts()[0].id;
    run.request("get town from n1");
    assert_eq!(run.own_box(None), "get town: not found on n1");
    assert_eq!(run.own_box(Some(earlier)), "set city = Lima: saved by n1");
    assert_eq!(run.own_box(Some(earlier + 100)), run.own_box(None));
}

#[test]
fn the_clients_box_names_the_node_that_a_request_was_last_sent_to() {
    let mut run = Run::elected(5);
    // The first attempt reaches n1 only after the client has moved on.
    run.request("set city Oslo");
    run.enter("pause n1");
    run.enter("set city Lima &");
    let mut targets = BTreeSet::new();
    let flies_to = |run: &Run| {
        let all = run.0.traffic().messages;
        all.iter().find(|it| it.view.shape == Shape::Request).map(|it| it.view.to.to_string())
    };
    run.until(|run| flies_to(run).is_some_and(|to| to != "n1"));
    run.enter("resume n1");
    run.until(|run| {
        if let Some(to) = flies_to(run) {
            assert_eq!(run.own_box(None), format!("set city = Lima: waiting for {to}"));
            targets.insert(to);
        }
        run.0.request_facts()[0].answer.is_some()
    });
    assert!(!targets.is_empty());
}

#[test]
fn the_released_types_keep_their_labels_and_give_the_same_picture() {
    let mut run = Run::elected(5);
    run.until(|run| run.0.now().as_millis() > 1_000);
    let mut released = BTreeSet::new();
    for line in ["set city Oslo via n2", "get city", "get town", "delete city", "timeout n3"] {
        run.enter(line);
        let end = run.0.now().as_millis() + 300;
        run.until(|run| {
            let (typed, layout) = run.labeled(LAPTOP);
            let motion = run.0.still_motion();
            let mut decoded = facts_of_released(&run.0.view(), &motion).traffic.messages;
            label_messages(&mut decoded, &layout);
            for (typed, decoded) in typed.iter().zip(&decoded) {
                // The released types have no label for a new copy or for a kind's first message.
                let is_lost = typed.is_first || typed.view.label == "stored";
                assert!(is_lost || typed.view == decoded.view, "{typed:?} {decoded:?}");
                assert_eq!(typed.is_routine, decoded.is_routine, "{typed:?}");
            }
            released.extend(motion.messages.into_iter().map(|message| message.label));
            run.0.now().as_millis() > end
        });
        let decoded = facts_of_released(&run.0.view(), &run.0.still_motion());
        assert_eq!(decoded.requests, run.0.request_facts());
    }
    for label in ["", "2", "pre", "routine", "set city Oslo", "saved", "still leader?"] {
        assert!(released.contains(label), "{label}: {released:?}");
    }
}

#[test]
fn a_callout_moves_to_the_lessons_panel_on_a_phone() {
    let mut run = Run(Playground::new(5, 1));
    run.enter("raft paper");
    run.enter("timeout n1");
    run.until(|run| !run.callouts(LAPTOP, MessageKind::RequestVote, None).is_empty());

    let has_place = |size| run.callouts(size, MessageKind::RequestVote, None)[0].place.is_some();
    assert!(has_place(LAPTOP));
    assert!(!has_place(PHONE));
}
