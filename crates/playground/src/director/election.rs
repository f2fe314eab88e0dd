//! Narrates an election, from the first timeout until a candidate wins.
//!
//! In a contested election, nodes enter and leave the race faster than anyone can read. The
//! narration therefore only moves forward through the [`Phase`]s, and starts over only after a win
//! or a fault.

use kvorum_raft::{Node, NodeId, Note, Role, Term};
use kvorum_sim::cluster::{Cluster, FactKind, RequestTrace};

use super::beat::{Beat, BeatKind};
use super::claim::Claim;
use super::requests;
use super::situation::contenders;

/// How far the narration of the current election has come.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Election {
    phase: Phase,
    /// Whether the latest candidacy came straight from a timeout, rather than from a pre-vote or a
    /// leadership transfer.
    began_with_timeout: bool,
}

#[derive(Clone, Copy, Debug, Default)]
enum Phase {
    #[default]
    Waiting,
    PreVote(NodeId),
    Candidate(NodeId, Term),
    /// Another node has voted for the only candidate.
    Voting(NodeId, Term),
    /// This term has more than one candidate.
    Contested(Term),
    /// A term has passed without a winner.
    Repeated,
}

impl Election {
    pub(super) fn note(&mut self, fact: &FactKind) {
        match fact {
            FactKind::Fault(_) | FactKind::Server(_, Note::BecameLeader { .. }) => self.end(),
            FactKind::Server(_, Note::StoodForElection { waited, .. }) => {
                self.began_with_timeout = waited.is_some();
            }
            _ => {}
        }
    }

    pub(super) fn end(&mut self) {
        self.phase = Phase::Waiting;
    }

    /// Catches up with a cluster that has no working leader. The votes get a caption of their own
    /// only if `explains_votes` is set, because they arrive too quickly at the usual pace.
    pub(super) fn advance(&mut self, cluster: &Cluster, explains_votes: bool) {
        let contenders = contenders(cluster);
        let term_of = |id| candidate_term(cluster.running_nodes().find(|node| node.id() == id)?);
        let latest = contenders.iter().filter_map(|id| Some((*id, term_of(*id)?)));
        let latest = latest.max_by_key(|(_, term)| *term);
        let is_superseded = |term| latest.is_some_and(|(_, latest)| latest > term);
        let campaign = |id, term| {
            let rivals = cluster.running_nodes().filter(|node| candidate_term(node) == Some(term));
            let is_supporter = |node: &Node| {
                node.id() != id && node.current_term() == term && node.voted_for() == Some(id)
            };
            if rivals.count() > 1 {
                Phase::Contested(term)
            } else if explains_votes && cluster.running_nodes().any(is_supporter) {
                Phase::Voting(id, term)
            } else {
                Phase::Candidate(id, term)
            }
        };
        self.phase = match self.phase {
            Phase::Waiting | Phase::PreVote(_) if let Some((id, term)) = latest => {
                campaign(id, term)
            }
            Phase::PreVote(id) if Claim::Campaigns(id).holds(cluster) => self.phase,
            Phase::Waiting | Phase::PreVote(_) => {
                contenders.first().map_or(Phase::Waiting, |id| Phase::PreVote(*id))
            }
            Phase::Candidate(id, term) | Phase::Voting(id, term) => {
                if term_of(id) == Some(term) && !is_superseded(term) {
                    campaign(id, term)
                } else {
                    Phase::Repeated
                }
            }
            Phase::Contested(term) if !is_superseded(term) => self.phase,
            Phase::Contested(_) | Phase::Repeated => Phase::Repeated,
        };
    }

    pub(super) fn beat(self, cluster: &Cluster) -> Beat {
        let general = |kind, text: &str| Beat::new(kind, None, text.to_string());
        match self.phase {
            Phase::Waiting if cluster.running_nodes().all(|node| node.current_term().0 == 0) => {
                general(
                    BeatKind::NoLeader,
                    "There's no leader yet, so each node waits for a random timeout.",
                )
                .claiming(Claim::Leaderless)
            }
            Phase::Waiting if cluster.leader().is_some() => general(
                BeatKind::NoLeader,
                "The nodes that can't hear the leader wait for their election timers to run out.",
            )
            .claiming(Claim::Leaderless),
            Phase::Waiting => general(
                BeatKind::NoLeader,
                "Without heartbeats from a leader, the election timers run down.",
            )
            .claiming(Claim::Leaderless),
            Phase::PreVote(node) => {
                let text = format!("{node} times out and checks whether it could win an election.");
                Beat::new(BeatKind::PreVote, Some(node), text).claiming(Claim::Campaigns(node))
            }
            Phase::Candidate(node, term) => {
                let text = if self.began_with_timeout {
                    format!(
                        "{node} times out, starts term {term} as a candidate, and asks for votes."
                    )
                } else {
                    format!(
                        "{node} starts term {term} as a candidate and asks the others for votes."
                    )
                };
                Beat::new(BeatKind::Campaign, Some(node), text).claiming(Claim::Campaigns(node))
            }
            Phase::Voting(node, term) => {
                let text =
                    format!("Votes for {node} are coming in. Each node gets one vote per term.");
                Beat::new(BeatKind::Voting, Some(node), text).claiming(Claim::InTerm(node, term))
            }
            Phase::Contested(term) => general(
                BeatKind::Contested,
                &format!(
                    "Term {term} has more than one candidate, but only one can win a majority."
                ),
            ),
            Phase::Repeated => general(
                BeatKind::ElectionRepeated,
                "No candidate won in time, so the nodes try again in a new term.",
            )
            .claiming(Claim::Leaderless),
        }
    }

    /// A shorter narration for a client that is waiting, so that its request isn't held up.
    pub(super) fn beat_for_request(self, request: &RequestTrace) -> Beat {
        let label = requests::label(request);
        let beat = match self.phase {
            Phase::Waiting | Phase::PreVote(_) => {
                let text =
                    format!("The nodes have to elect a leader before they can handle {label}.");
                Beat::new(BeatKind::NoLeader, None, text).claiming(Claim::Leaderless)
            }
            Phase::Candidate(node, term) | Phase::Voting(node, term) => {
                let text = format!(
                    "{node} is a candidate for term {term}. Until someone wins, {label} has to wait."
                );
                Beat::new(BeatKind::Campaign, Some(node), text).claiming(Claim::Campaigns(node))
            }
            Phase::Contested(_) | Phase::Repeated => {
                let text =
                    format!("No candidate has won the election yet, so {label} has to wait.");
                Beat::new(BeatKind::Campaign, None, text).claiming(Claim::Leaderless)
            }
        };
        beat.with_request(request.id)
    }
}

/// The term in which a node is a candidate. A pre-vote doesn't count.
pub(super) fn candidate_term(node: &Node) -> Option<Term> {
    let is_candidate = matches!(node.role(), Role::Candidate(state) if !state.is_pre_vote());
    is_candidate.then(|| node.current_term())
}
