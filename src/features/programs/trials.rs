//! Runs an exercise's tests, or trials, in web workers, so that no program can freeze the app.
//!
//! A worker's job is a line that says whether to test or to grade, followed by the
//! [`ExerciseProgram`]. The worker reports how many trials it has finished, and finally the
//! [`Verdict`].

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use gloo_timers::future::TimeoutFuture;
use kvorum_course::{ExerciseProgram, KILL_TIMEOUT, TIME_LIMIT, TRIALS_PER_EXERCISE, Verdict};
use kvorum_grading::{Submission, SubmissionGrader};
use yew::Callback;

use crate::browser::worker_handle::{NO_WORKERS, WorkerHandle, worker_count};
use crate::browser::{clock, engine};
use crate::model::LoadState;
use crate::model::features::programs::ProgramEvent;
use crate::ui::session::Session;

// The first line of a job. Testing shrinks a failing trial for the student, and grading doesn't.
const TEST_JOB: &str = "test";
const GRADE_JOB: &str = "grade";

const TRIALS_PER_PROGRESS_REPORT: u64 = 10;

/// How often grading checks for new verdicts.
const POLL_INTERVAL_MS: u32 = 30;

pub(crate) enum WorkerReport {
    /// The number of trials that have finished.
    Progress(u64),
    Finished(Verdict),
}

impl WorkerReport {
    /// Anything other than a number or a verdict is an error that kept the trials from running.
    fn parse(text: &str) -> Self {
        if let Ok(finished) = text.parse() {
            return Self::Progress(finished);
        }
        if let Some(verdict) = Verdict::parse(text) {
            return Self::Finished(verdict);
        }

        let error = text.strip_prefix("failed ").unwrap_or(text);
        Self::Finished(Verdict::not_played(error))
    }
}

/// Starts testing a student's program. Dropping the returned worker cancels the tests.
pub(crate) fn start_tests(
    program: &ExerciseProgram,
    on_report: &Callback<WorkerReport>,
) -> Option<WorkerHandle> {
    spawn_worker(TEST_JOB, program, on_report)
}

/// If no worker can be started, this immediately reports a verdict that says so.
fn spawn_worker(
    job_kind: &str,
    program: &ExerciseProgram,
    on_report: &Callback<WorkerReport>,
) -> Option<WorkerHandle> {
    let on_message = on_report.reform(|text: String| WorkerReport::parse(&text));
    let worker = WorkerHandle::spawn(format!("{job_kind}\n{program}"), None, on_message);
    if worker.is_none() {
        on_report.emit(WorkerReport::Finished(Verdict::not_played(NO_WORKERS)));
    }
    worker
}

/// Verdicts, keyed by the text of each [`ExerciseProgram`]. They're cached because trials take
/// seconds, and a class is graded again whenever a submission or an assignment is added.
pub(crate) type VerdictCache = RefCell<BTreeMap<String, Verdict>>;

/// Why some programs didn't get a verdict.
pub(crate) enum GradingError {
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
pub(crate) async fn grade_programs(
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

/// Runs a job inside a worker, and posts its progress and verdict through `report`. Returns `None`
/// if the job doesn't contain an exercise's program.
pub(crate) fn run_worker_job(job: &str, report: &dyn Fn(&str)) -> Option<()> {
    let (job_kind, program) = job.split_once('\n')?;
    let program = ExerciseProgram::parse(program)?;

    let deadline_ms = js_sys::Date::now() + TIME_LIMIT.as_millis() as f64;
    let last_reported = Cell::new(0);
    let should_continue = |finished: u64| {
        if finished.is_multiple_of(TRIALS_PER_PROGRESS_REPORT) && finished != last_reported.get() {
            last_reported.set(finished);
            report(&finished.to_string());
        }
        js_sys::Date::now() < deadline_ms
    };

    let verdict = match job_kind {
        TEST_JOB => program.play_and_shrink(&should_continue),
        _ => grade(&program, &should_continue),
    };
    report(&verdict.to_text());
    Some(())
}

/// Runs the trials without shrinking. A program is too slow as soon as one step runs out of fuel,
/// because the `kvorum` command stops it there, and the app has to give the same grade.
fn grade(program: &ExerciseProgram, should_continue: &dyn Fn(u64) -> bool) -> Verdict {
    let is_out_of_fuel = || engine::has_run_out_of_fuel(&program.source);
    let verdict = program
        .play(TRIALS_PER_EXERCISE, &|finished| !is_out_of_fuel() && should_continue(finished));
    if is_out_of_fuel() { Verdict::too_slow() } else { verdict }
}

#[cfg(test)]
mod tests {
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
