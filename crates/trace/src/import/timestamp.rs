//! Parses the timestamps of log lines, in many loggers' formats, to microseconds.

use serde_json::Value;

pub(super) const SECOND: u64 = 1_000_000;
pub(super) const DAY: u64 = 86_400 * SECOND;

/// A timestamp must begin within this many bytes of a line's start.
const MAX_TIMESTAMP_OFFSET: usize = 160;

const JSON_KEYS: [&str; 2] = ["\"ts\":", "\"@timestamp\":"];

const MONTHS: [&[u8]; 12] = [
    b"Jan", b"Feb", b"Mar", b"Apr", b"May", b"Jun", b"Jul", b"Aug", b"Sep", b"Oct", b"Nov", b"Dec",
];

/// The year assumed for dates without one: a leap year.
const DEFAULT_YEAR: i64 = 1972;

/// How much of a date a parsed time has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precision {
    Time,
    Day,
    Year,
}

impl Precision {
    pub(super) fn of(at: u64) -> Self {
        match (at / DAY) as i64 {
            ..=1 => Self::Time,
            day if day <= days(DEFAULT_YEAR + 1, 1, 1) => Self::Day,
            _ => Self::Year,
        }
    }
}

/// A time that lacks its day or its year, with those that bring it nearest to `model`.
pub(super) fn completed(at: u64, model: u64) -> u64 {
    let (day, (year, ..)) = ((model / DAY) as i64, civil((model / DAY) as i64));
    let (_, month, day_of_month) = civil((at / DAY) as i64);
    let candidates = [-1, 0, 1].map(|step| match Precision::of(at) {
        Precision::Time => day + step,
        _ => days(year + step, month, day_of_month),
    });
    let times =
        candidates.map(|day| (day.max(0) as u64).saturating_mul(DAY).saturating_add(at % DAY));
    times.into_iter().min_by_key(|time| time.abs_diff(model)).unwrap_or(at)
}

/// Whether a time is before another. Some lines of a log may have whole seconds, and others
/// fractions.
pub(super) fn is_before(at: u64, other: u64) -> bool {
    at < if at.is_multiple_of(SECOND) { other - other % SECOND } else { other }
}

/// Whether two times without a date are on both sides of midnight.
pub(super) fn passes_midnight(one: u64, other: u64) -> bool {
    one.max(other) < DAY && one.abs_diff(other) > DAY / 2
}

/// Whether a time comes from a date without a year, as syslog writes it.
pub(super) fn lacks_year(at: u64) -> bool {
    civil((at / DAY) as i64).0 == DEFAULT_YEAR
}

/// Milliseconds since 1970 as `2024-04-05 15:08:49.602`, or as `Apr 05 15:08:49.602` if the year is
/// unknown.
pub fn date(millis: u64) -> String {
    let (year, month, day) = civil((millis / (DAY / 1_000)) as i64);
    let (hours, minutes, seconds) =
        (millis / 3_600_000 % 24, millis / 60_000 % 60, millis / 1_000 % 60);
    let day = match year {
        DEFAULT_YEAR => format!("{} {day:02}", String::from_utf8_lossy(MONTHS[month as usize - 1])),
        _ => format!("{year}-{month:02}-{day:02}"),
    };
    format!("{day} {hours:02}:{minutes:02}:{seconds:02}.{:03}", millis % 1_000)
}

/// The line's JSON timestamp, or else the most complete timestamp near its start.
pub(super) fn of_line(line: &str) -> Option<u64> {
    let in_json = JSON_KEYS.into_iter().find_map(|key| of_json(&json_value(line, key)?));
    in_json.or_else(|| of_text(line))
}

fn json_value(line: &str, key: &str) -> Option<Value> {
    serde_json::from_str(line.split_once(key)?.1.split([',', '}']).next()?).ok()
}

/// Whether a line has a time of day near its start.
pub(super) fn has_time(line: &str) -> bool {
    stamps(line).next().is_some()
}

