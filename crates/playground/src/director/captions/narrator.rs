//! Writes captions for the events in a cluster that runs Raft with all of its safety rules.

use kvorum_determinism::time::Time;
use kvorum_raft::store::ClientId;
use kvorum_raft::{Log, Node, NodeId, Note, QuorumCount, Rule, Rules, StepDown, count};
use kvorum_sim::cluster::{
    Blockage, BlockedOn, Cluster, FactKind, Fault, Hop, Loss, Machine, Operation, RequestId, Status,
};

use super::extensions::{self, Extension};
use super::nodes::{
    caption_for_following, caption_for_higher_term, caption_for_lost_quorum,
    caption_for_new_leader, caption_for_new_node, caption_for_partition, caption_for_stop,
};
use super::outcomes::{self, Outcomes, Response};
use super::real_clients::RealLocks;
use super::situation::{has_manual_request, manual_requests, uncommitted_no_op};
use super::{clients, stranded, summary};
use crate::director::beat::claim::Claim;
use crate::director::beat::{Beat, BeatKind, names};
use crate::director::queries::quorum;
use crate::history::{LogLine, RealClients};
use crate::view::name_in_sentence;

/// Turns events into captions, and remembers the earlier events that later captions depend on.
#[derive(Debug, Default)]
pub(crate) struct Narrator {
    outcomes: Outcomes,
    real_locks: RealLocks,
    /// The number of copies that the leader counted for its latest commit.
    last_commit_copies: Option<QuorumCount>,
    /// The nodes that may still be in an old term after a fault has ended.
    outdated_nodes: Vec<NodeId>,
    /// The node that's catching up after a fault.
    recovering_node: Option<NodeId>,
    /// The index after which `recovering_node` has to catch up.
    recovery_start_index: u64,
    /// The latest write that has been reported as reaching only the minority's side.
    minority_request: Option<u64>,
    /// When a leader last crashed with the only copy of a write.
    unreplicated_at: Option<Time>,
    /// The nodes that were restarted together at `restarted_at`.
    restarted: Vec<NodeId>,
    restarted_at: Time,
    /// When a rule was last turned on or off.
    switched_at: Option<Time>,
}

impl Narrator {
    /// Records a request's progress, which the caption for its response will need. Call this for
    /// facts that don't go through [`Self::caption_for`], such as those in manual mode.
    pub(crate) fn record_request(&mut self, fact: &FactKind) {
        if let FactKind::Request { id, client, operation, hop, .. } = fact {
            self.outcomes.record_hop(*id, *client, operation, *hop);
        }
    }

    /// Cancels the "caught up" caption if this fact is a log truncation. A node overwrites entries
    /// and catches up in the same step, and only the overwrite should get a caption. Call this
    /// before [`Self::caption_for_recovery`].
    pub(crate) fn record_truncation(&mut self, fact: &FactKind) {
        if matches!(fact, FactKind::Server(_, Note::Truncated { .. })) {
            self.recovering_node = None;
        }
    }

    /// The caption for a line of the event log, or `None` if the line isn't worth one.
    pub(crate) fn caption_for(&mut self, cluster: &Cluster, line: LogLine<'_>) -> Option<Beat> {
        let mut beat = self.caption_for_line(cluster, line)?;
        if let Some(id) = beat.subject.request
            && let Some(client) = self.outcomes.sender_of(RequestId(id))
        {
            beat.highlight_sender(client);
        }
        Some(beat)
    }

