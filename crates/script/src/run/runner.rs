//! Executes scripts at full speed, and collects a transcript of the events.

use kvorum_api::ApiResponse;
use kvorum_determinism::text::shortened;
use kvorum_determinism::time::Time;
use kvorum_raft::store::Revision;
use kvorum_sim::check::{Run, Violation};
use kvorum_sim::cluster::{
    Action, ActionError, Answer, ClusterConfig, Fact, Operation, RequestId, warning_after,
};
use kvorum_sim::program::Source;

use super::answers::Answers;
use super::event_json::{self, Event};
use super::interpreter::{Interpreter, Step};
use crate::checks::expect::UnmetExpectation;
use crate::checks::wait::{PendingWait, WaitTimeout};
use crate::recording::replay::{has_event_by, rest};
use crate::recording::{Instant, Recording, TimedAction};
use crate::syntax::aliases::AliasError;
use crate::syntax::error::Mistake;
use crate::syntax::grammar::help_lines;
use crate::syntax::{Command, Condition, Expect, Wait};

/// Longer sentences are truncated in the transcript.
const MAX_SENTENCE_CHARS: usize = 200;

/// Why a script stopped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Failure {
    /// A line has a syntax error.
    #[error("{0}")]
    Mistake(Mistake),
    /// The cluster rejected an action.
    #[error("line {line}: {error}")]
    Rejected { line: usize, error: ActionError },
    /// An expectation wasn't met.
    #[error("line {line}: not as expected: {unmet}")]
    Unmet { line: usize, unmet: UnmetExpectation },
    /// A wait timed out.
    #[error("line {line}: {timeout}")]
    WaitTimedOut { line: usize, timeout: WaitTimeout },
    /// `leader` or `all` matches no node.
    #[error("line {line}: {error}")]
    NoSuchNode { line: usize, error: AliasError },
    /// The run never reaches the time and event count on an `at` line, so the line must have been
    /// recorded in a different run.
    #[error(
        "line {line}: this line was recorded in a different run, and the current run never reaches \
         that moment"
    )]
    Diverged { line: usize },
    /// A `curl` request is invalid.
    #[error("line {line}: {body}")]
    BadRequest { line: usize, body: String },
}

/// Executes scripts on its own simulated cluster.
#[derive(Debug)]
pub struct Runner {
    run: Run,
    /// The violations in runs that a later `cluster` command has replaced.
    earlier_violations: Vec<(Time, Violation)>,
    /// The first violation in one of those runs that the script didn't expect.
    earlier_unexpected_violation: Option<(Time, Violation)>,
    /// Whether the script has expected a violation in the current cluster.
    expects_violation: bool,
    /// The actions that have been performed on the current cluster.
    performed_actions: Vec<PerformedAction>,
    answers: Answers,
    transcript: Vec<String>,
    verbosity: Verbosity,
    /// The program that the nodes of each cluster run instead of Raft.
    program: Option<Source>,
}

/// An action that a script performed, with its event count and time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PerformedAction {
    pub events: u64,
    pub at: Time,
    pub action: Action,
}

/// The level of detail of the transcript.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Verbosity {
    /// The event log, without the details.
    #[default]
    Summary,
    /// The full event log.
    Details,
    /// Every event, as one JSON object per line.
    Events,
}

impl Default for Runner {
    fn default() -> Self {
        Self::new(Verbosity::default())
    }
}

impl Runner {
    /// Creates a runner with a five-node cluster, which a `cluster` command can replace.
    pub fn new(verbosity: Verbosity) -> Self {
        Self {
            run: Run::new(ClusterConfig { nodes: 5, seed: 1 }),
            earlier_violations: Vec::new(),
            earlier_unexpected_violation: None,
            expects_violation: false,
            performed_actions: Vec::new(),
            answers: Answers::default(),
            transcript: Vec::new(),
            verbosity,
            program: None,
        }
    }

    /// Creates a runner in which every cluster's nodes run `program` instead of the built-in Raft.
    pub fn with_program(verbosity: Verbosity, program: Source) -> Self {
        Self { program: Some(program), ..Self::new(verbosity) }
    }

