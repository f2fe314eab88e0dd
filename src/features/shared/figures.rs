//! The buttons that open the blackboard from a dialog.

use kvorum_board::FIGURES;
use yew::{Callback, Html, html};

use crate::model::keys::Shortcut;

/// Renders a button for entering your own logs, followed by one for each predefined figure.
pub(crate) fn blackboard_buttons(on_choose: &Callback<Shortcut>) -> Html {
    let button = |label: &'static str, title: &'static str, figure: Option<usize>| {
        let onclick = on_choose.reform(move |_| Shortcut::Blackboard(figure));
        html! { <button type="button" class="button" {title} {onclick}>{ label }</button> }
    };

    let own_logs_tooltip = "See whether Raft could produce your logs, who could win an election, \
        and which entries are safe";
    let figure_buttons = FIGURES
        .iter()
        .enumerate()
        .map(|(index, figure)| button(figure.name, figure.about, Some(index)));

    html! {
        <div class="row board-links" role="group" aria-label="Blackboard">
            <span class="quiet">{ "Blackboard:" }</span>
            { button("Enter your own logs…", own_logs_tooltip, None) }
            { for figure_buttons }
        </div>
    }
}