    fn caption_for_line(&mut self, cluster: &Cluster, line: LogLine<'_>) -> Option<Beat> {
        // A line without a fact reports a violation.
        let Some(fact) = line.fact() else {
            return Some(summary::beat_in_context(line, Some(cluster)));
        };

        let real_clients = line.real_clients;
        match fact {
            FactKind::Server(node, note) => self.caption_for_note(cluster, line, *node, note),
            // This partition only served to lose the write, so its end isn't worth a caption.
            FactKind::Fault(Fault::Healed) if self.unreplicated_at == Some(line.at()) => None,
            FactKind::Fault(fault) => Some(self.caption_for_fault(cluster, line, fault)),
            FactKind::Started(node) => Some(caption_for_new_node(*node)),
            FactKind::Request { id, client, operation, hop, .. } => {
                self.record_request(fact);
                if real_clients.contains(*client) {
                    return None;
                }
                self.caption_for_hop(cluster, real_clients, *id, operation, *hop)
            }
            FactKind::Answered { client: ClientId::TIMER, operation, .. } => {
                clients::caption_for_expiry(cluster, operation)
                    .or_else(|| {
                        self.real_locks.caption_for_expiry(cluster, real_clients, operation)
                    })
                    .or_else(|| outcomes::caption_for_expiry(operation))
            }
            FactKind::Answered { .. } if !fact.is_by_hand() => None,
            FactKind::Answered { id, client, actor_name, operation, answer } => {
                let real_name = real_clients.sender_of_request(*client, *id);
                let is_real = real_name.is_some();
                let name = match actor_name {
                    Some(name) => name.to_string(),
                    None => real_name.map_or_else(|| client.to_string(), name_in_sentence),
                };
                let response = Response { id: *id, client: *client, name, operation, answer };
                if is_real {
                    let Self { real_locks, outcomes, .. } = self;
                    return real_locks.caption_for_response(
                        cluster,
                        real_clients,
                        outcomes,
                        &response,
                    );
                }
                Some(self.outcomes.caption_for_response(cluster, &response))
            }
            FactKind::Actor(fact) => clients::caption_for_fact(cluster, line, fact),
            FactKind::Blocked(blockage) => {
                is_worth_reporting(cluster, blockage).then(|| summary::beat(line))
            }
            FactKind::Lost { loss, .. } if *loss != Loss::Dropped => None,
            FactKind::SwitchedOff(_) => None,
            FactKind::Switched(rule, _) => Some(self.caption_for_switch(cluster, line.at(), *rule)),
            _ => Some(summary::beat(line)),
        }
    }

    /// The caption for a rule that was turned on or off without affecting Raft's safety.
    fn caption_for_switch(&mut self, cluster: &Cluster, at: Time, rule: Rule) -> Beat {
        // Returning from Basic Raft to the default Raft switches several rules at once.
        let is_one_of_several = self.switched_at == Some(at);
        self.switched_at = Some(at);

        let restores_default = is_one_of_several && cluster.settings().rules == Rules::default();

        match Extension::from_rule(rule) {
            Some(extension) if !cluster.is_paper() && !restores_default => {
                extensions::switched(cluster, extension)
            }
            _ => Beat::new(BeatKind::Event, None, raft_description(cluster.is_paper()).to_string()),
        }
    }

    /// The caption for a step in a request's progress, if that step is notable.
    fn caption_for_hop(
        &mut self,
        cluster: &Cluster,
        real_clients: RealClients<'_>,
        id: RequestId,
        operation: &Operation,
        hop: Hop,
    ) -> Option<Beat> {
        match hop {
            Hop::Committed { by, position } if matches!(operation, Operation::Write(_)) => {
                let copies = self.last_commit_copies?;
                Some(outcomes::caption_for_commit(by, position, operation, copies).with_request(id))
            }
            Hop::Appended { .. } => self.caption_for_minority_write(cluster, real_clients),
            Hop::Sent { .. } => stranded::retry_across_split(cluster, id),
            _ => None,
        }
    }

    /// The caption for a node that has found the current leader after a fault, or has caught up
    /// with it. Each fault gets at most one such caption.
    pub(crate) fn caption_for_recovery(&mut self, cluster: &Cluster) -> Option<Beat> {
        if self.outdated_nodes.is_empty() && self.recovering_node.is_none() {
            return None;
        }

        let leader = quorum::working_leader(cluster)?;
        let node = cluster.running_nodes().find(|node| self.has_recovered(node, leader))?;
        let was_outdated = self.outdated_nodes.contains(&node.id());
        self.forget_recoveries();

        // The leader has no one to follow or catch up with.
        if node.id() == leader.id() {
            return None;
        }
        if was_outdated {
            return Some(caption_for_following(node.id(), leader));
        }
        Some(self.caption_for_catch_up(node))
    }

