//! Executes console lines, scripts, and lesson commands.
//!
//! A request typed into the console doesn't block, and its response is printed when it arrives.
//! Waits and multi-line input run as a script, which resumes at exactly the event that ends each
//! wait. A lesson pauses at that event instead. Either way, the run is the same at every playback
//! speed, with or without the app.

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::{Duration, Time};
use kvorum_script::recording::replay::has_event_by;
use kvorum_script::{
    Claim, Command, Condition, PendingWait, Step, UnmetExpectation, Wait, WaitTarget, help_lines,
    parse_line,
};
use kvorum_sim::cluster::{Action, RequestId, RequestTrace, warning_after};

use super::console::{AnswerStyle, RunningScript};
use super::job_control::AskedFrom;
use crate::{Playground, Problem};

/// How much simulated time a lesson's wait may take before it's overdue, unless it sets a limit.
const DEFAULT_WAIT_TIMEOUT: Duration = Duration::from_secs(5);

/// Console lines.
impl Playground {
    /// Executes console input, which may be a single line or a script, and prints the result. Any
    /// error is both printed and returned.
    #[inline(never)]
    pub(crate) fn run_console_input(&mut self, text: &str) -> Result<(), Problem> {
        let text = text.trim();
        if text.is_empty() {
            return Ok(());
        }

        let result = if text.contains('\n') {
            self.run_script(text)
        } else {
            self.console.print_input(text);
            self.run_line(text)
        };
        self.console.print_if_failed(result)
    }

    /// Executes a single console line. If it takes time or has several steps, it runs as a script.
    fn run_line(&mut self, line: &str) -> Result<(), Problem> {
        let Some(command) = parse_line(line).map_err(Problem::Mistake)? else { return Ok(()) };

        let single_step = Step::of(command, self.run().cluster()).map_err(Problem::NoSuchNode)?;
        match single_step {
            None | Some(Step::Wait(_)) => self.run_script(line),
            Some(step) => {
                self.execute(step)?;
                self.settle_by_hand()
            }
        }
    }

    /// Echoes a console line that can't be executed right now, followed by the reason.
    pub(crate) fn print_rejected_line(&mut self, line: &str, problem: &Problem) {
        self.revision += 1;
        self.console.print_input(line.trim());
        self.console.print_error(problem);
    }

    /// Executes a step that doesn't involve waiting, and prints its result. If the step sends a
    /// request that a script should wait for, returns the request's ID.
    fn execute(&mut self, step: Step) -> Result<Option<RequestId>, Problem> {
        // Some steps have to let a few events happen first. For example, a message can't be dropped
        // before it has been sent.
        self.handle_events(step.awaited_events(self.run().cluster()))?;

        match step {
            Step::Line(text) => self.console.print_input(&text),
            Step::NewCluster(cluster_config, simulation_version) => {
                self.start_new_cluster(cluster_config, simulation_version);
                let nodes = counted(cluster_config.nodes.into(), "node", "nodes");
                self.console.print_output(format!("started a new cluster with {nodes}"));
            }
            Step::Act { action, background } => {
                let request_id = self.execute_action(&action)?;
                if !background {
                    return Ok(request_id);
                }
            }
            Step::ActAll(actions) => {
                self.act_all(&actions)?;
                let commands: Vec<String> = actions.iter().map(ToString::to_string).collect();
                self.console.print_output(format!("done: {}", commands.join(", ")));
            }
            Step::Curl { action, .. } => {
                let request_id = self.act(&action)?;
                if let Some(id) = request_id {
                    self.console.track_request(id, AnswerStyle::Curl);
                }
                return Ok(request_id);
            }
            Step::Listed(answer) | Step::BadCurl(answer) => self.console.print_curl(answer),
            Step::Check(expect) => {
                let last_answer = self.console.last_answer();
                let outcome = expect.check(&mut self.context.run.playback.run, last_answer);
                outcome.map_err(|unmet| Problem::Unmet(unmet.to_string()))?;
                self.console.print_output("as expected".to_string());
            }
            Step::Why(question) => self.ask_why(question, AskedFrom::Console),
            Step::Help => {
                for line in help_lines() {
                    self.console.print_output(line);
                }
            }
            // These involve waiting, so `execute_in_script` handles them.
            Step::Wait(_) | Step::PassTo { .. } => {}
        }
        Ok(None)
    }

    /// Performs an action and confirms it in the console. If the action sends a request, returns
    /// its ID and prints the response later instead.
    fn execute_action(&mut self, action: &Action) -> Result<Option<RequestId>, Problem> {
        let request_id = self.act(action)?;
        match request_id {
            Some(id) => self.console.track_request(id, AnswerStyle::Plain),
            None => self.console.print_output(format!("done: {}", action.label())),
        }
        if let Some(warning) = warning_after(action, self.run().cluster()) {
            self.console.print_output(warning.to_string());
        }
        Ok(request_id)
    }
}

