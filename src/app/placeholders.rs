//! The placeholders of the panels and dialogs, while the deferred module ([`deferred`]) is loading.

use yew::{Html, html};

use crate::model::layout::panels::{Panels, Sheet};
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_button, closer};
use crate::ui::widgets::placeholder::placeholder;

pub(super) fn controls_placeholder(panels: &Panels) -> Html {
    let is_open = panels.sheet == Some(Sheet::Controls);
    html! {
        <aside class="panel controls" aria-label="Faults" data-open={is_open.to_string()}>
            { placeholder() }
        </aside>
    }
}

pub(super) fn side_placeholder(panels: &Panels) -> Html {
    let is_open = matches!(panels.sheet, Some(Sheet::Log | Sheet::Request));
    html! {
        <div class="side">
            <section
                class="panel tabs"
                aria-label="Requests and events"
                data-open={is_open.to_string()}
            >
                { placeholder() }
            </section>
        </div>
    }
}

pub(super) fn dialog_placeholder(session: &Session, panels: &Panels) -> Html {
    let on_close = closer(session);
    html! {
        <Dialog
            class="dialog small"
            title="Loading"
            opening={panels.dialog.map(|_| panels.opening)}
            on_close={&on_close}
        >
            { placeholder() }
            <div class="row dialog-foot">{ close_button(&on_close) }</div>
        </Dialog>
    }
}
