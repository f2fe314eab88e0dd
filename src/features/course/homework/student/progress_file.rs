//! The dialog that saves, loads, and resets the student's progress.

use kvorum_course::{Progress, Solutions};
use kvorum_determinism::text::counts::counted;
use yew::{Callback, Html, MouseEvent, component, html, use_state, use_state_eq};

use crate::browser::download::{download, saved_status};
use crate::browser::storage;
use crate::features::course::contents::count_finished_lessons;
use crate::features::course::homework::student::StudentProps;
use crate::features::course::storage::StoredProgress;
use crate::features::practice::state::PracticeEvent;
use crate::model::startup::StorageKey;
use crate::ui::practice_responses::PracticeResponses;
use crate::ui::widgets::dialog::{Dialog, close_callback, status_line};
use crate::ui::widgets::events::{callback, toggle};
use crate::ui::widgets::fields::text_file_button;

const FILE_NAME: &str = "kvorum-progress.json";

const MAX_FILE_BYTES: usize = 300_000;

/// Lets students save their progress as a file, merge such a file into it, or start over.
#[component]
pub(crate) fn ProgressDialog(props: &StudentProps) -> Html {
    let status = use_state(String::new);
    let is_confirming = use_state_eq(|| false);

    let on_save = callback((props.progress.clone(), status.setter()), |(progress, status), _| {
        download(FILE_NAME, progress.get().to_text());
        status.set(saved_status(format!("Saved as {FILE_NAME}.")));
    });
    let on_file = callback(
        (props.progress.clone(), status.setter()),
        |(progress, status), contents: Result<String, String>| match contents {
            Ok(text) => status.set(merge_file(progress, &text)),
            Err(message) => status.set(message),
        },
    );
    let on_delete = callback(
        (props.clone(), is_confirming.setter(), status.setter()),
        |(student, is_confirming, status), _| {
            delete_progress(student);
            is_confirming.set(false);
            status.set("Your progress has been reset.".to_string());
        },
    );

    let summary = progress_summary(&props.progress.get());
    html! {
        <Dialog
            class="dialog small homework"
            id="progress-title"
            title="Your progress"
            on_close={close_callback(&props.session)}
        >
            <p>{ format!("{summary} Your progress is saved only in this browser.") }</p>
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
            if *is_confirming { { delete_confirmation(on_delete, toggle(&is_confirming)) } }
            { status_line(&status) }
            <div class="dialog-foot">
                { text_file_button("Load from a file…", MAX_FILE_BYTES, on_file) }
                <button type="button" class="button primary" onclick={on_save}>
                    { "Save progress as a file" }
                </button>
            </div>
        </Dialog>
    }
}

fn delete_confirmation(on_delete: Callback<MouseEvent>, on_keep: Callback<MouseEvent>) -> Html {
    html! {
        <div class="message-box stack" data-tone="fault" role="group" aria-label="Start over?">
            <p>{ "Delete all your course progress and practice results? This can't be undone." }</p>
            <div class="row">
                <button type="button" class="button" onclick={on_delete}>
                    { "Delete progress" }
                </button>
                <button type="button" class="button" onclick={on_keep}>{ "Keep it" }</button>
            </div>
        </div>
    }
}

fn delete_progress(student: &StudentProps) {
    student.progress.change(|progress| *progress = Progress::default());
    student.solutions.change(|solutions| *solutions = Solutions::default());
    student.responses.change(|responses| *responses = PracticeResponses::default());

    let practice_results = storage::local_get(StorageKey::PracticeProgress.name());
    student.session.send(PracticeEvent::DeleteProgress(practice_results));
}

/// Merges the progress from a file into the stored progress, and returns a status message.
fn merge_file(progress: &StoredProgress, text: &str) -> String {
    let Some(imported) = Progress::parse(text.trim()) else {
        return "This file isn't a progress file, is damaged, or comes from another version of \
            Kvorum. Your progress hasn't changed."
            .to_string();
    };

    progress.change(|progress| progress.merge(&imported));
    format!("Progress loaded. {}", progress_summary(&progress.get()))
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
