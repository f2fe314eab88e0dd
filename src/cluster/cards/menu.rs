//! A node's menu, which opens beside its card.
//!
//! The menu is one column with up to four groups: the items that explain the node, the faults, the
//! cluster's own operations, and, for the leader, the classic demonstrations. It offers only the
//! actions that are possible in the node's current state. Pressing Escape or clicking elsewhere
//! closes it.

use std::rc::Rc;

use kvorum_playground::director::Demonstration;
use kvorum_playground::view::{Membership, NodeView, RoleView, Status};
use kvorum_playground::{Permission, demonstrations};
use kvorum_raft::NodeId;
use kvorum_render::geometry::layout::Layout;
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, MouseEvent, Properties, component, html, use_context, use_effect_with};

use crate::browser::{focus, viewport};
use crate::model::layout::main_view::{CardPart, Popup};
use crate::ui::session::Session;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::permit::{PermissionContext, Permit};
use crate::ui::widgets::popup::{place_popup, popup_key_handler};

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

// Sizes in pixels, for finding the menu a place beside the card. They follow `menu.css`.
const WIDTH: f64 = 216.0;
const VERTICAL_PADDING: f64 = 14.0;
const DIVIDER_HEIGHT: f64 = 9.0;
const TOUCH_ITEM_HEIGHT: f64 = 44.0;
const MOUSE_ITEM_HEIGHT: f64 = 32.0;

/// A node's menu, over a backdrop that closes it when clicked.
#[component]
pub(crate) fn Menu(props: &Props) -> Html {
    let id = props.node.id;
    let permission = use_context::<PermissionContext>().flatten();
    use_effect_with(id, move |_| focus::set(".menu button"));
    let Some(card) = props.layout.node(id) else {
        return html! { <div hidden=true /> };
    };

    let groups = item_groups(props, permission.as_ref());
    let (style, _) = place_popup(&props.layout, card, (WIDTH, menu_height(&groups)));

    html! {
        <>
            <div class="menu-back" onclick={props.on_close.reform(|_| ())} />
            <div
                class="popup menu-list menu node-menu"
                role="group"
                aria-label={format!("Menu for {id}")}
                {style}
                onkeydown={popup_key_handler(&props.on_close)}
            >
                for (position, items) in groups.into_iter().enumerate() {
                    if position > 0 { <hr /> }
                    { items.into_iter().collect::<Html>() }
                }
            </div>
        </>
    }
}

/// The menu's items, divided into groups. No group is empty.
fn item_groups(props: &Props, permission: Option<&Permission>) -> Vec<Vec<Html>> {
    let node = &props.node;

    // Don't offer actions that a real cluster doesn't support.
    let is_real = node.process.is_some();
    let is_supported = |command: &str| {
        !is_real || permission.is_none_or(|permission| permission.allows_line(command))
    };
    let action_items = |actions: Vec<ActionItem>| -> Vec<Html> {
        let supported = actions.into_iter().filter(|item| is_supported(&item.action.to_string()));
        supported.map(|item| action_item(props, item)).collect()
    };

    let mut explanations = vec![how_to_read_item(props)];
    // The other two open *Details*, which a slide doesn't have.
    if props.layout.slide.is_none() {
        explanations.extend([explain_item(props), inspect_item(props)]);
    }

    let mut faults = action_items(fault_actions(node));
    if props.layout.nodes.len() > 1 && is_supported("cut") {
        faults.push(links_item(props));
    }

    let operations = action_items(operation_actions(props));

    let classics: &[_] = if props.has_demonstrations { &Demonstration::CLASSICS } else { &[] };
    let classics = classics.iter().map(|classic| demonstration_item(props, *classic)).collect();

    let mut groups = vec![explanations, faults, operations, classics];
    groups.retain(|items| !items.is_empty());
    groups
}

/// The height that the menu needs to show all its items without scrolling.
fn menu_height(groups: &[Vec<Html>]) -> f64 {
    let is_touch = viewport::is_touch_likely();
    let item_height = if is_touch { TOUCH_ITEM_HEIGHT } else { MOUSE_ITEM_HEIGHT };

    let item_count: usize = groups.iter().map(Vec::len).sum();
    let divider_count = groups.len().saturating_sub(1);
    VERTICAL_PADDING + item_height * item_count as f64 + DIVIDER_HEIGHT * divider_count as f64
}

/// Whether this node's menu offers the classic demonstrations. Only the leader's menu does.
pub(in crate::cluster) fn has_demonstrations(session: &Session, node: NodeId) -> bool {
    let app = session.state();
    app.offers_demonstrations() && demonstrations::starting_leader(&app.playground) == Some(node)
}

/// The menu item that starts a demonstration.
fn demonstration_item(props: &Props, demonstration: Demonstration) -> Html {
    let on_choose = props.session.sender().reform(move |()| demonstration);
    closing_item(props, demonstration.label(), demonstration.hint(), on_choose)
}

