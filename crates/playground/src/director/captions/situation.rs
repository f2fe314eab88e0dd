//! Captions that describe the current state of a cluster.

use kvorum_raft::store::ClientId;
use kvorum_raft::{Index, Node, NodeId, Payload, Position, QuorumCount, Role, count};
use kvorum_sim::cluster::{BlockedOn, Cluster, Endpoint, Hold, RequestTrace, Status};

use super::election::Election;
use super::{clients, extensions, real_clients, requests};
use crate::director::beat::claim::Claim;
use crate::director::beat::{Beat, BeatKind, names};
use crate::director::queries::quorum;
use crate::director::queries::requests::{is_awaited, is_waiting_watch};
use crate::history::RealClients;

/// The captions that could describe the cluster right now, and the facts needed to choose one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Situation {
    /// The caption for the request or election that's in progress.
    pub(crate) progress: Option<Beat>,
    /// The caption for the latest request that can't make progress.
    pub(crate) stuck: Option<Beat>,
    /// The caption for when nothing is happening. It's `None` while a request or election is under
    /// way, which includes the time that a response spends in flight.
    pub(crate) idle: Option<Beat>,
    /// Whether the leader's first message is still on its way to a node.
    pub(crate) is_leader_unheard: bool,
    /// Whether the leader needs a write before it can handle reads and membership changes.
    pub(crate) leader_awaits_write: bool,
    pub(crate) lacks_majority: bool,
    /// Whether the leader is busy with a real program's request, and with nobody else's.
    pub(crate) serves_real_client: bool,
    /// Whether the leader is busy with an expiry that real programs may be waiting for.
    pub(crate) expires_real_lock: bool,
}

/// Which processes the viewer has yet to see. The first time, each is explained step by step.
#[derive(Clone, Copy)]
pub(crate) struct FirstTime {
    pub(crate) write: bool,
    pub(crate) election: bool,
}

impl Situation {
    /// Describes the cluster's current state, and brings the narration of the `election` up to
    /// date.
    pub(crate) fn of(
        cluster: &Cluster,
        real_clients: RealClients<'_>,
        is_playing: bool,
        first_time: FirstTime,
        election: &mut Election,
    ) -> Self {
        if cluster.hold() == Hold::All {
            let text =
                "The cluster is waiting for you to fire a timer or deliver a message.".to_string();
            return Self { idle: Some(Beat::new(BeatKind::ByHand, None, text)), ..Self::default() };
        }

        let leader = quorum::working_leader(cluster);
        if leader.is_some() {
            election.end();
        }

        // Find the newest request that's stuck and the newest one that isn't.
        let mut stuck = None;
        let mut active_request = None;
        for request in narrated_requests(cluster, real_clients) {
            if !is_playing && let Some(beat) = requests::caption_while_paused(cluster, request) {
                return Self { progress: Some(beat), ..Self::default() }.with_senders(cluster);
            }
            match requests::caption_if_stuck(cluster, request) {
                Some(beat) => stuck = Some(beat),
                None => active_request = Some(request),
            }
        }

        let situation = match leader {
            Some(leader) => {
                Self::with_leader(cluster, real_clients, leader, active_request, first_time)
            }
            None => Self::without_leader(cluster, active_request, first_time, election),
        };
        Self { stuck, ..situation }.with_senders(cluster)
    }

    /// Highlights the cards of the clients whose requests the captions are about.
    fn with_senders(mut self, cluster: &Cluster) -> Self {
        for beat in [&mut self.progress, &mut self.stuck, &mut self.idle].into_iter().flatten() {
            let id = beat.subject.request;
            if let Some(request) = cluster.request_traces().find(|it| Some(it.id.0) == id) {
                beat.highlight_sender(request.client);
            }
        }
        self
    }

    /// Describes a cluster whose leader can reach a majority. The caption follows the `request` if
    /// there is one.
    fn with_leader(
        cluster: &Cluster,
        real_clients: RealClients<'_>,
        leader: &Node,
        request: Option<&RequestTrace>,
        first_time: FirstTime,
    ) -> Self {
        if let Some(request) = request {
            let progress =
                requests::caption_for_progress(cluster, leader, request, first_time.write);
            return Self { progress, ..Self::default() };
        }

        Self {
            idle: Some(caption_for_idle(cluster, real_clients, leader)),
            serves_real_client: has_manual_request(cluster)
                && narrated_requests(cluster, real_clients).next().is_none(),
            expires_real_lock: !real_clients.shown.is_empty()
                && cluster.request_traces().any(|request| request.client == ClientId::TIMER),
            is_leader_unheard: is_first_message_in_flight(cluster, leader),
            leader_awaits_write: leader.awaits_write(),
            ..Self::default()
        }
    }

