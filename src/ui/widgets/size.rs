//! A hook that tracks the size of an element.

use web_sys::Element;
use yew::{NodeRef, UseStateSetter, use_effect_with};

use crate::browser::size_watch::SizeWatch;

/// Keeps the size of an element in a state.
#[yew::hook]
pub(crate) fn use_size(node: &NodeRef, size: UseStateSetter<(i32, i32)>) {
    use_effect_with(node.clone(), move |node| {
        let on_size = (move |now| size.set(now)).into();
        let watch = node.cast::<Element>().and_then(|element| SizeWatch::start(element, on_size));
        move || drop(watch)
    });
}