/// Whether a line's time is written more exactly than in seconds, even if it is `10:00:00.000`.
pub(super) fn has_fraction(line: &str) -> bool {
    let in_text =
        |text: &str| stamps(text).map(|(score, _)| score).max().is_some_and(|score| score % 2 == 1);
    match JSON_KEYS.into_iter().chain(["\"time\":"]).find_map(|key| json_value(line, key)) {
        Some(Value::String(date)) => in_text(&date),
        // A whole number beyond the seconds of our time counts a smaller unit.
        Some(Value::Number(number)) => number.as_u64().is_none_or(|number| number > 9_999_999_999),
        _ => in_text(line),
    }
}

/// A date, seconds with a fraction, or a whole number of a smaller unit.
pub(super) fn of_json(time: &Value) -> Option<u64> {
    let number = match time {
        Value::String(date) => return of_text(date),
        Value::Number(number) => number,
        _ => return None,
    };
    match number.as_u64() {
        // The magnitude of a present-day Unix time reveals its unit. Small numbers are nanoseconds
        // since the program started.
        Some(secs @ 1_400_000_000..=9_999_999_999) => Some(secs * SECOND),
        Some(millis @ 1_400_000_000_000..=9_999_999_999_999) => Some(millis * 1_000),
        Some(micros @ 1_400_000_000_000_000..=9_999_999_999_999_999) => Some(micros),
        Some(nanos) => Some(nanos / 1_000),
        None => {
            number.as_f64().and_then(|number| scaled(number, if number < 1e11 { 1e6 } else { 1e3 }))
        }
    }
}

/// Converts `count` units of `unit` microseconds each to microseconds.
pub(super) fn scaled(count: f64, unit: f64) -> Option<u64> {
    let micros = (count * unit).round();
    (0.0..1e17).contains(&micros).then_some(micros as u64)
}

/// A line can have two times, if journalctl or docker has put its own before it.
fn of_text(text: &str) -> Option<u64> {
    stamps(text).rev().max_by_key(|(completeness, _)| *completeness).map(|(_, micros)| micros)
}

fn stamps(text: &str) -> impl DoubleEndedIterator<Item = (u8, u64)> {
    (0..text.len().min(MAX_TIMESTAMP_OFFSET)).filter_map(|at| stamp(text.as_bytes(), at))
}

/// Parses a timestamp whose hours begin at `at`, as in `2024-04-05T17:08:49.602+02:00` or
/// `Apr  5 17:08:49`. Returns a score for its completeness, which is odd if it has a fraction, and
/// the time.
fn stamp(text: &[u8], at: usize) -> Option<(u8, u64)> {
    if text.get(at + 2) != Some(&b':') || text.get(at + 5) != Some(&b':') {
        return None;
    }
    let two = |at| number(text, at, 2);
    let (hours, minutes, seconds) = (two(at)?, two(at + 3)?, two(at + 6)?);
    let (fraction, rest) = match &text[at + 8..] {
        [b'.' | b',', rest @ ..] => {
            rest.split_at(rest.iter().take_while(|byte| byte.is_ascii_digit()).count())
        }
        rest => (&[][..], rest),
    };
    let digits = fraction.len().min(6);
    let micros = number(fraction, 0, digits)? * 10_i64.pow(6 - digits as u32);
    let (known, days) = day_before(&text[..at]).unwrap_or((0, 0));
    let offset = zone(rest).filter(|_| known > 0).unwrap_or_default();
    let seconds = ((days * 24 + hours) * 60 + minutes - offset) * 60 + seconds;
    let completeness = 2 * known + u8::from(digits > 0);
    Some((completeness, u64::try_from(seconds * 1_000_000 + micros).ok()?))
}

