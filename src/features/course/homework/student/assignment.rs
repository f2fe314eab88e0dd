//! The dialog that shows students their assignment, and the button that leads to its next part.

use kvorum_course::{Assignment, PracticeSubmission, Record, Slug};
use kvorum_determinism::text::counts::counted;
use yew::{Callback, Html, Properties, component, html, use_memo};

use crate::browser::download::is_sandboxed;
use crate::browser::storage;
use crate::features::course::homework::review::open_review;
use crate::features::course::homework::student::StudentProps;
use crate::features::course::homework::student::name::use_name_field;
use crate::features::course::homework::student::part_row::{PartAction, PartKind, PartRow};
use crate::features::course::homework::student::stored::{
    assignment_links, first_valid_assignment,
};
use crate::features::shared::student::record;
use crate::model::features::homework::state::HomeworkDialog;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::features::practice::state::review::Reviewer;
use crate::model::features::student::StudentEvent;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::{Dialog, close_callback, close_now, close_then_send};
use crate::ui::widgets::events::callback;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) student: StudentProps,
    /// The link to the assignment, or an empty string if the student hasn't opened one.
    pub(crate) link: String,
}

/// Shows the student's assignment, or explains how to open one.
#[component]
pub(crate) fn AssignmentDialog(props: &Props) -> Html {
    let can_store = *use_memo((), |()| storage::is_local_writable());

    let session = &props.student.session;
    let assignment = Assignment::parse(&props.link).ok();
    let title = match &assignment {
        Some(assignment) if !assignment.title.is_empty() => assignment.title.clone(),
        _ => "My assignment".to_string(),
    };

    html! {
        <Dialog
            class="dialog homework"
            id="given-title"
            {title}
            on_close={close_callback(session)}
        >
            if let Some(assignment) = assignment {
                if is_sandboxed() {
                    <p class="message-box" data-tone="warning">
                        { "This is a preview, so saving and some buttons may not work. Before you \
                           start, download the file and open it in a browser." }
                    </p>
                }
                if !can_store {
                    <p class="message-box" data-tone="warning">
                        { "This browser can't save your progress. Hand in your work before you \
                           close the page, or you'll lose it." }
                    </p>
                }
                <PartList {assignment} student={props.student.clone()} {can_store} />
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
    can_store: bool,
}

/// Lists an assignment's parts with the student's progress, above the button for handing in.
#[component]
fn PartList(PartListProps { assignment, student, can_store }: &PartListProps) -> Html {
    let name_field = use_name_field(student);
    let rows = part_rows(assignment, &student.record);
    // Lessons aren't handed in, so they don't need the student's name.
    let has_tasks = rows.iter().any(|row| row.kind != PartKind::Lesson);
    let is_ready_to_hand_in = has_tasks && rows.iter().all(PartRow::is_done);
    let hand_in_class = if is_ready_to_hand_in { "button primary" } else { "button" };
    let next_index = rows.iter().position(|row| !row.is_done());

    let captured = (student.session.clone(), name_field.clone());
    let on_action = callback(captured.clone(), |(session, name_field), action| {
        if !name_field.finish() {
            return;
        }
        match action {
            PartAction::Guide(request) => close_then_send(session).emit(request),
            PartAction::StartAttempt(_) if record(session).name().is_empty() => {
                name_field.ask_for_name("Enter your name before you start the practice set.");
            }
            PartAction::StartAttempt(set) => {
                close_now(session);
                session.send(StudentEvent::StartAttempt(set));
            }
            PartAction::ContinueAttempt(attempt) => open_attempt(session, attempt),
            PartAction::Review(attempt) => open_review(session, attempt, Reviewer::Student, 0),
        }
    });
    let on_hand_in = callback(captured, |(session, name_field), _| {
        if name_field.finish() {
            session.send(GuideRequest::SubmitHomework);
        }
    });

    html! {
        <>
            { introduction(assignment, &rows) }
            if has_tasks || !student.record.name().is_empty() { { name_field.view() } }
            <ol role="list" class="lined-list homework-parts">
                for (index, row) in rows.iter().enumerate() {
                    { row.view(next_index == Some(index), &on_action) }
                }
            </ol>
            <small>
                { "Stuck on a challenge? You can hand in your attempt while the challenge is open. \
                   Kvorum doesn't send anything for you." }
                { can_store.then_some(" Your progress is saved only in this browser.") }
            </small>
            <div class="dialog-foot">
                { plain_button(hand_in_class, "Hand in a solution", on_hand_in) }
            </div>
        </>
    }
}

fn part_rows(assignment: &Assignment, record: &Record) -> Vec<PartRow> {
    assignment.parts.iter().filter_map(|part| PartRow::for_part(part, record)).collect()
}

/// Closes the dialog and shows an attempt on the Practice screen.
fn open_attempt(session: &Session, attempt: PracticeSubmission) {
    // Another tab may have saved more responses since the dialog was rendered.
    let attempt = record(session).with_responses(attempt);

    close_now(session);
    session.send(PracticeEvent::OpenHomework(attempt.variant(), attempt.responses));
}

/// The teacher's note, the student's overall progress, and whether the solutions are locked.
fn introduction(assignment: &Assignment, rows: &[PartRow]) -> Html {
    html! {
        <>
            if !assignment.note.is_empty() { <p class="message-box">{ &assignment.note }</p> }
            <p role="status"><b>{ progress_summary(rows) }</b></p>
            if assignment.locks_solutions {
                <p class="quiet">
                    { "Your teacher has locked each solution until you've solved the task \
                       yourself. You can still use hints." }
                </p>
            }
        </>
    }
}

/// Summarizes the progress, as in `1 of 3 parts done, about 20 minutes to go`.
fn progress_summary(rows: &[PartRow]) -> String {
    let done = rows.iter().filter(|row| row.is_done()).count();
    let mut summary = format!("{done} of {} done", counted(rows.len() as u64, "part", "parts"));

    let failed = rows.iter().filter(|row| row.has_failed()).count();
    if failed > 0 {
        summary += &format!(" ({failed} not passed)");
    }

    let remaining = rows.iter().filter(|row| !row.is_done());
    let minutes: u64 = remaining.map(|row| row.effort.minutes as u64).sum();
    if minutes > 0 {
        summary += &format!(", about {} to go", counted(minutes, "minute", "minutes"));
    }
    summary
}

#[derive(Properties, PartialEq)]
pub(crate) struct NextPartProps {
    /// The part that has just been finished.
    pub(crate) finished_part: Slug,
    pub(crate) session: Session,
    pub(crate) on_request: Callback<GuideRequest>,
}

/// A button that opens the assignment's next unfinished part. Once all parts are done, it offers to
/// hand them in.
#[component]
pub(crate) fn NextPartButton(props: &NextPartProps) -> Html {
    let next = use_memo(props.finished_part.clone(), |after| next_step(after, &props.session));
    let Some(NextStep { caption, title, action }) = Option::clone(&next) else {
        return html! { <span hidden=true /> };
    };

    let onclick = match action {
        PartAction::Guide(request) => props.on_request.reform(move |_| request.clone()),
        // A practice set needs the student's name, which the assignment's dialog asks for.
        _ => props.session.on_click(Shortcut::Homework(HomeworkDialog::Assignment)),
    };
    plain_button("button onward primary", &format!("{caption}: {title}"), onclick)
}

/// The label and the action of the [`NextPartButton`] button.
#[derive(Clone)]
struct NextStep {
    caption: &'static str,
    title: String,
    action: PartAction,
}

/// Decides what the student should do after the `finished` part. Returns `None` if that part isn't
/// assigned, or if nothing is left to do or to hand in.
fn next_step(finished: &Slug, session: &Session) -> Option<NextStep> {
    let assignment = first_valid_assignment(&assignment_links())?;
    let rows = part_rows(&assignment, &record(session));

    // Students can take the parts in any order, so the search wraps around.
    let index = rows.iter().position(|row| row.id == *finished)?;
    let mut others = rows[index + 1..].iter().chain(&rows[..index]);
    if let Some(row) = others.find(|row| !row.is_done()) {
        return Some(NextStep {
            caption: "Next part",
            title: row.title.clone(),
            action: row.action.clone(),
        });
    }

    // Lessons aren't handed in.
    if rows.iter().all(|row| row.kind == PartKind::Lesson) {
        return None;
    }
    Some(NextStep {
        caption: "All parts are done",
        title: "Hand them in".to_string(),
        action: PartAction::Guide(GuideRequest::SubmitHomework),
    })
}
