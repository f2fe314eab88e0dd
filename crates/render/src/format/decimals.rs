//! Formats fractions of integers.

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
