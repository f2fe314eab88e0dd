//! One part of an assignment, with the student's progress and the buttons that open it.

use std::rc::Rc;

use kvorum_course::{
    AssignedSet, Challenge, CourseFile, Effort, Exercise, Lesson, Part, PracticeSubmission, Record,
    Slug, pass_mark_message,
};
use kvorum_determinism::text::counts::counted;
use kvorum_practice::{Kind, Kinds};
use yew::{Callback, Html, html};

use crate::features::course::homework::student::work::{SetAttempt, best_attempt, graded_attempts};
use crate::model::guide::request::GuideRequest;

/// The status of a task that was solved in an earlier wording, or according to a progress file from
/// before those had solutions.
const NO_SOLUTION: &str =
    "Solved in another browser or an earlier version. To hand it in, solve it again.";

/// What a button in a part's row does.
#[derive(Clone)]
pub(crate) enum PartAction {
    /// Opens a lesson, a challenge, an exercise, or the dialog for handing in.
    Guide(GuideRequest),
    StartAttempt(AssignedSet),
    ContinueAttempt(PracticeSubmission),
    Review(PracticeSubmission),
}

/// A part of an assignment, combined with the student's progress on it.
pub(crate) struct PartRow {
    pub(crate) id: Slug,
    pub(crate) title: String,
    pub(crate) effort: Effort,
    pub(crate) status: Status,
    /// What the main button does.
    pub(crate) action: PartAction,
    pub(crate) kind: PartKind,
    description: String,
    /// The attempts at a practice set, oldest first.
    attempts: Vec<SetAttempt>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PartKind {
    Lesson,
    Challenge,
    Exercise,
    Practice,
}

impl PartKind {
    fn label(self) -> &'static str {
        match self {
            Self::Lesson => "Lesson",
            Self::Challenge => "Challenge",
            Self::Exercise => "Exercise",
            Self::Practice => "Practice",
        }
    }
}

/// The student's progress on a part. Each string is the text that the row shows.
pub(crate) enum Status {
    NotStarted,
    Started(String),
    Done(String),
}

impl PartRow {
    /// Builds the row for a part, or returns `None` if the part can't be loaded.
    pub(crate) fn for_part(part: &Part, record: &Record) -> Option<Self> {
        let effort = part.effort()?;
        if let Some(set) = AssignedSet::from_part(part) {
            return Some(Self::for_practice_set(&set, effort, record));
        }
        if let Some(exercise) = part.exercise() {
            return Some(Self::for_exercise(exercise, effort, record));
        }
        Some(Self::for_course_file(part.file().ok()?, effort, record))
    }

    fn for_course_file(file: CourseFile, effort: Effort, record: &Record) -> Self {
        let heading = file.heading().clone();
        let (kind, status) = match &file {
            CourseFile::Lesson(lesson) => (PartKind::Lesson, lesson_status(lesson, record)),
            CourseFile::Challenge(challenge) => {
                (PartKind::Challenge, challenge_status(challenge, record))
            }
        };

        // An unfinished lesson resumes where the student stopped.
        let first_step = match record.progress.lessons.get(&heading.id) {
            Some(progress) if !progress.done => progress.step.max(1),
            _ => 1,
        };

        Self {
            id: heading.id,
            title: heading.title,
            description: heading.about,
            action: PartAction::Guide(GuideRequest::BeginFile(Rc::new(file), first_step)),
            attempts: Vec::new(),
            kind,
            effort,
            status,
        }
    }

    fn for_exercise(exercise: &Exercise, effort: Effort, record: &Record) -> Self {
        Self {
            id: exercise.slug(),
            kind: PartKind::Exercise,
            title: exercise.heading(),
            description: exercise.missing.to_string(),
            status: exercise_status(&exercise.slug(), record),
            action: PartAction::Guide(GuideRequest::Build(exercise.id)),
            attempts: Vec::new(),
            effort,
        }
    }

    /// Builds the row for a practice set. Its button continues an unfinished attempt. Otherwise, it
    /// starts a new one, or opens a review if the set allows only one attempt.
    fn for_practice_set(set: &AssignedSet, effort: Effort, record: &Record) -> Self {
        let attempts = graded_attempts(record, set);
        let action = match attempts.last() {
            Some(last) if !last.is_finished() => {
                PartAction::ContinueAttempt(last.submission.clone())
            }
            Some(last) if !set.problems().allows_retakes() => {
                PartAction::Review(last.submission.clone())
            }
            _ => PartAction::StartAttempt(set.clone()),
        };

        Self {
            id: set.id().clone(),
            kind: PartKind::Practice,
            title: set.title(),
            description: practice_set_description(set),
            status: practice_set_status(&attempts),
            action,
            attempts,
            effort,
        }
    }

    pub(crate) fn is_done(&self) -> bool {
        matches!(self.status, Status::Done(_))
    }

    /// Whether the teacher will see the part as passed, or a lesson has been finished.
    fn has_passed(&self) -> bool {
        match best_attempt(&self.attempts) {
            // A set can pass before it's finished, and can be finished without passing.
            Some(best) => best.score().has_passed(),
            None => self.is_done(),
        }
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.is_done() && !self.has_passed()
    }

    fn result_mark(&self) -> Html {
        let (symbol, passed) = if self.has_passed() {
            ("✓", Some("true"))
        } else if self.has_failed() {
            ("✕", Some("false"))
        } else {
            ("○", None)
        };
        html! {
            <span class="homework-mark" data-passed={passed} aria-hidden="true">{ symbol }</span>
        }
    }