    /// Executes a script until it ends or a line fails. If the script has a syntax error, nothing
    /// is executed.
    pub fn run_script(&mut self, text: &str) -> Result<(), Failure> {
        let mut script = Interpreter::parse(text).map_err(Failure::Mistake)?;

        // A `cluster` command loads the program itself, but the default cluster needs it too.
        let is_unused = self.performed_actions.is_empty() && self.run.cluster().events() == 0;
        let starts_with_cluster =
            matches!(script.commands().front(), Some((_, Command::Cluster(..))));
        if is_unused && !starts_with_cluster {
            self.load_program(1)?;
        }

        while let Some(step) = script
            .next_step_in(self.run.cluster())
            .map_err(|error| Failure::NoSuchNode { line: script.line(), error })?
        {
            self.perform(script.line(), step)?;
        }
        Ok(())
    }

    pub fn run(&self) -> &Run {
        &self.run
    }

    /// The violations in every cluster that the script has created, each with its time.
    pub fn violations(&self) -> impl Iterator<Item = &(Time, Violation)> {
        self.earlier_violations.iter().chain(self.run.violations())
    }

    /// Returns the first violation in a cluster where the script didn't expect one.
    ///
    /// One mistake usually violates several properties, so expecting any of them allows them all.
    pub fn unexpected_violation(&mut self) -> Option<(Time, Violation)> {
        if self.earlier_unexpected_violation.is_some() || self.expects_violation {
            return self.earlier_unexpected_violation;
        }

        // The checks after each event can miss a change in the middle of a log.
        self.run.audit();
        self.run.violation().copied()
    }

    /// The actions that have been performed on the current cluster.
    pub fn done(&self) -> &[PerformedAction] {
        &self.performed_actions
    }

    /// The most recent response received by the client that sent the latest request.
    pub fn answer(&self) -> Option<&Answer> {
        self.answers.of_last_asker()
    }

    pub fn into_run(self) -> Run {
        self.run
    }

    /// Removes and returns the lines that were added to the transcript since the last call.
    pub fn take_story(&mut self) -> Vec<String> {
        std::mem::take(&mut self.transcript)
    }

    /// Performs one step of a script. `line` is the line number to report if the step fails.
    fn perform(&mut self, line: usize, step: Step) -> Result<(), Failure> {
        for _ in 0..step.awaited_events(self.run.cluster()) {
            self.process_event();
            self.record_answers(None);
        }

        if step.expects_violation() {
            self.expects_violation = true;
        }

        match step {
            Step::Line(text) => self.transcript.push(match self.verbosity {
                Verbosity::Events => event_json::text_line("command", &text),
                Verbosity::Summary | Verbosity::Details => format!("> {text}"),
            }),
            Step::NewCluster(cluster_config, simulation_version) => {
                self.earlier_unexpected_violation = self.unexpected_violation();
                self.expects_violation = false;
                self.earlier_violations.extend_from_slice(self.run.violations());
                self.run = Run::with_simulation_version(
                    cluster_config,
                    simulation_version.unwrap_or_default(),
                );
                self.performed_actions.clear();
                self.load_program(line)?;
            }
            Step::Act { action, background } => {
                let request = self.apply(line, &action)?;
                if !background && let Some(request) = request {
                    self.wait_for_answer(line, request)?;
                }
                self.print(warning_after(&action, self.run.cluster()).map(str::to_string));
            }
            Step::ActAll(actions) => {
                // Check them all first, so that none is performed if any would be rejected.
                let result = self.run.cluster().check_all(&actions);
                result.map_err(|error| Failure::Rejected { line, error })?;
                for action in &actions {
                    self.apply(line, action)?;
                }
            }
            Step::Curl { action, operation } => {
                if let Some(request) = self.apply(line, &action)? {
                    let (answer, revision) = self.wait_for_answer(line, request)?;
                    self.print(ApiResponse::of(&operation, &answer, revision).into_lines());
                }
            }
            Step::Listed(answer) => self.print(answer.into_lines()),
            Step::BadCurl(answer) => {
                return Err(Failure::BadRequest { line, body: answer.into_text() });
            }
            Step::PassTo { at, events } => self.advance_to(line, at, events)?,
            Step::Wait(wait) => self.wait(line, &PendingWait::new(wait, self.now()))?,
            Step::Check(expect) => expect
                .check(&mut self.run, self.answers.of_last_asker())
                .map_err(|unmet| Failure::Unmet { line, unmet })?,
            Step::Why(_) => self.print(["`why` only works in the console".to_string()]),
            Step::Help => self.print(help_lines()),
        }
        Ok(())
    }

