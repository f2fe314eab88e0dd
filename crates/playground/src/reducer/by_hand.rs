//! A cluster whose timers and messages wait for the user: what can happen next, and its effect at
//! once.

use kvorum_raft::{AppendResult, Message, NodeId};
use kvorum_sim::cluster::{Body, Flight, Hold, MessageId, Server, Status};

use crate::{Playground, Problem};

/// The events that the user can choose from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HeldEvents {
    /// The nodes that have a timer, and whether that is a leader's heartbeat.
    pub timers: Vec<(NodeId, bool)>,
    /// The oldest first, each in a few words.
    pub messages: Vec<(MessageId, String)>,
}

impl Playground {
    /// Whether all timers and messages wait for the user.
    pub fn is_by_hand(&self) -> bool {
        self.run().cluster().hold() == Hold::All
    }

    /// `None` unless the cluster is run by hand.
    #[inline(never)]
    pub fn held_events(&self) -> Option<HeldEvents> {
        let cluster = Some(self.run().cluster()).filter(|_| self.is_by_hand())?;
        let timer = |server: &Server| {
            let node = server.node().filter(|_| server.status() == Status::Running)?;
            node.deadline().map(|_| (node.id(), node.is_leader()))
        };
        let flights = cluster.network().flights().filter(|flight| flight.is_held());
        let mut messages: Vec<_> = flights.map(|flight| (flight.id, describe(flight))).collect();
        tiny_sort::unstable::sort_by_key(&mut messages, |(id, _)| *id);
        Some(HeldEvents { timers: cluster.servers().filter_map(timer).collect(), messages })
    }

    /// In a cluster that is run by hand, plays all that follows from the user's last action, and
    /// pauses. A lesson or a script that waits keeps its own pace.
    pub(crate) fn settle_by_hand(&mut self) -> Result<(), Problem> {
        if !self.is_by_hand() || self.has_plans() {
            return Ok(());
        }
        self.playing = false;
        self.handle_events(self.run().cluster().events_until_settled())
    }

    /// Whether something else than the user will act on the cluster.
    pub fn has_plans(&self) -> bool {
        self.shown.awaited.is_some() || self.script_progress().is_some()
    }

    pub(crate) fn handle_events(&mut self, count: u64) -> Result<(), Problem> {
        (0..count).try_for_each(|_| self.step())
    }
}

/// `n1 → n2 entry 3, term 2`.
fn describe(flight: &Flight) -> String {
    let Flight { from, to, body, .. } = flight;
    let Body::Raft(envelope) = body else { return format!("{from} → {to}: {}", body.kind()) };
    let what = match &envelope.message {
        Message::PreVote { .. } => "requests a pre-vote".to_string(),
        Message::RequestVote { .. } => "requests a vote".to_string(),
        Message::PreVoteResponse { vote_granted }
        | Message::RequestVoteResponse { vote_granted } => {
            if *vote_granted { "votes yes" } else { "votes no" }.to_string()
        }
        Message::AppendEntries { prev, entries, .. } => {
            let before = prev.map_or(0, |prev| prev.index.get());
            match entries.len() as u64 {
                0 => "heartbeat".to_string(),
                1 => format!("entry {}", before + 1),
                count => format!("entries {} to {}", before + 1, before + count),
            }
        }
        Message::AppendEntriesResponse { result: AppendResult::Matched { .. }, .. } => {
            "accepts".to_string()
        }
        Message::AppendEntriesResponse { .. } => "rejects".to_string(),
        _ => body.kind().to_string(),
    };
    format!("{from} → {to} {what}, term {}", envelope.term.0)
}
