//! Starts, continues and cancels the long-running job.
//!
//! A new job or a new run cancels the running job. While a run is being opened, changes to the
//! current run are refused, since they would be lost as soon as the other run is open.

use kvorum_script::Question;

use crate::history::Program;
use crate::history::branch::Destination;
use crate::input::InputClass;
use crate::jobs::Job;
use crate::jobs::bisect::Bisection;
use crate::jobs::causality::Inquiry;
use crate::jobs::rerun::Rerun;
use crate::jobs::seek::Arrival;
use crate::view::JobProgress;
use crate::{Input, Playground, Problem, ProgramChange};

impl Playground {
    /// Applies an input, and finishes the job that it begins. A page does a piece of the job in
    /// each frame instead.
    pub fn apply_and_finish(&mut self, input: Input) -> Result<(), Problem> {
        self.apply(input)?;
        self.finish_job()
    }

    pub(super) fn finish_job(&mut self) -> Result<(), Problem> {
        while let Some(job) = self.job.take() {
            self.continue_job(job)?;
        }
        Ok(())
    }

    /// Starts a job, and ends the running one.
    pub(crate) fn begin_job(&mut self, job: Job) {
        self.end_job();
        self.job = Some(job);
    }

    /// Cancels the running job.
    pub(crate) fn end_job(&mut self) {
        if let Some(Job::Asking(inquiry)) = self.job.take()
            && inquiry.for_console
        {
            self.console.print_output("Stopped searching for causes.".to_string());
        }
    }

    /// Does the next piece of a job.
    pub(crate) fn continue_job(&mut self, job: Job) -> Result<(), Problem> {
        self.revision += 1;
        match job {
            Job::Opening(opening) => self.continue_opening(opening)?,
            Job::Seeking(seek) => self.continue_seek(seek)?,
            Job::Rerunning(rerun) => self.continue_rerun(rerun),
            Job::Asking(inquiry) => self.continue_inquiry(inquiry),
            Job::Bisecting(bisection) => self.continue_bisection(bisection)?,
        }
        Ok(())
    }

    /// Checks that an input is allowed during the running job or on a mirror. First finishes a
    /// short seek if the input needs its destination.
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
            (None | Some(Job::Asking(_) | Job::Bisecting(_)), _)
            | (Some(Job::Seeking(_)), InputClass::Seeks | InputClass::OfRun)
            | (Some(Job::Rerunning(_)), InputClass::OfRun)
            | (
                _,
                InputClass::Time
                | InputClass::Playback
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
            Job::Asking(inquiry) => {
                JobProgress::Explaining(inquiry.percent(&self.shown.cause_cache))
            }
            Job::Bisecting(bisection) => JobProgress::Bisecting(bisection.percent()),
        })
    }

    /// Starts to find the causes of something at the instant that is shown.
    pub(crate) fn ask_why(&mut self, question: Question, for_console: bool) {
        self.playing = false;
        let inquiry = self.shown.cause_cache.ask(&self.shown.run, question, for_console);
        self.end_job();
        self.continue_inquiry(inquiry);
    }

    /// Plays the next piece of the replay for an explanation.
    fn continue_inquiry(&mut self, inquiry: Inquiry) {
        self.revision += 1;
        if !inquiry.go_on(&mut self.shown.cause_cache, &self.shown.run) {
            self.job = Some(Job::Asking(inquiry));
        } else if let Some(explanation) = &self.shown.cause_cache.explanation
            && inquiry.for_console
        {
            self.console.explained(explanation);
        }
    }

    /// Starts to find the last instant from which a broken property could still be avoided.
    #[inline(never)]
    pub(crate) fn bisect(&mut self, name: &'static str) -> Result<(), Problem> {
        self.playing = false;
        self.shown.turning_point = None;
        match Bisection::new(&self.shown.run, &self.shown.cause_cache, name) {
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
    fn continue_bisection(&mut self, mut bisection: Box<Bisection>) -> Result<(), Problem> {
        self.revision += 1;
        let Some(turning_point) = bisection.go_on(&mut self.shown.run) else {
            self.job = Some(Job::Bisecting(bisection));
            return Ok(());
        };
        let Some(spot) = self.shown.turning_point.insert(turning_point).spot else { return Ok(()) };
        self.start_seek(spot.branch, Destination::Position(spot.position), Arrival::Show)
    }

    /// Replays the branch with this program. If the branch has no program yet, starts a new cluster
    /// of the same size and seed. Fails if the program is invalid or not permitted, or if no engine
    /// is installed.
    #[inline(never)]
    pub(crate) fn take_program(&mut self, program: Program) -> Result<(), Problem> {
        let action = program.clone().into_action();
        self.shown.check_permission(&action)?;
        let engine = program.source.engine().ok_or(Problem::NeedsEngine)?;
        engine.check(&program.source).map_err(Problem::Program)?;
        match self.program() {
            None => {
                self.start_new_cluster(self.recording().cluster_config, None);
                self.act(&action)?;
            }
            Some(own) if own == program => self.end_job(),
            Some(_) => {
                self.shown.run.check_room_for_branch(self.recording().actions.len())?;
                let rerun = Rerun::new(self.history(), self.now(), program);
                self.begin_job(Job::Rerunning(Box::new(rerun)));
            }
        }
        Ok(())
    }

    /// Plays the next piece of a rerun, and shows it once it has arrived.
    #[inline(never)]
    fn continue_rerun(&mut self, mut rerun: Box<Rerun>) {
        if !rerun.go_on() {
            self.job = Some(Job::Rerunning(rerun));
            return;
        }
        let Rerun { history, playback, .. } = *rerun;
        let change = ProgramChange::new(&self.shown.run, &playback.run);
        let broken = self.run().violations().len() - change.restored.len();
        self.shown.comparison = None;
        change.delete_outdated(&mut self.shown.run.branches, &history.recording.actions);
        self.begin_branch(history, &playback);
        change.pass_name_on(&mut self.shown.run.branches);
        self.shown.change = Some(change);
        self.show(playback);
        self.pause_on_new_violation(broken);
    }
}
