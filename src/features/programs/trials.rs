//! Runs an exercise's tests, or trials, in web workers, so that no program can freeze the app.
//!
//! A worker's job is a line that says whether to test or to grade, followed by the
//! [`ExerciseProgram`]. The worker reports how many trials it has finished, and finally the
//! [`Verdict`].

use std::cell::Cell;

use kvorum_course::{ExerciseProgram, TIME_LIMIT, TRIALS_PER_EXERCISE, Verdict};
use yew::Callback;

use crate::browser::engine;
use crate::browser::worker_handle::{NO_WORKERS, WorkerHandle};

// The first line of a job. Testing shrinks a failing trial for the student, and grading doesn't.
const TEST_JOB: &str = "test";
pub(crate) const GRADE_JOB: &str = "grade";

const TRIALS_PER_PROGRESS_REPORT: u64 = 10;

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
pub(crate) fn spawn_worker(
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
