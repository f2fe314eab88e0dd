//! Runs the trials of an exercise in workers, so that the page stays responsive whatever a program
//! does.
//!
//! A worker gets a line that says whether to shrink, and then the [`ExerciseProgram`]. It reports
//! the number of finished trials, and finally the [`Verdict`].

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use gloo_timers::future::TimeoutFuture;
use kvorum_course::{
    ExerciseProgram, KILL_TIMEOUT, Submission, SubmissionGrader, TIME_LIMIT, TRIALS_PER_EXERCISE,
    Verdict,
};
use yew::Callback;

use crate::browser::worker_handle::{NO_WORKERS, WorkerHandle, worker_count};
use crate::browser::{clock, engine};
use crate::model::LoadState;
use crate::model::run::programs::ProgramEvent;
use crate::ui::session::Session;

/// The first line of a worker's job: `TEST` shrinks a failing trial for a student, `GRADE` does
/// not.
const TEST: &str = "test";
const GRADE: &str = "grade";

/// A worker reports its progress after every so many trials.
const REPORT_INTERVAL: u64 = 10;

/// How often a grader polls for verdicts.
const POLL_MS: u32 = 30;

/// A message from a worker.
pub(crate) enum Report {
    Played(u64),
    Over(Verdict),
}

/// Tests a student's program. Dropping the returned worker cancels the test.
pub(crate) fn test(trial: &ExerciseProgram, on_report: &Callback<Report>) -> Option<WorkerHandle> {
    begin(TEST, trial, on_report)
}

fn begin(
    purpose: &str,
    trial: &ExerciseProgram,
    on_report: &Callback<Report>,
) -> Option<WorkerHandle> {
    let on_text =
        on_report.reform(|text: String| match text.parse() {
            Ok(trials) => Report::Played(trials),
            Err(_) => Report::Over(Verdict::parse(&text).unwrap_or_else(|| {
                Verdict::not_played(text.strip_prefix("failed ").unwrap_or(&text))
            })),
        });
    let worker = WorkerHandle::spawn(format!("{purpose}\n{trial}"), None, on_text);
    if worker.is_none() {
        on_report.emit(Report::Over(Verdict::not_played(NO_WORKERS)));
    }
    worker
}

/// A cache of verdicts, by the text of each [`ExerciseProgram`]. A class is graded again whenever
/// an answer or an assignment is added, and trials take seconds.
pub(crate) type VerdictCache = RefCell<BTreeMap<String, Verdict>>;

/// Why programs were left without verdicts.
pub(crate) enum GradingError {
    GivenUp,
    /// The engine could not be loaded, which says nothing about the programs.
    NoEngine,
}

/// Gives a judge the verdicts on all programs among the answers. `goes_on` gets the numbers of
/// finished and of all programs, and cancels by returning `false`.
pub(crate) async fn learn(
    judge: &mut SubmissionGrader,
    (answers, known): (&[Submission], &VerdictCache),
    session: &Session,
    goes_on: impl Fn(usize, usize) -> bool,
) -> Result<(), GradingError> {
    let mut waiting = judge.trials(answers);
    waiting.retain(|trial| {
        let verdict = known.borrow().get(&trial.to_string()).cloned();
        verdict.map(|verdict| judge.learn(trial, verdict)).is_none()
    });
    let (all, mut at_work) = (waiting.len(), Vec::new());
    if all > 0 {
        session.send(ProgramEvent::LoadEngine);
    }
    while !waiting.is_empty() || !at_work.is_empty() {
        if session.state().programs.engine() == LoadState::Failed {
            return Err(GradingError::NoEngine);
        }
        let is_free = |at_work: &Vec<_>| at_work.len() < worker_count() as usize;
        while session.state().programs.engine() != LoadState::Loading && is_free(&at_work) {
            let Some(trial) = waiting.pop() else { break };
            let verdict = Rc::new(RefCell::new(None));
            let own = Rc::clone(&verdict);
            let on_report = Callback::from(move |report| {
                if let Report::Over(verdict) = report {
                    own.replace(Some(verdict));
                }
            });
            at_work.push((begin(GRADE, &trial, &on_report), trial, verdict, clock::now_ms()));
        }
        TimeoutFuture::new(POLL_MS).await;
        at_work.retain(|(_, trial, verdict, began)| {
            let Some(verdict) = final_verdict(verdict.take(), clock::now_ms() - began) else {
                return true;
            };
            known.borrow_mut().insert(trial.to_string(), verdict.clone());
            judge.learn(trial, verdict);
            false
        });
        if !goes_on(all - waiting.len() - at_work.len(), all) {
            return Err(GradingError::GivenUp);
        }
    }
    Ok(())
}

/// The verdict once a grader stops waiting for a worker, and terminates it. A worker that hangs
/// inside a step never reports one.
fn final_verdict(reported: Option<Verdict>, waited_ms: f64) -> Option<Verdict> {
    reported.or_else(|| (waited_ms > KILL_TIMEOUT.as_millis() as f64).then(Verdict::too_slow))
}

/// Runs a job in a worker. Returns `None` if the job is not a trial.
pub(crate) fn serve(job: &str, report: &dyn Fn(&str)) -> Option<()> {
    let (purpose, trial) = job.split_once('\n')?;
    let trial = ExerciseProgram::parse(trial)?;
    let (end, last_reported) = (js_sys::Date::now() + TIME_LIMIT.as_millis() as f64, Cell::new(0));
    let goes_on = |trials: u64| {
        if trials.is_multiple_of(REPORT_INTERVAL) && last_reported.replace(trials) != trials {
            report(&trials.to_string());
        }
        js_sys::Date::now() < end
    };
    // The terminal ends a program at its first endless step, and the page must give the same grade.
    let is_endless = || engine::has_run_out_of_fuel(&trial.source);
    let verdict = match purpose {
        TEST => trial.play_and_shrink(&goes_on),
        _ => {
            let verdict =
                trial.play(TRIALS_PER_EXERCISE, &|trials| !is_endless() && goes_on(trials));
            if is_endless() { Verdict::too_slow() } else { verdict }
        }
    };
    report(&verdict.to_text());
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_grader_gives_up_only_on_a_silent_worker_that_is_past_its_own_limit() {
        let (limit, passed) = (TIME_LIMIT.as_millis() as f64, Some(Verdict::default()));
        assert_eq!(final_verdict(None, limit + 5_000.0), None);
        assert_eq!(final_verdict(None, 2.0 * limit), Some(Verdict::too_slow()));
        assert_eq!(final_verdict(passed.clone(), 2.0 * limit), passed);
    }
}
