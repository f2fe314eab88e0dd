//! The host's *Class* dialog, which shows how to join and who has joined, and lets the host limit
//! requests, ask questions, and open a second window.

use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_server_protocol::{ClassQuestion, Command, HostView, Person, RequestPolicy};
use yew::{Callback, Html, Properties, component, html, use_state};

use crate::browser::storage;
use crate::features::class::bar::question_buttons;
use crate::features::class::question_form::{QuestionForm, TypedQuestion, use_typed_question};
use crate::features::class::questions::{
    PollResults, PreparedQuestions, download_tallies_if_class_answered, use_tallies,
};
use crate::features::shared::link::QrDialog;
use crate::features::shared::question;
use crate::model::Event;
use crate::model::features::second_window::state::WindowEvent;
use crate::model::keys::Shortcut;
use crate::model::link_scope::LinkScope;
use crate::model::server::ServerEvent;
use crate::model::startup::StorageKey;
use crate::ui::session::{Session, SessionProps};
use crate::ui::stored_value::StoredValue;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::choices::{Segments, segment};
use crate::ui::widgets::confirm::ConfirmButton;
use crate::ui::widgets::dialog::{Dialog, close_callback, close_then_send, menu_item};
use crate::ui::widgets::events::{callback, set_false, toggle};
use crate::ui::widgets::text::marked_text::formatted_text;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// Identifies this opening of the dialog, or is `None` while the dialog is closed.
    pub(crate) opening: Option<u32>,
    pub(crate) session: Session,
    /// `None` if there is no class. A second window can be opened even then.
    pub(crate) class: Option<Rc<HostView>>,
}

/// The *Class* dialog. It keeps recording the class's answers while it's closed.
#[component]
pub(crate) fn ClassPanel(Props { opening, session, class }: &Props) -> Html {
    let tallies = use_tallies(session, class.clone());
    let current_question = class.as_ref().and_then(|hosted| hosted.class.question.clone());
    let typed_question = use_typed_question(session, current_question);

    let on_command = session.sender().reform(ServerEvent::Command);
    // Asking a question closes the dialog, so that the room can see the cluster while answering.
    let on_ask = close_then_send(session).reform(ServerEvent::Command);
    let on_end = callback((tallies.clone(), on_command.clone()), |(tallies, on_command), ()| {
        download_tallies_if_class_answered(tallies);
        on_command.emit(Command::End);
    });

    let is_open = opening.is_some();
    let hosted = if is_open { class.as_ref() } else { None };
    let is_in_progress = hosted.is_some_and(|hosted| !hosted.has_ended);
    let controls = match hosted {
        Some(hosted) if hosted.has_ended => class_ended_notice(),
        Some(hosted) => class_controls(hosted, &typed_question, &on_command, &on_ask),
        None if session.state().is_class_hosted_elsewhere() => other_tab_notice(),
        None => no_class_notice(),
    };

    html! {
        <Dialog
            class="dialog class-panel"
            id="class-title"
            title="Class"
            opening={*opening}
            on_close={close_callback(session)}
        >
            { controls }
            if is_open {
                <PreparedQuestions
                    session={session.clone()}
                    class={hosted.cloned()}
                    tallies={tallies.clone()}
                    {on_ask}
                />
                <PollResults tallies={tallies.clone()} count={tallies.get().count()} />
            }
            { footer(is_in_progress, on_end, session) }
        </Dialog>
    }
}

fn class_ended_notice() -> Html {
    html! {
        <p class="message-box">
            <b>{ "The class has ended." }</b>
            { " Everyone keeps a copy of the cluster. To start another class, restart Kvorum in \
               your terminal." }
        </p>
    }
}

fn other_tab_notice() -> Html {
    html! {
        <p class="message-box">
            <b>{ "The students aren't following this tab." }</b>
            { " Only one tab can host a class. To teach from here, close the other tab, and open \
               the host address from your terminal in this one." }
        </p>
    }
}

fn no_class_notice() -> Html {
    html! {
        <p class="message-box">
            { "To let students follow along on their phones and laptops, start Kvorum with " }
            <code translate="no">{ "kvorum class" }</code>
            { "." }
        </p>
    }
}

