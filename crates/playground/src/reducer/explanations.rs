//! Starts and drives the searches for the causes of a fact, and for the turning point of a broken property.

use std::rc::Rc;

use kvorum_script::Question;

use crate::history::branch::Destination;
use crate::jobs::Job;
use crate::jobs::bisect::Bisection;
use crate::jobs::causality::Inquiry;
use crate::jobs::seek::Arrival;
use crate::view::{Contradiction, Explanation, TurningPoint};
use crate::{Playground, Problem};

impl Playground {
    /// Starts to find the causes of something at the instant that is shown.
    pub(crate) fn ask_why(&mut self, question: Question, for_console: bool) {
        self.playing = false;
        let inquiry = self.shown.reasons.ask(&self.shown.run, question, for_console);
        self.end_job();
        self.continue_inquiry(inquiry);
    }

    /// Drops a question that was not answered yet.
    pub(crate) fn cancel_inquiry(&mut self, inquiry: &Inquiry) {
        if inquiry.for_console {
            self.console.print_inquiry_canceled();
        }
    }

    /// Plays the next piece of the replay for an explanation.
    pub(crate) fn continue_inquiry(&mut self, inquiry: Inquiry) {
        self.revision += 1;
        if !inquiry.go_on(&mut self.shown.reasons, &self.shown.run) {
            self.job = Some(Job::Asking(inquiry));
        } else if let Some(explanation) = &self.shown.reasons.explanation
            && inquiry.for_console
        {
            self.console.explained(explanation);
        }
    }

    /// The latest explanation.
    pub fn explanation(&self) -> Option<Rc<Explanation>> {
        self.shown.reasons.explanation.clone()
    }

    /// The contradictory facts of the properties that broke on this branch, as far as explanations
    /// have found them. Some may break only after the instant that is shown.
    pub fn contradictions(&self) -> Vec<Contradiction> {
        self.shown.reasons.broken_in(self.shown.run.current).cloned().collect()
    }

    /// Starts to find the last instant from which a broken property could still be avoided.
    #[inline(never)]
    pub(crate) fn bisect(&mut self, name: &'static str) -> Result<(), Problem> {
        self.playing = false;
        self.shown.turning_point = None;
        match Bisection::new(&self.shown.run, &self.shown.reasons, name) {
            Err(instead) => {
                self.shown.turning_point = Some(instead);
                Ok(())
            }
            Ok(bisection) => {
                self.end_job();
                self.continue_bisection(Box::new(bisection))
            }
        }
    }

    /// Plays the next piece of a trial; once the turning point is found, seeks to it.
    pub(crate) fn continue_bisection(
        &mut self,
        mut bisection: Box<Bisection>,
    ) -> Result<(), Problem> {
        self.revision += 1;
        match bisection.go_on(&mut self.shown.run) {
            None => {
                self.job = Some(Job::Bisecting(bisection));
                Ok(())
            }
            Some(found) => {
                let spot = found.spot;
                self.shown.turning_point = Some(found);
                let Some(spot) = spot else { return Ok(()) };
                self.start_seek(spot.branch, Destination::Position(spot.position), Arrival::Show)
            }
        }
    }

    /// The latest turning point that was found.
    pub fn turning_point(&self) -> Option<&TurningPoint> {
        self.shown.turning_point.as_ref()
    }
}
