//! The labels, callouts, and paths of the messages in real runs.

mod collisions;
mod heartbeats;
mod links;

use std::collections::BTreeSet;

use kvorum_playground::view::{MessageEnd, MessageFacts, MessageFilter, Shape};
use kvorum_playground::{Exportable, Input, Playground, ViewSource};
use kvorum_raft::{MessageKind, NodeId};
use test_support::sweep;

use super::callouts::Callout;
use super::messages::{MessageDisplayOptions, message_at, messages};
use crate::content::{LastRequest, label_messages, last_requests};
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
        run.step_until(|run| run.0.view().nodes.iter().all(|node| node.last_applied == 1));
        run
    }

    fn enter(&mut self, line: &str) {
        self.0.apply(Input::Console(line.to_string())).unwrap();
    }

    fn complete_request(&mut self, line: &str) {
        self.enter(line);
        self.step_until(|run| run.0.request_facts()[0].answer.is_some());
    }

    #[track_caller]
    fn step_until(&mut self, mut is_reached: impl FnMut(&Self) -> bool) {
        for _ in 0..1_500 {
            if is_reached(self) {
                return;
            }
            self.0.apply(Input::Step).unwrap();
        }
        panic!("the run never got there: {:?}", self.labels(LAPTOP));
    }

    fn messages_and_layout(&self, (width, height): (f64, f64)) -> (Vec<MessageFacts>, Layout) {
        let ids: Vec<_> = self.0.view().nodes.iter().map(|node| node.id).collect();
        let (layout, mut all) = (Layout::new(width, height, &ids), self.0.still_facts().traffic);
        label_messages(&mut all.messages, &layout);
        (all.messages, layout)
    }

    /// The labels that find room in the picture.
    fn labels(&self, size: (f64, f64)) -> Vec<String> {
        let (all, layout) = self.messages_and_layout(size);
        let drawn = messages(&all, &layout, PAUSED);
        drawn.iter().filter(|it| !it.label.is_empty()).map(|it| it.label.to_string()).collect()
    }

    /// The color inside the pill that has this label.
    fn color_of(&self, label: &str) -> Option<Color> {
        let (all, layout) = self.messages_and_layout(LAPTOP);
        let drawn = messages(&all, &layout, PAUSED);
        Part::drawn(drawn.iter().find(|flying| flying.label == label)?.sign[0]).1
    }

    /// The callouts for messages of this kind, optionally only those to one node. Also asserts that
    /// each placed callout is inside the view and can be clicked.
    fn callouts(&self, size: (f64, f64), kind: MessageKind, to: Option<u32>) -> Vec<Callout> {
        let (all, layout) = self.messages_and_layout(size);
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
    fn step_until_callout(&mut self, kind: MessageKind, to: u32, lines: &[&str]) {
        self.step_until(|run| {
            run.callouts(LAPTOP, kind, Some(to)).iter().any(|it| it.lines == lines)
        });
    }

    /// The text in the user's client box, when the caption is about the request with ID `subject`.
    fn user_box_text(&self, subject: Option<u64>) -> String {
        let [own, ..] = last_requests(&self.0.request_facts(), subject);
        let LastRequest { operation, answer, source, .. } = own.unwrap();
        format!("{operation}: {answer} {source}")
    }
}

#[test]
fn a_vote_is_green() {
    let mut run = Run(Playground::new(5, 1));

    run.step_until(|run| run.color_of("vote").is_some());
    assert_eq!(run.color_of("vote"), Some(Color::Granted));
}

#[test]
fn pre_votes_are_labeled_when_they_cannot_reach_a_majority() {
    let mut run = Run(Playground::new(5, 1));
    run.enter("kill n2 n4 n5");

    run.step_until(|run| run.color_of("pre-vote").is_some());
    run.step_until(|run| run.color_of("pre-vote granted").is_some());
    assert_eq!(run.color_of("pre-vote granted"), Some(Color::Faint));
}

#[test]
fn a_denied_pre_vote_says_why() {
    let mut run = Run::elected(3);
    run.enter("timeout n3");

    run.step_until(|run| run.labels(LAPTOP).iter().any(|label| label.starts_with("No: ")));
}

/// The labels that name a kind of message, in sorted order.
const KIND_NAMES: [&str; 7] = [
    "AppendEntries: no-op",
    "RequestVote",
    "acknowledgment",
    "heartbeat",
    "pre-vote",
    "pre-vote granted",
    "vote",
];

/// Runs until the given time, and returns the [`KIND_NAMES`] that were shown. Also asserts that no
/// two messages show the same name at once.
fn kind_names_shown_until(run: &mut Run, end_millis: u64) -> Vec<&'static str> {
    let mut seen = BTreeSet::new();
    run.step_until(|run| {
        let labels = run.labels(LAPTOP);
        for name in KIND_NAMES {
            let count = labels.iter().filter(|label| *label == name).count();
            assert!(count <= 1, "{count} messages are named {name}");
            if count > 0 {
                seen.insert(name);
            }
        }
        run.0.now().as_millis() >= end_millis
    });
    seen.into_iter().collect()
}

