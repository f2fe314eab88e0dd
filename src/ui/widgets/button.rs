//! A button that has only a label.

use yew::{Callback, Html, MouseEvent, html};

pub(crate) fn plain_button(
    class: &'static str,
    label: &str,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! { <button type="button" {class} {onclick}>{ label }</button> }
}