/// Parses the date at the end of a text. Returns a score (2 with a year, 1 without) and the days
/// since 1970.
fn day_before(text: &[u8]) -> Option<(u8, i64)> {
    let with_year = || {
        let date = text.last_chunk::<11>()?;
        Some((2, days(number(date, 0, 4)?, number(date, 5, 2)?, number(date, 8, 2)?)))
    };
    with_year().or_else(|| {
        let date = text.last_chunk::<7>()?;
        let month = MONTHS.iter().position(|month| date.starts_with(month))?;
        let day = number(date, 4, 2).or_else(|| number(date, 5, 1))?;
        Some((1, days(DEFAULT_YEAR, month as i64 + 1, day)))
    })
}

/// Days since 1970. Years are counted from March, so that a leap day is the last day of its year.
fn days(year: i64, month: i64, day: i64) -> i64 {
    let (year, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
    365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day - 719_469
}

/// The year, the month and the day of the month: the inverse of [`days`].
fn civil(day: i64) -> (i64, i64, i64) {
    // 400 years have 146,097 days, so the estimate is off by one year at most.
    let estimate = 1970 + day * 400 / 146_097;
    let year =
        (estimate..=estimate + 1).rfind(|year| days(*year, 1, 1) <= day).unwrap_or(estimate - 1);
    let month = (1..=12).rfind(|month| days(year, *month, 1) <= day).unwrap_or(1);
    (year, month, day - days(year, month, 1) + 1)
}

/// The minutes of `+0200` or `-04:30` at the beginning of a text.
fn zone(text: &[u8]) -> Option<i64> {
    let minutes = number(text, 3, 2).or_else(|| number(text, 4, 2));
    let minutes = number(text, 1, 2)? * 60 + minutes.unwrap_or_default();
    match text.first()? {
        b'+' => Some(minutes),
        b'-' => Some(-minutes),
        _ => None,
    }
}

fn number(text: &[u8], at: usize, digits: usize) -> Option<i64> {
    let add = |sum, byte: &u8| byte.is_ascii_digit().then(|| sum * 10 + i64::from(byte - b'0'));
    text.get(at..at + digits)?.iter().try_fold(0, add)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const AT: u64 = 1_712_329_729_602_453;

    #[test]
    fn a_date_is_written_as_it_was_read() {
        for text in [
            "2024-02-29 23:59:59.999",
            "2024-12-31 00:00:00.001",
            "2025-01-01 07:08:09.010",
            "Feb 29 07:08:09.010",
        ] {
            assert_eq!(date(of_text(text).unwrap() / 1_000), text);
        }
    }

    #[test]
    fn a_time_gets_the_nearest_day_and_year() {
        let model = of_text("2025-01-01 00:00:05").unwrap();
        for cut in ["23:59:58", "Dec 31 23:59:58"] {
            let at = completed(of_text(cut).unwrap(), model);
            assert_eq!(date(at / 1_000), "2024-12-31 23:59:58.000", "{cut}");
        }
    }

    #[test]
    fn a_time_is_read_however_the_logger_writes_it() {
        for ts in [
            json!(1_712_329_729.602_453),
            json!(1_712_329_729_602_453_u64),
            json!(1_712_329_729_602_453_700_u64),
            json!("2024-04-05T15:08:49.602453Z"),
            json!("2024-04-05T17:08:49.602453+0200"),
            json!("2024-04-05T10:38:49.602453-04:30"),
        ] {
            assert_eq!(of_json(&ts), Some(AT), "{ts}");
        }
        assert_eq!(of_json(&json!(1_712_329_729)), Some(AT / 1_000_000 * 1_000_000));
        assert_eq!(of_json(&json!(1_000_000_000)), Some(1_000_000), "a second after its start");
        assert_eq!(of_json(&json!("1970-01-01T00:00:00Z")), Some(0));
        assert_eq!(of_json(&json!("2000-02-29T00:00:00Z")), Some(951_782_400_000_000));
        assert_eq!(of_json(&json!("yesterday")), None);
    }
}
