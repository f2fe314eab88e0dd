//! Formats durations.

use kvorum_determinism::time::Duration;

/// Formats a duration in a unit that suits its size, as in `250 µs`, `6.2 ms`, `120 ms`, or
/// `3.0 s`. Further digits are dropped rather than rounded.
pub fn span(span: Duration) -> String {
    match span.as_micros() {
        0 => "0 ms".to_string(),
        micros @ 1..1_000 => format!("{micros} µs"),
        micros @ 1_000..100_000 => format!("{}.{} ms", micros / 1_000, micros % 1_000 / 100),
        micros @ 100_000..1_000_000 => format!("{} ms", micros / 1_000),
        micros => format!("{}.{} s", micros / 1_000_000, micros % 1_000_000 / 100_000),
    }
}

/// Formats a range of latencies as in `10–20 ms`, or as in `2 ms` if both ends are the same.
pub fn latency_words((min, max): (Duration, Duration)) -> String {
    if min == max { millis(max) } else { format!("{}–{}", number_of_millis(min), millis(max)) }
}

/// Formats a duration in milliseconds, as in `2 ms` or `2.5 ms`.
pub fn millis(span: Duration) -> String {
    format!("{} ms", number_of_millis(span))
}

/// The number of milliseconds, with at most one decimal place and no unit.
fn number_of_millis(span: Duration) -> String {
    let whole = span.as_millis();
    let tenths = span.as_micros() % 1_000 / 100;
    if tenths == 0 { whole.to_string() } else { format!("{whole}.{tenths}") }
}

/// Formats a power of ten for a logarithmic axis, as in `10 µs`, `100 ms`, or `1 s`.
pub fn round_span(span: Duration) -> String {
    match span.as_micros() {
        micros @ 0..1_000 => format!("{micros} µs"),
        micros @ 1_000..1_000_000 => format!("{} ms", micros / 1_000),
        micros => format!("{} s", micros / 1_000_000),
    }
}
