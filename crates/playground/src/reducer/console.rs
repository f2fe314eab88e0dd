//! The console: executes lines of the script language while the cluster keeps playing.
//!
//! A typed request does not block; its answer is printed when it arrives. Waits and input of several lines run as a
//! script (`script_run.rs`).

use std::collections::VecDeque;

use kvorum_determinism::sorted::SortedMap;
use kvorum_script::{Answers, Command, CurlAnswer, Step, help_lines, parse_line, parse_script};
use kvorum_sim::cluster::{Action, Answer, RequestId, RequestTrace, YOU};
use kvorum_sim::counts::counted;

use crate::input::InputClass;
use crate::view::{ConsoleKind, ConsoleLine, Explanation, cut};
use crate::{Playground, Problem};

/// The maximum number of lines that are kept.
const MAX_LINES: usize = 500;

/// The format in which an answer is printed.
#[derive(Clone, Copy, Debug)]
enum AnswerStyle {
    Plain,
    Curl,
}

/// The lines of the console, and the requests that it waits for.
#[derive(Debug, Default)]
pub(crate) struct Console {
    lines: VecDeque<ConsoleLine>,
    next_id: u64,
    /// Pending requests, each with the id that its answer's line gets if nothing is printed in between.
    asked: SortedMap<RequestId, (AnswerStyle, u64)>,
    answers: Answers,
}

impl Console {
    pub(crate) fn lines(&self, from: u64) -> impl DoubleEndedIterator<Item = &ConsoleLine> {
        let first = self.next_id - self.lines.len() as u64;
        let skip = usize::try_from(from.saturating_sub(first)).unwrap_or(usize::MAX);
        self.lines.range(skip.min(self.lines.len())..)
    }

    /// Registers a request whose answer is to be printed.
    fn awaits(&mut self, id: RequestId, style: AnswerStyle) {
        self.asked.insert(id, (style, self.next_id));
    }

    /// Prints the answer to a manual request, if the request was made here.
    pub(crate) fn answered(&mut self, request_trace: &RequestTrace, answer: &Answer) {
        let client = request_trace.client;
        match self.asked.remove(&request_trace.id) {
            Some((AnswerStyle::Plain, next)) => {
                // If other lines were printed in between, repeat the request.
                let request = (next != self.next_id).then(|| request_trace.operation.to_string());
                let client = (client != YOU).then(|| client.to_string());
                let words = [client, request, Some(answer.to_string())];
                let words: Vec<String> = words.into_iter().flatten().collect();
                self.print(ConsoleKind::Output, words.join(": "));
            }
            Some((AnswerStyle::Curl, _)) => self.print_curl(&CurlAnswer::from_answer(answer)),
            None => {}
        }
        self.answers.ended(client, answer);
    }

    /// Records a performed action, so that `last_answer` knows which client asked last.
    pub(crate) fn did(&mut self, action: &Action) {
        self.answers.did(action);
    }

    /// The latest answer to the client that asked last.
    pub(crate) fn last_answer(&self) -> Option<&Answer> {
        self.answers.of_last_asker()
    }

    /// Forgets pending requests, whose answers will not arrive any more: the cluster was replaced.
    pub(crate) fn forget_requests(&mut self) {
        self.asked.clear();
        self.answers = Answers::default();
    }

    fn print_curl(&mut self, answer: &CurlAnswer) {
        let kind = if answer.status == 200 { ConsoleKind::Output } else { ConsoleKind::Error };
        for line in answer.lines() {
            self.print(kind, line);
        }
    }

    /// Prints an explanation: one line for each event.
    pub(crate) fn explained(&mut self, explanation: &Explanation) {
        for line in explanation.lines() {
            self.print(ConsoleKind::Output, line);
        }
    }

    /// Prints that the search for an explanation was canceled.
    pub(crate) fn print_inquiry_canceled(&mut self) {
        let text = "The search for the causes was stopped.".to_string();
        self.print_output(text);
    }

    /// Prints what was typed.
    pub(crate) fn print_input(&mut self, line: &str) {
        // The command `program` contains the whole text of a program.
        let shorten = |line: &str| {
            let words = line.split('"').next().unwrap_or_default();
            let command = words
                .split(' ')
                .find(|word| *word != "at" && word.starts_with(char::is_alphabetic));
            if command == Some("program") { cut(line.to_string()) } else { line.to_string() }
        };
        self.print(
            ConsoleKind::Input,
            line.split('\n').map(shorten).collect::<Vec<_>>().join("\n"),
        );
    }

