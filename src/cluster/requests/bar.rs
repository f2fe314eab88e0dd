//! The request bar below the cluster view, with fields for a key and a value, the *Set* and *Get*
//! buttons, and the latest response.
//!
//! The bar is always rendered, so that it keeps its contents when a drawer opens. The stylesheet
//! hides it on screens that don't need it.

use kvorum_playground::view::{MessageEnd, RequestTraceView};
use kvorum_raft::NodeId;
use kvorum_script::Sender;
use kvorum_sim::cluster::ActorName;
use web_sys::{KeyboardEvent, MouseEvent, SubmitEvent};
use yew::{
    Callback, Html, Properties, UseStateHandle, component, html, use_effect_with, use_state,
    use_state_eq,
};

use super::draft::{Draft, Field, Verb, YOU, edit_callback, sample_request, send_callback};
use super::options::{choices_in_force, option_controls};
use super::revisions::revision_controls;
use crate::browser::keyboard::is_composing;
use crate::browser::{deferred, focus};
use crate::cluster::requests::response::response_summary;
use crate::model::Event;
use crate::model::layout::panels::{PanelMessage, Sheet};
use crate::model::startup::StorageKey;
use crate::ui::session::Session;
use crate::ui::widgets::events::toggle;
use crate::ui::widgets::icons::{self, icon};
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::text::marked_text::problem_text;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) nodes: Vec<NodeId>,
    /// The clients with cards that the user can send as.
    pub(crate) named_clients: Vec<ActorName>,
    /// The recent requests, newest first, each with the last node that received it.
    pub(crate) requests: Vec<(RequestTraceView, Option<NodeId>)>,
    /// Whether the cluster is paused and there's no caption to say so.
    pub(crate) is_paused: bool,
    /// Whether any node runs a custom program instead of the built-in Raft.
    pub(crate) has_programs: bool,
    /// Whether the deferred part of the app, which contains the options, has loaded.
    pub(crate) is_loaded: bool,
    /// Whether sending the example would overwrite a value in the user's store.
    pub(crate) example_overwrites: bool,
}

/// The user's latest request, which may have been sent as the `chosen` client. Until there is one,
/// a request from a terminal takes its place.
fn latest_own<'a>(
    requests: &'a [(RequestTraceView, Option<NodeId>)],
    chosen: &Sender,
) -> Option<&'a (RequestTraceView, Option<NodeId>)> {
    let is_own = |request: &RequestTraceView| match chosen {
        _ if request.client == MessageEnd::You => true,
        Sender::Client(client) => request.client == (*client).into(),
        Sender::Actor(name) => request.sender_name.as_deref() == Some(name.as_str()),
    };
    requests.iter().find(|(request, _)| is_own(request)).or(requests.first())
}

/// The form that sends the user's requests and shows the latest response.
#[component]
pub(crate) fn RequestBar(props: &Props) -> Html {
    let session = &props.session;
    let draft = use_draft(props);
    let is_expanded = use_state_eq(|| false);
    let shows_options = *is_expanded && props.is_loaded;

    // A condition or a lifetime that's out of sight mustn't affect a request.
    let offers_revisions = shows_options && !props.has_programs;
    use_effect_with(offers_revisions, {
        let draft = draft.clone();
        move |&is_offered| {
            if !is_offered && draft.shows_revisions {
                draft.set(Draft { shows_revisions: false, problem: None, ..(*draft).clone() });
            }
        }
    });

    let onsubmit = send_callback(session, &draft, Verb::Set)
        .reform(|event: SubmitEvent| event.prevent_default());
    let on_get = send_callback(session, &draft, Verb::Get);
    let on_close = session.sender().reform(|()| {
        focus::set(".stage");
        PanelMessage::CloseSheet(Sheet::Request)
    });

    let response = latest_own(&props.requests, &draft.client).map(|(request, node)| {
        response_summary(request, *node, props.is_paused, draft.shows_revisions)
    });
    let problem = draft.problem.as_ref().map(|problem| problem.message.as_str());

    html! {
        <form
            class="request-bar"
            aria-label="Your request"
            {onsubmit}
            onkeydown={close_on_escape(on_close.clone())}
            novalidate=true
            data-more={is_expanded.then_some("")}
        >
            { text_field(session, &draft, Field::Key) }
            { text_field(session, &draft, Field::Value) }
            <Permit action={sample_request(Verb::Set)}>
                <button type="submit" class="button primary">{ "Set" }</button>
            </Permit>
            <Permit action={sample_request(Verb::Get)}>
                <button type="button" class="button" onclick={on_get}>{ "Get" }</button>
            </Permit>
            { more_button(&is_expanded) }
            <button
                type="button"
                class="button text square request-close"
                aria-label="Close"
                onclick={on_close.reform(|_| ())}
            >
                { "✕" }
            </button>
            if !shows_options && draft.has_choices() { { choices_in_force(&draft) } }
            <div class="request-options">
                if shows_options && draft.shows_expected {
                    { text_field(session, &draft, Field::Expected) }
                }
                if shows_options {
                    { option_controls(session, &props.nodes, &props.named_clients, props.has_programs, &draft) }
                }
                if offers_revisions { { revision_controls(session, &draft) } }
            </div>
            <div class="request-latest">{ response }</div>
            <p class="problem" id="request-problem" role="alert">{ problem_text(problem) }</p>
        </form>
    }
}