    fn button_label(&self) -> &'static str {
        match (&self.status, &self.action) {
            (Status::NotStarted, _) => "Start",
            (Status::Started(_), _) | (_, PartAction::ContinueAttempt(_)) => "Continue",
            (Status::Done(_), PartAction::Guide(_)) => "Redo",
            (Status::Done(_), PartAction::StartAttempt(_)) => "New attempt",
            (Status::Done(_), PartAction::Review(_)) => "Review",
        }
    }

    /// `is_next` marks the first part that's left to do, which gets the primary button.
    pub(crate) fn view(&self, is_next: bool, on_action: &Callback<PartAction>) -> Html {
        let Self { kind, title, effort, description, .. } = self;
        let status = match &self.status {
            Status::NotStarted => "To do",
            Status::Started(text) | Status::Done(text) => text,
        };
        let action = self.action.clone();
        let onclick = on_action.reform(move |_| action.clone());

        html! {
            <li>
                { self.result_mark() }
                <div>
                    <b>{ title }</b>
                    <small>{ format!("{}, {effort}. {description}", kind.label()) }</small>
                    <p>{ status }</p>
                </div>
                <button
                    type="button"
                    class={if is_next { "button primary" } else { "button" }}
                    aria-label={format!("{}: {title}", self.button_label())}
                    {onclick}
                >
                    { self.button_label() }
                </button>
                { self.attempt_rows(on_action) }
            </li>
        }
    }

    fn attempt_rows(&self, on_action: &Callback<PartAction>) -> Html {
        // The main button already reviews the only attempt.
        if self.attempts.len() == 1 && matches!(self.action, PartAction::Review(_)) {
            return Html::default();
        }

        let answered = self.attempts.iter().filter(|attempt| attempt.has_responses());
        answered.zip(1..).map(|(attempt, number)| attempt_row(attempt, number, on_action)).collect()
    }
}

fn attempt_row(attempt: &SetAttempt, number: usize, on_action: &Callback<PartAction>) -> Html {
    let review = PartAction::Review(attempt.submission.clone());
    let onclick = on_action.reform(move |_| review.clone());

    html! {
        <div class="item-row">
            <small>{ format!("Attempt {number}: {}", attempt.summary()) }</small>
            <button
                type="button"
                class="button text compact underlined"
                aria-label={format!("Review attempt {number}")}
                {onclick}
            >
                { "Review" }
            </button>
        </div>
    }
}

fn lesson_status(lesson: &Lesson, record: &Record) -> Status {
    match record.progress.lessons.get(&lesson.heading.id) {
        Some(progress) if progress.done => Status::Done("Done".to_string()),
        Some(progress) if progress.step > 1 => {
            Status::Started(format!("Stopped at step {} of {}", progress.step, lesson.steps.len()))
        }
        _ => Status::NotStarted,
    }
}

fn challenge_status(challenge: &Challenge, record: &Record) -> Status {
    let id = challenge.id();
    let Some(best) = record.progress.challenges.get(id) else { return Status::NotStarted };
    if record.submission(id).is_none_or(|submission| submission.check_text(challenge).is_err()) {
        return Status::Started(NO_SOLUTION.to_string());
    }

    let actions = counted(best.actions as u64, "action", "actions");
    let hints = if best.without_hints { ", without hints" } else { "" };
    Status::Done(format!("Solved in {actions}{hints}"))
}

/// Describes the program that will be handed in, which may not be the one in the editor.
fn exercise_status(id: &Slug, record: &Record) -> Status {
    // Passed exercises are recorded among the solved challenges.
    let has_ever_passed = record.progress.challenges.contains_key(id);
    let started = |text: &str| Status::Started(text.to_string());

    match record.submission(id).and_then(|submission| submission.trial()) {
        Some(program) if record.has_passed(&program) => Status::Done("Passed".to_string()),
        Some(_) if has_ever_passed => {
            started("The program that you'd hand in may not pass. Run the tests again.")
        }
        None if has_ever_passed => started(NO_SOLUTION),
        None if !record.progress.worked.contains_key(id) => Status::NotStarted,
        Some(_) | None => started("Not passed yet"),
    }
}

/// A practice set is done once any attempt is finished, but its result comes from the best attempt.
fn practice_set_status(attempts: &[SetAttempt]) -> Status {
    let Some(best) = best_attempt(attempts) else { return Status::NotStarted };
    let has_passed = best.score().has_passed();

    if !attempts.iter().any(SetAttempt::is_finished) {
        let text = if has_passed { "Passed, but not finished yet" } else { "Not finished yet" };
        return Status::Started(text.to_string());
    }

    let verdict = if has_passed { "Passed" } else { "Not passed" };
    let prefix = if best.submission.variant().allows_retakes() { "Best attempt: " } else { "" };
    Status::Done(format!("{verdict}. {prefix}{}", best.summary()))
}

fn practice_set_description(set: &AssignedSet) -> String {
    let kinds = match set.problems().kinds() {
        Kinds::MIXED => "The set mixes all kinds of problem.".to_string(),
        kinds => kinds.iter().map(Kind::description).collect::<Vec<_>>().join(" "),
    };
    let scoring = if set.problems().allows_retakes() {
        "Once you finish, you can try again with new problems. Your best attempt counts."
    } else {
        "Only your first answer to each problem counts."
    };
    format!("{kinds} {} {scoring}", pass_mark_message(set.problems().count()))
}
