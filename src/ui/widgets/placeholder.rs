//! Placeholders for the parts of the page that are in the deferred module ([`deferred`]).

use yew::{Html, html};

use crate::browser::deferred;
use crate::model::LoadState;

/// Says that a part is loading, or that it failed to load, with a button to retry.
pub(crate) fn placeholder() -> Html {
    if deferred::load_state() != LoadState::Failed {
        return html! { <p class="awaited" role="status">{ "Loading this part of the app…" }</p> };
    }
    let onclick = |_: web_sys::MouseEvent| deferred::load_or_retry();
    html! {
        <div class="awaited" role="alert">
            <p>{ "This part of the app failed to load. The cluster is still running." }</p>
            <button type="button" class="button" {onclick}>{ "Try again" }</button>
        </div>
    }
}
