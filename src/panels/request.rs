//! The form that sends a request, and the traces of the latest requests.
//!
//! If a field exceeds the store's limits, the store's error appears beside it and nothing is sent.

use kvorum_playground::view::RequestTraceView;
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, LimitError, Value};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, Consistency, Operation};
use kvorum_trace::trace::System;
use web_sys::{HtmlInputElement, HtmlSelectElement, InputEvent, SubmitEvent};
use yew::prelude::{AttrValue, Callback, Html, Properties, UseStateHandle, component, html};
use yew::{TargetCast, use_state, use_state_eq};

use crate::state::session::Session;
use crate::widgets::permit::Permit;
use crate::widgets::request_trace::RequestTrace;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) request_traces: Vec<RequestTraceView>,
    pub(crate) is_open: bool,
    /// Whether nodes run a program.
    #[prop_or_default]
    pub(crate) has_programs: bool,
}

/// The contents of the form.
#[derive(Clone, PartialEq, Eq)]
struct Draft {
    key: String,
    value: String,
    expected: String,
    client: ClientId,
    via: Option<NodeId>,
    consistency: Consistency,
    /// Whether "Expected" is shown.
    comparing: bool,
    problem: Option<(Field, String)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Field {
    Key,
    Value,
    Expected,
    Form,
}

#[derive(Clone, Copy)]
enum Verb {
    Set,
    Get,
    Delete,
    Cas,
}

const MAX_TRACES: usize = 2;

impl Default for Draft {
    fn default() -> Self {
        Self {
            key: "city".to_string(),
            value: "Oslo".to_string(),
            expected: String::new(),
            client: ClientId::YOU,
            via: None,
            consistency: Consistency::default(),
            comparing: false,
            problem: None,
        }
    }
}

#[component]
pub(crate) fn Request(props: &Props) -> Html {
    let draft = use_state(Draft::default);
    // On a small screen the form is short at first, so that the cluster is seen beside it.
    let has_more = use_state_eq(|| false);
    let on_more = {
        let has_more = has_more.clone();
        Callback::from(move |_: web_sys::MouseEvent| has_more.set(!*has_more))
    };
    let on_submit = {
        let send = send(props, &draft, Verb::Set);
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            send.emit(());
        })
    };
    let on_compare = if draft.comparing {
        send(props, &draft, Verb::Cas)
    } else {
        let draft = draft.clone();
        Callback::from(move |()| draft.set(Draft { comparing: true, ..(*draft).clone() }))
    };
    let problem =
        |field| draft.problem.as_ref().filter(|(of, _)| *of == field).map(|(_, text)| text.clone());
    let key = change(&draft, |draft, text| draft.key = text);
    let value = change(&draft, |draft, text| draft.value = text);
    let expected = change(&draft, |draft, text| draft.expected = text);
    html! {
        <section class="panel request" id="sheet-request" tabindex="-1" aria-label="Request" data-open={props.is_open.to_string()}>
            <h2>{ "Request" }</h2>
            <form onsubmit={on_submit} novalidate=true data-more={has_more.to_string()}>
                { field("key", "Key", &draft.key, key, problem(Field::Key)) }
                { field("value", "Value", &draft.value, value, problem(Field::Value)) }
                if draft.comparing {
                    { field("expected", "Expected", &draft.expected, expected, problem(Field::Expected)) }
                }
                <div class="request-choices">
                    { client_choice(&draft) }
                    { node_choice(props, &draft) }
                    { read_choice(props, &draft) }
                </div>
                <div class="row request-verbs">
                    <Permit action={any(Verb::Set)}><button type="submit" class="button primary">{ "Set" }</button></Permit>
                    <Permit action={any(Verb::Get)}><button type="button" class="button" onclick={send(props, &draft, Verb::Get).reform(|_| ())}>{ "Get" }</button></Permit>
                    <Permit action={any(Verb::Delete)}><button type="button" class="button" onclick={send(props, &draft, Verb::Delete).reform(|_| ())}>{ "Delete" }</button></Permit>
                    <Permit action={any(Verb::Cas)}>
                        <button type="button" class="button" onclick={on_compare.reform(|_| ())} aria-expanded={draft.comparing.to_string()}
                            aria-label={if draft.comparing { "Compare and set" } else { "Compare and set…" }}
                            title="Sets the value only if the key now has the expected value">
                            <span>{ "Compare" }<span class="verb-rest">{ " and set" }</span>{ if draft.comparing { "" } else { "…" } }</span>
                        </button>
                    </Permit>
                    <button type="button" class="button request-more" aria-expanded={has_more.to_string()} onclick={on_more}>{ "More" }</button>
                </div>
                <p class="problem" role="alert">{ problem(Field::Form) }</p>
            </form>
            <div class="journeys">
                { for props.request_traces.iter().take(MAX_TRACES).map(|request_trace| html! { <RequestTrace key={request_trace.id} request_trace={request_trace.clone()} /> }) }
                if props.request_traces.is_empty() {
                    <p class="quiet">{ invitation(&props.session) }</p>
                }
            </div>
        </section>
    }
}