    /// Describes a cluster with no working leader, which either lacks a majority or is holding an
    /// election.
    fn without_leader(
        cluster: &Cluster,
        request: Option<&RequestTrace>,
        first_time: FirstTime,
        election: &mut Election,
    ) -> Self {
        if let Some(text) = explain_missing_majority(cluster) {
            let idle = extensions::failing_elections(cluster)
                .unwrap_or_else(|| Beat::new(BeatKind::NoMajority, None, text))
                .claiming(Claim::Leaderless)
                .claiming(Claim::running_now(cluster));
            return Self { idle: Some(idle), lacks_majority: true, ..Self::default() };
        }

        election.advance(cluster, first_time.election);
        let progress = match request {
            // The leader replied just before it stopped leading, as it does when it's removed.
            Some(request) if requests::is_answered(request) => None,
            Some(request) if requests::awaits_election(cluster, request) => {
                Some(election.beat_for_request(request))
            }
            _ => Some(election.beat(cluster)),
        };
        Self { progress, ..Self::default() }
    }
}

/// The pending requests that a person made, oldest first. They can come from the user, an HTTP
/// client, or a student in a class, but not from a background workload. A watch that's waiting
/// doesn't count, because nothing is holding it up, and neither does a paused client's request.
pub(crate) fn manual_requests(cluster: &Cluster) -> impl Iterator<Item = &RequestTrace> {
    cluster.request_traces().filter(|it| is_awaited(cluster, it) && !is_waiting_watch(it))
}

/// The manual requests whose progress gets captions. A real program's card shows its own.
pub(crate) fn narrated_requests<'a>(
    cluster: &'a Cluster,
    real_clients: RealClients<'a>,
) -> impl Iterator<Item = &'a RequestTrace> {
    manual_requests(cluster).filter(move |request| !real_clients.contains(request.client))
}

pub(crate) fn has_manual_request(cluster: &Cluster) -> bool {
    manual_requests(cluster).next().is_some()
}

/// The candidates that can still get enough votes to win, including those in a pre-vote.
pub(crate) fn viable_candidates(cluster: &Cluster) -> Vec<NodeId> {
    let is_hopeless = |id| {
        cluster.blocked(id).is_some_and(|blockage| matches!(blockage.on, BlockedOn::Votes { .. }))
    };
    let candidates =
        cluster.running_nodes().filter(|node| matches!(node.role(), Role::Candidate(_)));
    candidates.map(Node::id).filter(|id| !is_hopeless(*id)).collect()
}

/// Explains why no node can reach a majority and how to fix that. Returns `None` if some node can.
pub(crate) fn explain_missing_majority(cluster: &Cluster) -> Option<String> {
    let best_reach = quorum::best_reach(cluster);
    if best_reach.lacks() == 0 {
        return None;
    }
    let QuorumCount { agree: reachable, needed, of: total } = best_reach;
    let hint = quorum::repair_hint(cluster);

    if reachable == 0 {
        if cluster.machines().all(|machine| machine.status() == Status::Down) {
            return Some(format!("All nodes are down. {hint}"));
        }
        return Some(format!("None of the voting nodes are running. {hint}"));
    }

    let running_voters = cluster.running_nodes().filter(|node| node.config().is_voter(node.id()));
    let is_partitioned = reachable < running_voters.count();
    let problem = if is_partitioned {
        format!("The largest group has {reachable} of {total} nodes.")
    } else if reachable == 1 {
        format!("Only 1 of {total} nodes is running.")
    } else {
        format!("Only {reachable} of {total} nodes are running.")
    };
    Some(format!("{problem} Elections and writes need {needed}. {hint}"))
}

/// Whether a message from the leader is on its way to a node that doesn't know about it yet.
fn is_first_message_in_flight(cluster: &Cluster, leader: &Node) -> bool {
    let has_incoming_message = |node: &Node| {
        cluster.network().flights().any(|flight| {
            flight.lost.is_none()
                && flight.from == Endpoint::Node(leader.id())
                && flight.to == Endpoint::Node(node.id())
        })
    };

    let mut unaware_nodes =
        cluster.running_nodes().filter(|node| node.leader() != Some(leader.id()));
    unaware_nodes.any(has_incoming_message)
}

