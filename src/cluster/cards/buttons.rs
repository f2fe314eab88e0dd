//! The buttons in a card's footer.

use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, MouseEvent, Properties, component, html};

use crate::ui::widgets::events::callback;
use crate::ui::widgets::icons::{self, icon};
use crate::ui::widgets::permit::Permit;

#[derive(Properties, PartialEq)]
pub(super) struct ButtonsProps {
    pub(super) id: NodeId,
    /// The label of the button that makes the node a voter, or `None` to leave that button out.
    pub(super) join_label: Option<&'static str>,
    pub(super) menu_open: bool,
    pub(super) on_action: Callback<Action>,
    pub(super) on_menu: Callback<NodeId>,
}

/// The button that makes the node a voter, if it needs one, and the button that opens its menu.
#[component]
pub(super) fn Buttons(props: &ButtonsProps) -> Html {
    let join_button = props.join_label.map(|label| {
        action_button(&props.on_action, Action::Add(props.id), label, props.id, "card-offer")
    });
    html! { <>{ join_button }{ menu_button(props) }</> }
}

/// A button that performs `action`. Every card has the same buttons, so the accessible name also
/// says which node this one affects, as in "Kill n1".
pub(super) fn action_button(
    on_action: &Callback<Action>,
    action: Action,
    label: &'static str,
    node: NodeId,
    class: &'static str,
) -> Html {
    let onclick = on_single_click(on_action, &action);
    html! {
        <Permit {action}>
            <button type="button" {class} aria-label={format!("{label} {node}")} {onclick}>
                <span>{ label }</span>
            </button>
        </Permit>
    }
}

/// A click handler that emits `action` but ignores the second click of a double click. By then, a
/// button such as *Kill* has turned into *Restart*, so that click would undo the first.
pub(in crate::cluster) fn on_single_click(
    on_action: &Callback<Action>,
    action: &Action,
) -> Callback<MouseEvent> {
    callback((on_action.clone(), action.clone()), |(on_action, action), event: MouseEvent| {
        let click_count = event.detail();
        if click_count < 2 {
            on_action.emit(action.clone());
        }
    })
}

/// The button that opens and closes the node's menu.
fn menu_button(props: &ButtonsProps) -> Html {
    let label = format!("Actions for {}", props.id);
    let id = props.id;
    let onclick = props.on_menu.reform(move |_| id);

    html! {
        <button
            type="button"
            class="mini more"
            id={format!("more-{}", props.id.0)}
            aria-label={label.clone()}
            title={label}
            aria-expanded={props.menu_open.to_string()}
            {onclick}
        >
            { icon(icons::MORE) }
        </button>
    }
}
