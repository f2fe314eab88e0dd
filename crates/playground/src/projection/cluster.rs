//! Builds the view of a whole cluster: its summary, nodes, network, committed data, and requests.

mod nodes;
pub(crate) mod requests;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::sorted::SortedSet;
use kvorum_raft::store::Store;
use kvorum_raft::{Node, NodeId, Rule, Rules, majority};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::{Cluster, DiskState, Link, Machine, Status};

pub(crate) use nodes::{StoreHeadCache, log_of, node_views, role_view};
pub(crate) use requests::requests;

use crate::history::RealClients;
use crate::history::playback::Playback;
use crate::projection::{clients, log_list, program};
use crate::view::{
    Check, CommittedData, LinkView, NetworkView, NodeView, RaftDeviation, RoleView, Summary, View,
    ViolationSummary,
};

/// Builds the view of a playback at its current instant. Whatever doesn't depend on the playback,
/// such as the speed, is left for the caller to fill in.
pub(crate) fn build_view(playback: &Playback) -> View {
    build_view_with(playback, RealClients::default())
}

/// Like [`build_view`], but calls these programs by their names. It doesn't add their cards.
pub(crate) fn build_view_with(playback: &Playback, real_clients: RealClients<'_>) -> View {
    let cluster = playback.run.cluster();
    let mut store_heads = StoreHeadCache::default();
    let nodes = node_views(cluster, playback.event_log.latest_led_term(), &mut store_heads);
    let mut view = View {
        summary: summary(playback, &nodes),
        nodes,
        cuts: cluster.network().cuts().collect(),
        links: custom_links(cluster),
        sides: partition_sides(cluster),
        committed: committed_data(cluster, &mut store_heads),
        request_traces: requests::trace_views(playback, real_clients),
        network: network_view(cluster),
        ..View::default()
    };
    view.clock.now = cluster.now();
    view.summary.is_unchecked = is_linearizability_undecided(&playback.run);

    if !cluster.actors().is_empty() {
        view.clients = clients::client_views(cluster, &playback.operation_history.stale_reads);
    }
    if !cluster.actors().is_empty() || !real_clients.shown.is_empty() {
        view.log_list = log_list::log_list(playback, real_clients);
    }
    if cluster.has_programs() {
        program::complete_summary(&mut view.summary, &view.nodes);
        view.committed = program::committed_data(cluster, &view.nodes);
    }
    view
}

/// Whether the linearizability checker had to give up on part of the history.
fn is_linearizability_undecided(run: &Run) -> bool {
    run.linearizability().undecided() > 0
}

/// Describes each property that applies to this run, along with its result.
pub(crate) fn checks(run: &Run) -> Vec<Check> {
    let has_programs = run.cluster().has_programs();
    let describe = |(name, check_result)| {
        let property = Property::named(name)?;
        let check = Check::new(property, check_result);

        // A program doesn't have to implement Raft, so leave out what's specific to Raft.
        Some(match property {
            Property::Liveness if has_programs => Check {
                means: "While a majority is connected, clients get replies within a bounded time.",
                ..check
            },
            Property::Program => Check { section: "", ..check },
            _ => check,
        })
    };
    run.check_results().into_iter().filter_map(describe).collect()
}

/// Builds the summary line at the top of the app.
fn summary(playback: &Playback, nodes: &[NodeView]) -> Summary {
    let cluster = playback.run.cluster();
    let violation = playback.event_log.violation();

    let voters = cluster.members().voters();
    let is_running =
        |id: NodeId| cluster.machine(id).is_some_and(|machine| machine.status() == Status::Running);

    let is_old_leader =
        |id| nodes.iter().any(|node| node.id == id && node.role == Some(RoleView::OldLeader));
    let leader = cluster.leader().filter(|id| !is_old_leader(*id));
    let leader_term = leader.and_then(|id| cluster.machine(id)?.leads());
    // A term can have a second leader if a rule is broken or a disk has lost a node's vote.
    let is_rival = |machine: &&Machine| {
        machine.status() == Status::Running
            && machine.leads().is_some()
            && machine.leads() == leader_term
            && Some(machine.id()) != leader
    };

    Summary {
        leader,
        rivals: cluster.machines().filter(is_rival).map(Machine::id).collect(),
        term: leader_term.map_or_else(|| highest_term(cluster), |term| term.0),
        quorum: majority(voters),
        members: voters.len(),
        running: voters.iter().filter(|id| is_running(**id)).count(),
        modified: raft_deviation(cluster, playback.builds_on_paper),
        violation: violation.map(|violation| with_disk_hint(cluster, violation)),
        ..Summary::default()
    }
}

/// Returns the highest term of any node. If a node is down, its term is read from its disk.
fn highest_term(cluster: &Cluster) -> u64 {
    let terms = cluster.machines().map(|machine| match machine.node() {
        Some(node) => node.current_term().0,
        None => machine.disk().durable().current_term.0,
    });
    terms.max().unwrap_or_default()
}

/// Adds a hint to a violation if a disk has lost writes that it had reported as durable, so that
/// the user doesn't blame the protocol.
fn with_disk_hint(cluster: &Cluster, mut violation: ViolationSummary) -> ViolationSummary {
    let affected = cluster.machines().filter(|machine| machine.disk().lost() > 0);
    let names: Vec<String> = affected.map(|machine| machine.id().to_string()).collect();

    if !names.is_empty() {
        let names = names.join(" and ");
        violation.sentence += &format!(
            " On {names}, the disk lost writes that it had already confirmed. No protocol can \
             recover from that."
        );
    }
    violation
}

