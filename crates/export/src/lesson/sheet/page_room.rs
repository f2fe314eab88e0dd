//! Estimates how much of a printed page a question's text leaves for its picture.
//!
//! A question that's too tall for the rest of a page moves to the next one, and one that's taller
//! than a whole page is split. The sizes follow `styles.rs`, and allow for a wide font.

use kvorum_course::WorksheetQuestion;
use kvorum_render::format::columns::columns;

use super::picture_size::WIDTH;

// Lengths are in millimeters.
/// The room between the margins. A4 paper is the narrower one, and US Letter the shorter one.
const PAGE_WIDTH: f64 = 186.0;
const PAGE_HEIGHT: f64 = 255.0;
/// The sheet's title, its instructions, and the line for a name.
const SHEET_HEADER: f64 = 27.0;
/// A question's heading, and the space around it and its picture.
const QUESTION_FRAME: f64 = 18.0;
const LINE: f64 = 4.95;
const PARAGRAPH_GAP: f64 = 1.4;
/// The blank lines beside the choices.
const EXPLANATION: f64 = 21.0;

// The number of characters on a line.
const TEXT_COLUMNS: usize = 96;
const BOLD_COLUMNS: usize = 84;
const CHOICE_COLUMNS: usize = 40;

/// The greatest height, in the picture's pixels, at which the question fits on one page.
pub(super) fn for_picture(question: &WorksheetQuestion, is_first: bool) -> u32 {
    let WorksheetQuestion { before, view, text, choices, .. } = question;
    let header = if is_first { SHEET_HEADER } else { 0.0 };
    let lead_in: f64 = before.iter().map(|text| paragraph_height(text, TEXT_COLUMNS)).sum();
    let store_contents = if view.clients.is_empty() { 0.0 } else { LINE + PARAGRAPH_GAP };
    let choices: f64 = choices.iter().map(|text| paragraph_height(text, CHOICE_COLUMNS)).sum();
    let below = store_contents + paragraph_height(text, BOLD_COLUMNS) + choices.max(EXPLANATION);

    // The cast turns a negative number into 0.
    ((PAGE_HEIGHT - header - QUESTION_FRAME - lead_in - below) / PAGE_WIDTH * WIDTH) as u32
}

fn paragraph_height(text: &str, columns_per_line: usize) -> f64 {
    columns(text).div_ceil(columns_per_line) as f64 * LINE + PARAGRAPH_GAP
}
