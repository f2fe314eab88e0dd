//! Runs random commands and checks, in every frame, that the cluster view agrees with the caption.

mod subjects;

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::RealTime;
use kvorum_playground::director::{Beat, BeatKind, TallyKind};
use kvorum_playground::view::{
    AnswerKind, Membership, MessageEnd, NodeView, RequestFacts, RoleView, Shape, Speed, Status,
    Traffic, View,
};
use kvorum_playground::{Exportable, Input, Playground, ViewSource};
use kvorum_raft::NodeId;
use test_support::sweep;

use crate::content::{Absence, StoreRows, label_messages, last_requests, row_count, store_rows};
use crate::display_list::messages::{FlyingMessage, Layer, MessageDisplayOptions, messages};
use crate::format::sentences::nodes_in;
use crate::geometry::clients::{ClientNeeds, MIN_WIDTH_FOR_TEXT, with_large_clients};
use crate::geometry::layout::Layout;
use crate::geometry::signs;

/// The size of the cluster view on a laptop, a phone, a projector, and a large monitor.
const VIEW_SIZES: [(f64, f64); 4] =
    [(1366.0, 444.0), (390.0, 443.0), (1113.0, 404.0), (1920.0, 874.0)];

const FRAME: RealTime = RealTime::from_millis(100);

/// Drives a playground as a user would, and checks each frame that the user would see.
struct Viewer {
    playground: Playground,
    view_size: (f64, f64),
    layout: Layout,
    /// The seed and the lines that were typed, for a failure's message.
    script: String,
    last_key: Option<String>,
    last_beat: Option<Beat>,
    /// Whether there were only reads and writes so far.
    is_healthy: bool,
}

/// One frame of the cluster view.
struct Frame {
    view: View,
    cards: Vec<StoreRows>,
    motion: Traffic,
    requests: Vec<RequestFacts>,
}

impl Viewer {
    fn new(nodes: u32, seed: u64) -> Self {
        let mut viewer = Self {
            playground: Playground::new(nodes, seed),
            view_size: VIEW_SIZES[seed as usize % VIEW_SIZES.len()],
            layout: Layout::default(),
            script: format!("cluster {nodes} seed {seed}"),
            last_key: None,
            last_beat: None,
            is_healthy: false,
        };
        viewer.playground.apply(Input::Speed(Speed::Automatic)).unwrap();
        while viewer.playground.view().nodes.iter().any(|node| node.last_applied == 0) {
            viewer.check_next_frames(1);
        }
        Self { is_healthy: true, ..viewer }
    }

    /// Enters a command and checks the next frame. A rejected command, such as restarting a running
    /// node, is ignored.
    fn enter(&mut self, line: &str) {
        let before = self.frame().cards;
        if self.playground.apply(Input::Console(line.to_string())).is_err() {
            return;
        }
        self.script += &format!("; at {} {line}", self.playground.now());

        // Only reads and writes have a key, such as k1, as their second word.
        let key = line.split(' ').nth(1).filter(|word| word.starts_with('k'));
        if let Some(key) = key {
            self.last_key = Some(key.to_string());
            for (old, new) in before.iter().zip(self.frame().cards) {
                let mut rows = old.rows.iter().zip(&new.rows);
                let other_rows_stay = rows.all(|(old, new)| new.key == key || old.key == new.key);
                assert!(other_rows_stay, "other rows have changed: {}", self.script);
            }
        } else {
            self.is_healthy = false;
        }

        self.check_frame();
    }

    fn check_next_frames(&mut self, frames: u64) {
        for _ in 0..frames {
            self.playground.apply(Input::Advance(FRAME)).unwrap();
            self.check_frame();
        }
    }

    /// Runs for four simulated seconds, so that every client gets a response or gives up.
    fn wait_for_clients(&mut self) {
        self.playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
        let end = self.playground.now().as_millis() + 4_000;
        while self.playground.now().as_millis() < end {
            self.playground.apply(Input::Advance(FRAME)).unwrap();
        }
        self.last_beat = self.playground.director().beat().cloned();
    }

    fn frame(&mut self) -> Frame {
        let (view, mut motion) = (self.playground.view(), self.playground.still_facts().traffic);
        let (ids, nodes): (Vec<_>, Vec<_>) = view.nodes.iter().map(|it| (it.id, it)).unzip();
        if !self.layout.nodes.keys().eq(&ids) {
            let whole = Layout::new(self.view_size.0, self.view_size.1, &ids);
            self.layout = with_large_clients(&whole, ClientNeeds::default());
        }
        let keys = self.playground.card_keys().unwrap_or_default();
        let cards = store_rows(&nodes, view.committed.as_ref(), &keys, row_count(&self.layout));
        label_messages(&mut motion.messages, &self.layout);
        Frame { view, cards, motion, requests: self.playground.request_facts() }
    }

