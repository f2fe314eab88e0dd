//! A hook that tracks the size of an element.

use web_sys::Element;
use yew::{NodeRef, UseStateSetter, use_effect_with};

use crate::browser::size_watch::SizeWatch;

/// Sets `size` to the element's width and height, and updates it whenever the element is resized.
#[yew::hook]
pub(crate) fn use_size(node: &NodeRef, size: UseStateSetter<(i32, i32)>) {
    use_effect_with(node.clone(), move |node| {
        let on_resize = (move |new_size| size.set(new_size)).into();
        let watch = node.cast::<Element>().and_then(|element| SizeWatch::start(element, on_resize));
        move || drop(watch)
    });
}
