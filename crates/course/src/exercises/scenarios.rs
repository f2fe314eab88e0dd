//! The scenario of each exercise. It targets the exercise's gaps, and avoids faults that only a
//! later exercise can survive. A trial has about a hundred events, so that a class is graded in
//! seconds.

use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, Cluster, Server, ServerEvent};

use crate::exercises::runner::{Flow, Halt, TrialRunner, get};

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);

/// The recipe for an exercise's trials.
#[derive(Debug)]
pub(super) struct ExerciseScenario {
    /// The cluster sizes, used in rotation.
    pub(super) sizes: &'static [u32],
    pub(super) play: fn(&mut TrialRunner) -> Flow,
    /// Whether a failed trial is shrunk. In exercise 2, shrinking would keep a cut link but drop
    /// the crash that it models.
    pub(super) shrinks: bool,
}

impl ExerciseScenario {
    pub(super) const fn new(sizes: &'static [u32], play: fn(&mut TrialRunner) -> Flow) -> Self {
        Self { sizes, play, shrinks: true }
    }
}

/// A wrong answer while no node has crashed.
const WRONG_ANSWER: &str =
    "a response doesn't match the value that the key should have after the earlier requests";

pub(super) fn store(trial: &mut TrialRunner) -> Flow {
    trial.wrong_answer = Some(WRONG_ANSWER);
    for _ in 0..6 {
        let operation = trial.any("x");
        trial.ask(N1, operation)?;
    }
    let other = trial.set("y");
    trial.ask(N1, other)?;
    trial.ask(N1, get("x"))?;
    trial.wrong_answer = Some("an acknowledged write is lost in a crash");
    if trial.one_in(2) {
        // An answer that doesn't wait for this disk arrives before the data is safe.
        trial.act(Action::Disk { node: N1, fsync: Duration::from_millis(60) });
    }
    for key in ["x", "y"] {
        let operation = trial.any("x");
        trial.ask(N1, operation)?;
        trial.reboot(N1);
        trial.ask(N1, get(key))?;
    }
    Ok(())
}

pub(super) fn backup(trial: &mut TrialRunner) -> Flow {
    trial.wrong_answer = Some(WRONG_ANSWER);
    for _ in 0..trial.draw(1..=4) {
        let operation = trial.any("x");
        trial.ask(N1, operation)?;
    }
    trial.wrong_answer = Some("the primary has acknowledged a write that the backup doesn't have");
    let (dead, left) = if trial.one_in(4) { (N2, N1) } else { (N1, N2) };
    let is_sudden = trial.one_in(2);
    if is_sudden {
        // The last messages of the node that dies never leave its machine.
        trial.act(Action::Cut { from: dead, to: left });
        let write = trial.set("x");
        trial.send_request(Some(N1), write);
        trial.wait(45..=60)?;
    }
    trial.act(Action::Kill(dead));
    trial.wait(230..=260)?;
    if is_sudden {
        trial.act(Action::Heal);
    }
    trial.ask_or("the surviving node doesn't respond within two seconds", left, get("x"))
}

/// A partition that defeats every program in which a node continues alone when its partner falls
/// silent.
pub(super) fn partition(trial: &mut TrialRunner) -> Flow {
    trial.wrong_answer = Some("a write that was acknowledged during the partition is lost");
    let first = trial.set("x");
    trial.ask(N1, first)?;
    trial.isolate(&[N1]);
    trial.wait(300..=300)?;
    let second = trial.set("x");
    trial.ask(N1, second)?;
    trial.wait(100..=100)?;
    trial.act(Action::Kill(N1));
    trial.wait(100..=100)?;
    trial.ask(N2, get("x"))
}

pub(super) fn election(trial: &mut TrialRunner) -> Flow {
    let (nodes, twice) = (trial.nodes(), if trial.one_in(2) { 60 } else { 0 });
    trial.network(2..=12, twice);
    match trial.draw(0..=2) {
        0 => {
            for node in &nodes[..2] {
                trial.act(Action::Timeout(*node));
            }
        }
        1 => {
            trial.isolate(&nodes[..nodes.len() / 2]);
            for _ in 0..2 {
                trial.act(Action::Timeout(nodes[0]));
                if trial.until(40, |cluster| cluster.leader().is_some())? {
                    return Err(Halt::Unmet(
                        "a node becomes the leader even though it can't reach a majority",
                    ));
                }
            }
            trial.act(Action::Heal);
        }
        _ => {}
    }
    let first = trial.leader(&[])?;
    trial.wait(15..=40)?;
    if trial.one_in(2) {
        trial.act(Action::Kill(first));
    } else {
        trial.isolate(&[first]);
    }
    trial.leader(&[first])?;
    trial.wait(15..=30)
}

