//! The dialog that saves a lesson as a printable worksheet.

use kvorum_course::{CourseError, Entry, Feedback, LESSONS, Lesson, Worksheet};
use kvorum_render::drawing::lesson::sheet::{Reader, sheet_with_feedback};
use kvorum_render::format::sentences::sentence;
use wasm_bindgen_futures::spawn_local;
use yew::{Callback, Html, component, html, use_memo, use_state_eq};

use crate::browser::download::{download, saved_status};
use crate::features::course::homework::form::{MAX_FILE_BYTES, choice, file_name};
use crate::features::course::walkthrough::stored;
use crate::features::programs::program_loader::await_engine;
use crate::ui::session::SessionProps;
use crate::ui::widgets::dialog::{Dialog, closer, status_line};
use crate::ui::widgets::events::set_state;
use crate::ui::widgets::fields::open_file;

#[component]
pub(crate) fn WorksheetDialog(props: &SessionProps) -> Html {
    let (chosen, opened) = (use_state_eq(|| 0), use_state_eq(|| None::<(Lesson, Feedback)>));
    // The lessons after those of the course: the one from a file, and the talks.
    let own = use_memo((*opened).clone(), |opened| {
        let talks = stored::all(&props.session);
        let talks = talks.iter().filter_map(|talk| parse(&talk.to_string()).ok());
        opened.iter().cloned().chain(talks).collect::<Vec<_>>()
    });
    let status = use_state_eq(String::new);
    let on_file = {
        let (chosen, own, status) = (chosen.setter(), opened.setter(), status.setter());
        Callback::from(move |text: Result<String, String>| {
            match text.and_then(|text| {
                parse(&text).map_err(|why| format!("This file isn't a valid lesson: {why}"))
            }) {
                Ok(lesson) => {
                    own.set(Some(lesson));
                    chosen.set(LESSONS.len());
                    status.set(String::new());
                }
                Err(why) => status.set(sentence(&why)),
            }
        })
    };
    let on_save = |reader: Reader| {
        let (chosen, own, status) = (*chosen, own.clone(), status.setter());
        let session = props.session.clone();
        Callback::from(move |_| {
            let lesson = match LESSONS.get(chosen) {
                Some(entry) => parse(entry.text).ok(),
                None => own.get(chosen - LESSONS.len()).cloned(),
            };
            let Some((lesson, feedback)) = lesson else { return };
            let (session, status) = (session.clone(), status.clone());
            spawn_local(async move {
                if lesson.has_program() {
                    status.set("Loading the JavaScript engine…".to_string());
                    if let Err(why) = await_engine(&session).await {
                        return status.set(why.to_string());
                    }
                }
                status.set(save(&lesson, &feedback, reader));
            });
        })
    };
    let mut titles: Vec<&str> = LESSONS.iter().map(Entry::title).collect();
    titles.extend(own.iter().map(|(lesson, _)| lesson.heading.title.as_str()));
    html! {
        <Dialog
            class="dialog homework"
            id="sheets-title"
            title="Printable worksheets"
            on_close={closer(&props.session)}
        >
            <p>
                { "A worksheet contains a lesson's questions, each with a picture of the cluster. \
                   The answer key starts on a separate page." }
            </p>
            <div class="row field-row">
                { choice("Lesson", &titles, *chosen, set_state(&chosen)) }
                { open_file("Use your own lesson…", MAX_FILE_BYTES, on_file) }
            </div>
            <small>
                { "To print practice problems instead, choose “Make an assignment”, add a practice \
                   set, and save its worksheet." }
            </small>
            { status_line(&status) }
            <div class="dialog-foot">
                <button type="button" class="button" onclick={on_save(Reader::Teacher)}>
                    { "Save with answer key" }
                </button>
                <button type="button" class="button primary" onclick={on_save(Reader::Student)}>
                    { "Save worksheet" }
                </button>
            </div>
        </Dialog>
    }
}

fn parse(text: &str) -> Result<(Lesson, Feedback), CourseError> {
    Ok((Lesson::parse(text)?, Feedback::of(text)))
}

/// Downloads the worksheet. Returns a message for the user.
fn save(lesson: &Lesson, feedback: &Feedback, reader: Reader) -> String {
    let kind = if reader == Reader::Teacher { "sheet-with-key" } else { "sheet" };
    let file = file_name(kind, lesson.heading.id.as_str(), "html");
    match Worksheet::of(lesson) {
        Ok(made) if made.questions.is_empty() => "This lesson has no questions.".to_string(),
        Ok(made) => {
            download(&file, sheet_with_feedback(&made, feedback, reader));
            saved_status(format!("Saved as {file}. Open the file in a browser to print it."))
        }
        Err(why) => sentence(&why),
    }
}
