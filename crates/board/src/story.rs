//! Writes a history as a talk: a script with a caption for each term.
//!
//! Election timers are held, so only `timeout` starts an election. A candidate reaches everybody,
//! which also deposes the last leader. The new leader stays connected to the nodes that are to
//! receive entries, and is cut off from each as soon as it has enough. All links have one latency,
//! so that nodes with equal logs keep in step.

use std::fmt::Write;

use crate::model::{Log, Reign, Term, voters};
use crate::words::{form, name, terms};
use crate::{Board, Naming, Square};

/// The id of all talks about a board.
pub const TALK_ID: &str = "blackboard";

/// Whether a continuation loses or commits an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    Lost,
    Committed,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Story {
    /// A lesson's file, and also a script that checks the logs at its end.
    pub text: String,
    /// The step to begin at, counted from 1.
    pub first_step: usize,
}

impl Story {
    pub(crate) fn of_history(board: &Board, history: &[Reign]) -> Self {
        let mut writer = Writer::new("How these logs came about", board);
        for reign in history {
            writer.reign(reign);
        }
        let down: Vec<usize> = (0..board.down.len()).filter(|node| board.down[*node]).collect();
        let goes_down = match down.len() {
            0 => String::new(),
            count => format!(" {} {} down.", board.naming.nodes(&down), form(count, "goes", "go")),
        };
        let text = writer.finish(&format!("The logs now match the blackboard.{goes_down}"), &down);
        Self { text, first_step: 1 }
    }

    pub(crate) fn of_future(
        board: &Board,
        history: &[Reign],
        future: &[Reign],
        ending: Ending,
        Square { node, index }: Square,
    ) -> Self {
        let entry = format!("{} of term {}", board.naming.index(index), board.logs[node][index]);
        let (fate, moral) = match ending {
            Ending::Lost => (
                "is lost",
                "It was never committed, so no client was told that the write had succeeded.",
            ),
            Ending::Committed => (
                "becomes safe",
                "A majority has stored an entry from the leader's current term, which also commits \
                 every entry before it (§5.4.2).",
            ),
        };
        let mut writer = Writer::new(&format!("Entry {entry} {fate}"), board);
        for reign in history {
            writer.reign(reign);
        }
        let first_step = writer.steps + 1;
        for reign in future {
            writer.reign(reign);
        }
        Self { text: writer.finish(&format!("Entry {entry} {fate}. {moral}"), &[]), first_step }
    }
}

struct Writer {
    /// For the captions. The commands have the names of the cluster.
    naming: Naming,
    text: String,
    steps: usize,
    /// The cluster after the lines so far. Its leader is cut off.
    logs: Vec<Log>,
    term: Term,
    leader: Option<usize>,
}

impl Writer {
    fn new(title: &str, board: &Board) -> Self {
        let (nodes, logs, naming) = (board.logs.len(), board.to_text(), board.naming.clone());
        let text =
            format!("# {title}\n# {logs}\n#id {TALK_ID}\n#chapter talks\ncluster {nodes} seed 1\n");
        let mut writer =
            Self { naming, text, steps: 0, logs: vec![Log::new(); nodes], term: 0, leader: None };
        writer.step(&format!(
            "All logs start out empty. The nodes run Basic Raft, and we choose which node times \
             out and starts each election.{}",
            board.naming.legend()
        ));
        writer.line("raft paper\nhold elections\nnetwork latency 10ms");
        writer
    }

    fn line(&mut self, line: impl std::fmt::Display) {
        // Writing to a string can't fail.
        let _ = writeln!(self.text, "{line}");
    }

    fn step(&mut self, caption: &str) {
        self.steps += 1;
        self.line(format_args!("\n#: {caption}"));
    }

    /// Separates these nodes from all others.
    fn connect(&mut self, nodes: &[usize]) {
        if nodes.len() == self.logs.len() {
            return self.line("heal");
        }
        let names: Vec<String> = nodes.iter().copied().map(name).collect();
        self.line(format_args!("partition {}", names.join(" ")));
    }

    fn reign(&mut self, reign: &Reign) {
        let is_new = reign.term > self.term;
        if self.logs.len() == 1 && reign.term > self.term + 1 {
            // A single node wins each election that it starts.
            self.reign(&Reign { term: reign.term - 1, leader: 0, logs: self.logs.clone() });
        }
        if reign.term > self.term + 1 {
            self.fail_elections(reign);
        }
        self.step(&self.caption(reign));
        if is_new {
            self.elect(reign);
        }
        self.send_old_entries(reign);
        self.write_and_send(reign, is_new);
        self.connect(&[reign.leader]);
    }

    /// Only a restart or a later term ends a reign, and nobody else has a later term.
    fn restart_leader(&mut self, candidate: usize) {
        if self.leader.take_if(|leader| *leader == candidate).is_some() {
            self.line(format_args!("kill {0}\nrestart {0}", name(candidate)));
        }
    }

    /// The words for [`Self::restart_leader`].
    fn subject(&self, candidate: usize) -> String {
        let restart = if self.leader == Some(candidate) { " restarts and" } else { "" };
        format!("{}{restart}", self.naming.node(candidate))
    }

