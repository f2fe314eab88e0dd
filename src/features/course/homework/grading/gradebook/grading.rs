//! Grades a class in short slices, so that the app stays responsive.

use std::cell::Cell;
use std::rc::Rc;

use gloo_timers::future::TimeoutFuture;
use kvorum_course::Assignment;
use kvorum_grading::{GradedSubmission, Submission, SubmissionGrader, Submissions};
use wasm_bindgen_futures::spawn_local;
use yew::{Callback, UseStateSetter, hook, use_effect_with, use_memo, use_state};

use super::Props;
use super::programs::{GradingError, VerdictCache, grade_programs};
use crate::features::course::homework::grading::dialog::EVENTS_PER_SLICE;
use crate::rc_by_pointer::RcByPointer;
use crate::ui::session::Session;

/// The browser gets a turn each time that this many more submissions have been graded.
const SUBMISSIONS_PER_TURN: usize = 10;

pub(super) enum GradingProgress {
    TestingPrograms {
        done: usize,
        total: usize,
    },
    /// The programs can't be tested, because the JavaScript engine didn't load.
    NoEngine,
    /// The submissions that have been graded so far.
    Graded(Vec<GradedSubmission>),
}

impl GradingProgress {
    pub(super) fn graded(&self) -> &[GradedSubmission] {
        match self {
            Self::Graded(graded) => graded,
            Self::TestingPrograms { .. } | Self::NoEngine => &[],
        }
    }
}

/// A job's progress, along with the submissions that it's about.
struct Report {
    collected: RcByPointer<Submissions>,
    progress: Rc<GradingProgress>,
}

/// Grades the submissions whenever they or the assignment change. Returns the progress so far, and
/// a callback that starts grading again.
#[hook]
pub(super) fn use_grading(
    props: &Props,
    assignment: Option<Assignment>,
) -> (Rc<GradingProgress>, Callback<()>) {
    let report = use_state(|| None::<Report>);
    let retries = use_state(|| 0_u32);
    let verdicts = use_memo((), |()| VerdictCache::default());

    let job = GradingJob {
        session: props.session.clone(),
        collected: props.collected.clone(),
        report: report.setter(),
        is_canceled: Rc::default(),
        verdicts,
    };
    use_effect_with((props.collected.clone(), assignment, *retries), |(_, assignment, _)| {
        let grader =
            assignment.as_ref().and_then(|assignment| SubmissionGrader::of(assignment).ok());
        let is_canceled = Rc::clone(&job.is_canceled);

        job.publish(GradingProgress::Graded(Vec::new()));
        spawn_local(job.run(grader.unwrap_or_default()));
        move || is_canceled.set(true)
    });

    // Grades refer to submissions by index, so the grades for an earlier list must not be shown.
    let progress = match &*report {
        Some(report) if report.collected == props.collected => Rc::clone(&report.progress),
        _ => Rc::new(GradingProgress::Graded(Vec::new())),
    };
    let on_retry = Callback::from(move |()| retries.set(*retries + 1));
    (progress, on_retry)
}

/// One pass over the submissions. It's canceled when another starts or the gradebook closes.
struct GradingJob {
    session: Session,
    collected: RcByPointer<Submissions>,
    /// The results of earlier jobs' tests, so that no program is tested twice.
    verdicts: Rc<VerdictCache>,
    report: UseStateSetter<Option<Report>>,
    is_canceled: Rc<Cell<bool>>,
}

impl GradingJob {
    /// Tests the submitted programs and then grades every submission, publishing its progress.
    async fn run(self, mut grader: SubmissionGrader) {
        grader.identify(&self.collected);
        match self.test_programs(&mut grader).await {
            Ok(()) => {}
            Err(GradingError::Canceled) => return,
            Err(GradingError::NoEngine) => return self.publish(GradingProgress::NoEngine),
        }

        let mut graded = Vec::new();
        let mut next_update = SUBMISSIONS_PER_TURN;
        for submission in &self.collected.answers {
            let Some(grade) = self.grade(&mut grader, submission).await else { return };
            graded.push(grade);

            // An update renders every row so far, so updating at fixed intervals would be quadratic.
            if graded.len() == next_update {
                self.publish(GradingProgress::Graded(graded.clone()));
                next_update *= 2;
            }
            if graded.len() % SUBMISSIONS_PER_TURN == 0 {
                TimeoutFuture::new(0).await;
            }
        }
        self.publish(GradingProgress::Graded(graded));
    }

    /// Tests the submitted programs, and gives their verdicts to `grader`.
    async fn test_programs(&self, grader: &mut SubmissionGrader) -> Result<(), GradingError> {
        let last_published_count = Cell::new(None);
        let should_continue = |done, total| {
            if last_published_count.get() != Some(done) {
                last_published_count.set(Some(done));
                self.publish(GradingProgress::TestingPrograms { done, total });
            }
            !self.is_canceled.get()
        };

        grade_programs(
            grader,
            (&self.collected.answers, &*self.verdicts),
            &self.session,
            should_continue,
        )
        .await
    }

    /// Grades one submission, yielding to the browser between slices. Returns `None` if the job is
    /// canceled first.
    async fn grade(
        &self,
        grader: &mut SubmissionGrader,
        submission: &Submission,
    ) -> Option<GradedSubmission> {
        let mut pending = grader.begin(submission);
        while !self.is_canceled.get() {
            if let Some(graded) = pending.advance(EVENTS_PER_SLICE) {
                return Some(graded);
            }
            TimeoutFuture::new(0).await;
        }
        None
    }

    /// Shows `progress` in the gradebook. A canceled job must not overwrite its successor's report.
    fn publish(&self, progress: GradingProgress) {
        if !self.is_canceled.get() {
            self.report.set(Some(Report {
                collected: self.collected.clone(),
                progress: Rc::new(progress),
            }));
        }
    }
}
