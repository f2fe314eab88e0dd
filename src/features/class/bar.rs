//! A participant's bar: the host's caption or question, and the participant's buttons.

use std::rc::Rc;

use kvorum_course::Feedback;
use kvorum_hub_protocol::{ClassQuestion, Command, HostView, LIMITS, RequestPolicy};
use kvorum_render::format::sentences::sentence;
use web_sys::{HtmlInputElement, KeyboardEvent, SubmitEvent};
use yew::{Callback, Html, Properties, component, html, use_memo, use_node_ref};

use crate::browser::dom;
use crate::model::class::participant::{Connection, ParticipantEvent, ParticipantView};
use crate::model::hub::HubEvent;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::bar::{Parts, bar};
use crate::ui::widgets::question;
use crate::ui::widgets::text::marked_text::text_with_marks;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) view: Rc<ParticipantView>,
    pub(crate) session: Session,
}

const NAME_ID: &str = "class-name";

#[component]
pub(crate) fn ClassBar(props: &Props) -> Html {
    let Props { view, session } = props;
    let put = view.class.question.as_ref().filter(|_| view.follows());
    let is_open = put.is_some_and(|question| question.tally.is_none());
    let chosen = put.and_then(|put| view.choice(put));
    let feedback = use_memo((put.cloned(), chosen), |(put, chosen)| {
        Feedback::for_class(put.as_ref()?, (*chosen)?)
    });
    let state = match () {
        () if is_open => "asking",
        () if put.is_some() => "answered",
        () => "ready",
    };
    let on_answer = session.sender().reform(|choice: u8| ParticipantEvent::Answer(choice.into()));
    let parts = Parts {
        title: if view.is_window { String::new() } else { "Class".to_string() },
        beside_title: html! {
            <>
                <span class="guide-step">{ status(view, is_open && chosen.is_some()) }</span>
                { name(props) }
            </>
        },
        text: put.map_or_else(|| text(view), |put| text_with_marks(&put.text)),
        outcome: match put.filter(|_| !is_open) {
            // A lesson knows the right answer only at the end of its step. Until then, the stage
            // needs the room.
            Some(put) if put.is_of_lesson && put.right.is_none() => {
                html! { <p>{ "Now watch what happens." }</p> }
            }
            Some(put) => {
                let because = Option::clone(&feedback).or_else(|| put.because.clone());
                question::answers(&ClassQuestion { because, ..put.clone() }, chosen, None)
            }
            None => Html::default(),
        },
        trouble: match &view.status {
            Connection::Refused(why) => Some(sentence(why)),
            _ => None,
        },
        buttons: match put.filter(|_| is_open) {
            Some(put) => {
                question::answers(put, chosen, Some(&on_answer).filter(|_| !view.is_window))
            }
            None => buttons(view, session),
        },
        aside: html! { <div hidden=true /> },
    };
    bar("Class", (Some("class"), state), parts, Callback::<KeyboardEvent>::noop())
}

fn status(view: &ParticipantView, has_answered: bool) -> &'static str {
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

fn text(view: &ParticipantView) -> Html {
    let words = match view.status {
        Connection::Over => "This cluster is now yours. You can pick up where the class left off.",
        _ if view.has_copy
            && view.class.question.as_ref().is_some_and(|question| question.tally.is_none()) =>
        {
            "The host has asked a question. Go back to the class to answer it."
        }
        _ if view.has_copy => "Try anything you like. The class can't see your copy.",
        Connection::Joining => "Waiting for the host's cluster…",
        _ if view.host.sentence.is_empty() && view.host.board.is_none() && !view.is_window => {
            "The host's captions and questions will appear here."
        }
        _ => return text_with_marks(&view.host.sentence),
    };
    html! { { words } }
}

fn buttons(view: &ParticipantView, session: &Session) -> Html {
    let button = |event: ParticipantEvent, words: &'static str, class: &'static str| {
        let onclick = session.on_click(event);
        html! { <button key={words} type="button" {class} {onclick}>{ words }</button> }
    };
    let may_ask = view.class.may_ask != RequestPolicy::Never
        && view.client.is_some()
        && view.host.board.is_none();
    let buttons = match &view.status {
        _ if view.is_window => return html! { <div hidden=true /> },
        Connection::Over => button(ParticipantEvent::Dismiss, "Continue", "button primary end"),
        Connection::Refused(_) => {
            button(ParticipantEvent::GoBack, "Try again", "button primary end")
        }
        _ if view.has_copy => {
            button(ParticipantEvent::GoBack, "Back to class", "button primary end")
        }
        _ => html! {
            <>
                { button(ParticipantEvent::TakeCopy, "Make my own copy", "button") }
                if may_ask { { request_button(view, session) } }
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

/// Shows the host's own question on the host's page too, where the room can see it.
#[component]
pub(crate) fn HostQuestion(props: &HostProps) -> Html {
    let HostProps { class, session } = props;
    let Some(put) = &class.class.question else { return html! { <section hidden=true /> } };
    let (here, answered) = class.counts();
    let parts = Parts {
        title: "Question".to_string(),
        beside_title: html! {
            <span class="guide-step">{ format!("{answered} of {here} have answered") }</span>
        },
        text: text_with_marks(&put.text),
        outcome: question::answers(put, None, None),
        buttons: html! {
            <div class="guide-buttons">
                { question_buttons(put, &session.sender().reform(HubEvent::Command)) }
            </div>
        },
        ..Parts::default()
    };
    bar("Question for the class", (Some("class"), "answered"), parts, Callback::noop())
}

/// The host's buttons for the current question.
pub(super) fn question_buttons(put: &ClassQuestion, on_command: &Callback<Command>) -> Html {
    let button = |command: Command, words: &'static str, class: &'static str| {
        let onclick = on_command.reform(move |_: web_sys::MouseEvent| command.clone());
        html! { <button key={words} type="button" {class} {onclick}>{ words }</button> }
    };
    html! {
        <>
            { button(Command::Withdraw, "Remove the question", "button") }
            if put.tally.is_none() {
                { button(Command::Reveal, "Show all answers", "button primary end") }
            }
        </>
    }
}

/// The name under which the host sees this participant.
fn name(props: &Props) -> Html {
    let Props { view, session } = props;
    if view.is_window || view.status == Connection::Over {
        return html! { <span hidden=true /> };
    }
    let words = if view.name.is_empty() { "Your name…".to_string() } else { view.name.clone() };
    html! {
        <div class="guide-small">
            <button
                type="button"
                class="button text compact"
                popovertarget={NAME_ID}
                title="Change the name that the class sees"
            >
                { words }
            </button>
            <div id={NAME_ID} class="popup guide-popover" popover="auto">
                <NameForm
                    name={view.name.clone()}
                    on_name={session.sender().reform(ParticipantEvent::Rename)}
                />
            </div>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct NameProps {
    name: String,
    on_name: Callback<String>,
}

#[component]
fn NameForm(props: &NameProps) -> Html {
    let field = use_node_ref();
    let onsubmit = {
        let (field, on_name) = (field.clone(), props.on_name.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            if let Some(field) = field.cast::<HtmlInputElement>() {
                on_name.emit(field.value());
            }
            dom::close_popover(NAME_ID);
        })
    };
    html! {
        <form class="row field-row" {onsubmit}>
            <label class="field">
                <span>{ "Your name (visible to the class)" }</span>
                <input
                    ref={field}
                    type="text"
                    value={props.name.clone()}
                    maxlength={LIMITS.name_letters.to_string()}
                    autocomplete="off"
                    autofocus=true
                />
            </label>
            <button type="submit" class="button primary">{ "Save name" }</button>
        </form>
    }
}
