//! A hook for modal dialog elements.

use web_sys::HtmlDialogElement;
use yew::prelude::NodeRef;
use yew::{use_effect_with, use_node_ref};

use crate::browser::page;

/// Keeps the referenced dialog element open or closed according to `is_open`.
#[yew::hook]
pub(crate) fn use_dialog(is_open: bool) -> NodeRef {
    let dialog = use_node_ref();
    use_effect_with((is_open, dialog.clone()), |(is_open, dialog)| {
        if let Some(dialog) = dialog.cast::<HtmlDialogElement>() {
            match (*is_open, dialog.open()) {
                (true, false) => drop(dialog.show_modal()),
                (false, true) => close(&dialog),
                _ => {}
            }
        }
        // Close the dialog before it is removed: only closing restores the focus.
        let dialog = dialog.clone();
        move || {
            if let Some(dialog) = dialog.cast::<HtmlDialogElement>().filter(|it| it.open()) {
                close(&dialog);
            }
        }
    });
    dialog
}

/// Closes the dialog. The browser returns the focus to the element that had it before.
fn close(dialog: &HtmlDialogElement) {
    dialog.close();
    page::note_focus_moved();
}
