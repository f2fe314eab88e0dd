//! Placeholders for the parts of the app that are loaded on demand, such as the deferred module
//! ([`deferred`]).

use yew::{Callback, Html, MouseEvent, html};

use crate::browser::{deferred, load_failure, offline};
use crate::model::LoadState;

/// Says that a part is loading, or that it failed to load, with a button to retry.
pub(crate) fn placeholder() -> Html {
    if deferred::load_state() != LoadState::Failed {
        return html! { <p class="awaited" role="status">{ "Loading this part of the app…" }</p> };
    }

    let message = if load_failure::is_host_reachable() {
        "This part of the app failed to load. One of its files may be missing from this site. The \
         cluster is still running."
    } else {
        "This part of the app failed to load. The cluster is still running."
    };
    load_failure_alert(message, Callback::from(|_| deferred::load_or_retry()))
}

/// Shows `message` with a button to retry. If retrying can't help because the host has a new
/// version, this offers that version instead.
pub(crate) fn load_failure_alert(message: &'static str, on_retry: Callback<MouseEvent>) -> Html {
    let (label, onclick) = if offline::is_outdated() {
        ("Use the new version", Callback::from(|_| offline::switch_to_new_version()))
    } else {
        ("Try again", on_retry)
    };

    html! {
        <div class="awaited" role="alert">
            <p>{ load_failure::explain(message) }</p>
            <button type="button" class="button" {onclick}>{ label }</button>
        </div>
    }
}
