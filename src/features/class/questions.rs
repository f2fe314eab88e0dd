//! The questions that the host has prepared, and the results of every question that they've asked.
//! Both are saved in the browser and shown in the *Class* dialog.

use std::rc::Rc;

use kvorum_class::Tallies;
use kvorum_determinism::digest::Digest;
use kvorum_determinism::text::counts::counted;
use kvorum_render::format::sentences::sentence;
use kvorum_server_protocol::{Command, HostView, MAX_QUESTIONS_CHARS, PreparedQuestion};
use yew::{
    Callback, Html, Properties, UseForceUpdateHandle, component, html, use_force_update, use_memo,
    use_state, use_state_eq,
};

use crate::browser::download::download;
use crate::browser::{focus, storage};
use crate::features::class::TOKEN_KEY;
use crate::features::class::bar::is_open;
use crate::ui::session::Session;
use crate::ui::stored_document::StoredDocument;
use crate::ui::stored_value::{StorageSpec, StoredValue};
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::fields::{text_area, text_file_button};
use crate::ui::widgets::other_versions::{VersionChoice, other_versions};
use crate::ui::widgets::text::marked_text::{formatted_text, problem_text};

/// The prepared questions, as they were typed.
const QUESTIONS: StorageSpec<String> = StorageSpec {
    storage_key: "kvorum-questions",
    to_text: String::clone,
    parse: |text| Some(text.to_string()),
    read_failure: "",
    save_failure: "Browser storage is full or unavailable. Save your questions to a file so you \
        don't lose them.",
};

const TALLIES: StorageSpec<Tallies> = StorageSpec {
    storage_key: "kvorum-tallies",
    to_text: Tallies::to_text,
    parse: Tallies::parse,
    read_failure: "The saved poll results couldn't be read and have been set aside.",
    save_failure: "Browser storage is full or unavailable. Save the poll results from the Class \
        dialog before you close this page.",
};

const EXAMPLE: &str = "How many nodes can a five-node cluster afford to lose?\n- One\n* Two\n\
    - Four\nBecause: The remaining three nodes still form a majority.";

/// In UTF-8, a character takes up to four bytes.
const MAX_FILE_BYTES: usize = 4 * MAX_QUESTIONS_CHARS;

const EDITOR_ROWS: u8 = 8;

/// Identifies the class that this tab is hosting, by the digest of the host's token.
fn current_class_id() -> u64 {
    let token = storage::session_get(TOKEN_KEY).unwrap_or_default();
    Digest::of(token.as_bytes()).0
}

/// Returns the saved poll results, and keeps them up to date with the class's current question.
#[yew::hook]
pub(super) fn use_tallies(session: &Session, class: Option<Rc<HostView>>) -> StoredValue<Tallies> {
    let tallies = use_memo((), |()| StoredValue::new(&TALLIES, session.clone()));

    // Use a memo, because an effect would run only after the dialog had rendered the results.
    let class_with_question = class.filter(|hosted| hosted.class.question.is_some());
    use_memo(class_with_question, |hosted| {
        if let Some(hosted) = hosted {
            tallies.change(|tallies| tallies.note(current_class_id(), hosted, &local_timestamp()));
        }
    });

    StoredValue::clone(&tallies)
}

/// Formats the local time as `2031-03-14 09:26`, which spreadsheets understand in any locale.
fn local_timestamp() -> String {
    let now = js_sys::Date::new_0();
    let year = now.get_full_year();
    // JavaScript counts months from 0.
    let month = now.get_month() + 1;
    let day = now.get_date();
    format!("{year}-{month:02}-{day:02} {:02}:{:02}", now.get_hours(), now.get_minutes())
}

fn download_tallies(tallies: &Tallies) {
    download("kvorum-tallies.csv", tallies.to_csv());
}

