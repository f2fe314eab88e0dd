//! Modal dialogs.
//!
//! The app normally renders only the dialog that's open, with a new key each time it opens. A
//! dialog that holds unsaved work stays rendered instead, and uses [`Props::opening`] to open and
//! close.
//!
//! A dialog gives the focus to its *Close* button, unless another control has `autofocus`.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_events::EventListener;
use web_sys::{HtmlDialogElement, MouseEvent};
use yew::{
    AttrValue, Callback, Html, Properties, TargetCast, component, html, use_effect_with,
    use_mut_ref, use_node_ref,
};

use crate::browser::{focus, history};
use crate::model::Event;
use crate::model::layout::panels::PanelMessage;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// `dialog`, plus any of the variants in `styles/ui/dialogs.css`, such as `small` or `wide`.
    pub(crate) class: &'static str,
    /// The accessible name.
    pub(crate) title: AttrValue,
    /// The ID for the title's element. If it's set, the dialog shows its title and a *Close*
    /// button.
    #[prop_or_default]
    pub(crate) id: Option<&'static str>,
    /// A number that changes each time the dialog opens, or `None` while it's closed. A flag
    /// wouldn't be enough, because Yew may skip the render between closing and reopening.
    #[prop_or(Some(0))]
    pub(crate) opening: Option<u32>,
    /// Called for the *Close* button, and when the browser closes the dialog, such as for Escape.
    pub(crate) on_close: Callback<()>,
    pub(crate) children: Html,
}

/// The properties of a dialog that stays rendered while it is closed.
#[derive(Properties, PartialEq)]
pub(crate) struct PersistentDialogProps {
    pub(crate) session: Session,
    pub(crate) opening: Option<u32>,
}

/// A modal dialog, which is open for as long as it's rendered with an `opening`.
#[component]
pub(crate) fn Dialog(props: &Props) -> Html {
    let Props { class, title, id, opening, on_close, children } = props;
    let dialog = use_node_ref();

    // The listeners last as long as the dialog is open, but `on_close` can change with any render.
    let latest_on_close = use_mut_ref(Callback::noop);
    latest_on_close.replace(on_close.clone());

    use_effect_with((*opening, dialog.clone()), move |(opening, dialog)| {
        let modal = match (opening, dialog.cast()) {
            (Some(_), Some(element)) => Some(Modal::show(element, &latest_on_close)),
            _ => None,
        };
        || drop(modal)
    });

    html! {
        <dialog
            class={*class}
            ref={dialog}
            aria-labelledby={*id}
            aria-label={id.is_none().then(|| title.clone())}
        >
            if let Some(id) = *id {
                <div class="dialog-head"><h2 {id}>{ title }</h2>{ close_button(on_close) }</div>
            }
            { children.clone() }
        </dialog>
    }
}

/// A dialog element that is open until this is dropped.
struct Modal {
    dialog: HtmlDialogElement,
    _listeners: [EventListener; 2],
}

impl Modal {
    /// Opens the dialog, and calls `on_close` when the browser closes it.
    fn show(dialog: HtmlDialogElement, on_close: &Rc<RefCell<Callback<()>>>) -> Self {
        drop(dialog.show_modal());
        history::enter_dialog();

        let close_on = |event_type: &'static str, should_be_open: bool| {
            let on_close = Rc::clone(on_close);
            EventListener::new(&dialog, event_type, move |event| {
                // Check the target, because a file input inside the dialog fires `cancel` too.
                let target = event.target_dyn_into::<HtmlDialogElement>();
                if target.is_some_and(|dialog| dialog.open() == should_be_open) {
                    let on_close = on_close.borrow().clone();
                    on_close.emit(());
                }
            })
        };

        // Escape fires `cancel` at once, while the dialog is still open. Handling it lets the very
        // next key reopen the dialog.
        let on_cancel = close_on("cancel", true);
        // `close` arrives a frame later, and is outdated if the dialog has been reopened by then.
        let on_closed = close_on("close", false);
        Self { dialog, _listeners: [on_cancel, on_closed] }
    }
}

impl Drop for Modal {
    /// Closes the dialog, because merely removing it wouldn't return the focus to the element that
    /// had it before.
    fn drop(&mut self) {
        if self.dialog.open() {
            self.dialog.close();
            focus::record_moved_by_app();
        }
    }
}

/// A callback that closes the current dialog, unless another one has been opened since.
pub(crate) fn close_callback(session: &Session) -> Callback<()> {
    let close_message = PanelMessage::CloseDialog(session.state().panels.dialog_generation);
    session.sender().reform(move |()| close_message)
}

/// Closes the current dialog without waiting for the next render. Closing restores the focus, which
/// has to happen before the action that the user chose in the dialog moves it elsewhere.
pub(crate) fn close_now(session: &Session) {
    focus::close_modal();
    let generation = session.state().panels.dialog_generation;
    session.send(PanelMessage::CloseDialog(generation));
}

/// A callback that closes the current dialog and then sends its argument.
pub(crate) fn close_then_send<T: Into<Event> + 'static>(session: &Session) -> Callback<T> {
    let session = session.clone();
    Callback::from(move |event: T| {
        close_now(&session);
        session.send(event);
    })
}

pub(crate) fn close_button(on_close: &Callback<()>) -> Html {
    plain_button("button text", "Close", on_close.reform(|_| ()))
}

/// Renders one of a dialog's tools as a button, with its description below its label.
pub(crate) fn menu_item(
    label: &'static str,
    description: &'static str,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! {
        <button type="button" class="menu-item" aria-description={description} {onclick}>
            { label }
            <small aria-hidden="true">{ description }</small>
        </button>
    }
}

/// Renders the line that reports the result of an action. Render it even while `status` is empty,
/// because screen readers only announce changes to an element that already exists.
pub(crate) fn status_line(status: &str) -> Html {
    html! { <p role="status" class="status-line">{ status }</p> }
}
