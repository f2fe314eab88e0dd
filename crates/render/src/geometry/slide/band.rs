//! The band along a slide's lower edge, which holds a paragraph, a question's choices, and a dot
//! for each step.
//!
//! A band that changed its height with every caption would move the cards, so the text shrinks
//! first. Only a text that's too long for that makes the band grow.

use super::SIZE;
use super::text::wrap;

/// The usual height of a band with dots, and of one that only has a run's short captions.
const HEIGHT_WITH_STEPS: f64 = 156.0;
const HEIGHT_WITHOUT_STEPS: f64 = 88.0;
const MAX_HEIGHT: f64 = 260.0;

/// The font sizes that are worth trying before the band grows, and those for after it has.
const FONT_SIZES: [f64; 4] = [24.0, 22.0, 20.0, 18.0];
const LAST_RESORT_FONT_SIZES: [f64; 4] = [18.0, 16.0, 14.0, 12.0];
const MAX_CHOICE_FONT_SIZE: f64 = 20.0;

/// The size of a band and of its text.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Band {
    pub height: f64,
    pub font_size: f64,
    pub choices: Choices,
}

/// The grid of a question's choices. It has no rows if there are no choices.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Choices {
    pub font_size: f64,
    pub columns: usize,
    pub rows: usize,
    /// The size of each choice's box.
    pub width: f64,
    pub height: f64,
}

impl Band {
    /// The distance from the slide's left and right edges to the text.
    pub const MARGIN: f64 = 24.0;
    pub const TEXT_WIDTH: f64 = SIZE.0 - 2.0 * Self::MARGIN;
    /// The distance from the band's upper edge to the text.
    pub const PADDING: f64 = 11.0;
    /// As a multiple of the font size.
    pub const LINE_HEIGHT: f64 = 1.25;

    /// The height of the band's last row, in whose middle the dots are.
    pub const DOTS_HEIGHT: f64 = 26.0;
    pub const DOT_SIZE: f64 = 8.0;
    pub const DOT_GAP: f64 = 6.0;

    /// Fits a paragraph and any `choices` in a band, with the largest text that has room. Without
    /// any text, the band only has room for the dots.
    pub fn fit(paragraph: &str, choices: &[impl AsRef<str>], has_steps: bool) -> Self {
        let labels: Vec<&str> = choices.iter().map(AsRef::as_ref).collect();
        let usual_height = match (paragraph.is_empty(), has_steps) {
            (true, _) => 0.0,
            (false, true) => HEIGHT_WITH_STEPS,
            (false, false) => HEIGHT_WITHOUT_STEPS,
        };
        let footer_height = if has_steps { Self::DOTS_HEIGHT } else { Self::PADDING };

        let with_font_size = |font_size: f64| {
            let choices = Choices::fit(&labels, font_size.min(MAX_CHOICE_FONT_SIZE));
            let lines = wrap(paragraph, font_size, Self::TEXT_WIDTH);
            let lines = lines.iter().filter(|line| !line.is_empty()).count();
            let text_height = lines as f64 * font_size * Self::LINE_HEIGHT;
            let needed = Self::PADDING + text_height + choices.total_height() + footer_height;
            Self { height: needed.ceil().max(usual_height), font_size, choices }
        };
        let first_within = |font_sizes: [f64; 4], max_height: f64| {
            font_sizes.into_iter().map(with_font_size).find(|band| band.height <= max_height)
        };

        let [.., smallest] = LAST_RESORT_FONT_SIZES;
        first_within(FONT_SIZES, usual_height)
            .or_else(|| first_within(LAST_RESORT_FONT_SIZES, MAX_HEIGHT))
            .unwrap_or_else(|| Self { height: MAX_HEIGHT, ..with_font_size(smallest) })
    }

    /// The width and height of the picture above the band.
    pub fn picture_size(&self) -> (f64, f64) {
        (SIZE.0, SIZE.1 - self.height)
    }
}

impl Choices {
    /// The distance between two boxes, and between a box and the paragraph.
    pub const GAP: f64 = 6.0;
    /// The distance from a box's edges to its text, including its border.
    pub const PADDING: (f64, f64) = (12.0, 5.0);
    /// The room for a choice's number or mark, to the left of its label.
    pub const NUMBER_WIDTH: f64 = 24.0;
    /// As a multiple of the font size.
    pub const LINE_HEIGHT: f64 = 1.15;

    /// Finds the lowest grid for these labels. Of two equal ones, it takes the one with more columns.
    fn fit(labels: &[&str], font_size: f64) -> Self {
        const MAX_COLUMNS: usize = 4;

        let mut best = Self::in_columns(labels, font_size, 1);
        for columns in 2..=labels.len().min(MAX_COLUMNS) {
            let grid = Self::in_columns(labels, font_size, columns);
            if grid.total_height() <= best.total_height() {
                best = grid;
            }
        }
        best
    }

    fn in_columns(labels: &[&str], font_size: f64, columns: usize) -> Self {
        let width = (Band::TEXT_WIDTH + Self::GAP) / columns as f64 - Self::GAP;
        let rows = labels.len().div_ceil(columns);
        let grid = Self { font_size, columns, rows, width, height: 0.0 };

        let line_counts =
            labels.iter().map(|label| wrap(label, font_size, grid.label_width()).len());
        let text_height = line_counts.max().unwrap_or(1) as f64 * font_size * Self::LINE_HEIGHT;
        Self { height: text_height + 2.0 * Self::PADDING.1, ..grid }
    }

    /// The width at which a label wraps.
    pub fn label_width(&self) -> f64 {
        self.width - 2.0 * Self::PADDING.0 - Self::NUMBER_WIDTH
    }

    /// The height of all rows, each with the gap above it.
    pub fn total_height(&self) -> f64 {
        self.rows as f64 * (self.height + Self::GAP)
    }
}