/// Downloads all saved poll results, provided that some of them are from the current class.
pub(super) fn download_tallies_if_class_answered(tallies: &StoredValue<Tallies>) {
    let tallies = tallies.get();
    let has_answered = tallies.of_class(current_class_id()).next().is_some();
    if has_answered {
        download_tallies(&tallies);
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(crate) session: Session,
    pub(crate) class: Option<Rc<HostView>>,
    pub(crate) tallies: StoredValue<Tallies>,
    pub(crate) on_ask: Callback<Command>,
}

/// Lists the prepared questions, and lets the host edit them as text or load them from a file.
#[component]
pub(super) fn PreparedQuestions(props: &Props) -> Html {
    let document = use_memo((), |()| StoredDocument::new(&QUESTIONS, props.session.clone()));
    let text = use_state_eq(|| document.open());
    let file_error = use_state_eq(|| None::<String>);
    // The questions that a file has replaced, so that the host can get them back.
    let replaced_text = use_state_eq(String::new);
    let parsed = use_memo((*text).clone(), |text| PreparedQuestion::read_all(text));
    let rerender = use_force_update();

    let on_edit = {
        let document = Rc::clone(&document);
        let text = text.setter();
        let file_error = file_error.setter();
        Callback::from(move |new_text: String| {
            document.save(new_text.clone());
            text.set(new_text);
            file_error.set(None);
        })
    };
    let on_file = {
        let on_edit = on_edit.clone();
        let file_error = file_error.setter();
        let replaced_text = replaced_text.setter();
        let old_text = (*text).clone();
        Callback::from(move |file: Result<String, String>| match file.and_then(validate_file) {
            Ok(new_text) => {
                replaced_text.set(old_text.clone());
                on_edit.emit(new_text);
            }
            Err(message) => file_error.set(Some(message)),
        })
    };
    let on_undo_file = (!replaced_text.is_empty()).then(|| {
        callback((replaced_text.clone(), on_edit.clone()), |(replaced_text, on_edit), ()| {
            on_edit.emit(String::clone(replaced_text));
            replaced_text.set(String::new());
            // The button that has the focus is about to disappear.
            focus::set_when_rendered(".class-prepared textarea");
        })
    });
    let on_version = on_version_choice(&document, &text, &on_edit, rerender);

    let parse_error = (*parsed).as_ref().err().map(|error| sentence(&error.to_string()));
    let questions = parsed.as_deref().unwrap_or_default();
    let tallies = props.tallies.get();

    html! {
        <section class="group class-prepared" aria-labelledby="prepared-title">
            <h3 id="prepared-title">{ "Prepared questions" }</h3>
            { other_versions(&document.versions, &on_version) }
            <ol role="list" class="lined-list" hidden={questions.is_empty()}>
                { for questions.iter().map(|question| question_row(question, &tallies, props)) }
            </ol>
            { question_editor(&text, on_edit, on_file, on_undo_file) }
            <p class="problem" role="status">
                { problem_text(file_error.as_deref().or(parse_error.as_deref())) }
            </p>
        </section>
    }
}

/// The editor for the questions' text. It starts out collapsed, because the text marks the correct
/// answers and the room may be able to see this dialog.
fn question_editor(
    text: &str,
    on_edit: Callback<String>,
    on_file: Callback<Result<String, String>>,
    on_undo_file: Option<Callback<()>>,
) -> Html {
    let on_save =
        callback(text.to_string(), |text, _| download("kvorum-questions.txt", text.as_bytes()));

    html! {
        <details>
            <summary>{ "Edit questions (reveals the correct answers)" }</summary>
            <div class="stack">
                <p>
                    { "Use this format for each question, and mark the correct answer with an \
                       asterisk. The explanation is optional." }
                </p>
                <pre class="message-box" translate="no">{ EXAMPLE }</pre>
                { text_area("Your questions (saved in this browser)", text, EDITOR_ROWS, on_edit) }
                <div class="row">
                    { text_file_button("Replace from a file…", MAX_FILE_BYTES, on_file) }
                    <button
                        type="button"
                        class="button"
                        disabled={text.is_empty()}
                        onclick={on_save}
                    >
                        { "Save to a file" }
                    </button>
                    if let Some(on_undo_file) = on_undo_file {
                        { plain_button("button", "Undo replacing", on_undo_file.reform(|_| ())) }
                    }
                </div>
            </div>
        </details>
    }
}

/// Switches to a version of the questions that was written in another tab, or discards all such
/// versions.
fn on_version_choice(
    document: &Rc<StoredDocument<String>>,
    current_text: &str,
    on_edit: &Callback<String>,
    rerender: UseForceUpdateHandle,
) -> Callback<VersionChoice> {
    let document = Rc::clone(document);
    let current_text = current_text.to_string();
    let on_edit = on_edit.clone();

    Callback::from(move |choice| {
        match choice {
            VersionChoice::Switch => {
                if let Some(other_text) = document.switch(&current_text) {
                    on_edit.emit(other_text);
                }
            }
            VersionChoice::Discard => document.versions.discard_others(),
            VersionChoice::Restore => document.versions.restore_discarded(),
        }

        // The versions are kept in browser storage, so Yew doesn't notice when they change.
        rerender.force_update();
    })
}

/// Accepts a file's text only if it parses and has at least one question.
fn validate_file(text: String) -> Result<String, String> {
    match PreparedQuestion::read_all(&text) {
        Ok(questions) if questions.is_empty() => {
            Err("This file doesn't contain any questions.".to_string())
        }
        Ok(_) => Ok(text),
        Err(error) => Err(format!("Couldn't open the file: {error}.")),
    }
}

/// One prepared question, with an *Ask* button if a class is in progress.
fn question_row(question: &PreparedQuestion, tallies: &Tallies, props: &Props) -> Html {
    let summary = question_summary(question, tallies);
    let active_class = props.class.as_ref().filter(|hosted| !hosted.has_ended);

    html! {
        <li class="item-row">
            <div>{ formatted_text(&question.text) }<small>{ summary }</small></div>
            if let Some(hosted) = active_class { { ask_button(question, hosted, &props.on_ask) } }
        </li>
    }
}

/// For example, "3 answers, none marked correct · asked".
fn question_summary(question: &PreparedQuestion, tallies: &Tallies) -> String {
    let mut summary = counted(question.choices.len() as u64, "answer", "answers");
    if question.right.is_none() {
        summary += ", none marked correct";
    }
    if tallies.of_class(current_class_id()).any(|asked| question.is(asked)) {
        summary += " · asked";
    }
    summary
}

fn ask_button(question: &PreparedQuestion, hosted: &HostView, on_ask: &Callback<Command>) -> Html {
    let commands = question.commands();
    let on_ask = on_ask.clone();
    let onclick = Callback::from(move |_| {
        for command in commands.iter().cloned() {
            on_ask.emit(command);
        }
    });

    // A new question would discard the answers to an open one, or interrupt the lesson.
    let current_question = hosted.class.question.as_ref();
    let must_wait =
        current_question.is_some_and(|current| is_open(current) || current.is_of_lesson);

    html! {
        <button
            type="button"
            class="button compact"
            aria-label={format!("Ask: {}", question.text)}
            disabled={must_wait}
            title={must_wait.then_some("Finish the current question first")}
            {onclick}
        >
            { "Ask" }
        </button>
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct ResultsProps {
    pub(super) tallies: StoredValue<Tallies>,
    /// How many questions had results when the dialog last rendered. Yew can't see `tallies`
    /// change, so this is what makes it render the section again.
    pub(super) count: usize,
}

/// The section for downloading or deleting the saved poll results. It's empty if there are none.
#[component]
pub(super) fn PollResults(props: &ResultsProps) -> Html {
    let deleted = use_state(|| None::<Tallies>);
    let question_count = props.tallies.get().count();
    if question_count == 0 && deleted.is_none() {
        return Html::default();
    }

    let on_save = callback(props.tallies.clone(), |tallies, _| download_tallies(&tallies.get()));
    let on_delete_or_undo =
        callback((props.tallies.clone(), deleted.clone()), |(tallies, deleted), _| {
            if let Some(earlier) = Option::clone(deleted) {
                tallies.change(|tallies| tallies.restore(earlier));
                deleted.set(None);
            } else {
                deleted.set(Some(tallies.get()));
                tallies.set(Tallies::default());
            }
        });

    let questions = counted(question_count as u64, "question", "questions");
    let (status, delete_label) = if deleted.is_some() {
        ("The results have been deleted.".to_string(), "Undo deleting")
    } else {
        (format!("Results for {questions} are saved in this browser."), "Delete results")
    };
    html! {
        <div class="group">
            <h3>{ "Poll results" }</h3>
            <p aria-live="polite">{ status }</p>
            <div class="row">
                <button
                    type="button"
                    class="button"
                    disabled={question_count == 0}
                    onclick={on_save}
                >
                    { "Save results" }
                </button>
                { plain_button("button", delete_label, on_delete_or_undo) }
            </div>
        </div>
    }
}
