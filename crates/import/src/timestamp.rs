//! Parses the timestamps that many different loggers write, as microseconds since 1970.
//!
//! Instead of trying a list of formats, the parser looks for `HH:MM:SS` near the start of a line.
//! It then checks for a date before that, and for a fraction and a time zone after it.
//!
//! A timestamp without a date falls on January 1, 1970, and one without a year falls in 1972. That
//! way, [`Precision::of`] can tell from the number alone which parts were missing.

use serde_json::Value;
use time::{Date, Month};

// Durations in microseconds.
pub(super) const SECOND: u64 = 1_000_000;
pub(super) const DAY: u64 = 86_400 * SECOND;

/// A timestamp must begin within this many bytes of a line's start.
const MAX_TIMESTAMP_OFFSET: usize = 160;

/// A whole number above this is too large to be a Unix time in seconds.
const MAX_UNIX_SECONDS: u64 = 9_999_999_999;

const JSON_KEYS: [&str; 2] = ["\"ts\":", "\"@timestamp\":"];

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// The year assumed for dates without one. It's a leap year, so February 29 is valid.
const DEFAULT_YEAR: i32 = 1972;

/// January 1, 1970, in the numbering of [`Date::to_julian_day`].
const EPOCH_JULIAN_DAY: i64 = 2_440_588;

/// How much of the date a timestamp includes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precision {
    /// Only the time of day.
    Time,
    /// The month and day, but not the year.
    Day,
    /// The full date.
    Year,
}

impl Precision {
    /// Infers how complete a timestamp was from the date that it was parsed to.
    pub(super) fn of(at: u64) -> Self {
        if at < 2 * DAY {
            Self::Time
        } else if date_of_day(at / DAY - 1).year() <= DEFAULT_YEAR {
            // A time zone can move December 31 into the next year, hence the day's allowance.
            Self::Day
        } else {
            Self::Year
        }
    }
}

/// Fills in the missing day or year of `at`, so that it's as close as possible to `reference`.
pub(super) fn complete_date(at: u64, reference: u64) -> u64 {
    let partial_date = date_of_day(at / DAY);
    let reference_date = date_of_day(reference / DAY);

    // Midnight or New Year may lie between the two, so also try the adjacent days or years.
    let candidates = [-1, 0, 1].into_iter().filter_map(|offset| {
        let day = match Precision::of(at) {
            Precision::Time => days_since_epoch(reference_date) + i64::from(offset),
            _ => days_since_epoch(partial_date.replace_year(reference_date.year() + offset).ok()?),
        };
        Some(u64::try_from(day).ok()? * DAY + at % DAY)
    });
    candidates.min_by_key(|time| time.abs_diff(reference)).unwrap_or(reference)
}

/// Whether `at` is certainly earlier than `other`. A log can mix timestamps with and without
/// fractions, so `10:00:00` doesn't count as earlier than `10:00:00.500`.
pub(super) fn is_before(at: u64, other: u64) -> bool {
    if at.is_multiple_of(SECOND) { at < other - other % SECOND } else { at < other }
}

/// Whether the time goes back by more than a second. Threads and rounding can disorder a log's
/// lines by less than that, so this is where another log or excerpt may have been pasted.
pub(super) fn jumps_back(from: Option<u64>, to: Option<u64>) -> bool {
    from.zip(to).is_some_and(|(from, to)| from.saturating_sub(to) > SECOND)
}

/// Whether two timestamps without dates seem to be on opposite sides of midnight, because they're
/// more than 12 hours apart.
pub(super) fn spans_midnight(one: u64, other: u64) -> bool {
    one.max(other) < DAY && one.abs_diff(other) > DAY / 2
}

/// Whether a timestamp was parsed from a date without a year, as syslog writes it.
pub(super) fn lacks_year(at: u64) -> bool {
    date_of_day(at / DAY).year() == DEFAULT_YEAR
}