/// Holds the request that the user is composing. Until they edit it, it's an example that's kept
/// suitable for the current cluster.
#[yew::hook]
fn use_draft(props: &Props) -> UseStateHandle<Draft> {
    let draft = use_state(|| Draft::initial(&props.session.state().startup));

    // Programs in a real cluster speak Maelstrom's protocol, which allows only integers. The kind
    // of cluster isn't known until after the first render, so the example is adjusted in an effect.
    let needs_numbers = props.has_programs && props.session.observed().is_some();
    use_effect_with((needs_numbers, props.example_overwrites), {
        let draft = draft.clone();
        move |&(needs_numbers, would_overwrite)| {
            if let Some(example) = draft.better_example(needs_numbers, would_overwrite) {
                draft.set(example);
            }
        }
    });

    // Without an option for the chosen node or client, its menu falls back to the default.
    let is_target_gone = draft.via.is_some_and(|node| !props.nodes.contains(&node));
    let is_client_gone =
        matches!(&draft.client, Sender::Actor(name) if !props.named_clients.contains(name));
    use_effect_with((is_target_gone, is_client_gone), {
        let draft = draft.clone();
        move |&(is_target_gone, is_client_gone)| {
            if is_target_gone || is_client_gone {
                let via = if is_target_gone { None } else { draft.via };
                let client = if is_client_gone { YOU } else { draft.client.clone() };
                draft.set(Draft { client, via, ..(*draft).clone() });
            }
        }
    });

    draft
}

/// A key handler that emits `on_close` when the user presses Escape.
fn close_on_escape(on_close: Callback<()>) -> Callback<KeyboardEvent> {
    Callback::from(move |event: KeyboardEvent| {
        if event.key() == "Escape" {
            // Otherwise, the same key press would also close whatever is behind the bar.
            event.prevent_default();
            on_close.emit(());
        }
    })
}

/// A key handler that makes Enter emit `on_send` instead of submitting the form, which sets its key.
pub(super) fn on_enter(on_send: Callback<()>) -> Callback<KeyboardEvent> {
    Callback::from(move |event: KeyboardEvent| {
        if event.key() == "Enter" && !is_composing(&event) {
            event.prevent_default();
            on_send.emit(());
        }
    })
}

/// The *More* button, which shows or hides the options.
fn more_button(is_expanded: &UseStateHandle<bool>) -> Html {
    // The options aren't in the initial download, so a click also starts loading them.
    let onclick = toggle(is_expanded).reform(|_: MouseEvent| deferred::request());

    html! {
        <button
            type="button"
            class="button text square request-more"
            aria-label="More"
            title="Delete a key, add a condition or a lifetime, or choose the client and node"
            aria-expanded={is_expanded.to_string()}
            {onclick}
        >
            { icon(icons::MORE) }
        </button>
    }
}

/// A labeled input for one of the draft's fields. Each edit is saved so that it survives a reload.
pub(super) fn text_field(session: &Session, draft: &UseStateHandle<Draft>, field: Field) -> Html {
    // The form would send a plain *Set*, which ignores the expected value.
    let onkeydown =
        (field == Field::Expected).then(|| on_enter(send_callback(session, draft, Verb::Cas)));

    let session = session.clone();
    let oninput = edit_callback(draft, move |draft, text| {
        draft.set_text(field, text);
        session.send(Event::Store(StorageKey::Typed, draft.to_stored()));
    });

    let id = field.id();
    let value = draft.text(field).to_string();
    let is_invalid = draft.problem.as_ref().is_some_and(|problem| problem.field == Some(field));

    html! {
        <div class="field" data-field={id}>
            <label for={id}>{ field.label() }</label>
            <input
                type="text"
                {id}
                {value}
                {oninput}
                {onkeydown}
                placeholder={field.placeholder()}
                autocomplete="off"
                autocapitalize="off"
                spellcheck="false"
                aria-invalid={is_invalid.to_string()}
                aria-describedby={is_invalid.then_some("request-problem")}
            />
        </div>
    }
}

#[cfg(test)]
mod tests {
    use kvorum_playground::{Input, Playground};
    use kvorum_raft::store::ClientId;

    use super::*;

    #[test]
    fn another_clients_request_does_not_replace_the_users() {
        let mut playground = Playground::new(3, 1);
        for line in
            ["client Ada add", "set a 1 &", "as Ada get a &", "as c2 set a 2 &", "as c1 set a 3 &"]
        {
            playground.apply(Input::Console(line.to_string())).unwrap();
        }
        let traces = playground.view().request_traces.into_iter();
        let requests: Vec<_> = traces.map(|trace| (trace, None)).collect();

        let shown = |chosen| latest_own(&requests, &chosen).unwrap().0.line();

        assert_eq!(shown(YOU), "set a 1");
        assert_eq!(shown(Sender::Client(ClientId::named(2).unwrap())), "as c2 set a 2");
        assert_eq!(shown(Sender::Actor(ActorName::new("Ada").unwrap())), "Ada: get a");
    }
}