pub(super) fn vote(trial: &mut TrialRunner) -> Flow {
    let nodes = trial.nodes();
    let (early, late, voter) = (nodes[0], nodes[1], nodes[2]);
    trial.network(2..=6, 0);
    if trial.one_in(8) {
        return outdated(trial, early, late, voter);
    }
    if trial.one_in(2) {
        trial.act(Action::Disk { node: voter, fsync: Duration::from_millis(8) });
    }
    // The request of the late candidate arrives after the vote, or in a later term.
    trial.link(late, voter, 25..=35);
    trial.act(Action::Timeout(late));
    if trial.one_in(3) {
        trial.isolate(&[early]);
        trial.wait(10..=10)?;
        trial.link(late, voter, 2..=6);
        trial.act(Action::Timeout(late));
    } else {
        trial.act(Action::Timeout(early));
    }
    let has_voted = |cluster: &Cluster| {
        let is_it =
            |event: &ServerEvent| matches!(event, ServerEvent::Voted { by, .. } if *by == voter);
        cluster.server_events().iter().any(is_it)
    };
    if trial.until(30, has_voted)? && !trial.one_in(3) {
        trial.reboot(voter);
    }
    trial.wait(50..=60)?;
    trial.act(Action::Heal);
    let first = trial.leader(&[])?;
    trial.reboot(first);
    trial.leader(&[]).map(drop)
}

/// The voter learns of a term from its leader, so it has not voted in it when a request of the term
/// before arrives.
fn outdated(trial: &mut TrialRunner, early: NodeId, late: NodeId, voter: NodeId) -> Flow {
    trial.link(late, voter, 110..=120);
    trial.act(Action::Cut { from: early, to: voter });
    trial.act(Action::Timeout(late));
    trial.wait(20..=20)?;
    trial.link(late, voter, 200..=200);
    trial.favor(early)?;
    trial.act(Action::Heal);
    trial.wait(120..=120)?;
    trial.network(2..=6, 0);
    trial.leader(&[]).map(drop)
}

pub(super) fn log(trial: &mut TrialRunner) -> Flow {
    let nodes = trial.nodes();
    trial.network(2..=6, 0);
    trial.favor(nodes[0])?;
    let leader = trial.leader(&[])?;
    // Faults are too short for an election: the logs can't disagree yet.
    let twice = if trial.one_in(2) { 20 } else { 0 };
    trial.network(1..=14, twice);
    writes(trial, leader, 2)?;
    if trial.one_in(2) {
        trial.reboot(nodes[1]);
    } else {
        trial.isolate(&[nodes[1]]);
        trial.wait(10..=25)?;
        trial.act(Action::Heal);
    }
    trial.network(2..=6, 0);
    trial.wait(15..=15)?;
    let last = trial.set_another();
    trial.ask(leader, last)?;
    trial.reboot(leader);
    trial.reboot(nodes[1]);
    trial.favor(nodes[1])?;
    let leader = trial.leader(&[])?;
    trial.ask(leader, get("k1"))
}

pub(super) fn repair(trial: &mut TrialRunner) -> Flow {
    let nodes = trial.nodes();
    trial.network(2..=6, 0);
    trial.favor(nodes[0])?;
    // The first leader gets entries that nobody else has, the second one other entries at the same
    // places.
    trial.isolate(&nodes[..1]);
    let lost = trial.draw(0..=2);
    writes(trial, nodes[0], lost)?;
    if lost == 2 {
        // The first leader's log stays longer than the one that replaces it.
        for _ in 0..2 {
            trial.send_request(Some(nodes[0]), get("x"));
        }
    }
    trial.favor(nodes[1])?;
    trial.network(1..=14, 0);
    let kept = trial.draw(1..=2);
    writes(trial, nodes[1], kept)?;
    trial.wait(20..=30)?;
    trial.network(2..=6, 0);
    if !trial.one_in(3) {
        // A third leader has to search for the place where the logs agree.
        trial.favor(nodes[2])?;
    }
    trial.act(Action::Heal);
    if lost == 0 && trial.one_in(2) {
        // An empty log is repaired with entries of an earlier term, before a new entry can cover a
        // mistake.
        trial.wait(70..=70)?;
    }
    let leader = trial.leader(&[])?;
    let unmet = "a client gets no response within two seconds because a log wasn't repaired";
    trial.ask_or(unmet, leader, get(&format!("k{}", lost + 1)))
}

