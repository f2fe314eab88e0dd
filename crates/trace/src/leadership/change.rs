//! A change of leader, and its sentence.

use std::fmt;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;

use crate::format::symptom::SymptomKind;
use crate::leadership::beliefs::span_text;
use crate::leadership::clue::Clue;

/// An election, or the loss of a leader after which the logs end.
#[derive(Clone, Debug)]
pub struct LeaderChange {
    pub at: Time,
    /// Whether the election has no line, and happened at some time before `at`.
    pub is_earlier: bool,
    pub from: Option<NodeId>,
    /// `None` if the logs end without a new leader, or give only its name.
    pub to: Option<NodeId>,
    /// The name of a new leader that no line ties to a node. It may be any node without a log.
    pub to_name: Option<String>,
    pub term: Option<u64>,
    pub leaderless: Option<Outage>,
    pub causes: Vec<Clue>,
    /// The name of a former leader that no line ties to a node.
    pub(super) from_name: Option<String>,
    /// The number of the event that shows it.
    pub(super) event: u64,
    /// When the election started.
    pub(super) started: Time,
    /// When the former leader stepped down, if its lines show that.
    pub(super) stepped_down: Option<Time>,
    pub(super) kind: ChangeKind,
    /// For the end of the logs.
    pub(super) open_elections: OpenElections,
}

/// The kind of a change. The kinds without a new leader occur only at the end of the logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ChangeKind {
    Elected,
    /// Another node has led the same term.
    SecondLeader,
    SteppedDown(NodeId),
    /// A follower has given up on its leader, which may still lead.
    GivenUp {
        follower: NodeId,
        leader: NodeId,
    },
    /// Nodes run for election. They may be cut off from a healthy leader, or be no members.
    Campaigns,
}

/// A time without a leader. A silent leader was lost before anybody noticed.
#[derive(Clone, Copy, Debug)]
pub struct Outage {
    pub span: Duration,
    /// The node that knew no leader; `None` if the lines prove that the cluster had none.
    pub node: Option<NodeId>,
    /// Whether it ends with gossip, which comes late, or the lines have whole seconds.
    pub(super) is_rough: bool,
}

/// The elections since the last known leader's, of which no line shows a winner.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct OpenElections {
    pub(super) count: u64,
    pub(super) last_term: u64,
}

impl LeaderChange {
    /// The first line that shows why the former leader was lost. The other causes may only
    /// accompany the loss.
    pub fn main_cause(&self) -> Option<&Clue> {
        let is_rival =
            |node| self.timed_out().chain(self.ahead()).chain(self.to).any(|rival| rival == node);
        self.causes.iter().find(|clue| clue.explains_loss_of(self.from, is_rival))
    }

    /// The nodes whose election timer ran out.
    fn timed_out(&self) -> impl Iterator<Item = NodeId> {
        self.causes_of(SymptomKind::Timeout).map(|clue| clue.node)
    }

    /// The peers from which the former leader learned of a higher term.
    fn ahead(&self) -> impl Iterator<Item = NodeId> {
        self.causes_of(SymptomKind::HigherTerm).filter_map(|clue| clue.symptom.peer)
    }

    fn causes_of(&self, kind: SymptomKind) -> impl Iterator<Item = &Clue> {
        self.causes.iter().filter(move |clue| clue.symptom.kind == kind)
    }

