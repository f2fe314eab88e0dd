//! The card of a link, whose two directions can be cut, slowed down, made lossy and mended, and the
//! list of the links of a node, for users who can't point at one.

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
use crate::model::layout::main_view::Popup;
use crate::ui::widgets::dialog::close_button;
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::popup::{PLACE, beside, keys};
use crate::ui::widgets::settings::{CHANCES, LATENCIES, chance, percent, single, span};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) layout: Rc<Layout>,
    /// The link's two directions, each with whether it is cut.
    pub(crate) ways: [(LinkView, bool); 2],
    /// The network's defaults for links without settings of their own.
    pub(crate) network: NetworkView,
    pub(crate) on_act: Callback<Action>,
    pub(crate) on_close: Callback<()>,
}

const SIZE: (f64, f64) = (268.0, 330.0);

/// One direction of a link: its own settings, or else the network's defaults.
pub(crate) fn direction_of(
    links: &[LinkView],
    network: &NetworkView,
    from: NodeId,
    to: NodeId,
) -> LinkView {
    let own = links.iter().find(|link| (link.from, link.to) == (from, to));
    let NetworkView { latency, loss, duplicate, .. } = *network;
    own.copied().unwrap_or(LinkView { from, to, latency, loss, duplicate })
}

#[component]
pub(crate) fn LinkCard(props: &Props) -> Html {
    let [(there, _), (back, _)] = props.ways;
    let (a, b) = (there.from, there.to);
    use_effect_with((a, b), |_| focus::set(&format!("{PLACE} button")));
    let ends = message_path::link(&props.layout, a, b).unwrap_or_default();
    let (x, y) = ((ends.0.0 + ends.1.0) / 2.0, (ends.0.1 + ends.1.1) / 2.0);
    let (style, _) = beside(&props.layout, &Rect::around(x, y, (28.0, 28.0)), SIZE);
    let is_cut = props.ways.iter().any(|(_, cut)| *cut);
    let all = |name: &'static str, actions: Vec<Action>| {
        let (last, on_act) = (actions.last().cloned(), props.on_act.clone());
        let onclick = Callback::from(move |_| {
            for action in &actions {
                on_act.emit(action.clone());
            }
        });
        let disabled = last.is_none();
        let button =
            html! { <button type="button" class="button" {disabled} {onclick}>{ name }</button> };
        match last {
            Some(action) => html! { <Permit {action}>{ button }</Permit> },
            None => button,
        }
    };
    let both = |make: fn(NodeId, NodeId) -> Action| {
        [there, back].map(|way| make(way.from, way.to)).to_vec()
    };
    let mends = both(|from, to| Action::Mend { from, to });
    let cuts = both(|from, to| Action::Cut { from, to });
    html! {
        <section
            class="menu fault-card"
            role="dialog"
            aria-label={format!("Link between {a} and {b}")}
            {style}
            onkeydown={keys(&props.on_close)}
        >
            <h3>{ format!("{a} ↔ {b}") }<small>{ "set each direction separately" }</small></h3>
            { for props.ways.iter().map(|(way, cut)| one_way(props, way, *cut)) }
            <div class="fault-buttons">
                if is_cut {
                    { all("Restore both ways", mends) }
                } else {
                    { all("Cut both ways", cuts) }
                }
                { all("Back to normal", normal(props)) }
                { close_button(&props.on_close) }
            </div>
        </section>
    }
}

/// The actions that mend the link and reset it to the network's defaults; empty if it is normal.
fn normal(props: &Props) -> Vec<Action> {
    let NetworkView { latency, loss, duplicate, .. } = props.network;
    let change = LinkChange {
        latency: Some(latency),
        loss: Chance::from_ppm(loss),
        duplicate: Chance::from_ppm(duplicate),
    };
    let mut actions = Vec::new();
    for (way, is_cut) in &props.ways {
        let (from, to) = (way.from, way.to);
        let is_own = (way.latency, way.loss, way.duplicate) != (latency, loss, duplicate);
        if *is_cut {
            actions.push(Action::Mend { from, to });
        }
        if is_own {
            actions.push(Action::Link { from, to, change });
        }
    }
    actions
}

fn one_way(props: &Props, way: &LinkView, cut: bool) -> Html {
    let (from, to) = (way.from, way.to);
    let name = format!("{from} → {to}");
    let change = move |change| Action::Link { from, to, change };
    let on_latency = props.on_act.reform(move |latency: Duration| {
        change(LinkChange { latency: Some((latency, latency)), ..LinkChange::default() })
    });
    let on_loss = props.on_act.reform(move |percent| {
        change(LinkChange { loss: chance(percent), ..LinkChange::default() })
    });
    let action = if cut { Action::Mend { from, to } } else { Action::Cut { from, to } };
    let on_cut = {
        let action = action.clone();
        props.on_act.reform(move |_| action.clone())
    };
    let verb = if cut { "Restore" } else { "Cut" };
    let loss = percent(way.loss);
    let latency_label = format!("Latency {name}");
    let latency = latency_words(way.latency);
    html! {
        <fieldset key={name.clone()} class="one-way" data-cut={cut.to_string()}>
            <legend>{ &name }{ if cut { " is cut" } else { "" } }</legend>
            <Permit {action}>
                <button type="button" class="button" onclick={on_cut}>
                    { format!("{verb} {name}") }
                </button>
            </Permit>
            <Permit action={change(LinkChange::default())}>
                { span(latency_label, &LATENCIES, way.latency.1, &latency, &on_latency) }
                { single(format!("Loss {name}"), &CHANCES, loss, &format!("{loss} %"), on_loss) }
            </Permit>
        </fieldset>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct ListProps {
    pub(crate) layout: Rc<Layout>,
    pub(crate) node: NodeId,
    pub(crate) cuts: Vec<(NodeId, NodeId)>,
    pub(crate) links: Vec<LinkView>,
    pub(crate) on_open: Callback<Option<Popup>>,
}

/// The links of a node as a list.
#[component]
pub(crate) fn LinkList(props: &ListProps) -> Html {
    let ListProps { layout, node, cuts, links, on_open } = props;
    let node = *node;
    use_effect_with(node, |_| focus::set(&format!("{PLACE} button")));
    let Some(card) = layout.node(node) else {
        return html! { <div hidden=true /> };
    };
    let item = |other: NodeId| {
        let ways = [(node, other), (other, node)];
        let state = match ways.map(|way| cuts.contains(&way)) {
            [true, true] => "cut both ways",
            [true, false] => "outgoing direction cut",
            [false, true] => "incoming direction cut",
            [false, false] if links.iter().any(|link| ways.contains(&(link.from, link.to))) => {
                "slow or lossy"
            }
            [false, false] => "normal",
        };
        let opened = Popup::Link(node.min(other), node.max(other));
        let onclick = on_open.reform(move |_| Some(opened));
        html! {
            <button key={other.0} type="button" class="menu-item" {onclick}>
                { format!("Link to {other}") }
                <small>{ state }</small>
            </button>
        }
    };
    let on_close = on_open.reform(|()| None);
    let on_backdrop = on_close.reform(|_| ());
    let others = layout.nodes.keys().copied().filter(|other| *other != node);
    let (style, _) = beside(layout, card, SIZE);
    html! {
        <>
            <div class="menu-back" onclick={on_backdrop} />
            <div
                class="menu link-list"
                role="group"
                aria-label={format!("Network links for {node}")}
                {style}
                onkeydown={keys(&on_close)}
            >
                { for others.map(item) }
            </div>
        </>
    }
}
