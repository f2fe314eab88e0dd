//! Settings that show a name and a value above a slider, and the stops that several of them share.

pub(crate) mod slider;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_render::format::durations::{latency_words, millis};
use yew::{AttrValue, Callback, Html, html};

use slider::{Slider, thumb_percent};

/// The stops for a latency, in milliseconds.
pub(crate) const LATENCY_STOPS: [u64; 16] =
    [1, 2, 5, 10, 15, 20, 30, 40, 50, 75, 100, 150, 200, 300, 500, 1_000];

/// The stops for a probability, in percent.
pub(crate) const CHANCE_STOPS: [u64; 16] =
    [0, 1, 2, 5, 10, 15, 20, 25, 30, 40, 50, 60, 70, 80, 90, 100];

const PPM_PER_PERCENT: u32 = 10_000;

/// Converts a percentage to a [`Chance`].
pub(crate) fn chance_from_percent(percent: u64) -> Option<Chance> {
    u32::try_from(percent * u64::from(PPM_PER_PERCENT)).ok().and_then(Chance::from_ppm)
}

/// Converts parts per million to a percentage.
pub(crate) fn percent_from_ppm(ppm: u32) -> u64 {
    u64::from(ppm / PPM_PER_PERCENT)
}

/// Renders a setting with one slider. `value_text` is the value as the user reads it.
pub(crate) fn slider_setting(
    name: impl Into<AttrValue>,
    stops: &'static [u64],
    value: u64,
    value_text: &str,
    on_change: Callback<u64>,
) -> Html {
    let name = name.into();
    let value_text = AttrValue::from(value_text.to_string());

    html! {
        <div class="setting">
            <span>{ &name }</span>
            <output class="setting-value">{ &value_text }</output>
            <Slider name={name.clone()} {stops} {value} words={value_text.clone()} {on_change} />
        </div>
    }
}

/// Renders a setting with one slider for a duration. The stops are in milliseconds.
pub(crate) fn duration_setting(
    name: impl Into<AttrValue>,
    stops: &'static [u64],
    value: Duration,
    value_text: &str,
    on_change: &Callback<Duration>,
) -> Html {
    slider_setting(
        name,
        stops,
        value.as_millis(),
        value_text,
        on_change.reform(Duration::from_millis),
    )
}

/// Renders a setting for a range of durations, as one slider with two thumbs. Moving one thumb past
/// the other moves both. The stops are in milliseconds.
///
/// Each thumb is a native input, and `styles/ui/sliders.css` lays one over the other.
pub(crate) fn range_setting(
    name: &'static str,
    stops: &'static [u64],
    (min, max): (Duration, Duration),
    on_change: &Callback<(Duration, Duration)>,
) -> Html {
    let on_min = on_change.reform(move |new_min: Duration| (new_min, max.max(new_min)));
    let on_max = on_change.reform(move |new_max: Duration| (min.min(new_max), new_max));

    let thumb = |end: &str, value: Duration, on_change: Callback<Duration>| {
        html! {
            <Slider
                name={format!("{name}, {end}")}
                {stops}
                value={value.as_millis()}
                words={millis(value)}
                on_change={on_change.reform(Duration::from_millis)}
            />
        }
    };
    let min_percent = thumb_percent(stops, min.as_millis());
    let max_percent = thumb_percent(stops, max.as_millis());

    html! {
        <div class="setting" role="group" aria-label={name}>
            <span>{ name }</span>
            <output class="setting-value">{ latency_words((min, max)) }</output>
            <div class="range" style={format!("--from:{min_percent};--to:{max_percent}")}>
                { thumb("minimum", min, on_min) }
                { thumb("maximum", max, on_max) }
            </div>
        </div>
    }
}