/// The caption for a cluster that has a working leader and no manual request in progress.
fn caption_for_idle(cluster: &Cluster, real_clients: RealClients<'_>, leader: &Node) -> Beat {
    // The code in `clients` loads later, and an election mustn't wait for it.
    if !cluster.actors().is_empty()
        && let Some(beat) = clients::caption_if_lock_drains(cluster, leader.id())
    {
        return beat;
    }
    if let Some(beat) = caption_if_partitioned(cluster, leader) {
        return beat;
    }
    if !real_clients.shown.is_empty()
        && let Some(beat) = real_clients::caption_if_lock_drains(cluster, real_clients)
    {
        return beat;
    }

    let id = leader.id();
    if cluster.workload().is_some() {
        let text = format!(
            "{id} is serving clients and commits each write once a majority has stored it."
        );
        return leader_beat(BeatKind::Workload, id, text);
    }
    if let Some(beat) = caption_if_awaiting_write(cluster, leader) {
        return beat;
    }
    if let Some(watch) =
        cluster.request_traces().filter(|it| is_awaited(cluster, it) && is_waiting_watch(it)).last()
    {
        return requests::caption_for_waiting_watch(watch);
    }
    if cluster.machines().len() == 1 {
        let text = format!("{id} is the only node, so it's a majority by itself.");
        return leader_beat(BeatKind::Heartbeats, id, text);
    }
    if let Some(entry) = uncommitted_no_op(leader) {
        let text = format!("{id} begins its term by sending a no-op entry to its followers.");
        return leader_beat(BeatKind::NoOp, id, text).with_entry(Some(entry));
    }

    let text = format!("{id} sends regular heartbeats so that no one starts another election.");
    leader_beat(BeatKind::Heartbeats, id, text)
}

/// The caption for a cluster in which some running voters are cut off from the leader's majority.
fn caption_if_partitioned(cluster: &Cluster, leader: &Node) -> Option<Beat> {
    let id = leader.id();
    let is_cut_off = |node: &&Node| {
        leader.config().is_voter(node.id())
            && !quorum::reaches(cluster, id, node.id())
            && !quorum::has_majority(cluster, node)
    };
    let minority: Vec<NodeId> = cluster.running_nodes().filter(is_cut_off).map(Node::id).collect();
    if minority.is_empty() {
        return None;
    }

    if let Some(old_leader) = quorum::stranded_leader(cluster) {
        return Some(caption_for_two_leaders(old_leader, leader));
    }

    let cut_off = names(&minority);
    let text =
        format!("{id} leads the majority, while {cut_off} can't elect a leader or commit writes.");
    Some(leader_beat(BeatKind::Minority, id, text).with_nodes(minority))
}

/// The caption for a leader that can't add a node or commit an old entry until a client writes.
/// This happens only if no-op entries are turned off.
fn caption_if_awaiting_write(cluster: &Cluster, leader: &Node) -> Option<Beat> {
    if !leader.awaits_write() {
        return None;
    }
    let id = leader.id();

    if let Some(new_node) = node_waiting_to_join(cluster, leader) {
        let text = format!(
            "{new_node} can't join until {id} commits a write in its own term. Set any key."
        );
        return Some(leader_beat(BeatKind::AwaitsWrite, id, text).with_nodes([new_node]));
    }

    if leader.commit_index() < leader.log().last_index() {
        let index = Index::after(leader.commit_index());
        let text = format!(
            "Entry {index} is from an earlier term, so {id} can only commit it along with a new write."
        );
        let entry = leader.log().position(Some(index));
        return Some(leader_beat(BeatKind::AwaitsWrite, id, text).with_entry(entry));
    }
    None
}

/// Creates a beat about the leader, which is dropped as soon as that node stops being the leader.
fn leader_beat(kind: BeatKind, leader: NodeId, text: String) -> Beat {
    Beat::new(kind, Some(leader), text).claiming(Claim::IsLeader(leader))
}

/// The caption for a partition with a leader on each side.
fn caption_for_two_leaders(old_leader: &Node, new_leader: &Node) -> Beat {
    let old = old_leader.id();
    let new = new_leader.id();
    let text = format!(
        "{old} is the leader of term {} and {new} is the leader of term {}, but only {new} can \
         commit new writes.",
        old_leader.current_term(),
        new_leader.current_term()
    );
    Beat::new(BeatKind::TwoLeaders, Some(new), text)
        .with_nodes([old])
        .claiming(Claim::IsLeader(new))
        .claiming(Claim::ActsAsLeader(old))
        .claiming(Claim::HasCuts(true))
}

/// A running node that has been started but isn't in the leader's configuration yet.
fn node_waiting_to_join(cluster: &Cluster, leader: &Node) -> Option<NodeId> {
    let mut nodes = cluster.running_nodes().map(Node::id);
    nodes.find(|node| !leader.config().contains(*node) && !cluster.is_removed(*node))
}

/// The position of the no-op entry that began the leader's term, if it's still the last entry in
/// the log and hasn't been committed.
pub(crate) fn uncommitted_no_op(leader: &Node) -> Option<Position> {
    let last = leader.log().last()?;
    let is_committed = last.index.get() <= count(leader.commit_index());
    if is_committed || last.term != leader.current_term() {
        return None;
    }

    let is_no_op = leader.log().get(last.index)?.payload == Payload::Noop;
    is_no_op.then_some(last)
}
