//! The model: its bounds, its states, and the properties of each state.
//!
//! A message that was sent stays in the network forever, and may arrive at any time and any number
//! of times: unbounded loss, duplication and reordering. A step without any effect leads to no new
//! state, so the state space stays finite.
//!
//! A step depends only on the server that takes it, so its result is computed once and cached. If
//! all servers are alike at the beginning, the first candidate may be assumed to be n1.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex, PoisonError};

use kvorum_determinism::digest::Digest;
use kvorum_determinism::rng::Rng;
use kvorum_raft::{
    Change, Config, DurableState, Envelope, Message as Rpc, Node, NodeId, Rule, Settings, count,
};
use stateright::{Model, Property};

use crate::exploration::machine::{Machine, MachineInput, Message, NOW, Step};

/// The bounds of the exploration.
pub(crate) struct BoundedModel {
    /// The rule that is switched away from its default.
    pub(crate) switched: Option<Rule>,
    /// The highest term for which a server starts an election.
    pub(crate) max_terms: u64,
    /// The log length from which on a leader accepts no more commands.
    pub(crate) max_log_len: u64,
    /// The total number of expiries of election timers.
    pub(crate) timeouts: u32,
    pub(crate) proposals: u32,
    pub(crate) heartbeats: u32,
    pub(crate) crashes: u32,
    /// The membership changes that leaders are asked for, one after the other.
    pub(crate) changes: Vec<Change>,
    /// Whether a leader begins its term with a no-op, instead of a heartbeat.
    pub(crate) no_op: bool,
    /// The disks at the beginning.
    pub(crate) initial_disks: Vec<DurableState>,
    /// Whether n1 was elected before, in the simplest order: every message arrived.
    pub(crate) elected: bool,
    /// The cached results of steps.
    pub(crate) steps: Mutex<Steps>,
}

/// Caches each step's result by the digests of the server and the event; `None` if the event is
/// impossible.
type Steps = BTreeMap<(Digest, Digest), Option<Arc<Step>>>;

/// How much of the bounds is used up.
#[derive(Clone, Debug, Default, PartialEq, Hash)]
pub(crate) struct BudgetUsed {
    timeouts: u32,
    proposals: u32,
    heartbeats: u32,
    crashes: u32,
    changes: usize,
}

#[derive(Clone)]
pub(crate) struct State {
    machines: Vec<Arc<Machine>>,
    /// All messages that were ever sent, and a digest of them.
    network: Arc<BTreeMap<Digest, Arc<Envelope>>>,
    network_digest: u64,
    seen: Arc<BTreeSet<Fact>>,
    spent: BudgetUsed,
}

/// Something that was observed and stays true.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Fact {
    /// The server was leader of the term.
    Led { term: u64, by: u32 },
    /// The server voted in this term.
    Voted { by: u32, term: u64, candidate: u32 },
    /// The log up to the index was considered committed, first in this term.
    Committed { index: u64, log: u64, term: u64 },
}

/// An event for the server at index `at`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Action {
    at: usize,
    what: MachineInput,
}

impl BoundedModel {
    /// Three servers, two terms, one proposal.
    pub(crate) fn new(switched: Option<Rule>) -> Self {
        Self {
            switched,
            max_terms: 2,
            max_log_len: 1,
            timeouts: 2,
            proposals: 1,
            heartbeats: 0,
            crashes: 0,
            changes: Vec::new(),
            no_op: false,
            initial_disks: vec![DurableState::default(); 3],
            elected: false,
            steps: Mutex::default(),
        }
    }

    fn settings(&self) -> Settings {
        let mut settings = Settings::default();
        for rule in [Rule::PreVote, Rule::CheckQuorum, Rule::LeaderStickiness] {
            settings.rules.set(rule, false);
        }
        settings.rules.set(Rule::NoOp, self.no_op);
        if let Some(rule) = self.switched {
            settings.rules.set(rule, !rule.on_by_default());
        }
        settings.lapses.add_rules(settings.rules);
        settings
    }

    fn start(&self, id: NodeId, disk: &DurableState) -> Node {
        let config = Config::new((1..=self.initial_disks.len() as u32).map(NodeId));
        Node::start(id, self.settings(), config, disk.clone(), Rng::new(1, id.0.into()), NOW)
    }

