//! Helpers for the rows in the lists of saved runs and export formats.

use web_sys::MouseEvent;
use yew::{Callback, Html, html};

use crate::browser::download::saved_status;

/// Renders a row that describes a format, and ends with the controls that produce it.
pub(super) fn item(title: &'static str, description: impl Into<Html>, controls: Html) -> Html {
    let description: Html = description.into();
    html! { <li><div><b>{ title }</b><small>{ description }</small></div>{ controls }</li> }
}

/// Renders a button at the end of a row. Many rows have the same `text`, so `aria_label` tells
/// screen reader users what this button acts on.
pub(super) fn row_button(
    text: &'static str,
    aria_label: String,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! {
        <button type="button" class="button compact" {onclick} aria-label={aria_label}>
            { text }
        </button>
    }
}

pub(super) fn saved_as_status(file: &str) -> String {
    saved_status(format!("Saved as {file}."))
}
