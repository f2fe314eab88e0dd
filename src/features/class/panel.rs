//! The host's dialog for a class: its address, the participants, their permissions, and questions.

use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_hub_protocol::{
    ClassQuestion, Command, HostView, Person, PreparedQuestion, RequestPolicy,
};
use kvorum_render::format::sentences::sentence;
use web_sys::{HtmlTextAreaElement, SubmitEvent};
use yew::{Callback, Html, Properties, component, html, use_node_ref, use_state};

use crate::browser::storage;
use crate::features::class::bar::question_buttons;
use crate::features::class::questions::{
    PreparedQuestions, save_class, tally_buttons, use_tallies,
};
use crate::features::class::state::WindowEvent;
use crate::model::Event;
use crate::model::hub::HubEvent;
use crate::model::keys::Shortcut;
use crate::model::link_scope::LinkScope;
use crate::model::startup::StorageKey;
use crate::ui::session::{Session, SessionProps};
use crate::ui::widgets::choices::{Segments, segment};
use crate::ui::widgets::confirm::ConfirmButton;
use crate::ui::widgets::dialog::{Dialog, close_then, closer};
use crate::ui::widgets::events::{callback, switch_off, toggle};
use crate::ui::widgets::link::QrDialog;
use crate::ui::widgets::question;
use crate::ui::widgets::text::marked_text::{problem_alert, text_with_marks};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) opening: Option<u32>,
    pub(crate) session: Session,
    /// `None` if there is no class. A second window can be opened even then.
    pub(crate) class: Option<Rc<HostView>>,
}

#[component]
pub(crate) fn ClassPanel(props: &Props) -> Html {
    let on_command = props.session.sender().reform(HubEvent::Command);
    let tallies = use_tallies(&props.session, props.class.clone());
    let render = yew::use_force_update();
    let class = props.class.as_ref().filter(|_| props.opening.is_some());
    let on_end =
        callback((tallies.clone(), on_command.clone()), move |(tallies, on_command), ()| {
            save_class(tallies);
            on_command.emit(Command::End);
        });
    // The room must see the stage while it answers.
    let on_question = close_then(&props.session).reform(HubEvent::Command);
    let on_window = props.session.sender().reform(|_| WindowEvent::Open);
    html! {
        <Dialog
            class="dialog class-panel"
            id="class-title"
            title="Class"
            opening={props.opening}
            on_close={closer(&props.session)}
        >
            if class.is_some_and(|class| class.has_ended) {
                <p class="message-box">
                    <b>{ "The class has ended." }</b>
                    { " Everyone keeps a copy of the cluster. To start another class, restart \
                       Kvorum in your terminal." }
                </p>
            } else if let Some(class) = class {
                <div class="group">
                    <Address addresses={class.addresses.clone()} />
                    { people(&class.people) }
                    { request_policy(class.class.may_ask, &on_command) }
                </div>
                if let Some(put) = &class.class.question {
                    { put_question(put, class.counts(), &on_command) }
                } else {
                    <QuestionForm on_command={on_question.clone()} />
                }
            } else {
                <p class="message-box">
                    { "To let students follow along on their phones and laptops, start Kvorum \
                       with " }
                    <code translate="no">{ "kvorum class" }</code>
                    { "." }
                </p>
            }
            if props.opening.is_some() {
                <PreparedQuestions
                    session={props.session.clone()}
                    class={class.cloned()}
                    tallies={tallies.clone()}
                    on_command={on_question}
                />
                { tally_buttons(&tallies, render) }
            }
            <div
                class="dialog-foot"
            >
                <button
                    type="button"
                    class="button"
                    title="Show the cluster to the room while your notes stay on this screen"
                    onclick={on_window}
                >
                    { "Open a projector window" }
                </button>
                if class.is_some_and(|class| !class.has_ended) {
                    <ConfirmButton
                        labels={["End the class", "Yes, end it for everyone"]}
                        on_confirm={on_end}
                    />
                }
            </div>
        </Dialog>
    }
}

