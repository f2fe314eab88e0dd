//! Builds the view of a cluster.

use kvorum_determinism::digest::Digest;
use kvorum_determinism::rng::Chance;
use kvorum_determinism::sorted::SortedSet;
use kvorum_determinism::time::Duration;
use kvorum_raft::store::{Key, Store, Value};
use kvorum_raft::{
    Entry, Index, Log, Node, NodeId, ProgressState, Role, Rule, Rules, Snapshot, count, majority,
};
use kvorum_sim::check::{Evidence, Property, Run};
use kvorum_sim::cluster::{
    Clock, Cluster, Disk, DiskState, Link, Offset, Rate, RequestTrace, Server, Status,
};

use crate::director::reaches;
use crate::history::playback::{Playback, request_filter};
use crate::projection::{LOG_TAIL, STORE_HEAD, program, request_trace, short};
use crate::view::{
    CommittedData, EntryText, EntryView, FollowerView, LinkView, MAX_EXCERPT_CHARS, NetworkView,
    NodeView, ProgressStateView, RaftDeviation, RequestFacts, RoleView, Safety, StoreHead, Summary,
    Verdict, View, ViolationSummary, cut,
};

/// The part of a view that belongs to an instant of one branch.
pub(crate) fn of_playback(playback: &Playback) -> View {
    let cluster = playback.run.cluster();
    let mut heads = StoreHeadCache::default();
    let mut view = View {
        summary: summary(playback),
        nodes: nodes(cluster, &mut heads),
        cuts: cluster.network().cuts().collect(),
        links: links(cluster),
        sides: sides(cluster),
        committed: committed(cluster, &mut heads),
        request_traces: request_traces(playback),
        network: network(cluster),
        ..View::default()
    };
    view.clock.now = cluster.now();
    view.summary.is_unjudged = playback.run.linearizability().undecided() > 0;
    if cluster.has_programs() {
        program::summarize(&mut view.summary, &view.nodes);
        view.committed = program::committed(cluster, &view.nodes);
    }
    view
}

/// The judges' verdict on each property that they can check.
pub(crate) fn verdicts(run: &Run) -> Vec<Verdict> {
    let mut verdicts = checked_properties(run);
    if run.linearizability().undecided() > 0 {
        verdicts.retain(|verdict| {
            verdict.broken.is_some() || verdict.property != Property::Linearizability.name()
        });
    }
    verdicts
}

fn checked_properties(run: &Run) -> Vec<Verdict> {
    let verdict = |property: &Property| {
        let broken = run.violation_of(*property);
        let broken = broken.map(|(at, violation)| (*at, violation.to_string()));
        let (means, section) = (property.means(), property.section());
        Verdict { property: property.name(), title: property.title(), means, section, broken }
    };
    if !run.cluster().has_programs() {
        return Property::ALL.iter().map(verdict).collect();
    }
    let parts = program::parts(run.cluster());
    let is_listed = |property: &&Property| {
        program::is_judged(**property, parts) || run.violation_of(**property).is_some()
    };
    let general = |property: &Property| match property {
        Property::Liveness => Verdict {
            means: "While a majority is connected, clients get replies within a bounded time.",
            ..verdict(property)
        },
        Property::Program => Verdict { section: "", ..verdict(property) },
        _ => verdict(property),
    };
    Property::ALL.iter().chain(&[Property::Program]).filter(is_listed).map(general).collect()
}

/// Appends a hint to a violation if a disk has lost writes that it had reported as durable.
fn with_disk_hint(cluster: &Cluster, mut broken: ViolationSummary) -> ViolationSummary {
    let lost = cluster.servers().filter(|server| server.disk().lost() > 0);
    let liars: Vec<String> = lost.map(|server| server.id().to_string()).collect();
    if !liars.is_empty() {
        let liars = liars.join(" and ");
        broken.sentence += &format!(
            " On {liars}, the disk lost writes that it had already confirmed. No protocol can \
             recover from that."
        );
    }
    broken
}

