//! The header's buttons that open and close the drawers beside the stage, and close the editor.

use yew::{Html, MouseEvent, html};

use crate::browser::page::has_sheets;
use crate::model::layout::appearance::AppearanceMessage;
use crate::model::layout::screen::{Drawer, Mode};
use crate::ui::session::Session;

/// `with_code` says whether the nodes can be given a program.
pub(super) fn drawer_buttons(session: &Session, mode: Mode, with_code: bool) -> Html {
    let drawer = |drawer: Drawer, label: &'static str, title: &'static str| {
        let onclick = session.sender().reform(move |_: MouseEvent| {
            if has_sheets() {
                AppearanceMessage::Sheet(drawer)
            } else {
                AppearanceMessage::Drawer(drawer)
            }
        });
        html! {
            <button
                type="button"
                class="button drawer"
                aria-expanded={mode.has(drawer).to_string()}
                {title}
                {onclick}
            >
                { label }
            </button>
        }
    };
    let about_faults = "Control the network, partitions, random faults, and timers (q)";
    let about_details = "See requests, events, log entries, checks, and other views";
    html! {
        <>
            <button
                type="button"
                class="button drawer code-button"
                hidden={!with_code || mode != Mode::Code}
                aria-expanded="true"
                title="Close the editor"
                onclick={session.on_click(AppearanceMessage::Code)}
            >
                { "Code" }
            </button>
            { drawer(Drawer::Faults, "Faults", about_faults) }
            { drawer(Drawer::Details, "Details", about_details) }
        </>
    }
}
