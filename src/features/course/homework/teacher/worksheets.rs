//! The dialog that saves a lesson as a printable worksheet.

use kvorum_course::{Entry, LESSONS, Lesson, Worksheet};
use kvorum_export::lesson::sheet::{Reader, sheet};
use kvorum_render::format::sentences::sentence;
use wasm_bindgen_futures::spawn_local;
use yew::{Callback, Html, UseStateSetter, component, html, use_memo, use_state_eq};

use crate::browser::download::{download, saved_status};
use crate::features::course::homework::form::{MAX_FILE_BYTES, file_name, select_field};
use crate::features::course::walkthrough::stored;
use crate::features::programs::program_loader::await_engine;
use crate::ui::session::{Session, SessionProps};
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::{Dialog, close_callback, status_line};
use crate::ui::widgets::events::{callback, set_state};
use crate::ui::widgets::fields::text_file_button;

/// Lets a teacher pick a lesson and save its worksheet, with or without the answer key.
#[component]
pub(crate) fn WorksheetDialog(props: &SessionProps) -> Html {
    let selected = use_state_eq(|| 0);
    let opened = use_state_eq(|| None::<Lesson>);
    let own = use_memo((*opened).clone(), |opened| own_lessons(&props.session, opened.as_ref()));
    let status = use_state_eq(String::new);

    let on_file = callback(
        (selected.setter(), opened.setter(), status.setter()),
        |(selected, opened, status), contents| match lesson_in_file(contents) {
            Ok(lesson) => {
                opened.set(Some(lesson));
                // The opened file is listed right after the built-in lessons.
                selected.set(LESSONS.len());
                status.set(String::new());
            }
            Err(message) => status.set(sentence(&message)),
        },
    );
    let on_save = |reader: Reader| {
        let index = *selected;
        let own = own.clone();
        let session = props.session.clone();
        let status = status.setter();
        Callback::from(move |_| {
            let Some(lesson) = lesson_at(index, &own) else { return };
            spawn_local(save_when_ready(session.clone(), lesson, reader, status.clone()));
        })
    };

    let mut titles: Vec<&str> = LESSONS.iter().map(Entry::title).collect();
    titles.extend(own.iter().map(|lesson| lesson.heading.title.as_str()));

    html! {
        <Dialog
            class="dialog homework"
            id="sheets-title"
            title="Printable worksheets"
            on_close={close_callback(&props.session)}
        >
            <p>
                { "A worksheet contains a lesson's questions, each with a picture. The answer key starts on a separate page." }
            </p>
            <div class="row field-row">
                { select_field("Lesson", &titles, *selected, set_state(&selected)) }
                { text_file_button("Use your own lesson…", MAX_FILE_BYTES, on_file) }
            </div>
            <small>
                { "To print practice problems instead, choose “Make an assignment”, add a practice \
                   set, and save its worksheet." }
            </small>
            { status_line(&status) }
            <div class="dialog-foot">
                { plain_button("button", "Save with answer key", on_save(Reader::Teacher)) }
                { plain_button("button primary", "Save worksheet", on_save(Reader::Student)) }
            </div>
        </Dialog>
    }
}

/// The teacher's own lessons: the file that they opened, if any, followed by their walkthroughs.
fn own_lessons(session: &Session, opened: Option<&Lesson>) -> Vec<Lesson> {
    let walkthroughs = stored::saved_walkthroughs(session);
    let walkthrough_lessons =
        walkthroughs.iter().filter_map(|walkthrough| Lesson::parse(&walkthrough.to_string()).ok());
    opened.into_iter().cloned().chain(walkthrough_lessons).collect()
}

/// Parses a file that the teacher opened, or passes on the error from reading it.
fn lesson_in_file(contents: Result<String, String>) -> Result<Lesson, String> {
    Lesson::parse(&contents?).map_err(|error| format!("This file isn't a valid lesson: {error}"))
}

/// Looks up an option in the dialog's list, where the built-in lessons precede the teacher's own.
fn lesson_at(index: usize, own_lessons: &[Lesson]) -> Option<Lesson> {
    match LESSONS.get(index) {
        Some(entry) => Lesson::parse(entry.text).ok(),
        None => own_lessons.get(index - LESSONS.len()).cloned(),
    }
}

/// Saves a worksheet, first waiting for the JavaScript engine if the lesson runs a program.
async fn save_when_ready(
    session: Session,
    lesson: Lesson,
    reader: Reader,
    status: UseStateSetter<String>,
) {
    if lesson.has_program() {
        status.set("Loading the JavaScript engine…".to_string());
        if let Err(message) = await_engine(&session).await {
            status.set(message.to_string());
            return;
        }
    }
    status.set(save_worksheet(&lesson, reader));
}

/// Downloads a lesson's worksheet and returns a status message.
fn save_worksheet(lesson: &Lesson, reader: Reader) -> String {
    let worksheet = match Worksheet::of(lesson) {
        Ok(worksheet) => worksheet,
        Err(message) => return sentence(&message),
    };
    if worksheet.questions.is_empty() {
        return "This lesson has no questions.".to_string();
    }

    let prefix = if reader == Reader::Teacher { "sheet-with-key" } else { "sheet" };
    let file = file_name(prefix, lesson.heading.id.as_str(), "html");
    download(&file, sheet(&worksheet, reader));
    saved_status(format!("Saved as {file}. Open the file in a browser to print it."))
}
