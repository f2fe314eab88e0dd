//! A student's assignment: its parts, which of them are done, and a link to each.

use std::rc::Rc;

use kvorum_course::{
    AssignedSet, Assignment, BestResult, CourseFile, Effort, LessonProgress, Part,
    PracticeSubmission, Progress, Slug,
};
use kvorum_practice::{Kind, Kinds};
use kvorum_sim::counts::counted;
use yew::{Callback, Html, Properties, component, html, use_memo, use_state_eq};

use crate::browser::download::is_sandboxed;
use crate::browser::page;
use crate::course::homework::StudentProps;
use crate::course::homework::practice_work::{
    PracticeWork, focus_name_field, name_field, progress_text,
};
use crate::course::storage::{PROGRESS, SOLUTIONS, StoredProgress, StoredSolutions};
use crate::model::guide_request::GuideRequest;
use crate::model::homework::Homework;
use crate::model::keys::Shortcut;
use crate::state::homework::assignment_links;
use crate::state::practice_responses::{RESPONSES, StoredResponses};
use crate::state::session::Session;
use crate::widgets::dialog::{Dialog, close_then, closer};
use crate::widgets::events::set_state;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) student: StudentProps,
    /// The link of the assignment; empty where none was opened.
    pub(crate) link: String,
}

#[component]
pub(crate) fn AssignmentDialog(props: &Props) -> Html {
    let assignment = Assignment::parse(&props.link).ok();
    let title = assignment.as_ref().map(|assignment| assignment.title.clone());
    let title = title.filter(|title| !title.is_empty()).unwrap_or("My assignment".to_string());
    let can_store = *use_memo((), |()| page::can_store());
    let session = &props.student.session;
    html! {
        <Dialog class="dialog homework" id="given-title" {title} on_close={closer(session)}>
            if let Some(assignment) = assignment {
                if is_sandboxed() {
                    <p class="problem">
                        { "This is a preview, so saving and some buttons may not work. Before you \
                           start, download the file and open it in a browser." }
                    </p>
                }
                if !can_store {
                    <p class="problem">
                        { "This browser can't save your progress. Hand in your work before you \
                           close the page, or you'll lose it." }
                    </p>
                }
                <PartList {assignment} student={props.student.clone()} />
                <div class="row">
                    <button
                        type="button"
                        class="button"
                        onclick={session.on_click(GuideRequest::HandIn)}
                    >
                        { "Hand in a solution" }
                    </button>
                </div>
                <p class="quiet">
                    { "Stuck on a challenge? You can hand in your attempt while the challenge is \
                       open. Kvorum doesn't send anything for you." }
                    { can_store.then_some(" Your progress is saved only in this browser.") }
                </p>
            } else {
                <p>
                    { "You don't have an assignment yet. Open the link your teacher gave you, or \
                       drop the assignment file onto this page." }
                </p>
            }
        </Dialog>
    }
}

#[derive(Properties, PartialEq)]
struct PartListProps {
    assignment: Assignment,
    student: StudentProps,
}

/// The parts of the assignment, with the name field that a practice set needs.
#[component]
fn PartList(PartListProps { assignment, student }: &PartListProps) -> Html {
    let (work, progress) = (student.practice(), student.progress.get());
    let sets: Vec<AssignedSet> = assignment.parts.iter().filter_map(AssignedSet::of).collect();
    let (name, has_tried) = (use_state_eq(|| work.last_name(&sets)), use_state_eq(|| false));
    let has_name = !name.trim().is_empty();
    let on_begin = {
        let (session, work) = (student.session.clone(), work.clone());
        let (name, has_tried) = (String::clone(&name), has_tried.setter());
        Callback::from(move |begin| match begin {
            Begin::Guide(request) => close_then(&session).emit(request),
            Begin::Practice(set) if has_name => work.open(&session, &set, &name),
            Begin::Practice(_) => {
                has_tried.set(true);
                focus_name_field();
            }
        })
    };
    let name_field = (!sets.is_empty()).then(|| {
        let started: Vec<_> = sets.iter().filter_map(|set| work.started(set)).collect();
        name_field(&name, &started, *has_tried && !has_name, &set_state(&name))
    });
    let row = |part| PartRow::of(part, &progress, |set| work.under_name(set, &name));
    body(assignment, assignment.parts.iter().filter_map(row).collect(), name_field, &on_begin)
}

