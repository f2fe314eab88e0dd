//! The placeholders of the panels and dialogs, while the deferred module ([`deferred`]) is loading.

use yew::prelude::{Callback, Html, html};

use crate::browser::deferred;
use crate::model::panels::{Panels, Sheet};
use crate::widgets::placeholder::{PlaceholderDialog, placeholder};

pub(super) fn controls_placeholder(panels: &Panels) -> Html {
    let is_open = panels.sheet == Some(Sheet::Controls);
    html! {
        <aside class="panel controls" aria-label="Faults" data-open={is_open.to_string()}>{ placeholder() }</aside>
    }
}

pub(super) fn side_placeholder(panels: &Panels) -> Html {
    let is_open = matches!(panels.sheet, Some(Sheet::Log | Sheet::Request));
    html! {
        <div class="side">
            <section class="panel tabs" aria-label="Requests and events" data-open={is_open.to_string()}>{ placeholder() }</section>
        </div>
    }
}

pub(super) fn dialog_placeholder(is_open: bool, on_close: &Callback<()>) -> Html {
    html! {
        <PlaceholderDialog {is_open} load_state={deferred::load_state()} on_close={on_close.clone()} />
    }
}