/// The button that leads to the dialog from the list of lessons.
#[component]
pub(crate) fn ClassButton(props: &SessionProps) -> Html {
    let onclick = props.session.on_click(Shortcut::Class);
    html! {
        <button
            type="button"
            class="button"
            title="Prepare questions, see who has joined, or open a projector window"
            {onclick}
        >
            { "Class…" }
        </button>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct InvitationProps {
    pub(crate) session: Session,
    pub(crate) addresses: Vec<String>,
    /// Whether a lesson is active. A page that begins with one needs no invitation before it.
    pub(crate) has_lesson: bool,
}

/// The first screen of a class: its address and QR code, until the host closes them. A reload does
/// not bring them back.
#[component]
pub(crate) fn Invitation(props: &InvitationProps) -> Html {
    let is_open = use_state(|| {
        !props.has_lesson && storage::session_get(StorageKey::Invited.name()).is_none()
    });
    let Some(address) = props.addresses.first().filter(|_| *is_open) else {
        return html! { <div hidden=true /> };
    };
    let session = props.session.clone();
    let on_close = Callback::from(move |()| {
        session.send(Event::Store(StorageKey::Invited, String::new()));
        is_open.set(false);
    });
    html! { <QrDialog link={address.clone()} {on_close} /> }
}

#[derive(Properties, PartialEq)]
struct AddressProps {
    addresses: Vec<String>,
}

/// The address of the class, as text and as a full-screen QR code.
#[component]
fn Address(props: &AddressProps) -> Html {
    let is_code_open = use_state(|| false);
    let Some(address) = props.addresses.first() else {
        return html! {
            <p class="message-box" data-tone="warning">
                { "This computer isn't connected to a network, so no one else can join." }
            </p>
        };
    };
    html! {
        <>
            <div class="row">
                <p class="class-address" translate="no">{ address }</p>
                <button type="button" class="button" onclick={toggle(&is_code_open)}>
                    { "Show QR code" }
                </button>
            </div>
            if LinkScope::of(address) == LinkScope::ThisComputer {
                <p class="message-box" data-tone="warning">
                    { "This address works only on this computer. To let students join, start \
                           Kvorum without " }
                    <code translate="no">{ "--listen" }</code>
                    { "." }
                </p>
            }
            if *is_code_open {
                <QrDialog link={address.clone()} on_close={switch_off(&is_code_open)} />
            }
        </>
    }
}

fn people(people: &[Person]) -> Html {
    let here: Vec<_> = people.iter().filter(|person| person.is_here).collect();
    let names: Vec<_> =
        here.iter().map(|student| student.name.as_str()).filter(|name| !name.is_empty()).collect();
    let unnamed = here.len() - names.len();
    let names = match (names.is_empty(), unnamed) {
        (true, _) => String::new(),
        (false, 0) => format!(": {}", names.join(", ")),
        (false, unnamed) => format!(": {}, and {unnamed} unnamed", names.join(", ")),
    };
    html! { <p><b>{ counted(here.len() as u64, "participant", "participants") }</b>{ names }</p> }
}

fn request_policy(current: RequestPolicy, on_command: &Callback<Command>) -> Html {
    let option = |policy: RequestPolicy, label: &str| {
        let on_select = on_command.reform(move |_| Command::MayAsk(policy));
        segment("may-ask", label, policy == current, on_select)
    };

    html! {
        <Segments legend="Requests from each participant">
            { option(RequestPolicy::Freely, "Unlimited") }
            { option(RequestPolicy::Slowly, &format!("One every {} s", RequestPolicy::REST_SECS)) }
            { option(RequestPolicy::Never, "None") }
        </Segments>
    }
}

fn put_question(
    question: &ClassQuestion,
    (here, answered): (usize, usize),
    on_command: &Callback<Command>,
) -> Html {
    html! {
        <section class="group" aria-label="Question for the class">
            <h3>{ text_with_marks(&question.text) }</h3>
            { question::answers(question, None, None) }
            <p role="status">{ format!("{answered} of {here} have answered.") }</p>
            <div class="row">{ question_buttons(question, on_command) }</div>
        </section>
    }
}

#[derive(Properties, PartialEq)]
struct CommandProps {
    on_command: Callback<Command>,
}

/// The form for a question of the host's own.
#[component]
fn QuestionForm(props: &CommandProps) -> Html {
    let (text, choices, problem) = (use_node_ref(), use_node_ref(), use_state(|| None::<String>));
    let onsubmit = {
        let (text, choices, problem) = (text.clone(), choices.clone(), problem.setter());
        let on_command = props.on_command.clone();
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            let typed = |field: &yew::NodeRef| {
                field.cast::<HtmlTextAreaElement>().map(|field| field.value()).unwrap_or_default()
            };
            let question = PreparedQuestion::of_form(&typed(&text), &typed(&choices));
            problem.set(question.as_ref().err().map(|why| sentence(why)));
            for command in question.iter().flat_map(PreparedQuestion::commands) {
                on_command.emit(command);
            }
        })
    };
    html! {
        <form class="group" {onsubmit} novalidate=true aria-label="Ask the class">
            <h3>{ "New question" }</h3>
            <label class="field">
                <span>{ "Ask the class" }</span>
                <textarea ref={text} id="class-ask" rows="1" />
            </label>
            <label class="field">
                <span>{ "Answers, one per line" }</span>
                <textarea
                    ref={choices}
                    id="class-choices"
                    rows="3"
                    placeholder="Mark the correct answer with an asterisk, like this: * Two"
                />
            </label>
            { problem_alert(problem.as_deref()) }
            <div class="row"><button type="submit" class="button primary">{ "Ask" }</button></div>
        </form>
    }
}
