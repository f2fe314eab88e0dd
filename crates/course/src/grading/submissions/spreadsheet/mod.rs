//! Spreadsheets, as rows of texts. A cell's text begins with the answer that its hyperlink leads
//! to.
//!
//! `xlsx.rs` reads Excel's usual format, which forms and course platforms export. The other formats
//! are read natively only: their library would add 320 kB to what every visitor of the page loads.

mod number_format;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod other;
pub(crate) mod xlsx;

use crate::grading::submissions::links;
use crate::grading::submissions::table::Rows;

const UNREADABLE: &str = "this spreadsheet can't be read; try saving it as CSV";

pub(super) fn xlsx(files: &[(String, Vec<u8>)]) -> Result<Vec<Rows>, &'static str> {
    xlsx::sheets(files).map(with_answers).ok_or(UNREADABLE)
}

#[cfg(not(target_arch = "wasm32"))]
pub(super) fn other(bytes: &[u8]) -> Result<Vec<Rows>, &'static str> {
    other::sheets(bytes).map(with_answers).ok_or(UNREADABLE)
}

#[cfg(target_arch = "wasm32")]
pub(super) fn other(_: &[u8]) -> Result<Vec<Rows>, &'static str> {
    Err("the app can't read this kind of spreadsheet; save it as .xlsx or CSV, or use \
        `kvorum grade`")
}

/// The sheets with links, or else the first. The others contain only lists or notes.
fn with_answers(mut sheets: Vec<Rows>) -> Vec<Rows> {
    let has_links =
        |rows: &Rows| rows.iter().flat_map(|(_, cells)| cells).any(|cell| cell.contains('#'));
    if sheets.iter().any(has_links) {
        sheets.retain(has_links);
    } else {
        sheets.truncate(1);
    }
    sheets
}

/// Puts the address of a cell's hyperlink before its text, if it leads to an answer.
fn add_link(cell: &mut String, address: &str) {
    if !links(address).is_empty() {
        *cell = format!("{address} {cell}");
    }
}

/// The address in `HYPERLINK("address", "text")`. Excel limits a string to 255 characters, so a
/// long address consists of several, joined by `&` or `CONCATENATE`.
fn address_in(formula: &str) -> String {
    let call = formula.to_ascii_uppercase().find("HYPERLINK(").unwrap_or(0);
    let (mut address, mut depth, mut is_quoted) = (String::new(), 0, false);
    for letter in formula[call..].chars() {
        match letter {
            '"' => is_quoted = !is_quoted,
            _ if is_quoted => address.push(letter),
            '(' => depth += 1,
            ')' | ',' | ';' if depth <= 1 => break,
            ')' => depth -= 1,
            _ => {}
        }
    }
    address
}

/// A duration in days, as `26:04:48`.
fn duration_text(days: f64) -> String {
    let sign = if days < 0.0 { "-" } else { "" };
    let seconds = (days.abs() * 86_400.0).round() as u64;
    format!("{sign}{:02}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
}

/// `2031-03-14 22:04:48`, without the time at midnight.
fn date_text((year, month, day): (u64, u64, u64), seconds: u64) -> String {
    let date = format!("{year}-{month:02}-{day:02}");
    match seconds {
        0 => date,
        _ => format!("{date} {}", duration_text(seconds as f64 / 86_400.0)),
    }
}
