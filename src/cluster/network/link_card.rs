//! The popups for network links.
//!
//! A link's card lets the user cut, restore, slow down, or add loss to each direction. The list of
//! a node's links is another way to open those cards, for users who can't point at a link.

use std::rc::Rc;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_playground::view::{LinkView, NetworkView};
use kvorum_raft::NodeId;
use kvorum_render::format::durations::latency_words;
use kvorum_render::geometry::layout::{Layout, Rect};
use kvorum_render::geometry::message_path;
use kvorum_sim::cluster::{Action, LinkChange};
use yew::{Callback, Html, Properties, component, html, use_effect_with};

use crate::browser::focus;
use crate::cluster::props::ClusterSnapshot;
use crate::model::layout::main_view::Popup;
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::popup::{POPUP_SELECTOR, place_popup, popup_head, popup_key_handler};
use crate::ui::widgets::settings::{
    CHANCE_STOPS, LATENCY_STOPS, chance_from_percent, duration_setting, percent_from_ppm,
    slider_setting,
};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) layout: Rc<Layout>,
    pub(crate) directions: [Direction; 2],
    /// The settings that apply to any link that doesn't have its own.
    pub(crate) defaults: NetworkView,
    pub(crate) on_action: Callback<Action>,
    pub(crate) on_close: Callback<()>,
}

// Widths and heights, in pixels.
const CARD_SIZE: (f64, f64) = (296.0, 440.0);
const LIST_SIZE: (f64, f64) = (216.0, 330.0);
/// The area around a link's midpoint that its card shouldn't cover.
const MIDPOINT_CLEARANCE: (f64, f64) = (28.0, 28.0);
/// The width that a link's card needs beside the link's nodes, including its margins.
const ROOM_FOR_CARD: f64 = CARD_SIZE.0 + 24.0;

/// One direction of a link.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Direction {
    link: LinkView,
    is_cut: bool,
}

impl Direction {
    /// Looks up one direction of a link. If it has no settings of its own, it gets the defaults.
    pub(crate) fn new(view: &ClusterSnapshot, from: NodeId, to: NodeId) -> Self {
        let NetworkView { latency, loss, duplicate, .. } = view.settings;
        let default_link = LinkView { from, to, latency, loss, duplicate };
        let custom_link = view.network.links.iter().find(|link| link.from == from && link.to == to);

        Self {
            link: custom_link.copied().unwrap_or(default_link),
            is_cut: view.network.cuts.contains(&(from, to)),
        }
    }
}

/// Renders the popup for a link, with controls for each direction and for both at once.
#[component]
pub(crate) fn LinkCard(props: &Props) -> Html {
    let LinkView { from: a, to: b, .. } = props.directions[0].link;
    use_effect_with((a, b), |_| focus::set(".one-way button"));

    let (style, _) =
        place_popup(&props.layout, &area_to_keep_clear(&props.layout, a, b), CARD_SIZE);

    let controls =
        props.directions.iter().map(|direction| direction_controls(direction, &props.on_action));
    let is_cut = props.directions.iter().any(|direction| direction.is_cut);
    let restore_both = vec![Action::Mend { from: a, to: b }, Action::Mend { from: b, to: a }];
    let cut_both = vec![Action::Cut { from: a, to: b }, Action::Cut { from: b, to: a }];

    html! {
        <section
            class="popup menu fault-card"
            role="dialog"
            aria-label={format!("Link between {a} and {b}")}
            {style}
            onkeydown={popup_key_handler(&props.on_close)}
        >
            { popup_head(&format!("Link {a} ↔ {b}"), &props.on_close) }
            { for controls }
            <div class="row fault-buttons">
                if is_cut {
                    { action_button("Restore both ways", restore_both, &props.on_action) }
                } else {
                    { action_button("Cut both ways", cut_both, &props.on_action) }
                }
                { action_button("Back to normal", reset_actions(props), &props.on_action) }
            </div>
        </section>
    }
}

/// The area that a link's card shouldn't cover: both of its nodes if the card fits beside them, or
/// else only the link's midpoint.
fn area_to_keep_clear(layout: &Layout, a: NodeId, b: NodeId) -> Rect {
    if let (Some(a), Some(b)) = (layout.node(a), layout.node(b)) {
        let size = ((a.x - b.x).abs() + a.width, (a.y - b.y).abs() + a.height);
        let both = Rect::around((a.x + b.x) / 2.0, (a.y + b.y) / 2.0, size);
        let room_on_right = layout.width - both.left() - both.width;
        if both.left().max(room_on_right) >= ROOM_FOR_CARD {
            return both;
        }
    }

    let ((x1, y1), (x2, y2)) = message_path::link(layout, a, b).unwrap_or_default();
    Rect::around((x1 + x2) / 2.0, (y1 + y2) / 2.0, MIDPOINT_CLEARANCE)
}

/// Renders a button that performs several actions in order. It's disabled if there are no actions,
/// or if the user isn't permitted to perform the last one.
fn action_button(label: &'static str, actions: Vec<Action>, on_action: &Callback<Action>) -> Html {
    let last_action = actions.last().cloned();
    let disabled = actions.is_empty();

    let on_action = on_action.clone();
    let onclick = Callback::from(move |_| {
        for action in &actions {
            on_action.emit(action.clone());
        }
    });

    let button = html! {
        <button type="button" class="button compact" {disabled} {onclick}>{ label }</button>
    };
    match last_action {
        Some(action) => html! { <Permit {action}>{ button }</Permit> },
        None => button,
    }
}

