//! Turns a script into steps for a host to perform.
//!
//! The interpreter tracks the position in the script, unrolls `repeat`, resolves `leader` and
//! `all`, and splits `at` into a wait and an action. It has no cluster or clock. Instead, a host
//! asks for the next [`Step`], performs it at its own pace, and asks again. The host can be a
//! [`Runner`](crate::run::runner::Runner), a playground, or a cluster of real processes.

use std::collections::VecDeque;

use kvorum_api::{ApiResponse, action_of};
use kvorum_determinism::time::Time;
use kvorum_raft::SimulationVersion;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, Cluster, ClusterConfig, Operation, YOU};

use crate::curl::Curl;
use crate::recording::VERSION;
use crate::syntax::aliases::{AliasError, UnresolvedCommand};
use crate::syntax::error::Mistake;
use crate::syntax::parse::parse_lines;
use crate::syntax::question::Question;
use crate::syntax::{Command, Expect, Wait};

/// One thing that a script asks its host to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Announces that the line with this text is about to run.
    Line(String),
    /// Starts a new cluster with the given simulation version, or with the newest one.
    NewCluster(ClusterConfig, Option<SimulationVersion>),
    /// Performs an action. If it sends a request, the host waits for the response unless
    /// `background` is set.
    Act { action: Action, background: bool },
    /// Performs several actions together.
    ActAll(Vec<Action>),
    /// Sends a request, waits for the response, and prints it as `curl` would.
    Curl { action: Action, operation: Operation },
    /// Prints the response to a `curl` request that lists keys.
    Listed(ApiResponse),
    /// Reports a malformed `curl` request.
    BadCurl(ApiResponse),
    /// Advances the run to the time `at`, and to exactly this event count if one is given.
    PassTo { at: Time, events: Option<u64> },
    /// Waits for a duration or a condition.
    Wait(Wait),
    /// Checks the current state.
    Check(Expect),
    /// Asks for the causes of a node's state.
    Why(Question),
    /// Lists the commands.
    Help,
}

impl Step {
    /// Converts a single command to a step in a simulated cluster. Returns `None` for `logs`,
    /// `repeat`, and `at`, which take several steps.
    pub fn of(command: Command, cluster: &Cluster) -> Result<Option<Self>, AliasError> {
        if matches!(command, Command::Logs(_) | Command::Repeat(_) | Command::At { .. }) {
            return Ok(None);
        }

        // The interpreter starts on line 0, so it won't announce this command with a `Step::Line`.
        let mut script = Interpreter { queue: [(0, command)].into(), ..Interpreter::default() };
        script.next_step_in(cluster)
    }

    /// Returns how many events a host must process before this step. An action on a message has to
    /// wait until the message is sent, and an expectation until manually delivered messages arrive.
    pub fn awaited_events(&self, cluster: &Cluster) -> u64 {
        match self {
            Self::Act { action: Action::Message { which, .. }, .. } => {
                cluster.events_until_sent(*which)
            }
            Self::Check(_) => cluster.events_until_settled(),
            _ => 0,
        }
    }
}

/// A script in progress.
#[derive(Debug, Default)]
pub struct Interpreter {
    lines: Vec<String>,
    /// The remaining commands, each with its line number.
    queue: VecDeque<(usize, Command)>,
    line: usize,
    /// The numbers of the lines that have a `logs` command.
    logs_lines: Vec<usize>,
    /// The simulation version for a `cluster` line that doesn't name one. A recording omits the
    /// version only if it's the first. For other scripts, this is `None`, which means the newest.
    implied_simulation_version: Option<SimulationVersion>,
}

impl Interpreter {
    /// Parses a whole script, so that a syntax error is found before the first step.
    pub fn parse(text: &str) -> Result<Self, Mistake> {
        let mut script = Self {
            lines: text.lines().map(|line| line.trim().to_string()).collect(),
            implied_simulation_version: text
                .starts_with(VERSION)
                .then_some(SimulationVersion::FIRST),
            ..Self::default()
        };

        for parsed in parse_lines(text) {
            let (line, command) = parsed?;
            if matches!(command, Command::Logs(_)) {
                script.logs_lines.push(line);
            }
            script.queue.extend(command.expand_logs().into_iter().map(|command| (line, command)));
        }
        Ok(script)
    }