/// Describes how a cluster deviates from standard Raft, by listing the changed rules and the lying
/// disks. If there are none now, it reports whether there were any earlier in the run.
///
/// In a run that builds on the paper's Raft, turning an extension on or off isn't a deviation.
fn raft_deviation(cluster: &Cluster, builds_on_paper: bool) -> RaftDeviation {
    let rules = cluster.settings().rules;
    let mut deviations = Vec::new();

    for info in &Rule::TABLE {
        if builds_on_paper && Rules::BEYOND_PAPER.contains(&info.rule) {
            continue;
        }
        let is_on = rules.on(info.rule);
        if is_on != rules.baseline().on(info.rule) {
            deviations.push(format!("{} {}", info.name, if is_on { "on" } else { "off" }));
        }
    }

    for machine in cluster.machines() {
        if machine.disk().state() == DiskState::Lying {
            deviations.push(format!("disk of {} lies", machine.id()));
        }
    }

    if !deviations.is_empty() {
        RaftDeviation::Rules(deviations.join(", "))
    } else if cluster.settings().lapses.is_standard() {
        RaftDeviation::No
    } else {
        RaftDeviation::Before
    }
}

/// Returns the cluster's committed data, which is the store that has applied the most entries,
/// along with the running nodes that lag behind it or differ from it. The leader wins a tie.
fn committed_data(cluster: &Cluster, store_heads: &mut StoreHeadCache) -> Option<CommittedData> {
    let leader = cluster.leader();
    let (best_node, best_store) = running_stores(cluster)
        .max_by_key(|(node, _)| (node.last_applied(), Some(node.id()) == leader))?;

    // A node that has stopped may have gotten further, and what it applied is still committed.
    let (last_applied, committed_store) = match cluster.ended_store(best_node.last_applied()) {
        Some((index, stopped_store)) => (Some(index), stopped_store),
        None => (best_node.last_applied(), best_store),
    };

    let committed_digest = committed_store.digest();
    let mut lagging = Vec::new();
    let mut differing = Vec::new();
    for (node, store) in running_stores(cluster) {
        if node.last_applied() < last_applied {
            lagging.push(node.id());
        } else if store.digest() != committed_digest {
            differing.push(node.id());
        }
    }

    Some(CommittedData {
        lagging,
        differing,
        entries: store_heads.get(committed_store),
        len: committed_store.entries().len(),
    })
}

/// Returns each node that's running the built-in Raft, together with its store.
fn running_stores(cluster: &Cluster) -> impl Iterator<Item = (&Node, &Store)> {
    let running = cluster.machines().filter(|machine| machine.status() == Status::Running);
    running.filter_map(|machine| Some((machine.node()?, machine.store()?)))
}

/// Returns the links whose settings differ from the network's defaults.
fn custom_links(cluster: &Cluster) -> Vec<LinkView> {
    let link_view = |((from, to), link): ((NodeId, NodeId), &Link)| LinkView {
        from,
        to,
        latency: (link.latency_min, link.latency_max),
        loss: link.loss.as_ppm(),
        duplicate: link.duplicate.as_ppm(),
    };
    cluster.network().own_links().map(link_view).collect()
}

/// Returns the nodes on each side of a network partition, or an empty list if there isn't one.
fn partition_sides(cluster: &Cluster) -> Vec<Vec<NodeId>> {
    let network = cluster.network();
    // Usually no link is cut, so we can skip the search.
    if network.cuts().next().is_none() {
        return Vec::new();
    }
    cut_sides(cluster.machines().map(Machine::id), |from, to| network.is_cut(from, to))
}

/// Groups nodes into the sides of a network partition. Two nodes are on the same side if a chain of
/// links that work in both directions connects them. Returns an empty list if all nodes are on the
/// same side.
pub fn cut_sides(
    nodes: impl Iterator<Item = NodeId>,
    is_cut: impl Fn(NodeId, NodeId) -> bool,
) -> Vec<Vec<NodeId>> {
    let mut unassigned: SortedSet<NodeId> = nodes.collect();
    let mut sides = Vec::new();

    while let Some(first) = unassigned.pop_first() {
        // Search breadth first, using `side` as the queue.
        let mut side = vec![first];
        let mut visited = 0;
        while let Some(from) = side.get(visited).copied() {
            let is_connected = |to: &NodeId| !is_cut(from, *to) && !is_cut(*to, from);
            let neighbors: Vec<_> = unassigned.iter().copied().filter(is_connected).collect();
            for neighbor in neighbors {
                unassigned.remove(&neighbor);
                side.push(neighbor);
            }
            visited += 1;
        }

        tiny_sort::unstable::sort(&mut side);
        sides.push(side);
    }

    if sides.len() < 2 { Vec::new() } else { sides }
}

/// Collects the cluster-wide settings for the network, Raft's timers, and the clients.
fn network_view(cluster: &Cluster) -> NetworkView {
    let link = cluster.network().default_link();
    let settings = cluster.settings();
    NetworkView {
        latency: (link.latency_min, link.latency_max),
        loss: link.loss.as_ppm(),
        duplicate: link.duplicate.as_ppm(),
        election_timeout: (settings.election_timeout_min, settings.election_timeout_max),
        heartbeat: settings.heartbeat_interval,
        named_clients: cluster.named_clients().len(),
        workload_clients: cluster.workload().map_or(0, |workload| workload.clients),
        chaos: cluster.chaos().map_or(0, Chance::as_ppm),
    }
}
