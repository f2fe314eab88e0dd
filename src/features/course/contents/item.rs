//! One item in the list of lessons, with its picture.

use web_sys::MouseEvent;
use yew::{Callback, Html, html};

/// The button that opens one of a chapter's items.
pub(crate) struct ItemButton<'a> {
    /// The number or symbol in front of the title.
    pub(crate) marker: &'a str,
    pub(crate) thumbnail: Html,
    pub(crate) title: &'a str,
    /// Tells screen readers what kind of item this is, because they skip the marker.
    pub(crate) description_prefix: &'a str,
    pub(crate) description: &'a str,
    pub(crate) status: &'a str,
    pub(crate) onclick: Callback<MouseEvent>,
}

impl ItemButton<'_> {
    /// Renders the button. Only the title is its accessible name, and screen readers get the rest
    /// as its description.
    pub(crate) fn render(self) -> Html {
        let Self { marker, thumbnail, title, description_prefix, description, status, onclick } =
            self;
        html! {
            <button
                type="button"
                class="menu-item"
                aria-description={format!("{description_prefix}{description} {status}")}
                {onclick}
            >
                { thumbnail }
                <span>
                    <b><span class="quiet" aria-hidden="true">{ marker }{ " " }</span>{ title }</b>
                    <small aria-hidden="true">{ description }</small>
                    <small class="chapter-state" aria-hidden="true">{ status }</small>
                </span>
            </button>
        }
    }
}
