//! The *Two states* view, which shows how nodes differ from another node or from a pinned moment.
//!
//! Equal values are left out.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::view::{NodeDifference, PinView};
use kvorum_playground::{DiffBase, Input};
use kvorum_raft::NodeId;
use kvorum_render::format::clock::clock_text;
use yew::{Callback, Event, Html, Properties, component, html};

use crate::model::layout::main_view::{ComparedNodes, MainViewMessage};
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::difference_table::difference_table;
use crate::ui::widgets::events::{callback, field_value};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) chosen: ComparedNodes,
    pub(crate) nodes: Vec<NodeId>,
    /// Incremented when there are new events, to trigger a render.
    pub(crate) feed: u64,
}

#[component]
pub(crate) fn DifferencesView(props: &Props) -> Html {
    let Props { session, nodes, .. } = props;

    let chosen = props.chosen;
    let on_choose = session.sender().reform(MainViewMessage::Compare);
    let on_subject = on_choose.reform(move |subject| ComparedNodes { subject, ..chosen });
    let on_base = on_choose.reform(move |base| ComparedNodes { base, ..chosen });

    // A chosen node may have been removed from the cluster since then.
    let subject = chosen.subject.filter(|node| nodes.contains(node));
    let mut base = chosen.base.filter(|node| nodes.contains(node));
    let pin = session.playground().pin();
    if base.is_none() && pin.is_none() {
        base = default_base(props, subject);
    }
    let pin_option = pin.is_some().then_some("the pinned moment");

    html! {
        <div class="diagram differences">
            <div class="row">
                { node_select("Node to compare", Some("All nodes"), nodes, subject, &on_subject) }
                <span>{ "compared with" }</span>
                { node_select("Compare with", pin_option, nodes, base, &on_base) }
                { pin_buttons(session, pin.as_ref(), &on_base) }
            </div>
            { comparison(session, subject, base, pin.as_ref()) }
        </div>
    }
}

/// The node to compare with until the user chooses one or pins a moment. It's the leader if
/// possible, because that's the node that the others are catching up with.
fn default_base(Props { session, nodes, .. }: &Props, subject: Option<NodeId>) -> Option<NodeId> {
    let leader = session.view().summary.leader;
    let mut candidates = leader.iter().chain(nodes).copied();
    candidates.find(|node| Some(*node) != subject).or(subject)
}

/// A drop-down list of the nodes. If there's a `first_option`, choosing it emits `None`.
fn node_select(
    name: &'static str,
    first_option: Option<&'static str>,
    nodes: &[NodeId],
    selected: Option<NodeId>,
    on_select: &Callback<Option<NodeId>>,
) -> Html {
    let onchange = on_select.reform(|event: Event| field_value(event).parse().ok().map(NodeId));

    let first_option = first_option.map(|label| {
        html! { <option key="first" value="" selected={selected.is_none()}>{ label }</option> }
    });
    let node_options = nodes.iter().map(|id| {
        html! {
            <option
                translate="no"
                key={id.0}
                value={id.0.to_string()}
                selected={selected == Some(*id)}
            >
                { id.to_string() }
            </option>
        }
    });
    let options: Html = first_option.into_iter().chain(node_options).collect();

    html! { <select aria-label={name} {onchange}>{ options }</select> }
}

/// The buttons that pin the current moment, go to the pin, and remove it.
fn pin_buttons(
    session: &Session,
    pin: Option<&PinView>,
    on_base: &Callback<Option<NodeId>>,
) -> Html {
    let is_at_pin = pin.is_some_and(|pin| pin.is_shown);
    let on_pin = callback((session.clone(), on_base.clone()), |(session, on_base), _| {
        session.send(Input::Pin(true));
        // Compare with the new pin, even if the user had chosen a node.
        on_base.emit(None);
    });

    html! {
        <>
            <button
                type="button"
                class="button"
                onclick={on_pin}
                disabled={is_at_pin}
                title="Compare other moments with this one (Shift+p)"
            >
                { "Pin this moment" }
            </button>
            if let Some(pin) = pin {
                <button
                    type="button"
                    class="button"
                    onclick={session.on_click(Input::Return(pin.spot))}
                    disabled={is_at_pin}
                >
                    { "Go to pin" }
                </button>
                { plain_button("button", "Unpin", session.on_click(Input::Pin(false))) }
                <span class="quiet">
                    { format!("Pinned: {} in branch {}", clock_text(pin.at), pin.branch) }
                </span>
            }
        </>
    }
}

/// A table for each node that differs from the `base` node, or else from the `pin`. A `subject`
/// limits the comparison to that node.
fn comparison(
    session: &Session,
    subject: Option<NodeId>,
    base: Option<NodeId>,
    pin: Option<&PinView>,
) -> Html {
    let now = clock_text(session.now());
    let (base, base_name) = match (base, pin) {
        (Some(node), _) => (DiffBase::Node(node), node.to_string()),
        (None, Some(pin)) => (DiffBase::Pin, format!("pinned ({})", clock_text(pin.at))),
        // The cluster has no nodes.
        (None, None) => return Html::default(),
    };
    let nodes = session.playground().differences(subject, base);

    let subject_name = subject.map_or("any node".to_string(), |node| node.to_string());
    let is_same_node = subject.map(DiffBase::Node) == Some(base);
    let status = if !nodes.is_empty() {
        let count = counted(nodes.len() as u64, "node differs", "nodes differ");
        format!("{count} at {now}. Only the differences are shown.")
    } else if is_same_node {
        format!("You're comparing {subject_name} with itself, so there are no differences.")
    } else if base != DiffBase::Pin {
        format!("There are no differences between {subject_name} and {base_name} at {now}.")
    } else if pin.is_some_and(|pin| pin.is_shown) {
        format!("You're at the pinned moment ({now}). Move to another one to see what changed.")
    } else {
        format!(
            "Nothing changed on {subject_name} between the {base_name} and current ({now}) moments."
        )
    };
    let offers_play = nodes.is_empty() && !is_same_node && !session.playground().is_playing();

    let table = |node: &NodeDifference| {
        let own_name = match base {
            DiffBase::Pin => format!("current ({now})"),
            DiffBase::Node(_) => node.id.to_string(),
        };
        difference_table(node, &base_name, &own_name)
    };

    html! {
        <>
            <div class={nodes.is_empty().then_some("empty-state")}>
                <p role="status">{ status }</p>
                if offers_play {
                    { plain_button("button", "Continue the run", session.on_click(Input::Play)) }
                }
            </div>
            if !nodes.is_empty() {
                <div class="differences-nodes" tabindex="0" role="group" aria-label="Differences">
                    { for nodes.iter().map(table) }
                </div>
            }
        </>
    }
}