/// Formats milliseconds since 1970 as `2024-04-05 15:08:49.602`, or as `Apr 05 15:08:49.602` if the
/// year is unknown.
pub fn format_date(millis: u64) -> String {
    let (year, month, day) = date_of_day(millis / (DAY / 1_000)).to_calendar_date();
    let date = match year {
        DEFAULT_YEAR => format!("{} {day:02}", MONTHS[month as usize - 1]),
        _ => format!("{year}-{:02}-{day:02}", u8::from(month)),
    };

    let hours = millis / 3_600_000 % 24;
    let minutes = millis / 60_000 % 60;
    let seconds = millis / 1_000 % 60;
    format!("{date} {hours:02}:{minutes:02}:{seconds:02}.{:03}", millis % 1_000)
}

/// Returns a line's JSON timestamp, or else the most complete timestamp near its start.
pub(super) fn from_line(line: &str) -> Option<u64> {
    let in_json = JSON_KEYS.into_iter().find_map(|key| from_json(&json_value_after(line, key)?));
    in_json.or_else(|| from_text(line))
}

/// Parses the JSON value between `key` and the next comma or brace, ignoring the rest of the line.
fn json_value_after(line: &str, key: &str) -> Option<Value> {
    let (_, rest) = line.split_once(key)?;
    let value = rest.split([',', '}']).next()?;
    serde_json::from_str(value).ok()
}

/// Whether a line has a time of day near its start.
pub(super) fn has_time(line: &str) -> bool {
    timestamps_in(line).next().is_some()
}

/// Whether a line's timestamp is more precise than a second, even if it's `10:00:00.000`.
pub(super) fn has_fraction(line: &str) -> bool {
    let in_text = |text: &str| most_complete_timestamp(text).is_some_and(|best| best.has_fraction);

    let mut keys = JSON_KEYS.into_iter().chain(["\"time\":"]);
    match keys.find_map(|key| json_value_after(line, key)) {
        Some(Value::String(date)) => in_text(&date),
        // The number either has decimals or counts a unit that's smaller than a second.
        Some(Value::Number(number)) => number.as_u64().is_none_or(|count| count > MAX_UNIX_SECONDS),
        _ => in_text(line),
    }
}

/// Converts a JSON timestamp, which is either a date or a number in an unknown unit. The size of a
/// present-day Unix time reveals its unit.
pub(super) fn from_json(time: &Value) -> Option<u64> {
    let number = match time {
        Value::String(date) => return from_text(date),
        Value::Number(number) => number,
        _ => return None,
    };

    match number.as_u64() {
        Some(seconds @ 1_400_000_000..=MAX_UNIX_SECONDS) => Some(seconds * SECOND),
        Some(millis @ 1_400_000_000_000..=9_999_999_999_999) => Some(millis * 1_000),
        Some(micros @ 1_400_000_000_000_000..=9_999_999_999_999_999) => Some(micros),
        // Any other whole number counts nanoseconds, since 1970 or since the program started.
        Some(nanos) => Some(nanos / 1_000),
        // A number with decimals counts seconds, or milliseconds if it's too large for that.
        None => {
            let count = number.as_f64()?;
            let micros_per_unit = if count < 1e11 { 1e6 } else { 1e3 };
            to_micros(count, micros_per_unit)
        }
    }
}

/// Converts `count` units to microseconds. Returns `None` if the result is negative or absurdly
/// large.
pub(super) fn to_micros(count: f64, micros_per_unit: f64) -> Option<u64> {
    /// About 3,000 years.
    const MAX_MICROS: f64 = 1e17;

    let micros = (count * micros_per_unit).round();
    (0.0..MAX_MICROS).contains(&micros).then_some(micros as u64)
}

struct TextTimestamp {
    micros: u64,
    precision: Precision,
    has_fraction: bool,
}

fn from_text(text: &str) -> Option<u64> {
    most_complete_timestamp(text).map(|timestamp| timestamp.micros)
}

/// Picks the most complete timestamp near the start of `text`, or the first one on a tie. There can
/// be two, because journalctl and Docker put their own before the program's.
fn most_complete_timestamp(text: &str) -> Option<TextTimestamp> {
    timestamps_in(text).rev().max_by_key(|timestamp| (timestamp.precision, timestamp.has_fraction))
}

fn timestamps_in(text: &str) -> impl DoubleEndedIterator<Item = TextTimestamp> {
    let offsets = 0..text.len().min(MAX_TIMESTAMP_OFFSET);
    offsets.filter_map(|offset| parse_timestamp(text.as_bytes(), offset))
}

