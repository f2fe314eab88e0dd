//! Runs a script in the console, line by line, including its waits.
//!
//! Time passes at the page's speed, and the next line runs at exactly the event that ends a wait. So a script gives the
//! same run at every speed, and without a page.

use kvorum_determinism::time::Time;
use kvorum_script::{Command, Interpreter, PendingWait, Step, Wait, WaitTarget, parse_script};
use kvorum_sim::cluster::RequestTrace;

use crate::view::ScriptProgress;
use crate::{Playground, Problem};

/// A running script.
#[derive(Debug)]
pub(crate) struct ScriptRun {
    interpreter: Interpreter,
    awaited: Option<PendingWait>,
    /// Whether the playground was playing before the script started.
    was_playing: bool,
}

impl ScriptRun {
    fn is_one_line(&self) -> bool {
        self.interpreter.line_count() == 1
    }
}

impl Playground {
    /// Runs a script up to its first wait; the rest follows as time passes. Syntax errors are reported before any line
    /// runs.
    pub(crate) fn run_script(&mut self, text: &str) -> Result<(), Problem> {
        if self.script.is_some() {
            return Err(Problem::ScriptRuns);
        }
        let commands = parse_script(text).map_err(Problem::Mistake)?;
        // The page saves a run before an input replaces it. It would miss a replacement in the middle of a script.
        let begins = |(_, command): &&(usize, Command)| matches!(command, Command::Cluster(..));
        if let Some((line, _)) = commands.iter().skip(1).find(begins) {
            return Err(Problem::LateCluster(*line));
        }
        let interpreter = Interpreter::new(text, commands);
        let was_playing = self.playing;
        self.script = Some(ScriptRun { interpreter, awaited: None, was_playing });
        self.continue_script()?;
        self.playing |= self.script.is_some();
        Ok(())
    }

    /// Runs the script's next lines, up to a wait. A failing line ends the script.
    fn continue_script(&mut self) -> Result<(), Problem> {
        self.revision += 1;
        while let Some(mut script) = self.script.take_if(|script| script.awaited.is_none()) {
            let done = match script.interpreter.next_step_in(self.run().cluster()) {
                Ok(Some(step)) => self.execute_in_script(&mut script, step),
                Err(nobody) => Err(Problem::Nobody(nobody)),
                Ok(None) => {
                    // Pause after a script of several lines, so that the user can inspect its result.
                    self.playing &= script.was_playing && script.is_one_line();
                    if !script.is_one_line() {
                        self.console.print_output("the script is done".to_string());
                    }
                    break;
                }
            };
            if let Err(problem) = done {
                self.playing &= script.was_playing;
                return Err(in_script(&script, problem));
            }
            self.script = Some(script);
        }
        Ok(())
    }

    /// Executes a step of a script. Unlike a typed line, a script waits for answers, stops at a malformed request, and
    /// keeps playing after `why`.
    fn execute_in_script(&mut self, script: &mut ScriptRun, step: Step) -> Result<(), Problem> {
        let now = self.now();
        match step {
            Step::Line(_) if script.is_one_line() => {}
            Step::BadCurl(answer) => return Err(Problem::BadRequest(answer.body)),
            Step::Wait(wait) => {
                let awaited = PendingWait::new(wait, now);
                let last = self.console.last_answer();
                if awaited.has_come(&mut self.shown.run.playback.run, &[], last) {
                    self.print_wait(&awaited);
                } else {
                    script.awaited = Some(awaited);
                }
            }
            Step::PassTo { events: Some(_), .. } => return Err(Problem::Recorded),
            Step::PassTo { at, .. } if at < now => return Err(Problem::IsOver),
            Step::PassTo { at, .. } => {
                script.awaited = Some(PendingWait::new(Wait::For(at.since(now)), now));
            }
            Step::Why(question) => {
                let playing = self.playing;
                self.ask_why(question, true);
                self.playing = playing;
            }
            step => script.awaited = self.execute(step)?.map(|id| PendingWait::for_answer(id, now)),
        }
        Ok(())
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
            false => format!("the script was stopped at line {}", script.interpreter.line()),
        };
        self.console.print_output(text);
    }

    /// The progress of the running script.
    pub fn script_progress(&self) -> Option<ScriptProgress> {
        let script = &self.script.as_ref()?.interpreter;
        Some(ScriptProgress { line: script.line(), lines: script.line_count() })
    }
}

/// Adds the line number to a problem, if the script has several lines.
fn in_script(script: &ScriptRun, problem: Problem) -> Problem {
    match script.is_one_line() {
        true => problem,
        false => Problem::InScript(script.interpreter.line(), Box::new(problem)),
    }
}

#[cfg(test)]
mod tests;
