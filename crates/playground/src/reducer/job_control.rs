//! Starts, continues, and cancels the long-running job.
//!
//! Only one job runs at a time, so starting another job or run cancels it. While a run is being
//! opened, changes to the current run are rejected because they'd be lost as soon as it's replaced.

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

/// Where a *Why?* question came from, which determines whether its answer is also printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AskedFrom {
    App,
    Console,
}

impl Playground {
    /// Applies an input and, if it starts a job, blocks until that job is finished. The app doesn't
    /// use this, because it has to spread the work over several frames.
    pub fn apply_and_finish(&mut self, input: Input) -> Result<(), Problem> {
        self.apply(input)?;
        self.finish_job()
    }

    /// Runs the current job to completion, along with any job that it starts.
    pub(super) fn finish_job(&mut self) -> Result<(), Problem> {
        while let Some(job) = self.job.take() {
            self.continue_job(job)?;
        }
        Ok(())
    }

    /// Starts a job, canceling the running one.
    pub(crate) fn start_job(&mut self, job: Job) {
        self.cancel_job();
        self.job = Some(job);
    }

    /// Cancels the running job. If the console is waiting for its result, prints a notice.
    pub(crate) fn cancel_job(&mut self) {
        if let Some(Job::Explaining(inquiry)) = self.job.take()
            && inquiry.for_console
        {
            self.console.print_output("Stopped searching for causes.".to_string());
        }
    }

    /// Runs the next slice of a job. If there's more to do, the job is put back in `self.job`.
    pub(crate) fn continue_job(&mut self, job: Job) -> Result<(), Problem> {
        self.revision += 1;
        match job {
            Job::Opening(opening) => self.continue_opening(opening)?,
            Job::Seeking(seek) => self.continue_seek(seek)?,
            Job::Rerunning(rerun) => self.continue_rerun(rerun),
            Job::Explaining(inquiry) => self.continue_inquiry(inquiry),
            Job::Bisecting(bisection) => self.continue_bisection(bisection)?,
        }
        Ok(())
    }

    /// Checks that an input is allowed right now, which it may not be on a mirror or during a job.
    /// If the input depends on where a seek ends up, tries to finish that seek first.
    pub(crate) fn admit_input(&mut self, input: &Input) -> Result<(), Problem> {
        use InputClass::{AtInstant, EditRun, Mirror, NewRun, Playback, Seek, Time};

        let class = input.class();
        if self.is_mirror() && !matches!(class, Time | Mirror) {
            return Err(Problem::IsMirror);
        }

        let Some(job) = &self.job else { return Ok(()) };
        match (job, class) {
            (_, Time | Playback | NewRun | Mirror) => Ok(()),

            // The current run is about to be replaced, so any change to it would be lost.
            (Job::Opening(_), Seek | AtInstant | EditRun) => Err(Problem::Opening),

            (Job::Seeking(_), AtInstant) => self.finish_seeking(),
            (Job::Seeking(_), Seek | EditRun) => Ok(()),

            (Job::Rerunning(_), Seek | AtInstant) => Err(Problem::Seeking),
            (Job::Rerunning(_), EditRun) => Ok(()),

            // These jobs are simply canceled if the input starts another one.
            (Job::Explaining(_) | Job::Bisecting(_), _) => Ok(()),
        }
    }

    /// The progress of the running job.
    pub fn progress(&self) -> Option<JobProgress> {
        Some(match self.job.as_ref()? {
            Job::Opening(opening) => JobProgress::Opening(opening.percent()),
            Job::Seeking(seek) => JobProgress::Seeking(seek.percent(&self.context.run)),
            Job::Rerunning(rerun) => JobProgress::Seeking(rerun.percent()),
            Job::Explaining(inquiry) => {
                JobProgress::Explaining(inquiry.percent(&self.context.cause_cache))
            }
            Job::Bisecting(bisection) => JobProgress::Bisecting(bisection.percent()),
        })
    }