/// Returns the actions that restore both directions of the link and reset them to the network's
/// defaults. The list is empty if the link is already normal.
fn reset_actions(props: &Props) -> Vec<Action> {
    let NetworkView { latency, loss, duplicate, .. } = props.defaults;
    let reset = LinkChange {
        latency: Some(latency),
        loss: Chance::from_ppm(loss),
        duplicate: Chance::from_ppm(duplicate),
    };

    let mut actions = Vec::new();
    for &Direction { link, is_cut } in &props.directions {
        let LinkView { from, to, .. } = link;
        if is_cut {
            actions.push(Action::Mend { from, to });
        }

        let has_custom_settings =
            link.latency != latency || link.loss != loss || link.duplicate != duplicate;
        if has_custom_settings {
            actions.push(Action::Link { from, to, change: reset });
        }
    }
    actions
}

/// Renders the controls for one direction of a link: a button that cuts or restores it, and sliders
/// for its latency and loss.
fn direction_controls(direction: &Direction, on_action: &Callback<Action>) -> Html {
    let Direction { link, is_cut } = *direction;
    let LinkView { from, to, .. } = link;
    let name = format!("{from} → {to}");

    let (verb, toggle_action) = if is_cut {
        ("Restore", Action::Mend { from, to })
    } else {
        ("Cut", Action::Cut { from, to })
    };
    let on_toggle = {
        let action = toggle_action.clone();
        on_action.reform(move |_| action.clone())
    };

    let change_action = move |change| Action::Link { from, to, change };
    let on_latency = on_action.reform(move |latency: Duration| {
        change_action(LinkChange { latency: Some((latency, latency)), ..LinkChange::default() })
    });
    let (_, max_latency) = link.latency;
    let latency_text = latency_words(link.latency);
    let latency_slider = duration_setting(
        format!("Latency {name}"),
        &LATENCY_STOPS,
        max_latency,
        &latency_text,
        &on_latency,
    );

    let on_loss = on_action.reform(move |percent| {
        change_action(LinkChange { loss: chance_from_percent(percent), ..LinkChange::default() })
    });
    let loss = percent_from_ppm(link.loss);
    let loss_slider =
        slider_setting(format!("Loss {name}"), &CHANCE_STOPS, loss, &format!("{loss} %"), on_loss);

    html! {
        <fieldset key={name.clone()} class="one-way" data-cut={is_cut.to_string()}>
            <legend>{ &name }{ if is_cut { " is cut" } else { "" } }</legend>
            <Permit action={toggle_action}>
                <button type="button" class="button compact" onclick={on_toggle}>
                    { format!("{verb} {name}") }
                </button>
            </Permit>
            <Permit action={change_action(LinkChange::default())}>
                { latency_slider }
                { loss_slider }
            </Permit>
        </fieldset>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct ListProps {
    pub(crate) layout: Rc<Layout>,
    pub(crate) node: NodeId,
    pub(crate) cuts: Vec<(NodeId, NodeId)>,
    /// The link directions that have their own settings.
    pub(crate) custom_links: Vec<LinkView>,
    pub(crate) on_open: Callback<Option<Popup>>,
}

/// Renders a menu of a node's links. Choosing a link opens its card.
#[component]
pub(crate) fn LinkList(props: &ListProps) -> Html {
    let ListProps { layout, on_open, .. } = props;
    let node = props.node;
    use_effect_with(node, |_| focus::set(&format!("{POPUP_SELECTOR} button")));

    let Some(card_rect) = layout.node(node) else {
        return html! { <div hidden=true /> };
    };
    let (style, _) = place_popup(layout, card_rect, LIST_SIZE);

    let peers = layout.nodes.keys().copied().filter(|peer| *peer != node);
    let menu_item = |peer: NodeId| {
        let link_popup = Popup::Link(node.min(peer), node.max(peer));
        let onclick = on_open.reform(move |_| Some(link_popup));
        html! {
            <button key={peer.0} type="button" class="menu-item" {onclick}>
                { format!("Link to {peer}") }
                <small>{ link_status(props, peer) }</small>
            </button>
        }
    };

    let on_close = on_open.reform(|()| None);
    let on_backdrop = on_close.reform(|_| ());
    html! {
        <>
            <div class="menu-back" onclick={on_backdrop} />
            <div
                class="popup menu-list menu link-list"
                role="group"
                aria-label={format!("Network links for {node}")}
                {style}
                onkeydown={popup_key_handler(&on_close)}
            >
                { for peers.map(menu_item) }
            </div>
        </>
    }
}

/// Describes the condition of the link between the list's node and `peer`.
fn link_status(props: &ListProps, peer: NodeId) -> &'static str {
    let outgoing = (props.node, peer);
    let incoming = (peer, props.node);
    let has_custom_settings =
        props.custom_links.iter().any(|link| [outgoing, incoming].contains(&(link.from, link.to)));

    match (props.cuts.contains(&outgoing), props.cuts.contains(&incoming)) {
        (true, true) => "cut both ways",
        (true, false) => "outgoing direction cut",
        (false, true) => "incoming direction cut",
        (false, false) if has_custom_settings => "slow or lossy",
        (false, false) => "normal",
    }
}
