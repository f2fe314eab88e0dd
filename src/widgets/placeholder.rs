//! Placeholders for the parts of the page that are in the deferred module ([`deferred`]).

use yew::prelude::{Callback, Html, Properties, component, html};

use crate::browser::deferred;
use crate::model::LoadState;
use crate::widgets::dialog::{close_button, use_dialog};

/// Says that a part is loading, or that it failed to load, with a button to retry.
pub(crate) fn placeholder() -> Html {
    if deferred::load_state() != LoadState::Failed {
        return html! { <p class="awaited" role="status">{ "One moment: this part of the page is loading." }</p> };
    }
    let onclick = |_: web_sys::MouseEvent| deferred::load_or_retry();
    html! {
        <div class="awaited" role="alert">
            <p>{ "This part of the page could not be loaded. The cluster keeps running." }</p>
            <button type="button" class="button" {onclick}>{ "Try again" }</button>
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) is_open: bool,
    /// Only triggers a render when it changes.
    pub(crate) load_state: LoadState,
    pub(crate) on_close: Callback<()>,
}

/// The placeholder for any dialog.
#[component]
pub(crate) fn PlaceholderDialog(props: &Props) -> Html {
    let dialog = use_dialog(props.is_open, &props.on_close);
    html! {
        <dialog class="dialog small" ref={dialog} aria-label="Loading">
            { placeholder() }
            <div class="row dialog-foot">
                { close_button(&props.on_close) }
            </div>
        </dialog>
    }
}
