//! Turns a script into steps for its host.
//!
//! The interpreter keeps the place in the script, unrolls `repeat`, resolves `leader` and `all`,
//! and splits `at` into its two parts. It has no cluster and no clock: a host asks for the next
//! [`Step`], performs it in its own kind of time, and asks again. The hosts are
//! [`Runner`](crate::run::runner::Runner), a playground, and a cluster of real processes.

use std::collections::VecDeque;

use kvorum_determinism::time::Time;
use kvorum_raft::Behavior;
use kvorum_sim::cluster::{Action, Cluster, ClusterConfig, Operation, YOU};

use crate::http::{Curl, CurlAnswer, action_of};
use crate::recording::VERSION;
use crate::syntax::aliases::{AliasError, UnresolvedCommand};
use crate::syntax::error::Mistake;
use crate::syntax::parse::statements;
use crate::syntax::question::Question;
use crate::syntax::{Command, Expect, Statement, Wait};

/// One thing that a script asks of its host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// A line with this text begins.
    Line(String),
    /// Starts a new cluster with this behavior, or with the newest.
    NewCluster(ClusterConfig, Option<Behavior>),
    /// Performs an action. Unless it is in the background, the next step follows its answer.
    Act { action: Action, background: bool },
    /// Performs several actions together.
    ActAll(Vec<Action>),
    /// Sends a request, waits for its answer, and prints that as `curl` does.
    Curl { action: Action, operation: Operation },
    /// Prints the answer to a `curl` request that lists keys.
    Listed(CurlAnswer),
    /// Reports a malformed `curl` request.
    BadCurl(CurlAnswer),
    /// Lets time pass up to `at` and, if given, to exactly this event count.
    PassTo { at: Time, events: Option<u64> },
    /// Lets time pass.
    Wait(Wait),
    /// Checks the current state.
    Check(Expect),
    /// Asks for the causes of a node's state.
    Why(Question),
    /// Lists the commands.
    Help,
}

impl Step {
    /// The step of a single command in a simulated cluster; `None` for `repeat` and `at`, which
    /// have several.
    pub fn of(command: Command, cluster: &Cluster) -> Result<Option<Self>, AliasError> {
        if matches!(command, Command::Repeat(_) | Command::At { .. }) {
            return Ok(None);
        }
        Interpreter { rest: [(0, command)].into(), ..Interpreter::default() }.next_step_in(cluster)
    }

    /// The number of events that a host must handle before this step. An action on a message waits
    /// until its sender has sent it, and an expectation until a delivered message has arrived.
    pub fn awaited_events(&self, cluster: &Cluster) -> u64 {
        match self {
            Self::Act { action: Action::Mail { which, .. }, .. } => {
                cluster.events_until_sent(*which)
            }
            Self::Check(_) => cluster.events_until_settled(),
            _ => 0,
        }
    }
}

/// A script that is being run.
#[derive(Debug, Default)]
pub struct Interpreter {
    lines: Vec<String>,
    rest: VecDeque<(usize, Command)>,
    line: usize,
    /// The numbers of the lines with `logs`.
    logs_lines: Vec<usize>,
    /// The behavior of a `cluster` line that names none. A recording omits only the first; a script
    /// gets the newest.
    implied_behavior: Option<Behavior>,
}

impl Interpreter {
    /// Parses a whole script, so that a syntax error is found before the first step.
    pub fn parse(text: &str) -> Result<Self, Mistake> {
        let mut script = Self {
            lines: text.lines().map(|line| line.trim().to_string()).collect(),
            implied_behavior: text.starts_with(VERSION).then_some(Behavior::FIRST),
            ..Self::default()
        };
        for numbered in statements(text) {
            match numbered? {
                (line, Statement::Command(command)) => script.rest.push_back((line, command)),
                (line, Statement::Logs(commands)) => {
                    script.logs_lines.push(line);
                    script.rest.extend(commands.into_iter().map(|command| (line, command)));
                }
            }
        }
        Ok(script)
    }

    /// The remaining commands, each with its line number.
    pub fn commands(&self) -> &VecDeque<(usize, Command)> {
        &self.rest
    }

    /// The number of the current line; 0 before the first.
    pub fn line(&self) -> usize {
        self.line
    }

    /// Whether the current line is a `logs`, whose history a page plays at once.
    pub fn sets_logs(&self) -> bool {
        self.logs_lines.contains(&self.line)
    }

    /// The number of lines of the text, including empty ones.
    pub fn line_count(&self) -> usize {
        self.lines.len()
    }

    /// The next step in a simulated cluster, or `None` at the end. Fails if an alias matches no
    /// node.
    pub fn next_step_in(&mut self, cluster: &Cluster) -> Result<Option<Step>, AliasError> {
        self.next_step(|command| command.resolve(cluster))
    }

    /// The next step, or `None` at the end. `resolve` replaces the aliases in a command, just
    /// before it runs.
    pub fn next_step<E>(
        &mut self,
        resolve: impl Fn(&UnresolvedCommand) -> Result<Command, E>,
    ) -> Result<Option<Step>, E> {
        while let Some((line, command)) = self.rest.pop_front() {
            let mut put_back = |command| self.rest.push_front((line, command));
            if self.line != line {
                self.line = line;
                put_back(command);
                return Ok(Some(Step::Line(self.lines[line - 1].clone())));
            }
            return Ok(Some(match command {
                Command::Repeat(repeat) => {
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
                Command::Curl(Curl { call: Ok(operation), via }) => {
                    Step::Curl { action: action_of(YOU, operation.clone(), via), operation }
                }
                Command::Curl(Curl { call: Err(answer), .. }) if answer.status == 200 => {
                    Step::Listed(answer)
                }
                Command::Curl(Curl { call: Err(answer), .. }) => Step::BadCurl(answer),
                Command::Cluster(config, behavior) => {
                    Step::NewCluster(config, behavior.or(self.implied_behavior))
                }
                Command::Act { action, background } => Step::Act { action, background },
                Command::Together(actions) => Step::ActAll(actions),
                Command::Wait(wait) => Step::Wait(wait),
                Command::Expect(expect) => Step::Check(expect),
                Command::Why(question) => Step::Why(question),
                Command::Help => Step::Help,
            }));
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