fn summary(playback: &Playback) -> Summary {
    let (cluster, violation) = (playback.run.cluster(), playback.event_log.violation());
    let members = cluster.members();
    // A node that is down has its term on disk.
    let term = |server: &Server| {
        server.node().map_or(server.disk().durable().current_term, Node::current_term).0
    };
    let terms = || cluster.servers().map(term);
    let is_up = |id: &&NodeId| {
        cluster.server(**id).is_some_and(|server| server.status() == Status::Running)
    };
    let leader = cluster.leader();
    let led = leader.and_then(|id| cluster.server(id)?.leads());
    let is_rival = |server: &&Server| {
        server.status() == Status::Running
            && server.leads().is_some()
            && server.leads() == led
            && Some(server.id()) != leader
    };
    let rivals = cluster.servers().filter(is_rival).map(Server::id);
    Summary {
        leader,
        rivals: rivals.collect(),
        term: led.map_or_else(|| terms().max().unwrap_or_default(), |term| term.0),
        quorum: majority(members.voters()),
        members: members.voters().len(),
        running: members.voters().iter().filter(is_up).count(),
        modified: modified(cluster, playback.builds_on_paper),
        violation: violation.map(|broken| with_disk_hint(cluster, broken)),
        ..Summary::default()
    }
}

/// Which rules deviate from Raft and which disks lie, or that some did earlier.
fn modified(cluster: &Cluster, builds_on_paper: bool) -> RaftDeviation {
    let rules = cluster.settings().rules;
    let rules = Rule::TABLE
        .iter()
        .filter(|about| !builds_on_paper || !Rules::BEYOND_PAPER.contains(&about.rule))
        .filter(|about| rules.on(about.rule) != rules.baseline().on(about.rule))
        .map(|about| format!("{} {}", about.name, if rules.on(about.rule) { "on" } else { "off" }));
    let lies = |server: &&Server| server.disk().state() == DiskState::Lying;
    let liars = cluster.servers().filter(lies);
    let liars = liars.map(|server| format!("disk of {} lies", server.id()));
    let switched: Vec<String> = rules.chain(liars).collect();
    match (switched.is_empty(), !cluster.settings().lapses.is_standard()) {
        (false, _) => RaftDeviation::Rules(switched.join(", ")),
        (true, true) => RaftDeviation::Before,
        (true, false) => RaftDeviation::No,
    }
}

pub(crate) fn nodes(cluster: &Cluster, heads: &mut StoreHeadCache) -> Vec<NodeView> {
    let view = |server| node_view(cluster, server, heads);
    let mut nodes: Vec<NodeView> = cluster.servers().map(view).collect();
    for node in &mut nodes {
        node.is_learner = cluster.members().is_learner(node.id);
        node.blocked = cluster.blocked(node.id);
    }
    let leads = |node: &&mut NodeView| node.role == Some(RoleView::Leader);
    let latest = nodes.iter_mut().filter(leads).map(|node| node.term).max();
    for old in nodes.iter_mut().filter(leads).filter(|node| Some(node.term) < latest) {
        if !can_commit(cluster, old.id) {
            old.role = Some(RoleView::OldLeader);
        }
    }
    nodes
}

/// Whether a leader reaches enough nodes that accept its term. Once another leads a later term,
/// only a broken rule allows that.
fn can_commit(cluster: &Cluster, id: NodeId) -> bool {
    let node = |id| cluster.server(id).and_then(Server::node);
    let Some(leader) = node(id) else { return false };
    let accepts = |voter| {
        reaches(cluster, id, voter)
            && node(voter).is_some_and(|voter| voter.current_term() <= leader.current_term())
    };
    leader.agreement_of(accepts).half_that_lacks_most().lacks() == 0
}

