//! Modal dialogs: the hook that opens them, and their common parts.

use gloo_events::EventListener;
use web_sys::HtmlDialogElement;
use yew::prelude::{Callback, Html, NodeRef, html};
use yew::{TargetCast, use_effect_with, use_memo, use_mut_ref, use_node_ref};

use crate::browser::page;

/// Keeps the referenced dialog element open or closed according to `is_open`. Calls `on_close` if the browser closes it, as
/// for Escape.
#[yew::hook]
pub(crate) fn use_dialog(is_open: bool, on_close: &Callback<()>) -> NodeRef {
    let dialog = use_node_ref();
    let latest = use_mut_ref(Callback::noop);
    latest.replace(on_close.clone());
    // Yew may render twice before it runs an effect. A dialog that was closed and opened in between has changed too.
    let changes = use_mut_ref(|| 0_u32);
    let change = *use_memo(is_open, |_| changes.replace_with(|count| count.wrapping_add(1)));
    use_effect_with((is_open, dialog.clone(), change), |(is_open, dialog, _)| {
        let on_close = Callback::from(move |()| {
            let on_close = latest.borrow().clone();
            on_close.emit(());
        });
        let modal = dialog.cast().filter(|_| *is_open).map(|it| Modal::show(it, &on_close));
        || drop(modal)
    });
    dialog
}

/// A dialog element that is open until this is dropped.
struct Modal {
    dialog: HtmlDialogElement,
    _listeners: [EventListener; 2],
}

impl Modal {
    fn show(dialog: HtmlDialogElement, on_close: &Callback<()>) -> Self {
        drop(dialog.show_modal());
        // Escape sends `cancel` at once, while the dialog is open, so the next key can open it again. `close` arrives a frame
        // later, and is outdated if the dialog is open by then.
        let listeners = [("cancel", true), ("close", false)].map(|(name, is_open)| {
            let on_close = on_close.clone();
            EventListener::new(&dialog, name, move |event| {
                // A file field inside the dialog sends `cancel` too.
                let target = event.target_dyn_into::<HtmlDialogElement>();
                if target.is_some_and(|dialog| dialog.open() == is_open) {
                    on_close.emit(());
                }
            })
        });
        Self { dialog, _listeners: listeners }
    }
}

impl Drop for Modal {
    /// Closes the dialog before it is removed: only closing returns the focus to the element that had it before.
    fn drop(&mut self) {
        if self.dialog.open() {
            self.dialog.close();
            page::note_focus_moved();
        }
    }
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
