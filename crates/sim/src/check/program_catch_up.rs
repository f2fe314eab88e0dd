//! Catch-up for programs: after a quiet period, each node that is connected to the leader has
//! applied all committed entries. A module's service shows that; other programs show only their
//! commit index.

use kvorum_determinism::time::{Duration, Time};
use kvorum_program::layout::StateField;
use kvorum_raft::{NodeId, Term, count};

use super::Run;
use super::catch_up::has_good_link;
use super::liveness::is_healthy;
use super::property::{Evidence, Property, Violation, broken};
use crate::cluster::{Cluster, Server};

/// The lab's limit for an agreement. A `Call` from before the quiet period may take 7 s of it.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(10);

/// The further time for each entry that a node lacks: a leader may back up by one in a heartbeat.
const TIME_PER_ENTRY: Duration = Duration::from_millis(500);

/// The lab's tests demand that a leader backs up faster, so a module gets time for no more entries.
const MAX_LAB_ENTRIES: u64 = 40;

#[derive(Clone, Debug, Default)]
pub(super) struct ProgramCatchUp {
    /// The leader's term at the last check.
    term: Option<Term>,
    nodes: Vec<NodeProgress>,
    /// The entries that nodes were seen to apply while they followed.
    pub(super) follower_commits: u64,
}

#[derive(Clone, Copy, Debug)]
struct NodeProgress {
    node: NodeId,
    applied: u64,
    /// Since when the node is behind without progress, and until when it may be.
    wait: Option<(Time, Time)>,
}

impl ProgramCatchUp {
    /// Begins the quiet period again.
    pub(super) fn disturb(&mut self) {
        for progress in &mut self.nodes {
            progress.wait = None;
        }
    }

    /// Reports [`Property::CatchUp`] if a node has been behind for too long without progress.
    #[inline(never)]
    pub(super) fn check(&mut self, cluster: &Cluster) -> Result<(), Violation> {
        let mut earlier = std::mem::take(&mut self.nodes);
        let Some((leader, committed)) = leader_and_committed(cluster) else { return Ok(()) };
        if self.term != leader.leads() {
            self.term = leader.leads();
            earlier.clear();
        }
        let (now, mut found) = (cluster.now(), Ok(()));
        for (server, applied) in connected_nodes(cluster, leader) {
            let (node, mut wait) = (server.id(), None);
            let known = earlier.iter().find(|known| known.node == node);
            if let Some(known) = known
                && node != leader.id()
            {
                self.follower_commits += applied.saturating_sub(known.applied);
            }
            if applied < committed && self.can_judge(server) {
                let unchanged = known.filter(|known| known.applied == applied);
                let first_wait = || (now, now + timeout(server, leader, committed - applied));
                let (since, deadline) =
                    unchanged.and_then(|known| known.wait).unwrap_or_else(first_wait);
                if now > deadline {
                    let evidence = Evidence::LeftBehind { node, leader: leader.id(), since };
                    found = found.and(broken(Property::CatchUp, evidence));
                }
                wait = Some((since, deadline));
            }
            self.nodes.push(NodeProgress { node, applied, wait });
        }
        found
    }

    /// A field that was only guessed to be the commit index may be one that only leaders use.
    fn can_judge(&self, server: &Server) -> bool {
        let Some(source) = server.program() else { return false };
        let name = || source.layout().memory.name_of(StateField::Commit);
        self.follower_commits > 0
            || source.module().is_some()
            || name().is_some_and(|name| name.ends_with(StateField::Commit.paper_name()))
    }
}

/// Whether a program that is connected to its leader has yet to apply a committed entry.
pub fn has_lagging_program(run: &Run) -> bool {
    let Some((leader, committed)) = leader_and_committed(&run.cluster) else { return false };
    connected_nodes(&run.cluster, leader)
        .any(|(server, applied)| applied < committed && run.program_catch_up.can_judge(server))
}

/// The number of entries that a program has applied; `None` if it does not show that.
pub fn applied_entries(server: &Server) -> Option<u64> {
    let (source, shown) = (server.program()?, server.shown()?);
    if source.module().is_some() {
        return Some(shown.reported.applied.as_list().unwrap_or_default().len() as u64);
    }
    source.layout().memory.commit(server.memory()?)?;
    shown.has_log().then(|| count(shown.commit_index))
}

/// A healthy leader, and the number of entries that it must know to be committed. A follower can
/// be ahead of a new leader, but not with an entry of that leader's own term.
fn leader_and_committed(cluster: &Cluster) -> Option<(&Server, u64)> {
    let leader = cluster.server(cluster.leader()?).filter(|leader| is_healthy(cluster, leader))?;
    let (log, mut committed) = (&leader.shown()?.log, applied_entries(leader)?);
    let mut connected = 0;
    for (server, applied) in connected_nodes(cluster, leader) {
        let last = log.get((applied as usize).wrapping_sub(1));
        if server.shown()?.current_term > leader.leads() {
            return None;
        } else if last.map(|entry| entry.term) == leader.leads() {
            committed = committed.max(applied);
        }
        connected += 1;
    }
    (connected * 2 > cluster.servers().len()).then_some((leader, committed))
}

/// The leader and the healthy programs that it reaches, each with its applied entries.
fn connected_nodes<'a>(
    cluster: &'a Cluster,
    leader: &'a Server,
) -> impl Iterator<Item = (&'a Server, u64)> {
    let healthy = cluster.servers().filter(|server| is_healthy(cluster, server));
    let connected = healthy.filter(|server| has_good_link(cluster, leader.id(), server.id()));
    connected.filter_map(|server| Some((server, applied_entries(server)?)))
}

/// How long a node may go without progress if it has yet to apply `lag` entries.
fn timeout(server: &Server, leader: &Server, lag: u64) -> Duration {
    let mut missing = missing_entries(server, leader).unwrap_or(lag);
    if leader.program().is_some_and(|source| source.module().is_some()) {
        missing = missing.min(MAX_LAB_ENTRIES);
    }
    PROGRESS_TIMEOUT + TIME_PER_ENTRY * missing
}

/// The number of the leader's entries that a node lacks; `None` if their logs can't be read.
fn missing_entries(server: &Server, leader: &Server) -> Option<u64> {
    let (own, wanted) = (server.shown()?, leader.shown().filter(|shown| shown.has_log())?);
    let common = own.log.iter().zip(&*wanted.log).take_while(|(one, other)| one.term == other.term);
    Some((wanted.log.len() - common.count()) as u64)
}