#[derive(Properties, PartialEq)]
pub(crate) struct NextProps {
    /// The part that has just been finished.
    pub(crate) after: Slug,
    pub(crate) session: Session,
    pub(crate) on_ask: Callback<GuideRequest>,
}

/// The button that leads to the next part that is not done. After the last one, it leads to handing
/// in, if there is a task to hand in.
#[component]
pub(crate) fn NextPart(props: &NextProps) -> Html {
    let next = use_memo(props.after.clone(), |after| {
        let assignment = assignment_links().iter().find_map(|link| Assignment::parse(link).ok())?;
        let progress = StoredProgress::new(&PROGRESS, props.session.clone()).get();
        let (earlier, later) = assignment.parts.split_at(assignment.place_of(after)?);
        let work = PracticeWork {
            solutions: StoredSolutions::new(&SOLUTIONS, props.session.clone()),
            responses: StoredResponses::new(&RESPONSES, props.session.clone()),
        };
        let practice =
            |set: &AssignedSet| work.started(set).unwrap_or_else(|| work.under_name(set, ""));
        let mut others = later[1..]
            .iter()
            .chain(earlier)
            .filter_map(|part| PartRow::of(part, &progress, practice));
        let is_lesson = |part: &Part| matches!(part.file(), Ok(CourseFile::Lesson(_)));
        Some(match others.find(|item| !item.is_done) {
            Some(item) => ("Next part ", item.title, item.begin),
            None if assignment.parts.iter().all(is_lesson) => return None,
            None => (
                "All parts are done ",
                "Hand them in".to_string(),
                Begin::Guide(GuideRequest::HandIn),
            ),
        })
    });
    let Some((kind, title, begin)) = Option::clone(&next) else {
        return html! { <span hidden=true /> };
    };
    let onclick = match begin {
        Begin::Guide(ask) => props.on_ask.reform(move |_: web_sys::MouseEvent| ask.clone()),
        // The student enters their name in the assignment's dialog.
        Begin::Practice(_) => props.session.on_click(Shortcut::Homework(Homework::Assignment)),
    };
    html! {
        <button type="button" class="button onward primary" {onclick}>
            <small>{ kind }</small>
            { title }
        </button>
    }
}

/// What a part's button opens.
#[derive(Clone)]
enum Begin {
    Guide(GuideRequest),
    Practice(AssignedSet),
}

/// A part as the list shows it.
struct PartRow {
    kind: &'static str,
    title: String,
    about: String,
    effort: Effort,
    is_done: bool,
    state: String,
    /// Whether the student has left it halfway.
    is_begun: bool,
    begin: Begin,
}

impl PartRow {
    fn of(
        part: &Part,
        progress: &Progress,
        practice: impl Fn(&AssignedSet) -> PracticeSubmission,
    ) -> Option<Self> {
        let effort = part.effort()?;
        if let Some(set) = AssignedSet::of(part) {
            return Some(Self::of_practice(practice(&set), effort));
        }
        if let Some(exercise) = part.stage() {
            let is_done = progress.challenges.get(&exercise.slug()).is_some();
            return Some(Self {
                kind: "Exercise",
                title: exercise.heading(),
                about: exercise.missing.to_string(),
                effort,
                is_done,
                state: if is_done { "Passed" } else { "To do" }.to_string(),
                is_begun: progress.worked.get(&exercise.slug()).is_some(),
                begin: Begin::Guide(GuideRequest::Build(exercise.id)),
            });
        }
        let file = part.file().ok()?;
        let ((is_done, state), heading) = (state(&file, progress), file.heading());
        let left = progress.lessons.get(&heading.id).map(|known| known.step);
        let left = left.filter(|step| !is_done && *step > 1);
        Some(Self {
            kind: if matches!(file, CourseFile::Lesson(_)) { "Lesson" } else { "Challenge" },
            title: heading.title.clone(),
            about: heading.about.clone(),
            effort,
            is_done,
            state,
            is_begun: left.is_some(),
            begin: Begin::Guide(GuideRequest::BeginFile(Rc::new(file), left.unwrap_or(1))),
        })
    }