/// Scripts.
impl Playground {
    /// Runs a script up to its first wait. The rest runs as time passes. Syntax errors are reported
    /// before any line runs.
    fn run_script(&mut self, text: &str) -> Result<(), Problem> {
        self.console.start_script(text, self.playing)?;
        self.continue_script()?;

        // Fast-forward through the setup that a `logs` line needs. The user can rewind to watch it.
        while self.console.is_setting_logs() && self.handle_next_event(Time::END)? {}

        // An unfinished script can only continue if time passes.
        if self.console.script.is_some() {
            self.playing = true;
        }
        Ok(())
    }

    /// Runs the script until it has to wait, finishes, or fails. A failure ends the script.
    fn continue_script(&mut self) -> Result<(), Problem> {
        self.revision += 1;

        // The script is taken out of the console for each step, and put back only if it continues.
        while let Some(mut script) = self.console.script.take_if(|script| script.wait.is_none()) {
            let result = match script.interpreter.next_step_in(self.run().cluster()) {
                Ok(Some(step)) => self.run_script_step(&mut script, step),
                Ok(None) => {
                    self.on_script_finished(&script);
                    break;
                }
                Err(alias_error) => Err(Problem::NoSuchNode(alias_error)),
            };

            if let Err(problem) = result {
                self.pause_if_paused_before(&script);
                return Err(script.add_line_number(problem));
            }
            self.console.script = Some(script);
        }
        Ok(())
    }

    /// Executes a script's step, muting the console if it's one of the many that a `logs` line
    /// expands to.
    fn run_script_step(&mut self, script: &mut RunningScript, step: Step) -> Result<(), Problem> {
        let is_always_printed = matches!(step, Step::Line(_) | Step::NewCluster(..));
        self.console.is_muted = script.interpreter.sets_logs() && !is_always_printed;

        let result = self.execute_in_script(script, step);

        // A step that's waiting stays muted, because it prints its result when the wait ends.
        let is_waiting = result.is_ok() && script.wait.is_some();
        if !is_waiting {
            self.console.is_muted = false;
        }
        result
    }

    /// Executes a script's step. Unlike a single console line, a script waits for responses, stops
    /// at a malformed request, and keeps playing after `why`.
    fn execute_in_script(&mut self, script: &mut RunningScript, step: Step) -> Result<(), Problem> {
        let now = self.now();
        match step {
            // A single line was already echoed when it was typed.
            Step::Line(_) if script.is_one_line() => {}
            Step::BadCurl(answer) => return Err(Problem::BadRequest(answer.into_text())),
            Step::Wait(wait) => {
                let wait = PendingWait::new(wait, now);
                let last_answer = self.console.last_answer();
                if wait.is_over(&mut self.context.run.playback.run, &[], last_answer) {
                    self.console.print_finished_wait(&wait, self.now());
                } else {
                    script.wait = Some(wait);
                }
            }
            Step::PassTo { events: Some(_), .. } => return Err(Problem::Recorded),
            Step::PassTo { at, .. } if at < now => return Err(Problem::IsOver),
            Step::PassTo { at, .. } => {
                script.wait = Some(PendingWait::new(Wait::For(at.since(now)), now));
            }
            Step::Why(question) => {
                let was_playing = self.playing;
                self.ask_why(question, AskedFrom::Console);
                self.playing = was_playing;
            }
            step => {
                let request_id = self.execute(step)?;
                script.wait = request_id.map(|id| PendingWait::for_answer(id, now));
            }
        }
        Ok(())
    }

    /// Decides whether to keep playing after a script's last line, and reports that it's done.
    fn on_script_finished(&mut self, script: &RunningScript) {
        self.pause_if_paused_before(script);

        // After a longer script or a `logs` line, the user will want to inspect the result.
        if !script.is_one_line() || script.interpreter.sets_logs() {
            self.playing = false;
        }

        if !script.is_one_line() {
            self.console.print_output("the script has finished".to_string());
        }
    }

    /// Pauses again if playback was only resumed in order to run `script`.
    fn pause_if_paused_before(&mut self, script: &RunningScript) {
        if !script.was_playing {
            self.playing = false;
        }
    }

    /// Resumes the script if its wait is over. This is called after every event, with the requests
    /// that the event completed.
    pub(crate) fn poll_script_wait(
        &mut self,
        finished_requests: &[RequestTrace],
    ) -> Result<(), Problem> {
        let is_wait_over =
            self.console.poll_wait(&mut self.context.run.playback.run, finished_requests);
        if !is_wait_over {
            return Ok(());
        }

        let result = self.continue_script();
        self.console.print_if_failed(result)
    }

    /// Ends the script's wait at its deadline, and returns whether there was a wait. The script
    /// resumes if it was waiting for time to pass. If it was waiting for a condition or a response,
    /// it fails with a timeout.
    pub(crate) fn on_script_deadline(&mut self) -> Result<bool, Problem> {
        let Some(mut script) = self.console.script.take() else { return Ok(false) };
        let Some(wait) = script.wait.take() else { return Ok(false) };

        let last_answer = self.console.last_answer();
        let result = match wait.timeout_error(&mut self.context.run.playback.run, last_answer) {
            Some(timeout) => {
                self.revision += 1;
                self.pause_if_paused_before(&script);
                Err(script.add_line_number(Problem::WaitTimedOut(timeout)))
            }
            None => {
                self.console.print_finished_wait(&wait, self.now());
                self.console.script = Some(script);
                self.continue_script()
            }
        };

        self.console.print_if_failed(result)?;
        Ok(true)
    }

