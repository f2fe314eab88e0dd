//! Draws the band below a still's picture: a caption, a question, or an answer, and the steps' dots.

use kvorum_render::geometry::layout::Rect;
use kvorum_render::geometry::slide::{Band, Choices, SIZE, wrap};

use super::text::{baseline, draw_fitted, draw_paragraph, width_of};
use super::{Step, Text};
use crate::svg::{Span, Svg, TextStyle};

const DOTS_MIDDLE: f64 = SIZE.1 - Band::DOTS_HEIGHT / 2.0;
const FOOTER: TextStyle = TextStyle::sans(16.0);

/// More dots would be too small to count, so a longer series gets a label, as on an embedded slide.
const MAX_DOTS: usize = 30;

/// The style of the question that's repeated above an answer.
const REMINDER: TextStyle = TextStyle::sans(16.0);
const REMINDER_LINE_HEIGHT: f64 = REMINDER.size * Band::LINE_HEIGHT;
/// A higher band would leave too little room for the cards, so it does without the question.
const MAX_HEIGHT_WITH_REMINDER: f64 = 230.0;

/// A band's text, fitted to its size.
pub(super) struct Content<'a> {
    band: Band,
    /// The lines of the question above an answer and its explanation, if there's room for them.
    reminder: Vec<String>,
    paragraph: &'a str,
    choices: &'a [String],
    /// Whether the only choice is the right answer.
    is_answer: bool,
    /// An answer comes before its explanation.
    has_choices_first: bool,
    step: Option<Step>,
}

impl<'a> Content<'a> {
    pub(super) fn new(text: &'a Text, step: Option<Step>) -> Self {
        let (paragraph, choices): (&str, &[String]) = match text {
            Text::Caption(caption) => (caption, &[]),
            Text::Question { question, choices } => (question, choices),
            Text::Answer { question, choice, because } => {
                (because.as_ref().unwrap_or(question), std::slice::from_ref(choice))
            }
        };

        let mut content = Self {
            band: Band::fit(paragraph, choices, step.is_some()),
            reminder: Vec::new(),
            paragraph,
            choices,
            is_answer: matches!(text, Text::Answer { .. }),
            has_choices_first: matches!(text, Text::Answer { because: Some(_), .. }),
            step,
        };
        if let Text::Answer { question, because: Some(_), .. } = text {
            content.add_reminder(question);
        }
        content
    }

    /// Makes room for an answer's question. An embedded slide drops it, but a picture has to make
    /// sense to someone who hasn't seen the previous one.
    fn add_reminder(&mut self, question: &str) {
        // The explanation gets the size that it would have if the question were part of it.
        let band = Band::fit(&format!("{question} {}", self.paragraph), self.choices, true);
        let reminder = wrap(question, REMINDER.size, Band::TEXT_WIDTH);
        let line_count = wrap(self.paragraph, band.font_size, Band::TEXT_WIDTH).len();

        let height = Band::PADDING
            + reminder_height(&reminder)
            + band.choices.total_height()
            + line_count as f64 * band.font_size * Band::LINE_HEIGHT
            + Band::DOTS_HEIGHT;
        if height <= MAX_HEIGHT_WITH_REMINDER && band.font_size >= REMINDER.size {
            self.band = Band { height: height.ceil().max(self.band.height), ..band };
            self.reminder = reminder;
        }
    }

    pub(super) fn picture_size(&self) -> (f64, f64) {
        if self.is_empty() { SIZE } else { self.band.picture_size() }
    }

    fn is_empty(&self) -> bool {
        self.paragraph.is_empty() && self.step.is_none()
    }

    /// The paragraph as a description of the image.
    pub(super) fn plain_text(&self) -> String {
        self.paragraph.replace('`', "")
    }