    /// Whether the servers are alike at the beginning, so that the first candidate may be assumed
    /// to be n1.
    fn is_symmetric(&self) -> bool {
        !self.elected
            && self.changes.is_empty()
            && self.initial_disks.windows(2).all(|two| two[0] == two[1])
    }

    fn step(&self, machine: &Machine, what: &MachineInput) -> Option<Arc<Step>> {
        let happening = match what {
            MachineInput::Receive(message) => message.digest,
            other => Digest::of(format!("{other:?}").as_bytes()),
        };
        let mut steps = self.steps.lock().unwrap_or_else(PoisonError::into_inner);
        let take = || {
            let restarted = || self.start(machine.node.id(), &machine.disk);
            machine.after(what, restarted).map(Arc::new)
        };
        steps.entry((machine.digest, happening)).or_insert_with(take).clone()
    }
}

impl BoundedModel {
    /// Elects n1, and delivers all messages.
    fn elect_first(&self, mut state: State) -> State {
        let mut next = self.next_state(&state, Action { at: 0, what: MachineInput::TimeOut });
        while let Some(then) = next {
            let mut actions = Vec::new();
            self.actions(&then, &mut actions);
            let plain = |action: &Action| {
                matches!(action.what, MachineInput::Synced | MachineInput::Receive(_))
            };
            let plain = actions.into_iter().filter(plain);
            next = plain.into_iter().find_map(|action| self.next_state(&then, action));
            state = then;
        }
        assert!(state.machines[0].node.is_leader(), "n1 was to be elected");
        State { spent: BudgetUsed::default(), ..state }
    }
}

impl BudgetUsed {
    fn spend(&mut self, what: &MachineInput) {
        match what {
            MachineInput::TimeOut => self.timeouts += 1,
            MachineInput::Propose => self.proposals += 1,
            MachineInput::Heartbeat => self.heartbeats += 1,
            MachineInput::Crash => self.crashes += 1,
            MachineInput::Change(_) => self.changes += 1,
            MachineInput::Receive(_) | MachineInput::Synced => {}
        }
    }
}

impl State {
    fn record_fact(&mut self, fact: Fact) {
        if !self.seen.contains(&fact) {
            Arc::make_mut(&mut self.seen).insert(fact);
        }
    }

    /// Records the votes, leadership and commits of the server at `at`.
    fn record_facts_of(&mut self, at: usize, sent: &[Message]) {
        for message in sent {
            let Envelope { from, to, term, message } = &*message.envelope;
            let candidate = match message {
                Rpc::RequestVote { .. } => from.0,
                Rpc::RequestVoteResponse { vote_granted: true } => to.0,
                _ => continue,
            };
            self.record_fact(Fact::Voted { by: from.0, term: term.0, candidate });
        }
        let machine = Arc::clone(&self.machines[at]);
        let term = machine.node.current_term().0;
        if machine.node.is_leader() {
            self.record_fact(Fact::Led { term, by: machine.node.id().0 });
        }
        let commit = count(machine.node.commit_index()) as usize;
        for (index, (_, log)) in (1..).zip(&machine.prefixes).take(commit) {
            let all = Fact::Committed { index, log: log.0, term: 0 }..=Fact::Committed {
                index,
                log: log.0,
                term: u64::MAX,
            };
            if self.seen.range(all).next().is_none() {
                self.record_fact(Fact::Committed { index, log: log.0, term });
            }
        }
    }
}