    /// Loads the runner's program, if it has one, onto every node of a new cluster.
    fn load_program(&mut self, line: usize) -> Result<(), Failure> {
        if let Some(source) = self.program.clone() {
            self.apply(line, &Action::Program { nodes: Vec::new(), source })?;
        }
        Ok(())
    }

    /// Advances the run to the time `at`, and to exactly `events` events if that's given. Fails if
    /// the run never passes through that moment. `line` is the line to report.
    pub fn advance_to(
        &mut self,
        line: usize,
        at: Time,
        events: Option<u64>,
    ) -> Result<(), Failure> {
        let needs_events = |run: &Run| events.is_none_or(|count| run.cluster().events() < count);
        while needs_events(&self.run) && has_event_by(&mut self.run, at) {
            self.process_event();
            self.record_answers(None);
        }

        let cluster = self.run.cluster_mut();
        let has_wrong_count = events.is_some_and(|count| cluster.events() != count);
        let is_too_late = cluster.now() > at;
        if has_wrong_count || is_too_late || cluster.next_time().is_some_and(|next| next < at) {
            return Err(Failure::Diverged { line });
        }

        rest(&mut self.run, at);
        Ok(())
    }

    /// Applies an action and records it. Returns the ID of the request that it sent, if any.
    fn apply(&mut self, line: usize, action: &Action) -> Result<Option<RequestId>, Failure> {
        let cluster = self.run.cluster();
        let events = cluster.events();
        let at = cluster.now();
        let sent_before = cluster.network().sent();

        let result = self.run.apply(action);
        self.transcribe(None, sent_before);
        let request = result.map_err(|error| Failure::Rejected { line, error })?;

        self.performed_actions.push(PerformedAction { events, at, action: action.clone() });
        self.answers.did(action);
        // Killing a client ends its requests.
        self.record_answers(None);
        Ok(request)
    }

    /// Processes the cluster's next event and adds it to the transcript.
    fn process_event(&mut self) {
        let sent_before = self.run.cluster().network().sent();
        let event = match self.verbosity {
            Verbosity::Events => Event::peek(self.run.cluster_mut()),
            Verbosity::Summary | Verbosity::Details => None,
        };

        self.run.step();
        self.transcribe(event, sent_before);
    }

    /// Adds the effects of the latest event or action to the transcript. Only the JSON format uses
    /// `event` and `sent_before`, the number of messages that had been sent beforehand.
    fn transcribe(&mut self, event: Option<Event>, sent_before: u64) {
        let has_programs = self.run.cluster().has_programs();
        let shows_details = self.verbosity != Verbosity::Summary;
        let is_shown = |fact: &Fact| shows_details || !fact.what.is_detail();
        let facts = self.run.cluster_mut().take_facts().filter(is_shown);

        if self.verbosity == Verbosity::Events {
            let sentences: Vec<String> = facts.map(|fact| describe(&fact, has_programs)).collect();
            let json = event_json::event_line(event, self.run.cluster(), sent_before, &sentences);
            self.transcript.push(json);
        } else {
            let lines = facts.map(|fact| format!("{} {}", fact.at, describe(&fact, has_programs)));
            self.transcript.extend(lines);
        }
    }