    fn of_practice(work: PracticeSubmission, effort: Effort) -> Self {
        let (set, answered) = (work.set.problems(), work.answered());
        let kinds = match set.kinds() {
            Kinds::MIXED => "The set mixes all kinds of problem.".to_string(),
            kinds => kinds.iter().map(Kind::description).collect::<Vec<_>>().join(" "),
        };
        Self {
            kind: "Practice",
            title: work.set.title(),
            about: format!("{kinds} Only your first answer to each problem counts."),
            effort,
            is_done: answered == set.count() as usize,
            state: if answered == 0 { "To do".to_string() } else { progress_text(&work) },
            is_begun: answered > 0,
            begin: Begin::Practice(work.set),
        }
    }
}

fn body(
    assignment: &Assignment,
    items: Vec<PartRow>,
    name_field: Option<Html>,
    on_begin: &Callback<Begin>,
) -> Html {
    let open = || items.iter().filter(|item| !item.is_done);
    let mut status = format!(
        "{} of {} done",
        items.len() - open().count(),
        counted(items.len() as u64, "part", "parts")
    );
    match open().map(|item| item.effort.minutes as u64).sum() {
        0 => {}
        minutes => status += &format!(", about {} to go", counted(minutes, "minute", "minutes")),
    }
    let note = Some(&assignment.note).filter(|note| !note.is_empty());
    let rows = items.into_iter().enumerate().map(|(place, item)| row(place, item, on_begin));
    html! {
        <>
            if let Some(note) = note { <p class="homework-note">{ note }</p> }
            <p role="status">{ status }</p>
            if assignment.locks_solutions {
                <p class="quiet">
                    { "Your teacher has locked each solution until you've solved the task \
                       yourself. You can still use hints." }
                </p>
            }
            { name_field }
            <ol
                role="list"
                class="homework-parts"
            >
                { for rows }
            </ol>
        </>
    }
}

fn row(place: usize, item: PartRow, on_begin: &Callback<Begin>) -> Html {
    let PartRow { kind, title, about, effort, is_done, state, is_begun, begin } = item;
    let verb = match (is_done, is_begun) {
        (true, _) if matches!(begin, Begin::Practice(_)) => "Review",
        (true, _) => "Redo",
        (false, true) => "Continue",
        (false, false) => "Start",
    };
    let (name, onclick) = (format!("{verb}: {title}"), on_begin.reform(move |_| begin.clone()));
    html! {
        <li key={place} data-done={is_done.then_some("true")}>
            <span class="homework-mark" aria-hidden="true">
                { if is_done { "✓" } else { "○" } }
            </span>
            <div>
                <b>{ title }</b>
                <small>{ format!("{kind}, {effort}. {about}") }</small>
                <small class="homework-state">{ state }</small>
            </div>
            <button
                type="button"
                class={if is_done { "button" } else { "button primary" }}
                aria-label={name}
                {onclick}
            >
                { verb }
            </button>
        </li>
    }
}

/// Whether a part is done, and its progress as text.
fn state(file: &CourseFile, progress: &Progress) -> (bool, String) {
    let id = &file.heading().id;
    match file {
        CourseFile::Lesson(lesson) => match progress.lessons.get(id) {
            Some(LessonProgress { done: true, .. }) => (true, "Done".to_string()),
            Some(LessonProgress { step, .. }) => {
                (false, format!("Stopped at step {step} of {}", lesson.steps.len()))
            }
            None => (false, "To do".to_string()),
        },
        CourseFile::Challenge(_) => match progress.challenges.get(id) {
            Some(BestResult { actions, without_hints, .. }) => {
                let hints = if *without_hints { ", without hints" } else { "" };
                let actions = counted(*actions as u64, "action", "actions");
                (true, format!("Solved in {actions}{hints}"))
            }
            None => (false, "To do".to_string()),
        },
    }
}