    /// Pauses and starts looking for the causes of a fact at the current instant.
    pub(crate) fn ask_why(&mut self, question: Question, asked_from: AskedFrom) {
        self.playing = false;

        let for_console = asked_from == AskedFrom::Console;
        let inquiry = self.context.cause_cache.ask(&self.context.run, question, for_console);
        self.cancel_job();
        self.continue_inquiry(inquiry);
    }

    /// Runs the next slice of a search for causes. When it finishes, prints the explanation if the
    /// question came from the console.
    fn continue_inquiry(&mut self, inquiry: Inquiry) {
        self.revision += 1;

        let is_finished = inquiry.advance(&mut self.context.cause_cache, &self.context.run);
        if !is_finished {
            self.job = Some(Job::Explaining(inquiry));
            return;
        }

        if inquiry.for_console
            && let Some(explanation) = &self.context.cause_cache.explanation
        {
            self.console.print_explanation(explanation);
        }
    }

    /// Pauses and starts searching for the last instant at which a violation of the named property
    /// could still have been avoided.
    #[inline(never)]
    pub(crate) fn bisect(&mut self, property: &'static str) -> Result<(), Problem> {
        self.playing = false;
        self.context.turning_point = None;

        match Bisection::new(&self.context.run, &self.context.cause_cache, property) {
            Ok(bisection) => {
                self.cancel_job();
                self.continue_bisection(Box::new(bisection))
            }
            // There's nothing to search for. The error is a result that tells the user why.
            Err(empty_result) => {
                self.context.turning_point = Some(empty_result);
                Ok(())
            }
        }
    }

    /// Runs the next slice of a bisection. Once it finds the turning point, seeks there.
    fn continue_bisection(&mut self, mut bisection: Box<Bisection>) -> Result<(), Problem> {
        self.revision += 1;

        let Some(turning_point) = bisection.advance(&mut self.context.run) else {
            self.job = Some(Job::Bisecting(bisection));
            return Ok(());
        };

        let spot = turning_point.spot;
        self.context.turning_point = Some(turning_point);

        let Some(spot) = spot else { return Ok(()) };
        self.start_seek(spot.branch, Destination::Position(spot.position), Arrival::Show)
    }

    /// Switches the nodes to the given program. Fails if the program is invalid or not permitted,
    /// or if no engine is installed for it.
    #[inline(never)]
    pub(crate) fn switch_program(&mut self, program: Program) -> Result<(), Problem> {
        let install_action = program.clone().into_action();
        self.context.check_permission(&install_action)?;
        let engine = program.source.engine().ok_or(Problem::NeedsEngine)?;
        engine.check(&program.source).map_err(Problem::Program)?;

        match self.program() {
            // This is the first program, so start over with the same cluster size and seed.
            None => {
                self.start_new_cluster(self.recording().cluster_config, None);
                self.act(&install_action)?;
            }
            // The program hasn't changed, but a rerun of another version may be in progress.
            Some(current) if current == program => self.cancel_job(),
            // Replay the same actions with the edited program, in a new branch.
            Some(_) => {
                self.context.run.check_room_for_branch(self.recording().actions.len())?;
                let rerun = Rerun::new(self.history(), self.now(), program);
                self.start_job(Job::Rerunning(Box::new(rerun)));
            }
        }
        Ok(())
    }

    /// Runs the next slice of a replay with an edited program. When it finishes, shows the result
    /// as a new branch.
    #[inline(never)]
    fn continue_rerun(&mut self, mut rerun: Box<Rerun>) {
        let is_finished = rerun.advance();
        if !is_finished {
            self.job = Some(Job::Rerunning(rerun));
            return;
        }

        let Rerun { history, playback, .. } = *rerun;
        let change = ProgramChange::new(&self.context.run, &playback.run);
        let unfixed_violations = self.run().violations().len() - change.restored.len();

        // End any comparison, since it may be using a branch that's about to be deleted.
        self.context.comparison = None;
        change.delete_outdated_branches(&mut self.context.run.branches, &history.recording.actions);
        self.begin_branch(history, &playback);
        change.rename_branches(&mut self.context.run.branches);
        self.context.program_change = Some(change);

        self.show(playback);
        self.pause_on_new_violation(unfixed_violations);
    }
}
