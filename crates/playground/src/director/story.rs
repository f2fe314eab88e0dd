//! Turns the facts of a cluster that runs Raft with all its rules into beats.

use kvorum_raft::{Log, Node, NodeId, Note, QuorumCount, StepDown, Term, count};
use kvorum_sim::cluster::{
    BlockedOn, Cluster, FactKind, Fault, Hop, Loss, Operation, Server, Status,
};

use super::beat::{Beat, BeatKind};
use super::claim::Claim;
use super::outcomes::{self, Outcomes};
use super::situation::{manual_requests, no_majority};
use super::{quorum, summary};
use crate::history::LogLine;

/// The earlier facts on which later beats depend.
#[derive(Debug, Default)]
pub(super) struct Story {
    outcomes: Outcomes,
    /// The copies that the latest commit has counted.
    copies: Option<QuorumCount>,
    /// The nodes that were in an old term when the network healed.
    outdated: Vec<NodeId>,
    /// The node that is catching up after a fault.
    returned: Option<NodeId>,
    /// The index of the last entry that the returning node had before it caught up.
    last_known: u64,
}

impl Story {
    /// Records the progress of a request, also in a held cluster: the beat for its end needs that.
    pub(super) fn note_request(&mut self, fact: &FactKind) {
        if let FactKind::Request { id, operation, hop, .. } = fact {
            self.outcomes.note(*id, operation, *hop);
        }
    }

    /// The beat for a line of the event log, if it has one.
    pub(super) fn tell(&mut self, cluster: &Cluster, line: LogLine<'_>) -> Option<Beat> {
        let Some(fact) = line.fact() else { return Some(summary::beat(line)) };
        match fact {
            FactKind::Server(node, note) => self.tell_note(cluster, line, *node, note),
            FactKind::Fault(fault) => Some(self.tell_fault(cluster, line, fault)),
            FactKind::Started(node) => {
                let text = format!("{node} starts with an empty log and can't vote yet.");
                Some(
                    Beat::new(BeatKind::Started, Some(*node), text)
                        .claiming(Claim::HasEmptyLog(*node)),
                )
            }
            FactKind::Request { id, operation, hop, .. } => {
                self.note_request(fact);
                match (*hop, operation) {
                    (Hop::Committed { by, position }, Operation::Write(_)) => Some(
                        outcomes::committed(by, position, operation, self.copies?)
                            .with_request(*id),
                    ),
                    _ => None,
                }
            }
            FactKind::Answered { id, client, operation, answer } => client
                .is_by_hand()
                .then(|| self.outcomes.answered(cluster, (*id, *client), operation, answer)),
            // The situation explains elections and a missing majority.
            FactKind::Blocked(blockage) => {
                let node = cluster.server(blockage.node)?.node()?;
                let is_news = !matches!(blockage.on, BlockedOn::Votes { .. })
                    && !blockage.on.awaits_write()
                    && quorum::has_majority(cluster, node)
                    && manual_requests(cluster).all(|request| request.operation.key().is_some())
                    && cluster.blocked(blockage.node).as_ref() == Some(&**blockage);
                is_news.then(|| summary::beat(line))
            }
            FactKind::Lost { loss, .. } if *loss != Loss::Dropped => None,
            FactKind::SwitchedOff(_) => None,
            // Only the choice between the two Rafts leaves a cluster unmodified.
            FactKind::Switched(..) => {
                Some(Beat::new(BeatKind::Event, None, raft_words(cluster.is_paper()).to_string()))
            }
            _ => Some(summary::beat(line)),
        }
    }

    /// The beat for a node that has found its leader after a fault, or has caught up with it.
    pub(super) fn tell_recovery(&mut self, cluster: &Cluster) -> Option<Beat> {
        if self.outdated.is_empty() && self.returned.is_none() {
            return None;
        }
        let leader = quorum::working_leader(cluster)?;
        let id = leader.id();
        let mut followers = cluster.running_nodes().filter(|node| {
            node.leader() == Some(id) && node.current_term() == leader.current_term()
        });
        let node = followers.find(|node| {
            let has_all = node.commit_index() >= leader.commit_index();
            self.outdated.contains(&node.id()) || self.returned == Some(node.id()) && has_all
        })?;
        let (node, committed) = (node.id(), count(node.commit_index()));
        self.returned = None;
        let was_outdated = self.outdated.contains(&node);
        self.outdated.clear();
        let beat = if was_outdated {
            let text = format!(
                "{node} learns about term {} and starts following {id}.",
                leader.current_term().0
            );
            Beat::new(BeatKind::Follows, Some(node), text)
                .with_nodes([id])
                .claiming(Claim::Leads(id))
        } else {
            let text = format!("{node} has caught up and now has every committed entry.");
            let mut beat = Beat::new(BeatKind::CaughtUp, Some(node), text);
            beat.subject.add_range(node, self.last_known + 1, committed);
            beat.claiming(Claim::UpToDate(node))
        };
        (node != id).then_some(beat)
    }

    /// Stops waiting for nodes to recover.
    pub(super) fn forget_recoveries(&mut self) {
        self.outdated.clear();
        self.returned = None;
    }