/// The text before the first request.
fn invitation(session: &Session) -> &'static str {
    match session.observed().map(|observed| observed.system) {
        Some(System::Endpoints) => "Get a key. Kvorum only reads this cluster.",
        Some(System::WritableEndpoints) => {
            "Set or get a key: the request goes to the real cluster."
        }
        _ => "Set a key, and watch the request travel through the cluster.",
    }
}

fn change(draft: &UseStateHandle<Draft>, put: fn(&mut Draft, String)) -> Callback<InputEvent> {
    let draft = draft.clone();
    Callback::from(move |event: InputEvent| {
        if let Some(input) = event.target_dyn_into::<HtmlInputElement>() {
            let mut next = (*draft).clone();
            put(&mut next, input.value());
            next.problem = None;
            draft.set(next);
        }
    })
}

fn field(
    id: &'static str,
    label: &'static str,
    value: &str,
    oninput: Callback<InputEvent>,
    problem: Option<String>,
) -> Html {
    let error = format!("{id}-problem");
    html! {
        <div class="field" data-field={id}>
            <label for={id}>{ label }</label>
            <input type="text" {id} value={value.to_string()} {oninput} autocomplete="off" autocapitalize="off" spellcheck="false"
                aria-invalid={problem.is_some().to_string()} aria-describedby={error.clone()} />
            <p class="problem" id={error} role="alert">{ problem }</p>
        </div>
    }
}

/// The number of named clients in the form; the console accepts more.
const NAMED_CLIENTS: u32 = 5;

fn client_choice(draft: &UseStateHandle<Draft>) -> Html {
    let all =
        || std::iter::once(ClientId::YOU).chain((1..=NAMED_CLIENTS).filter_map(ClientId::named));
    let onchange = {
        let draft = draft.clone();
        Callback::from(move |event: yew::Event| {
            if let Some(select) = event.target_dyn_into::<HtmlSelectElement>() {
                let chosen = all().find(|client| client.to_string() == select.value());
                let client = chosen.unwrap_or(ClientId::YOU);
                draft.set(Draft { client, ..(*draft).clone() });
            }
        })
    };
    let option = |client: ClientId| {
        let name = client.to_string();
        html! { <option key={name.clone()} value={name.clone()} selected={draft.client == client}>{ name }</option> }
    };
    html! {
        <div class="field" data-field="client">
            <label for="client">{ "As" }</label>
            <select id="client" {onchange} title="Who sends the request: each client has its own session">
                { for all().map(option) }
            </select>
        </div>
    }
}