    /// The part of the cause that the logs lack. It completes the sentence "Kvorum can't tell".
    pub fn unknown(&self) -> Option<String> {
        if self.main_cause().is_some() {
            return None;
        }
        // A timeout after the leader has stepped down does not show that the leader went unheard.
        let is_under_leader = |clue: &&Clue| self.stepped_down.is_none_or(|at| clue.at <= at);
        let first_timeout = self.causes_of(SymptomKind::Timeout).find(is_under_leader);
        // Without a sign of an election, the announced name may be that of this same leader.
        let may_be_same = self.is_earlier && self.to.is_some() && first_timeout.is_none();
        let from_name = if may_be_same { None } else { self.from_name.clone() };
        let from = self.from.map(|from| from.to_string()).or(from_name);
        let Some(from) = from else {
            let unknown = match self.kind {
                ChangeKind::SecondLeader => "why this term has two leaders",
                ChangeKind::Campaigns => "whether the cluster has a leader",
                _ => "which node, if any, was the previous leader",
            };
            return Some(unknown.to_string());
        };
        Some(match (self.kind, first_timeout, self.ahead().next()) {
            (ChangeKind::Campaigns, ..) => format!("whether {from} is still the leader"),
            (_, Some(_), _) => format!("why {from} seemed unresponsive"),
            (_, None, Some(peer)) => format!("why {peer} had a higher term"),
            (ChangeKind::GivenUp { .. }, None, None) => format!("why a node gave up on {from}"),
            (_, None, None) => format!("why {from} lost leadership"),
        })
    }

    /// The sentence about an election, with this word for its winner.
    pub(super) fn election_sentence(&self, winner: &str) -> String {
        let verb = match (self.from, self.is_earlier) {
            (None, false) => "becomes the leader".to_string(),
            (None, true) => "has been elected by now".to_string(),
            (from, false) if from == self.to => "is elected again".to_string(),
            (from, true) if from == self.to => "has been elected again by now".to_string(),
            (Some(from), false) => format!("takes over from {from}"),
            (Some(from), true) => format!("has taken over from {from} by now"),
        };
        let comma = if self.is_earlier { "," } else { "" };
        let term = self.term.map(|term| format!("{comma} in term {term}")).unwrap_or_default();
        let outage = match (self.leaderless, self.from) {
            (Some(outage), _) => format!(", after {outage}"),
            (None, Some(_)) => "; the time without a leader is unknown".to_string(),
            (None, None) => String::new(),
        };
        format!("{winner} {verb}{term}{outage}.{}", self.addition_sentence())
    }

    /// Joins two causes of which neither explains the change alone. Empty for other changes.
    fn addition_sentence(&self) -> String {
        let addition = self.causes_of(SymptomKind::AddedPeer).next();
        match addition.map(|clue| (clue.node, clue.symptom.peer)) {
            Some((leader, Some(peer))) => {
                format!(
                    " {leader} had just added {peer}, whose higher term forced {leader} to step \
                     down."
                )
            }
            _ => String::new(),
        }
    }
}

/// The change, without the lines of its causes.
impl fmt::Display for LeaderChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            ChangeKind::Elected | ChangeKind::SecondLeader => {
                let winner = self.to.map(|to| to.to_string()).or_else(|| self.to_name.clone());
                return f.write_str(&self.election_sentence(&winner.unwrap_or_default()));
            }
            ChangeKind::SteppedDown(leader) => {
                write!(f, "{leader} is no longer the leader, and Kvorum found no new leader")?
            }
            ChangeKind::GivenUp { follower, leader } => {
                write!(f, "{follower} has lost its leader, {leader}, and Kvorum found no new one")?
            }
            ChangeKind::Campaigns => {
                write!(f, "A node runs for election, but Kvorum found no winner")?
            }
        }
        if let Some(outage) = self.leaderless {
            let subject = if outage.node.is_some() { "" } else { "the cluster went " };
            write!(f, "; {subject}{outage}")?;
        }
        if let OpenElections { count: count @ 2.., last_term } = self.open_elections {
            write!(
                f,
                "; at least {count} elections, up to term {last_term}, have no known winner"
            )?;
        }
        write!(f, ".{}", self.addition_sentence())
    }
}

impl fmt::Display for Outage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let span = span_text(self.span, self.is_rough);
        match self.node {
            Some(node) => write!(f, "{node} had no known leader for {span}"),
            None => write!(f, "{span} without a leader"),
        }
    }
}
