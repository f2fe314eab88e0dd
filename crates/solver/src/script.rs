//! Turns a history into a script, with a step for each term.
//!
//! The script holds the election timers, so only `timeout` starts an election. A candidate can
//! reach every node, which also makes the previous leader step down. The new leader stays connected
//! to the nodes that should receive entries, and is cut off from each as soon as it has enough. All
//! links have the same latency, so that nodes with equal logs stay in step.

use std::fmt::Write;

use crate::model::{Log, Reign, Term, format_log};
use crate::{Naming, default_node_name};

pub struct Script {
    /// The line that comes before the steps.
    pub cluster_command: String,
    pub steps: Vec<Step>,
}

pub struct Step {
    pub kind: StepKind,
    pub before: State,
    pub commands: String,
}

pub enum StepKind {
    Start,
    FailedElections { candidate: usize, last_term: Term },
    Reign(Reign),
    End,
}

/// The state that the cluster is in at some line of a script. Between steps, the leader is cut off.
#[derive(Clone)]
pub struct State {
    pub logs: Vec<Log>,
    pub term: Term,
    pub leader: Option<usize>,
}

impl State {
    /// The followers whose logs still have to change before the end of `reign`'s term.
    pub fn receivers(&self, reign: &Reign) -> Vec<usize> {
        let changes = |node: &usize| *node != reign.leader && self.logs[*node] != reign.logs[*node];
        (0..self.logs.len()).filter(changes).collect()
    }
}

impl Script {
    /// Writes the commands that act out `history`, kill the `down` nodes, and check every log.
    pub fn new(naming: &Naming, history: &[Reign], down: &[usize]) -> Self {
        let nodes = naming.names.len();
        let now = State { logs: vec![Log::new(); nodes], term: 0, leader: None };
        let mut writer = Writer { naming, now, steps: Vec::new() };

        writer.begin_step(StepKind::Start);
        writer.line("raft paper\nhold elections\nnetwork latency 10ms");
        for reign in history {
            writer.write_reign(reign);
        }
        writer.finish(down);
        Self { cluster_command: format!("cluster {nodes} seed 1\n"), steps: writer.steps }
    }
}

struct Writer<'n> {
    naming: &'n Naming,
    /// The state after the lines written so far.
    now: State,
    steps: Vec<Step>,
}

