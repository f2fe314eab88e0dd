//! The scenario of each exercise. It targets the exercise's gaps, and avoids faults that only a later exercise can
//! survive. A trial has about a hundred events, so that a class is graded in seconds.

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
    /// Whether a failed trial is shrunk. In exercise 2, shrinking would keep a cut link but drop the crash that it
    /// models.
    pub(super) shrinks: bool,
}

impl ExerciseScenario {
    pub(super) const fn new(sizes: &'static [u32], play: fn(&mut TrialRunner) -> Flow) -> Self {
        Self { sizes, play, shrinks: true }
    }
}

/// A wrong answer while no node has crashed.
const WRONG_ANSWER: &str =
    "an answer is not the value that the earlier requests have left in the key";

pub(super) fn store(storm: &mut TrialRunner) -> Flow {
    storm.wrong_answer = Some(WRONG_ANSWER);
    for _ in 0..6 {
        let operation = storm.any("x");
        storm.ask(N1, operation)?;
    }
    let other = storm.set("y");
    storm.ask(N1, other)?;
    storm.ask(N1, get("x"))?;
    storm.wrong_answer = Some("a write that was answered is lost in a crash");
    if storm.one_in(2) {
        // An answer that doesn't wait for this disk arrives before the data is safe.
        storm.act(Action::Disk { node: N1, fsync: Duration::from_millis(60) });
    }
    for key in ["x", "y"] {
        let operation = storm.any("x");
        storm.ask(N1, operation)?;
        storm.reboot(N1);
        storm.ask(N1, get(key))?;
    }
    Ok(())
}

pub(super) fn backup(storm: &mut TrialRunner) -> Flow {
    storm.wrong_answer = Some(WRONG_ANSWER);
    for _ in 0..storm.draw(1..=4) {
        let operation = storm.any("x");
        storm.ask(N1, operation)?;
    }
    storm.wrong_answer = Some("the primary has answered a write that the backup does not have");
    let (dead, left) = if storm.one_in(4) { (N2, N1) } else { (N1, N2) };
    let is_sudden = storm.one_in(2);
    if is_sudden {
        // The last messages of the node that dies never leave its machine.
        storm.act(Action::Cut { from: dead, to: left });
        let write = storm.set("x");
        storm.send_request(Some(N1), write);
        storm.wait(45..=60)?;
    }
    storm.act(Action::Kill(dead));
    storm.wait(230..=260)?;
    if is_sudden {
        storm.act(Action::Heal);
    }
    storm.ask_or("the node that is left does not answer within two seconds", left, get("x"))
}

/// A partition that defeats every program in which a node continues alone when its partner falls silent.
pub(super) fn partition(storm: &mut TrialRunner) -> Flow {
    storm.wrong_answer = Some("a write that was answered during the partition is lost");
    let first = storm.set("x");
    storm.ask(N1, first)?;
    storm.isolate(&[N1]);
    storm.wait(300..=300)?;
    let second = storm.set("x");
    storm.ask(N1, second)?;
    storm.wait(100..=100)?;
    storm.act(Action::Kill(N1));
    storm.wait(100..=100)?;
    storm.ask(N2, get("x"))
}

pub(super) fn election(storm: &mut TrialRunner) -> Flow {
    let (nodes, twice) = (storm.nodes(), if storm.one_in(2) { 60 } else { 0 });
    storm.network(2..=12, twice);
    match storm.draw(0..=2) {
        0 => nodes[..2].iter().for_each(|node| storm.act(Action::Timeout(*node))),
        1 => {
            storm.isolate(&nodes[..nodes.len() / 2]);
            for _ in 0..2 {
                storm.act(Action::Timeout(nodes[0]));
                if storm.until(40, |cluster| cluster.leader().is_some())? {
                    return Err(Halt::Unmet("a node leads although it can't reach a majority"));
                }
            }
            storm.act(Action::Heal);
        }
        _ => {}
    }
    let first = storm.leader(&[])?;
    storm.wait(15..=40)?;
    if storm.one_in(2) {
        storm.act(Action::Kill(first));
    } else {
        storm.isolate(&[first]);
    }
    storm.leader(&[first])?;
    storm.wait(15..=30)
}

pub(super) fn vote(storm: &mut TrialRunner) -> Flow {
    let nodes = storm.nodes();
    let (early, late, voter) = (nodes[0], nodes[1], nodes[2]);
    storm.network(2..=6, 0);
    if storm.one_in(8) {
        return outdated(storm, early, late, voter);
    }
    if storm.one_in(2) {
        storm.act(Action::Disk { node: voter, fsync: Duration::from_millis(8) });
    }
    // The request of the late candidate arrives after the vote, or in a later term.
    storm.link(late, voter, 25..=35);
    storm.act(Action::Timeout(late));
    if storm.one_in(3) {
        storm.isolate(&[early]);
        storm.wait(10..=10)?;
        storm.link(late, voter, 2..=6);
        storm.act(Action::Timeout(late));
    } else {
        storm.act(Action::Timeout(early));
    }
    let has_voted = |cluster: &Cluster| {
        let is_it =
            |event: &ServerEvent| matches!(event, ServerEvent::Voted { by, .. } if *by == voter);
        cluster.server_events().iter().any(is_it)
    };
    if storm.until(30, has_voted)? && !storm.one_in(3) {
        storm.reboot(voter);
    }
    storm.wait(50..=60)?;
    storm.act(Action::Heal);
    let first = storm.leader(&[])?;
    storm.reboot(first);
    storm.leader(&[]).map(drop)
}

