//! A node's menu, which opens beside its card.
//!
//! The menu starts with the items that explain the node, followed by every action that's possible
//! in its current state. The leader's menu ends with the classic demonstrations. Pressing Escape or
//! clicking elsewhere closes the menu.

use std::rc::Rc;

use kvorum_playground::demonstrations;
use kvorum_playground::director::Demonstration;
use kvorum_playground::view::{Membership, NodeView, RoleView, Status};
use kvorum_raft::NodeId;
use kvorum_render::geometry::layout::{Layout, Rect};
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, MouseEvent, Properties, component, html, use_context, use_effect_with};

use crate::browser::focus;
use crate::model::layout::main_view::{CardPart, Popup};
use crate::ui::session::Session;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::permit::{PermissionContext, Permit};
use crate::ui::widgets::popup::{beside, keys};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) node: Rc<NodeView>,
    pub(crate) membership: Membership,
    pub(crate) has_leader: bool,
    pub(crate) has_demonstrations: bool,
    pub(crate) layout: Rc<Layout>,
    pub(crate) on_action: Callback<Action>,
    pub(crate) on_inspect: Callback<NodeId>,
    pub(crate) on_open: Callback<Option<Popup>>,
    pub(crate) on_close: Callback<()>,
}

// Sizes in pixels, for finding the menu a place beside the card.
const COLUMN_WIDTH: f64 = 236.0;
const VERTICAL_PADDING: f64 = 12.0;
const TOUCH_ITEM_HEIGHT: f64 = 44.0;
const MOUSE_ITEM_HEIGHT: f64 = 38.0;

/// In a wider cluster view, the menu has two columns so that all of it fits in a short window.
const MAX_WIDTH_FOR_ONE_COLUMN: f64 = 700.0;

/// *How to read this card*, *Explain*, *Inspect*, and *Network links*.
const STANDARD_ITEM_COUNT: usize = 4;

/// A node's menu, over a backdrop that closes it when clicked.
#[component]
pub(crate) fn Menu(props: &Props) -> Html {
    let id = props.node.id;
    let permission = use_context::<PermissionContext>().flatten();
    use_effect_with(id, move |_| focus::set(".menu button"));
    let Some(card) = props.layout.node(id) else {
        return html! { <div hidden=true /> };
    };

    // Don't offer actions that a real cluster doesn't support.
    let is_real = props.node.process.is_some();
    let is_supported = |command: &str| {
        !is_real || permission.iter().all(|permission| permission.allows_line(command))
    };
    let mut actions = available_actions(props);
    actions.retain(|item| is_supported(&item.action.to_string()));

    let classics: &[_] = if props.has_demonstrations { &Demonstration::CLASSICS } else { &[] };
    let item_count = STANDARD_ITEM_COUNT + actions.len() + classics.len();

    let on_close = props.on_close.clone();
    let on_inspect = props.on_inspect.reform(move |_| {
        on_close.emit(());
        id
    });

    html! {
        <>
            <div class="menu-back" onclick={props.on_close.reform(|_| ())} />
            <div
                class="menu node-menu"
                role="group"
                aria-label={format!("Menu for {id}")}
                style={menu_style(&props.layout, card, item_count)}
                onkeydown={keys(&props.on_close)}
            >
                { how_to_read_item(props) }
                { explain_item(&props.node, &on_inspect) }
                { inspect_item(&props.node, on_inspect) }
                { for actions.into_iter().map(|item| action_item(props, item)) }
                if props.layout.nodes.len() > 1 && is_supported("cut") { { links_item(props) } }
                { for classics.iter().map(|classic| demonstration_item(props, *classic)) }
            </div>
        </>
    }
}

/// The inline style that places the menu beside `card` and sets the number of rows in its grid.
fn menu_style(layout: &Layout, card: &Rect, item_count: usize) -> String {
    let (columns, item_height) = if layout.width > MAX_WIDTH_FOR_ONE_COLUMN {
        (2, MOUSE_ITEM_HEIGHT)
    } else {
        (1, TOUCH_ITEM_HEIGHT)
    };
    let rows = item_count.div_ceil(columns);

    let width = COLUMN_WIDTH * columns as f64;
    let height = VERTICAL_PADDING + item_height * rows as f64;
    let (position, _) = beside(layout, card, (width, height));
    format!("{position};--rows:{rows}")
}

