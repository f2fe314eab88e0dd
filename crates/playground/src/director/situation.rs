//! The beats that describe the present state of a cluster.

use kvorum_raft::{Index, Node, NodeId, Payload, Position, QuorumCount, Role, count};
use kvorum_sim::cluster::{BlockedOn, Cluster, Endpoint, Hold, RequestTrace, Status};

use super::beat::{Beat, BeatKind, names};
use super::claim::Claim;
use super::election::Election;
use super::{extensions, quorum, requests};

/// The beats that are true of a cluster now.
#[derive(Clone, Debug, Default)]
pub(super) struct Situation {
    /// The request or the election that is making progress.
    pub(super) progress: Option<Beat>,
    /// The latest request that can't reach a majority.
    pub(super) stuck: Option<Beat>,
    /// The sentence for a cluster in which nothing happens. `None` while an answer is on its way.
    pub(super) idle: Option<Beat>,
    /// Whether the leader's first message is still on its way to a node.
    pub(super) is_leader_unheard: bool,
    /// Whether the leader needs a write before it can handle reads and membership changes.
    pub(super) leader_awaits_write: bool,
    pub(super) lacks_majority: bool,
}

/// The stories that the viewer hasn't seen yet, which are told step by step.
#[derive(Clone, Copy)]
pub(super) struct FirstTime {
    pub(super) write: bool,
    pub(super) election: bool,
}

impl Situation {
    pub(super) fn of(
        cluster: &Cluster,
        is_playing: bool,
        first: FirstTime,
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
        let mut stuck = None;
        let mut request = None;
        for pending in manual_requests(cluster) {
            if !is_playing && let Some(beat) = requests::paused(cluster, pending) {
                return Self { progress: Some(beat), ..Self::default() };
            }
            match requests::stuck(cluster, pending) {
                Some(beat) => stuck = Some(beat),
                None => request = Some(pending),
            }
        }

        let situation = match leader {
            Some(leader) => Self::with_leader(cluster, leader, request, first),
            None => Self::without_leader(cluster, request, first, election),
        };
        Self { stuck, ..situation }
    }

    fn with_leader(
        cluster: &Cluster,
        leader: &Node,
        request: Option<&RequestTrace>,
        first: FirstTime,
    ) -> Self {
        if let Some(request) = request {
            let progress = requests::progress(cluster, leader, request, first.write);
            return Self { progress, ..Self::default() };
        }

        Self {
            idle: Some(idle(cluster, leader)),
            is_leader_unheard: is_unheard(cluster, leader),
            leader_awaits_write: leader.awaits_write(),
            ..Self::default()
        }
    }

