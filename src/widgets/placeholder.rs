//! Placeholders for the parts of the page that are in the deferred module ([`later`]).

use yew::prelude::{Callback, Html, Properties, component, html};

use crate::browser::later;
use crate::browser::later::Arrival;
use crate::widgets::dialog::use_dialog;

/// Says that a part is loading, or that it failed to load, with a button to retry.
pub(crate) fn awaited() -> Html {
    if later::arrival() != Arrival::Failed {
        return html! { <p class="awaited" role="status">{ "One moment: this part of the page is loading." }</p> };
    }
    let onclick = |_: web_sys::MouseEvent| later::ask_again();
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
    pub(crate) arrival: Arrival,
    pub(crate) on_close: Callback<()>,
}

/// The placeholder for any dialog.
#[component]
pub(crate) fn AwaitedDialog(props: &Props) -> Html {
    let dialog = use_dialog(props.is_open);
    html! {
        <dialog class="dialog small" ref={dialog} onclose={props.on_close.reform(|_: yew::Event| ())} aria-label="Loading">
            { awaited() }
            <div class="row dialog-foot">
                <button type="button" class="button" onclick={props.on_close.reform(|_| ())}>{ "Close" }</button>
            </div>
        </dialog>
    }
}
