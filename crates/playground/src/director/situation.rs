//! The beats that describe the present state of a cluster.

use kvorum_raft::{Index, Node, NodeId, Role};
use kvorum_sim::cluster::{BlockedOn, Cluster, Endpoint, Hold, RequestTrace};

use super::beat::{Beat, BeatKind, Claim, names};
use super::{quorum, requests};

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
}

impl Situation {
    /// `is_first_write` asks for each step of a write.
    pub(super) fn of(cluster: &Cluster, is_playing: bool, is_first_write: bool) -> Self {
        if cluster.hold() == Hold::All {
            let text = "Everything waits for you: choose a timer or a message.".to_string();
            return Self { idle: Some(Beat::new(BeatKind::ByHand, None, text)), ..Self::default() };
        }
        let leader = quorum::working_leader(cluster);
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
        match (leader, request) {
            (Some(leader), Some(request)) => {
                let progress = requests::progress(cluster, leader, request, is_first_write);
                Self { progress, stuck, ..Self::default() }
            }
            (Some(leader), None) => {
                let is_leader_unheard = is_unheard(cluster, leader);
                Self { progress: None, stuck, idle: Some(idle(cluster, leader)), is_leader_unheard }
            }
            (None, _) => match no_majority(cluster) {
                Some(text) => {
                    let idle = Some(Beat::new(BeatKind::NoMajority, None, text));
                    Self { stuck, idle, ..Self::default() }
                }
                None => {
                    Self { progress: Some(election(cluster, request)), stuck, ..Self::default() }
                }
            },
        }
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
    let best = quorum::best_reach(cluster);
    let remedy = quorum::remedy(cluster);
    (best.lacks() > 0).then(|| match best.agree {
        0 => format!("No voter is running. {remedy}"),
        agree => format!(
            "{agree} of {} can't elect or commit: that takes {}. {remedy}",
            best.of, best.needed
        ),
    })
}

fn election(cluster: &Cluster, request: Option<&RequestTrace>) -> Beat {
    let contenders = contenders(cluster);
    let waits = request.map(requests::waits_for_leader);
    let waits = waits.as_deref();
    match contenders[..] {
        [] => {
            let is_opening = cluster.running_nodes().all(|node| node.current_term().0 == 0);
            let text = match waits {
                Some(waits) => format!("{waits} First an election timer must run out."),
                None if is_opening => {
                    "There is no leader yet. Each node waits for its timer.".into()
                }
                None => "Without a leader's heartbeats, the election timers run out.".into(),
            };
            Beat::new(BeatKind::NoLeader, None, text)
        }
        [node] => {
            let text = match waits {
                Some(waits) => format!("{waits} {node} asks for votes."),
                None => format!("{node} has heard from no leader, and asks for votes."),
            };
            Beat::new(BeatKind::Campaign, Some(node), text).claiming(Claim::Campaigns(node))
        }
        // Their names would change too quickly to be read.
        _ => {
            let text = match waits {
                Some(waits) => format!("{waits} Several nodes ask for votes."),
                None => "Several nodes ask for votes, but only one can get a majority.".into(),
            };
            Beat::new(BeatKind::Campaign, None, text).claiming(Claim::SeveralCampaign)
        }
    }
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
    let (kind, text) = if !minority.is_empty() {
        let text = format!(
            "{id} leads the majority. Without one, {} can't elect a leader or commit.",
            names(&minority)
        );
        (BeatKind::Minority, text)
    } else if cluster.workload().is_some() {
        let text = format!("{id} serves the clients, and commits each write that a majority has.");
        (BeatKind::Workload, text)
    } else if leader.awaits_write() && leader.commit_index() < leader.log().last_index() {
        let entry = Index::after(leader.commit_index());
        let text =
            format!("{id} can commit the old entry {entry} only with a write of its own term.");
        (BeatKind::AwaitsWrite, text)
    } else if cluster.servers().len() == 1 {
        (BeatKind::Heartbeats, format!("{id} leads, and is a majority by itself."))
    } else {
        let text = format!("The heartbeats of {id} keep the others from starting an election.");
        (BeatKind::Heartbeats, text)
    };
    Beat::new(kind, Some(id), text).claiming(Claim::Leads(id))
}