/// The address and participants of a class in progress, followed by the current question or a form
/// for asking one.
fn class_controls(
    hosted: &HostView,
    typed_question: &StoredValue<TypedQuestion>,
    on_command: &Callback<Command>,
    on_ask: &Callback<Command>,
) -> Html {
    html! {
        <>
            <div class="group">
                <Address addresses={hosted.addresses.clone()} />
                { participant_summary(&hosted.people) }
                { request_policy_choices(hosted.class.request_policy, on_command) }
            </div>
            if let Some(question) = &hosted.class.question {
                { current_question(question, hosted, on_command) }
            } else {
                <QuestionForm typed={typed_question.clone()} on_ask={on_ask.clone()} />
            }
        </>
    }
}

fn footer(can_end_class: bool, on_end: Callback<()>, session: &Session) -> Html {
    // The dialog would keep the remote's keys from reaching the lesson.
    let on_open_window = close_then_send(session).reform(|_| WindowEvent::Open);
    html! {
        <div class="dialog-foot">
            <button
                type="button"
                class="button"
                title="Show the cluster to the room while your notes stay on this screen"
                onclick={on_open_window}
            >
                { "Open a projector window" }
            </button>
            if can_end_class {
                <ConfirmButton
                    labels={["End the class", "Yes, end it for everyone"]}
                    on_confirm={on_end}
                />
            }
        </div>
    }
}

/// The button in the list of lessons that opens the *Class* dialog.
#[component]
pub(crate) fn ClassButton(props: &SessionProps) -> Html {
    let description = "Prepare questions, see who has joined, or open a projector window.";
    menu_item("Class…", description, props.session.on_click(Shortcut::Class))
}

#[derive(Properties, PartialEq)]
pub(crate) struct InvitationProps {
    pub(crate) session: Session,
    pub(crate) addresses: Vec<String>,
    /// Whether a lesson is active. A tab that starts with one skips the invitation.
    pub(crate) has_lesson: bool,
}

/// Shows the class's address and QR code when the class starts. Once the host closes it, it stays
/// closed even after a reload.
#[component]
pub(crate) fn Invitation(props: &InvitationProps) -> Html {
    let is_open = use_state(|| {
        !props.has_lesson && storage::session_get(StorageKey::Invited.name()).is_none()
    });

    let shown_address = if *is_open { props.addresses.first() } else { None };
    let Some(address) = shown_address else { return html! { <div hidden=true /> } };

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

/// Shows the address for joining the class, with a button for its QR code. Warns the host if other
/// devices can't reach it.
#[component]
fn Address(props: &AddressProps) -> Html {
    let shows_qr_code = use_state(|| false);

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
                { plain_button("button", "Show QR code", toggle(&shows_qr_code)) }
            </div>
            if LinkScope::of(address) == LinkScope::ThisComputer {
                <p class="message-box" data-tone="warning">
                    { "This address works only on this computer. To let students join, start \
                       Kvorum without " }
                    <code translate="no">{ "--listen" }</code>
                    { "." }
                </p>
            }
            if *shows_qr_code {
                <QrDialog link={address.clone()} on_close={set_false(&shows_qr_code)} />
            }
        </>
    }
}

/// Lists who's connected, as in "3 participants: Ada, Ben, and 1 unnamed."
fn participant_summary(people: &[Person]) -> Html {
    let present: Vec<_> = people.iter().filter(|person| person.is_here).collect();
    let names: Vec<_> =
        present.iter().map(|person| person.name.as_str()).filter(|name| !name.is_empty()).collect();
    let unnamed_count = present.len() - names.len();

    let total = counted(present.len() as u64, "participant", "participants");
    let name_list = if names.is_empty() {
        String::new()
    } else if unnamed_count == 0 {
        format!(": {}", names.join(", "))
    } else {
        format!(": {}, and {unnamed_count} unnamed", names.join(", "))
    };
    html! { <p><b>{ total }</b>{ name_list }</p> }
}

fn request_policy_choices(current: RequestPolicy, on_command: &Callback<Command>) -> Html {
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

fn current_question(
    question: &ClassQuestion,
    hosted: &HostView,
    on_command: &Callback<Command>,
) -> Html {
    let (asked, answered) = hosted.counts();
    html! {
        <section class="group" aria-label="Question for the class">
            <h3>{ formatted_text(&question.text) }</h3>
            { question::answers(question, None, None) }
            <p role="status">{ format!("{answered} of {asked} have answered.") }</p>
            <div class="row">{ question_buttons(question, on_command) }</div>
        </section>
    }
}