    fn check_frame(&mut self) {
        let frame = self.frame();
        let has_request = frame.view.request_traces.iter().any(|it| it.answer.is_none());
        let options = MessageDisplayOptions { has_request, ..MessageDisplayOptions::default() };
        let drawn = messages(&frame.motion.messages, &self.layout, options);

        // Most checks of a caption apply only in the frame in which it first appears.
        let beat = self.playground.director().beat().cloned();
        let new_beat = if beat == self.last_beat { None } else { beat.as_ref() };
        let result = self
            .check_cards(&frame)
            .and(self.check_messages(&drawn, has_request))
            .and(frame.check_moment_and_clients(beat.as_ref(), &self.layout))
            .and(new_beat.map_or(Ok(()), |beat| frame.check_caption(beat)));
        if let Err(problem) = result {
            let (now, messages) = (self.playground.now(), &frame.motion.messages);
            panic!(
                "{problem} at {now}: {beat:?}\n{}\n{messages:?}\n{:?}",
                self.script, frame.cards
            );
        }
        self.last_beat = beat;
    }

    fn check_cards(&self, Frame { view, cards, .. }: &Frame) -> Result<(), &'static str> {
        // Every running node shows the most recently used key, in the same row.
        let up = view.nodes.iter().zip(cards).filter(|(node, _)| node.status != Status::Down);
        if let Some(key) = &self.last_key {
            let row =
                |card: &StoreRows| card.rows.iter().position(|it| it.is_latest && it.key == *key);
            let rows: Vec<_> = up.map(|(_, card)| row(card)).collect();
            ensure(rows.iter().all(|row| row.is_some() && *row == rows[0]), "the key is hidden")?;
        }

        let has_room = self.layout.you.width >= MIN_WIDTH_FOR_TEXT;
        ensure(has_room || view.nodes.len() > 9, "the client has no room")?;

        // In a healthy cluster, a tally matches the votes or copies that the nodes show.
        for tally in self.playground.tallies() {
            let own = view.nodes.iter().find(|node| node.id == tally.node).unwrap();
            let shows_it = |node: &&NodeView| match tally.kind {
                TallyKind::Votes => (node.term, node.voted_for) == (own.term, Some(own.id)),
                TallyKind::Copies(index) => {
                    node.log.iter().any(|it| (it.index, it.term) == (index.get(), own.term))
                }
            };
            let shown = view.nodes.iter().filter(shows_it).count();
            ensure(!self.is_healthy || tally.count + tally.unheard == shown, "a tally is off")?;
        }
        Ok(())
    }

    fn check_messages(
        &self,
        drawn: &[FlyingMessage],
        has_request: bool,
    ) -> Result<(), &'static str> {
        let layout = &self.layout;
        for (place, flying) in drawn.iter().enumerate() {
            let is_cross = flying.sign == signs::message(Shape::AppendRefused);
            let is_red = is_cross
                || flying.message.shape == Shape::AppendRefused && !flying.label.is_empty();
            ensure(!(is_red && self.is_healthy), "a healthy cluster has a red refusal")?;

            let is_heartbeat =
                flying.message.shape == Shape::Heartbeat && flying.message.is_routine;
            ensure(
                !(is_heartbeat && has_request) || flying.opacity < 0.3,
                "a heartbeat stands out",
            )?;

            // Labels must be fully visible in clusters of up to nine nodes.
            if flying.label.is_empty() || layout.nodes.len() > 9 {
                continue;
            }
            ensure(flying.label != "entry 1", "the no-op has no name")?;
            let area = flying.area(layout);
            let is_inside = area.left() >= 0.0 && area.left() + area.width <= layout.width + 0.01;
            ensure(is_inside && flying.layer == Layer::Label, "a label is cut")?;
            let mut above = drawn[place + 1..].iter();
            ensure(!above.any(|it| it.area(layout).crowds(&area, 0.0)), "a label is covered")?;
        }
        Ok(())
    }

    /// Repairs everything, and accepts each card's offer to try again.
    fn repair_and_assert_recovery(&mut self) {
        for repair in self.playground.repairs() {
            // The repair of the network may have switched a removed node off.
            self.enter(&repair.to_string());
        }
        self.wait_for_clients();

        let view = self.playground.view();
        let nodes: Vec<&NodeView> = view.nodes.iter().collect();
        for node in &nodes {
            let membership = Membership::of(node, &nodes, &view.request_traces);
            if matches!(membership, Membership::NotJoined | Membership::Learner) {
                self.enter(&format!("add {}", node.id));
                self.wait_for_clients();
            }
        }

        let View { nodes, summary, .. } = self.playground.view();
        for node in &nodes {
            let votes = matches!(node.role, Some(RoleView::Follower | RoleView::Leader));
            assert!(votes && node.blocked.is_none(), "{} waits: {}", node.id, self.script);
        }
        assert_eq!(summary.running, nodes.len(), "{}", self.script);
    }
}

