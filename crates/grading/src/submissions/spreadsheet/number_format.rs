//! Applies the number formats of an `.xlsx` file (ECMA-376, part 1, sections 18.8.30 and 18.8.31).
//!
//! A cell stores a date or a student's ID as a plain number, so only its format reveals that 36585
//! means 2000-02-29, or that 42 means `0042`. Other formats, such as currencies, are ignored.

use time::Date;

use super::{SECONDS_PER_DAY, format_date, format_duration};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum NumberFormat {
    Plain,
    Date,
    Duration,
    /// A pattern for whole numbers, such as `0000` or `"S"00-000`.
    Digits(Vec<Symbol>),
}

/// One position in a pattern for whole numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symbol {
    /// A `0`, which is padded with a zero if the number is too short.
    Digit,
    /// A `#`, which is left out if the number is too short.
    OptionalDigit,
    Literal(char),
}

impl NumberFormat {
    /// Looks up one of the standard's predefined formats, which a workbook refers to only by ID.
    pub(super) fn built_in(id: u32) -> Self {
        match id {
            14..=22 | 45 | 47 => Self::Date,
            // These are the Chinese, Japanese, Korean, and Thai formats for dates and times.
            27..=36 | 50..=58 | 71..=78 | 80 | 81 => Self::Date,
            46 | 79 => Self::Duration,
            _ => Self::Plain,
        }
    }

    /// Parses a format code such as `d/m/yy\ h:mm`, `[h]:mm`, or `0000`. Anything after the first
    /// `;`, such as the format for negative numbers, is ignored.
    pub(super) fn from_code(code: &str) -> Self {
        let mut symbols = Vec::new();
        let mut is_amount = false;

        let mut characters = code.chars();
        while let Some(character) = characters.next() {
            match character.to_ascii_lowercase() {
                '"' => {
                    let quoted = characters.by_ref().take_while(|next| *next != '"');
                    symbols.extend(quoted.map(Symbol::Literal));
                }
                '\\' => symbols.extend(characters.next().map(Symbol::Literal)),
                // These use the next character as padding, which we don't need.
                '_' | '*' => {
                    characters.next();
                }
                // Brackets hold a unit of elapsed time, or else a color, locale, or condition.
                '[' => {
                    let inside: String =
                        characters.by_ref().take_while(|next| *next != ']').collect();
                    if inside.chars().all(|unit| "hmsHMS".contains(unit)) {
                        return Self::Duration;
                    }
                }
                'y' | 'm' | 'd' | 'h' | 's' => return Self::Date,
                // Separators, percentages, fractions, and exponents suggest an amount, not an ID.
                '.' | ',' | '%' | '?' | 'e' => is_amount = true,
                '0' => symbols.push(Symbol::Digit),
                '#' => symbols.push(Symbol::OptionalDigit),
                ';' => break,
                _ => symbols.push(Symbol::Literal(character)),
            }
        }

        if is_amount || symbols.iter().all(Symbol::is_literal) {
            return Self::Plain;
        }
        Self::Digits(symbols)
    }

    /// Formats a cell's number. The workbook's day 0 is `epoch` days after 1899-12-30.
    pub(super) fn apply(&self, number: f64, epoch: f64) -> String {
        let plain = number.to_string();
        match self {
            Self::Date if number >= 1.0 => format_serial_date(number + epoch),
            // A date of less than one day is only a time.
            Self::Date | Self::Duration => format_duration(number),
            Self::Digits(symbols) if !plain.contains(['.', '-']) => fill_pattern(symbols, &plain),
            Self::Digits(_) | Self::Plain => plain,
        }
    }
}

impl Symbol {
    fn is_literal(&self) -> bool {
        matches!(self, Self::Literal(_))
    }
}

/// Fills a pattern with `digits` from right to left. If the number is longer than the pattern, the
/// leftmost placeholder takes all the extra digits.
fn fill_pattern(symbols: &[Symbol], digits: &str) -> String {
    let first_placeholder = symbols.iter().position(|symbol| !symbol.is_literal());
    let mut digits = digits.chars().rev();

    let mut reversed = Vec::new();
    for (index, symbol) in symbols.iter().enumerate().rev() {
        match symbol {
            Symbol::Digit => reversed.push(digits.next().unwrap_or('0')),
            Symbol::OptionalDigit => reversed.extend(digits.next()),
            Symbol::Literal(character) => reversed.push(*character),
        }
        if Some(index) == first_placeholder {
            reversed.extend(digits.by_ref());
        }
    }
    reversed.into_iter().rev().collect()
}

/// Formats the moment that is `days` after 1899-12-30, with the fraction as the time of day.
fn format_serial_date(days: f64) -> String {
    const MILLISECONDS_PER_DAY: f64 = 86_400_000.0;
    /// The Julian day number of 1899-12-30.
    const EPOCH: i32 = 2_415_019;

    let seconds = (days * MILLISECONDS_PER_DAY).round() as u64 / 1_000;
    let date = i32::try_from(seconds / SECONDS_PER_DAY)
        .ok()
        .and_then(|days| Date::from_julian_day(EPOCH.checked_add(days)?).ok());

    // A number beyond the year 9999 is probably an ID in a cell with the wrong format.
    let Some(date) = date else { return days.to_string() };
    format_date(date.year(), date.month().into(), date.day(), seconds % SECONDS_PER_DAY)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_format_code_turns_a_number_into_a_date_a_duration_or_a_padded_id() {
        // Spreadsheets store dates and durations in days. Dates are always shown in ISO order.
        for (code, number, shown) in [
            ("[$-409]d/m/yy", 36_585.0, "2000-02-29"),
            ("yyyy\"年\"m\"月\"d\"日\"", 47_921.92, "2031-03-14 22:04:48"),
            ("[$-411]ge.m.d", 46_022.5, "2025-12-31 12:00:00"),
            ("d/m/yy", 1e15, "1000000000000000"),
            ("[hh]:mm", 1.5, "36:00:00"),
            ("0.0\"days\"", 2.5, "2.5"),
            ("[Red]General", 42.0, "42"),
            ("#,##0", 1_234.0, "1234"),
            ("0000", 42.0, "0042"),
            ("00_ ;[Red]00", 12_345.0, "12345"),
            ("\"S0\"#00\\-000", 1_042.0, "S001-042"),
        ] {
            assert_eq!(NumberFormat::from_code(code).apply(number, 0.0), shown, "{code}");
        }
    }
}
