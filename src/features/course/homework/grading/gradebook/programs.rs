//! Tests the programs that a class has handed in, each in a web worker.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use gloo_timers::future::TimeoutFuture;
use kvorum_course::{ExerciseProgram, KILL_TIMEOUT, Verdict};
use kvorum_grading::{Submission, SubmissionGrader};
use yew::Callback;

use crate::browser::clock;
use crate::browser::worker_handle::{WorkerHandle, worker_count};
use crate::features::programs::trials::{GRADE_JOB, WorkerReport, spawn_worker};
use crate::model::LoadState;
use crate::model::features::programs::ProgramEvent;
use crate::ui::session::Session;

/// How often grading checks for new verdicts.
const POLL_INTERVAL_MS: u32 = 30;

/// Verdicts, keyed by the text of each [`ExerciseProgram`]. They're cached because trials take
/// seconds, and a class is graded again whenever a submission or an assignment is added.
pub(super) type VerdictCache = RefCell<BTreeMap<String, Verdict>>;

/// Why some programs didn't get a verdict.
pub(super) enum GradingError {
    /// The caller canceled the grading.
    Canceled,
    /// The JavaScript engine couldn't be loaded, which says nothing about the programs.
    NoEngine,
}

/// A program that a worker is grading.
struct GradingJob {
    /// Dropping the job terminates the worker.
    _worker: Option<WorkerHandle>,
    program: ExerciseProgram,
    reported_verdict: Rc<RefCell<Option<Verdict>>>,
    started_at_ms: f64,
}

impl GradingJob {
    fn start(program: ExerciseProgram) -> Self {
        let reported_verdict = Rc::new(RefCell::new(None));
        let inbox = Rc::clone(&reported_verdict);
        let on_report = Callback::from(move |report: WorkerReport| {
            if let WorkerReport::Finished(verdict) = report {
                inbox.replace(Some(verdict));
            }
        });

        let worker = spawn_worker(GRADE_JOB, &program, &on_report);
        Self { _worker: worker, program, reported_verdict, started_at_ms: clock::now_ms() }
    }

    /// Returns `None` while it's still worth waiting for the worker.
    fn take_verdict(&self) -> Option<Verdict> {
        final_verdict(self.reported_verdict.take(), clock::now_ms() - self.started_at_ms)
    }
}

/// Tests the submitted programs in parallel, and gives their verdicts to `grader`.
///
/// `should_continue` gets the number of finished programs and the total, not counting those that
/// were cached. It can cancel the grading by returning `false`.
pub(super) async fn grade_programs(
    grader: &mut SubmissionGrader,
    (submissions, cache): (&[Submission], &VerdictCache),
    session: &Session,
    should_continue: impl Fn(usize, usize) -> bool,
) -> Result<(), GradingError> {
    let mut queue = Vec::new();
    for program in grader.trials(submissions) {
        let cached = cache.borrow().get(&program.to_string()).cloned();
        match cached {
            Some(verdict) => grader.learn(&program, verdict),
            None => queue.push(program),
        }
    }

    let total = queue.len();
    if total > 0 {
        session.send(ProgramEvent::LoadEngine);
    }

    let mut jobs: Vec<GradingJob> = Vec::new();
    while !queue.is_empty() || !jobs.is_empty() {
        let engine_state = session.state().programs.engine();
        if engine_state == LoadState::Failed {
            return Err(GradingError::NoEngine);
        }

        while engine_state != LoadState::Loading && jobs.len() < worker_count() as usize {
            let Some(program) = queue.pop() else { break };
            jobs.push(GradingJob::start(program));
        }

        TimeoutFuture::new(POLL_INTERVAL_MS).await;
        jobs.retain(|job| {
            let Some(verdict) = job.take_verdict() else { return true };
            cache.borrow_mut().insert(job.program.to_string(), verdict.clone());
            grader.learn(&job.program, verdict);
            false
        });

        let finished = total - queue.len() - jobs.len();
        if !should_continue(finished, total) {
            return Err(GradingError::Canceled);
        }
    }
    Ok(())
}

/// The worker's verdict, or "too slow" if it has been silent for too long. The timeout is needed
/// because a worker that hangs inside a step never reports a verdict.
fn final_verdict(reported: Option<Verdict>, waited_ms: f64) -> Option<Verdict> {
    let has_timed_out = waited_ms > KILL_TIMEOUT.as_millis() as f64;
    reported.or_else(|| has_timed_out.then(Verdict::too_slow))
}

#[cfg(test)]
mod tests {
    use kvorum_course::TIME_LIMIT;

    use super::*;

    #[test]
    fn a_worker_times_out_only_if_it_has_no_verdict_well_after_its_time_limit() {
        let limit_ms = TIME_LIMIT.as_millis() as f64;
        let passed = Some(Verdict::default());

        // The worker gets a grace period to report that it ran out of time.
        assert_eq!(final_verdict(None, limit_ms + 5_000.0), None);
        assert_eq!(final_verdict(None, 2.0 * limit_ms), Some(Verdict::too_slow()));

        // A verdict counts no matter how late it is.
        assert_eq!(final_verdict(passed.clone(), 2.0 * limit_ms), passed);
    }
}
