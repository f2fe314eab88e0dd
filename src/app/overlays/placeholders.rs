//! Placeholders that stand in for the panels and dialogs until the
//! [deferred module](crate::browser::deferred) has loaded.

use yew::{Html, html};

use crate::app::commands::type_ahead;
use crate::model::layout::panels::{self, Panels, Sheet};
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_callback};
use crate::ui::widgets::placeholder::placeholder;

/// Renders a placeholder for the *Faults* panel.
pub(crate) fn controls_placeholder(panels: &Panels) -> Html {
    let is_open = panels.sheet == Some(Sheet::Controls);

    html! {
        <aside class="panel controls" aria-label="Faults" data-open={is_open.to_string()}>
            { placeholder() }
        </aside>
    }
}

/// Renders a placeholder for the *Details* panel.
pub(crate) fn side_placeholder(panels: &Panels) -> Html {
    let is_open = panels.sheet == Some(Sheet::Log);

    html! {
        <div class="side">
            <section class="panel tabs" aria-label="Details" data-open={is_open.to_string()}>
                { placeholder() }
            </section>
        </div>
    }
}

/// Renders a *Loading* dialog, which appears if the user opens a dialog before its code has loaded.
pub(crate) fn dialog_placeholder(session: &Session, panels: &Panels) -> Html {
    let opening = panels.dialog.is_some().then_some(panels.dialog_generation);
    let is_search = panels.dialog == Some(panels::Dialog::Commands);

    html! {
        <Dialog
            class={if is_search { "dialog at-top" } else { "dialog small" }}
            id="loading-title"
            title={if is_search { "Search" } else { "Loading" }}
            {opening}
            on_close={close_callback(session)}
        >
            if is_search { { type_ahead::field(panels.dialog_generation) } }
            { placeholder() }
        </Dialog>
    }
}