    /// Whether `node` was affected by a fault and is now back in step with the leader. An outdated
    /// node only has to follow the leader, while a recovering one also needs its committed entries.
    fn has_recovered(&self, node: &Node, leader: &Node) -> bool {
        let follows_leader =
            node.leader() == Some(leader.id()) && node.current_term() == leader.current_term();
        if !follows_leader {
            return false;
        }
        if self.outdated_nodes.contains(&node.id()) {
            return true;
        }

        // Until its no-op entry commits, a new leader doesn't know what's committed either.
        self.recovering_node == Some(node.id())
            && node.commit_index() >= leader.commit_index()
            && uncommitted_no_op(leader).is_none()
    }

    /// The caption for a node that has caught up, which highlights the entries that it had missed.
    fn caption_for_catch_up(&self, node: &Node) -> Beat {
        let id = node.id();
        let text = format!("{id} has caught up and now has every committed entry.");

        let mut beat = Beat::new(BeatKind::CaughtUp, Some(id), text);
        beat.subject.add_range(id, self.recovery_start_index + 1, count(node.commit_index()));
        beat.claiming(Claim::UpToDate(id))
    }

    /// Stops waiting for nodes to recover.
    pub(crate) fn forget_recoveries(&mut self) {
        self.outdated_nodes.clear();
        self.recovering_node = None;
    }

    /// The caption for a write that has spread as far as it can on the minority's side of a
    /// partition. Each write gets this caption only once.
    fn caption_for_minority_write(
        &mut self,
        cluster: &Cluster,
        real_clients: RealClients<'_>,
    ) -> Option<Beat> {
        // The code in `stranded` loads later, and an election mustn't wait for it.
        if !quorum::has_cuts(cluster) || !has_manual_request(cluster) {
            return None;
        }

        let beat = stranded::minority_write(cluster, real_clients)?;
        if self.minority_request == beat.subject.request {
            return None;
        }
        self.minority_request = beat.subject.request;
        Some(beat)
    }

    /// The caption for a protocol step that `node` has reported. Most steps are too routine for
    /// one.
    fn caption_for_note(
        &mut self,
        cluster: &Cluster,
        line: LogLine<'_>,
        node: NodeId,
        note: &Note,
    ) -> Option<Beat> {
        match *note {
            Note::BecameLeader { term, votes } => {
                Some(caption_for_new_leader(cluster, node, term, votes.new))
            }
            Note::Committed { copies, .. } => {
                // The caption comes later, when the request itself is reported as committed.
                self.last_commit_copies = Some(copies.new);
                None
            }
            Note::Appended { .. } => self.caption_for_minority_write(cluster, line.real_clients),
            Note::Truncated { first, last } => {
                self.forget_recoveries();
                let entries = self.outcomes.record_overwrite(cluster, node, first..=last);
                if entries.is_empty() {
                    return Some(summary::beat(line));
                }
                self.outcomes.caption_for_overwrite(cluster, node, &entries)
            }
            Note::SteppedDown { led: true, why: StepDown::NoQuorum, .. } => {
                caption_for_lost_quorum(cluster, node)
            }
            Note::SteppedDown { led: true, why: StepDown::HigherTerm { .. }, .. } => {
                caption_for_higher_term(cluster, node)
            }
            Note::TookSnapshot { .. }
            | Note::SendsSnapshot { .. }
            | Note::InstalledSnapshot { .. }
            | Note::TransferBegan { .. }
            | Note::TransferEnded { .. } => Some(summary::beat(line)),
            _ => None,
        }
    }

    /// The caption for the start or end of a fault. When a fault ends, this also starts watching
    /// for the affected nodes to recover.
    fn caption_for_fault(&mut self, cluster: &Cluster, line: LogLine<'_>, fault: &Fault) -> Beat {
        match *fault {
            Fault::Killed { node, .. } => self.caption_for_crash(cluster, line, node),
            Fault::Paused(node) => {
                caption_for_stop(cluster, node, Status::Paused, acts_as_leader(cluster, node))
            }
            Fault::Restarted { node, .. } => {
                self.expect_node_recovery(cluster, node);
                self.caption_for_restart(node, line.at())
                    .claiming(Claim::Status(node, Some(Status::Running)))
            }
            Fault::Resumed(node) => {
                self.expect_node_recovery(cluster, node);
                let text = format!("{node} resumes and handles any messages that were waiting.");
                Beat::new(BeatKind::Returned, Some(node), text)
                    .claiming(Claim::Status(node, Some(Status::Running)))
            }
            Fault::Partitioned(_) => {
                // An earlier restart is old news by the time this split has been explained.
                self.forget_recoveries();
                caption_for_partition(cluster)
            }
            Fault::Healed => {
                self.expect_partition_recovery(cluster);
                let text = "The network has healed.".to_string();
                Beat::new(BeatKind::Healed, None, text).claiming(Claim::HasCuts(false))
            }
            _ => summary::beat_in_context(line, Some(cluster)),
        }
    }