/// The menu item that opens a popup explaining every part of the card.
fn how_to_read_item(props: &Props) -> Html {
    let id = props.node.id;
    let onclick = props.on_open.reform(move |_| Some(Popup::Part(id, CardPart::All)));
    item_button("How to read this card", "its timer ring, term, and values", onclick)
}

/// The menu item that opens the inspector at its “Why?” questions.
fn explain_item(props: &Props) -> Html {
    let node = &props.node;
    let hint = if node.program.is_some() {
        "how it got its values"
    } else if node.process.is_some() {
        "how it reached this state"
    } else {
        "how it got its role, log, or keys"
    };

    let onclick = callback(open_inspector(props), move |on_inspect, click| {
        on_inspect.emit(click);
        focus::set_when_rendered(".inspector .why");
    });
    item_button(&format!("Why is {} in this state?", node.id), hint, onclick)
}

/// The menu item that opens the inspector.
fn inspect_item(props: &Props) -> Html {
    let is_real = props.node.process.is_some();
    let hint = if is_real { "everything observed so far" } else { "its state, disk, and clock" };
    item_button(&format!("Show all details of {}", props.node.id), hint, open_inspector(props))
}

/// A click handler that closes the menu and shows the node in the inspector.
fn open_inspector(props: &Props) -> Callback<MouseEvent> {
    let id = props.node.id;
    let on_close = props.on_close.clone();
    props.on_inspect.reform(move |_| {
        on_close.emit(());
        id
    })
}

/// The menu item that opens the list of the node's network links.
fn links_item(props: &Props) -> Html {
    let is_real = props.node.process.is_some();
    let hint = if is_real { "cut or restore a link" } else { "cut a link, add delay or loss" };

    let id = props.node.id;
    let onclick = props.on_open.reform(move |_| Some(Popup::Links(id)));
    item_button("Network links…", hint, onclick)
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
}

/// The actions that stop the node, bring it back, or damage its data.
fn fault_actions(node: &NodeView) -> Vec<ActionItem> {
    let id = node.id;
    let mut items = lifecycle_actions(node);

    if node.process.is_some() && node.program.is_none() {
        items.push(ActionItem::new("Wipe", "kill it and delete its data", Action::Wipe(id)));
    } else if node.status != Status::Down {
        let hint = "leave a disk write half finished";
        items.push(ActionItem::new("Kill", hint, Action::KillTorn(id)));
    }
    items
}

/// The actions that make the node do something that's part of its protocol.
fn operation_actions(props: &Props) -> Vec<ActionItem> {
    let node = &props.node;
    let mut items = Vec::new();

    // A custom program doesn't support the operations of the built-in Raft.
    if let Some(program) = &node.program {
        if node.status == Status::Running && !program.timers.is_empty() {
            let action = Action::Timeout(node.id);
            items.push(ActionItem::new("Time out", "fire its next timer now", action));
        }
        return items;
    }

    add_election_actions(&mut items, props);
    add_snapshot_action(&mut items, node);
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

/// Adds the action that compacts the node's log, if there's anything to compact.
fn add_snapshot_action(items: &mut Vec<ActionItem>, node: &NodeView) {
    let id = node.id;
    let is_up = node.status != Status::Down;
    let is_real = node.process.is_some();

    // Kvorum can't always tell how much a real node has applied, so assume it has entries to
    // compact.
    let can_compact = node.last_applied > node.snapshot || is_real;
    if is_up && can_compact {
        items.push(ActionItem::new("Take snapshot of", "compact its log", Action::Snapshot(id)));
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
    let suffix = match action {
        Action::Transfer(_) => " leader",
        Action::KillTorn(_) => " during a write",
        _ => "",
    };
    let label = format!("{verb} {}{suffix}", props.node.id);

    let on_choose = props.on_action.reform({
        let action = action.clone();
        move |()| action.clone()
    });
    html! { <Permit {action}>{ closing_item(props, &label, hint, on_choose) }</Permit> }
}

/// A menu item that closes the menu, emits `on_choose`, and returns focus to the card's menu
/// button.
fn closing_item(props: &Props, label: &str, hint: &'static str, on_choose: Callback<()>) -> Html {
    let on_close = props.on_close.clone();
    let node = props.node.id;
    let onclick = Callback::from(move |_| {
        on_close.emit(());
        on_choose.emit(());
        focus::set(&format!("#more-{}", node.0));
    });
    item_button(label, hint, onclick)
}

/// A one-line menu item. The hint is its tooltip and its description for screen readers.
fn item_button(label: &str, hint: &'static str, onclick: Callback<MouseEvent>) -> Html {
    html! {
        <button type="button" class="menu-item" title={hint} aria-description={hint} {onclick}>
            { label }
        </button>
    }
}
