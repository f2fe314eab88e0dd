//! The menu of a node, which opens beside its card.
//!
//! It begins with what explains, and goes on with every action that can work now. The leader's
//! menu ends with the classic demonstrations. Escape or a click elsewhere closes the menu.

use std::rc::Rc;

use kvorum_playground::demonstrations;
use kvorum_playground::director::Demonstration;
use kvorum_playground::view::{Membership, NodeView, RoleView, Status};
use kvorum_raft::NodeId;
use kvorum_render::geometry::layout::Layout;
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, Properties, component, html, use_context, use_effect_with};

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
    pub(crate) on_act: Callback<Action>,
    pub(crate) on_inspect: Callback<NodeId>,
    pub(crate) on_open: Callback<Option<Popup>>,
    pub(crate) on_close: Callback<()>,
}

/// The width of a column, and the height of an item for a finger and for a mouse.
const WIDTH: f64 = 236.0;
const ITEM: f64 = 44.0;
const LOW_ITEM: f64 = 38.0;

/// On a wider stage the menu has two columns, so that a low window shows all of it.
const MAX_WIDTH_FOR_ONE_COLUMN: f64 = 700.0;

#[component]
pub(crate) fn Menu(props: &Props) -> Html {
    let id = props.node.id;
    let permission = use_context::<PermissionContext>().flatten();
    use_effect_with(id, move |_| focus::set(".menu button"));
    let Some(card) = props.layout.node(id).copied() else {
        return html! { <div hidden=true /> };
    };
    let mut items = items(props);
    // Don't offer actions that a real cluster does not support.
    let real = props.node.process.as_deref();
    let is_possible = |line: &str| {
        real.is_none() || permission.iter().all(|permission| permission.allows_line(line))
    };
    items.retain(|(.., action)| is_possible(&action.to_string()));
    let (links, details) = match real {
        Some(_) => ("cut or restore a link", "everything observed so far"),
        None => ("cut a link, add delay or loss", "its state, disk, and clock"),
    };
    let columns = if props.layout.width > MAX_WIDTH_FOR_ONE_COLUMN { 2 } else { 1 };
    let classics: &[_] = if props.has_demonstrations { &Demonstration::CLASSICS } else { &[] };
    let rows = (items.len() + classics.len() + 4).div_ceil(columns);
    let size =
        (WIDTH * columns as f64, 12.0 + if columns == 2 { LOW_ITEM } else { ITEM } * rows as f64);
    let style = format!("{};--rows:{rows}", beside(&props.layout, &card, size).0);
    let on_key = keys(&props.on_close);
    let on_backdrop = props.on_close.reform(|_| ());
    let on_links = props.on_open.reform(move |_| Some(Popup::Links(id)));
    let on_read = props.on_open.reform(move |_| Some(Popup::Part(id, CardPart::All)));
    let on_inspect = props.on_inspect.reform({
        let on_close = props.on_close.clone();
        move |_| {
            on_close.emit(());
            id
        }
    });
    let actions = items.into_iter().map(|(verb, hint, action)| item(props, verb, hint, action));
    let explain = explain_item(&props.node, &on_inspect);
    html! {
        <>
            <div class="menu-back" onclick={on_backdrop} />
            <div
                class="menu node-menu"
                role="group"
                aria-label={format!("Menu for {id}")}
                {style}
                onkeydown={on_key}
            >
                <button type="button" class="menu-item" onclick={on_read}>
                    { "How to read this card" }
                    <small>{ "its timer ring, term, and values" }</small>
                </button>
                { explain }
                <button type="button" class="menu-item" onclick={on_inspect}>
                    { format!("Inspect {id}…") }
                    <small>{ details }</small>
                </button>
                { for actions }
                if props.layout.nodes.len() > 1 && is_possible("cut") {
                    <button type="button" class="menu-item" onclick={on_links}>
                        { "Network links…" }
                        <small>{ links }</small>
                    </button>
                }
                { for classics.iter().map(|classic| demonstration_item(props, *classic)) }
            </div>
        </>
    }
}

/// Whether this node's menu offers the classic demonstrations.
pub(in crate::cluster) fn has_demonstrations(session: &Session, node: NodeId) -> bool {
    let page = session.page();
    page.offers_demonstrations() && demonstrations::starting_leader(&page.playground) == Some(node)
}

