//! The guide's panel during a class. A participant sees the host's caption or question in it, and
//! the host sees the question that they've asked.

use std::rc::Rc;

use kvorum_class::class_feedback;
use kvorum_render::format::sentences::sentence;
use kvorum_server_protocol::{ClassQuestion, Command, HostView, LIMITS, RequestPolicy};
use web_sys::{KeyboardEvent, MouseEvent, SubmitEvent};
use yew::{Callback, Html, Properties, component, html, use_memo, use_state_eq};

use crate::browser::dom;
use crate::features::shared::question;
use crate::model::features::class::participant::{Connection, ParticipantEvent, ParticipantView};
use crate::model::keys::Shortcut;
use crate::model::server::ServerEvent;
use crate::ui::session::Session;
use crate::ui::widgets::bar::{GuideParts, guide_panel};
use crate::ui::widgets::events::{field_value, set_state};
use crate::ui::widgets::text::marked_text::formatted_text;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) view: Rc<ParticipantView>,
    pub(crate) session: Session,
}

const NAME_POPOVER_ID: &str = "class-name";
const WATCH_PROMPT: &str = "Now watch what happens.";

/// A participant's panel, which shows the host's question if there is one, or else a caption.
#[component]
pub(crate) fn ClassBar(Props { view, session }: &Props) -> Html {
    let question = if view.follows() { view.class.question.as_ref() } else { None };
    let choice = question.and(view.choice());
    let feedback = use_memo((question.cloned(), choice), |(question, choice)| {
        class_feedback(question.as_ref()?, (*choice)?)
    });

    let mut parts = GuideParts {
        title: if view.is_window { String::new() } else { "Class".to_string() },
        beside_title: status_and_name(view, session),
        text: question.map_or_else(|| caption(view), |question| formatted_text(&question.text)),
        problem: rejection_message(&view.status),
        aside: html! { <div hidden=true /> },
        ..GuideParts::default()
    };
    let state = match question {
        Some(question) if is_open(question) => {
            parts.buttons = answer_choices(question, view, session);
            "asking"
        }
        Some(question) => {
            parts.outcome = results(question, choice, feedback.as_deref());
            parts.buttons = participant_buttons(view, session);
            "answered"
        }
        None => {
            parts.buttons = participant_buttons(view, session);
            "ready"
        }
    };

    guide_panel("Class", (Some("class"), state), parts, Callback::<KeyboardEvent>::noop())
}

/// Whether participants can still answer, because the host hasn't revealed the results yet.
pub(super) fn is_open(question: &ClassQuestion) -> bool {
    question.tally.is_none()
}

fn rejection_message(connection: &Connection) -> Option<String> {
    let Connection::Refused(reason) = connection else { return None };
    Some(sentence(reason))
}

/// The choices for an open question. A second window shows them, but can't vote.
fn answer_choices(question: &ClassQuestion, view: &ParticipantView, session: &Session) -> Html {
    let on_answer = session.sender().reform(|choice: u8| ParticipantEvent::Answer(choice.into()));
    let on_answer = if view.is_window { None } else { Some(&on_answer) };
    question::answers(question, view.choice(), on_answer)
}

/// Shows how the class voted. Any `feedback` on the participant's own choice replaces the general
/// explanation.
fn results(question: &ClassQuestion, choice: Option<u8>, feedback: Option<&str>) -> Html {
    if is_undecided(question) {
        return html! { <p>{ WATCH_PROMPT }</p> };
    }

    let because = explanation(question, choice, feedback);
    question::answers(&ClassQuestion { because, ..question.clone() }, choice, None)
}

/// What [`results`] shows, in sentences.
pub(crate) fn results_text(question: &ClassQuestion, choice: Option<u8>) -> String {
    if is_undecided(question) {
        return WATCH_PROMPT.to_string();
    }

    let mut sentences = Vec::new();
    if let Some(label) = question.right.and_then(|it| question.choices.get(usize::from(it))) {
        sentences.push(format!("The answer is “{label}”."));
    }

    let feedback = choice.and_then(|choice| class_feedback(question, choice));
    sentences.extend(explanation(question, choice, feedback.as_deref()));
    sentences.extend(tally_text(question));
    sentences.join(" ")
}