impl Model for BoundedModel {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let machines = (1..).map(NodeId).zip(&self.initial_disks).map(|(id, disk)| {
            Arc::new(Machine::new(self.start(id, disk), disk.clone(), VecDeque::new()))
        });
        let mut state = State {
            machines: machines.collect(),
            network: Arc::default(),
            network_digest: 0,
            seen: Arc::default(),
            spent: BudgetUsed::default(),
        };
        if self.elected {
            state = self.elect_first(state);
        }
        vec![state]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let spent = &state.spent;
        for (at, machine) in state.machines.iter().enumerate() {
            let node = &machine.node;
            let mut may = |what| actions.push(Action { at, what });
            let next = node.current_term().0 + 1;
            let begins = spent.timeouts > 0 || at == 0 || !self.is_symmetric();
            if spent.timeouts < self.timeouts && begins && next <= self.max_terms {
                may(MachineInput::TimeOut);
            }
            if machine.awaits_disk() {
                may(MachineInput::Synced);
            }
            let room = (node.log().len() as u64) < self.max_log_len;
            if node.is_leader() && spent.proposals < self.proposals && room {
                may(MachineInput::Propose);
            }
            if node.is_leader() && spent.heartbeats < self.heartbeats {
                may(MachineInput::Heartbeat);
            }
            if let Some(change) = self.changes.get(spent.changes).filter(|_| node.is_leader()) {
                may(MachineInput::Change(change.clone()));
            }
            if spent.crashes < self.crashes {
                may(MachineInput::Crash);
            }
        }
        for (&digest, envelope) in &*state.network {
            let message = Message { digest, envelope: Arc::clone(envelope) };
            let at = envelope.to.0 as usize - 1;
            actions.push(Action { at, what: MachineInput::Receive(message) });
        }
    }

    fn next_state(&self, last: &State, Action { at, what }: Action) -> Option<State> {
        let machine = &last.machines[at];
        let step = self.step(machine, &what)?;
        let is_new = |message: &Message| !last.network.contains_key(&message.digest);
        if step.machine.digest == machine.digest && !step.sent.iter().any(is_new) {
            return None;
        }
        let mut state = last.clone();
        state.spent.spend(&what);
        state.machines[at] = Arc::clone(&step.machine);
        for message in step.sent.iter().filter(|message| is_new(message)) {
            state.network_digest ^= message.digest.0;
            let network = Arc::make_mut(&mut state.network);
            network.insert(message.digest, Arc::clone(&message.envelope));
        }
        state.record_facts_of(at, &step.sent);
        Some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("election-safety", |_, state: &State| {
                state.has_unique_keys(|fact| match fact {
                    Fact::Led { term, .. } => Some((*term, 0)),
                    _ => None,
                })
            }),
            Property::always("one-vote", |_, state: &State| {
                state.has_unique_keys(|fact| match fact {
                    Fact::Voted { by, term, .. } => Some((*term, *by)),
                    _ => None,
                })
            }),
            Property::always("leader-completeness", |_, state: &State| {
                state.leaders_are_complete()
            }),
            Property::always("state-machine-safety", |_, state: &State| {
                state.has_unique_keys(|fact| match fact {
                    Fact::Committed { index, .. } => Some((*index, 0)),
                    _ => None,
                })
            }),
            Property::always("log-matching", |_, state: &State| state.logs_match()),
        ]
    }
}

/// The properties of the paper's Figure 3.
impl State {
    /// Whether no two facts have the same key.
    fn has_unique_keys(&self, key: impl Fn(&Fact) -> Option<(u64, u32)>) -> bool {
        let mut known = BTreeSet::new();
        self.seen.iter().filter_map(key).all(|key| known.insert(key))
    }

    /// A leader has everything that was committed in earlier terms.
    fn leaders_are_complete(&self) -> bool {
        let leaders = self.machines.iter().filter(|machine| machine.node.is_leader());
        leaders.into_iter().all(|leader| {
            self.seen.iter().all(|fact| match fact {
                Fact::Committed { index, log, term } if *term < leader.node.current_term().0 => {
                    let has = leader.prefixes.get(*index as usize - 1);
                    has.is_some_and(|(_, prefix)| prefix.0 == *log)
                }
                _ => true,
            })
        })
    }

    /// Two logs with an entry of the same term at an index are equal up to there.
    fn logs_match(&self) -> bool {
        let logs = || self.machines.iter().map(|machine| &machine.prefixes);
        logs().all(|one| {
            logs().all(|other| {
                one.iter().zip(other).all(|(one, other)| one.0 != other.0 || one.1 == other.1)
            })
        })
    }
}

impl Hash for State {
    fn hash<H: Hasher>(&self, state: &mut H) {
        for machine in &self.machines {
            machine.digest.0.hash(state);
        }
        self.network_digest.hash(state);
        self.seen.hash(state);
        self.spent.hash(state);
    }
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        let digests = |state: &Self| -> Vec<Digest> {
            state.machines.iter().map(|machine| machine.digest).collect()
        };
        digests(self) == digests(other)
            && self.network == other.network
            && self.seen == other.seen
            && self.spent == other.spent
    }
}

impl std::fmt::Debug for State {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let nodes = self.machines.iter().map(|machine| &machine.node);
        f.debug_list().entries(nodes).finish()
    }
}
