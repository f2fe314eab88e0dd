//! The part of a client's menu that sends a request or starts a routine, on a key of the user's
//! choice. Until a key is entered, each routine uses its example key.

use std::rc::Rc;

use kvorum_playground::Input;
use kvorum_playground::view::{ClientButton, ClientView, Status};
use kvorum_raft::store::{Command, Key, LimitError, Value};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, ActorAction, Consistency, LockedWrite, Operation, Routine};
use web_sys::{HtmlInputElement, SubmitEvent};
use yew::{
    Callback, Html, NodeRef, Properties, UseStateHandle, component, html, use_node_ref,
    use_state_eq,
};

use super::menu::action_item;
use super::{CardControls, action_for};
use crate::ui::session::Session;
use crate::ui::widgets::events::{callback, field_value};
use crate::ui::widgets::text::marked_text::problem_alert;

/// How many of the store's keys the *Key* field suggests.
const MAX_SUGGESTED_KEYS: usize = 50;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) client: Rc<ClientView>,
    pub(super) controls: CardControls,
}

#[derive(Clone, Copy)]
enum Verb {
    Set,
    Get,
    Delete,
}

#[component]
pub(super) fn Orders(props: &Props) -> Html {
    let Props { session, client, controls } = props;
    let key = use_state_eq(String::new);
    let value = use_state_eq(String::new);
    let key_field = use_node_ref();
    let value_field = use_node_ref();
    let problem = use_state_eq(|| None::<String>);
    if client.status == Status::Down {
        return Html::default();
    }

    let send = |verb| {
        let client = Rc::clone(client);
        let fields = [key_field.clone(), value_field.clone()];
        let captured = (session.clone(), controls.on_open.clone(), problem.setter());
        callback(captured, move |(session, on_open, problem), ()| {
            // The last render can be several keystrokes behind the fields.
            let [key, value] = fields.each_ref().map(text_in);
            let result = request(verb, &key, &value).and_then(|request| {
                let action = action_for(&client, request);
                action.map_or(Ok(()), |action| session.apply(Input::Act(action)))
            });
            match result {
                Ok(()) => on_open.emit(None),
                Err(reason) => problem.set(Some(reason)),
            }
        })
    };
    let button = |label: &'static str, verb| {
        let onclick = send(verb).reform(|_| ());
        html! { <button type="button" class="button compact" {onclick}>{ label }</button> }
    };
    let onsubmit = send(Verb::Set).reform(|event: SubmitEvent| event.prevent_default());

    // The example keys mustn't stand in for a key that's too long.
    let routines = routine_buttons(client, &key, &value);
    let reason = routines.as_ref().err().map(|error| sentence(&error.to_string()));
    let routines = routines.unwrap_or_default();

    html! {
        <>
            <form
                class="client-request"
                aria-label={format!("Send as {}", client.name)}
                {onsubmit}
            >
                { text_field("Key", &client.name, &key_field, &key, &problem, Some("client-keys")) }
                { text_field("Value", &client.name, &value_field, &value, &problem, None) }
                <datalist id="client-keys">{ key_options(session) }</datalist>
                <div>
                    <button type="submit" class="button compact">{ "Set" }</button>
                    { button("Get", Verb::Get) }
                    { button("Delete", Verb::Delete) }
                </div>
                { problem_alert(reason.as_deref().or(problem.as_deref())) }
            </form>
            if !routines.is_empty() { <h3>{ "Run" }</h3> }
            { for routines.into_iter().map(|it| action_item(controls, &it.label, it.action)) }
        </>
    }
}

fn text_in(field: &NodeRef) -> String {
    field.cast::<HtmlInputElement>().map(|input| input.value()).unwrap_or_default()
}

fn text_field(
    label: &'static str,
    client_name: &str,
    field: &NodeRef,
    text: &UseStateHandle<String>,
    problem: &UseStateHandle<Option<String>>,
    list: Option<&'static str>,
) -> Html {
    let setters = (text.setter(), problem.setter());
    let oninput = Callback::from(move |event| {
        setters.0.set(field_value(event));
        setters.1.set(None);
    });
    html! {
        <input
            ref={field.clone()}
            class="compact"
            aria-label={format!("{label} for {client_name}")}
            placeholder={label.to_lowercase()}
            {list}
            autocomplete="off"
            autocapitalize="off"
            spellcheck="false"
            value={(**text).clone()}
            {oninput}
        />
    }
}

