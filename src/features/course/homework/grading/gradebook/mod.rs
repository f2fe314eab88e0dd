//! The gradebook, which shows a class's results and exports them.
//!
//! Grading is slow, so it runs only when the submissions or the assignment change. The teacher's
//! [`Choices`] are applied to its results on each render.

mod choices;
mod decisions;
mod export;
mod flagged;
mod grading;
mod programs;
mod saved_points;
mod sheet;
mod struggles;
mod students;
mod submissions;

use std::rc::Rc;

use kvorum_course::{Assignment, PracticeSubmission};
use kvorum_determinism::text::counts::counted;
use kvorum_grading::{
    Gradebook, GradedSubmission, Submissions, Task, assigned_tasks, listed_submissions, task_title,
};
use yew::{
    Callback, Html, MouseEvent, Properties, UseStateHandle, component, hook, html, use_effect_with,
    use_memo, use_state, use_state_eq,
};

use self::choices::{Choices, PointFields};
use self::decisions::{DECISIONS, Decisions};
use self::grading::{GradingProgress, use_grading};
use self::saved_points::GradebookKey;
use crate::browser::{focus, load_failure};
use crate::features::course::homework::grading::dialog::on_watch_run;
use crate::features::course::homework::review::open_review;
use crate::features::course::homework::student::work::as_practice_submission;
use crate::features::course::homework::teacher::assignment_picker::AssignmentPicker;
use crate::model::features::practice::state::review::Reviewer;
use crate::rc_by_pointer::RcByPointer;
use crate::ui::session::Session;
use crate::ui::stored_value::StoredValue;
use crate::ui::widgets::events::{callback, set_state};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) collected: RcByPointer<Submissions>,
}

/// Grades a class's submissions, and shows the results as they come in.
#[component]
pub(crate) fn GradebookView(props: &Props) -> Html {
    let assignment_link = use_state_eq(String::new);
    let assignment = use_memo(assignment_link.to_string(), |link| Assignment::parse(link).ok());
    let tasks = use_memo(Rc::clone(&assignment), |assignment| {
        Option::as_ref(assignment).map(assigned_tasks).unwrap_or_default()
    });
    let key = GradebookKey::new(Option::as_ref(&assignment), &props.collected);

    let (choices, stored_decisions) = use_choices(&props.session, &key);
    let (progress, on_retry) = use_grading(props, Option::clone(&assignment));

    let class = Class {
        session: props.session.clone(),
        collected: props.collected.clone(),
        graded: choices.decisions.with_acceptances(progress.graded()).into(),
        assigned_tasks: tasks,
        points: choices.point_fields(&key),
        key,
        choices,
        stored_decisions,
    };

    html! {
        <>
            <div class="row">
                <p class="class-verdict" role="status" tabindex="-1">
                    { status_text(&progress, &class) }
                </p>
                <button
                    type="button"
                    class="button"
                    hidden={!matches!(*progress, GradingProgress::NoEngine)}
                    onclick={on_retry.reform(|_| ())}
                >
                    { "Try again" }
                </button>
            </div>
            { assignment_offers(&class, Option::as_ref(&assignment), &set_state(&assignment_link)) }
            { submissions::skipped_file_warnings(&class) }
            if !class.collected.answers.is_empty() {
                if class.is_fully_graded() { { overview(&class, Option::as_ref(&assignment)) } }
                { submissions::section(&class) }
            }
            <div
                class="group"
            >
                <h3>{ "Add the assignment or more submissions" }</h3>
                <AssignmentPicker
                    label="Assignment link (to count only assigned tasks)"
                    link={assignment_link.to_string()}
                    on_link={set_state(&assignment_link)}
                />
            </div>
        </>
    }
}

/// Offers the assignments that came with the submissions. Only the teacher knows which is theirs.
fn assignment_offers(
    class: &Class,
    chosen: Option<&Assignment>,
    on_link: &Callback<String>,
) -> Html {
    const MAX_OFFERS: usize = 3;

    let offer = |(file, assignment): &(String, Assignment)| {
        let link = format!("#{}", assignment.to_fragment());
        let onclick = on_link.reform(move |_| {
            // The clicked button is about to disappear.
            focus::set(".class-verdict");
            link.clone()
        });
        let text = match &*assignment.title {
            "" => format!("{file} contains an assignment, which counts only if you choose it."),
            title => format!("{file} contains “{title}”, which counts only if you choose it."),
        };

        html! {
            <div class="message-box item-row" data-tone={chosen.is_none().then_some("warning")}>
                <div>{ text }</div>
                { item_button("Use as my assignment", format!("Use as my assignment: {file}"), Some(onclick)) }
            </div>
        }
    };

    let newest_first = class.collected.handouts.iter().rev();
    let unchosen = newest_first.filter(|(_, assignment)| Some(assignment) != chosen);
    unchosen.take(MAX_OFFERS).map(offer).collect()
}

/// The teacher's choices, which start from the decisions in the browser's storage, and a handle to
/// that storage. Points are saved as they're typed.
#[hook]
fn use_choices(
    session: &Session,
    key: &GradebookKey,
) -> (UseStateHandle<Choices>, Rc<StoredValue<Decisions>>) {
    let stored = use_memo((), |()| StoredValue::new(&DECISIONS, session.clone()));
    let choices = use_state(|| Choices::new(stored.get()));

    use_effect_with(
        (Rc::clone(&stored), key.clone(), choices.typed_points(key)),
        |(stored, key, typed)| stored.change(|decisions| decisions.points.save(key, typed)),
    );

    let state = choices.clone();
    use_effect_with(key.clone(), move |key| {
        let mut choices = Choices::clone(&state);
        choices.switch_to(key);
        state.set(choices);
    });

    (choices, stored)
}