    /// Uses up the terms before this reign.
    fn fail_elections(&mut self, reign: &Reign) {
        let count = reign.term - self.term - 1;
        let which = match count {
            1 => format!("Term {}", self.term + 1),
            _ => format!("Terms {} to {}", self.term + 1, reign.term - 1),
        };
        let subject = self.subject(reign.leader);
        self.step(&format!(
            "{which}: {subject} requests votes but can't reach the other nodes. No leader is \
             elected, so nothing is written."
        ));
        self.restart_leader(reign.leader);
        let old = self.leader.map(|old| format!(" | {}", name(old))).unwrap_or_default();
        let candidate = name(reign.leader);
        self.line(format_args!("partition {candidate}{old}"));
        self.line(format_args!("repeat {count} {{ timeout {candidate}; wait 20ms }}"));
        self.term = reign.term - 1;
    }

    fn elect(&mut self, reign: &Reign) {
        let candidate = name(reign.leader);
        self.restart_leader(reign.leader);
        match self.leader.replace(reign.leader) {
            Some(old) => {
                self.line(format_args!("partition {0}\nmend {0} <-> {candidate}", name(old)))
            }
            None => self.line("heal"),
        }
        self.line(format_args!("timeout {candidate}\nwait until leader {candidate}"));
        self.term = reign.term;
    }

    fn receivers(&self, reign: &Reign) -> Vec<usize> {
        let changes = |node: &usize| *node != reign.leader && self.logs[*node] != reign.logs[*node];
        (0..self.logs.len()).filter(changes).collect()
    }

    fn wait_for(&mut self, node: usize, log: &[Term]) {
        self.line(format_args!("wait until log {} on {}", terms(log), name(node)));
    }

    /// Serves the nodes that get less than the leader has already, one entry in each message.
    fn send_old_entries(&mut self, reign: &Reign) {
        let mut nodes = self.receivers(reign);
        nodes.retain(|node| reign.logs[*node].len() < self.logs[reign.leader].len());
        if nodes.is_empty() {
            return;
        }
        self.line("timing batch 1");
        for node in nodes {
            self.connect(&[reign.leader, node]);
            self.wait_for(node, &reign.logs[node]);
            self.logs[node].clone_from(&reign.logs[node]);
        }
        self.connect(&[reign.leader]);
        self.line("timing batch 64\nwait 20ms");
    }

    /// The leader writes up to each length at which a node stops, and then loses that node.
    fn write_and_send(&mut self, reign: &Reign, are_in_step: bool) {
        let (leader, whole) = (reign.leader, &reign.logs[reign.leader]);
        for length in self.logs[leader].len()..=whole.len() {
            let mut nodes = self.receivers(reign);
            let is_last = length == whole.len() && self.logs[leader] != *whole;
            if !is_last && nodes.iter().all(|node| reign.logs[*node].len() != length) {
                continue;
            }
            self.connect(&[&[leader], &nodes[..]].concat());
            for position in self.logs[leader].len()..length {
                let index = self.naming.index(position);
                self.line(format_args!("set e{index} t{} via {} once &", reign.term, name(leader)));
            }
            let prefix = &whole[..length];
            nodes.retain(|node| !self.logs[*node].starts_with(prefix));
            if nodes.is_empty() {
                self.wait_for(leader, prefix);
            }
            for (place, node) in nodes.iter().copied().enumerate() {
                let is_alike = |other: &usize| self.logs[*other] == self.logs[node];
                if !are_in_step || !nodes[place + 1..].iter().any(is_alike) {
                    self.wait_for(node, prefix);
                }
                self.logs[node] = prefix.to_vec();
            }
            self.logs[leader] = prefix.to_vec();
            // The disks and the acknowledgments need this long.
            self.line("wait 30ms");
        }
    }

    fn caption(&self, reign: &Reign) -> String {
        let (term, leader) = (reign.term, reign.leader);
        let mut text = if term > self.term {
            format!(
                "Term {term}: {} is elected by {}.",
                self.subject(leader),
                self.naming.nodes(&voters(&self.logs, leader))
            )
        } else {
            format!("Term {term} continues with {} as the leader.", self.naming.node(leader))
        };
        let (had, has) = (self.logs[leader].len(), reign.logs[leader].len());
        if has > had {
            text += &format!(" It writes {}.", self.naming.entries(had, has));
        }
        let receivers = self.receivers(reign);
        for length in (1..=has).rev() {
            let mut nodes = receivers.clone();
            nodes.retain(|node| reign.logs[*node].len() == length);
            let part = if length == has {
                "whole log".to_string()
            } else {
                format!("log up to entry {}", self.naming.index(length - 1))
            };
            if !nodes.is_empty() {
                let verb = form(nodes.len(), "gets", "get");
                text += &format!(" {} {verb} the {part}.", self.naming.nodes(&nodes));
            }
        }
        let mut losers = receivers.clone();
        losers.retain(|node| !reign.logs[*node].starts_with(&self.logs[*node]));
        if !losers.is_empty() {
            text += &format!(" This overwrites entries on {}.", self.naming.nodes(&losers));
        } else if receivers.is_empty() && has > had && self.logs.len() > 1 {
            text += " It's cut off before any other node gets a copy.";
        }
        text
    }

    /// Lets the clients give up, and leaves an ordinary cluster.
    fn finish(mut self, caption: &str, down: &[usize]) -> String {
        self.step(caption);
        self.line("wait 500ms\nheal\nnetwork latency 10ms..20ms\nhold off");
        for node in down {
            self.line(format_args!("kill {}", name(*node)));
        }
        for (node, log) in std::mem::take(&mut self.logs).into_iter().enumerate() {
            let terms: String = log.iter().map(|term| format!("{term} ")).collect();
            self.line(format_args!("expect log {terms}on {}", name(node)));
        }
        self.text
    }
}
