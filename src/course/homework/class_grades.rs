//! The answers of a class, from files that were dropped or opened: graded one after the other, a
//! row for each.

use std::cell::Cell;
use std::rc::Rc;

use gloo_timers::future::TimeoutFuture;
use kvorum_course::{
    Assignment, CsvStyle, GradedSubmission, MAX_SUBMISSION_BYTES, PointValues, PracticeSubmission,
    SubmissionGrader, Submissions, TRIALS_PER_EXERCISE, TaskResult, homework_in, listed_answers,
    submissions_as_csv,
};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::counts::counted;
use wasm_bindgen_futures::spawn_local;
use yew::{
    Callback, Html, Properties, UseStateSetter, component, html, use_effect_with, use_memo,
    use_state, use_state_eq,
};

use crate::browser::download::download;
use crate::course::homework::desk::desk;
use crate::course::homework::grade::{EVENTS_PER_SLICE, watch};
use crate::model::rc_by_pointer::RcByPointer;
use crate::state::session::Session;
use crate::state::trials::{self, GradingError, VerdictCache};
use crate::widgets::events::{callback, set_state};
use crate::widgets::fields::{area, open_file};
use crate::widgets::text::marked_text::{problem_alert, text_with_marks};

/// The table is updated after this many answers.
const SHOW_EVERY: usize = 10;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(crate) session: Session,
    pub(crate) collected: RcByPointer<Submissions>,
    /// The link of the assignment whose file came with the answers.
    pub(crate) assignment: Option<RcByPointer<String>>,
}

impl Props {
    /// Opens the run of an answer, if it has one; for a program that failed, the trial that shows
    /// why.
    pub(super) fn watch(
        &self,
        place: usize,
        row: &GradedSubmission,
    ) -> Option<Callback<yew::MouseEvent>> {
        let answer = self.collected.answers.get(place)?.answer.as_ref().ok()?;
        if PracticeSubmission::of(answer).is_some() {
            return None;
        }
        Some(watch(&self.session, row.failed_trial().cloned().unwrap_or_else(|| answer.to_watch())))
    }
}

enum GradingProgress {
    /// The number of programs that were tested so far, and the total.
    Trials(usize, usize),
    NoEngine,
    Rows(Vec<GradedSubmission>),
}

/// Grades the answers whenever they or the assignment change, or the callback is called.
#[yew::hook]
fn use_grades(
    props: &Props,
    assignment: Option<Assignment>,
) -> (Option<Rc<GradingProgress>>, Callback<()>) {
    let (graded, tries) = (use_state(|| None), use_state(|| 0_u32));
    let known = use_memo((), |()| VerdictCache::default());
    let (set, session) = (graded.setter(), props.session.clone());
    let class = props.collected.clone();
    use_effect_with((class.clone(), assignment, *tries), move |(class, given, _)| {
        let judge =
            given.as_ref().and_then(|given| SubmissionGrader::of(given).ok()).unwrap_or_default();
        let is_wanted = Rc::new(Cell::new(true));
        let (class, is_still_wanted) = (class.clone(), Rc::clone(&is_wanted));
        let collected = class.clone();
        let report = move |graded: Option<GradingProgress>| {
            if let Some(progress) = graded.filter(|_| is_still_wanted.get()) {
                set.set(Some((class.clone(), Rc::new(progress))));
            }
            is_still_wanted.get()
        };
        report(Some(GradingProgress::Rows(Vec::new())));
        spawn_local(async move { grade(&collected, judge, &session, &known, &report).await });
        move || is_wanted.set(false)
    });
    // Rows refer to answers by index, so rows of an earlier set of answers must not be shown.
    let own = graded.as_ref().filter(|(of, _)| *of == class).map(|(_, graded)| Rc::clone(graded));
    (own, Callback::from(move |()| tries.set(*tries + 1)))
}

