//! Helpers for event handlers, which read the control that fired an event or build a common kind of
//! callback.

use web_sys::{Event, HtmlInputElement, HtmlSelectElement, MouseEvent};
use yew::{Callback, TargetCast, UseStateHandle};

/// The value of the input, text area, or select that fired `event`.
pub(crate) fn field_value(event: impl TargetCast) -> String {
    // The cast works for all three, because it only reads their `value` property.
    event.target_unchecked_into::<HtmlInputElement>().value()
}

pub(crate) fn is_checked(event: Event) -> bool {
    event.target_unchecked_into::<HtmlInputElement>().checked()
}

/// The index of the option that was chosen in a select.
pub(crate) fn selected_index(event: Event) -> usize {
    let index = event.target_unchecked_into::<HtmlSelectElement>().selected_index();
    usize::try_from(index).unwrap_or_default()
}

/// Whether this is the second or a later click in a quick series, such as a double click.
pub(crate) fn is_repeated_click(click: &MouseEvent) -> bool {
    click.detail() >= 2
}

/// Creates a callback that owns `captured` and passes it to `handler` on every call. This saves
/// cloning each value into a separate variable for a `move` closure.
pub(crate) fn callback<C: 'static, T>(
    captured: C,
    handler: impl Fn(&C, T) + 'static,
) -> Callback<T> {
    Callback::from(move |input| handler(&captured, input))
}

/// A callback that stores its argument in `state`.
pub(crate) fn set_state<T: 'static>(state: &UseStateHandle<T>) -> Callback<T> {
    state.setter().into()
}

pub(crate) fn toggle<E: 'static>(state: &UseStateHandle<bool>) -> Callback<E> {
    let state = state.clone();
    Callback::from(move |_| state.set(!*state))
}

/// A callback that sets `state` to `false`. Unlike [`toggle`], it's safe as a dialog's `on_close`,
/// which may be called for both `cancel` and `close`.
pub(crate) fn set_false(state: &UseStateHandle<bool>) -> Callback<()> {
    set_state(state).reform(|()| false)
}

/// The index of the tab that `key` moves to, if any. The arrow keys wrap around at either end.
pub(crate) fn tab_for_key(key: &str, current: usize, count: usize) -> Option<usize> {
    match key {
        "ArrowRight" => Some((current + 1) % count),
        "ArrowLeft" => Some((current + count - 1) % count),
        "Home" => Some(0),
        "End" => Some(count - 1),
        _ => None,
    }
}
