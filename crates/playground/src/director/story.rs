//! Turns the facts of a cluster that runs Raft with all its safety rules into beats.

use kvorum_determinism::time::Time;
use kvorum_raft::{Log, Node, NodeId, Note, QuorumCount, StepDown, Term, count};
use kvorum_sim::cluster::{
    BlockedOn, Cluster, FactKind, Fault, Hop, Loss, Operation, Server, Status,
};

use super::beat::{Beat, BeatKind, names};
use super::claim::Claim;
use super::extensions::{self, Extension};
use super::outcomes::{self, Outcomes};
use super::situation::{manual_requests, no_majority, uncommitted_no_op};
use super::{quorum, stranded, summary};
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
    /// The latest request whose copies on the minority's side have been described.
    minority_request: Option<u64>,
    /// When a leader last crashed with the only copy of a write.
    unreplicated_at: Option<Time>,
    /// The nodes that were restarted together at `restarted_at`.
    restarted: Vec<NodeId>,
    restarted_at: Time,
}

impl Story {
    /// Records the progress of a request, also in a held cluster: the beat for its end needs that.
    pub(super) fn note_request(&mut self, fact: &FactKind) {
        if let FactKind::Request { id, operation, hop, .. } = fact {
            self.outcomes.note(*id, operation, *hop);
        }
    }

    /// A node catches up in the same step in which it overwrites entries. Only the overwritten
    /// entries get a caption, so call this before [`Self::tell_recovery`].
    pub(super) fn note_truncation(&mut self, fact: &FactKind) {
        if matches!(fact, FactKind::Server(_, Note::Truncated { .. })) {
            self.returned = None;
        }
    }

    /// The beat for a line of the event log, if it has one.
    pub(super) fn tell(&mut self, cluster: &Cluster, line: LogLine<'_>) -> Option<Beat> {
        let Some(fact) = line.fact() else {
            return Some(summary::beat_with_blame(line, Some(cluster)));
        };
        match fact {
            FactKind::Server(node, note) => self.tell_note(cluster, line, *node, note),
            // This partition only served to lose the write, so its end isn't worth a caption.
            FactKind::Fault(Fault::Healed) if self.unreplicated_at == Some(line.at()) => None,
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
                    (Hop::Appended { .. }, _) => self.tell_minority_write(cluster),
                    (Hop::Sent { .. }, _) => stranded::retry_across_split(cluster, *id),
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
            FactKind::Switched(rule, _)
                if !cluster.is_paper()
                    && let Some(extension) = Extension::from_rule(*rule) =>
            {
                Some(extensions::switched(cluster, extension))
            }
            // Any other switch that gets here is part of a choice between the two Rafts.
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
            // Until its no-op entry commits, a new leader doesn't know what's committed either.
            let has_all =
                node.commit_index() >= leader.commit_index() && uncommitted_no_op(leader).is_none();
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

    fn tell_minority_write(&mut self, cluster: &Cluster) -> Option<Beat> {
        // The code in `stranded` loads later, and an election mustn't wait for it.
        if !quorum::has_cuts(cluster) || manual_requests(cluster).next().is_none() {
            return None;
        }

        let beat = stranded::minority_write(cluster)?;
        if self.minority_request == beat.subject.request {
            return None;
        }
        self.minority_request = beat.subject.request;
        Some(beat)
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
            Note::Appended { .. } => self.tell_minority_write(cluster),
            Note::Truncated { first, last } => {
                self.forget_recoveries();
                match self.outcomes.find_overwritten(cluster, node, first..=last) {
                    Some(entry) => self.outcomes.overwritten(cluster, node, entry),
                    None => Some(summary::beat(line)),
                }
            }
            Note::SteppedDown { led: true, why: StepDown::NoQuorum, .. } => {
                let text = format!(
                    "{node} hasn't heard from a majority, so it steps down. This rule is called \
                     check-quorum."
                );
                // Without a majority anywhere, a stuck request's caption is more useful.
                let is_news =
                    quorum::majority_exists(cluster) || manual_requests(cluster).next().is_none();
                let beat = Beat::new(BeatKind::SteppedDown, Some(node), text);
                is_news.then(|| beat.claiming(Claim::DoesNotLead(node)))
            }
            Note::SteppedDown { led: true, why: StepDown::HigherTerm { .. }, .. } => {
                let term = cluster.server(node)?.node()?.current_term();
                let text = format!("{node} hears about term {term} and steps down as leader.");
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
            Fault::Killed { node, .. } => {
                if manual_requests(cluster).next().is_some()
                    && let Some(beat) = stranded::unreplicated_write(cluster, node)
                {
                    self.unreplicated_at = Some(line.at());
                    return beat;
                }
                stopped(cluster, node, Status::Down, line.is_headline())
            }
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
                let beat = if matches!(fault, Fault::Resumed(_)) {
                    let text =
                        format!("{node} resumes and handles any messages that were waiting.");
                    Beat::new(BeatKind::Returned, Some(node), text)
                } else {
                    self.tell_restart(node, line.at())
                };
                beat.claiming(Claim::Status(node, Some(Status::Running)))
            }
            Fault::Partitioned(_) => {
                // An earlier restart is old news by the time this split has been explained.
                self.forget_recoveries();
                cut(cluster)
            }
            Fault::Healed => {
                self.expect_recovery(cluster);
                let text = "The network has healed.".to_string();
                Beat::new(BeatKind::Healed, None, text).claiming(Claim::HasCuts(false))
            }
            _ => summary::beat(line),
        }
    }

    fn tell_restart(&mut self, node: NodeId, now: Time) -> Beat {
        if self.restarted_at != now || self.restarted.contains(&node) {
            self.restarted.clear();
        }
        self.restarted_at = now;
        self.restarted.push(node);

        let text = match &self.restarted[..] {
            [_] => format!("{node} restarts and reloads its term, vote, and log from disk."),
            nodes => format!(
                "{} restart and reload their terms, votes, and logs from disk.",
                names(nodes)
            ),
        };
        Beat::new(BeatKind::Returned, Some(node), text).with_nodes(self.restarted.clone())
    }

    fn expect_recovery(&mut self, cluster: &Cluster) {
        let Some(leader) = quorum::working_leader(cluster) else { return };
        let is_outdated = |node: &&Node| node.current_term() < leader.current_term();
        self.outdated = cluster.running_nodes().filter(is_outdated).map(Node::id).collect();
        // An old leader gets its own caption when it steps down. Its followers would crowd that out.
        if cluster.running_nodes().filter(is_outdated).any(Node::is_leader) {
            self.outdated.clear();
        }

        let is_behind = |node: &&Node| node.commit_index() < leader.commit_index();
        let behind = cluster.running_nodes().find(is_behind);
        self.returned = behind.map(Node::id);
        self.last_known = count(behind.and_then(Node::commit_index));
    }
}

fn elected(cluster: &Cluster, node: NodeId, term: Term, votes: QuorumCount) -> Beat {
    if let Some(old) = quorum::stranded_leader(cluster).map(Node::id).filter(|old| *old != node) {
        let text = format!("{node} becomes leader of term {term}. {old} doesn't know that yet.");
        return Beat::new(BeatKind::Elected, Some(node), text)
            .with_nodes([old])
            .claiming(Claim::Leads(node))
            .claiming(Claim::ActsAsLeader(old));
    }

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
            _ if !Extension::CheckQuorum.is_on(cluster) => format!(
                "With check-quorum off, {leader} is still the leader, but it can reach only \
                 {agree} of {of} nodes."
            ),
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