#[component]
pub(super) fn ClassGrades(props: &Props) -> Html {
    let (link, file_problem) = (use_state_eq(String::new), use_state_eq(|| None));
    let set_link = link.setter();
    use_effect_with(props.assignment.clone(), move |dropped| {
        if let Some(dropped) = dropped {
            set_link.set(format!("#{}", dropped.as_str()));
        }
    });
    let read = use_memo((*link).clone(), |link| Assignment::parse(link));
    let on_file = on_assignment_file(link.setter(), file_problem.setter());
    let assignment = (*read).as_ref().ok();
    let problem = (*read).as_ref().err().filter(|_| !link.trim().is_empty());
    let problem = problem.map(|why| sentence(&why.to_string())).or((*file_problem).clone());
    let (graded, on_again) = use_grades(props, assignment.cloned());
    let rows =
        if let Some(GradingProgress::Rows(rows)) = graded.as_deref() { &rows[..] } else { &[] };
    let Submissions { answers, columns, .. } = &*props.collected;
    let listed = listed_answers(rows, columns);
    let passed = rows.iter().filter(|row| row.passed()).count();
    let status = match graded.as_deref() {
        Some(GradingProgress::Trials(done, all)) => {
            format!("Testing programs: {done} of {all} done…")
        }
        Some(GradingProgress::NoEngine) => {
            "Can't grade because the JavaScript engine didn't load. Check your connection.".into()
        }
        _ if rows.len() < answers.len() => format!("{} of {} graded…", rows.len(), answers.len()),
        _ => format!(
            "{passed} of {} passed",
            counted(listed.len() as u64, "submission", "submissions")
        ),
    };
    let save =
        callback((graded.clone(), props.collected.clone()), move |(graded, collected), _| {
            if let Some(GradingProgress::Rows(rows)) = graded.as_deref() {
                let style = CsvStyle { delimiter: collected.delimiter, decimal_comma: false };
                let csv =
                    submissions_as_csv(rows, &collected.columns, &PointValues::default(), style);
                download("kvorum-grades.csv", csv);
            }
        });
    let lines = listed.iter().map(|answer| line(props, answer.index, answer.graded));
    let file_button =
        open_file("Open your assignment file…", MAX_SUBMISSION_BYTES as usize, on_file);
    html! {
        <>
            <p class="class-verdict" role="status">{ status }</p>
            <button
                type="button"
                class="button"
                hidden={!matches!(graded.as_deref(), Some(GradingProgress::NoEngine))}
                onclick={on_again.reform(|_| ())}
            >
                { "Try again" }
            </button>
            <div class="desk">
                { (rows.len() == answers.len()).then(|| desk(props, rows, assignment)) }
            </div>
            <h3>{ "All submissions" }</h3>
            { table(lines) }
            { for file_notes(&props.collected) }
            <div class="row">
                <button
                    type="button"
                    class="button"
                    onclick={save}
                    disabled={rows.len() < answers.len()}
                >
                    { "Save as CSV" }
                </button>
            </div>
            { area("Assignment link (to count only assigned tasks)", &link, 1, set_state(&link)) }
            <div class="row">{ file_button }</div>
            { problem_alert(problem.as_deref()) }
        </>
    }
}

/// Puts the assignment of an opened file into the link's field, or reports why it can't.
fn on_assignment_file(
    link: UseStateSetter<String>,
    problem: UseStateSetter<Option<String>>,
) -> Callback<Result<String, String>> {
    callback((link, problem), |(link, problem), text: Result<String, String>| {
        let found = text
            .and_then(|text| homework_in(&text).ok_or("No assignment found in this file.".into()));
        problem.set(found.clone().err());
        if let Ok(found) = found {
            link.set(found);
        }
    })
}

fn table(lines: impl Iterator<Item = Html>) -> Html {
    html! {
        <div class="class-grades" tabindex="0" role="group" aria-label="Grades">
            <table>
                <thead>
                    <tr>
                        <th scope="col">{ "From" }</th>
                        <th scope="col">{ "Challenge" }</th>
                        <th scope="col">{ "Result" }</th>
                        <th scope="col">{ "Actions" }</th>
                        <th scope="col">{ "Hints" }</th>
                        <th><span class="hidden">{ "Replay" }</span></th>
                    </tr>
                </thead>
                <tbody>{ for lines }</tbody>
            </table>
        </div>
    }
}