fn node_view(cluster: &Cluster, server: &Server, heads: &mut StoreHeadCache) -> NodeView {
    match (server.node(), server.store()) {
        (Some(node), Some(store)) => {
            NodeView { store: heads.of(store), ..running_view(server, node, store) }
        }
        _ if server.program().is_some() => program::node_view(cluster, server, blank_view(server)),
        _ => down_view(server),
    }
}

/// The log of a node that runs Kvorum's own Raft: in memory, or on disk if the node is down.
pub(crate) fn log_of(server: &Server) -> &Log {
    server.node().map_or(&server.disk().durable().log, Node::log)
}

/// A running or paused node: its state in memory.
fn running_view(server: &Server, node: &Node, store: &Store) -> NodeView {
    let (on_disk, committed) = (count(node.durable_index()), count(node.commit_index()));
    let durable = server.disk().durable();
    // On an ordinary disk, a committed entry is in memory for too short a time to matter.
    let is_slow = server.disk().fsync() > Disk::FSYNC;
    let safety = |index| match index {
        _ if index > on_disk && is_slow => Safety::InMemory,
        _ if index <= committed => Safety::Committed,
        _ if index <= on_disk => Safety::OnDisk,
        _ => Safety::InMemory,
    };
    let (votes, followers) = match node.role() {
        Role::Follower { .. } => (None, Vec::new()),
        Role::Candidate(_) => (node.tally(), Vec::new()),
        Role::Leader(leader) => (None, leader.followers().iter().map(follower_view).collect()),
    };
    NodeView {
        role: Some(role(node)),
        term: node.current_term().0,
        voted_for: node.voted_for(),
        votes,
        settled: durable.current_term == node.current_term()
            && durable.voted_for == node.voted_for(),
        leader: node.leader(),
        log: tail(node.log(), safety),
        log_len: count(node.log().last_index()),
        snapshot: last_included(node.snapshot()),
        incoming: node.incoming_snapshot().map(|(last, bytes)| (last.index.get(), bytes)),
        config: Some(node.config().clone()),
        lease_end: server.lease_end(),
        transfer: node.transfer().map(|transfer| transfer.to),
        sessions: store.sessions(),
        commit_index: committed,
        last_applied: count(node.last_applied()),
        followers,
        digest: Some(short(store.digest())),
        store_len: store.entries().len(),
        ..blank_view(server)
    }
}

/// A node that is down: the state on its disk.
fn down_view(server: &Server) -> NodeView {
    let durable = server.disk().durable();
    let committed = count(server.known_committed());
    let safety = |index| if index <= committed { Safety::Committed } else { Safety::OnDisk };
    NodeView {
        term: durable.current_term.0,
        voted_for: durable.voted_for,
        log: tail(&durable.log, safety),
        log_len: count(durable.log.last_index()),
        snapshot: last_included(durable.snapshot.as_ref()),
        ..blank_view(server)
    }
}

fn blank_view(server: &Server) -> NodeView {
    NodeView {
        clock: clock_words(server.clock()),
        clock_rate: server.clock().rate().millionths(),
        cpu: server.cpu(),
        waiting: server.waiting(),
        fsync: server.disk().fsync(),
        disk: server.disk().state(),
        ..NodeView::blank(server.id(), server.status())
    }
}

fn role(node: &Node) -> RoleView {
    match node.role() {
        Role::Leader(_) => RoleView::Leader,
        Role::Candidate(candidate) if candidate.is_pre_vote() => RoleView::PreCandidate,
        Role::Candidate(_) => RoleView::Candidate,
        Role::Follower { .. } if node.config().is_voter(node.id()) => RoleView::Follower,
        Role::Follower { .. } if node.config().is_learner(node.id()) => RoleView::Learner,
        Role::Follower { .. } => RoleView::Joining,
    }
}

