//! Popups on the stage: their placement, their heading, and their keys.

use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::{Layout, Rect};
use web_sys::{HtmlInputElement, KeyboardEvent};
use yew::{Callback, Html, TargetCast, html};

use crate::browser::focus;
use crate::ui::widgets::dialog::close_button;

// Sizes in pixels.
/// The minimum height of a popup that scrolls.
const MIN_HEIGHT: f64 = 120.0;
/// The space between a popup and its target.
const GAP: f64 = 6.0;
const MARGIN: f64 = 16.0;
const PHONE_MARGIN: f64 = 8.0;
const MAX_PHONE_WIDTH: f64 = 599.0;

/// Places a popup below `target` if there's room, or else above or beside it. If the popup fits
/// nowhere, it scrolls on the side with the most room, and it covers `target` only if no side has
/// usable room. Returns the popup's style, and the point on its edge that faces `target`.
pub(crate) fn beside(
    layout: &Layout,
    target: &Rect,
    (width, height): (f64, f64),
) -> (String, Point) {
    let margin = if layout.width > MAX_PHONE_WIDTH { MARGIN } else { PHONE_MARGIN };
    let width = width.min(layout.width - 2.0 * margin).max(0.0);

    // `edge` is `top` or `bottom`. The popup grows away from it until it reaches the margin.
    let style = |left: f64, edge: &str, offset: f64| {
        let max_height = layout.height - offset - margin;
        format!("left:{left}px;{edge}:{offset}px;width:{width}px;max-height:{max_height}px")
    };

    let max_left = layout.width - width - margin;
    let centered_left = (target.x - width / 2.0).min(max_left).max(margin);
    let facing_x = target.x.clamp(centered_left, centered_left + width);

    let top_if_below = target.top() + target.height + GAP;
    let room_below = layout.height - top_if_below - margin;
    let room_above = target.top() - GAP - margin;
    let below = || (style(centered_left, "top", top_if_below), (facing_x, top_if_below));
    if height <= room_below {
        return below();
    }

    if height > room_above {
        let top = (layout.height - height - margin).min(target.top()).max(margin);
        let facing_y = target.y.max(top);

        let right_of_target = target.left() + target.width + GAP;
        if right_of_target <= max_left {
            return (style(right_of_target, "top", top), (right_of_target, facing_y));
        }

        let left_of_target = target.left() - GAP - width;
        if left_of_target >= margin {
            return (style(left_of_target, "top", top), (left_of_target + width, facing_y));
        }
    }

    if room_below > room_above && room_below >= MIN_HEIGHT {
        return below();
    }

    let mut bottom = layout.height - target.top() + GAP;
    if room_above < MIN_HEIGHT {
        bottom = bottom.min(layout.height - height - margin).max(margin);
    }
    (style(centered_left, "bottom", bottom), (facing_x, layout.height - bottom))
}

/// A popup's title and its *Close* button.
pub(crate) fn popup_head(title: &str, on_close: &Callback<()>) -> Html {
    html! { <div class="panel-head"><h3>{ title }</h3>{ close_button(on_close) }</div> }
}

/// The title and the *Close* button of the native popover with this `id`.
pub(crate) fn popover_head(title: &'static str, id: &'static str) -> Html {
    html! {
        <div class="panel-head">
            <h2>{ title }</h2>
            <button type="button" class="button text" popovertarget={id}>{ "Close" }</button>
        </div>
    }
}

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
