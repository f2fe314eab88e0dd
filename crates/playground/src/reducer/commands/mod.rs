//! The playground as the host of typed lines, scripts and the commands of lessons.
//!
//! A typed request does not block; its answer is printed when it arrives. Waits and input of
//! several lines run as a script, whose next line runs at exactly the event that ends a wait. A
//! lesson pauses at that event instead. So both give the same run at every speed, and without a
//! page.

use kvorum_determinism::time::{Duration, Time};
use kvorum_script::recording::replay::has_event_by;
use kvorum_script::{
    Claim, Command, Condition, PendingWait, Statement, Step, UnmetExpectation, Wait, WaitTarget,
    help_lines, parse_statement,
};
use kvorum_sim::cluster::{RequestId, RequestTrace};
use kvorum_sim::counts::counted;

use super::console::{AnswerStyle, ScriptRun};
use crate::{Playground, Problem};

/// The cluster time after which a lesson's wait without its own limit counts as overdue.
const DEFAULT_WAIT_TIMEOUT: Duration = Duration::from_secs(5);

impl Playground {
    /// Executes a line, or a script of several lines, and prints the result. A problem is both
    /// printed and returned.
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
        self.console.print_if_failed(result)
    }

    fn type_line(&mut self, line: &str) -> Result<(), Problem> {
        let command = match parse_statement(line).map_err(Problem::Mistake)? {
            None => return Ok(()),
            Some(Statement::Logs(_)) => return self.run_script(line),
            Some(Statement::Command(command)) => command,
        };
        match Step::of(command, self.run().cluster()).map_err(Problem::Nobody)? {
            None | Some(Step::Wait(_)) => self.run_script(line),
            Some(step) => self.execute(step).and_then(|_| self.settle_by_hand()),
        }
    }

    /// Prints a line that can't be executed at the moment, and why.
    pub(crate) fn refuse_line(&mut self, line: &str, problem: &Problem) {
        self.revision += 1;
        self.console.print_input(line.trim());
        self.console.print_error(problem);
    }

    /// Executes a step that takes no time, and prints its result; the answer to a request is
    /// printed when it arrives. Returns the request that a script has to wait for.
    #[inline(never)]
    fn execute(&mut self, step: Step) -> Result<Option<RequestId>, Problem> {
        self.handle_events(step.awaited_events(self.run().cluster()))?;
        match step {
            Step::Line(text) => self.console.print_input(&text),
            Step::NewCluster(cluster_config, behavior) => {
                self.start_new_cluster(cluster_config, behavior);
                let nodes = counted(cluster_config.nodes.into(), "node", "nodes");
                self.console.print_output(format!("started a new cluster with {nodes}"));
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
            Step::Curl { action, .. } => {
                let request = self.act(&action)?;
                if let Some(id) = request {
                    self.console.awaits(id, AnswerStyle::Curl);
                }
                return Ok(request);
            }
            Step::Listed(answer) | Step::BadCurl(answer) => self.console.print_curl(&answer),
            Step::Check(expect) => {
                let answer = self.console.last_answer();
                let met = expect.check(&mut self.shown.run.playback.run, answer);
                met.map_err(|unmet| Problem::Unmet(unmet.to_string()))?;
                self.console.print_output("as expected".to_string());
            }
            Step::Why(question) => self.ask_why(question, true),
            Step::Help => {
                for line in help_lines() {
                    self.console.print_output(line);
                }
            }
            // These take time, so they only occur in a script.
            Step::Wait(_) | Step::PassTo { .. } => {}
        }
        Ok(None)
    }

    /// Runs a script up to its first wait; the rest follows as time passes. Syntax errors are
    /// reported before any line runs.
    fn run_script(&mut self, text: &str) -> Result<(), Problem> {
        self.console.start_script(text, self.playing)?;
        self.continue_script()?;
        // Nobody wants to wait for the history of typed logs: rewinding shows it.
        while self.console.sets_logs() && self.go_on(Time::END)? {}
        self.playing |= self.console.script.is_some();
        Ok(())
    }

    /// Runs the script's next lines, up to a wait. A failing line ends the script.
    fn continue_script(&mut self) -> Result<(), Problem> {
        self.revision += 1;
        while let Some(mut script) = self.console.script.take_if(|script| script.awaited.is_none())
        {
            let done = match script.interpreter.next_step_in(self.run().cluster()) {
                Ok(Some(step)) => {
                    let is_heading = matches!(step, Step::Line(_) | Step::NewCluster(..));
                    self.console.is_muted = script.interpreter.sets_logs() && !is_heading;
                    let done = self.execute_in_script(&mut script, step);
                    self.console.is_muted &= done.is_ok() && script.awaited.is_some();
                    done
                }
                Err(nobody) => Err(Problem::Nobody(nobody)),
                Ok(None) => {
                    // Pause after a script of several lines, so that the user can inspect its
                    // result.
                    self.playing &= script.was_playing
                        && script.is_one_line()
                        && !script.interpreter.sets_logs();
                    if !script.is_one_line() {
                        self.console.print_output("the script has finished".to_string());
                    }
                    break;
                }
            };
            if let Err(problem) = done {
                self.playing &= script.was_playing;
                return Err(script.locate(problem));
            }
            self.console.script = Some(script);
        }
        Ok(())
    }

    /// Executes a step of a script. Unlike a typed line, a script waits for answers, stops at a
    /// malformed request, and keeps playing after `why`.
    fn execute_in_script(&mut self, script: &mut ScriptRun, step: Step) -> Result<(), Problem> {
        let now = self.now();
        match step {
            Step::Line(_) if script.is_one_line() => {}
            Step::BadCurl(answer) => return Err(Problem::BadRequest(answer.body)),
            Step::Wait(wait) => {
                let awaited = PendingWait::new(wait, now);
                let last = self.console.last_answer();
                if awaited.has_come(&mut self.shown.run.playback.run, &[], last) {
                    self.console.print_wait(&awaited, self.now());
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

    /// Resumes the script if its wait is satisfied. Called after every event, with the requests
    /// that the event ended.
    pub(crate) fn poll_script_wait(&mut self, finished: &[RequestTrace]) -> Result<(), Problem> {
        if !self.console.poll_wait(&mut self.shown.run.playback.run, finished) {
            return Ok(());
        }
        let result = self.continue_script();
        self.console.print_if_failed(result)
    }

    /// Handles the deadline of the script's wait: resumes the script after a plain delay, and fails
    /// if a condition or an answer has timed out. Returns whether there was a wait.
    pub(crate) fn end_wait(&mut self) -> Result<bool, Problem> {
        let Some(mut script) = self.console.script.take() else { return Ok(false) };
        let Some(awaited) = script.awaited.take() else { return Ok(false) };
        let last = self.console.last_answer();
        let result = match awaited.timeout_error(&mut self.shown.run.playback.run, last) {
            Some(in_vain) => {
                self.revision += 1;
                self.playing &= script.was_playing;
                Err(script.locate(Problem::Waited(in_vain)))
            }
            None => {
                self.console.print_wait(&awaited, self.now());
                self.console.script = Some(script);
                self.continue_script()
            }
        };
        self.console.print_if_failed(result).map(|()| true)
    }

    pub(crate) fn stop_script(&mut self) {
        if let Some(script) = self.console.stop_script() {
            self.playing &= script.was_playing;
        }
    }

    /// Executes a command of a lesson. For a request or a wait, plays until it ends. An `expect`
    /// waits instead of failing, since the user may have changed the cluster and can still make it
    /// true.
    #[inline(never)]
    pub(crate) fn follow(&mut self, command: Command) -> Result<(), Problem> {
        let step = Step::of(command, self.run().cluster()).map_err(Problem::Nobody)?;
        if let Some(step @ Step::Act { .. }) = &step {
            self.handle_events(step.awaited_events(self.run().cluster()))?;
        }
        match step {
            Some(Step::Act { action, background: true }) => {
                self.act(&action)?;
            }
            Some(Step::Act { action, background: false }) => {
                let request = self.act(&action)?;
                self.shown.awaited = request.map(|id| PendingWait::for_answer(id, self.now()));
                self.playing |= request.is_some();
            }
            Some(Step::ActAll(actions)) => self.act_all(&actions)?,
            Some(Step::Wait(Wait::For(Duration::ZERO))) => {}
            Some(Step::Wait(wait)) => self.wait_for(wait),
            Some(Step::Check(expect)) => self.wait_for(Wait::until(Condition::Met(expect))),
            Some(Step::Why(question)) => self.ask_why(question, false),
            // Lesson steps never contain other commands.
            _ => {}
        }
        Ok(())
    }

    fn wait_for(&mut self, wait: Wait) {
        (self.shown.awaited, self.playing) = (Some(PendingWait::new(wait, self.now())), true);
        self.poll_wait(&[]);
    }

    /// Pauses if the awaited condition is met; called after every event, with the requests that it
    /// ended.
    pub(crate) fn poll_wait(&mut self, finished: &[RequestTrace]) {
        let Some(awaited) = &self.shown.awaited else { return };
        let last = self.console.last_answer();
        if awaited.has_come(&mut self.shown.run.playback.run, finished, last) {
            (self.shown.awaited, self.playing) = (None, false);
        }
    }

    /// Ends a lesson's wait for a span of time, if no event is left before its end and that is not
    /// after `until`. An action that is recorded for the same time belongs to the next step.
    /// Returns whether the wait has ended.
    #[inline(never)]
    pub(crate) fn end_timed_wait(&mut self, until: Time) -> bool {
        let timed =
            self.shown.awaited.as_ref().filter(|awaited| matches!(awaited.what, WaitTarget::End));
        let Some(end) = timed.map(PendingWait::ends).filter(|end| *end <= until) else {
            return false;
        };
        let (history, playback) = self.shown.run.parts();
        if has_event_by(&mut playback.run, end) {
            return false;
        }
        history.rest(playback, end);
        if self.run().cluster().now() < end {
            return false;
        }
        (self.shown.awaited, self.playing) = (None, false);
        self.revision += 1;
        true
    }

    /// When the current wait began.
    pub fn waits_since(&self) -> Option<Time> {
        self.shown.awaited.as_ref().map(|awaited| awaited.since)
    }

    /// Whether the current wait is overdue, so that its condition may never be met.
    pub fn waits_too_long(&self) -> bool {
        let is_late = |awaited: &PendingWait| {
            self.now() > awaited.since + awaited.at_most.unwrap_or(DEFAULT_WAIT_TIMEOUT)
        };
        self.shown.awaited.as_ref().is_some_and(is_late)
    }

    /// Describes the unmet condition of the current wait.
    pub fn what_is_missing(&mut self) -> Option<String> {
        let last = self.console.last_answer();
        self.shown.awaited.as_ref()?.what_is_missing(&mut self.shown.run.playback.run, last)
    }

    /// Checks a claim at the current instant. The error describes the actual state.
    pub fn check(&mut self, claim: &Claim) -> Result<(), UnmetExpectation> {
        claim.check(&mut self.shown.run.playback.run, self.console.last_answer())
    }
}

#[cfg(test)]
mod tests;