fn demonstration_item(props: &Props, demonstration: Demonstration) -> Html {
    let on_choose = props.session.sender().reform(move |()| demonstration);
    item_button(props, demonstration.label(), demonstration.hint(), on_choose)
}

/// The item that opens the inspector at its “Why?” questions.
fn explain_item(node: &NodeView, on_inspect: &Callback<yew::MouseEvent>) -> Html {
    let id = node.id;
    let explains = if node.program.is_some() {
        "how it got its values"
    } else if node.process.is_some() {
        "how it reached this state"
    } else {
        "how it got its role, log, or keys"
    };
    let on_why = callback(on_inspect.clone(), move |on_inspect, click| {
        on_inspect.emit(click);
        focus::set_when_rendered(".inspector .why");
    });
    html! {
        <button type="button" class="menu-item" aria-description={explains} onclick={on_why}>
            { format!("Explain {id}…") }
            <small aria-hidden="true">{ explains }</small>
        </button>
    }
}

type Item = (&'static str, &'static str, Action);

/// The menu's items for a node in this state, the most wanted first.
fn items(Props { node, membership, has_leader, .. }: &Props) -> Vec<Item> {
    let (status, id) = (node.status, node.id);
    let mut items = Vec::new();
    let kill = ("Kill", "stop its process immediately", Action::Kill(id));
    let crash = ("Crash", "kill it during a disk write", Action::KillTorn(id));
    match status {
        Status::Down => items.push(("Restart", "reload its state from disk", Action::Restart(id))),
        Status::Running => {
            items.extend([kill, ("Pause", "freeze it while messages queue", Action::Pause(id))])
        }
        Status::Paused => {
            items.extend([kill, ("Resume", "continue where it left off", Action::Resume(id))])
        }
    }
    if let Some(program) = &node.program {
        if status == Status::Running && !program.timers.is_empty() {
            items.push(("Time out", "fire its next timer now", Action::Timeout(id)));
        }
        if status != Status::Down {
            items.push(crash);
        }
        return items;
    }
    let has_vote = !node.is_learner
        && *membership == Membership::Member
        && node.role != Some(RoleView::Joining);
    let leads = matches!(node.role, Some(RoleView::Leader | RoleView::OldLeader));
    if status == Status::Running && has_vote && !leads {
        items.push(("Time out", "fire its election timer now", Action::Timeout(id)));
        if *has_leader {
            items.push(("Make", "transfer leadership to it", Action::Transfer(id)));
        }
    }
    if status != Status::Down && (node.last_applied > node.snapshot || node.process.is_some()) {
        items.push(("Take snapshot of", "compact its log", Action::Snapshot(id)));
    }
    if node.process.is_some() {
        items.push(("Wipe", "kill it and delete its data", Action::Wipe(id)));
    } else if status != Status::Down {
        items.push(crash);
    }
    let is_only_voter = node.config.as_ref().is_some_and(|config| config.voters() == [id]);
    if node.is_learner {
        items.push(("Promote", "let it vote once it's caught up", Action::Add(id)));
    } else if *membership == Membership::NotJoined {
        items.push(("Add", "try joining the cluster again", Action::Add(id)));
    } else if has_vote && !is_only_voter {
        items.push(("Demote", "make it a non-voting member", Action::Demote(id)));
    }
    // The refusal to remove the last node explains itself.
    items.push(("Remove", "take it out of the cluster", Action::Remove(id)));
    items
}

fn item(props: &Props, verb: &'static str, hint: &'static str, action: Action) -> Html {
    let role = if matches!(action, Action::Transfer(_)) { " leader" } else { "" };
    let name = format!("{verb} {}{role}", props.node.id);
    let on_choose = props.on_act.reform({
        let action = action.clone();
        move |()| action.clone()
    });
    html! { <Permit {action}>{ item_button(props, &name, hint, on_choose) }</Permit> }
}

/// An item that closes the menu and returns the focus to the button that opened it.
fn item_button(props: &Props, name: &str, hint: &'static str, on_choose: Callback<()>) -> Html {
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
            { name }
            <small aria-hidden="true">{ hint }</small>
        </button>
    }
}