    /// The caption for a node that was killed. If it had the only copy of a write, the caption
    /// focuses on that.
    fn caption_for_crash(&mut self, cluster: &Cluster, line: LogLine<'_>, node: NodeId) -> Beat {
        // The code in `stranded` loads later, so call it only if there's a request to report on.
        if has_manual_request(cluster)
            && let Some(beat) = stranded::unreplicated_write(cluster, line.real_clients, node)
        {
            self.unreplicated_at = Some(line.at());
            return beat;
        }

        // The node has already lost its role, but the log marks a leader's crash as a headline.
        let was_leader = line.is_headline();
        caption_for_stop(cluster, node, Status::Down, was_leader)
    }

    /// The caption for a restart. It also names any other nodes that restarted at the same instant,
    /// because it will replace their captions.
    fn caption_for_restart(&mut self, node: NodeId, now: Time) -> Beat {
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

    /// Starts watching for a restarted or resumed node to catch up.
    fn expect_node_recovery(&mut self, cluster: &Cluster, node: NodeId) {
        let log = cluster.machine(node).map(|machine| &machine.disk().durable().log);
        self.recovering_node = Some(node);
        self.recovery_start_index = count(log.and_then(Log::last_index));

        // A leader that was paused may have been replaced in the meantime.
        if acts_as_leader(cluster, node) {
            self.outdated_nodes = vec![node];
        }
    }

    /// After the network heals, starts watching for the nodes that fell behind to rejoin the
    /// leader.
    fn expect_partition_recovery(&mut self, cluster: &Cluster) {
        let Some(leader) = quorum::working_leader(cluster) else { return };

        let is_outdated = |node: &&Node| node.current_term() < leader.current_term();
        self.outdated_nodes = cluster.running_nodes().filter(is_outdated).map(Node::id).collect();
        // An old leader gets its own caption when it steps down, and its followers would crowd
        // that one out.
        if cluster.running_nodes().filter(is_outdated).any(Node::is_leader) {
            self.outdated_nodes.clear();
        }

        let lagging_node =
            cluster.running_nodes().find(|node| node.commit_index() < leader.commit_index());
        self.recovering_node = lagging_node.map(Node::id);
        self.recovery_start_index = count(lagging_node.and_then(Node::commit_index));
    }
}

/// Whether the node considers itself the leader, even if it's paused or has been replaced.
fn acts_as_leader(cluster: &Cluster, node: NodeId) -> bool {
    cluster.machine(node).and_then(Machine::leads).is_some()
}

/// Whether a report that a node can't make progress deserves a caption of its own.
fn is_worth_reporting(cluster: &Cluster, blockage: &Blockage) -> bool {
    let Some(node) = cluster.machine(blockage.node).and_then(Machine::node) else { return false };

    // The descriptions of the cluster's state already explain these problems.
    let lacks_votes = matches!(blockage.on, BlockedOn::Votes { .. });
    if lacks_votes || blockage.on.awaits_write() || !quorum::has_majority(cluster, node) {
        return false;
    }

    // A membership change, which is a request without a key, has its own captions too.
    if manual_requests(cluster).any(|request| request.operation.key().is_none()) {
        return false;
    }

    // The problem may have cleared up since it was logged.
    cluster.blocked(blockage.node).as_ref() == Some(blockage)
}

/// A sentence that describes Basic Raft, which follows the paper, or else the default Raft.
pub const fn raft_description(is_paper: bool) -> &'static str {
    if is_paper {
        "Basic Raft runs without pre-vote, check-quorum, leader stickiness, or no-op entries."
    } else {
        "The default Raft uses pre-vote, check-quorum, leader stickiness, and no-op entries."
    }
}