    /// Draws the band, with a step's `remark` beside its dots.
    pub(super) fn draw(&self, svg: &mut Svg, remark: Option<String>) {
        if self.is_empty() {
            return;
        }

        let Band { height, font_size, choices } = self.band;
        let edge = SIZE.1 - height;
        svg.line((0.0, edge), (SIZE.0, edge), &format!("stroke=\"{}\"", svg.colors.get("line")));

        let lines = wrap(self.paragraph, font_size, Band::TEXT_WIDTH);
        let text_height = lines.len() as f64 * font_size * Band::LINE_HEIGHT;
        let text_area = |top: f64, height: f64| {
            Rect::around(SIZE.0 / 2.0, top + height / 2.0, (Band::TEXT_WIDTH, height))
        };

        let mut top = edge + Band::PADDING;
        if !self.reminder.is_empty() {
            let area = text_area(top, self.reminder.len() as f64 * REMINDER_LINE_HEIGHT);
            draw_paragraph(svg, &self.reminder, &area, REMINDER, "ink-soft");
            top += reminder_height(&self.reminder);
        }

        let (text_top, choices_top) = if self.has_choices_first {
            (top + choices.total_height(), top)
        } else {
            (top, top + text_height + Choices::GAP)
        };
        let area = text_area(text_top, text_height);
        draw_paragraph(svg, &lines, &area, TextStyle::sans(font_size), "ink");

        for index in 0..self.choices.len() {
            self.draw_choice(svg, index, choices_top);
        }
        if let Some(step) = self.step {
            let dots_end = draw_dots(svg, step);
            if let Some(remark) = remark {
                draw_remark(svg, remark, dots_end);
            }
        }
    }

    /// Draws one box of the grid that starts at `top`.
    fn draw_choice(&self, svg: &mut Svg, index: usize, top: f64) {
        let grid @ Choices { font_size, columns, width, height, .. } = self.band.choices;
        let left = Band::MARGIN + (index % columns) as f64 * (width + Choices::GAP);
        let top = top + (index / columns) as f64 * (height + Choices::GAP);
        let place = Rect::around(left + width / 2.0, top + height / 2.0, (width, height));

        let colors =
            if self.is_answer { ["good-ground", "good"] } else { ["surface", "line-strong"] };
        let [background, border] = colors.map(|name| svg.colors.get(name));
        svg.rect(&place, 6.0, &format!("fill=\"{background}\" stroke=\"{border}\""));

        let mark_left = left + Choices::PADDING.0;
        if self.is_answer {
            // A check mark in the text would depend on the viewer's fonts.
            let check = format!("M{mark_left:.1} {:.1}l5 5 9-11", place.y + 0.5);
            svg.path(check, &format!("fill=\"none\" stroke=\"{border}\" stroke-width=\"2.5\""));
        } else {
            let at = (mark_left, baseline(place.y, font_size));
            let faint = svg.colors.get("ink-faint");
            svg.text(at, TextStyle::sans(font_size), faint, &(index + 1).to_string());
        }

        let label_width = grid.label_width();
        let lines = wrap(&self.choices[index], font_size, label_width);
        let line_height = font_size * Choices::LINE_HEIGHT;
        let middle = mark_left + Choices::NUMBER_WIDTH + label_width / 2.0;
        let area = Rect::around(middle, place.y, (label_width, lines.len() as f64 * line_height));
        draw_paragraph(svg, &lines, &area, TextStyle::sans(font_size), "ink");
    }
}

/// The height of a question's lines, including the gap below them.
fn reminder_height(lines: &[String]) -> f64 {
    lines.len() as f64 * REMINDER_LINE_HEIGHT + Choices::GAP
}

/// Draws a dot for each step, filled up to the current one. Returns their right edge.
fn draw_dots(svg: &mut Svg, Step { number, count }: Step) -> f64 {
    if count > MAX_DOTS {
        let color = svg.colors.get("ink-soft");
        let label = [Span::new(format!("Step {number} of {count}"), FOOTER, color)];
        svg.spans((Band::MARGIN, baseline(DOTS_MIDDLE, FOOTER.size)), &label);
        return Band::MARGIN + width_of(&label);
    }

    let pitch = Band::DOT_SIZE + Band::DOT_GAP;
    let radius = Band::DOT_SIZE / 2.0;
    for index in 0..count {
        let color = svg.colors.get(if index < number { "ink" } else { "line" });
        let x = Band::MARGIN + radius + index as f64 * pitch;
        svg.circle((x, DOTS_MIDDLE), radius, &format!("fill=\"{color}\""));
    }
    Band::MARGIN + count as f64 * pitch
}

fn draw_remark(svg: &mut Svg, remark: String, dots_end: f64) {
    const GAP: f64 = 10.0;

    let left = dots_end + GAP;
    let span = Span::new(remark, FOOTER, svg.colors.get("ink-soft"));
    let max_width = (SIZE.0 - Band::MARGIN - left).max(1.0);
    draw_fitted(svg, (left, baseline(DOTS_MIDDLE, FOOTER.size)), vec![span], max_width);
}
