//! Executes scripts at full speed, and collects a transcript of the events.

use std::fmt;

use kvorum_determinism::text::shortened;
use kvorum_determinism::time::Time;
use kvorum_sim::check::{Run, Violation};
use kvorum_sim::cluster::{
    Action, ActionError, Answer, ClusterConfig, Fact, RequestId, warning_after,
};
use kvorum_sim::program::Source;

use super::answers::Answers;
use super::event_json::{self, Event};
use crate::checks::expect::UnmetExpectation;
use crate::checks::wait::{PendingWait, WaitTimeout};
use crate::http::http_answer;
use crate::recording::replay::{has_event_by, rest};
use crate::recording::{Instant, Recording, TimedAction};
use crate::run::interpreter::{Interpreter, Step};
use crate::syntax::aliases::AliasError;
use crate::syntax::error::Mistake;
use crate::syntax::grammar::help_lines;
use crate::syntax::{Command, Wait};

/// Longer sentences are truncated in the transcript.
const MAX_SENTENCE_CHARS: usize = 200;

/// Why a script stopped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// A line that can't be read.
    Mistake(Mistake),
    /// An action that can't be done.
    Refused { line: usize, refused: ActionError },
    /// An expectation that is not met.
    Unmet { line: usize, unmet: UnmetExpectation },
    /// A wait timed out.
    Waited { line: usize, in_vain: WaitTimeout },
    /// `leader` or `all` matches no node.
    Nobody { line: usize, nobody: AliasError },
    /// The run does not reach the time and event count of an `at` line, which must belong to
    /// another run.
    Diverged { line: usize },
    /// A malformed `curl` request.
    BadRequest { line: usize, body: String },
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mistake(mistake) => mistake.fmt(f),
            Self::Refused { line, refused } => write!(f, "line {line}: {refused}"),
            Self::Unmet { line, unmet } => write!(f, "line {line}: not as expected: {unmet}"),
            Self::Waited { line, in_vain } => write!(f, "line {line}: {in_vain}"),
            Self::Nobody { line, nobody } => write!(f, "line {line}: {nobody}"),
            Self::Diverged { line } => write!(
                f,
                "line {line}: this line was recorded in a different run, and the current run never \
                 reaches that moment"
            ),
            Self::BadRequest { line, body } => write!(f, "line {line}: {body}"),
        }
    }
}

impl std::error::Error for Failure {}

/// Executes commands on a run of its own.
#[derive(Debug)]
pub struct Runner {
    run: Run,
    /// The violations in runs that a later `cluster` command has replaced.
    earlier_violations: Vec<(Time, Violation)>,
    done: Vec<PerformedAction>,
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
    /// Sentences, without details.
    #[default]
    Summary,
    /// All sentences.
    Details,
    /// Every event, each as one JSON object.
    Events,
}

impl Default for Runner {
    fn default() -> Self {
        Self::new(Verbosity::default())
    }
}

impl Runner {
    /// A runner with a cluster of five nodes.
    pub fn new(verbosity: Verbosity) -> Self {
        let run = Run::new(ClusterConfig { nodes: 5, seed: 1 });
        let (done, transcript) = (Vec::new(), Vec::new());
        Self {
            run,
            earlier_violations: Vec::new(),
            done,
            answers: Answers::default(),
            transcript,
            verbosity,
            program: None,
        }
    }

    /// A runner whose nodes run this program instead of Raft, from the beginning of each cluster.
    pub fn with_program(verbosity: Verbosity, program: Source) -> Self {
        Self { program: Some(program), ..Self::new(verbosity) }
    }