fn follower_view((id, progress): (&NodeId, &kvorum_raft::Progress)) -> FollowerView {
    FollowerView {
        id: *id,
        match_index: count(progress.match_index),
        next_index: progress.next_index.get(),
        pace: match progress.state() {
            ProgressState::Probe { .. } => ProgressStateView::Probing,
            ProgressState::Pipeline => ProgressStateView::Streaming,
            ProgressState::Snapshot { offset, .. } => {
                ProgressStateView::Snapshot { bytes: *offset }
            }
        },
    }
}

fn last_included(snapshot: Option<&Snapshot>) -> u64 {
    snapshot.map_or(0, |snapshot| snapshot.about.last.index.get())
}

fn clock_words(clock: &Clock) -> String {
    let (rate, offset) = (clock.rate(), clock.offset());
    let mut words = Vec::new();
    if rate != Rate::TRUE {
        words.push(format!("runs at {rate} times the normal speed"));
    }
    if offset != Offset::Ahead(Duration::ZERO) {
        words.push(format!("is off by {offset}"));
    }
    words.join(", ")
}

fn tail(log: &Log, safety: impl Fn(u64) -> Safety) -> Vec<EntryView> {
    let skip = log.len().saturating_sub(LOG_TAIL);
    let first = log.first_index().get();
    let view = |(at, entry): (usize, &Entry)| {
        let (index, what) = (first + at as u64, EntryText::Payload(entry.payload.clone()));
        EntryView { index, term: entry.term.0, safety: safety(index), what }
    };
    log.entries().iter().enumerate().skip(skip).map(view).collect()
}

/// A cache of store previews by digest, for one view: most nodes have the same entries.
#[derive(Default)]
pub(crate) struct StoreHeadCache(Vec<(Digest, StoreHead)>);

impl StoreHeadCache {
    fn of(&mut self, store: &Store) -> StoreHead {
        let digest = store.digest();
        if let Some((_, head)) = self.0.iter().find(|(known, _)| *known == digest) {
            return StoreHead::clone(head);
        }
        let pair = |(key, value): (&Key, &Value)| {
            let value = value.as_str().chars().take(MAX_EXCERPT_CHARS + 1).collect();
            (cut(key.to_string()), cut(value))
        };
        let head: StoreHead = store.entries().take(STORE_HEAD).map(pair).collect();
        self.0.push((digest, StoreHead::clone(&head)));
        head
    }
}

/// The committed data: the store of the node that has applied the most entries, even if it has
/// stopped since. The leader wins a tie.
fn committed(cluster: &Cluster, heads: &mut StoreHeadCache) -> Option<CommittedData> {
    let running = || {
        let running = cluster.servers().filter(|server| server.status() == Status::Running);
        running.filter_map(|server| Some((server.node()?, server.store()?)))
    };
    let leader = cluster.leader();
    let progress = |node: &Node| (node.last_applied(), Some(node.id()) == leader);
    let (first, store) = running().max_by_key(|(node, _)| progress(node))?;
    let (max, store) = match cluster.ended_store(first.last_applied()) {
        Some((applied, store)) => (Some(applied), store),
        None => (first.last_applied(), store),
    };
    let lags = |node: &Node| node.last_applied() < max;
    let names = |is_meant: &dyn Fn(&Node, &Store) -> bool| {
        let meant = running().filter(|(node, store)| is_meant(node, store));
        meant.map(|(node, _)| node.id()).collect()
    };
    let digest = store.digest();
    Some(CommittedData {
        lagging: names(&|node, _| lags(node)),
        differing: names(&|node, other| !lags(node) && other.digest() != digest),
        entries: heads.of(store),
        len: store.entries().len(),
    })
}

/// Links whose settings differ from the network's.
fn links(cluster: &Cluster) -> Vec<LinkView> {
    let view = |((from, to), link): ((NodeId, NodeId), &Link)| LinkView {
        from,
        to,
        latency: (link.latency_min, link.latency_max),
        loss: link.loss.as_ppm(),
        duplicate: link.duplicate.as_ppm(),
    };
    cluster.network().own_links().map(view).collect()
}

