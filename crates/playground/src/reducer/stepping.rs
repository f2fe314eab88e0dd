//! Moves the run on, one event at a time.

use kvorum_determinism::time::Time;
use kvorum_sim::cluster::RequestTrace;

use super::remarks::describe_upcoming;
use crate::{Playground, Problem};

impl Playground {
    /// Handles the next recorded action, event or end of a script's wait up to `until`. Returns
    /// whether there was one. Fails if a running script fails.
    pub(crate) fn go_on(&mut self, until: Time) -> Result<bool, Problem> {
        if self.shown.awaited.is_some() && self.end_timed_wait(until) {
            return Ok(true);
        }
        let end = self.console.script_waits_until().filter(|end| *end <= until);
        let known = self.run().violations().len();
        let (history, playback) = self.shown.run.parts();
        let Some(finished) = history.go_on(playback, end.unwrap_or(until)) else {
            let Some(end) = end else { return Ok(false) };
            history.rest(playback, end);
            return if self.run().cluster().now() < end { Ok(false) } else { self.end_wait() };
        };
        self.revision += 1;
        self.deliver_answers(&finished);
        self.pause_on_new_violation(known);
        self.poll_wait(&finished);
        self.poll_script_wait(&finished)?;
        Ok(true)
    }

    /// Pauses if more than `known` properties are broken.
    pub(crate) fn pause_on_new_violation(&mut self, known: usize) {
        if self.run().violations().len() > known {
            self.playing = false;
        }
    }

    /// Pauses, handles exactly one event, and describes it in a remark. Fails at the limit of the
    /// run's length, or if a running script fails.
    pub(crate) fn step_with_remark(&mut self) -> Result<(), Problem> {
        self.shown.run.check_time()?;
        self.playing = false;
        let upcoming = self.shown.run.playback.run.cluster_mut().upcoming();
        let trigger = upcoming.map(|(_, upcoming)| describe_upcoming(&upcoming));
        let known = self.sentences(0).next_back().map_or(0, |last| last.id + 1);
        let events = self.run().cluster().events();
        self.step()?;
        if self.run().cluster().events() == events {
            return Ok(());
        }
        let sentences = self.sentences(known).map(|sentence| sentence.text).collect();
        self.remarks.on_step(sentences, trigger);
        Ok(())
    }

    /// Handles exactly one event, after the recorded actions before it. Fails if a running script
    /// fails.
    pub(crate) fn step(&mut self) -> Result<(), Problem> {
        let events = self.run().cluster().events();
        while self.run().cluster().events() == events && self.go_on(Time::END)? {}
        Ok(())
    }

    pub(crate) fn deliver_answers(&mut self, finished: &[RequestTrace]) {
        for request_trace in finished {
            if let Some((_, answer)) = &request_trace.answer {
                self.console.answered(request_trace, answer);
                self.outside.answered(request_trace, answer);
            }
        }
    }
}
