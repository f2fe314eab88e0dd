//! Defines which commands each kind of real system supports, and explains why it can't run the
//! others. The same tables decide which of the app's controls are disabled.

use kvorum_playground::Permission;
use kvorum_script::{Command, Condition, Expect, Wait};
use kvorum_sim::cluster::{Action, Consistency, Operation};

use super::format::System;

/// Why something can't be done with a real cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct UnsupportedCommand(&'static str);

impl UnsupportedCommand {
    pub const NEEDS_REVISIONS: Self = Self(NO_REVISIONS);
}

/// A table of unsupported actions. Each row has the first words of their script lines, separated by
/// spaces, and the reason that they're unsupported.
type UnsupportedActions = &'static [(&'static str, &'static str)];

/// What's unsupported in any cluster whose processes Kvorum started.
const PROCESSES: UnsupportedActions = &[
    ("clock", "all of the processes share this machine's clock"),
    ("cpu", "all of the processes share this machine's CPU"),
    ("disk", "all of the processes share this machine's disk"),
    ("network", "the network's speed can only be set when the cluster starts"),
    ("link", "you can cut links between real nodes, but you can't configure them"),
    ("clients", "to run background clients on a real cluster, start it with `--storm`"),
    ("client", NO_ROUTINES),
    ("chaos", "to inject random faults into a real cluster, start it with `--storm`"),
];

/// What's unsupported in any etcd cluster, whether or not Kvorum started it.
const ETCD: UnsupportedActions = &[
    ("rule", "you can't turn off Raft's rules in a real etcd cluster"),
    ("snapshot", "etcd itself decides when to take a snapshot"),
    ("expire", "etcd itself decides when a key expires"),
    ("timing hold", "etcd's timers can only be set when it starts"),
    ("program", "the nodes in this cluster can only run etcd"),
];

const STARTED_ETCD: UnsupportedActions = &[
    (
        "timeout",
        "you can't force a real election timer to fire; pause or kill the leader and wait instead",
    ),
    ("duplicate", "a real connection delivers each message only once"),
    ("demote", "etcd can't demote a member; remove it and add it as a learner instead"),
    ("members", "etcd changes one member at a time, so use `add` and `remove`"),
];

const PROGRAM: UnsupportedActions = &[
    ("rule", "the nodes run a custom program, so edit its code to change the rules"),
    ("timeout timing hold", "the program manages its own timers"),
    ("snapshot", "Maelstrom's protocol doesn't support snapshot requests"),
    ("transfer", "Maelstrom's protocol doesn't support leadership transfers"),
    ("add remove demote members", "Maelstrom's protocol doesn't support membership changes"),
    ("txn renew watch expire", NO_REVISIONS),
    ("delete", "Maelstrom's protocol has no delete operation"),
    ("program", "you can't change the program after the cluster has started"),
];

const ENDPOINTS: UnsupportedActions = &[
    (
        "kill wipe restart pause resume timeout clock cpu disk",
        "Kvorum didn't start this cluster, so it doesn't control its processes or machines",
    ),
    (
        "partition heal cut mend network link drop delay deliver duplicate",
        "Kvorum only has access to this cluster's API, so it can't intercept its messages",
    ),
    (
        "add remove demote members",
        "Kvorum won't change the membership of a cluster that it didn't start",
    ),
    (
        "clients chaos",
        "Kvorum won't generate load or inject faults in a cluster that it didn't start",
    ),
    ("client", NO_ROUTINES),
];

const READ_ONLY: UnsupportedActions = &[(
    "set cas delete txn renew transfer",
    "Kvorum is in read-only mode; to change this cluster, start Kvorum with `--write`",
)];

const NO_REVISIONS: &str =
    "Maelstrom's protocol has no revisions, transactions, lifetimes, or watches";

const NO_ROUTINES: &str = "clients can run routines only in a simulated cluster";

const RECORDING: &str = "this run was imported from logs, so you can't change it";

