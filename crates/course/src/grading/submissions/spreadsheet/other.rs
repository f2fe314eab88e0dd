//! Reads `.xls`, `.xlsb` and `.ods` with calamine.

use std::io::Cursor;

use calamine::{Data, Reader, open_workbook_auto_from_rs};

use super::{add_link, address_in, date_text, duration_text};
use crate::grading::submissions::table::Rows;

pub(super) fn sheets(bytes: &[u8]) -> Option<Vec<Rows>> {
    let mut book = open_workbook_auto_from_rs(Cursor::new(bytes)).ok()?;
    let mut sheets = Vec::new();
    for (name, range) in book.worksheets() {
        let formulas = book.worksheet_formula(&name).unwrap_or_default();
        let (top, left) = range.start().unwrap_or_default();
        let row = |(row, cells): (u32, &[Data])| {
            let cell = |(column, cell)| {
                let mut text = cell_text(cell);
                if let Some(formula) = formulas.get_value((row, column)) {
                    add_link(&mut text, &address_in(formula));
                }
                text
            };
            (u64::from(row) + 1, (left..).zip(cells).map(cell).collect())
        };
        sheets.push((top..).zip(range.rows()).map(row).collect());
    }
    Some(sheets)
}

fn cell_text(cell: &Data) -> String {
    match cell {
        Data::DateTime(time) if time.is_duration() || time.as_f64() < 1.0 => {
            duration_text(time.as_f64())
        }
        Data::DateTime(time) => {
            let (year, month, day, hour, minute, second, _) = time.to_ymd_hms_milli();
            let seconds = (u64::from(hour) * 60 + u64::from(minute)) * 60 + u64::from(second);
            date_text((year.into(), month.into(), day.into()), seconds)
        }
        cell => cell.to_string(),
    }
}
