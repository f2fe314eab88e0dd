//! The console's state: its printed lines, its pending requests, and its running script.

use std::collections::VecDeque;

use kvorum_api::ApiResponse;
use kvorum_determinism::bounded::push_bounded;
use kvorum_determinism::sorted::SortedMap;
use kvorum_determinism::time::Time;
use kvorum_script::{Answers, Command, Interpreter, PendingWait, WaitTarget};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Action, Answer, RequestId, RequestTrace};

use crate::Problem;
use crate::projection::request_trace::reported_revision;
use crate::view::{ConsoleKind, ConsoleLine, Explanation, ScriptProgress, truncate_excerpt};

/// How many lines of scrollback the console keeps.
const MAX_LINES: usize = 500;

/// The format in which a response is printed.
#[derive(Clone, Copy, Debug)]
pub(super) enum AnswerStyle {
    Plain,
    Curl,
}

/// A request that was sent from the console and is waiting for its response.
#[derive(Clone, Copy, Debug)]
struct PendingRequest {
    style: AnswerStyle,
    /// The line ID that the response will get if nothing else is printed first.
    next_line_id: u64,
}

#[derive(Debug)]
pub(super) struct RunningScript {
    pub(super) interpreter: Interpreter,
    /// What the script is waiting for before it runs its next line.
    pub(super) wait: Option<PendingWait>,
    /// Whether the playground was playing before the script started.
    pub(super) was_playing: bool,
}

impl RunningScript {
    pub(super) fn is_one_line(&self) -> bool {
        self.interpreter.line_count() == 1
    }

