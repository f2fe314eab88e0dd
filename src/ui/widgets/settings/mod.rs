//! Settings with a name, a value and sliders, and the slider stops that several of them share.

pub(crate) mod slider;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_render::format::durations::{latency_words, millis};
use yew::{AttrValue, Callback, Html, html};

use slider::Slider;

/// Milliseconds.
pub(crate) const LATENCIES: [u64; 16] =
    [1, 2, 5, 10, 15, 20, 30, 40, 50, 75, 100, 150, 200, 300, 500, 1_000];

/// Per cent.
pub(crate) const CHANCES: [u64; 16] = [0, 1, 2, 5, 10, 15, 20, 25, 30, 40, 50, 60, 70, 80, 90, 100];

/// Converts a percentage to a [`Chance`].
pub(crate) fn chance(percent: u64) -> Option<Chance> {
    u32::try_from(percent * 10_000).ok().and_then(Chance::from_ppm)
}

/// Converts parts per million to a percentage.
pub(crate) fn percent(ppm: u32) -> u64 {
    u64::from(ppm / 10_000)
}

/// A setting with one slider.
pub(crate) fn single(
    name: impl Into<AttrValue>,
    stops: &'static [u64],
    value: u64,
    words: &str,
    on_change: Callback<u64>,
) -> Html {
    let (name, words) = (name.into(), AttrValue::from(words.to_string()));
    html! {
        <div class="setting">
            <span class="setting-name">{ &name }</span>
            <output class="setting-value">{ &words }</output>
            <Slider name={name.clone()} {stops} {value} words={words.clone()} {on_change} />
        </div>
    }
}

/// A setting with one slider for a span of time; the stops are milliseconds.
pub(crate) fn span(
    name: impl Into<AttrValue>,
    stops: &'static [u64],
    value: Duration,
    words: &str,
    on_change: &Callback<Duration>,
) -> Html {
    single(name, stops, value.as_millis(), words, on_change.reform(Duration::from_millis))
}

/// A setting with two sliders, for the minimum and the maximum of a duration; the stops are
/// milliseconds.
pub(crate) fn range(
    name: &'static str,
    (min, max): (Duration, Duration),
    stops: &'static [u64],
    on_min: &Callback<Duration>,
    on_max: &Callback<Duration>,
) -> Html {
    let slider = |which: &str, value: Duration, on_change: &Callback<Duration>| {
        let (name, on_change) =
            (format!("{name}, {which}"), on_change.reform(Duration::from_millis));
        html! {
            <Slider {name} {stops} value={value.as_millis()} words={millis(value)} {on_change} />
        }
    };
    html! {
        <div class="setting" role="group" aria-label={name}>
            <span class="setting-name">{ name }</span>
            <output class="setting-value">{ latency_words((min, max)) }</output>
            <div class="setting-pair">
                { slider("least", min, on_min) }
                { slider("most", max, on_max) }
            </div>
        </div>
    }
}
