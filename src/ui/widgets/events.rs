//! Reads the form control that an event comes from, and makes the callbacks that most controls
//! need.

use web_sys::{Event, HtmlInputElement, HtmlSelectElement};
use yew::{Callback, TargetCast, UseStateHandle};

/// The value of an input, a text area or a select.
pub(crate) fn field_value(event: impl TargetCast) -> String {
    // The property has the same name in all three.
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

/// A callback that lends `handles` to `call` with each input.
pub(crate) fn callback<H: 'static, T>(handles: H, call: impl Fn(&H, T) + 'static) -> Callback<T> {
    Callback::from(move |input| call(&handles, input))
}

pub(crate) fn set_state<T: 'static>(state: &UseStateHandle<T>) -> Callback<T> {
    state.setter().into()
}

pub(crate) fn toggle<E: 'static>(state: &UseStateHandle<bool>) -> Callback<E> {
    let state = state.clone();
    Callback::from(move |_| state.set(!*state))
}

/// Unlike [`toggle`], this may be called twice, as a dialog's `on_close` is for `cancel` and for
/// `close`.
pub(crate) fn switch_off(state: &UseStateHandle<bool>) -> Callback<()> {
    set_state(state).reform(|()| false)
}

/// The index of the tab that a key chooses among `count` tabs.
pub(crate) fn next_tab(key: &str, current: usize, count: usize) -> Option<usize> {
    match key {
        "ArrowRight" => Some((current + 1) % count),
        "ArrowLeft" => Some((current + count - 1) % count),
        "Home" => Some(0),
        "End" => Some(count - 1),
        _ => None,
    }
}