    fn tell_note(
        &mut self,
        cluster: &Cluster,
        line: LogLine<'_>,
        node: NodeId,
        note: &Note,
    ) -> Option<Beat> {
        match *note {
            Note::BecameLeader { term, votes } => Some(elected(cluster, node, term, votes.new)),
            Note::Committed { copies, .. } => {
                self.copies = Some(copies.new);
                None
            }
            Note::Truncated { first, last } => {
                // The discarded write is the end of this story.
                let beat = self.outcomes.discarded(cluster, node, first..=last)?;
                self.forget_recoveries();
                Some(beat)
            }
            Note::SteppedDown { led: true, why: StepDown::NoQuorum, .. } => {
                let text = format!("{node} hasn't heard from a majority, so it steps down.");
                let is_news = manual_requests(cluster).next().is_none();
                let beat = Beat::new(BeatKind::SteppedDown, Some(node), text);
                is_news.then(|| beat.claiming(Claim::DoesNotLead(node)))
            }
            Note::SteppedDown { led: true, why: StepDown::HigherTerm { .. }, .. } => {
                let text = format!("{node} sees a higher term and steps down as leader.");
                Some(
                    Beat::new(BeatKind::Follows, Some(node), text)
                        .claiming(Claim::DoesNotLead(node)),
                )
            }
            Note::TookSnapshot { .. }
            | Note::SendsSnapshot { .. }
            | Note::InstalledSnapshot { .. }
            | Note::TransferBegan { .. }
            | Note::TransferEnded { .. } => Some(summary::beat(line)),
            _ => None,
        }
    }

    fn tell_fault(&mut self, cluster: &Cluster, line: LogLine<'_>, fault: &Fault) -> Beat {
        match *fault {
            Fault::Killed { node, .. } => stopped(cluster, node, Status::Down, line.is_headline()),
            Fault::Paused(node) => {
                let leads = cluster.server(node).and_then(Server::leads).is_some();
                stopped(cluster, node, Status::Paused, leads)
            }
            Fault::Restarted { node, .. } | Fault::Resumed(node) => {
                self.returned = Some(node);
                let log = cluster.server(node).map(|server| &server.disk().durable().log);
                self.last_known = count(log.and_then(Log::last_index));
                if cluster.server(node).and_then(Server::leads).is_some() {
                    self.outdated = vec![node];
                }
                let text = match fault {
                    Fault::Resumed(_) => {
                        format!("{node} resumes and handles any messages that were waiting.")
                    }
                    _ => format!("{node} restarts and reloads its term, vote, and log from disk."),
                };
                Beat::new(BeatKind::Returned, Some(node), text)
                    .claiming(Claim::Status(node, Some(Status::Running)))
            }
            Fault::Partitioned(_) => cut(cluster),
            Fault::Healed => {
                self.expect_recovery(cluster);
                let text = "The network has healed.".to_string();
                Beat::new(BeatKind::Healed, None, text).claiming(Claim::HasCuts(false))
            }
            _ => summary::beat(line),
        }
    }

    fn expect_recovery(&mut self, cluster: &Cluster) {
        let Some(leader) = quorum::working_leader(cluster) else { return };
        let is_outdated = |node: &&Node| node.current_term() < leader.current_term();
        self.outdated = cluster.running_nodes().filter(is_outdated).map(Node::id).collect();
        let is_behind = |node: &&Node| node.commit_index() < leader.commit_index();
        let behind = cluster.running_nodes().find(is_behind);
        self.returned = behind.map(Node::id);
        self.last_known = count(behind.and_then(Node::commit_index));
    }
}

fn elected(cluster: &Cluster, node: NodeId, term: Term, votes: QuorumCount) -> Beat {
    let has_values =
        cluster.servers().filter_map(Server::store).any(|store| store.entries().len() > 0);
    let text = match (votes.of, has_values) {
        (1, _) => format!("{node} is the only voter, so it becomes leader of term {term}."),
        (_, false) => format!("{node} wins a majority and becomes leader of term {term}."),
        (_, true) => {
            format!(
                "{node} wins a majority and becomes leader of term {term}. No committed data was lost."
            )
        }
    };
    Beat::new(BeatKind::Elected, Some(node), text).claiming(Claim::Leads(node))
}

fn stopped(cluster: &Cluster, node: NodeId, status: Status, has_led: bool) -> Beat {
    let state = if status == Status::Paused { "paused" } else { "down" };
    let text = match no_majority(cluster) {
        Some(rest) => format!("{node} is {state}. {rest}"),
        None if has_led => format!("The leader, {node}, is {state}, so its heartbeats stop."),
        None => {
            let QuorumCount { agree, of, .. } = quorum::best_reach(cluster);
            match of {
                1 => format!("{node} is {state}, but the only voter can carry on without it."),
                _ => format!("{node} is {state}, but {agree} of {of} nodes are still a majority."),
            }
        }
    };
    Beat::new(BeatKind::Stopped, Some(node), text)
        .claiming(Claim::Status(node, Some(status)))
        .claiming(Claim::running_now(cluster))
}

fn cut(cluster: &Cluster) -> Beat {
    let leader = cluster.leader().and_then(|leader| cluster.server(leader)?.node());
    let reach = leader.map(|leader| (leader.id(), quorum::reach(cluster, leader)));
    let rest = no_majority(cluster).unwrap_or_else(|| match reach {
        Some((leader, count @ QuorumCount { agree, of, .. })) => match count.lacks() {
            0 => {
                format!("The leader, {leader}, can still reach a majority ({agree} of {of} nodes).")
            }
            _ => format!("The leader, {leader}, is left with a minority ({agree} of {of} nodes)."),
        },
        None => "Only the side with a majority can elect a leader.".to_string(),
    });
    Beat::new(BeatKind::Cut, cluster.leader(), format!("The network is split. {rest}"))
        .claiming(Claim::HasCuts(true))
        .claiming(cluster.leader().map_or(Claim::Leaderless, Claim::Leads))
        .claiming(Claim::running_now(cluster))
}

/// Names the Raft that the nodes run.
pub const fn raft_words(is_paper: bool) -> &'static str {
    if is_paper {
        "Basic Raft runs without pre-vote, check-quorum, leader stickiness, or no-op entries."
    } else {
        "The default Raft uses pre-vote, check-quorum, leader stickiness, and no-op entries."
    }
}