/// Whether this node's menu offers the classic demonstrations. Only the leader's menu does.
pub(in crate::cluster) fn has_demonstrations(session: &Session, node: NodeId) -> bool {
    let app = session.state();
    app.offers_demonstrations() && demonstrations::starting_leader(&app.playground) == Some(node)
}

/// The menu item that starts a demonstration.
fn demonstration_item(props: &Props, demonstration: Demonstration) -> Html {
    let on_choose = props.session.sender().reform(move |()| demonstration);
    item_button(props, demonstration.label(), demonstration.hint(), on_choose)
}

/// The menu item that opens a popup explaining every part of the card.
fn how_to_read_item(props: &Props) -> Html {
    let id = props.node.id;
    let onclick = props.on_open.reform(move |_| Some(Popup::Part(id, CardPart::All)));
    html! {
        <button type="button" class="menu-item" {onclick}>
            { "How to read this card" }
            <small>{ "its timer ring, term, and values" }</small>
        </button>
    }
}

/// The menu item that opens the inspector at its “Why?” questions.
fn explain_item(node: &NodeView, on_inspect: &Callback<MouseEvent>) -> Html {
    let id = node.id;
    let hint = if node.program.is_some() {
        "how it got its values"
    } else if node.process.is_some() {
        "how it reached this state"
    } else {
        "how it got its role, log, or keys"
    };

    let onclick = callback(on_inspect.clone(), move |on_inspect, click| {
        on_inspect.emit(click);
        focus::set_when_rendered(".inspector .why");
    });

    html! {
        <button type="button" class="menu-item" aria-description={hint} {onclick}>
            { format!("Explain {id}…") }
            <small aria-hidden="true">{ hint }</small>
        </button>
    }
}

/// The menu item that opens the inspector.
fn inspect_item(node: &NodeView, onclick: Callback<MouseEvent>) -> Html {
    let is_real = node.process.is_some();
    let hint = if is_real { "everything observed so far" } else { "its state, disk, and clock" };
    html! {
        <button type="button" class="menu-item" {onclick}>
            { format!("Inspect {}…", node.id) }
            <small>{ hint }</small>
        </button>
    }
}

/// The menu item that opens the list of the node's network links.
fn links_item(props: &Props) -> Html {
    let is_real = props.node.process.is_some();
    let hint = if is_real { "cut or restore a link" } else { "cut a link, add delay or loss" };

    let id = props.node.id;
    let onclick = props.on_open.reform(move |_| Some(Popup::Links(id)));

    html! {
        <button type="button" class="menu-item" {onclick}>
            { "Network links…" }
            <small>{ hint }</small>
        </button>
    }
}

/// An action that the menu offers.
struct ActionItem {
    /// The start of the item's label. The node's name follows it.
    verb: &'static str,
    hint: &'static str,
    action: Action,
}

impl ActionItem {
    fn new(verb: &'static str, hint: &'static str, action: Action) -> Self {
        Self { verb, hint, action }
    }

    fn crash(node: NodeId) -> Self {
        Self::new("Crash", "kill it during a disk write", Action::KillTorn(node))
    }
}

/// The actions that are possible in the node's current state, starting with the most common ones.
fn available_actions(props: &Props) -> Vec<ActionItem> {
    let node = &props.node;
    let mut items = lifecycle_actions(node);

    // A custom program doesn't support the operations of the built-in Raft.
    if let Some(program) = &node.program {
        if node.status == Status::Running && !program.timers.is_empty() {
            let action = Action::Timeout(node.id);
            items.push(ActionItem::new("Time out", "fire its next timer now", action));
        }
        if node.status != Status::Down {
            items.push(ActionItem::crash(node.id));
        }
        return items;
    }

    add_election_actions(&mut items, props);
    add_storage_actions(&mut items, node);
    add_membership_actions(&mut items, props);
    items
}