pub(super) fn commit(trial: &mut TrialRunner) -> Flow {
    let nodes = trial.nodes();
    trial.network(2..=6, 0);
    trial.favor(nodes[0])?;
    let away = if let [first, second, _] = nodes[..] {
        figure_8(trial, first, second)?;
        &nodes[..1]
    } else {
        // Half of the nodes, or fewer, get an entry.
        trial.isolate(&nodes[..nodes.len() / 2]);
        writes(trial, nodes[0], 1)?;
        trial.wait(25..=25)?;
        let away = &nodes[..(nodes.len() - 1) / 2];
        trial.isolate(away);
        for node in away {
            trial.act(Action::Kill(*node));
        }
        trial.favor(nodes[1 + (nodes.len() % 2)])?;
        away
    };
    let leader = trial.leader(away)?;
    trial.ask_leader(leader, get("k1"))?;
    if nodes.len() == 3 && trial.one_in(2) { outdated_candidate(trial) } else { Ok(()) }
}

/// One of three nodes misses a committed entry, and asks the only other node that has it for its
/// vote. Its log is shorter, or it is longer and ends with an earlier term. Then the voter has to
/// win.
fn outdated_candidate(trial: &mut TrialRunner) -> Flow {
    trial.act(Action::Heal);
    trial.wait(70..=70)?;
    let (mut leader, mut others) = (trial.leader(&[])?, trial.nodes());
    others.retain(|node| *node != leader);
    let is_longer = trial.one_in(2);
    let candidate = if is_longer { leader } else { others[0] };
    trial.isolate(&[candidate]);
    if is_longer {
        writes(trial, candidate, 2)?;
        trial.favor(others[0])?;
        leader = trial.leader(&[candidate])?;
    }
    let write = trial.set_another();
    trial.ask_leader(leader, write)?;
    trial.isolate(&[leader]);
    // A deposed leader needs a heartbeat to learn of the new term.
    trial.wait(60..=60)?;
    trial.favor(candidate)?;
    let winner = trial.leader(&[leader])?;
    trial.ask_leader(winner, get("k1"))
}

/// An entry of the first leader reaches a majority in a later term, and the second leader still
/// replaces it.
fn figure_8(trial: &mut TrialRunner, first: NodeId, second: NodeId) -> Flow {
    trial.isolate(&[first]);
    writes(trial, first, 1)?;
    trial.favor(second)?;
    trial.isolate(&[second]);
    writes(trial, second, 1)?;
    trial.favor(first)?;
    trial.wait(30..=45)?;
    trial.isolate(&[first]);
    trial.favor(second)
}

pub(super) fn once(trial: &mut TrialRunner) -> Flow {
    trial.wrong_answer =
        Some("a request was executed twice, or its retry got a different response");
    let nodes = trial.nodes();
    trial.network(2..=6, 0);
    trial.favor(N1)?;
    if trial.one_in(2) {
        let first = trial.set("x");
        trial.ask(N1, first)?;
    }
    let write = if trial.one_in(2) { trial.cas("x") } else { trial.set("x") };
    // The others get the entry, but their leader dies before it can answer.
    let shortest = |cluster: &Cluster| {
        let shown = cluster.servers().filter(|server| server.id() != N1).filter_map(Server::shown);
        shown.map(|shown| shown.log_items().len()).min()
    };
    let before = shortest(trial.cluster());
    let client = trial.send_request(None, write);
    trial.until(30, |cluster| shortest(cluster) > before)?;
    trial.act(Action::Kill(N1));
    let heirs: Vec<NodeId> = nodes.into_iter().filter(|node| *node != N1).collect();
    trial.favor(heirs[0])?;
    if !trial.one_in(3) {
        let (leader, later) = (trial.leader(&[])?, trial.set("x"));
        trial.ask(leader, get("x"))?;
        trial.ask(leader, later)?;
        if trial.one_in(2) {
            // The next leader has executed the request as a follower.
            trial.wait(60..=60)?;
            trial.favor(heirs[1])?;
        }
    }
    trial.answer(client, "a client that retries gets no response within two seconds")?;
    let leader = trial.leader(&[])?;
    trial.ask(leader, get("x"))
}

/// Some clients write at about the same time, each to a key of its own.
fn writes(trial: &mut TrialRunner, via: NodeId, count: u64) -> Flow {
    for _ in 0..count {
        let write = trial.set_another();
        trial.send_request(Some(via), write);
        trial.wait(2..=8)?;
    }
    Ok(())
}