fn node_choice(props: &Props, draft: &UseStateHandle<Draft>) -> Html {
    let onchange = {
        let draft = draft.clone();
        Callback::from(move |event: yew::Event| {
            if let Some(select) = event.target_dyn_into::<HtmlSelectElement>() {
                draft.set(Draft {
                    via: select.value().parse().ok().map(NodeId),
                    ..(*draft).clone()
                });
            }
        })
    };
    let option = |node: &NodeId| {
        html! { <option key={node.0} value={node.0.to_string()} selected={draft.via == Some(*node)}>{ node.to_string() }</option> }
    };
    html! {
        <div class="field" data-field="node">
            <label for="node">{ "Node" }</label>
            <select id="node" {onchange} title={if props.session.is_live() { "The node to ask" } else { "The node to ask first: if it can't answer, it redirects" }}>
                <option key="any" value="" selected={draft.via.is_none()}>{ "any node" }</option>
                { for props.nodes.iter().map(option) }
            </select>
        </div>
    }
}

fn read_choice(props: &Props, draft: &UseStateHandle<Draft>) -> Html {
    let system = props.session.observed().map(|observed| observed.system);
    let title = match props.has_programs {
        true if system.is_some() => "Maelstrom's protocol has one kind of read",
        true => "Only Kvorum's own Raft has several kinds of reads",
        false => "How up to date the answer to Get must be",
    };
    let onchange = {
        let draft = draft.clone();
        Callback::from(move |event: yew::Event| {
            if let Some(select) = event.target_dyn_into::<HtmlSelectElement>() {
                let named = Consistency::ALL.into_iter().find(|mode| mode.name() == select.value());
                let consistency = named.unwrap_or_default();
                draft.set(Draft { consistency, ..(*draft).clone() });
            }
        })
    };
    let chosen = draft.consistency;
    let is_known = |mode: &Consistency| system.is_none_or(|system| system.reads(*mode));
    let option = |mode: Consistency| {
        html! { <option key={mode.name()} value={mode.name()} selected={mode == chosen} disabled={props.has_programs && mode != Consistency::Linearizable}>{ mode.name() }</option> }
    };
    html! {
        <div class="field" data-field="read">
            <label for="read">{ "Reads" }</label>
            <select id="read" {onchange} {title}>
                { for Consistency::ALL.into_iter().filter(is_known).map(option) }
            </select>
        </div>
    }
}

fn send(props: &Props, draft: &UseStateHandle<Draft>, verb: Verb) -> Callback<()> {
    let (session, draft) = (props.session.clone(), draft.clone());
    Callback::from(move |()| {
        let problem = match operation(&draft, verb) {
            Ok(operation) => {
                let (client, via) = (draft.client, draft.via);
                let sent = session.act(Action::Request { client, operation, via });
                sent.err().map(|problem| (Field::Form, problem))
            }
            Err((field, limit)) => {
                let id = AttrValue::from(match field {
                    Field::Value => "#value",
                    Field::Expected => "#expected",
                    Field::Key | Field::Form => "#key",
                });
                crate::browser::page::focus(&id);
                Some((field, sentence(&limit.to_string())))
            }
        };
        draft.set(Draft { problem, ..(*draft).clone() });
    })
}

/// A sample request with this verb, to check whether the verb is permitted.
fn any(verb: Verb) -> Option<Action> {
    let draft = Draft { expected: "blue".to_string(), ..Draft::default() };
    let operation = operation(&draft, verb).ok()?;
    Some(Action::Request { client: draft.client, operation, via: None })
}

fn operation(draft: &Draft, verb: Verb) -> Result<Operation, (Field, LimitError)> {
    let key = Key::new(draft.key.as_str()).map_err(|error| (Field::Key, error))?;
    let value = || Value::new(draft.value.as_str()).map_err(|error| (Field::Value, error));
    Ok(match verb {
        Verb::Set => Operation::Write(Command::Set { key, value: value()? }),
        Verb::Delete => Operation::Write(Command::Delete { key }),
        Verb::Get => Operation::Read { key, consistency: draft.consistency },
        Verb::Cas => {
            let old =
                Value::new(draft.expected.as_str()).map_err(|error| (Field::Expected, error))?;
            Operation::Write(Command::Cas { key, old, new: value()? })
        }
    })
}
