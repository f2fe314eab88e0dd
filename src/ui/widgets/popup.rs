//! Popups on the stage: their placement and their keys.

use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::{Layout, Rect};
use web_sys::{HtmlInputElement, KeyboardEvent};
use yew::{Callback, TargetCast};

use crate::browser::focus;

/// The minimum height of a popup that scrolls.
const MIN_HEIGHT: f64 = 120.0;

/// Places a popup below `thing` if there is room, else above or beside it, so as not to cover it.
/// If the popup fits nowhere, it scrolls on the side with the most room; it covers `thing` only if
/// no side has usable room. Returns its style, and the point of its edge that faces `thing`.
pub(crate) fn beside(
    layout: &Layout,
    thing: &Rect,
    (width, height): (f64, f64),
) -> (String, Point) {
    let left = (thing.x - width / 2.0).clamp(4.0, (layout.width - width - 4.0).max(4.0));
    let x = thing.x.clamp(left, left + width);
    let end = thing.top() + thing.height;
    let (above, below) = (thing.top() - 2.0 * GAP, layout.height - end - 2.0 * GAP);
    let from_top =
        |left: f64, top: f64| format!("left:{left}px;top:{top}px;width:{width}px;--edge:{top}px");
    if height <= below {
        return (from_top(left, end + GAP), (x, end + GAP));
    }
    let to_the_right = thing.left() + thing.width + GAP;
    let to_the_left = thing.left() - GAP - width;
    let side = (to_the_right + width <= layout.width - 4.0).then_some((to_the_right, to_the_right));
    let side = side.or((to_the_left >= 4.0).then_some((to_the_left, to_the_left + width)));
    if height > above
        && let Some((left, edge)) = side
    {
        let top = (layout.height - height - 4.0).clamp(4.0, thing.top().max(4.0));
        return (from_top(left, top), (edge, thing.y.max(top)));
    }
    if below > above && below >= MIN_HEIGHT {
        return (from_top(left, end + GAP), (x, end + GAP));
    }
    let bottom = layout.height - thing.top() + GAP;
    let bottom =
        if above >= MIN_HEIGHT { bottom } else { bottom.min(layout.height - height).max(4.0) };
    let style = format!("left:{left}px;bottom:{bottom}px;width:{width}px;--edge:{bottom}px");
    (style, (x, layout.height - bottom))
}

/// The space between a popup and its target.
const GAP: f64 = 6.0;

/// The keys of a popup. Escape closes it, and then the focus goes back to where it was. Arrow keys
/// move from button to button.
pub(crate) fn keys(on_close: &Callback<()>) -> Callback<KeyboardEvent> {
    let on_close = on_close.clone();
    Callback::from(move |event: KeyboardEvent| {
        // A slider and a field have arrows of their own.
        let in_field = event.target_dyn_into::<HtmlInputElement>().is_some();
        match event.key().as_str() {
            "Escape" => on_close.emit(()),
            "ArrowDown" if !in_field => focus::next(POPUP_SELECTOR, true),
            "ArrowUp" if !in_field => focus::next(POPUP_SELECTOR, false),
            _ => return,
        }
        event.prevent_default();
        event.stop_propagation();
    })
}

/// The selector of the open popup.
pub(crate) const POPUP_SELECTOR: &str = ".menu";
