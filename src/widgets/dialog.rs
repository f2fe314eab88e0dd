//! Modal dialogs: the hook that opens them, and their common parts.

use gloo_events::EventListener;
use web_sys::HtmlDialogElement;
use yew::prelude::{Callback, Html, NodeRef, html};
use yew::{TargetCast, use_effect_with, use_memo, use_mut_ref, use_node_ref};

use crate::browser::page;

/// Keeps the referenced dialog element open or closed according to `is_open`. Calls `on_close` if the browser closes it, as
/// for Escape.
///
/// The browser closes the element at once, but Yew may skip the render in which `is_open` is false. So another `on_close`
/// means another opening, for which the element is opened again.
#[yew::hook]
pub(crate) fn use_dialog(is_open: bool, on_close: &Callback<()>) -> NodeRef {
    use_opening(is_open.then(|| on_close.clone()), on_close)
}

/// The same for a dialog that is open for as long as it is rendered. Its `on_close` may change with every render.
#[yew::hook]
pub(crate) fn use_open_dialog(on_close: &Callback<()>) -> NodeRef {
    let opening = use_memo((), |()| Callback::noop());
    use_opening(Some((*opening).clone()), on_close)
}

#[yew::hook]
fn use_opening(opening: Option<Callback<()>>, on_close: &Callback<()>) -> NodeRef {
    let (dialog, modal) = (use_node_ref(), use_mut_ref(|| None::<Modal>));
    let shown = use_mut_ref(|| None);
    use_effect_with(
        (opening, on_close.clone(), dialog.clone()),
        move |(opening, on_close, dialog)| {
            let is_new = shown.replace(opening.clone()) != *opening;
            let mut modal = modal.borrow_mut();
            match dialog.cast().filter(|_| opening.is_some()) {
                Some(dialog) => {
                    // A second `Modal` would close the dialog when it is dropped.
                    modal
                        .get_or_insert_with(|| Modal { dialog, listeners: None })
                        .show(is_new, on_close)
                }
                None => *modal = None,
            }
        },
    );
    dialog
}

/// A dialog element that is open until this is dropped.
struct Modal {
    dialog: HtmlDialogElement,
    listeners: Option<[EventListener; 2]>,
}

impl Modal {
    fn show(&mut self, is_new_opening: bool, on_close: &Callback<()>) {
        if is_new_opening {
            // This does nothing to an open dialog.
            drop(self.dialog.show_modal());
        }
        // Escape sends `cancel` at once, while the dialog is open, so the next key can open it again. `close` arrives a frame
        // later, and is outdated if the dialog is open by then.
        let listeners = [("cancel", true), ("close", false)].map(|(name, is_open)| {
            let on_close = on_close.clone();
            EventListener::new(&self.dialog, name, move |event| {
                // A file field inside the dialog sends `cancel` too.
                let target = event.target_dyn_into::<HtmlDialogElement>();
                if target.is_some_and(|dialog| dialog.open() == is_open) {
                    on_close.emit(());
                }
            })
        });
        self.listeners = Some(listeners);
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
