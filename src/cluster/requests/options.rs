//! The rest of the bar for requests: who asks which node, the kind of read, and the rarer verbs.

use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::Consistency;
use yew::{Callback, Html, UseStateHandle, html};

use super::draft::{Draft, Verb, edit, sample_request, send};
use crate::ui::session::Session;
use crate::ui::widgets::permit::Permit;

#[inline(never)]
pub(super) fn options(
    session: &Session,
    nodes: &[NodeId],
    has_programs: bool,
    draft: &UseStateHandle<Draft>,
) -> Html {
    let on_delete = send(session, draft, Verb::Delete);
    let on_compare = if draft.comparing {
        send(session, draft, Verb::Cas)
    } else {
        let draft = draft.clone();
        Callback::from(move |_| draft.set(Draft { comparing: true, ..(*draft).clone() }))
    };
    let compare_label = if draft.comparing { "Compare-and-set" } else { "Compare-and-set…" };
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
                    aria-expanded={draft.comparing.to_string()}
                    title="Set the key only if it currently has the expected value"
                >
                    { compare_label }
                </button>
            </Permit>
            { client_choice(draft) }
            { node_choice(session, nodes, draft) }
            { read_choice(session, has_programs, draft) }
        </>
    }
}

/// The number of named clients in the form; the console accepts more.
const NAMED_CLIENTS: u32 = 5;

fn client_choice(draft: &UseStateHandle<Draft>) -> Html {
    let all = || {
        [ClientId::YOU, ClientId::ONCE]
            .into_iter()
            .chain((1..=NAMED_CLIENTS).filter_map(ClientId::named))
    };
    let name_of = |client: ClientId| match client {
        ClientId::ONCE => "you, no retries".to_string(),
        _ => client.to_string(),
    };
    let onchange = edit(draft, move |draft, name| {
        draft.client = all().find(|client| name_of(*client) == name).unwrap_or(ClientId::YOU);
    });
    let option = |client: ClientId| {
        let name = name_of(client);
        html! {
            <option key={name.clone()} value={name.clone()} selected={draft.client == client}>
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
                { for all().map(option) }
            </select>
        </div>
    }
}

fn node_choice(session: &Session, nodes: &[NodeId], draft: &UseStateHandle<Draft>) -> Html {
    let onchange = edit(draft, |draft, node| draft.via = node.parse().ok().map(NodeId));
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
    let title = if session.page().is_live() {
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

fn read_choice(session: &Session, has_programs: bool, draft: &UseStateHandle<Draft>) -> Html {
    let system = session.observed().map(|observed| observed.system);
    let title = if !has_programs {
        "Choose how up to date the result of a Get must be"
    } else if system.is_some() {
        "Maelstrom's protocol has only one kind of read"
    } else {
        "Read modes are only available with Kvorum's built-in Raft"
    };
    let onchange = edit(draft, |draft, name| {
        let mode = Consistency::ALL.into_iter().find(|mode| mode.name() == name);
        draft.consistency = mode.unwrap_or_default();
    });
    let chosen = draft.consistency;
    let is_known = |mode: &Consistency| system.is_none_or(|system| system.reads(*mode));
    let option = |mode: Consistency| {
        html! {
            <option
                key={mode.name()}
                value={mode.name()}
                selected={mode == chosen}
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
                { for Consistency::ALL.into_iter().filter(is_known).map(option) }
            </select>
        </div>
    }
}