    /// Adds a command's output to the transcript.
    fn print(&mut self, lines: impl IntoIterator<Item = String>) {
        for line in lines {
            self.transcript.push(match self.verbosity {
                Verbosity::Events => event_json::text_line("output", &line),
                Verbosity::Summary | Verbosity::Details => line,
            });
        }
    }

    /// Processes events until `request` gets a response, or fails after [`Wait::LIMIT`] plus the
    /// time that a watch may wait.
    fn wait_for_answer(
        &mut self,
        line: usize,
        request: RequestId,
    ) -> Result<(Answer, Option<Revision>), Failure> {
        let deadline = self.now() + Wait::LIMIT + Operation::MAX_WAIT;
        while has_event_by(&mut self.run, deadline) {
            self.process_event();
            if let Some(answer) = self.record_answers(Some(request)) {
                return Ok(answer);
            }
        }

        let what = "a response".to_string();
        let timeout = WaitTimeout { limit: Wait::LIMIT, what, instead: None };
        Err(Failure::WaitTimedOut { line, timeout })
    }

    /// Processes events until the wait's condition is met or its deadline passes. Reaching the
    /// deadline is a failure unless the script was waiting for a fixed duration.
    fn wait(&mut self, line: usize, wait: &PendingWait) -> Result<(), Failure> {
        let deadline = wait.deadline();
        while !wait.is_over(&mut self.run, &[], self.answers.of_last_asker()) {
            if !has_event_by(&mut self.run, deadline) {
                let timeout = wait.timeout_error(&mut self.run, self.answers.of_last_asker());
                rest(&mut self.run, deadline);
                return match timeout {
                    Some(timeout) => Err(Failure::WaitTimedOut { line, timeout }),
                    None => Ok(()),
                };
            }

            self.process_event();
            self.record_answers(None);
        }
        Ok(())
    }

    /// Records the responses to the requests that have finished, and returns the response to
    /// `awaited` if it's among them.
    fn record_answers(&mut self, awaited: Option<RequestId>) -> Option<(Answer, Option<Revision>)> {
        let mut awaited_request = None;
        for request in self.run.cluster_mut().take_finished() {
            if Some(request.id) == awaited {
                awaited_request = Some(request);
            } else {
                self.answers.finished(&request);
            }
        }

        // Record this one last, so that `expect answer` sees it even if one of the same client's
        // background requests finished in the same event.
        let request = awaited_request?;
        self.answers.finished(&request);
        let (_, answer) = request.answer?;
        Some((answer, request.revision))
    }

    /// The current cluster time.
    pub fn now(&self) -> Time {
        self.run.cluster().now()
    }
}

impl Step {
    /// Whether this step is `expect violates` or `wait until violates`.
    pub fn expects_violation(&self) -> bool {
        matches!(
            self,
            Self::Check(Expect::Violates(_))
                | Self::Wait(Wait::Until { condition: Condition::Met(Expect::Violates(_)), .. })
        )
    }
}

/// Returns the transcript's sentence for a fact. Custom programs might not have leaders, terms, or
/// logs, so their clusters get more general wording where there is any.
fn describe(fact: &Fact, has_programs: bool) -> String {
    let general_sentence = if has_programs { fact.what.in_general_words() } else { None };
    let sentence = general_sentence.unwrap_or_else(|| fact.what.to_string());
    shortened(sentence, MAX_SENTENCE_CHARS)
}

/// Processes and checks up to `events` events without recording facts. The benchmarks measure this.
pub fn spin(run: &mut Run, events: u64) {
    run.cluster_mut().be_quiet();
    for _ in 0..events {
        if run.step().is_none() {
            return;
        }
    }
}

impl Recording {
    /// Creates a recording of everything that `runner` has done to its current cluster.
    pub fn of(runner: &Runner) -> Self {
        let to_timed = |PerformedAction { events, at, action }: &PerformedAction| TimedAction {
            when: Instant { events: *events, at: *at },
            action: action.clone(),
        };
        let cluster_config = runner.run().cluster().cluster_config();
        Self { cluster_config, actions: runner.done().iter().map(to_timed).collect() }
    }
}