/// Reports how far grading has come or, once it's done, how many submissions passed.
fn status_text(progress: &GradingProgress, class: &Class) -> String {
    match progress {
        GradingProgress::TestingPrograms { done, total } => {
            format!("Testing programs: {done} of {total} done…")
        }
        GradingProgress::NoEngine => load_failure::explain(
            "Can't grade because the JavaScript engine didn't load. Check your connection.",
        )
        .into(),
        GradingProgress::Graded(_) if class.collected.answers.is_empty() => {
            if class.key.has_assignment() {
                "Your assignment is open. Now add the submissions.".to_string()
            } else {
                "No submissions were found in these files.".to_string()
            }
        }
        GradingProgress::Graded(graded) if !class.is_fully_graded() => {
            format!("{} of {} graded…", graded.len(), class.collected.answers.len())
        }
        GradingProgress::Graded(_) => {
            let passed = class.graded.iter().filter(|graded| graded.passed()).count();
            let total = listed_submissions(&class.graded, &class.collected.columns).len();
            format!("{passed} of {} passed", counted(total as u64, "submission", "submissions"))
        }
    }
}

/// The sections that summarize the whole class, and so need every submission's grade.
fn overview(class: &Class, assignment: Option<&Assignment>) -> Html {
    let points = class.points.values();
    let gradebook =
        Rc::new(Gradebook::new(&class.graded, &class.collected.columns, assignment, &points));
    let title = assignment.map_or("", |assignment| &assignment.title);

    html! {
        <>
            { struggles::hard_tasks(class, &gradebook) }
            { struggles::misconceptions(class, &gradebook) }
            { students::section(class, &gradebook) }
            { flagged::section(class, &gradebook) }
            { export::section(class, &gradebook, title) }
        </>
    }
}

/// What every section of the gradebook works with.
#[derive(Clone)]
struct Class {
    session: Session,
    collected: RcByPointer<Submissions>,
    /// The grades so far, in the same order as the collected submissions.
    graded: Rc<[GradedSubmission]>,
    /// This is empty if the teacher hasn't added the assignment.
    assigned_tasks: Rc<Vec<Task>>,
    key: GradebookKey,
    points: PointFields,
    choices: UseStateHandle<Choices>,
    stored_decisions: Rc<StoredValue<Decisions>>,
}

impl Class {
    fn is_fully_graded(&self) -> bool {
        self.graded.len() == self.collected.answers.len()
    }

    fn task_title(&self, task_id: &str) -> String {
        // Only the assignment knows the titles of the teacher's own challenges.
        let assigned = self.assigned_tasks.iter().find(|task| task.id == task_id);
        assigned.map_or_else(|| task_title(task_id), |task| task.title.clone())
    }

    /// A callback that applies `change` to the teacher's choices and renders the gradebook again.
    fn on_choice<T>(&self, change: impl Fn(&mut Choices, T) + 'static) -> Callback<T> {
        callback(self.choices.clone(), move |state, input| {
            let mut choices = Choices::clone(state);
            change(&mut choices, input);
            state.set(choices);
        })
    }

    /// A callback that applies `change` to both this gradebook's decisions and the stored ones. The
    /// stored ones aren't simply replaced, because another tab may have added its own.
    fn on_decision<T: 'static>(
        &self,
        change: impl Fn(&mut Decisions, &T) + 'static,
    ) -> Callback<T> {
        let stored = Rc::clone(&self.stored_decisions);
        self.on_choice(move |choices, input| {
            change(&mut choices.decisions, &input);
            stored.change(|decisions| change(decisions, &input));
        })
    }

    /// A click handler that opens the submission at `index`: its practice answers, its run, or the
    /// test that its program failed. Returns `None` if there's nothing to show.
    fn on_open(&self, index: usize) -> Option<Callback<MouseEvent>> {
        let submission = self.collected.answers[index].answer.as_ref().ok()?;
        if PracticeSubmission::from_answer(submission).is_some() {
            let first_problem = 0;
            return self.on_review(index, first_problem);
        }

        let failed_trial = self.graded[index].failed_trial().cloned();
        let run = failed_trial.unwrap_or_else(|| submission.to_watch());
        Some(on_watch_run(&self.session, run))
    }

    /// A click handler that opens the practice submission at `index`, starting with the problem at
    /// `position`. Returns `None` if it has no answers to show.
    fn on_review(&self, index: usize, position: usize) -> Option<Callback<MouseEvent>> {
        let graded = &self.graded[index];
        let submission =
            as_practice_submission(self.collected.answers[index].answer.as_ref().ok()?)?;
        if graded.practice().is_none() || submission.response_count() == 0 {
            return None;
        }

        let reviewer = Reviewer::Teacher { student_name: submission.name.clone() };
        Some(callback(self.session.clone(), move |session, _| {
            open_review(session, submission.clone(), reviewer.clone(), position);
        }))
    }
}

fn warning_box(warning: String) -> Html {
    html! { <p class="message-box" data-tone="warning">{ warning }</p> }
}

/// A button that repeats down a list. `full_label` tells screen readers which item it's for.
/// Without a click handler, there's no button.
fn item_button(label: &str, full_label: String, onclick: Option<Callback<MouseEvent>>) -> Html {
    html! {
        if let Some(onclick) = onclick {
            <button type="button" class="button compact" aria-label={full_label} {onclick}>
                { label }
            </button>
        }
    }
}
