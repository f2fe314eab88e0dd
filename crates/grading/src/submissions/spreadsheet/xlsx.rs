//! Reads the cells of an `.xlsx` file as the sheet shows them, along with their hyperlinks.
//!
//! Cells are read one at a time, because calamine's ranges drop the number formats and allocate
//! every empty cell between a sheet's corners.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Cursor;

use calamine::{Data, Reader, Style, Xlsx, XlsxError, XlsxFormulaMetadata};
use roxmltree::Document;

use super::number_format::NumberFormat;
use super::{UNREADABLE, hyperlink_address, prepend_link};
use crate::submissions::skipped::SkipReason;
use crate::submissions::table::Rows;

/// The maximum number of cells in a sheet, including the empty ones that pad its rows.
pub(crate) const MAX_CELLS: usize = 5_000_000;

/// The number of days from 1899-12-30 to 1904-01-01, from which some workbooks count their dates.
const EPOCH_1904: f64 = 1_462.0;

type Workbook<'a> = Xlsx<Cursor<&'a [u8]>>;

/// The text of a sheet's cells, keyed by row and column. Both are counted from 0.
type Cells = BTreeMap<(u32, u32), String>;

/// Reads every sheet of the workbook in `bytes`, whose unpacked parts are `files`.
pub(super) fn sheets(bytes: &[u8], files: &[(String, Vec<u8>)]) -> Result<Vec<Rows>, SkipReason> {
    // calamine would read a truncated sheet as one without hyperlinks, which would cost students
    // their points without a warning.
    if files.iter().any(|(path, contents)| is_damaged_sheet(path, contents)) {
        return Err(UNREADABLE);
    }

    let mut workbook = Xlsx::new(Cursor::new(bytes)).map_err(|_| UNREADABLE)?;
    let names = workbook.sheet_names();
    let read_sheet = |name: String| match read_cells(&mut workbook, &name) {
        Ok(cells) => into_rows(cells),
        // A sheet can also be a chart.
        Err(XlsxError::NotAWorksheet(_)) => Ok(Rows::new()),
        Err(_) => Err(UNREADABLE),
    };
    names.into_iter().map(read_sheet).collect()
}

/// Whether a part is a sheet or its list of URLs, and isn't well-formed XML.
fn is_damaged_sheet(path: &str, contents: &[u8]) -> bool {
    path.starts_with("xl/worksheets/")
        && (path.ends_with(".xml") || path.ends_with(".rels"))
        && !str::from_utf8(contents).is_ok_and(|xml| Document::parse(xml).is_ok())
}

/// Reads a sheet, including any homework links behind its cells.
fn read_cells(workbook: &mut Workbook<'_>, sheet: &str) -> Result<Cells, XlsxError> {
    let mut cells = read_values(workbook, sheet)?;

    for (position, address) in formula_links(workbook, sheet)? {
        prepend_link(cells.entry(position).or_default(), &address);
    }
    for link in workbook.hyperlinks_by_sheet_name(sheet)? {
        // Excel stores what follows the `#` separately, as the link's location.
        let pieces: Vec<_> = link.target.into_iter().chain(link.location).collect();
        prepend_link(cells.entry(link.range.start).or_default(), &pieces.join("#"));
    }
    Ok(cells)
}

fn read_values(workbook: &mut Workbook<'_>, sheet: &str) -> Result<Cells, XlsxError> {
    let epoch = if workbook.has_1904_epoch() { EPOCH_1904 } else { 0.0 };
    let mut reader = workbook.worksheet_cells_reader(sheet)?;
    let formats: Vec<_> = reader.styles().iter().map(number_format).collect();

    let mut cells = Cells::new();
    while let Some((cell, style)) = reader.next_cell_with_style_id()? {
        let format = formats.get(style).unwrap_or(&NumberFormat::Plain);
        let text = match Data::from(cell.get_value().clone()) {
            Data::Empty => continue,
            Data::Float(number) => format.apply(number, epoch),
            Data::DateTime(time) => format.apply(time.as_f64(), epoch),
            value => value.to_string(),
        };
        cells.insert(cell.get_position(), text);
    }
    Ok(cells)
}

fn number_format(style: &Style) -> NumberFormat {
    match &style.number_format {
        // This is also the code that calamine reports for an ID that it doesn't know.
        Some(format) if format.format_code == "General" => {
            NumberFormat::regional(format.format_id.unwrap_or_default())
        }
        Some(format) => NumberFormat::from_code(&format.format_code),
        None => NumberFormat::Plain,
    }
}

/// Returns the address that each of a sheet's formulas may link to.
fn formula_links(workbook: &mut Workbook<'_>, sheet: &str) -> Result<Cells, XlsxError> {
    use XlsxFormulaMetadata::{Normal, Shared};

    let mut reader = workbook.worksheet_cells_reader(sheet)?;
    let mut addresses = Cells::new();
    while let Some(cell) = reader.next_cell_with_formula_metadata()? {
        if let Some(Normal { formula } | Shared { formula, .. }) = cell.formula {
            addresses.insert(cell.pos, hyperlink_address(&formula));
        }
    }
    Ok(addresses)
}

/// Arranges the cells in a table, leaving out the rows and columns that are entirely empty.
fn into_rows(mut cells: Cells) -> Result<Rows, SkipReason> {
    cells.retain(|_, text| !text.is_empty());
    let rows: BTreeSet<u32> = cells.keys().map(|(row, _)| *row).collect();
    let columns: BTreeSet<u32> = cells.keys().map(|(_, column)| *column).collect();
    if rows.len().saturating_mul(columns.len()) > MAX_CELLS {
        return Err(SkipReason::TooManyCells);
    }

    let take_row = |row| {
        let take_cell = |column: &u32| cells.remove(&(row, *column)).unwrap_or_default();
        (u64::from(row) + 1, columns.iter().map(take_cell).collect())
    };
    Ok(rows.into_iter().map(take_row).collect())
}