    /// The remaining commands, each with its line number.
    pub fn commands(&self) -> &VecDeque<(usize, Command)> {
        &self.queue
    }

    /// The current line number, or 0 if the script hasn't started.
    pub fn line(&self) -> usize {
        self.line
    }

    /// Whether the current line is a `logs` command, whose setup steps the app runs all at once.
    pub fn sets_logs(&self) -> bool {
        self.logs_lines.contains(&self.line)
    }

    /// The number of lines in the script, including blank ones.
    pub fn line_count(&self) -> usize {
        self.lines.len()
    }

    /// The next step in a simulated cluster, or `None` at the end. Fails if an alias matches no
    /// node.
    pub fn next_step_in(&mut self, cluster: &Cluster) -> Result<Option<Step>, AliasError> {
        self.next_step(|command| command.resolve(cluster))
    }

    /// Returns the next step, or `None` at the end of the script. `resolve` replaces a command's
    /// aliases just before it runs, so `leader` can mean a different node each time.
    pub fn next_step<E>(
        &mut self,
        resolve: impl Fn(&UnresolvedCommand) -> Result<Command, E>,
    ) -> Result<Option<Step>, E> {
        while let Some((line, command)) = self.queue.pop_front() {
            let mut put_back = |command| self.queue.push_front((line, command));

            // Announce each line before its first command.
            if self.line != line {
                self.line = line;
                put_back(command);
                return Ok(Some(Step::Line(self.lines[line - 1].clone())));
            }

            let step = match command {
                Command::Logs(commands) => {
                    commands.into_iter().rev().for_each(put_back);
                    continue;
                }
                Command::Repeat(repeat) => {
                    // Each command goes to the front of the queue, so add them in reverse order.
                    for command in (0..repeat.times).flat_map(|_| repeat.commands.iter().rev()) {
                        put_back(command.clone());
                    }
                    continue;
                }
                Command::Unresolved(command) => {
                    put_back(resolve(&command)?);
                    continue;
                }
                Command::At { at, events, action } => {
                    put_back(Command::Act { action, background: true });
                    Step::PassTo { at, events }
                }
                Command::Curl(Curl::Send { operation, via }) => {
                    Step::Curl { action: action_of(YOU, operation.clone(), via), operation }
                }
                Command::Curl(Curl::Listed(response)) => Step::Listed(response),
                Command::Curl(Curl::Rejected(response)) => Step::BadCurl(response),
                Command::Cluster(config, simulation_version) => {
                    Step::NewCluster(config, simulation_version.or(self.implied_simulation_version))
                }
                Command::Act { action, background } => {
                    // The timer isn't one of the user's clients, so there's no response to wait for.
                    let is_expiry = action.asker() == Some(ClientId::TIMER);
                    Step::Act { action, background: background || is_expiry }
                }
                Command::Together(actions) => Step::ActAll(actions),
                Command::Wait(wait) => Step::Wait(wait),
                Command::Expect(expect) => Step::Check(expect),
                Command::Why(question) => Step::Why(question),
                Command::Help => Step::Help,
            };
            return Ok(Some(step));
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use kvorum_raft::NodeId;

    use super::*;

    #[test]
    fn a_repeated_alias_is_resolved_anew_each_time() {
        let text = "# A comment.\n repeat 2 { kill leader; heal }";
        let mut script = Interpreter::parse(text).unwrap();

        // The leader is n1 the first time that the alias is resolved, and n2 the second time.
        let leader = Cell::new(0);
        let resolve = |command: &UnresolvedCommand| {
            leader.set(leader.get() + 1);
            command.resolve_for(Some(NodeId(leader.get())), Vec::new())
        };

        let steps: Vec<Step> = std::iter::from_fn(|| script.next_step(resolve).unwrap()).collect();

        let act = |action| Step::Act { action, background: false };
        let line = Step::Line("repeat 2 { kill leader; heal }".to_string());
        let kill = |node| act(Action::Kill(NodeId(node)));
        assert_eq!(steps, [line, kill(1), act(Action::Heal), kill(2), act(Action::Heal)]);
        assert_eq!(script.line(), 2);
    }
}
