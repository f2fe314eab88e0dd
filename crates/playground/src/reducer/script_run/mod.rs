//! Runs a script in the console, line by line, including its waits.
//!
//! Time passes at the page's speed, and the next line runs at exactly the event that ends a wait. So a script gives the
//! same run at every speed, and without a page.

use std::collections::VecDeque;

use kvorum_determinism::time::{Duration, Time};
use kvorum_script::{Command, Curl, Wait, parse_script};
use kvorum_sim::cluster::RequestTrace;

use crate::jobs::wait::{PendingWait, WaitTarget};
use crate::view::ScriptProgress;
use crate::{Playground, Problem};

/// A running script.
#[derive(Debug)]
pub(crate) struct ScriptRun {
    text: Vec<String>,
    /// The remaining commands, each with its line number.
    rest: VecDeque<(usize, Command)>,
    /// The number of the current line; 0 before the first.
    line: usize,
    awaited: Option<PendingWait>,
    /// Whether the playground was playing before the script started.
    was_playing: bool,
}

impl ScriptRun {
    fn is_one_line(&self) -> bool {
        self.text.len() == 1
    }
}

impl Playground {
    /// Runs a script up to its first wait; the rest follows as time passes. Syntax errors are reported before any line
    /// runs.
    pub(crate) fn run_script(&mut self, text: &str) -> Result<(), Problem> {
        if self.script.is_some() {
            return Err(Problem::ScriptRuns);
        }
        let rest = VecDeque::from(parse_script(text).map_err(Problem::Mistake)?);
        // The page saves a run before an input replaces it. It would miss a replacement in the middle of a script.
        let begins = |(_, command): &&(usize, Command)| matches!(command, Command::Cluster(..));
        if let Some((line, _)) = rest.iter().skip(1).find(begins) {
            return Err(Problem::LateCluster(*line));
        }
        let text = text.lines().map(|line| line.trim().to_string()).collect();
        let was_playing = self.playing;
        self.script = Some(ScriptRun { text, rest, line: 0, awaited: None, was_playing });
        self.continue_script()?;
        self.playing |= self.script.is_some();
        Ok(())
    }

    /// Runs the script's next lines, up to a wait. A failing line ends the script.
    fn continue_script(&mut self) -> Result<(), Problem> {
        self.revision += 1;
        while let Some(mut script) = self.script.take_if(|script| script.awaited.is_none()) {
            let Some((line, command)) = script.rest.pop_front() else {
                // Pause after a script of several lines, so that the user can inspect its result.
                self.playing &= script.was_playing && script.is_one_line();
                if !script.is_one_line() {
                    self.console.print_output("the script is done".to_string());
                }
                break;
            };
            if script.line != line && !script.is_one_line() {
                self.console.print_input(&script.text[line - 1]);
            }
            script.line = line;
            if let Err(problem) = self.do_line(&mut script, command) {
                self.playing &= script.was_playing;
                return Err(in_script(&script, problem));
            }
            self.script = Some(script);
        }
        Ok(())
    }

    fn do_line(&mut self, script: &mut ScriptRun, command: Command) -> Result<(), Problem> {
        let line = script.line;
        match command {
            Command::Act { action, background } => {
                let request = self.act_in_console(&action)?.filter(|_| !background);
                script.awaited = request.map(|id| self.awaits(WaitTarget::Answer(id), None));
            }
            Command::Curl(Curl { call: Err(answer), .. }) => {
                return Err(Problem::BadRequest(answer.body));
            }
            Command::Curl(curl) => {
                let request = self.curl(curl)?;
                script.awaited = request.map(|id| self.awaits(WaitTarget::Answer(id), None));
            }
            Command::Wait(Wait::For(span)) => {
                script.awaited = Some(self.awaits(WaitTarget::End, Some(span)));
            }
            Command::Wait(Wait::Until { condition, at_most }) => {
                let awaited = self.awaits(WaitTarget::Met(condition), at_most);
                let last = self.console.last_answer();
                if awaited.has_come(&mut self.shown.run.playback.run, &[], last) {
                    self.print_wait(&awaited);
                } else {
                    script.awaited = Some(awaited);
                }
            }
            Command::At { events: Some(_), .. } => return Err(Problem::Recorded),
            Command::At { at, events: None, action } => {
                let now = self.run().cluster().now();
                let span = if at < now { None } else { Some(at.since(now)) };
                script.awaited =
                    Some(self.awaits(WaitTarget::End, Some(span.ok_or(Problem::IsOver)?)));
                script.rest.push_front((line, Command::Act { action, background: true }));
            }
            Command::Repeat(repeat) => {
                let commands: Vec<&Command> = repeat.all().collect();
                for command in commands.into_iter().rev() {
                    script.rest.push_front((line, command.clone()));
                }
            }
            Command::Unresolved(unresolved) => {
                let command = unresolved.resolve(self.run().cluster()).map_err(Problem::Nobody)?;
                script.rest.push_front((line, command));
            }
            Command::Why(question) => {
                let playing = self.playing;
                self.ask_why(question, true);
                self.playing = playing;
            }
            Command::Cluster(..) | Command::Together(_) | Command::Expect(_) | Command::Help => {
                self.execute(command)?;
            }
        }
        Ok(())
    }