    /// Stops the running script, if there is one.
    pub(crate) fn stop_script(&mut self) {
        if let Some(script) = self.console.stop_script() {
            self.pause_if_paused_before(&script);
        }
    }
}

/// Lessons.
impl Playground {
    /// Executes a lesson's command. If it's a request or a wait, plays until it completes.
    #[inline(never)]
    pub(crate) fn run_lesson_command(&mut self, command: Command) -> Result<(), Problem> {
        let step = Step::of(command, self.run().cluster()).map_err(Problem::NoSuchNode)?;
        let Some(step) = step else { return Ok(()) };

        // An action on a message has to wait until that message has been sent.
        if matches!(step, Step::Act { .. }) {
            self.handle_events(step.awaited_events(self.run().cluster()))?;
        }

        match step {
            Step::Act { action, background: true } => {
                self.act(&action)?;
            }
            Step::Act { action, background: false } => {
                let request_id = self.act(&action)?;
                self.context.lesson_wait =
                    request_id.map(|id| PendingWait::for_answer(id, self.now()));
                if request_id.is_some() {
                    self.playing = true;
                }
            }
            Step::ActAll(actions) => self.act_all(&actions)?,
            Step::Wait(Wait::For(Duration::ZERO)) => {}
            Step::Wait(wait) => self.start_lesson_wait(wait),
            // An `expect` waits instead of failing, because the user may have changed the cluster
            // and can still make it true.
            Step::Check(expect) => self.start_lesson_wait(Wait::until(Condition::Met(expect))),
            Step::Why(question) => self.ask_why(question, AskedFrom::App),
            // Lessons never contain other commands.
            _ => {}
        }
        Ok(())
    }

    /// Starts playing until `wait` is over. If it's already satisfied, pauses right away.
    fn start_lesson_wait(&mut self, wait: Wait) {
        self.context.lesson_wait = Some(PendingWait::new(wait, self.now()));
        self.playing = true;
        self.poll_lesson_wait(&[]);
    }

    pub(super) fn end_lesson_wait_and_pause(&mut self) {
        self.context.lesson_wait = None;
        self.playing = false;
    }

    /// Pauses if the lesson's wait is over. This is called after every event, with the requests
    /// that the event completed.
    pub(crate) fn poll_lesson_wait(&mut self, finished_requests: &[RequestTrace]) {
        let Some(wait) = &self.context.lesson_wait else { return };

        let last_answer = self.console.last_answer();
        if wait.is_over(&mut self.context.run.playback.run, finished_requests, last_answer) {
            self.end_lesson_wait_and_pause();
        }
    }

    /// If a lesson is waiting for a fixed duration that ends by `until`, and no events remain
    /// before then, skips to the end of the wait and pauses. Returns whether the wait ended.
    pub(crate) fn end_timed_wait(&mut self, until: Time) -> bool {
        let Some(wait) = &self.context.lesson_wait else { return false };
        let is_fixed_duration = matches!(wait.what, WaitTarget::End);
        if !is_fixed_duration || wait.deadline() > until {
            return false;
        }

        // Only events count here. An action that's recorded at the deadline belongs to the lesson's
        // next step.
        let deadline = wait.deadline();
        let (history, playback) = self.context.run.history_and_playback();
        if has_event_by(&mut playback.run, deadline) {
            return false;
        }

        // The clock stops short at an earlier recorded action or at the run's length limit.
        history.advance_clock(playback, deadline);
        if self.now() < deadline {
            return false;
        }

        self.end_lesson_wait_and_pause();
        self.revision += 1;
        true
    }

    /// When the lesson's current wait began.
    pub fn waits_since(&self) -> Option<Time> {
        self.context.lesson_wait.as_ref().map(|wait| wait.since)
    }

    /// Whether the lesson's current wait is overdue, which suggests that it may never end.
    pub fn waits_too_long(&self) -> bool {
        let Some(wait) = &self.context.lesson_wait else { return false };
        let timeout = wait.at_most.unwrap_or(DEFAULT_WAIT_TIMEOUT);
        self.now() > wait.since + timeout
    }

    /// Describes the unmet condition that the lesson is waiting for.
    pub fn what_is_missing(&mut self) -> Option<String> {
        let wait = self.context.lesson_wait.as_ref()?;
        wait.what_is_missing(&mut self.context.run.playback.run, self.console.last_answer())
    }

    /// Checks a claim at the current instant. If it's false, the error describes the actual state.
    pub fn check(&mut self, claim: &Claim) -> Result<(), UnmetExpectation> {
        claim.check(&mut self.context.run.playback.run, self.console.last_answer())
    }
}

#[cfg(test)]
mod tests;
