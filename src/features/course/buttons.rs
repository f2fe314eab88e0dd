//! The buttons that lessons and challenges share.

use yew::{Callback, Html, html};

use crate::model::guide::request::GuideRequest;

/// A button that emits `ask`.
pub(super) fn button(
    on_ask: &Callback<GuideRequest>,
    ask: GuideRequest,
    words: impl Into<String>,
    title: &'static str,
) -> Html {
    let onclick = on_ask.reform(move |_: web_sys::MouseEvent| ask.clone());
    html! { <button type="button" class="button" {title} {onclick}>{ words.into() }</button> }
}

/// The “Next” button. It stays the same element from step to step, so that it keeps the focus.
pub(super) fn next_button(on_ask: &Callback<GuideRequest>, words: &'static str) -> Html {
    let onclick = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::Next);
    html! {
        <button
            key="next"
            type="button"
            id="guide-next"
            class="button primary"
            title="Enter or PgDn"
            {onclick}
        >
            { words }
        </button>
    }
}

pub(super) fn back_button(on_ask: &Callback<GuideRequest>, disabled: bool) -> Html {
    let onclick = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::Back);
    html! {
        <button
            key="back"
            type="button"
            class="button"
            title="Back to the previous step (PgUp)"
            {disabled}
            {onclick}
        >
            { "Back" }
        </button>
    }
}