/// A paragraph for each file that was skipped or is in doubt.
fn file_notes(Submissions { skipped, doubts, .. }: &Submissions) -> impl Iterator<Item = Html> {
    let notes = skipped.iter().map(|(file, why)| format!("{file} was skipped: {why}"));
    let notes = notes.chain(doubts.iter().map(|(file, why)| format!("{file}: {why}")));
    notes.map(|note| html! { <p key={note.clone()} class="quiet">{ note.clone() }</p> })
}

fn line(props: &Props, place: usize, row: &GradedSubmission) -> Html {
    let name = if row.name.is_empty() { &row.source } else { &row.name };
    let result = match (row.passed(), row.watched) {
        (true, false) => "Passed".to_string(),
        (true, true) => "Passed after viewing the solution".to_string(),
        (false, _) if !row.is_graded() => format!("Not graded: {}", row.reason()),
        (false, _) => format!("Not passed: {}", row.reason()),
    };
    let same = row.likeness().map(|likeness| likeness.replacen('t', "T", 1));
    let of_exercise = match &row.result {
        TaskResult::Exercise(exercise) => Some(format!(
            "{} of {TRIALS_PER_EXERCISE} tests, {} changed",
            exercise.trials_passed,
            counted(exercise.lines_changed as u64, "line", "lines")
        )),
        _ => None,
    };
    let number =
        |number: Option<usize>| number.map(|number| number.to_string()).unwrap_or_default();
    let score = row.score().map(|score| score.to_string());
    let details = of_exercise
        .into_iter()
        .chain(score)
        .chain(same)
        .map(|more| html! { <small>{ more }</small> });
    let watch = props.watch(place, row).map(|onclick| watch_button(name, onclick));
    html! {
        <tr key={place} data-passed={row.passed().then_some("true")}>
            <th scope="row">{ name }<small>{ &row.source }</small></th>
            <td>{ &row.task }</td>
            <td>{ text_with_marks(&result) }{ for details }</td>
            <td>{ number(row.actions()) }</td>
            <td>{ number(row.hints) }</td>
            <td>{ for watch }</td>
        </tr>
    }
}

fn watch_button(name: &str, onclick: Callback<yew::MouseEvent>) -> Html {
    html! {
        <button type="button" class="button" {onclick} aria-label={format!("Watch {name}")}>
            { "Watch" }
        </button>
    }
}

/// Grades in slices. `report` receives the progress, and returns `false` to cancel.
async fn grade(
    collected: &Submissions,
    mut judge: SubmissionGrader,
    session: &Session,
    known: &VerdictCache,
    report: &dyn Fn(Option<GradingProgress>) -> bool,
) {
    judge.identify(collected);
    let last_done = Cell::new(None);
    let goes_on = |done, all| {
        let is_new = last_done.replace(Some(done)) != Some(done);
        report(is_new.then_some(GradingProgress::Trials(done, all)))
    };
    match trials::learn(&mut judge, (&collected.answers, known), session, goes_on).await {
        Ok(()) => {}
        Err(GradingError::GivenUp) => return,
        Err(GradingError::NoEngine) => {
            report(Some(GradingProgress::NoEngine));
            return;
        }
    }
    let mut rows = Vec::new();
    for handed in &collected.answers {
        let mut judging = judge.begin(handed);
        let row = loop {
            if let Some(row) = judging.advance(EVENTS_PER_SLICE) {
                break row;
            }
            TimeoutFuture::new(0).await;
            if !report(None) {
                return;
            }
        };
        rows.push(row);
        if rows.len() % SHOW_EVERY == 0 {
            if !report(Some(GradingProgress::Rows(rows.clone()))) {
                return;
            }
            TimeoutFuture::new(0).await;
        }
    }
    report(Some(GradingProgress::Rows(rows)));
}
