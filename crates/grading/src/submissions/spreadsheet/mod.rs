//! Reads spreadsheets as rows of text. If a cell has a hyperlink to a submission, the link's
//! address is put before the cell's text so that it's found like any other link.
//!
//! `xlsx.rs` reads Excel's usual format, which forms and learning platforms export. `other.rs`
//! reads the rest with calamine, but not in the app, where that would add 320 kB to the download.
//!
//! calamine 0.41 can read `.xlsx` files too, but it would lose work that our reader finds. It
//! decodes `_x0041_` inside a hyperlink's address, which can occur in a submission's link, and it
//! rejects a whole workbook for a harmless flaw such as a sloppy `<dimension>`. Even that reader
//! alone would add 130 kB to the download, and a dozen crates to every build of the app.

mod number_format;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod other;
pub(crate) mod xlsx;

use crate::submissions::links;
use crate::submissions::skipped::SkipReason;
use crate::submissions::table::Rows;

const UNREADABLE: SkipReason =
    SkipReason::Unusable("this spreadsheet can't be read; try saving it as CSV");

const SECONDS_PER_DAY: u64 = 86_400;

/// Reads the sheets that may hold submissions from the unpacked `files` of an `.xlsx` workbook.
pub(super) fn xlsx(files: &[(String, Vec<u8>)]) -> Result<Vec<Rows>, SkipReason> {
    xlsx::sheets(files).map(keep_sheets_with_links)
}

/// Reads the sheets that may hold submissions from an `.xls`, `.xlsb`, or `.ods` file.
#[cfg(not(target_arch = "wasm32"))]
pub(super) fn other(bytes: &[u8]) -> Result<Vec<Rows>, SkipReason> {
    other::sheets(bytes).map(keep_sheets_with_links).ok_or(UNREADABLE)
}

#[cfg(target_arch = "wasm32")]
pub(super) fn other(_: &[u8]) -> Result<Vec<Rows>, SkipReason> {
    Err(SkipReason::Unusable(
        "the app can't read this kind of spreadsheet; save it as .xlsx or CSV, or use \
        `kvorum grade`",
    ))
}

/// Drops the sheets without links, which contain only lists or notes. If no sheet has a link, this
/// keeps the first one. Any cell that contains a `#` counts as a link.
fn keep_sheets_with_links(mut sheets: Vec<Rows>) -> Vec<Rows> {
    let has_links =
        |rows: &Rows| rows.iter().flat_map(|(_, cells)| cells).any(|cell| cell.contains('#'));
    if sheets.iter().any(has_links) {
        sheets.retain(has_links);
    } else {
        sheets.truncate(1);
    }
    sheets
}

/// Puts the address of a cell's hyperlink before its text, if the address is a homework link.
fn prepend_link(cell: &mut String, address: &str) {
    if !links(address).is_empty() {
        *cell = format!("{address} {cell}");
    }
}

/// Extracts the address from a formula such as `HYPERLINK("address", "text")`.
///
/// Excel limits a string to 255 characters, so a long address is made of several strings, joined by
/// `&` or `CONCATENATE`. We therefore collect all the quoted text in the first argument.
fn hyperlink_address(formula: &str) -> String {
    let call_start = formula.to_ascii_uppercase().find("HYPERLINK(").unwrap_or(0);

    let mut address = String::new();
    let mut paren_depth = 0;
    let mut is_quoted = false;
    for character in formula[call_start..].chars() {
        match character {
            '"' => is_quoted = !is_quoted,
            _ if is_quoted => address.push(character),
            '(' => paren_depth += 1,
            // Outside any nested call, these end the first argument.
            ')' | ',' | ';' if paren_depth <= 1 => break,
            ')' => paren_depth -= 1,
            _ => {}
        }
    }
    address
}

/// Formats a number of days as hours, minutes, and seconds, as in `26:04:48`.
fn format_duration(days: f64) -> String {
    let sign = if days < 0.0 { "-" } else { "" };
    let seconds = (days.abs() * SECONDS_PER_DAY as f64).round() as u64;
    format!("{sign}{:02}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
}

/// Formats a date and time as in `2031-03-14 22:04:48`, leaving out the time if it's midnight.
fn format_date(year: i32, month: u8, day: u8, seconds_since_midnight: u64) -> String {
    let date = format!("{year}-{month:02}-{day:02}");
    if seconds_since_midnight == 0 {
        return date;
    }

    let time = format_duration(seconds_since_midnight as f64 / SECONDS_PER_DAY as f64);
    format!("{date} {time}")
}
