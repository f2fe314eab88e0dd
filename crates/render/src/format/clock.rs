//! Formats instants.

use kvorum_determinism::time::{Duration, Time};

/// Formats a time to the millisecond, as in `2.784 s`, `1:02.784`, or `1:00:02.784`.
pub fn clock_text(at: Time) -> String {
    let millis = at.as_millis() % 1_000;
    let seconds = at.as_millis() / 1_000;
    let minutes = seconds / 60;
    let hours = seconds / 3_600;
    match (hours, minutes) {
        (0, 0) => format!("{seconds}.{millis:03} s"),
        (0, _) => format!("{minutes}:{:02}.{millis:03}", seconds % 60),
        _ => format!("{hours}:{:02}:{:02}.{millis:03}", minutes % 60, seconds % 60),
    }
}

/// Formats a time for an axis, without trailing zeros, as in `0 s`, `0.25 s`, or `2.505 s`. From
/// ten minutes on, a whole number of minutes is written as in `10 min`.
pub fn seconds(at: Time) -> String {
    let minute = Duration::from_secs(60);
    if at.since(Time::ZERO) >= minute * 10 && at.round_down(minute) == at {
        return format!("{} min", at.as_micros() / minute.as_micros());
    }

    let (whole, micros) = (at.as_micros() / 1_000_000, at.as_micros() % 1_000_000);
    let decimals = format!("{micros:06}");
    match decimals.trim_end_matches('0') {
        "" => format!("{whole} s"),
        decimals => format!("{whole}.{decimals} s"),
    }
}
