//! The header's buttons for the drawers beside the cluster view and for the code editor.

use yew::{Html, MouseEvent, html};

use crate::browser::viewport::has_sheets;
use crate::model::layout::appearance::AppearanceMessage;
use crate::model::layout::screen::{Drawer, Mode};
use crate::ui::session::Session;

/// Renders the *Code*, *Faults*, and *Details* buttons. *Code* only closes the editor, so it's
/// hidden unless the user can edit the nodes' program and the editor is open.
pub(super) fn drawer_buttons(session: &Session, mode: Mode, can_edit_code: bool) -> Html {
    let is_editor_open = can_edit_code && mode == Mode::Code;
    let faults_title = "Control the network, partitions, random faults, and timers (q)";
    let details_title = "See requests, events, log entries, checks, and other views";

    html! {
        <>
            <button
                type="button"
                class="button text drawer code-button"
                hidden={!is_editor_open}
                aria-expanded="true"
                title="Close the editor"
                onclick={session.on_click(AppearanceMessage::Code)}
            >
                { "Code" }
            </button>
            { toggle_button(session, mode, Drawer::Faults, "Faults", faults_title) }
            { toggle_button(session, mode, Drawer::Details, "Details", details_title) }
        </>
    }
}

/// Renders a button that opens or closes a drawer.
fn toggle_button(
    session: &Session,
    mode: Mode,
    drawer: Drawer,
    label: &'static str,
    title: &'static str,
) -> Html {
    let onclick = session.sender().reform(move |_: MouseEvent| {
        // A narrow screen has no room beside the cluster view, so the drawer opens as a sheet.
        if has_sheets() {
            AppearanceMessage::Sheet(drawer)
        } else {
            AppearanceMessage::Drawer(drawer)
        }
    });

    html! {
        <button
            type="button"
            class="button text drawer"
            aria-expanded={mode.has(drawer).to_string()}
            {title}
            {onclick}
        >
            { label }
        </button>
    }
}
