//! The differences between node states: since a pinned instant, or between two nodes.
//!
//! Equal values are left out. The chosen nodes are stored in the view choices, so that they survive
//! a switch to the stage.

use kvorum_playground::view::{NodeDifference, PinView};
use kvorum_playground::{DiffBase, Input};
use kvorum_raft::NodeId;
use kvorum_render::format::clock::clock_text;
use kvorum_sim::counts::counted;
use yew::{Callback, Html, Properties, component, html, use_force_update};

use crate::ui::session::Session;
use crate::ui::view_choices::{ComparedNodes, ViewChoices};
use crate::ui::widgets::difference_table::difference;
use crate::ui::widgets::events::field_value;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) choices: ViewChoices,
    pub(crate) nodes: Vec<NodeId>,
    /// Incremented when there are new events, to trigger a render.
    pub(crate) feed: u64,
}

#[component]
pub(crate) fn Differences(props: &Props) -> Html {
    let Props { session, choices, nodes, .. } = props;
    let update = use_force_update();
    let on_choice = Callback::from(move |()| update.force_update());
    let ComparedNodes { who, with } = choices.get().compared;
    let known = |id: &NodeId| nodes.contains(id);
    let (who, with) = (who.filter(known), with.filter(known));
    let pin = session.playground().pin();
    let whats = ("Node to compare", "All nodes", who);
    let withs = ("Compare with", "the pinned moment", with);
    let who_chooser =
        chooser(choices, nodes, whats, &on_choice, |compared, chosen| compared.who = chosen);
    let with_chooser =
        chooser(choices, nodes, withs, &on_choice, |compared, chosen| compared.with = chosen);
    html! {
        <div class="differences">
            <div class="differences-tools">
                { who_chooser }
                <span>{ "compared with" }</span>
                { with_chooser }
                { pinning(session, pin.as_ref()) }
            </div>
            { result(session, who, with, pin.as_ref()) }
        </div>
    }
}

/// A select with the option `first`, followed by the nodes.
fn chooser(
    choices: &ViewChoices,
    nodes: &[NodeId],
    (name, first, chosen): (&'static str, &'static str, Option<NodeId>),
    on_choice: &Callback<()>,
    set: fn(&mut ComparedNodes, Option<NodeId>),
) -> Html {
    let onchange = {
        let (choices, on_choice) = (choices.clone(), on_choice.clone());
        Callback::from(move |event: yew::Event| {
            let chosen = field_value(event).parse().ok().map(NodeId);
            choices.change(|choices| set(&mut choices.compared, chosen));
            on_choice.emit(());
        })
    };
    let option = |id: &NodeId| {
        html! {
            <option
                translate="no"
                key={id.0}
                value={id.0.to_string()}
                selected={chosen == Some(*id)}
            >
                { id.to_string() }
            </option>
        }
    };
    html! {
        <select aria-label={name} {onchange}>
            <option key="first" value="" selected={chosen.is_none()}>{ first }</option>
            { for nodes.iter().map(option) }
        </select>
    }
}

/// The buttons that pin the current instant, go to the pin, and remove it.
fn pinning(session: &Session, pin: Option<&PinView>) -> Html {
    let send = |input| session.on_click(input);
    let is_shown = pin.is_some_and(|pin| pin.is_shown);
    html! {
        <div class="differences-pin">
            <button
                type="button"
                class="button"
                onclick={send(Input::Pin(true))}
                disabled={is_shown}
                title="Compare other moments with this one (Shift+p)"
            >
                { "Pin this moment" }
            </button>
            if let Some(pin) = pin {
                <button
                    type="button"
                    class="button"
                    onclick={send(Input::Return(pin.spot))}
                    disabled={is_shown}
                >
                    { "Go to pin" }
                </button>
                <button type="button" class="button" onclick={send(Input::Pin(false))}>
                    { "Unpin" }
                </button>
                <span>{ format!("Pinned: {} in branch {}", clock_text(pin.at), pin.branch) }</span>
            }
        </div>
    }
}

fn result(
    session: &Session,
    who: Option<NodeId>,
    with: Option<NodeId>,
    pin: Option<&PinView>,
) -> Html {
    let now = clock_text(session.now());
    let (with, other) = match (with, pin) {
        (Some(node), _) => (DiffBase::Node(node), node.to_string()),
        (None, Some(pin)) => (DiffBase::Pin, format!("pinned ({})", clock_text(pin.at))),
        (None, None) => {
            return html! {
                <p class="differences-words">
                    { "To see what changes over time, pin this moment and then jump to another \
                       one. You can also compare two nodes." }
                </p>
            };
        }
    };
    let nodes = session.playground().differences(who, with);
    let whose = who.map_or("any node".to_string(), |who| who.to_string());
    let words = match (nodes.len(), pin.filter(|_| with == DiffBase::Pin)) {
        (0, Some(pin)) if pin.is_shown => {
            format!("You're at the pinned moment ({now}). Jump to another one to see what changed.")
        }
        (0, Some(_)) => {
            format!("Nothing changed on {whose} between the {other} and current ({now}) moments.")
        }
        (0, None) if who.is_some_and(|who| with == DiffBase::Node(who)) => {
            format!("You're comparing {whose} with itself, so there are no differences.")
        }
        (0, None) => format!("There are no differences between {whose} and {other} at {now}."),
        (count, _) => format!(
            "{} at {now}. Only the differences are shown.",
            counted(count as u64, "node differs", "nodes differ")
        ),
    };
    let table = |node: &NodeDifference| {
        let shown = match with {
            DiffBase::Pin => format!("current ({now})"),
            DiffBase::Node(_) => node.id.to_string(),
        };
        difference(node, &other, &shown)
    };
    html! {
        <>
            <p class="differences-words" role="status">{ words }</p>
            <div class="differences-nodes" tabindex="0" role="group" aria-label="Differences">
                { for nodes.iter().map(table) }
            </div>
        </>
    }
}