impl Writer<'_> {
    fn begin_step(&mut self, kind: StepKind) {
        self.steps.push(Step { kind, before: self.now.clone(), commands: String::new() });
    }

    fn line(&mut self, line: impl std::fmt::Display) {
        let step = self.steps.last_mut().expect("a script begins with a step");
        // Writing to a string can't fail.
        let _ = writeln!(step.commands, "{line}");
    }

    /// Separates these nodes from all others.
    fn connect_only(&mut self, nodes: &[usize]) {
        if nodes.len() == self.now.logs.len() {
            return self.line("heal");
        }
        let names: Vec<String> = nodes.iter().copied().map(default_node_name).collect();
        self.line(format_args!("partition {}", names.join(" ")));
    }

    /// Writes the step for one leader's term, after using up any terms that had no leader.
    fn write_reign(&mut self, reign: &Reign) {
        if reign.term > self.now.term + 1 {
            self.use_up_terms(reign.leader, reign.term - 1);
        }

        let is_new_term = reign.term > self.now.term;
        self.begin_step(StepKind::Reign(reign.clone()));
        if is_new_term {
            self.elect(reign);
        }
        self.send_old_entries(reign);
        self.write_and_send(reign, is_new_term);
        self.connect_only(&[reign.leader]);
    }

    /// Restarts `candidate` if it's still the leader, so that it can start an election. The only
    /// other way to make it step down is a later term, which no node has.
    fn restart_if_leader(&mut self, candidate: usize) {
        if self.now.leader.take_if(|leader| *leader == candidate).is_some() {
            self.line(format_args!("kill {0}\nrestart {0}", default_node_name(candidate)));
        }
    }

    /// Uses up the terms through `last_term` by having `candidate` time out while it's isolated.
    fn use_up_terms(&mut self, candidate: usize, last_term: Term) {
        if self.now.logs.len() == 1 {
            // A single node wins every election that it starts, so it must lead those terms too.
            let logs = self.now.logs.clone();
            return self.write_reign(&Reign { term: last_term, leader: candidate, logs });
        }

        self.begin_step(StepKind::FailedElections { candidate, last_term });
        self.restart_if_leader(candidate);

        let candidate = default_node_name(candidate);
        match self.now.leader.map(default_node_name) {
            // The previous leader stays cut off too, so that it can't replicate its entries.
            Some(old_leader) => self.line(format_args!("partition {candidate} | {old_leader}")),
            None => self.line(format_args!("partition {candidate}")),
        }
        let count = last_term - self.now.term;
        self.line(format_args!("repeat {count} {{ timeout {candidate}; wait 20ms }}"));
        self.now.term = last_term;
    }

    fn elect(&mut self, reign: &Reign) {
        let candidate = default_node_name(reign.leader);
        self.restart_if_leader(reign.leader);

        if let Some(old_leader) = self.now.leader.map(default_node_name) {
            // The old leader must hear the candidate so that it steps down, but it must not reach
            // the other nodes, or it would replicate its entries to them.
            self.line(format_args!("partition {old_leader}\nmend {old_leader} <-> {candidate}"));
        } else {
            self.line("heal");
        }

        self.now.leader = Some(reign.leader);
        self.line(format_args!("timeout {candidate}\nwait until leader {candidate}"));
        self.now.term = reign.term;
    }

    fn wait_for(&mut self, node: usize, log: &[Term]) {
        let name = default_node_name(node);
        self.line(format_args!("wait until log {} on {name}", format_log(log)));
    }

    /// Updates the followers that should receive only part of the leader's existing log. Sending
    /// one entry per message lets us cut each of them off at the right entry.
    fn send_old_entries(&mut self, reign: &Reign) {
        let mut nodes = self.now.receivers(reign);
        nodes.retain(|node| reign.logs[*node].len() < self.now.logs[reign.leader].len());
        if nodes.is_empty() {
            return;
        }

        self.line("timing batch 1");
        for node in nodes {
            self.connect_only(&[reign.leader, node]);
            self.wait_for(node, &reign.logs[node]);
            self.now.logs[node].clone_from(&reign.logs[node]);
        }
        self.connect_only(&[reign.leader]);
        self.line("timing batch 64\nwait 20ms");
    }

    /// Writes and replicates the term's entries in rounds. A round ends at each length where some
    /// follower's log should stop, so that the follower can be cut off before the next write.
    fn write_and_send(&mut self, reign: &Reign, is_new_term: bool) {
        let leader = reign.leader;
        let final_log = &reign.logs[leader];
        for length in self.now.logs[leader].len()..=final_log.len() {
            let receivers = self.now.receivers(reign);
            let is_last_write = length == final_log.len() && self.now.logs[leader] != *final_log;
            let completes_a_follower =
                receivers.iter().any(|node| reign.logs[*node].len() == length);
            if !is_last_write && !completes_a_follower {
                continue;
            }

            self.connect_only(&[&[leader], &receivers[..]].concat());
            // Each write names its index and term, as in `set e3 t2`.
            for position in self.now.logs[leader].len()..length {
                let index = self.naming.index(position);
                let via = default_node_name(leader);
                self.line(format_args!("set e{index} t{} via {via} once &", reign.term));
            }

            self.wait_for_round(reign, &final_log[..length], is_new_term);
        }
    }

    /// Waits until the leader and every connected follower have `log`.
    fn wait_for_round(&mut self, reign: &Reign, log: &[Term], is_new_term: bool) {
        let mut lagging = self.now.receivers(reign);
        lagging.retain(|node| !self.now.logs[*node].starts_with(log));
        for node in self.nodes_to_wait_for(reign.leader, &lagging, is_new_term) {
            self.wait_for(node, log);
        }
        // Leave time for the disks and the acknowledgments.
        self.line("wait 30ms");

        for node in lagging.into_iter().chain([reign.leader]) {
            self.now.logs[node] = log.to_vec();
        }
    }

    /// Picks the nodes to watch in order to know that new entries have reached all `followers`.
    fn nodes_to_wait_for(
        &self,
        leader: usize,
        followers: &[usize],
        is_new_term: bool,
    ) -> Vec<usize> {
        if followers.is_empty() {
            return vec![leader];
        }
        if !is_new_term {
            return followers.to_vec();
        }

        // A new leader treats followers with equal logs alike, so the last one stands for them all.
        let logs = &self.now.logs;
        let is_last_with_its_log = |node: &usize| {
            !followers.iter().any(|other| other > node && logs[*other] == logs[*node])
        };
        followers.iter().copied().filter(is_last_with_its_log).collect()
    }

    /// Writes the last step, which lets the clients time out, returns the cluster to normal, kills
    /// the `down` nodes, and checks every log.
    fn finish(&mut self, down: &[usize]) {
        self.begin_step(StepKind::End);
        self.line("wait 500ms\nheal\nnetwork latency 10ms..20ms\nhold off");
        for node in down {
            self.line(format_args!("kill {}", default_node_name(*node)));
        }
        for (node, log) in std::mem::take(&mut self.now.logs).into_iter().enumerate() {
            let terms: String = log.iter().map(|term| format!("{term} ")).collect();
            self.line(format_args!("expect log {terms}on {}", default_node_name(node)));
        }
    }
}
