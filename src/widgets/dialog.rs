//! Modal dialogs: the hook that opens them, and their common parts.

use web_sys::HtmlDialogElement;
use yew::prelude::{Callback, Event, Html, NodeRef, html};
use yew::{TargetCast, use_effect_with, use_memo, use_mut_ref, use_node_ref};

use crate::browser::page;

/// Keeps the referenced dialog element open or closed according to `is_open`.
#[yew::hook]
pub(crate) fn use_dialog(is_open: bool) -> NodeRef {
    let dialog = use_node_ref();
    // Yew may render twice before it runs an effect. A dialog that was closed and opened in between has changed too.
    let changes = use_mut_ref(|| 0_u32);
    let change = *use_memo(is_open, |_| changes.replace_with(|count| count.wrapping_add(1)));
    use_effect_with((is_open, dialog.clone(), change), |(is_open, dialog, _)| {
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

/// The handler of a dialog's `close` event. That event arrives late, and is ignored if the dialog is open again by then.
pub(crate) fn closed(on_close: &Callback<()>) -> Callback<Event> {
    let on_close = on_close.clone();
    Callback::from(move |event: Event| {
        if event.target_dyn_into::<HtmlDialogElement>().is_some_and(|dialog| !dialog.open()) {
            on_close.emit(());
        }
    })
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