    /// Adds the current line number to a problem, unless the script has only one line.
    pub(super) fn add_line_number(&self, problem: Problem) -> Problem {
        if self.is_one_line() {
            problem
        } else {
            Problem::InScript(self.interpreter.line(), Box::new(problem))
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Console {
    lines: VecDeque<ConsoleLine>,
    next_line_id: u64,
    pending_requests: SortedMap<RequestId, PendingRequest>,
    /// The latest responses, which `expect` and `wait` commands can check.
    answers: Answers,
    pub(super) script: Option<RunningScript>,
    /// Whether output is suppressed. A single `logs` line expands to many commands, whose output
    /// would flood the console.
    pub(super) is_muted: bool,
}

impl Console {
    /// The lines starting at ID `from`, or at the oldest one that's still kept.
    pub(crate) fn lines(&self, from: u64) -> impl DoubleEndedIterator<Item = &ConsoleLine> {
        let oldest_id = self.next_line_id - self.lines.len() as u64;
        let start = usize::try_from(from.saturating_sub(oldest_id)).unwrap_or(usize::MAX);
        self.lines.range(start.min(self.lines.len())..)
    }

    /// Parses a script and makes it the running script, without executing any of it yet.
    pub(super) fn start_script(&mut self, text: &str, was_playing: bool) -> Result<(), Problem> {
        if self.script.is_some() {
            return Err(Problem::ScriptRuns);
        }
        let interpreter = Interpreter::parse(text).map_err(Problem::Mistake)?;

        // The app saves the current run before an input replaces it. It wouldn't get that chance if
        // the run were replaced in the middle of a script.
        for (line_number, command) in interpreter.commands().iter().skip(1) {
            if matches!(command, Command::Cluster(..)) {
                return Err(Problem::LateCluster(*line_number));
            }
        }

        self.script = Some(RunningScript { interpreter, wait: None, was_playing });
        Ok(())
    }

    /// Stops the running script, if there is one, and prints a notice. Returns the stopped script.
    pub(super) fn stop_script(&mut self) -> Option<RunningScript> {
        let script = self.script.take()?;
        let notice = if script.is_one_line() {
            "stopped".to_string()
        } else {
            format!("the script was stopped at line {}", script.interpreter.line())
        };
        self.print_output(notice);
        Some(script)
    }

    pub(crate) fn script_progress(&self) -> Option<ScriptProgress> {
        let interpreter = &self.script.as_ref()?.interpreter;
        Some(ScriptProgress { line: interpreter.line(), lines: interpreter.line_count() })
    }

    /// Whether the script is on a `logs` line, which sets up the nodes' logs.
    pub(super) fn is_setting_logs(&self) -> bool {
        self.script.as_ref().is_some_and(|script| script.interpreter.sets_logs())
    }

    /// When the script's current wait ends or times out, if it's waiting.
    pub(crate) fn script_deadline(&self) -> Option<Time> {
        let wait = self.script.as_ref()?.wait.as_ref()?;
        Some(wait.deadline())
    }

    /// Ends the script's wait if the latest event satisfied it, and returns whether it did.
    /// `finished_requests` are the requests that the event completed.
    pub(super) fn poll_wait(&mut self, run: &mut Run, finished_requests: &[RequestTrace]) -> bool {
        let Some(script) = &mut self.script else { return false };

        let last_answer = self.answers.of_last_asker();
        let satisfied =
            script.wait.take_if(|wait| wait.is_over(run, finished_requests, last_answer));
        let Some(wait) = satisfied else { return false };

        self.print_finished_wait(&wait, run.cluster().now());
        true
    }

    /// Prints how long a wait took, given that it ended at `now`.
    pub(super) fn print_finished_wait(&mut self, wait: &PendingWait, now: Time) {
        let elapsed = now.since(wait.since);
        match &wait.what {
            // The response is printed anyway, so there's nothing to add.
            WaitTarget::Answer(_) => {}
            WaitTarget::End => self.print_output(format!("waited {elapsed}")),
            WaitTarget::Met(condition) => {
                self.print_output(format!("waited {} for {condition}", Time::ZERO + elapsed));
            }
        }
    }

    /// Arranges for a request's response to be printed when it arrives.
    pub(super) fn track_request(&mut self, id: RequestId, style: AnswerStyle) {
        if !self.is_muted {
            let request = PendingRequest { style, next_line_id: self.next_line_id };
            self.pending_requests.insert(id, request);
        }
    }

    /// Records the response to a manually sent request, and prints it if the console sent it.
    pub(crate) fn on_answer(&mut self, request: &RequestTrace, answer: &Answer) {
        if let Some(pending) = self.pending_requests.remove(&request.id) {
            match pending.style {
                AnswerStyle::Plain => self.print_plain_answer(request, answer, pending),
                AnswerStyle::Curl => {
                    self.print_curl(ApiResponse::of(&request.operation, answer, request.revision))
                }
            }
        }

        self.answers.finished(request);
    }

    /// Prints a response, with enough context for the user to tell which request it belongs to.
    fn print_plain_answer(
        &mut self,
        request: &RequestTrace,
        answer: &Answer,
        pending: PendingRequest,
    ) {
        let mut parts = Vec::new();
        if !request.client.is_own() {
            parts.push(request.client_name());
        }

        let directly_follows_request = pending.next_line_id == self.next_line_id;
        if !directly_follows_request {
            parts.push(request.operation.to_string());
        }

        if request.operation.needs_revisions()
            && let Some(revision) = reported_revision(request)
        {
            parts.push(format!("{answer} (revision {revision})"));
        } else {
            parts.push(answer.to_string());
        }
        self.print(ConsoleKind::Output, parts.join(": "));
    }

    /// Records an action so that `last_answer` knows which client sent the most recent request.
    pub(crate) fn on_action(&mut self, action: &Action) {
        self.answers.did(action);
    }

    /// The latest response to the client that sent the most recent request.
    pub(crate) fn last_answer(&self) -> Option<&Answer> {
        self.answers.of_last_asker()
    }

    /// Forgets all requests and responses. After a jump to another instant or run, the pending
    /// responses would never arrive.
    pub(crate) fn forget_requests(&mut self) {
        self.pending_requests.clear();
        self.answers = Answers::default();
    }

    pub(super) fn print_curl(&mut self, response: ApiResponse) {
        let kind = if response.is_success() { ConsoleKind::Output } else { ConsoleKind::Error };
        for line in response.into_lines() {
            self.print(kind, line);
        }
    }

    /// Prints an explanation, with one line for each event.
    pub(crate) fn print_explanation(&mut self, explanation: &Explanation) {
        for line in explanation.lines() {
            self.print(ConsoleKind::Output, line);
        }
    }

    /// Echoes what the user typed.
    pub(crate) fn print_input(&mut self, text: &str) {
        let lines: Vec<String> = text.split('\n').map(shorten_if_program).collect();
        self.print(ConsoleKind::Input, lines.join("\n"));
    }

    pub(crate) fn print_output(&mut self, text: String) {
        if !self.is_muted {
            self.print(ConsoleKind::Output, text);
        }
    }

    /// Prints an error, and unmutes the console in case the error interrupted a `logs` line.
    pub(crate) fn print_error(&mut self, problem: &Problem) {
        self.is_muted = false;
        self.print(ConsoleKind::Error, problem.to_string());
    }

    /// Prints the error in `result`, if there is one, and returns `result` unchanged.
    pub(super) fn print_if_failed(&mut self, result: Result<(), Problem>) -> Result<(), Problem> {
        result.inspect_err(|problem| self.print_error(problem))
    }

    fn print(&mut self, kind: ConsoleKind, text: String) {
        let line = ConsoleLine { id: self.next_line_id, kind, text };
        push_bounded(&mut self.lines, line, MAX_LINES);
        self.next_line_id += 1;
    }
}

/// Truncates a `program` command, since it contains the program's entire source code. Other lines
/// are returned unchanged.
fn shorten_if_program(line: &str) -> String {
    // The command name comes before any quoted text, but it may follow a prefix such as `at 5s`.
    let before_quotes = line.split('"').next().unwrap_or_default();
    let mut words = before_quotes.split(' ');
    let command = words.find(|word| *word != "at" && word.starts_with(char::is_alphabetic));

    if command == Some("program") { truncate_excerpt(line.to_string()) } else { line.to_string() }
}