impl Frame {
    fn node(&self, id: Option<NodeId>) -> Option<&NodeView> {
        self.view.nodes.iter().find(|node| Some(node.id) == id)
    }

    /// Whether the user's request to this node, or the node's reply, is in flight.
    fn has_user_message_with(&self, node: NodeId) -> bool {
        let ends = [MessageEnd::You, MessageEnd::Node(node)];
        self.motion.messages.iter().any(|it| ends.contains(&it.from) && ends.contains(&it.to))
    }

    fn reply_state(&self, beat: &Beat) -> subjects::ReplyState {
        let is_in_flight = self.motion.messages.iter().any(|it| it.shape == Shape::Answer);
        let facts = self.requests.iter().find(|it| Some(it.id) == beat.subject.request);
        let has_sender_left =
            facts.is_some_and(|it| it.node.is_some() && self.node(it.node).is_none());
        subjects::ReplyState { is_in_flight, has_sender_left }
    }

    /// Checks that the picture hasn't left the caption behind, and that the user's box accounts for
    /// every pending request.
    fn check_moment_and_clients(
        &self,
        beat: Option<&Beat>,
        layout: &Layout,
    ) -> Result<(), &'static str> {
        let pending = self.view.request_traces.iter().filter(|it| it.answer.is_none()).count();
        let is_waiting = beat.is_some_and(|beat| beat.text.contains("waits for a majority"));
        let is_acknowledged = self.motion.messages.iter().any(|it| it.label == "saved");
        ensure(!(is_waiting && is_acknowledged && pending == 1), "the caption is behind")?;

