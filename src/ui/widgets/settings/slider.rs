//! A slider over a list of round values.
//!
//! The displayed value is the cluster's, not the slider's, so a value that the console sets is
//! shown even if it lies between two stops.

use kvorum_render::geometry::scale::nearest;
use web_sys::InputEvent;
use yew::{AttrValue, Callback, Html, Properties, component, html};

use crate::ui::widgets::events::field_value;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The accessible name.
    pub(crate) name: AttrValue,
    pub(crate) stops: &'static [u64],
    pub(crate) value: u64,
    /// The value as a screen reader announces it.
    pub(crate) words: AttrValue,
    pub(crate) on_change: Callback<u64>,
}

/// A slider whose stops are evenly spaced, whatever their values. The input's own value is an index
/// into `stops`.
#[component]
pub(crate) fn Slider(props: &Props) -> Html {
    let stops = props.stops;
    let on_change = props.on_change.clone();
    let oninput = Callback::from(move |event: InputEvent| {
        if let Ok(index) = field_value(event).parse::<usize>()
            && let Some(&value) = stops.get(index)
        {
            on_change.emit(value);
        }
    });

    let last_index = stops.len().saturating_sub(1);
    let selected_index = nearest(stops, props.value);
    let filled_percent = thumb_percent(stops, props.value);

    html! {
        <input
            type="range"
            class="slider"
            aria-label={props.name.clone()}
            min="0"
            max={last_index.to_string()}
            step="1"
            value={selected_index.to_string()}
            aria-valuetext={props.words.clone()}
            style={format!("--filled:{filled_percent}%")}
            {oninput}
        />
    }
}

/// How far along the track the thumb is at this value, in percent.
pub(super) fn thumb_percent(stops: &[u64], value: u64) -> usize {
    let last_index = stops.len().saturating_sub(1);
    (nearest(stops, value) * 100).checked_div(last_index).unwrap_or(0)
}
