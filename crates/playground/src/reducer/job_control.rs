//! Starts, continues and cancels the long-running job.
//!
//! A new job or a new run cancels the running job. While a run is being opened, changes to the current run are refused,
//! since they would be lost as soon as the other run is open.

use crate::input::InputClass;
use crate::jobs::Job;
use crate::view::JobProgress;
use crate::{Input, Playground, Problem};

impl Playground {
    /// Starts a job, and ends the running one.
    pub(crate) fn begin_job(&mut self, job: Job) {
        self.end_job();
        self.job = Some(job);
    }

    /// Cancels the running job.
    pub(crate) fn end_job(&mut self) {
        if let Some(Job::Asking(inquiry)) = self.job.take() {
            self.cancel_inquiry(&inquiry);
        }
    }

    /// Does the next piece of a job.
    pub(crate) fn continue_job(&mut self, job: Job) -> Result<(), Problem> {
        self.revision += 1;
        match job {
            Job::Opening(opening) => self.continue_opening(opening),
            Job::Seeking(seek) => self.continue_seek(seek),
            Job::Rerunning(rerun) => {
                self.continue_rerun(rerun);
                Ok(())
            }
            Job::Asking(inquiry) => {
                self.continue_inquiry(inquiry);
                Ok(())
            }
            Job::Bisecting(bisection) => self.continue_bisection(bisection),
        }
    }

    /// Checks that an input is allowed during the running job or on a mirror. First finishes a short seek if the input
    /// needs its destination.
    pub(crate) fn admit_input(&mut self, input: &Input) -> Result<(), Problem> {
        let class = input.class();
        if self.is_mirror() && !matches!(class, InputClass::Time | InputClass::Mirrors) {
            return Err(Problem::IsMirror);
        }
        match (&self.job, class) {
            (
                Some(Job::Opening(_)),
                InputClass::Seeks | InputClass::AtInstant | InputClass::OfRun,
            ) => Err(Problem::Opening),
            (Some(Job::Seeking(_)), InputClass::AtInstant) => self.finish_seeking(),
            (Some(Job::Rerunning(_)), InputClass::Seeks | InputClass::AtInstant) => {
                Err(Problem::Seeking)
            }
            // A new job replaces the running one once it has begun.
            (
                Some(
                    Job::Opening(_)
                    | Job::Seeking(_)
                    | Job::Rerunning(_)
                    | Job::Asking(_)
                    | Job::Bisecting(_),
                )
                | None,
                InputClass::Time
                | InputClass::Playback
                | InputClass::Seeks
                | InputClass::AtInstant
                | InputClass::OfRun
                | InputClass::BeginsRun
                | InputClass::Mirrors,
            ) => Ok(()),
        }
    }

    /// The progress of the running job.
    pub fn progress(&self) -> Option<JobProgress> {
        Some(match self.job.as_ref()? {
            Job::Opening(opening) => JobProgress::Opening(opening.percent()),
            Job::Seeking(seek) => JobProgress::Seeking(seek.percent(&self.shown.run)),
            Job::Rerunning(rerun) => JobProgress::Seeking(rerun.percent()),
            Job::Asking(inquiry) => JobProgress::Explaining(inquiry.percent(&self.shown.reasons)),
            Job::Bisecting(bisection) => JobProgress::Bisecting(bisection.percent()),
        })
    }
}
