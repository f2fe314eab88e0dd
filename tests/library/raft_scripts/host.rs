//! Hosts the Raft nodes for the scripts in `tests/data/raft_scripts`.
//!
//! Nothing happens on its own. A script uses the commands below to control when messages arrive,
//! disk writes finish, and state machines advance.
//!
//! | Command | What it does |
//! |---|---|
//! | `cluster 3` | Starts a cluster whose members are n1, n2, and n3. |
//! | `start n4` | Starts a node with an empty disk and no knowledge of the other nodes. |
//! | `rule prevote off` | Turns a rule on or off for all nodes. |
//! | `after 50` | Advances the clock by 50 milliseconds. |
//! | `tick n1` | Fires the node's timer if it's due. |
//! | `timeout n1` | Fires the node's election timer immediately. |
//! | `deliver n1 n2` | Delivers the oldest message from n1 to n2. Add `all` to deliver them all. |
//! | `drop n1 n2` | Drops the oldest message from n1 to n2. Add `all` to drop them all. |
//! | `disk n1` | Completes all of the node's pending disk writes. |
//! | `settle` | Delivers messages and completes writes until none are left. |
//! | `isolate n3`, `join n3` | Starts or stops dropping all messages to and from the node. |
//! | `restart n1` | Restarts the node, keeping only what's on its disk. |
//! | `propose n1 a` | Proposes the client command `a`. |
//! | `read n1 1` | Starts a read with ID 1. Add `lease` or `leader` to change the read mode. |
//! | `change n1 add n4` | Changes the membership. You can also use `learn`, `remove`, `demote`, or `members n1 n2 n4`. |
//! | `transfer n1 n2` | Asks n1 to transfer leadership to n2. |
//! | `snapshot n1` | Compacts the log into a snapshot. Add `keep=1` to keep one compacted entry. |
//! | `state n1` | Prints the node's state. |

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::error::Error;

use goldenscript::{Command, Context, Runner};
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{
    Change, Config, Data, DurableState, Effects, Envelope, Input, Node, NodeId, Payload,
    ReadAnswer, ReadId, ReadMode, Rule, Settings, Ticket, Write,
};
use kvorum_sim::cluster::FactKind;

use super::text;

type Outcome<T = ()> = Result<T, Box<dyn Error>>;

/// A node with its disk and its state machine.
struct Machine {
    node: Node,
    initial: Config,
    disk: DurableState,
    writes: VecDeque<Write>,
    /// The state machine: all commands that were applied.
    applied: String,
    /// How many times the node has started, which gives each start its own random numbers.
    start_count: u64,
}

/// All nodes, and the messages between them.
#[derive(Default)]
pub(crate) struct Host {
    now: Time,
    settings: Settings,
    machines: BTreeMap<NodeId, Machine>,
    in_flight: VecDeque<Envelope>,
    isolated: BTreeSet<NodeId>,
    /// The output of the current command so far.
    lines: Vec<String>,
}

impl Runner for Host {
    type Command = Command;

    fn run(&mut self, command: &Command, _: &Context) -> Outcome<String> {
        let mut args = command.consume_args();
        let keep = args.take_key("keep").map_or(Ok(0), str::parse)?;
        let mut words: VecDeque<&str> = std::iter::from_fn(|| args.next_pos()).collect();
        args.reject_next()?;
        self.run_command(&command.name, keep, &mut words)?;
        if let Some(word) = words.front() {
            return Err(format!("`{word}` is an extra argument").into());
        }
        Ok(std::mem::take(&mut self.lines).join("\n"))
    }
}

/// Takes the next word of a command.
fn next_word<'a>(words: &mut VecDeque<&'a str>) -> Outcome<&'a str> {
    words.pop_front().ok_or_else(|| "the command needs another word".into())
}

fn parse_node(words: &mut VecDeque<&str>) -> Outcome<NodeId> {
    let word = next_word(words)?;
    let digits = word.strip_prefix('n').ok_or_else(|| format!("`{word}` isn't a node"))?;
    Ok(NodeId(digits.parse()?))
}

fn parse_nodes(words: &mut VecDeque<&str>) -> Outcome<Vec<NodeId>> {
    let mut nodes = Vec::new();
    while !words.is_empty() {
        nodes.push(parse_node(words)?);
    }
    Ok(nodes)
}

fn parse_change(words: &mut VecDeque<&str>) -> Outcome<Change> {
    Ok(match next_word(words)? {
        "add" => Change::Add(parse_node(words)?),
        "learn" => Change::Learn(parse_node(words)?),
        "remove" => Change::Remove(parse_node(words)?),
        "demote" => Change::Demote(parse_node(words)?),
        "members" => Change::Members(parse_nodes(words)?),
        other => return Err(format!("`{other}` isn't a membership change").into()),
    })
}