/// The actions that stop the node or bring it back.
fn lifecycle_actions(node: &NodeView) -> Vec<ActionItem> {
    let id = node.id;
    let kill = ActionItem::new("Kill", "stop its process immediately", Action::Kill(id));
    let restart = ActionItem::new("Restart", "reload its state from disk", Action::Restart(id));
    let pause = ActionItem::new("Pause", "freeze it while messages queue", Action::Pause(id));
    let resume = ActionItem::new("Resume", "continue where it left off", Action::Resume(id));

    match node.status {
        Status::Down => vec![restart],
        Status::Running => vec![kill, pause],
        Status::Paused => vec![kill, resume],
    }
}

/// Adds the actions that can make the node the leader, if it's a running voter that isn't one yet.
fn add_election_actions(items: &mut Vec<ActionItem>, props: &Props) {
    let node = &props.node;
    let is_leader = matches!(node.role, Some(RoleView::Leader | RoleView::OldLeader));
    if node.status != Status::Running || !is_voter(node, props.membership) || is_leader {
        return;
    }

    let id = node.id;
    items.push(ActionItem::new("Time out", "fire its election timer now", Action::Timeout(id)));
    if props.has_leader {
        items.push(ActionItem::new("Make", "transfer leadership to it", Action::Transfer(id)));
    }
}

/// Adds the actions that compact or damage the data on the node's disk.
fn add_storage_actions(items: &mut Vec<ActionItem>, node: &NodeView) {
    let id = node.id;
    let is_up = node.status != Status::Down;
    let is_real = node.process.is_some();

    // Kvorum can't always tell how much a real node has applied, so assume it has entries to
    // compact.
    let can_compact = node.last_applied > node.snapshot || is_real;
    if is_up && can_compact {
        items.push(ActionItem::new("Take snapshot of", "compact its log", Action::Snapshot(id)));
    }

    if is_real {
        items.push(ActionItem::new("Wipe", "kill it and delete its data", Action::Wipe(id)));
    } else if is_up {
        items.push(ActionItem::crash(id));
    }
}

/// Adds the actions that give the node a vote, take its vote away, or remove it from the cluster.
fn add_membership_actions(items: &mut Vec<ActionItem>, props: &Props) {
    let node = &props.node;
    let id = node.id;

    let is_only_voter = node.config.as_ref().is_some_and(|config| config.voters() == [id]);
    if node.is_learner {
        items.push(ActionItem::new("Promote", "let it vote once it's caught up", Action::Add(id)));
    } else if props.membership == Membership::NotJoined {
        items.push(ActionItem::new("Add", "try joining the cluster again", Action::Add(id)));
    } else if is_voter(node, props.membership) && !is_only_voter {
        items.push(ActionItem::new("Demote", "make it a non-voting member", Action::Demote(id)));
    }

    // Offer this even for the last node, because the cluster's rejection explains why it must stay.
    items.push(ActionItem::new("Remove", "take it out of the cluster", Action::Remove(id)));
}

/// Whether the node has finished joining the cluster and can vote in its elections.
fn is_voter(node: &NodeView, membership: Membership) -> bool {
    !node.is_learner && membership == Membership::Member && node.role != Some(RoleView::Joining)
}

/// The menu item for an action, with a label such as "Kill n1" or "Make n1 leader".
fn action_item(props: &Props, ActionItem { verb, hint, action }: ActionItem) -> Html {
    let suffix = if matches!(action, Action::Transfer(_)) { " leader" } else { "" };
    let label = format!("{verb} {}{suffix}", props.node.id);

    let on_choose = props.on_action.reform({
        let action = action.clone();
        move |()| action.clone()
    });
    html! { <Permit {action}>{ item_button(props, &label, hint, on_choose) }</Permit> }
}

/// A menu item that closes the menu, emits `on_choose`, and returns focus to the card's menu
/// button.
fn item_button(props: &Props, label: &str, hint: &'static str, on_choose: Callback<()>) -> Html {
    let on_close = props.on_close.clone();
    let node = props.node.id;
    let onclick = Callback::from(move |_| {
        on_close.emit(());
        on_choose.emit(());
        focus::set(&format!("#more-{}", node.0));
    });

    html! {
        // The hint is the button's description, not part of its accessible name.
        <button type="button" class="menu-item" aria-description={hint} {onclick}>
            { label }
            <small aria-hidden="true">{ hint }</small>
        </button>
    }
}