        let subject = beat.and_then(|beat| beat.subject.request);
        let [Some(latest), ..] = last_requests(&self.requests, subject) else { return Ok(()) };
        let (second, note) = latest.companions(None, layout.you.width);
        let shown = [Some(&latest), second].into_iter().flatten().filter(|it| it.kind.is_none());
        let hidden = pending - shown.count();
        ensure(note == (hidden > 0).then(|| format!("+{hidden} waiting")), "a request is hidden")
    }

    fn check_caption(&self, beat: &Beat) -> Result<(), &'static str> {
        subjects::check(beat, &self.view, self.reply_state(beat))?;

        let Beat { kind, text, node, .. } = beat;
        let (named, card) = (nodes_in(text), self.node(*node));
        let role = card.and_then(|card| card.role);
        let quoted = text.split('`').nth(1).unwrap_or_default();

        // The client's box shows the request that the caption is about.
        let request = subjects::request(beat, &self.view);
        let [client, ..] = last_requests(&self.requests, beat.subject.request);
        let client = client.filter(|_| request.is_some());
        if client.as_ref().is_some_and(|client| Some(client.id) != beat.subject.request) {
            return Err("the client's box shows another request");
        }

        // The messages and the cards may already be showing another request.
        let requests = &self.view.request_traces;
        let is_alone =
            request == requests.first() && requests.iter().skip(1).all(|it| it.answer.is_some());
        let rows = || self.cards.iter().flat_map(|card| &card.rows).filter(|row| row.is_latest);
        let value = quoted.split_once(" = ").map(|(_, value)| value);
        let is_request_in_flight =
            is_alone && self.motion.messages.iter().any(|it| it.shape == Shape::Request);

        // A leader may have died before any other node has learned of its commit.
        let leader = self.node(self.view.summary.leader);
        // A request can overtake an earlier one for the same key, which then replaces its value.
        let key = quoted.split(" = ").next();
        let is_replaced = leader.iter().flat_map(|leader| &leader.log).any(|entry| {
            beat.subject.entries.iter().any(|range| range.last < entry.index)
                && entry.what.to_string().split(' ').nth(1) == key
        });
        let is_applied = is_alone
            && !is_replaced
            && leader.is_some_and(|leader| leader.last_applied == leader.log_len);

        let agrees = match (kind, client) {
            (BeatKind::Elected | BeatKind::NoOp | BeatKind::Heartbeats, _) => {
                role == Some(RoleView::Leader)
            }
            (BeatKind::PreVote, _) => role == Some(RoleView::PreCandidate),
            (BeatKind::Campaign | BeatKind::Voting, _) => {
                card.is_none() || role == Some(RoleView::Candidate)
            }
            (BeatKind::Stopped, _) => card.is_some_and(|card| card.status == Status::Down),
            (BeatKind::Returned, _) => role.is_some(),
            (BeatKind::Started, _) => role == Some(RoleView::Joining),
            (BeatKind::Healed, _) => self.view.cuts.is_empty(),
            (BeatKind::Sending | BeatKind::Replicating | BeatKind::Confirming, Some(client)) => {
                client.kind.is_none()
                    && (!is_request_in_flight
                        || named.iter().any(|node| self.has_user_message_with(*node)))
            }
            (BeatKind::Stuck, Some(client)) => client.kind.is_none(),
            (BeatKind::Retry | BeatKind::Unanswered, Some(client)) => {
                let is_tried = |node: &NodeId| nodes_in(&client.source) == [*node];
                client.kind.is_none() && named.iter().any(is_tried)
            }
            (BeatKind::Saved, Some(client)) if value.is_none() => {
                let is_gone = !is_applied || rows().any(|row| row.absence == Absence::Deleted);
                client.answer == "deleted" && is_gone && !text.contains("has it")
            }
            (BeatKind::Saved, Some(client)) => {
                let is_shown = rows().any(|row| row.applied.as_deref() == value);
                client.answer == "saved" && (is_shown || !is_applied)
            }
            (BeatKind::Read, Some(client)) => {
                client.answer == value.unwrap_or("not found") && client.missed.is_none()
            }
            (BeatKind::GaveUp, Some(client)) => {
                let is_open = text.contains("can't tell") || text.contains("may still");
                client.kind == Some(AnswerKind::Unknown) && (is_open || quoted.starts_with("get"))
            }
            _ => true,
        };
        ensure(agrees, "the picture contradicts the caption")
    }
}

fn ensure(holds: bool, problem: &'static str) -> Result<(), &'static str> {
    if holds { Ok(()) } else { Err(problem) }
}

#[test]
fn the_picture_shows_what_the_caption_says() {
    // These seeds are checked even when the sweep is short.
    let extra_seeds = [232, 344, 421, 496, 669];

    for seed in (0..sweep::size(9, 900)).chain(extra_seeds) {
        check_random_commands(seed);
    }
}

/// Enters 14 random commands in a cluster of one to nine nodes, and checks every frame.
fn check_random_commands(seed: u64) {
    let mut rng = Rng::new(seed, 0);
    let mut viewer = Viewer::new(1 + (seed % 9) as u32, seed);
    for step in 0..14 {
        let nodes = viewer.playground.view().nodes;
        let (node, key) = (rng.pick(&nodes).unwrap().id, rng.range(1..=6));
        // Like a new user, start with a few reads and writes before causing any faults.
        viewer.enter(&match rng.range(0..=if step < 4 { 3 } else { 10 }) {
            0 | 1 => format!("set k{key} v{step}"),
            2 => format!("get k{key}"),
            3 => format!("delete k{key}"),
            4 => format!("add {}", viewer.playground.next_node()),
            5 => format!("remove {node}"),
            6 | 7 => format!("kill {node}"),
            8 => format!("restart {node}"),
            9 => format!("partition {node}"),
            _ => "heal".to_string(),
        });
        viewer.check_next_frames(rng.range(0..=70));
    }
    viewer.repair_and_assert_recovery();
}

#[test]
fn adding_a_node_can_be_retried_after_it_failed_without_a_majority() {
    let mut viewer = Viewer::new(5, 1);
    for line in ["kill n1", "kill n2", "kill n3"] {
        viewer.enter(line);
    }
    viewer.wait_for_clients();

    // Two of five nodes can't commit the membership change.
    viewer.enter("add n6");
    viewer.wait_for_clients();

    // This restarts the three nodes, and adds n6 again if it hasn't joined.
    viewer.repair_and_assert_recovery();

    assert_eq!(viewer.playground.view().summary.members, 6);
}
