//! The cards of the clients, which sit in a row below the nodes.
//!
//! [`card`] renders one client, and [`menu`] its popup, in which [`orders`] sends its requests and
//! starts its routines. [`cuts`] has the ways to cut a client off.
//! `crates/render/src/geometry/client_row.rs` positions the cards, and exported pictures draw them
//! in `crates/export/src/client_card.rs`.
//!
//! None of this is in the first download, so call it only if there are clients.

pub(crate) mod card;
pub(crate) mod cuts;
pub(crate) mod menu;
mod orders;

use std::rc::Rc;

use kvorum_playground::view::{ClientView, LogList, Status, View};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_render::content::client_cards::Connection;
use kvorum_render::display_list::client_links::client_links;
use kvorum_render::geometry::layout::{Layout, Rect};
use kvorum_sim::cluster::{Action, ActorAction, ActorName};
use yew::{Callback, Html, Properties, component, html};

use self::card::ClientCard;
use crate::browser::deferred_styles;
use crate::cluster::gestures::Division;
use crate::cluster::network::links::svg_elements;
use crate::model::layout::main_view::Popup;

/// The part of a snapshot that exists only while some client has a card.
#[derive(PartialEq)]
pub(crate) struct Clients {
    pub(crate) all: Vec<Rc<ClientView>>,
    pub(crate) log_list: Option<LogList>,
    node_count: usize,
    sides: Vec<Vec<NodeId>>,
}

impl Clients {
    pub(crate) fn new(view: &View, node_count: usize) -> Self {
        Self {
            all: view.clients.iter().cloned().map(Rc::new).collect(),
            log_list: view.log_list.clone(),
            node_count,
            sides: view.sides.clone(),
        }
    }

    /// Finds a client and its position, which determines its face.
    pub(crate) fn find(&self, id: ClientId) -> Option<(usize, &Rc<ClientView>)> {
        self.all.iter().enumerate().find(|(_, client)| client.id == id)
    }

    fn connection(&self, client: &ClientView) -> Connection {
        Connection::of(client, self.node_count, &self.sides)
    }
}

/// What the cards need to be interactive. A read-only cluster view goes without.
#[derive(Clone, PartialEq)]
pub(crate) struct CardControls {
    pub(crate) on_action: Callback<Action>,
    pub(crate) on_open: Callback<Option<Popup>>,
    pub(crate) opened: Option<Popup>,
}

/// Addresses an action to a client. Returns `None` for a real program, which takes no orders.
fn action_for(client: &ClientView, action: ActorAction) -> Option<Action> {
    if client.is_real {
        return None;
    }
    Some(Action::Actor { name: ActorName::new(&client.name).ok()?, action })
}

/// The labels and actions that stop a client or bring it back. The first is always the gentle one.
fn lifecycle_actions(status: Status) -> Vec<(&'static str, ActorAction)> {
    match status {
        Status::Running => vec![("Pause", ActorAction::Pause), ("Kill", ActorAction::Kill)],
        Status::Paused => vec![("Resume", ActorAction::Resume), ("Kill", ActorAction::Kill)],
        Status::Down => vec![("Restart", ActorAction::Restart)],
    }
}

/// Renders the clients' cards and their links. `preview` is the line that the user is drawing.
#[inline(never)]
pub(super) fn row(
    clients: &Clients,
    layout: &Rc<Layout>,
    highlighted: &[ClientId],
    preview: Option<&Division>,
    controls: Option<CardControls>,
) -> Html {
    // A real program can appear without the user having touched the app.
    deferred_styles::require();

    let client_row = &layout.client_row;
    let card = |(position, (client, rect)): (usize, (&Rc<ClientView>, &Rect))| {
        let previewed = preview.and_then(|line| cuts::connection_after(line, client, position));
        html! {
            <ClientCard
                key={client.id.0}
                client={Rc::clone(client)}
                {position}
                rect={*rect}
                form={client_row.form}
                connection={previewed.unwrap_or_else(|| clients.connection(client))}
                is_highlighted={highlighted.contains(&client.id)}
                controls={controls.clone()}
            />
        }
    };
    let cards: Html = clients.all.iter().zip(client_row.cards()).enumerate().map(card).collect();
    let hidden_count = clients.all.len().saturating_sub(client_row.cards().len());

    html! {
        <div class="client-cards">
            <ClientLinks layout={Rc::clone(layout)} ends={LinkEnds(clients.all.clone())} />
            { cards }
            if let Some(rect) = client_row.summary() {
                { summary_button(rect, hidden_count, controls.as_ref()) }
            }
        </div>
    }
}

/// The button that stands for the clients without a card, and opens a list of them.
fn summary_button(rect: &Rect, count: usize, controls: Option<&CardControls>) -> Html {
    let label =
        if count == 1 { "1 more client".to_string() } else { format!("{count} more clients") };
    let onclick = controls.map(|it| it.on_open.reform(|_| Some(Popup::MoreClients)));
    html! {
        <button
            type="button"
            class="client-summary"
            style={rect.style()}
            aria-label={label.clone()}
            title={label}
            disabled={controls.is_none()}
            {onclick}
        >
            { format!("+{count}") }
        </button>
    }
}

/// Clients that compare equal as long as their links are the same, which is most of the time.
struct LinkEnds(Vec<Rc<ClientView>>);

impl PartialEq for LinkEnds {
    fn eq(&self, other: &Self) -> bool {
        let has_same_link = |(a, b): (&Rc<ClientView>, &Rc<ClientView>)| {
            (a.node, a.status, &a.watching, &a.unreachable)
                == (b.node, b.status, &b.watching, &b.unreachable)
        };
        self.0.len() == other.0.len() && self.0.iter().zip(&other.0).all(has_same_link)
    }
}

#[derive(Properties, PartialEq)]
struct LinksProps {
    layout: Rc<Layout>,
    ends: LinkEnds,
}

#[component]
fn ClientLinks(props: &LinksProps) -> Html {
    let list = client_links(&props.layout, props.ends.0.iter().map(Rc::as_ref));
    html! { <svg class="client-links" aria-hidden="true">{ for svg_elements(list) }</svg> }
}