    pub(crate) fn print_output(&mut self, text: String) {
        self.print(ConsoleKind::Output, text);
    }

    pub(crate) fn print_error(&mut self, problem: &Problem) {
        self.print(ConsoleKind::Error, problem.to_string());
    }

    fn print(&mut self, kind: ConsoleKind, text: String) {
        if self.lines.len() == MAX_LINES {
            self.lines.pop_front();
        }
        self.lines.push_back(ConsoleLine { id: self.next_id, kind, text });
        self.next_id += 1;
    }
}

/// The input class of a line or a script, decided by its first command.
pub(crate) fn class_of(text: &str) -> InputClass {
    let commands = parse_script(text).unwrap_or_default();
    match commands.first() {
        Some((_, Command::Cluster(..))) => InputClass::BeginsRun,
        None | Some((_, Command::Help)) => InputClass::Playback,
        Some(_) => InputClass::AtInstant,
    }
}

impl Playground {
    /// Executes a line, or a script of several lines, and prints the result. A problem is both printed and returned.
    #[inline(never)]
    pub(crate) fn type_text(&mut self, text: &str) -> Result<(), Problem> {
        let text = text.trim();
        if text.is_empty() {
            return Ok(());
        }
        let result = if text.contains('\n') {
            self.run_script(text)
        } else {
            self.console.print_input(text);
            self.type_line(text)
        };
        if let Err(problem) = &result {
            self.console.print_error(problem);
        }
        result
    }

    fn type_line(&mut self, line: &str) -> Result<(), Problem> {
        let Some(command) = parse_line(line).map_err(Problem::Mistake)? else { return Ok(()) };
        match Step::of(command, self.run().cluster()).map_err(Problem::Nobody)? {
            None | Some(Step::Wait(_)) => self.run_script(line),
            Some(step) => self.execute(step).map(drop),
        }
    }

    /// Prints a line that can't be executed at the moment, and why.
    pub(crate) fn refuse_line(&mut self, line: &str, problem: &Problem) {
        self.revision += 1;
        self.console.print_input(line.trim());
        self.console.print_error(problem);
    }

    /// Executes a step that takes no time, and prints its result; the answer to a request is printed when it arrives.
    /// Returns the request that a script has to wait for.
    #[inline(never)]
    pub(crate) fn execute(&mut self, step: Step) -> Result<Option<RequestId>, Problem> {
        match step {
            Step::Line(text) => self.console.print_input(&text),
            Step::NewCluster(cluster_config, behavior) => {
                self.start_new_cluster(cluster_config, behavior);
                let nodes = counted(cluster_config.nodes.into(), "node", "nodes");
                self.console.print_output(format!("a new cluster of {nodes}"));
            }
            Step::Act { action, background } => {
                let request = self.act(&action)?;
                match request {
                    Some(id) => self.console.awaits(id, AnswerStyle::Plain),
                    None => self.console.print_output(format!("done: {}", action.label())),
                }
                return Ok(request.filter(|_| !background));
            }
            Step::ActAll(actions) => {
                self.act_all(&actions)?;
                let done: Vec<String> = actions.iter().map(ToString::to_string).collect();
                self.console.print_output(format!("done: {}", done.join(", ")));
            }
            Step::Curl(action) => {
                let request = self.act(&action)?;
                request.into_iter().for_each(|id| self.console.awaits(id, AnswerStyle::Curl));
                return Ok(request);
            }
            Step::BadCurl(answer) => self.console.print_curl(&answer),
            Step::Check(expect) => {
                let answer = self.console.last_answer();
                let met = expect.check(&mut self.shown.run.playback.run, answer);
                met.map_err(|unmet| Problem::Unmet(unmet.to_string()))?;
                self.console.print_output("as expected".to_string());
            }
            Step::Why(question) => self.ask_why(question, true),
            Step::Help => help_lines().for_each(|line| self.console.print_output(line)),
            // These take time, so they only occur in a script.
            Step::Wait(_) | Step::PassTo { .. } => {}
        }
        Ok(None)
    }
}