/// How many participants chose each answer, once the host has revealed that.
pub(crate) fn tally_text(question: &ClassQuestion) -> Option<String> {
    let counts = question.choices.iter().zip(question.tally.as_ref()?);
    let sentences: Vec<String> =
        counts.map(|(label, count)| format!("{count} chose “{label}”.")).collect();
    Some(sentences.join(" "))
}

/// A lesson doesn't know the correct answer until its step ends. Until then, the cluster view needs
/// the space.
fn is_undecided(question: &ClassQuestion) -> bool {
    question.is_of_lesson && question.right.is_none()
}

fn explanation(
    question: &ClassQuestion,
    choice: Option<u8>,
    feedback: Option<&str>,
) -> Option<String> {
    // The text follows the right answer, so it has to say which choice it's about.
    let label = choice.and_then(|choice| question.choices.get(usize::from(choice)));
    match label.zip(feedback) {
        Some((label, feedback)) => Some(question::why_not(label, feedback)),
        None => question.because.clone(),
    }
}

fn status_and_name(view: &ParticipantView, session: &Session) -> Html {
    html! {
        <><span class="guide-step">{ status_text(view) }</span>{ name_button(view, session) }</>
    }
}

fn status_text(view: &ParticipantView) -> &'static str {
    let has_open_question = view.class.question.as_ref().is_some_and(is_open);
    let has_answered = has_open_question && view.choice().is_some();

    match &view.status {
        Connection::Over | Connection::Dismissed => "The class has ended",
        _ if view.has_copy => "Your own copy",
        Connection::Joining => "Joining…",
        Connection::Following if view.is_window => "",
        Connection::Following if has_answered => "Answer sent. You can still change it.",
        Connection::Following if !view.class.has_host => "Waiting for the host to return…",
        Connection::Following | Connection::Ending => "Following the host",
        Connection::Disconnected => "Connection lost. Reconnecting…",
        Connection::Refused(_) => "Not connected",
    }
}

/// The host's caption, or a hint if there's no caption to show.
fn caption(view: &ParticipantView) -> Html {
    formatted_text(hint(view).unwrap_or(&view.host.sentence))
}

/// The text that takes the place of the host's caption, if any.
pub(crate) fn hint(view: &ParticipantView) -> Option<&'static str> {
    let has_open_question = view.class.question.as_ref().is_some_and(is_open);
    let has_nothing_to_read = view.host.sentence.is_empty() && view.host.board.is_none();

    let hint = match view.status {
        Connection::Over => "This cluster is now yours. You can pick up where the class left off.",
        _ if view.has_copy && has_open_question => {
            "The host has asked a question. Go back to the class to answer it."
        }
        _ if view.has_copy => "Try anything you like. The class can't see your copy.",
        Connection::Joining => "Waiting for the host's cluster…",
        _ if has_nothing_to_read && !view.is_window => {
            "The host's captions and questions will appear here."
        }
        _ => return None,
    };
    Some(hint)
}

/// The row of buttons that a participant sees when there's no question to answer.
fn participant_buttons(view: &ParticipantView, session: &Session) -> Html {
    if view.is_window {
        return html! { <div hidden=true /> };
    }

    let button = |event: ParticipantEvent, label: &'static str, class: &'static str| {
        let onclick = session.on_click(event);
        html! { <button key={label} type="button" {class} {onclick}>{ label }</button> }
    };
    let primary_button = |event, label| button(event, label, "button primary end");
    let offers_requests = view.class.request_policy != RequestPolicy::Never
        && view.client.is_some()
        && view.host.board.is_none();

    let buttons = match &view.status {
        Connection::Over => primary_button(ParticipantEvent::Dismiss, "Continue"),
        Connection::Refused(_) => primary_button(ParticipantEvent::GoBack, "Try again"),
        _ if view.has_copy => primary_button(ParticipantEvent::GoBack, "Back to class"),
        _ => html! {
            <>
                { button(ParticipantEvent::TakeCopy, "Make my own copy", "button") }
                if offers_requests { { request_button(view, session) } }
            </>
        },
    };
    html! { <div class="guide-buttons">{ buttons }</div> }
}

