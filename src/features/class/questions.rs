//! The host's questions: those that were prepared before the class, and the tallies of all that
//! were asked.

use std::rc::Rc;

use kvorum_course::Tallies;
use kvorum_determinism::digest::Digest;
use kvorum_determinism::text::counts::counted;
use kvorum_hub_protocol::{Command, HostView, MAX_QUESTIONS_CHARS, PreparedQuestion};
use kvorum_render::format::sentences::sentence;
use yew::{
    Callback, Html, Properties, UseForceUpdateHandle, component, html, use_memo, use_state_eq,
};

use crate::browser::download::download;
use crate::browser::{focus, storage};
use crate::features::class::TOKEN_KEY;
use crate::ui::session::Session;
use crate::ui::stored_document::StoredDocument;
use crate::ui::stored_value::{StorageSpec, StoredValue};
use crate::ui::widgets::confirm::ConfirmButton;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::fields::{area, open_file};
use crate::ui::widgets::other_versions::{VersionChoice, other_versions};
use crate::ui::widgets::text::marked_text::{problem_text, text_with_marks};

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

/// Identifies the class that this page leads by the digest of its token.
fn this_class() -> u64 {
    Digest::of(storage::session_get(TOKEN_KEY).unwrap_or_default().as_bytes()).0
}

/// Records the class's answers, whether or not the dialog is open.
#[yew::hook]
pub(super) fn use_tallies(session: &Session, class: Option<Rc<HostView>>) -> StoredValue<Tallies> {
    let tallies =
        StoredValue::clone(&use_memo((), |()| StoredValue::new(&TALLIES, session.clone())));
    // A memo runs before the dialog renders the tallies; an effect would run after.
    use_memo(class.filter(|class| class.class.question.is_some()), |class| {
        if let Some(class) = class {
            tallies.change(|tallies| tallies.note(this_class(), class, &now()));
        }
    });
    tallies
}

/// `2031-03-14 09:26`, in local time: spreadsheets of all countries read it.
fn now() -> String {
    let now = js_sys::Date::new_0();
    let (year, month, day) = (now.get_full_year(), now.get_month() + 1, now.get_date());
    format!("{year}-{month:02}-{day:02} {:02}:{:02}", now.get_hours(), now.get_minutes())
}

fn save(tallies: &Tallies) {
    download("kvorum-tallies.csv", tallies.to_csv());
}