#[test]
fn only_heartbeats_and_vote_requests_are_named_after_the_first_election() {
    for seed in 1..=sweep::size(2, 5) {
        // The first election introduces every kind of message but the pre-votes.
        let mut run = Run(Playground::new(5, seed));
        assert_eq!(
            kind_names_shown_until(&mut run, 1_000),
            ["AppendEntries: no-op", "RequestVote", "acknowledgment", "heartbeat", "vote"],
            "seed {seed}"
        );

        // Force a second election.
        let leader = run.0.view().summary.leader.unwrap();
        run.enter(&format!("kill {leader}"));
        let names = kind_names_shown_until(&mut run, 2_500);

        assert_eq!(names, ["RequestVote", "heartbeat"], "seed {seed}");
        assert!(run.0.view().summary.term > 1);
    }
}

#[test]
fn a_callout_lists_the_fields_of_the_message_under_discussion() {
    let mut run = Run::elected(3);

    // A write produces an AppendEntries.
    run.enter("set city Cairo via n1");
    let append =
        ["AppendEntries to n2", "prevLogIndex 1, prevLogTerm 1", "entry 2: city = Cairo (term 1)"];
    run.step_until_callout(MessageKind::AppendEntries, 2, &append);

    // Its callout covers no card.
    let (_, layout) = run.messages_and_layout(LAPTOP);
    let [Callout { place: Some(place), .. }] =
        run.callouts(LAPTOP, MessageKind::AppendEntries, Some(2))[..]
    else {
        panic!("only one message goes to n2");
    };
    assert!(!layout.nodes.values().any(|card| card.crowds(&place, 0.0)), "{place:?}");

    // A phone gets a callout too, but a kind that isn't in flight gets none.
    assert!(!run.callouts(PHONE, MessageKind::AppendEntries, None).is_empty());
    assert_eq!(run.callouts(LAPTOP, MessageKind::RequestVote, None), []);

    // The follower replies.
    let reply = ["AppendEntries reply to n1", "term 1, success true"];
    run.step_until_callout(MessageKind::AppendEntriesResponse, 1, &reply);

    // Once the write is replicated, an election produces a RequestVote and its reply.
    run.step_until(|run| run.0.view().nodes.iter().all(|node| node.log_len == 2));
    for line in ["raft paper", "kill n1", "timeout n2"] {
        run.enter(line);
    }
    let request = ["RequestVote to n3", "term 2", "lastLogIndex 2, lastLogTerm 1"];
    run.step_until_callout(MessageKind::RequestVote, 3, &request);
    let vote = ["RequestVote reply to n2", "term 2, voteGranted true"];
    run.step_until_callout(MessageKind::RequestVoteResponse, 2, &vote);
}

#[test]
fn a_broadcast_has_one_label_and_one_callout() {
    let mut run = Run::elected(7);
    run.enter("set city Cairo via n1");
    run.step_until(|run| {
        // Wait until the write is on its way to all six followers.
        let (all, _) = run.messages_and_layout(LAPTOP);
        all.iter().filter(|message| message.label == "city = Cairo").count() == 6
    });

    assert_eq!(run.labels(LAPTOP), ["city = Cairo"]);
    assert_eq!(run.callouts((1920.0, 874.0), MessageKind::AppendEntries, None).len(), 1);
}

#[test]
fn a_rejection_says_why_in_red_and_a_new_copy_is_confirmed_in_green() {
    let mut run = Run::elected(5);
    run.enter("partition n5");
    run.complete_request("set city Oslo via n1");
    run.complete_request("set city Rome via n1");

    // n5 has missed two entries, so it rejects the first AppendEntries after the partition heals.
    run.enter("heal");
    run.step_until(|run| run.color_of("No: I have no entry 3") == Some(Color::Refused));
    assert!(run.labels(PHONE).contains(&"No: I have no entry 3".to_string()));

    // The leader sends the missing entries, and n5 confirms them.
    run.step_until(|run| run.color_of("2 entries") == Some(Color::Own));
    run.step_until(|run| run.color_of("stored") == Some(Color::Granted));
}

/// Whether the link between `a` and `b` comes within `margin` pixels of another node's card.
fn link_passes_another_card(layout: &Layout, a: NodeId, b: NodeId, margin: f64) -> bool {
    let (start, end) = link(layout, a, b).unwrap();
    let mut others = layout.nodes.iter().filter(|(id, _)| ![a, b].contains(id));
    others.any(|(_, card)| {
        let mut fractions = (0..=200).map(|step| f64::from(step) / 200.0);
        fractions.any(|fraction| {
            let x = start.0 + (end.0 - start.0) * fraction;
            let y = start.1 + (end.1 - start.1) * fraction;
            card.crowds(&Rect::around(x, y, (0.0, 0.0)), margin)
        })
    })
}