fn request_button(view: &ParticipantView, session: &Session) -> Html {
    let title = if view.host.refuses_requests {
        "You can't send requests while the host has paused, rewound, or opened a lesson"
    } else {
        "Send a request to the host's cluster"
    };
    let onclick = session.on_click(Shortcut::Key);

    html! {
        <button
            key="request"
            type="button"
            class="button primary end"
            disabled={view.host.refuses_requests}
            {title}
            {onclick}
        >
            { "Set or get a key" }
        </button>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct HostProps {
    pub(crate) class: Rc<HostView>,
    pub(crate) session: Session,
}

/// Shows the current question on the host's screen too, where the room can see it.
#[component]
pub(crate) fn HostQuestion(HostProps { class: hosted, session }: &HostProps) -> Html {
    let Some(question) = &hosted.class.question else { return html! { <section hidden=true /> } };
    let on_command = session.sender().reform(ServerEvent::Command);

    let (asked, answered) = hosted.counts();
    let progress = format!("{answered} of {asked} have answered");
    let buttons = question_buttons(question, &on_command);

    let parts = GuideParts {
        title: "Question".to_string(),
        beside_title: html! { <span class="guide-step">{ progress }</span> },
        text: formatted_text(&question.text),
        outcome: question::answers(question, None, None),
        buttons: html! { <div class="guide-buttons">{ buttons }</div> },
        ..GuideParts::default()
    };
    guide_panel("Question for the class", (Some("class"), "answered"), parts, Callback::noop())
}

/// The host's buttons for removing the current question and revealing its results.
pub(super) fn question_buttons(question: &ClassQuestion, on_command: &Callback<Command>) -> Html {
    let button = |command: Command, label: &'static str, class: &'static str| {
        let onclick = on_command.reform(move |_: MouseEvent| command.clone());
        html! { <button key={label} type="button" {class} {onclick}>{ label }</button> }
    };

    html! {
        <>
            { button(Command::Withdraw, "Remove the question", "button") }
            if is_open(question) {
                { button(Command::Reveal, "Show all answers", "button primary end") }
            }
        </>
    }
}

/// A button that shows the participant's name and opens a form to change it.
fn name_button(view: &ParticipantView, session: &Session) -> Html {
    if view.is_window || view.status == Connection::Over {
        return html! { <span hidden=true /> };
    }

    let on_rename = session.sender().reform(ParticipantEvent::Rename);
    let label = if view.name.is_empty() { "Your name…".to_string() } else { view.name.clone() };

    html! {
        <div class="guide-small">
            <button
                type="button"
                class="button text compact"
                popovertarget={NAME_POPOVER_ID}
                title="Change the name that the class sees"
            >
                { label }
            </button>
            <div id={NAME_POPOVER_ID} class="popup guide-popover" popover="auto">
                <NameForm name={view.name.clone()} {on_rename} />
            </div>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct NameProps {
    name: String,
    on_rename: Callback<String>,
}

#[component]
fn NameForm(props: &NameProps) -> Html {
    // Yew resets an input to its `value` on every render, and any news from the class causes one.
    let typed_name = use_state_eq(|| props.name.clone());
    let oninput = set_state(&typed_name).reform(field_value);

    let onsubmit = {
        let typed_name = typed_name.clone();
        let on_rename = props.on_rename.clone();
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            on_rename.emit((*typed_name).clone());
            dom::close_popover(NAME_POPOVER_ID);
        })
    };

    html! {
        <form class="row field-row" {onsubmit}>
            <label class="field">
                <span>{ "Your name (visible to the class)" }</span>
                <input
                    type="text"
                    value={(*typed_name).clone()}
                    {oninput}
                    maxlength={LIMITS.name_letters.to_string()}
                    autocomplete="off"
                    autofocus=true
                />
            </label>
            <button type="submit" class="button primary">{ "Save name" }</button>
        </form>
    }
}