/// Tells the app to disable every action, and to give `why` as the reason.
pub(super) fn permit_nothing(why: &str) -> Permission {
    // A read-only cluster already rejects everything except `get` and `watch`.
    let words =
        System::Endpoints.unsupported_actions().map(|(word, _)| word).chain(["get", "watch"]);
    Permission::Impossible { words: words.map(String::from).collect(), why: why.to_string() }
}

impl System {
    /// Lists the first word of each action that this system doesn't support, along with the reason.
    fn unsupported_actions(self) -> impl Iterator<Item = (&'static str, &'static str)> {
        let tables: &[UnsupportedActions] = match self {
            Self::Etcd => &[PROCESSES, ETCD, STARTED_ETCD],
            Self::Program => &[PROCESSES, PROGRAM],
            Self::Endpoints => &[ETCD, ENDPOINTS, READ_ONLY],
            Self::WritableEndpoints => &[ETCD, ENDPOINTS],
            Self::Logs => &[],
        };
        let rows = tables.iter().copied().flatten();
        rows.flat_map(|(words, why)| words.split(' ').map(move |word| (word, *why)))
    }

    /// Tells the app which actions to disable for this system, and why.
    pub(super) fn permission(self) -> Permission {
        let why = match self {
            Self::Etcd => "a real etcd cluster can't do this",
            Self::Program => "this isn't supported for programs that run as processes",
            Self::Endpoints => {
                "Kvorum is in read-only mode, and `--write` only enables writes and leadership \
                 transfers"
            }
            Self::WritableEndpoints => {
                "Kvorum didn't start this cluster, so it can only send requests and transfer \
                 leadership"
            }
            Self::Logs => return permit_nothing(RECORDING),
        };
        let words = self.unsupported_actions().map(|(word, _)| word.to_string()).collect();
        Permission::Impossible { words, why: why.to_string() }
    }

    /// Checks that this system supports an action. The error explains why it doesn't.
    pub fn check_action(self, action: &Action) -> Result<(), UnsupportedCommand> {
        if let Action::Request { operation, .. } = action {
            return self.check_operation(operation);
        }
        self.check_line(&action.to_string())?;

        // The tables only look at the first word, so they can't tell these from other actions.
        match action {
            Action::Actor { .. } => Err(UnsupportedCommand(
                "only a simulated cluster has named clients, so use one from c1 to c100",
            )),
            Action::KillTorn(_) => Err(UnsupportedCommand(
                "a real process can't be killed exactly in the middle of a write",
            )),
            _ => Ok(()),
        }
    }

    /// Checks that this system supports the action on a script line, based on its first word.
    fn check_line(self, line: &str) -> Result<(), UnsupportedCommand> {
        if self == Self::Logs {
            return Err(UnsupportedCommand(RECORDING));
        }

        let first_word = line.split(' ').next().unwrap_or_default();
        match self.unsupported_actions().find(|(word, _)| *word == first_word) {
            Some((_, why)) => Err(UnsupportedCommand(why)),
            None => Ok(()),
        }
    }

    /// Checks that this system supports a client's operation, including a read's consistency level.
    fn check_operation(self, operation: &Operation) -> Result<(), UnsupportedCommand> {
        match operation {
            Operation::Read { consistency, .. } if !self.reads(*consistency) => {
                Err(UnsupportedCommand(match self {
                    Self::Program => "Maelstrom's protocol has one kind of read: `linearizable`",
                    Self::Logs => RECORDING,
                    _ => "etcd only offers `linearizable` and `stale` reads",
                }))
            }
            // The first word doesn't show whether a `set` has a lifetime or a revision.
            Operation::Write(_) | Operation::Watch { .. }
                if self == Self::Program && operation.needs_revisions() =>
            {
                Err(UnsupportedCommand::NEEDS_REVISIONS)
            }
            // A system supports membership changes if it supports `add`.
            Operation::Change(_) => self.check_line("add"),
            Operation::Write(_) | Operation::Read { .. } | Operation::Watch { .. } => {
                self.check_line(&operation.to_string())
            }
        }
    }