/// Parses a timestamp such as `2024-04-05T17:08:49.602+02:00` or `Apr  5 17:08:49`. `start` is the
/// offset of the hours, so the date comes before it.
fn parse_timestamp(text: &[u8], start: usize) -> Option<TextTimestamp> {
    const MICROSECOND_DIGITS: usize = 6;

    if text.get(start + 2) != Some(&b':') || text.get(start + 5) != Some(&b':') {
        return None;
    }
    let hours = parse_digits(text, start, 2)?;
    let minutes = parse_digits(text, start + 3, 2)?;
    let seconds = parse_digits(text, start + 6, 2)?;

    let (fraction, rest) = split_fraction(&text[start + "HH:MM:SS".len()..]);
    let digits = fraction.len().min(MICROSECOND_DIGITS);
    let missing_digits = (MICROSECOND_DIGITS - digits) as u32;
    let fraction_micros = parse_digits(fraction, 0, digits)? * 10_i64.pow(missing_digits);

    // Without a date, subtracting the time zone could make the time negative.
    let (precision, days) = parse_trailing_date(&text[..start]).unwrap_or((Precision::Time, 0));
    let zone_minutes =
        if precision == Precision::Time { 0 } else { parse_time_zone(rest).unwrap_or_default() };

    let total_seconds = ((days * 24 + hours) * 60 + minutes - zone_minutes) * 60 + seconds;
    let micros = u64::try_from(total_seconds * 1_000_000 + fraction_micros).ok()?;
    Some(TextTimestamp { micros, precision, has_fraction: digits > 0 })
}

/// Splits `.602+02:00` into the digits of the fraction and the rest.
fn split_fraction(text: &[u8]) -> (&[u8], &[u8]) {
    let [b'.' | b',', rest @ ..] = text else { return (&[], text) };
    rest.split_at(rest.iter().take_while(|byte| byte.is_ascii_digit()).count())
}

/// Parses the date at the end of `text`, which is followed by one separator, as in `2024-04-05T` or
/// `Apr  5 `. Returns how complete it is, and the number of days since 1970.
fn parse_trailing_date(text: &[u8]) -> Option<(Precision, i64)> {
    if let Some(date) = text.last_chunk::<{ "YYYY-MM-DDT".len() }>()
        && let Some(year) = parse_digits(date, 0, 4)
        && let Some(month) = parse_digits(date, 5, 2)
        && let Some(day) = parse_digits(date, 8, 2)
    {
        return Some((Precision::Year, days_since_epoch(valid_date(year, month, day)?)));
    }

    // Syslog leaves out the year. It pads the day with a space, which a copy may have lost.
    let (_separator, text) = text.split_last()?;
    let day_len = text.iter().rev().take(2).take_while(|byte| byte.is_ascii_digit()).count();
    let (before_day, day) = text.split_at(text.len() - day_len);
    let day = parse_digits(day, 0, day_len)?;

    let (_separator, before_day) = before_day.split_last()?;
    let before_day = before_day.trim_ascii_end();
    let (month, _) = (1..).zip(MONTHS).find(|(_, name)| before_day.ends_with(name.as_bytes()))?;
    Some((Precision::Day, days_since_epoch(valid_date(DEFAULT_YEAR.into(), month, day)?)))
}

fn valid_date(year: i64, month: i64, day: i64) -> Option<Date> {
    let month = Month::try_from(u8::try_from(month).ok()?).ok()?;
    Date::from_calendar_date(year.try_into().ok()?, month, day.try_into().ok()?).ok()
}

fn days_since_epoch(date: Date) -> i64 {
    i64::from(date.to_julian_day()) - EPOCH_JULIAN_DAY
}

/// The inverse of [`days_since_epoch`]. It stops at the end of the year 9999, and not at
/// `Date::MAX`, which depends on the features that other crates enable in `time`.
fn date_of_day(days_since_epoch: u64) -> Date {
    const LAST_JULIAN_DAY: i64 = 5_373_484;
    let julian_day = EPOCH_JULIAN_DAY.saturating_add_unsigned(days_since_epoch);
    Date::from_julian_day(julian_day.min(LAST_JULIAN_DAY) as i32)
        .expect("the day is between 1970 and 9999")
}

