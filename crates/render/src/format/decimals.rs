//! Formats fractions.

use std::fmt;

/// A coordinate or a length, with the requested precision, or else up to three decimals. The exact
/// formatting of `f64` would add 17 kB to the page's first download.
#[derive(Clone, Copy, Debug)]
pub struct Fixed(pub f64);

impl fmt::Display for Fixed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut places = f.precision().unwrap_or(3);
        let unit = |places| (0..places).fold(1_u64, |unit, _| 10 * unit);
        let mut scaled = (self.0.abs() * unit(places) as f64).round() as u64;
        while f.precision().is_none() && places > 0 && scaled.is_multiple_of(10) {
            (scaled, places) = (scaled / 10, places - 1);
        }
        let sign = if self.0 < 0.0 && scaled > 0 { "-" } else { "" };
        let (whole, rest) = (scaled / unit(places), scaled % unit(places));
        match places {
            0 => write!(f, "{sign}{whole}"),
            _ => write!(f, "{sign}{whole}.{rest:0places$}"),
        }
    }
}

/// Formats thousandths: `0.03`, `12.5`, `120`.
pub fn decimal(thousandths: u64) -> String {
    let hundredths = (thousandths + 5) / 10;
    let (whole, rest) = (hundredths / 100, hundredths % 100);
    if whole >= 100 || rest == 0 {
        return whole.to_string();
    }
    let decimals = format!("{rest:02}");
    format!("{whole}.{}", decimals.trim_end_matches('0'))
}

/// Formats a fraction as a CSS percentage.
pub fn percent(part: u64, of: u64) -> String {
    format!("{}.{}%", part * 100 / of, part * 1_000 / of % 10)
}

#[cfg(test)]
mod tests {
    use super::Fixed;

    #[test]
    fn a_fixed_number_is_written_like_a_float() {
        for thousandths in (-3_000..3_000).step_by(7).chain([0, 1_366_000]) {
            let number = f64::from(thousandths) / 1_000.0;
            assert_eq!(Fixed(number).to_string(), number.to_string());
            let off = number.abs() + 0.0001;
            assert_eq!(format!("{:.1}", Fixed(off)), format!("{off:.1}"));
        }
    }
}