/// The voter learns of a term from its leader, so it has not voted in it when a request of the term before arrives.
fn outdated(storm: &mut TrialRunner, early: NodeId, late: NodeId, voter: NodeId) -> Flow {
    storm.link(late, voter, 110..=120);
    storm.act(Action::Cut { from: early, to: voter });
    storm.act(Action::Timeout(late));
    storm.wait(20..=20)?;
    storm.link(late, voter, 200..=200);
    storm.favor(early)?;
    storm.act(Action::Heal);
    storm.wait(120..=120)?;
    storm.network(2..=6, 0);
    storm.leader(&[]).map(drop)
}

pub(super) fn log(storm: &mut TrialRunner) -> Flow {
    let nodes = storm.nodes();
    storm.network(2..=6, 0);
    storm.favor(nodes[0])?;
    let leader = storm.leader(&[])?;
    // Faults are too short for an election: the logs can't disagree yet.
    let twice = if storm.one_in(2) { 20 } else { 0 };
    storm.network(1..=14, twice);
    writes(storm, leader, 2)?;
    if storm.one_in(2) {
        storm.reboot(nodes[1]);
    } else {
        storm.isolate(&[nodes[1]]);
        storm.wait(10..=25)?;
        storm.act(Action::Heal);
    }
    storm.network(2..=6, 0);
    storm.wait(15..=15)?;
    let last = storm.set_another();
    storm.ask(leader, last)?;
    storm.reboot(leader);
    storm.reboot(nodes[1]);
    storm.favor(nodes[1])?;
    let leader = storm.leader(&[])?;
    storm.ask(leader, get("k1"))
}

pub(super) fn repair(storm: &mut TrialRunner) -> Flow {
    let nodes = storm.nodes();
    storm.network(2..=6, 0);
    storm.favor(nodes[0])?;
    // The first leader gets entries that nobody else has, the second one other entries at the same places.
    storm.isolate(&nodes[..1]);
    let lost = storm.draw(0..=2);
    writes(storm, nodes[0], lost)?;
    storm.favor(nodes[1])?;
    storm.network(1..=14, 0);
    let kept = storm.draw(1..=2);
    writes(storm, nodes[1], kept)?;
    storm.wait(20..=30)?;
    storm.network(2..=6, 0);
    if !storm.one_in(3) {
        // A third leader has to search for the place where the logs agree.
        storm.favor(nodes[2])?;
    }
    storm.act(Action::Heal);
    let leader = storm.leader(&[])?;
    let unmet = "a client gets no answer within two seconds: a log was not repaired";
    storm.ask_or(unmet, leader, get(&format!("k{}", lost + 1)))
}

pub(super) fn commit(storm: &mut TrialRunner) -> Flow {
    let nodes = storm.nodes();
    storm.network(2..=6, 0);
    storm.favor(nodes[0])?;
    let away = if let [first, second, _] = nodes[..] {
        figure_8(storm, first, second)?;
        &nodes[..1]
    } else {
        // Half of the nodes, or fewer, get an entry.
        storm.isolate(&nodes[..nodes.len() / 2]);
        writes(storm, nodes[0], 1)?;
        storm.wait(25..=25)?;
        let away = &nodes[..(nodes.len() - 1) / 2];
        storm.isolate(away);
        away.iter().for_each(|node| storm.act(Action::Kill(*node)));
        storm.favor(nodes[1 + (nodes.len() % 2)])?;
        away
    };
    let leader = storm.leader(away)?;
    let unmet = "a client gets no answer within two seconds, although a majority is connected";
    storm.ask_or(unmet, leader, get("k1"))
}

/// An entry of the first leader reaches a majority in a later term, and the second leader still replaces it.
fn figure_8(storm: &mut TrialRunner, first: NodeId, second: NodeId) -> Flow {
    storm.isolate(&[first]);
    writes(storm, first, 1)?;
    storm.favor(second)?;
    storm.isolate(&[second]);
    writes(storm, second, 1)?;
    storm.favor(first)?;
    storm.wait(30..=45)?;
    storm.isolate(&[first]);
    storm.favor(second)
}

pub(super) fn once(storm: &mut TrialRunner) -> Flow {
    storm.wrong_answer =
        Some("a request was executed twice, or got another answer the second time");
    let nodes = storm.nodes();
    storm.network(2..=6, 0);
    storm.favor(N1)?;
    if storm.one_in(2) {
        let first = storm.set("x");
        storm.ask(N1, first)?;
    }
    let write = if storm.one_in(2) { storm.cas("x") } else { storm.set("x") };
    // The others get the entry, but their leader dies before it can answer.
    let shortest = |cluster: &Cluster| {
        let shown = cluster.servers().filter(|it| it.id() != N1).filter_map(Server::shown);
        shown.map(|shown| shown.log_items().len()).min()
    };
    let before = shortest(storm.cluster());
    let client = storm.send_request(None, write);
    storm.until(30, |cluster| shortest(cluster) > before)?;
    storm.act(Action::Kill(N1));
    let heirs: Vec<NodeId> = nodes.into_iter().filter(|node| *node != N1).collect();
    storm.favor(heirs[0])?;
    if !storm.one_in(3) {
        let (leader, later) = (storm.leader(&[])?, storm.set("x"));
        storm.ask(leader, get("x"))?;
        storm.ask(leader, later)?;
        if storm.one_in(2) {
            // The next leader has executed the request as a follower.
            storm.wait(60..=60)?;
            storm.favor(heirs[1])?;
        }
    }
    storm.answer(client, "a client that asks again gets no answer within two seconds")?;
    let leader = storm.leader(&[])?;
    storm.ask(leader, get("x"))
}

/// Some clients write at about the same time, each to a key of its own.
fn writes(storm: &mut TrialRunner, via: NodeId, count: u64) -> Flow {
    for _ in 0..count {
        let write = storm.set_another();
        storm.send_request(Some(via), write);
        storm.wait(2..=8)?;
    }
    Ok(())
}