/// Parses a UTC offset such as `+02`, `+0200`, or `-04:30` at the start of `text`, in minutes.
fn parse_time_zone(text: &[u8]) -> Option<i64> {
    let hours = parse_digits(text, 1, 2)?;
    let minutes = parse_digits(text, 3, 2).or_else(|| parse_digits(text, 4, 2));
    let offset = hours * 60 + minutes.unwrap_or_default();
    match text.first()? {
        b'+' => Some(offset),
        b'-' => Some(-offset),
        _ => None,
    }
}

/// Parses exactly `count` decimal digits at offset `start`.
fn parse_digits(text: &[u8], start: usize, count: usize) -> Option<i64> {
    let mut number = 0;
    for byte in text.get(start..start + count)? {
        if !byte.is_ascii_digit() {
            return None;
        }
        number = number * 10 + i64::from(byte - b'0');
    }
    Some(number)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// 2024-04-05 15:08:49.602453 UTC, in microseconds since 1970.
    const AT: u64 = 1_712_329_729_602_453;

    #[test]
    fn a_date_round_trips_through_parsing_and_formatting() {
        for text in [
            "2024-02-29 23:59:59.999",
            "2024-12-31 00:00:00.001",
            "2025-01-01 07:08:09.010",
            "Feb 29 07:08:09.010",
        ] {
            assert_eq!(format_date(from_text(text).unwrap() / 1_000), text);
        }
    }

    #[test]
    fn a_syslog_day_with_one_digit_is_parsed_however_it_is_padded() {
        for date in ["Jun 04", "Jun  4", "Jun 4"] {
            let at = from_text(&format!("{date} 09:15:02 db1")).unwrap();

            assert_eq!(format_date(at / 1_000), "Jun 04 09:15:02.000", "{date}");
        }
    }

    #[test]
    fn a_missing_day_or_year_is_chosen_to_be_closest_to_the_reference() {
        let reference = from_text("2025-01-01 00:00:05").unwrap();

        for partial in ["23:59:58", "Dec 31 23:59:58"] {
            let at = complete_date(from_text(partial).unwrap(), reference);
            assert_eq!(format_date(at / 1_000), "2024-12-31 23:59:58.000", "{partial}");
        }
    }

    #[test]
    fn json_timestamps_are_parsed_in_any_unit_or_time_zone() {
        for ts in [
            json!(1_712_329_729.602_453),
            json!(1_712_329_729_602_453_u64),
            json!(1_712_329_729_602_453_700_u64),
            json!("2024-04-05T15:08:49.602453Z"),
            json!("2024-04-05T17:08:49.602453+0200"),
            json!("2024-04-05T10:38:49.602453-04:30"),
        ] {
            assert_eq!(from_json(&ts), Some(AT), "{ts}");
        }

        // Whole seconds have no fraction to keep.
        assert_eq!(from_json(&json!(1_712_329_729)), Some(AT / 1_000_000 * 1_000_000));
    }

    #[test]
    fn a_small_integer_counts_nanoseconds_since_the_program_started() {
        assert_eq!(from_json(&json!(1_000_000_000)), Some(1_000_000));
    }

    #[test]
    fn the_epoch_and_a_leap_day_are_parsed() {
        assert_eq!(from_json(&json!("1970-01-01T00:00:00Z")), Some(0));
        assert_eq!(from_json(&json!("2000-02-29T00:00:00Z")), Some(951_782_400_000_000));
    }

    #[test]
    fn an_impossible_date_leaves_only_the_time_of_day() {
        assert_eq!(from_text("2025-02-30 00:00:07"), Some(7 * SECOND));
    }

    #[test]
    fn a_time_beyond_the_calendar_is_formatted_as_its_last_day() {
        assert!(format_date(u64::MAX).starts_with("9999-12-31"));
    }

    #[test]
    fn text_that_is_not_a_date_is_rejected() {
        assert_eq!(from_json(&json!("yesterday")), None);
    }
}