fn sides(cluster: &Cluster) -> Vec<Vec<NodeId>> {
    let network = cluster.network();
    if network.cuts().next().is_none() {
        return Vec::new();
    }
    cut_sides(cluster.servers().map(Server::id), |from, to| network.is_cut(from, to))
}

/// Groups of nodes that can reach each other in both directions; empty if all can.
pub fn cut_sides(
    servers: impl Iterator<Item = NodeId>,
    is_cut: impl Fn(NodeId, NodeId) -> bool,
) -> Vec<Vec<NodeId>> {
    let mut left: SortedSet<NodeId> = servers.collect();
    let mut sides = Vec::new();
    while let Some(first) = left.pop_first() {
        let mut side = vec![first];
        let mut at = 0;
        while let Some(from) = side.get(at).copied() {
            let open = |to: &NodeId| !is_cut(from, *to) && !is_cut(*to, from);
            let reached: Vec<_> = left.iter().copied().filter(open).collect();
            for node in reached {
                left.remove(&node);
                side.push(node);
            }
            at += 1;
        }
        tiny_sort::unstable::sort(&mut side);
        sides.push(side);
    }
    if sides.len() < 2 { Vec::new() } else { sides }
}

/// The latest manual requests, the newest first.
fn latest_requests(playback: &Playback) -> Vec<&RequestTrace> {
    let cluster = playback.run.cluster();
    let own = |request_trace: &&RequestTrace| request_trace.client.is_by_hand();
    let mut request_traces: Vec<&RequestTrace> =
        cluster.request_traces().filter(own).chain(&playback.ended).collect();
    tiny_sort::stable::sort_by_key(&mut request_traces, |request_trace| {
        std::cmp::Reverse((request_trace::began(request_trace), request_trace.id))
    });
    let mut is_shown = request_filter();
    request_traces.retain(|request| is_shown(request));
    request_traces
}

pub(crate) fn requests(playback: &Playback) -> Vec<RequestFacts> {
    let violation = playback.run.violation_of(Property::Linearizability);
    let culprit = match violation.map(|(_, violation)| violation.evidence) {
        Some(Evidence::NoOrder { request }) => Some(request),
        _ => None,
    };

    let facts = |trace: &RequestTrace| RequestFacts {
        breaks_linearizability: culprit == Some(trace.id),
        ..request_trace::request_facts(trace, &playback.operation_history.stale_reads)
    };
    latest_requests(playback).into_iter().map(facts).collect()
}

fn request_traces(playback: &Playback) -> Vec<crate::view::RequestTraceView> {
    let cluster = playback.run.cluster();
    let copies = |leader, index| copies(cluster, leader, index);
    let copies: Option<request_trace::ReplicaCounter> =
        if cluster.has_programs() { None } else { Some(&copies) };
    let view = |trace| {
        let mut view = request_trace::request_trace(trace, cluster.now(), copies);
        request_trace::mark_if_stale(&mut view, &playback.operation_history.stale_reads);
        view
    };
    latest_requests(playback).into_iter().map(view).collect()
}

/// The number of voters that have a leader's entry on disk, and the number that it needs. `None`
/// once the entry is committed: a change of members then still waits for its later entries.
fn copies(cluster: &Cluster, leader: NodeId, index: u64) -> Option<(usize, usize)> {
    let node = cluster.server(leader)?.node()?;
    let Role::Leader(state) = node.role() else { return None };
    let reaches = |last: Option<Index>| count(last) >= index;
    if reaches(node.commit_index()) {
        return None;
    }
    let agreement = node.agreement_of(|voter| {
        if voter == leader {
            reaches(node.durable_index())
        } else {
            state.followers().get(&voter).is_some_and(|follower| reaches(follower.match_index))
        }
    });
    let half = agreement.half_that_lacks_most();
    Some((half.agree, half.needed))
}

fn network(cluster: &Cluster) -> NetworkView {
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
