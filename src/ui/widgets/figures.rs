//! The ways from a dialog to the blackboard.

use kvorum_board::FIGURES;
use yew::{Callback, Html, html};

use crate::model::keys::Shortcut;

pub(crate) fn figures(on_choose: &Callback<Shortcut>) -> Html {
    let button = |words: &'static str, title: &'static str, figure: Option<usize>| {
        let onclick = on_choose.reform(move |_| Shortcut::Blackboard(figure));
        html! { <button type="button" class="button" {title} {onclick}>{ words }</button> }
    };
    let about_typing = "See whether Raft could produce your logs, who could win an election, and \
        which entries are safe";
    let figure_buttons = FIGURES
        .iter()
        .enumerate()
        .map(|(place, figure)| button(figure.name, figure.about, Some(place)));
    html! {
        <div class="row board-links" role="group" aria-label="Blackboard">
            <span class="quiet">{ "Blackboard:" }</span>
            { button("Enter your own logs…", about_typing, None) }
            { for figure_buttons }
        </div>
    }
}