#[test]
fn a_message_between_two_nodes_follows_their_link() {
    // Any message will do, since its sender and receiver are replaced below.
    let mut run = Run::elected(2);
    run.step_until(|run| !run.0.traffic().messages.is_empty());
    let mut message = run.0.traffic().messages.remove(0);

    for (width, height) in [LAPTOP, PHONE, (1366.0, 345.0), (1113.0, 404.0)] {
        for count in 2..=9 {
            let layout = Layout::new(width, height, &(1..=count).map(NodeId).collect::<Vec<_>>());
            for (a, b) in pairs(&layout) {
                // Skip a link that's hidden behind a third card.
                if link_passes_another_card(&layout, a, b, 0.0) {
                    continue;
                }

                // A message may swerve further from its link to avoid a nearby card.
                let is_near_card = link_passes_another_card(&layout, a, b, 8.0);
                let max_distance = if is_near_card { 27.01 } else { 5.01 };
                let (start, end) = link(&layout, a, b).unwrap();

                for (from, to) in [(a, b), (b, a)] {
                    message.from = MessageEnd::Node(from);
                    message.to = MessageEnd::Node(to);
                    let path = MessagePath::of(&message, &layout).unwrap();

                    for point in [0.0, 0.25, 0.5, 0.75, 1.0].map(|progress| path.point(progress)) {
                        let distance = distance_between(closest(start, end, point), point);
                        assert!(
                            distance <= max_distance,
                            "{from} to {to} of {count} on {width} is {distance} px off"
                        );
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

        // Check every message at each step of the first 600 ms.
        run.step_until(|run| {
            let (all, layout) = run.messages_and_layout(size);
            for flying in messages(&all, &layout, PAUSED) {
                let mut path_points =
                    (0..=50).map(|step| flying.path.point(f64::from(step) / 50.0));
                let area = flying.area(&layout);

                // The path must pass through the label, or at most 30 pixels from its center line.
                let is_near = path_points.any(|(x, y)| {
                    (x - area.x).abs() <= area.width / 2.0 && (y - area.y).abs() <= 30.0
                });
                let ends = [0.0, 1.0].map(|progress| flying.path.point(progress));
                assert!(is_near, "{} at {area:?} is far from {ends:?}", flying.label);
            }
            run.0.now().as_millis() > 600
        });
    }
}

#[test]
fn the_clients_box_shows_the_request_that_the_caption_is_about() {
    let mut run = Run::elected(3);
    run.complete_request("set city Lima via n1");
    let earlier = run.0.request_facts()[0].id;
    run.complete_request("get town from n1");

    // By default, the box shows the latest request.
    assert_eq!(run.user_box_text(None), "get town: not found on n1");
    assert_eq!(run.user_box_text(Some(earlier)), "set city = Lima: saved by n1");

    // An unknown request ID falls back to the latest request.
    assert_eq!(run.user_box_text(Some(earlier + 100)), run.user_box_text(None));
}

#[test]
fn the_clients_box_names_the_node_that_a_request_was_last_sent_to() {
    let request_target = |run: &Run| {
        let all = run.0.traffic().messages;
        all.iter().find(|it| it.shape == Shape::Request).map(|it| it.to.to_string())
    };
    let mut run = Run::elected(5);
    run.complete_request("set city Oslo");

    // The first attempt reaches n1 only after the client has moved on to another node.
    run.enter("pause n1");
    run.enter("set city Lima &");
    run.step_until(|run| request_target(run).is_some_and(|target| target != "n1"));
    run.enter("resume n1");

    // Until the response arrives, the box names the target of the attempt that's in flight.
    let mut has_seen_attempt = false;
    run.step_until(|run| {
        if let Some(target) = request_target(run) {
            assert_eq!(run.user_box_text(None), format!("set city = Lima: waiting for {target}"));
            has_seen_attempt = true;
        }
        run.0.request_facts()[0].answer.is_some()
    });
    assert!(has_seen_attempt);
}

#[test]
fn a_callout_moves_to_the_lessons_panel_on_a_phone() {
    let mut run = Run(Playground::new(5, 1));
    run.enter("raft paper");
    run.enter("timeout n1");
    run.step_until(|run| !run.callouts(LAPTOP, MessageKind::RequestVote, None).is_empty());

    // A callout without a place in the cluster view is shown in the lesson's panel instead.
    let has_place = |size| run.callouts(size, MessageKind::RequestVote, None)[0].place.is_some();
    assert!(has_place(LAPTOP));
    assert!(!has_place(PHONE));
}