fn key_options(session: &Session) -> Html {
    let state = session.state();
    let Some((_, store)) = state.playground.cluster().latest_store() else {
        return Html::default();
    };
    let keys = store.entries().take(MAX_SUGGESTED_KEYS).map(|(key, _)| key.as_str().to_string());
    keys.map(|value| html! { <option {value} /> }).collect()
}

/// Builds a request from what was typed. The error is a sentence for the user.
fn request(verb: Verb, key: &str, value: &str) -> Result<ActorAction, String> {
    let explain = |error: LimitError| sentence(&error.to_string());
    let key = Key::new(key.trim()).map_err(explain)?;

    let operation = match verb {
        Verb::Set => {
            Operation::Write(Command::Set { key, value: Value::new(value).map_err(explain)? })
        }
        Verb::Get => Operation::Read { key, consistency: Consistency::default() },
        Verb::Delete => Operation::Write(Command::Delete { key }),
    };
    Ok(ActorAction::Send { operation, via: None })
}

/// The client's buttons, which its card may have no room for, and its other routines.
fn routine_buttons(
    client: &ClientView,
    key: &str,
    value: &str,
) -> Result<Vec<ClientButton>, LimitError> {
    let key = if key.trim().is_empty() { None } else { Some(Key::new(key.trim())?) };
    let value = if value.is_empty() { None } else { Some(Value::new(value)?) };

    let is_in_menu =
        |button: &ClientButton| client.menu.iter().any(|it| it.action == button.action);
    let buttons = client.buttons.iter().filter(|button| !is_in_menu(button)).chain(&client.menu);
    Ok(buttons.cloned().map(|button| retarget(button, key.as_ref(), value.as_ref())).collect())
}

/// Makes a routine on one key use `key` instead, and says so in its label. A write under a lock also
/// takes `value`.
fn retarget(mut button: ClientButton, key: Option<&Key>, value: Option<&Value>) -> ClientButton {
    let Action::Actor { action, .. } = &mut button.action else { return button };
    if let (ActorAction::Write(write), Some(value)) = (&mut *action, value) {
        write.value = value.clone();
    }
    let Some(chosen) = key else { return button };

    let name = chosen.shown();
    let (key, label) = match action {
        ActorAction::Start(Routine::Increment { key, retries: false, .. }) => {
            (key, format!("Add 1 to {name}"))
        }
        ActorAction::Start(Routine::Increment { key, .. }) => {
            (key, format!("Add 1 to {name} with retries"))
        }
        ActorAction::Start(Routine::Lock { key, .. }) => (key, format!("Lock {name}")),
        ActorAction::Start(Routine::Watch { key, other: None }) => (key, format!("Watch {name}")),
        ActorAction::Write(LockedWrite { key, is_fenced: false, .. }) => {
            (key, format!("Write {name}"))
        }
        ActorAction::Write(LockedWrite { key, .. }) => {
            (key, format!("Write {name} with the token"))
        }
        _ => return button,
    };
    *key = chosen.clone();
    ClientButton { label, ..button }
}

#[cfg(test)]
mod tests {
    use kvorum_playground::Playground;

    use super::*;

    /// Each item's label and command in Ada's menu, after `setup`.
    fn items(setup: &[&str], key: &str, value: &str) -> Vec<String> {
        let mut playground = Playground::new(3, 1);
        for line in ["client Ada add"].iter().chain(setup) {
            playground.apply(Input::Console(line.to_string())).unwrap();
        }
        let buttons = routine_buttons(&playground.view().clients[0], key, value).unwrap();
        buttons.iter().map(|button| format!("{}: {}", button.label, button.action)).collect()
    }

    #[test]
    fn a_routine_on_one_key_uses_the_chosen_one_and_says_so() {
        assert_eq!(
            items(&[], " jobs ", "")[..5],
            [
                "Add 1 to jobs: client Ada increment jobs",
                "Lock jobs: client Ada lock jobs",
                "Add 1 to jobs with retries: client Ada increment jobs retry",
                "Watch jobs: client Ada watch jobs",
                "Transfer in two writes: client Ada transfer checking savings 50",
            ]
        );
        assert_eq!(items(&[], "", "")[0], "Add 1: client Ada increment counter");
    }

    #[test]
    fn a_write_under_a_lock_uses_the_chosen_key_and_value() {
        let items = items(&["client Ada lock lock"], "job/1", "done");

        assert_eq!(items[1], "Write job/1 with the token: client Ada write job/1 done fenced");
    }
}