impl Host {
    fn run_command(&mut self, command: &str, keep: u64, words: &mut VecDeque<&str>) -> Outcome {
        match command {
            "cluster" => {
                let voters: Vec<NodeId> = (1..=next_word(words)?.parse()?).map(NodeId).collect();
                for id in &voters {
                    self.start(*id, Config::new(voters.clone()));
                }
            }
            "start" => self.start(parse_node(words)?, Config::default()),
            "rule" => self.switch_rule(next_word(words)?, next_word(words)? == "on")?,
            "after" => self.now += Duration::from_millis(next_word(words)?.parse()?),
            "tick" => self.step(parse_node(words)?, Input::Tick)?,
            "timeout" => {
                let (id, now) = (parse_node(words)?, self.now);
                if !self.machine(id)?.node.expire_election_timer(now) {
                    return Err(format!("{id} has no election timer").into());
                }
                self.step(id, Input::Tick)?;
            }
            "deliver" | "drop" => self.deliver_or_drop(command == "deliver", words)?,
            "disk" => self.finish_writes(parse_node(words)?)?,
            "settle" => self.settle()?,
            "isolate" => drop(self.isolated.insert(parse_node(words)?)),
            "join" => drop(self.isolated.remove(&parse_node(words)?)),
            "restart" => self.restart(parse_node(words)?)?,
            "propose" => {
                let id = parse_node(words)?;
                self.step(id, Input::Propose(Data::new(next_word(words)?.as_bytes())))?;
            }
            "read" => {
                let (id, read) = (parse_node(words)?, ReadId(next_word(words)?.parse()?));
                let mode = match words.pop_front() {
                    None => ReadMode::ReadIndex,
                    Some("lease") => ReadMode::Lease,
                    Some("leader") => ReadMode::Leader,
                    Some(other) => return Err(format!("`{other}` isn't a read mode").into()),
                };
                self.step(id, Input::Read(read, mode))?;
            }
            "change" => {
                let id = parse_node(words)?;
                self.step(id, Input::Change(parse_change(words)?))?;
            }
            "transfer" => {
                let id = parse_node(words)?;
                self.step(id, Input::Transfer(parse_node(words)?))?;
            }
            "snapshot" => {
                let id = parse_node(words)?;
                let data = Data::new(self.machine(id)?.applied.as_bytes());
                self.step(id, Input::Snapshot { data, keep })?;
            }
            "state" => {
                let id = parse_node(words)?;
                let line = text::state(&self.machine(id)?.node);
                self.print("state", &format!("{id} {line}"));
            }
            other => return Err(format!("`{other}` isn't a command").into()),
        }
        Ok(())
    }

    fn print(&mut self, what: &str, line: &str) {
        self.lines.push(format!("{what:<6}{line}"));
    }

    fn machine(&mut self, id: NodeId) -> Outcome<&mut Machine> {
        self.machines.get_mut(&id).ok_or_else(|| format!("there is no {id}").into())
    }

    fn start(&mut self, id: NodeId, initial: Config) {
        let (settings, rng, disk) =
            (self.settings, Rng::new(1, id.0.into()), DurableState::default());
        let node = Node::start(id, settings, initial.clone(), disk.clone(), rng, self.now);
        let (writes, applied) = (VecDeque::new(), String::new());
        self.machines.insert(id, Machine { node, initial, disk, writes, applied, start_count: 1 });
    }

    fn restart(&mut self, id: NodeId) -> Outcome {
        let (settings, now) = (self.settings, self.now);
        let machine = self.machine(id)?;
        machine.writes.clear();
        let rng = Rng::new(1, u64::from(id.0) + (machine.start_count << 32));
        machine.start_count += 1;
        let (initial, disk) = (machine.initial.clone(), machine.disk.clone());
        machine.applied = match &disk.snapshot {
            Some(snapshot) => String::from_utf8_lossy(snapshot.data.as_bytes()).into(),
            None => String::new(),
        };

        machine.node = Node::start(id, settings, initial, disk, rng, now);
        let line = text::state(&machine.node);
        self.print("state", &format!("{id} {line}"));
        Ok(())
    }

    fn switch_rule(&mut self, name: &str, on: bool) -> Outcome {
        let rule = Rule::named(name).ok_or_else(|| format!("there is no rule {name}"))?;
        self.settings.rules.set(rule, on);
        self.settings.lapses.add_rules(self.settings.rules);
        for machine in self.machines.values_mut() {
            machine.node.set_settings(self.settings);
        }
        Ok(())
    }

    /// Delivers or drops a link's oldest message, or all of its current messages.
    fn deliver_or_drop(&mut self, deliver: bool, words: &mut VecDeque<&str>) -> Outcome {
        let (from, to) = (parse_node(words)?, parse_node(words)?);
        let on_link = |envelope: &&Envelope| envelope.from == from && envelope.to == to;
        let message_count = self.in_flight.iter().filter(on_link).count();
        let all = words.front() == Some(&"all");
        if all {
            words.pop_front();
        }
        if message_count == 0 {
            return Err(format!("nothing is on its way from {from} to {to}").into());
        }

        for _ in 0..if all { message_count } else { 1 } {
            let at = self.in_flight.iter().position(|envelope| on_link(&envelope));
            let Some(envelope) = at.and_then(|at| self.in_flight.remove(at)) else { break };
            if deliver {
                self.receive(envelope)?;
            } else {
                self.print("lost", &format_envelope(&envelope));
            }
        }
        Ok(())
    }

