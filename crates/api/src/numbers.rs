//! Reads times and decimal numbers, which scripts and HTTP parameters write in the same way.

use kvorum_determinism::time::Duration;

/// The longest time that a script can specify, which is one day.
pub const MAX_DURATION_MICROS: u64 = 86_400_000_000;

const MAX_FRACTION_DIGITS: usize = 9;

/// Reads a time with a unit, such as `1.5s`. It must be a whole number of microseconds, and no
/// longer than a day.
pub fn read_duration(text: &str) -> Option<Duration> {
    let micros = read_micros(text)?;
    (micros <= MAX_DURATION_MICROS).then_some(Duration::from_micros(micros))
}

/// Reads a time of any length as a number of microseconds.
pub fn read_micros(text: &str) -> Option<u64> {
    // `s` has to come after the other units that end with it.
    let units = [
        ("us", 1),
        ("µs", 1),
        ("ms", 1_000),
        ("s", 1_000_000),
        ("m", 60_000_000),
        ("h", 3_600_000_000),
    ];
    let (number, micros_per_unit) =
        units.iter().find_map(|(suffix, micros)| Some((text.strip_suffix(suffix)?, *micros)))?;
    read_decimal(number, micros_per_unit)
}

/// Reads a decimal number and multiplies it by `scale`. Returns `None` unless the result is a whole
/// number, so nothing is ever rounded. A result that would overflow becomes `u64::MAX`, which is
/// above every limit.
pub fn read_decimal(text: &str, scale: u64) -> Option<u64> {
    // `1,5` means 1.5, but `1,500` is rejected because its comma could separate thousands.
    let split_at_comma = text.split_once(',').filter(|(_, fraction)| fraction.len() != 3);
    let (whole, fraction) = text.split_once('.').or(split_at_comma).unwrap_or((text, "0"));

    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !is_digits(whole) || !is_digits(fraction) || fraction.len() > MAX_FRACTION_DIGITS {
        return None;
    }

    let numerator = fraction.parse::<u64>().ok()?.checked_mul(scale)?;
    let denominator = 10_u64.pow(u32::try_from(fraction.len()).ok()?);
    if !numerator.is_multiple_of(denominator) {
        return None;
    }

    let scaled_whole = whole.parse().unwrap_or(u64::MAX).saturating_mul(scale);
    Some(scaled_whole.saturating_add(numerator / denominator))
}