    fn awaits(&self, what: WaitTarget, at_most: Option<Duration>) -> PendingWait {
        PendingWait { what, since: self.run().cluster().now(), at_most }
    }

    /// The deadline of the script's current wait.
    pub(crate) fn script_waits_until(&self) -> Option<Time> {
        Some(self.script.as_ref()?.awaited.as_ref()?.ends())
    }

    /// Resumes the script if its wait is satisfied. Called after every event, with the requests that the event ended.
    pub(crate) fn poll_script_wait(&mut self, finished: &[RequestTrace]) -> Result<(), Problem> {
        let Some(script) = &mut self.script else { return Ok(()) };
        let Some(awaited) = &script.awaited else { return Ok(()) };
        let last = self.console.last_answer();
        if !awaited.has_come(&mut self.shown.run.playback.run, finished, last) {
            return Ok(());
        }
        if let Some(awaited) = script.awaited.take() {
            self.print_wait(&awaited);
        }
        let result = self.continue_script();
        self.print_if_failed(result)
    }

    /// Handles the deadline of the script's wait: resumes the script after a plain delay, and fails if a condition or
    /// an answer has timed out. Returns whether there was a wait.
    pub(crate) fn end_wait(&mut self) -> Result<bool, Problem> {
        let Some(mut script) = self.script.take() else { return Ok(false) };
        let Some(awaited) = script.awaited.take() else { return Ok(false) };
        let last = self.console.last_answer();
        let result = match awaited.timeout_error(&mut self.shown.run.playback.run, last) {
            Some(in_vain) => {
                self.revision += 1;
                self.playing &= script.was_playing;
                Err(in_script(&script, Problem::Waited(in_vain)))
            }
            None => {
                self.print_wait(&awaited);
                self.script = Some(script);
                self.continue_script()
            }
        };
        self.print_if_failed(result).map(|()| true)
    }

    fn print_wait(&mut self, awaited: &PendingWait) {
        let span = self.run().cluster().now().since(awaited.since);
        match &awaited.what {
            // The answer itself is printed.
            WaitTarget::Answer(_) => {}
            WaitTarget::End => self.console.print_output(format!("waited {span}")),
            WaitTarget::Met(condition) => {
                let span = Time::ZERO + span;
                self.console.print_output(format!("waited {span} for {condition}"));
            }
        }
    }

    fn print_if_failed(&mut self, result: Result<(), Problem>) -> Result<(), Problem> {
        if let Err(problem) = &result {
            self.console.print_error(problem);
        }
        result
    }

    pub(crate) fn stop_script(&mut self) {
        let Some(script) = self.script.take() else { return };
        self.playing &= script.was_playing;
        let text = match script.is_one_line() {
            true => "stopped".to_string(),
            false => format!("the script was stopped at line {}", script.line),
        };
        self.console.print_output(text);
    }

    /// The progress of the running script.
    pub fn script_progress(&self) -> Option<ScriptProgress> {
        let script = self.script.as_ref()?;
        Some(ScriptProgress { line: script.line, lines: script.text.len() })
    }
}

/// Adds the line number to a problem, if the script has several lines.
fn in_script(script: &ScriptRun, problem: Problem) -> Problem {
    match script.is_one_line() {
        true => problem,
        false => Problem::InScript(script.line, Box::new(problem)),
    }
}

#[cfg(test)]
mod tests;
