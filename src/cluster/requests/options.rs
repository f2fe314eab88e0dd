//! The request bar's options, which are behind the *More* button.

use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_script::Sender;
use kvorum_sim::cluster::{ActorName, Consistency};
use yew::{Callback, Html, UseStateHandle, html};

use super::draft::{Draft, Verb, YOU, edit_callback, sample_request, send_callback};
use crate::browser::focus;
use crate::ui::session::Session;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::permit::Permit;

/// Renders the *Delete* and *Compare-and-set* buttons and the menus for the client, the node, and
/// the read consistency.
#[inline(never)]
pub(super) fn option_controls(
    session: &Session,
    nodes: &[NodeId],
    named_clients: &[ActorName],
    has_programs: bool,
    draft: &UseStateHandle<Draft>,
) -> Html {
    let on_delete = send_callback(session, draft, Verb::Delete);

    // The first click only reveals the *Expected* field. Later clicks send the request.
    let on_compare = if draft.shows_expected {
        send_callback(session, draft, Verb::Cas)
    } else {
        let draft = draft.clone();
        Callback::from(move |_| draft.set(Draft { shows_expected: true, ..(*draft).clone() }))
    };
    let compare_label = if draft.shows_expected { "Compare-and-set" } else { "Compare-and-set…" };

    html! {
        <>
            <Permit action={sample_request(Verb::Delete)}>
                <button type="button" class="button" onclick={on_delete}>{ "Delete" }</button>
            </Permit>
            <Permit action={sample_request(Verb::Cas)}>
                <button
                    type="button"
                    class="button"
                    onclick={on_compare}
                    aria-expanded={draft.shows_expected.to_string()}
                    title="Set the key only if it currently has the expected value"
                >
                    { compare_label }
                </button>
            </Permit>
            { client_select(named_clients, draft) }
            { node_select(session, nodes, draft) }
            { consistency_select(session, has_programs, draft) }
        </>
    }
}

/// Renders the menus' choices that differ from the defaults, for when the menus are hidden. Each is
/// a button that restores the default.
#[inline(never)]
pub(super) fn choices_in_force(draft: &UseStateHandle<Draft>) -> Html {
    let button = |label: String, reset: fn(&mut Draft)| {
        let onclick = callback(draft.clone(), move |draft, _| {
            // The button that has the focus is about to disappear.
            focus::set(".request-more");
            let mut edited = (**draft).clone();
            reset(&mut edited);
            draft.set(edited);
        });
        html! {
            <button type="button" class="button compact" title="Go back to the default" {onclick}>
                { label }
                <span aria-hidden="true">{ "✕" }</span>
            </button>
        }
    };

    let client = (draft.client != YOU)
        .then(|| button(format!("Client: {}", client_name(&draft.client)), |it| it.client = YOU));
    let node = draft.via.map(|node| button(format!("Send to: {node}"), |it| it.via = None));
    let reads = (draft.consistency != Consistency::default()).then(|| {
        let label = format!("Reads: {}", draft.consistency.name());
        button(label, |it| it.consistency = Consistency::default())
    });

    html! {
        <div class="request-choices" role="group" aria-label="Options in force">
            { client }
            { node }
            { reads }
        </div>
    }
}

/// How many of the numbered clients the menu offers. The console accepts more.
const NUMBERED_CLIENT_COUNT: u32 = 5;

/// The clients that the user can choose from: their own two, those with cards, and then `c1`, `c2`,
/// and so on.
fn selectable_clients(named_clients: &[ActorName]) -> Vec<Sender> {
    let own = [ClientId::YOU, ClientId::ONCE].map(Sender::Client);
    let named = named_clients.iter().filter(|name| !name.is_numbered()).cloned().map(Sender::Actor);
    let numbered = (1..=NUMBERED_CLIENT_COUNT).filter_map(ClientId::named).map(Sender::Client);
    own.into_iter().chain(named).chain(numbered).collect()
}

/// A client's name in the *Client* menu, which is also the value of its option.
fn client_name(client: &Sender) -> String {
    match client {
        Sender::Client(ClientId::ONCE) => "you, no retries".to_string(),
        Sender::Client(client) => client.to_string(),
        Sender::Actor(name) if name.as_str() == "you" => "you (the card)".to_string(),
        Sender::Actor(name) => name.to_string(),
    }
}

/// The menu for choosing which client sends the request.
fn client_select(named_clients: &[ActorName], draft: &UseStateHandle<Draft>) -> Html {
    let clients = selectable_clients(named_clients);
    let onchange = edit_callback(draft, {
        let clients = clients.clone();
        move |draft, name| {
            let chosen = clients.iter().find(|client| client_name(client) == name);
            draft.client = chosen.cloned().unwrap_or(YOU);
        }
    });
    let option = |client: &Sender| {
        let name = client_name(client);
        html! {
            <option key={name.clone()} value={name.clone()} selected={draft.client == *client}>
                { name }
            </option>
        }
    };

    html! {
        <div class="field" data-field="client">
            <label for="client">{ "Client" }</label>
            <select
                id="client"
                {onchange}
                title="Choose which client sends the request. Each client has its own session."
            >
                { for clients.iter().map(option) }
            </select>
        </div>
    }
}

/// The menu for choosing which node receives the request.
fn node_select(session: &Session, nodes: &[NodeId], draft: &UseStateHandle<Draft>) -> Html {
    // The value of "any node" is empty, so it parses to `None`.
    let onchange = edit_callback(draft, |draft, value| draft.via = value.parse().ok().map(NodeId));
    let option = |node: &NodeId| {
        html! {
            <option
                translate="no"
                key={node.0}
                value={node.0.to_string()}
                selected={draft.via == Some(*node)}
            >
                { node.to_string() }
            </option>
        }
    };

    let title = if session.state().is_live() {
        "Choose which node receives the request"
    } else {
        "Choose which node to try first. If it can't handle the request, it redirects the client."
    };

    html! {
        <div class="field" data-field="node">
            <label for="node">{ "Send to" }</label>
            <select id="node" {onchange} {title}>
                <option key="any" value="" selected={draft.via.is_none()}>{ "any node" }</option>
                { for nodes.iter().map(option) }
            </select>
        </div>
    }
}

/// The menu for choosing a read's consistency level. Custom programs support only linearizable
/// reads, and a real cluster lists only the levels that it supports.
fn consistency_select(
    session: &Session,
    has_programs: bool,
    draft: &UseStateHandle<Draft>,
) -> Html {
    let real_system = session.observed().map(|observed| observed.system);
    let title = if !has_programs {
        "Choose how up to date the result of a Get must be"
    } else if real_system.is_some() {
        "Maelstrom's protocol has only one kind of read"
    } else {
        "Read modes are only available with Kvorum's built-in Raft"
    };

    let onchange = edit_callback(draft, |draft, name| {
        let mode = Consistency::ALL.into_iter().find(|mode| mode.name() == name);
        draft.consistency = mode.unwrap_or_default();
    });

    let is_supported = |mode: &Consistency| real_system.is_none_or(|system| system.reads(*mode));
    let option = |mode: Consistency| {
        html! {
            <option
                key={mode.name()}
                value={mode.name()}
                selected={mode == draft.consistency}
                disabled={has_programs && mode != Consistency::Linearizable}
            >
                { mode.name() }
            </option>
        }
    };

    html! {
        <div class="field" data-field="read">
            <label for="read">{ "Reads" }</label>
            <select id="read" {onchange} {title}>
                { for Consistency::ALL.into_iter().filter(is_supported).map(option) }
            </select>
        </div>
    }
}