    /// Executes a script. Stops at the first line that is refused, has a failed expectation, or
    /// times out. Syntax errors are found before anything is executed.
    pub fn run_script(&mut self, text: &str) -> Result<(), Failure> {
        let mut script = Interpreter::parse(text).map_err(Failure::Mistake)?;
        let is_new = self.done.is_empty() && self.run.cluster().events() == 0;
        if is_new && !matches!(script.commands().front(), Some((_, Command::Cluster(..)))) {
            self.start_program(1)?;
        }
        while let Some(step) = script
            .next_step_in(self.run.cluster())
            .map_err(|nobody| Failure::Nobody { line: script.line(), nobody })?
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

    /// All actions performed in the run.
    pub fn done(&self) -> &[PerformedAction] {
        &self.done
    }

    /// The last answer to the client that asked last.
    pub fn answer(&self) -> Option<&Answer> {
        self.answers.of_last_asker()
    }

    pub fn into_run(self) -> Run {
        self.run
    }

    /// Takes the transcript since the last call, one sentence per line.
    pub fn take_story(&mut self) -> Vec<String> {
        std::mem::take(&mut self.transcript)
    }

    fn perform(&mut self, line: usize, step: Step) -> Result<(), Failure> {
        for _ in 0..step.awaited_events(self.run.cluster()) {
            self.step();
            self.record_answers(None);
        }
        match step {
            Step::Line(text) => self.transcript.push(match self.verbosity {
                Verbosity::Events => event_json::note("command", &text),
                Verbosity::Summary | Verbosity::Details => format!("> {text}"),
            }),
            Step::NewCluster(cluster_config, behavior) => {
                self.earlier_violations.extend_from_slice(self.run.violations());
                self.run = Run::with_behavior(cluster_config, behavior.unwrap_or_default());
                self.done.clear();
                self.start_program(line)?;
            }
            Step::Act { action, background } => {
                if let Some(id) = self.act(line, &action)?.filter(|_| !background) {
                    self.wait_for_answer(line, id)?;
                }
                self.print(warning_after(&action, self.run.cluster()).map(str::to_string));
            }
            Step::ActAll(actions) => {
                let refused = self.run.cluster().check_all(&actions);
                refused.map_err(|refused| Failure::Refused { line, refused })?;
                for action in &actions {
                    self.act(line, action)?;
                }
            }
            Step::Curl { action, operation } => {
                if let Some(id) = self.act(line, &action)? {
                    let answer = self.wait_for_answer(line, id)?;
                    self.print(http_answer(&operation, &answer).lines());
                }
            }
            Step::Listed(answer) => self.print(answer.lines()),
            Step::BadCurl(answer) => return Err(Failure::BadRequest { line, body: answer.body }),
            Step::PassTo { at, events } => self.pass_to(line, at, events)?,
            Step::Wait(wait) => self.wait(line, &PendingWait::new(wait, self.now()))?,
            Step::Check(expect) => expect
                .check(&mut self.run, self.answers.of_last_asker())
                .map_err(|unmet| Failure::Unmet { line, unmet })?,
            Step::Why(_) => self.print(["`why` only works in the console".to_string()]),
            Step::Help => self.print(help_lines()),
        }
        Ok(())
    }

    /// Gives the nodes of a new cluster their program, if they have one.
    fn start_program(&mut self, line: usize) -> Result<(), Failure> {
        let Some(source) = self.program.clone() else { return Ok(()) };
        self.act(line, &Action::Program { nodes: Vec::new(), source }).map(drop)
    }

    /// Advances the run to `at` and, if given, to exactly this event count.
    fn pass_to(&mut self, line: usize, at: Time, events: Option<u64>) -> Result<(), Failure> {
        let wants_more = |run: &Run| events.is_none_or(|events| run.cluster().events() < events);
        while wants_more(&self.run) && has_event_by(&mut self.run, at) {
            self.step();
            self.record_answers(None);
        }
        let cluster = self.run.cluster_mut();
        let is_there = events.is_none_or(|events| cluster.events() == events);
        if !is_there || cluster.now() > at || cluster.next_time().is_some_and(|next| next < at) {
            return Err(Failure::Diverged { line });
        }
        rest(&mut self.run, at);
        Ok(())
    }

    fn act(&mut self, line: usize, action: &Action) -> Result<Option<RequestId>, Failure> {
        let cluster = self.run.cluster();
        let (events, at, sent) = (cluster.events(), cluster.now(), cluster.network().sent());
        let result = self.run.apply(action);
        self.transcribe(None, sent);
        if result.is_ok() {
            self.done.push(PerformedAction { events, at, action: action.clone() });
            self.answers.did(action);
        }
        result.map_err(|refused| Failure::Refused { line, refused })
    }

    fn step(&mut self) {
        let sent = self.run.cluster().network().sent();
        let traces = self.verbosity == Verbosity::Events;
        let event = if traces { Event::next(self.run.cluster_mut()) } else { None };
        self.run.step();
        self.transcribe(event, sent);
    }

    /// Adds the new facts to the transcript. `sent` is the number of messages sent before them.
    fn transcribe(&mut self, event: Option<Event>, sent: u64) {
        let details = self.verbosity != Verbosity::Summary;
        let has_programs = self.run.cluster().has_programs();
        let words = |fact: &Fact| {
            let general = has_programs.then(|| fact.what.in_general_words()).flatten();
            shortened(general.unwrap_or_else(|| fact.what.to_string()), MAX_SENTENCE_CHARS)
        };
        let facts =
            self.run.cluster_mut().take_facts().filter(|fact| details || !fact.what.is_detail());
        if self.verbosity == Verbosity::Events {
            let sentences: Vec<String> = facts.map(|fact| words(&fact)).collect();
            self.transcript.push(event_json::line(event, self.run.cluster(), sent, &sentences));
            return;
        }
        let sentence = |fact: Fact| format!("{} {}", fact.at, words(&fact));
        self.transcript.extend(facts.map(sentence));
    }

    /// Adds output that is not an event to the transcript.
    fn print(&mut self, lines: impl IntoIterator<Item = String>) {
        let traces = self.verbosity == Verbosity::Events;
        let lines = lines.into_iter();
        self.transcript.extend(
            lines.map(|line| if traces { event_json::note("output", &line) } else { line }),
        );
    }

    fn wait_for_answer(&mut self, line: usize, id: RequestId) -> Result<Answer, Failure> {
        // Background requests that end meanwhile appear in the transcript.
        let end = self.run.cluster().now() + Wait::LIMIT;
        while has_event_by(&mut self.run, end) {
            self.step();
            if let Some(answer) = self.record_answers(Some(id)) {
                return Ok(answer);
            }
        }
        let what = "a response".to_string();
        let in_vain = WaitTimeout { limit: Wait::LIMIT, what, instead: None };
        Err(Failure::Waited { line, in_vain })
    }

    fn wait(&mut self, line: usize, wait: &PendingWait) -> Result<(), Failure> {
        let end = wait.ends();
        while !wait.has_come(&mut self.run, &[], self.answers.of_last_asker()) {
            if !has_event_by(&mut self.run, end) {
                let timeout = wait.timeout_error(&mut self.run, self.answers.of_last_asker());
                rest(&mut self.run, end);
                return timeout.map_or(Ok(()), |in_vain| Err(Failure::Waited { line, in_vain }));
            }
            self.step();
            self.record_answers(None);
        }
        Ok(())
    }

    /// Records finished requests, and returns the answer to `awaited`. That one is recorded last,
    /// so it is its client's last answer.
    fn record_answers(&mut self, awaited: Option<RequestId>) -> Option<Answer> {
        let mut own = None;
        for request_trace in self.run.cluster_mut().take_finished() {
            let Some((_, answer)) = request_trace.answer else { continue };
            if Some(request_trace.id) == awaited {
                own = Some((request_trace.client, answer));
            } else {
                self.answers.ended(request_trace.client, &answer);
            }
        }
        let (client, answer) = own?;
        self.answers.ended(client, &answer);
        Some(answer)
    }

    /// The time of the run.
    pub fn now(&self) -> Time {
        self.run.cluster().now()
    }
}

/// Runs and judges `events` events without recording facts. The benchmarks measure this.
pub fn spin(run: &mut Run, events: u64) {
    run.cluster_mut().be_quiet();
    for _ in 0..events {
        if run.step().is_none() {
            return;
        }
    }
}

impl Recording {
    /// The recording of everything that a script has done so far.
    pub fn of(runner: &Runner) -> Self {
        let timed = |PerformedAction { events, at, action }: &PerformedAction| TimedAction {
            when: Instant { events: *events, at: *at },
            action: action.clone(),
        };
        let cluster_config = runner.run().cluster().cluster_config();
        Self { cluster_config, actions: runner.done().iter().map(timed).collect() }
    }
}
