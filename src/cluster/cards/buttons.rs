//! The buttons at the foot of a card.

use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, MouseEvent, Properties, component, html};

use crate::ui::widgets::events::callback;
use crate::ui::widgets::icons::{self, icon};
use crate::ui::widgets::permit::Permit;

#[derive(Properties, PartialEq)]
pub(super) struct ButtonsProps {
    pub(super) id: NodeId,
    /// The words of the button that makes the node a voter, if it needs one.
    pub(super) offer: Option<&'static str>,
    pub(super) menu_open: bool,
    pub(super) on_act: Callback<Action>,
    pub(super) on_menu: Callback<NodeId>,
}

#[component]
pub(super) fn Buttons(props: &ButtonsProps) -> Html {
    let offer =
        |words| action_button(&props.on_act, Action::Add(props.id), words, props.id, "card-offer");
    html! { <>{ props.offer.map(offer) }{ more_button(props) }</> }
}

/// A button with these words and this class, which does something to a node.
pub(super) fn action_button(
    on_act: &Callback<Action>,
    action: Action,
    words: &'static str,
    node: NodeId,
    class: &'static str,
) -> Html {
    let onclick = on_single_click(on_act, &action);
    html! {
        <Permit {action}>
            <button type="button" {class} aria-label={format!("{words} {node}")} {onclick}>
                <span>{ words }</span>
            </button>
        </Permit>
    }
}

/// Ignores the second click of a double click, which would undo the first.
pub(in crate::cluster) fn on_single_click(
    on_act: &Callback<Action>,
    action: &Action,
) -> Callback<MouseEvent> {
    callback((on_act.clone(), action.clone()), |(on_act, action), event: MouseEvent| {
        if event.detail() < 2 {
            on_act.emit(action.clone());
        }
    })
}

fn more_button(props: &ButtonsProps) -> Html {
    let name = format!("Actions for {}", props.id);
    let id = props.id;
    let onclick = props.on_menu.reform(move |_| id);
    html! {
        <button
            type="button"
            class="mini more"
            id={format!("more-{}", props.id.0)}
            aria-label={name.clone()}
            title={name}
            aria-expanded={props.menu_open.to_string()}
            {onclick}
        >
            { icon(icons::MORE) }
        </button>
    }
}
