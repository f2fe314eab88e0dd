//! Reads `.xls`, `.xlsb`, and `.ods` files with the `calamine` crate.

use std::io::Cursor;

use calamine::{Data, Reader, open_workbook_auto_from_rs};

use super::{format_date, format_duration, hyperlink_address, prepend_link};
use crate::submissions::table::Rows;

/// Reads every sheet of a workbook, or returns `None` if the file can't be opened.
pub(super) fn sheets(bytes: &[u8]) -> Option<Vec<Rows>> {
    let mut workbook = open_workbook_auto_from_rs(Cursor::new(bytes)).ok()?;

    let mut sheets = Vec::new();
    for (name, values) in workbook.worksheets() {
        let formulas = workbook.worksheet_formula(&name).unwrap_or_default();

        // The values cover only the used part of the sheet, but formulas are looked up by their
        // position in the whole sheet.
        let (first_row, first_column) = values.start().unwrap_or_default();
        let mut rows = Rows::new();
        for (row, cells) in (first_row..).zip(values.rows()) {
            let mut texts = Vec::with_capacity(cells.len());
            for (column, cell) in (first_column..).zip(cells) {
                let mut text = cell_text(cell);
                if let Some(formula) = formulas.get_value((row, column)) {
                    prepend_link(&mut text, &hyperlink_address(formula));
                }
                texts.push(text);
            }

            let row_number = u64::from(row) + 1;
            rows.push((row_number, texts));
        }
        sheets.push(rows);
    }
    Some(sheets)
}

/// Converts a cell to text, writing dates and times in the same way as the `.xlsx` reader.
fn cell_text(cell: &Data) -> String {
    let Data::DateTime(time) = cell else { return cell.to_string() };

    // A value of less than one day is a time without a date.
    if time.is_duration() || time.as_f64() < 1.0 {
        return format_duration(time.as_f64());
    }

    let (year, month, day, hour, minute, second, _) = time.to_ymd_hms_milli();
    let seconds = (u64::from(hour) * 60 + u64::from(minute)) * 60 + u64::from(second);
    format_date(year.into(), month, day, seconds)
}
