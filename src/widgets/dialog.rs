//! Modal dialogs: the hook that opens them, and their common parts.

use web_sys::HtmlDialogElement;
use yew::prelude::{Callback, Html, NodeRef, html};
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

/// Closes the dialog at once, and not with the next render. Closing restores the focus, and must do so before the action that
/// the user has chosen in the dialog moves it.
pub(crate) fn close_now(dialog: &NodeRef) {
    if let Some(dialog) = dialog.cast::<HtmlDialogElement>() {
        dialog.close();
    }
}

/// Like [`after_close`], but first closes the dialog at once.
pub(crate) fn close_then<T: 'static>(
    dialog: &NodeRef,
    on_close: &Callback<()>,
    then: &Callback<T>,
) -> Callback<T> {
    let dialog = dialog.clone();
    after_close(&on_close.reform(move |()| close_now(&dialog)), then)
}

/// The head of a dialog: its title, and the button that closes it.
pub(crate) fn head(id: &'static str, title: &str, on_close: &Callback<()>) -> Html {
    html! { <div class="dialog-head"><h2 {id}>{ title }</h2>{ close_button(on_close) }</div> }
}

pub(crate) fn close_button(on_close: &Callback<()>) -> Html {
    html! { <button type="button" class="button" onclick={on_close.reform(|_| ())}>{ "Close" }</button> }
}

/// A callback that reports the closing, and then calls `then`.
pub(crate) fn after_close<T: 'static>(on_close: &Callback<()>, then: &Callback<T>) -> Callback<T> {
    let on_close = on_close.clone();
    then.reform(move |value| {
        on_close.emit(());
        value
    })
}