    fn receive(&mut self, envelope: Envelope) -> Outcome {
        self.print("recv", &format_envelope(&envelope));
        self.step(envelope.to, Input::Receive(envelope))
    }

    /// Completes all pending writes, and reports each to the node.
    fn finish_writes(&mut self, id: NodeId) -> Outcome {
        while let Some(write) = self.machine(id)?.writes.pop_front() {
            let ticket: Ticket = write.ticket;
            self.machine(id)?.disk.keep(write);
            self.print("disk", &format!("{id} has #{}", ticket.0));
            self.step(id, Input::Durable(ticket))?;
        }
        Ok(())
    }

    /// Finishes all writes and delivers all messages, until there is nothing left.
    fn settle(&mut self) -> Outcome {
        for _ in 0..1_000 {
            let writing = self.machines.iter().find(|(_, machine)| !machine.writes.is_empty());
            if let Some(id) = writing.map(|(id, _)| *id) {
                self.finish_writes(id)?;
            } else if let Some(envelope) = self.in_flight.pop_front() {
                self.receive(envelope)?;
            } else {
                return Ok(());
            }
        }
        Err("the nodes are still busy after 1,000 steps".into())
    }

    /// Steps a node, and carries out its effects.
    fn step(&mut self, id: NodeId, input: Input) -> Outcome {
        let now = self.now;
        let machine = self.machine(id)?;
        let held_before: Vec<_> = machine.node.held_back().cloned().collect();
        let mut effects = Effects::default();
        machine.node.step(now, input, &mut effects);

        for note in std::mem::take(&mut effects.notes) {
            self.print("note", &FactKind::Server(id, note).to_string());
        }
        self.print_outcomes(id, &effects);

        if let Some(write) = effects.write {
            self.print("write", &format!("{id} {}", text::write(&write)));
            self.machine(id)?.writes.push_back(write);
        }

        let held: Vec<String> = self
            .machine(id)?
            .node
            .held_back()
            .filter(|held| !held_before.contains(held))
            .map(|(ticket, envelope)| format!("{} until #{}", format_envelope(envelope), ticket.0))
            .collect();
        held.iter().for_each(|line| self.print("hold", line));
        for envelope in effects.messages {
            self.send(envelope);
        }

        if let Some(data) = effects.restore {
            self.machine(id)?.applied = String::from_utf8_lossy(data.as_bytes()).into();
            self.print("load", &format!("{id} goes on from the snapshot's bytes"));
        }
        self.apply(id)?;

        for answer in effects.reads {
            self.print("read", &format!("{id} {}", text::read(answer)));
            self.serve_read(id, answer)?;
        }
        Ok(())
    }

    /// Prints the outcome of a proposal, a membership change or a transfer.
    fn print_outcomes(&mut self, id: NodeId, effects: &Effects) {
        let refused = |why| format!("refused: {}", text::refusal(why));
        if let Some(proposed) = effects.proposed {
            let at = |at| format!("proposed at {}", text::position(Some(at)));
            self.print("answer", &format!(" {id} {}", proposed.map_or_else(refused, at)));
        }
        if let Some(change) = effects.change {
            let line = change.map_or_else(refused, text::accepted);
            self.print("answer", &format!(" {id} {line}"));
        }
        if let Some(transfer) = effects.transfer {
            let line = transfer.map_or_else(refused, |()| "begins to hand over".into());
            self.print("answer", &format!(" {id} {line}"));
        }
    }

    fn send(&mut self, envelope: Envelope) {
        let line = format_envelope(&envelope);
        if [envelope.from, envelope.to].iter().any(|end| self.isolated.contains(end)) {
            self.print("lost", &line);
        } else {
            self.print("send", &line);
            self.in_flight.push_back(envelope);
        }
    }

    /// Applies the committed entries to the state machine.
    fn apply(&mut self, id: NodeId) -> Outcome {
        loop {
            let machine = self.machine(id)?;
            let Some((index, entry)) = machine.node.apply_next() else { return Ok(()) };
            let what = text::payload(&entry.payload);
            if matches!(entry.payload, Payload::Command(_)) {
                machine.applied.push_str(&what);
            }
            self.print("apply", &format!("{id} {index}:{what}"));
        }
    }

    /// Serves a read that's ready. It never has to wait, because this host applies entries at once.
    fn serve_read(&mut self, id: NodeId, answer: ReadAnswer) -> Outcome {
        if let ReadAnswer::Ready { read_index, .. } = answer {
            let machine = self.machine(id)?;
            if machine.node.last_applied() < read_index {
                return Err("the read has to wait for its entry".into());
            }
            let line = format!("{id} sees `{}`", machine.applied);
            self.print("read", &line);
        }
        Ok(())
    }
}

/// Formats a message with its sender, its receiver and its term.
fn format_envelope(envelope: &Envelope) -> String {
    let Envelope { from, to, term, message } = envelope;
    format!("{from} -> {to} term={term} {}", text::message(message))
}
