//! The formats of numbers in an `.xlsx` file (ECMA-376, part 1, sections 18.8.30 and 18.8.31), as
//! far as they make a number an id or a time.

use super::{date_text, duration_text};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum NumberFormat {
    Plain,
    Date,
    Duration,
    /// A pattern for whole numbers, such as `0000` or `"S"00-000`.
    Digits(Vec<Symbol>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symbol {
    /// `0`
    Digit,
    /// `#`, which shows no leading zero.
    OptionalDigit,
    Literal(char),
}

impl NumberFormat {
    pub(super) fn built_in(id: u32) -> Self {
        match id {
            14..=22 | 45 | 47 => Self::Date,
            // Chinese, Japanese and Korean, and then Thai.
            27..=36 | 50..=58 | 71..=78 | 80 | 81 => Self::Date,
            46 | 79 => Self::Duration,
            _ => Self::Plain,
        }
    }

    /// Reads a code such as `d/m/yy\ h:mm`, `[h]:mm` or `0000`, up to its part for negative
    /// numbers.
    pub(super) fn of_code(code: &str) -> Self {
        let (mut symbols, mut is_amount) = (Vec::new(), false);
        let mut letters = code.chars();
        while let Some(letter) = letters.next() {
            match letter.to_ascii_lowercase() {
                '"' => {
                    let quoted = letters.by_ref().take_while(|next| *next != '"');
                    symbols.extend(quoted.map(Symbol::Literal));
                }
                '\\' => symbols.extend(letters.next().map(Symbol::Literal)),
                // Padding with the next character.
                '_' | '*' => {
                    letters.next();
                }
                '[' => {
                    let inside: String = letters.by_ref().take_while(|next| *next != ']').collect();
                    if inside.chars().all(|unit| "hmsHMS".contains(unit)) {
                        return Self::Duration;
                    }
                }
                'y' | 'm' | 'd' | 'h' | 's' => return Self::Date,
                '.' | ',' | '%' | '?' | 'e' => is_amount = true,
                '0' => symbols.push(Symbol::Digit),
                '#' => symbols.push(Symbol::OptionalDigit),
                ';' => break,
                _ => symbols.push(Symbol::Literal(letter)),
            }
        }
        if is_amount || symbols.iter().all(Symbol::is_literal) {
            return Self::Plain;
        }
        Self::Digits(symbols)
    }

    /// `epoch` is the number of days from 1899-12-30 to the workbook's day 0.
    pub(super) fn show(&self, number: f64, epoch: f64) -> String {
        let plain = number.to_string();
        match self {
            Self::Date if number >= 1.0 => date(number + epoch),
            Self::Date | Self::Duration => duration_text(number),
            Self::Digits(symbols) if !plain.contains(['.', '-']) => fill(symbols, &plain),
            Self::Digits(_) | Self::Plain => plain,
        }
    }
}

impl Symbol {
    fn is_literal(&self) -> bool {
        matches!(self, Self::Literal(_))
    }
}

/// Fills a pattern from the right. Its first place takes all digits that are left.
fn fill(symbols: &[Symbol], digits: &str) -> String {
    let first_place = symbols.iter().position(|symbol| !symbol.is_literal());
    let mut digits = digits.chars().rev();
    let mut reversed = Vec::new();
    for (place, symbol) in symbols.iter().enumerate().rev() {
        match symbol {
            Symbol::Digit => reversed.push(digits.next().unwrap_or('0')),
            Symbol::OptionalDigit => reversed.extend(digits.next()),
            Symbol::Literal(letter) => reversed.push(*letter),
        }
        if Some(place) == first_place {
            reversed.extend(digits.by_ref());
        }
    }
    reversed.into_iter().rev().collect()
}

/// The date that is this many days after 1899-12-30.
fn date(days: f64) -> String {
    /// The year 9999 ends here.
    const MAX_DAYS: f64 = 2_958_466.0;
    let seconds = (days.min(MAX_DAYS) * 86_400_000.0).round() as u64 / 1_000;
    // Days since March 1 of the year 0, so that a leap day is the last day of its year.
    let day = seconds / 86_400 + 693_899;
    let first_day = |year: u64| 365 * year + year / 4 - year / 100 + year / 400;
    let year = (0..=day / 365).rfind(|year| first_day(*year) <= day).unwrap_or_default();
    let of_year = day - first_day(year);
    let month = (5 * of_year + 2) / 153;
    let of_month = of_year - (153 * month + 2) / 5 + 1;
    date_text((year + month / 10, (month + 2) % 12 + 1, of_month), seconds % 86_400)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_become_dates_and_ids() {
        for (code, number, shown) in [
            ("[$-409]d/m/yy", 36_585.0, "2000-02-29"),
            ("yyyy\"年\"m\"月\"d\"日\"", 47_921.92, "2031-03-14 22:04:48"),
            ("[$-411]ge.m.d", 46_022.5, "2025-12-31 12:00:00"),
            ("[hh]:mm", 1.5, "36:00:00"),
            ("0.0\"days\"", 2.5, "2.5"),
            ("[Red]General", 42.0, "42"),
            ("#,##0", 1_234.0, "1234"),
            ("0000", 42.0, "0042"),
            ("00_ ;[Red]00", 12_345.0, "12345"),
            ("\"S0\"#00\\-000", 1_042.0, "S001-042"),
        ] {
            assert_eq!(NumberFormat::of_code(code).show(number, 0.0), shown, "{code}");
        }
    }
}
