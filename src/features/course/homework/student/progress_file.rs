//! The dialog that saves, loads, and deletes the student's record.

use kvorum_course::{Progress, Record, SignIn};
use kvorum_determinism::text::counts::counted;
use yew::{Callback, Html, MouseEvent, component, html, use_state, use_state_eq};

use crate::browser::download::{download, saved_status};
use crate::features::course::contents::count_finished_lessons;
use crate::features::course::homework::form::file_name;
use crate::features::course::homework::student::StudentProps;
use crate::features::course::homework::student::name::use_name_field;
use crate::features::programs::drafts::Draft;
use crate::features::shared::student;
use crate::model::features::student::StudentEvent;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::{Dialog, close_callback, status_line};
use crate::ui::widgets::events::{callback, toggle};
use crate::ui::widgets::fields::text_file_button;

/// Browsers store about five million characters, so no record is larger than this.
const MAX_FILE_BYTES: usize = 16_000_000;

const INVALID_FILE: &str = "This file isn't a progress file, is damaged, or comes from another \
    version of Kvorum. Your progress hasn't changed.";

/// Lets students save their record as a file, merge such a file into it, or start over.
#[component]
pub(crate) fn ProgressDialog(props: &StudentProps) -> Html {
    let name_field = use_name_field(props);
    let status = use_state(String::new);
    let is_confirming = use_state_eq(|| false);

    let captured = (props.session.clone(), status.setter());
    let on_save = callback(captured.clone(), |(session, status), _| {
        let record = student::record(session);
        let file = file_name("kvorum-progress", record.name(), "json");
        download(&file, record.to_text());
        status.set(saved_status(format!("Saved as {file}.")));
    });
    let on_file = callback(
        (name_field.clone(), status.setter()),
        |(name_field, status), text: Result<String, String>| match text
            .and_then(|text| Record::parse(&text).ok_or_else(|| INVALID_FILE.into()))
        {
            Ok(file) => {
                status.set(String::new());
                name_field.sign_in(SignIn::load_file(file));
            }
            Err(message) => status.set(message),
        },
    );
    let on_delete =
        callback((captured, is_confirming.setter()), |((session, status), is_confirming), _| {
            delete_work(session);
            is_confirming.set(false);
            status.set("Your progress has been reset.".to_string());
        });

    let summary = progress_summary(&props.record.progress);
    let status = if status.is_empty() && name_field.has_loaded_file() {
        format!("Progress loaded. {summary}")
    } else {
        status.to_string()
    };

    html! {
        <Dialog
            class="dialog small homework"
            id="progress-title"
            title="Your progress"
            on_close={close_callback(&props.session)}
        >
            { name_field.view() }
            <p>
                { summary }
                { " Your work is saved only in this browser. The file holds all of it, so you can \
                   continue and hand it in somewhere else." }
            </p>
            <div class="row">
                <button
                    type="button"
                    class="button compact"
                    aria-expanded={is_confirming.to_string()}
                    onclick={toggle(&is_confirming)}
                >
                    { "Start over…" }
                </button>
            </div>
            if *is_confirming {
                { delete_confirmation(&props.session, on_delete, toggle(&is_confirming)) }
            }
            { status_line(&status) }
            <div
                class="dialog-foot"
            >
                { text_file_button("Load from a file…", MAX_FILE_BYTES, on_file) }
                { plain_button("button primary", "Save progress as a file", on_save) }
            </div>
        </Dialog>
    }
}

/// Deletes the student's record, along with the runs and drafts that it lists.
fn delete_work(session: &Session) {
    let drafts = Draft::load_all(session);
    session.send(StudentEvent::DeleteWork);

    // A draft that's hidden now also belongs to another student.
    for draft in drafts {
        if draft.is_for_exercise && session.state().may_see_run(&draft.lineage) {
            draft.delete();
        }
    }
}

fn delete_confirmation(
    session: &Session,
    on_delete: Callback<MouseEvent>,
    on_keep: Callback<MouseEvent>,
) -> Html {
    let copies = session.state().record_copies();
    let earlier_names = copies.into_iter().map(|(_, name)| {
        html! {
            <p>
                { format!("The work under your earlier name, “{name}”, will be deleted too.") }
            </p>
        }
    });

    html! {
        <div class="message-box stack" data-tone="fault" role="group" aria-label="Start over?">
            <p>
                { "Delete your name, progress, solutions, exercise programs, and practice results, \
                   along with the saved runs and drafts of your challenges and exercises? This \
                   can't be undone. Other students keep their work." }
            </p>
            { for earlier_names }
            <div class="row">
                { plain_button("button", "Delete progress", on_delete) }
                { plain_button("button", "Keep it", on_keep) }
            </div>
        </div>
    }
}

fn progress_summary(progress: &Progress) -> String {
    let lessons = counted(count_finished_lessons(progress) as u64, "lesson", "lessons");

    let (challenges, exercises) = progress.solved_and_built();
    let mut solved = counted(challenges as u64, "challenge", "challenges");
    if exercises > 0 {
        solved += &format!(" and {}", counted(exercises as u64, "exercise", "exercises"));
    }

    format!("You've finished {lessons} and solved {solved}.")
}