    fn without_leader(
        cluster: &Cluster,
        request: Option<&RequestTrace>,
        first: FirstTime,
        election: &mut Election,
    ) -> Self {
        if let Some(text) = no_majority(cluster) {
            let idle = extensions::failing_elections(cluster)
                .unwrap_or_else(|| Beat::new(BeatKind::NoMajority, None, text))
                .claiming(Claim::Leaderless)
                .claiming(Claim::running_now(cluster));
            return Self { idle: Some(idle), lacks_majority: true, ..Self::default() };
        }

        election.advance(cluster, first.election);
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

/// The open requests of the user, of terminals and of a class, the oldest first.
pub(super) fn manual_requests(cluster: &Cluster) -> impl Iterator<Item = &RequestTrace> {
    cluster.request_traces().filter(|request| request.client.is_by_hand())
}

/// The candidates that can get enough votes.
pub(super) fn contenders(cluster: &Cluster) -> Vec<NodeId> {
    let is_hopeless = |id| {
        cluster.blocked(id).is_some_and(|blockage| matches!(blockage.on, BlockedOn::Votes { .. }))
    };
    let candidates =
        cluster.running_nodes().filter(|node| matches!(node.role(), Role::Candidate(_)));
    candidates.map(Node::id).filter(|id| !is_hopeless(*id)).collect()
}

/// The sentences for a cluster in which no node reaches a majority; `None` if one does.
pub(crate) fn no_majority(cluster: &Cluster) -> Option<String> {
    let best @ QuorumCount { agree, needed, of } = quorum::best_reach(cluster);
    if best.lacks() == 0 {
        return None;
    }
    let remedy = quorum::remedy(cluster);
    let running = cluster.running_nodes().filter(|node| node.config().is_voter(node.id())).count();
    let state = match agree {
        0 if cluster.servers().all(|server| server.status() == Status::Down) => {
            return Some(format!("All nodes are down. {remedy}"));
        }
        0 => return Some(format!("None of the voting nodes are running. {remedy}")),
        _ if agree < running => format!("The largest group has {agree} of {of} nodes."),
        1 => format!("Only 1 of {of} nodes is running."),
        _ => format!("Only {agree} of {of} nodes are running."),
    };
    Some(format!("{state} Elections and writes need {needed}. {remedy}"))
}

fn is_unheard(cluster: &Cluster, leader: &Node) -> bool {
    let is_addressed = |node: &Node| {
        let route = (Endpoint::Node(leader.id()), Endpoint::Node(node.id()));
        let mut flights = cluster.network().flights();
        flights.any(|flight| flight.lost.is_none() && (flight.from, flight.to) == route)
    };
    cluster.running_nodes().filter(|node| node.leader() != Some(leader.id())).any(is_addressed)
}

fn idle(cluster: &Cluster, leader: &Node) -> Beat {
    let id = leader.id();
    let is_cut_off = |node: &&Node| {
        leader.config().is_voter(node.id())
            && !quorum::reaches(cluster, id, node.id())
            && !quorum::has_majority(cluster, node)
    };
    let minority: Vec<NodeId> = cluster.running_nodes().filter(is_cut_off).map(Node::id).collect();
    let beat = |kind, text| Beat::new(kind, Some(id), text).claiming(Claim::Leads(id));
    if !minority.is_empty() {
        if let Some(old_leader) = quorum::stranded_leader(cluster) {
            return two_leaders(old_leader, leader);
        }
        let cut_off = names(&minority);
        let text = format!(
            "{id} leads the majority, while {cut_off} can't elect a leader or commit writes."
        );
        beat(BeatKind::Minority, text).with_nodes(minority)
    } else if cluster.workload().is_some() {
        let text = format!(
            "{id} is serving clients and commits each write once a majority has stored it."
        );
        beat(BeatKind::Workload, text)
    } else if leader.awaits_write()
        && let Some(new) = node_waiting_to_join(cluster, leader)
    {
        let text =
            format!("{new} can't join until {id} commits a write in its own term. Set any key.");
        beat(BeatKind::AwaitsWrite, text).with_nodes([new])
    } else if leader.awaits_write() && leader.commit_index() < leader.log().last_index() {
        let first = Index::after(leader.commit_index());
        let text = format!(
            "Entry {first} is from an earlier term, so {id} can only commit it along with a new write."
        );
        beat(BeatKind::AwaitsWrite, text).with_entry(leader.log().position(Some(first)))
    } else if cluster.servers().len() == 1 {
        beat(BeatKind::Heartbeats, format!("{id} is the only node, so it's a majority by itself."))
    } else if let Some(entry) = uncommitted_no_op(leader) {
        let text = format!("{id} begins its term by sending a no-op entry to its followers.");
        beat(BeatKind::NoOp, text).with_entry(Some(entry))
    } else {
        let text = format!("{id} sends regular heartbeats so that no one starts another election.");
        beat(BeatKind::Heartbeats, text)
    }
}

fn two_leaders(old_leader: &Node, new_leader: &Node) -> Beat {
    let old = old_leader.id();
    let new = new_leader.id();
    let text = format!(
        "{old} is the leader of term {} and {new} is the leader of term {}, but only {new} can \
         reach a majority.",
        old_leader.current_term(),
        new_leader.current_term()
    );
    Beat::new(BeatKind::TwoLeaders, Some(new), text)
        .with_nodes([old])
        .claiming(Claim::Leads(new))
        .claiming(Claim::ActsAsLeader(old))
        .claiming(Claim::HasCuts(true))
}

fn node_waiting_to_join(cluster: &Cluster, leader: &Node) -> Option<NodeId> {
    let mut nodes = cluster.running_nodes().map(Node::id);
    nodes.find(|node| !leader.config().contains(*node) && !cluster.is_removed(*node))
}

pub(super) fn uncommitted_no_op(leader: &Node) -> Option<Position> {
    let last =
        leader.log().last().filter(|last| last.index.get() > count(leader.commit_index()))?;
    let is_no_op = leader.log().get(last.index)?.payload == Payload::Noop;
    (is_no_op && last.term == leader.current_term()).then_some(last)
}
