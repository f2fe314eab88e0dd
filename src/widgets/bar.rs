//! The bar that tells and asks: of a lesson, of a challenge, of the tour, or of a class.

use web_sys::KeyboardEvent;
use yew::prelude::{Callback, Html, html};

/// What its parts say. Every kind has the same parts, so that a screen reader knows them.
#[derive(Default)]
pub(crate) struct Parts {
    pub(crate) title: String,
    /// Which step it is, and small buttons.
    pub(crate) beside_title: Html,
    /// What is announced.
    pub(crate) text: Html,
    /// What came of it, which is announced too.
    pub(crate) outcome: Html,
    pub(crate) trouble: Option<String>,
    pub(crate) buttons: Html,
    /// What is for the teacher alone.
    pub(crate) aside: Html,
}

/// The bar, called `name`. The styles know its kind and its state; it is hidden where it has no kind.
pub(crate) fn bar(
    name: &'static str,
    (kind, state): (Option<&'static str>, &'static str),
    parts: Parts,
    onkeydown: Callback<KeyboardEvent>,
) -> Html {
    html! {
        <section class="guide" aria-label={name} hidden={kind.is_none()} data-kind={kind} data-state={state} {onkeydown}>
            <div class="guide-head"><p class="guide-title"><b>{ parts.title }</b></p>{ parts.beside_title }</div>
            <div class="guide-said">
                <div class="guide-text" role="status">{ parts.text }</div>
                <div class="guide-outcome" role="status">{ parts.outcome }</div>
                <p class="guide-trouble" role="alert">{ parts.trouble }</p>
            </div>
            { parts.buttons }
            { parts.aside }
        </section>
    }
}
