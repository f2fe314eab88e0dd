//! The bar that tells and asks: of a lesson, of a challenge, of the tour, or of a class.

use web_sys::KeyboardEvent;
use yew::prelude::{Callback, Html, html};

/// What its parts say. Every kind has the same parts, so that a screen reader knows them.
#[derive(Default)]
pub struct Parts {
    pub title: String,
    /// Which step it is, and small buttons.
    pub beside_title: Html,
    /// What is announced.
    pub text: Html,
    /// What came of it, which is announced too.
    pub outcome: Html,
    pub trouble: Option<String>,
    pub buttons: Html,
    /// What is for the teacher alone.
    pub aside: Html,
}

/// The bar, called `name`. The styles know its kind and its state; it is hidden where it has no kind.
pub fn bar(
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