    /// Whether the system supports this kind of read.
    pub fn reads(self, consistency: Consistency) -> bool {
        match consistency {
            Consistency::Linearizable => true,
            Consistency::Stale => self != Self::Program,
            Consistency::Lease | Consistency::Leader => false,
        }
    }

    /// Checks that this system supports a script command, including any commands nested in it.
    pub fn check_command(self, command: &Command) -> Result<(), UnsupportedCommand> {
        match command {
            Command::Act { action, .. } => self.check_action(action),
            Command::Together(actions) => {
                actions.iter().try_for_each(|action| self.check_action(action))
            }
            Command::Logs(commands) => {
                commands.iter().try_for_each(|command| self.check_command(command))
            }
            Command::Repeat(repeat) => {
                repeat.commands.iter().try_for_each(|command| self.check_command(command))
            }
            Command::Curl(curl) => {
                curl.operation().map_or(Ok(()), |operation| self.check_operation(operation))
            }
            Command::Expect(expect) => self.check_expect(expect),
            Command::Wait(Wait::Until { condition, .. }) => match condition {
                Condition::Met(expect) => self.check_expect(expect),
                Condition::Commit { .. } => Err(UNPREDICTABLE_NUMBERS),
                Condition::Agree => self.check_stores_visible(),
                Condition::Leader | Condition::Idle => Ok(()),
            },
            Command::At { .. } => {
                Err(UnsupportedCommand("recorded lines only work in a simulated cluster"))
            }
            Command::Why(_) => {
                Err(UnsupportedCommand("`why` only works on its own in the app's console"))
            }
            Command::Cluster(..) | Command::Wait(_) | Command::Unresolved(_) | Command::Help => {
                Ok(())
            }
        }
    }

    /// Checks that Kvorum can see enough of this system to evaluate an `expect` command.
    fn check_expect(self, expect: &Expect) -> Result<(), UnsupportedCommand> {
        match expect {
            Expect::Term { .. }
            | Expect::Vote { .. }
            | Expect::NoVote { .. }
            | Expect::Commit { .. }
            | Expect::Log { .. }
            | Expect::Snapshot { .. }
            | Expect::Count { .. } => Err(UNPREDICTABLE_NUMBERS),
            Expect::Actor { .. } => Err(UnsupportedCommand(NO_ROUTINES)),
            Expect::Memory { .. } => {
                Err(UnsupportedCommand("Kvorum can't see a real process's memory"))
            }
            Expect::Lease { .. } => {
                Err(UnsupportedCommand("Kvorum can't see a real cluster's leases"))
            }
            Expect::Members { on: Some(_), .. } | Expect::Learners { on: Some(_), .. } => {
                Err(UnsupportedCommand(
                    "a real cluster reports one member list for all nodes, so leave out `on`",
                ))
            }
            Expect::Value { .. } | Expect::Agree(_) => self.check_stores_visible(),
            Expect::Holds | Expect::Linearizable | Expect::Violates(_) if self.is_endpoints() => {
                Err(UnsupportedCommand(
                    "Kvorum can't check properties because it can't see this cluster's messages or \
                     its other clients",
                ))
            }
            _ => Ok(()),
        }
    }

    /// Checks that Kvorum can read the nodes' stores, which it only can if it started etcd itself.
    fn check_stores_visible(self) -> Result<(), UnsupportedCommand> {
        match self {
            Self::Etcd => Ok(()),
            _ => Err(UnsupportedCommand(
                "Kvorum can't see these nodes' stores; use `get` followed by `expect answer` \
                 instead",
            )),
        }
    }
}

const UNPREDICTABLE_NUMBERS: UnsupportedCommand = UnsupportedCommand(
    "terms and indexes are unpredictable in a real cluster; check the leader, a value, or a \
     response instead",
);