/// Offers the tallies as a file, if this class has answered a question.
pub(super) fn save_class(tallies: &StoredValue<Tallies>) {
    let tallies = tallies.get();
    if tallies.of_class(this_class()).next().is_some() {
        save(&tallies);
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(crate) session: Session,
    pub(crate) class: Option<Rc<HostView>>,
    pub(crate) tallies: StoredValue<Tallies>,
    pub(crate) on_command: Callback<Command>,
}

/// The prepared questions and their source text. The text has the right answers and the room may
/// see this dialog, so it is collapsed.
#[component]
pub(super) fn PreparedQuestions(props: &Props) -> Html {
    let stored = use_memo((), |()| StoredDocument::new(&QUESTIONS, props.session.clone()));
    let (text, refusal) = (use_state_eq(|| stored.open()), use_state_eq(|| None::<String>));
    let read = use_memo((*text).clone(), |text| PreparedQuestion::read_all(text));
    let on_typed = {
        let (stored, text, refusal) = (Rc::clone(&stored), text.setter(), refusal.setter());
        Callback::from(move |new: String| {
            stored.save(new.clone());
            text.set(new);
            refusal.set(None);
        })
    };
    let on_version = use_version_choice(&stored, &text, &on_typed);
    let on_file = {
        let (on_typed, refusal) = (on_typed.clone(), refusal.setter());
        Callback::from(move |text: Result<String, String>| match text.and_then(checked) {
            Ok(text) => on_typed.emit(text),
            Err(why) => refusal.set(Some(why)),
        })
    };
    let on_save =
        callback(text.clone(), move |text, _| download("kvorum-questions.txt", text.as_bytes()));
    let mistake = (*read).as_ref().err().map(|why| sentence(&why.to_string()));
    let questions = read.as_deref().unwrap_or_default();
    let tallies = props.tallies.get();
    html! {
        <section class="group class-prepared" aria-labelledby="prepared-title">
            <h3 id="prepared-title">{ "Prepared questions" }</h3>
            { other_versions(&stored.versions, &on_version) }
            <ol role="list" class="lined-list" hidden={questions.is_empty()}>
                { for questions.iter().map(|prepared| question(props, &tallies, prepared)) }
            </ol>
            <details>
                <summary>{ "Edit questions (reveals the correct answers)" }</summary>
                <div class="stack">
                    <p>
                        { "Use this format for each question, and mark the correct answer with an \
                       asterisk. The explanation is optional." }
                    </p>
                    <pre class="message-box" translate="no">{ EXAMPLE }</pre>
                    { area("Your questions (saved in this browser)", &text, 8, on_typed) }
                    <div class="row">
                        // In UTF-8, a character has up to four bytes.
                        { open_file("Replace from a file…", 4 * MAX_QUESTIONS_CHARS, on_file) }
                        <button
                            type="button"
                            class="button"
                            disabled={text.is_empty()}
                            onclick={on_save}
                        >
                            { "Save to a file" }
                        </button>
                    </div>
                </div>
            </details>
            <p class="problem" role="status">
                { problem_text(refusal.as_deref().or(mistake.as_deref())) }
            </p>
        </section>
    }
}

#[yew::hook]
fn use_version_choice(
    stored: &Rc<StoredDocument<String>>,
    text: &str,
    on_typed: &Callback<String>,
) -> Callback<VersionChoice> {
    let (stored, text, on_typed) = (Rc::clone(stored), text.to_string(), on_typed.clone());
    let render = yew::use_force_update();
    Callback::from(move |choice| {
        match choice {
            VersionChoice::Switch => {
                if let Some(other) = stored.switch(&text) {
                    on_typed.emit(other);
                }
            }
            VersionChoice::Discard => stored.versions.discard_others(),
        }
        render.force_update();
    })
}

/// Accepts a file's text only if it parses and has at least one question.
fn checked(text: String) -> Result<String, String> {
    match PreparedQuestion::read_all(&text) {
        Ok(questions) if questions.is_empty() => {
            Err("This file doesn't contain any questions.".to_string())
        }
        Ok(_) => Ok(text),
        Err(why) => Err(format!("Couldn't open the file: {why}.")),
    }
}

fn question(props: &Props, tallies: &Tallies, question: &PreparedQuestion) -> Html {
    let mut about = counted(question.choices.len() as u64, "answer", "answers");
    if question.right.is_none() {
        about += ", none marked correct";
    }
    if tallies.of_class(this_class()).any(|asked| question.is(asked)) {
        about += " · asked";
    }
    let class = props.class.as_ref().filter(|class| !class.has_ended);
    // A new question would discard the open question's answers, or disturb the lesson.
    let put = class.and_then(|class| class.class.question.as_ref());
    let waits = put.is_some_and(|put| put.tally.is_none() || put.is_of_lesson);
    let onclick = {
        let (commands, on_command) = (question.commands(), props.on_command.clone());
        Callback::from(move |_| {
            for command in commands.iter().cloned() {
                on_command.emit(command);
            }
        })
    };
    html! {
        <li class="item-row">
            <div>{ text_with_marks(&question.text) }<small>{ about }</small></div>
            if class.is_some() {
                <button
                    type="button"
                    class="button compact"
                    aria-label={format!("Ask: {}", question.text)}
                    disabled={waits}
                    title={waits.then_some("Finish the current question first")}
                    {onclick}
                >
                    { "Ask" }
                </button>
            }
        </li>
    }
}

/// The buttons that save the tallies and, after a confirmation, delete them.
pub(super) fn tally_buttons(tallies: &StoredValue<Tallies>, render: UseForceUpdateHandle) -> Html {
    let count = tallies.get().count();
    if count == 0 {
        return Html::default();
    }
    let [saved, forgotten] = [tallies.clone(), tallies.clone()];
    let on_confirm = move |()| {
        forgotten.set(Tallies::default());
        render.force_update();
        focus::set_when_rendered(".class-panel .dialog-foot button");
    };
    let questions = counted(count as u64, "question", "questions");
    html! {
        <div class="group">
            <h3>{ "Poll results" }</h3>
            <p>{ format!("Results for {questions} are saved in this browser.") }</p>
            <div class="row">
                <button type="button" class="button" onclick={move |_| save(&saved.get())}>
                    { "Save results" }
                </button>
                <ConfirmButton labels={["Delete results", "Yes, delete them"]} {on_confirm} />
            </div>
        </div>
    }
}
