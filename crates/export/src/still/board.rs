//! Draws a blackboard as an embedded slide does, with its logs on the left and its three questions
//! on the right. Each step after the first reveals one more answer.
//!
//! No cluster is involved, because a board may have logs that Raft could never produce.

use std::rc::Rc;

use kvorum_board::{BOARD_STEPS, Ballot, Board, Draft, Explanation, Square};
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::Rect;
use kvorum_render::geometry::slide::{Band, wrap};

use super::text::{baseline, draw_paragraph, width_of};
use super::{Picture, Step, Still};
use crate::svg::{Span, Svg, TextStyle};

// The numbers of the steps that reveal the answers.
const POSSIBLE_STEP: usize = 2;
const WINNERS_STEP: usize = 3;
const SAFE_STEP: usize = 4;

// Sizes in pixels.
const LOGS_WIDTH: f64 = 466.0;
const ANSWERS_LEFT: f64 = LOGS_WIDTH + 2.0 * Band::MARGIN;
const ANSWERS_WIDTH: f64 = Band::TEXT_WIDTH - LOGS_WIDTH - Band::MARGIN;
const VERTICAL_MARGIN: f64 = 14.0;

/// Returns a still of a board's logs, and then one for each answer.
pub fn board_stills(board: &Board) -> Vec<Still> {
    let explanation = Rc::new(board.explain());
    let count = BOARD_STEPS.len();
    let still = |number| Still {
        step: Some(Step { number, count }),
        picture: Picture::Board(Rc::clone(&explanation), number),
        ..Still::default()
    };
    (1..=count).map(still).collect()
}

/// Draws the board as it is at this step, in a picture of this height.
pub(super) fn draw(svg: &mut Svg, explanation: &Explanation, step: usize, height: f64) {
    draw_logs(svg, explanation, step, height);
    draw_answers(svg, &paragraphs(explanation, step), height);
}

fn draw_logs(svg: &mut Svg, explanation: &Explanation, step: usize, height: f64) {
    const NAME: TextStyle = TextStyle::sans(20.0).bold();
    const SMALL: TextStyle = TextStyle::sans(16.0);
    /// The height of the indexes above the squares, and of the legend below them.
    const LABEL_HEIGHT: f64 = 28.0;
    const NAMES_WIDTH: f64 = 76.0;
    const NAME_GAP: f64 = 6.0;
    /// How far a name and the marks below it are from the middle of their row.
    const MARKS_OFFSET: f64 = 9.0;
    const MAX_PITCH: f64 = 68.0;

    let board = &explanation.board;
    let logs = board.logs();
    let naming = board.naming();
    let column_count = logs.iter().map(Vec::len).max().unwrap_or_default().max(1);
    let column_width = ((LOGS_WIDTH - NAMES_WIDTH) / column_count as f64).min(MAX_PITCH);
    let rows_room = height - 2.0 * (VERTICAL_MARGIN + LABEL_HEIGHT);
    let row_height = (rows_room / logs.len() as f64).min(MAX_PITCH);
    let top = (height - row_height * logs.len() as f64) / 2.0;
    let column_x = |index: usize| Band::MARGIN + NAMES_WIDTH + (index as f64 + 0.5) * column_width;

    let [ink, soft] = ["ink", "ink-soft"].map(|name| svg.colors.get(name));
    for index in 0..column_count {
        let heading = Span::new(naming.index(index).to_string(), SMALL.anchored("middle"), soft);
        draw_shrunk(svg, (column_x(index), top - LABEL_HEIGHT / 2.0), heading, column_width * 0.75);
    }

    // Only a draft says which rows are marked `leader` or `down`.
    let rows = Draft::parse(&board.to_text()).rows;
    for (node, (log, row)) in logs.iter().zip(&rows).enumerate() {
        let y = top + (node as f64 + 0.5) * row_height;
        let marks = row.marks();
        let mut name_y = y;
        if !marks.is_empty() {
            name_y -= MARKS_OFFSET;
            let marks = Span::new(marks.trim_start(), SMALL, soft);
            draw_shrunk(svg, (Band::MARGIN, y + MARKS_OFFSET), marks, NAMES_WIDTH - NAME_GAP);
        }
        let name = Span::new(&naming.names[node], NAME, if row.is_down { soft } else { ink });
        draw_shrunk(svg, (Band::MARGIN, name_y), name, NAMES_WIDTH - NAME_GAP);

        for index in 0..log.len() {
            let place = Rect::around(column_x(index), y, (column_width * 0.86, row_height * 0.86));
            draw_square(svg, explanation, step, Square { node, index }, &place);
        }
    }

    if step >= SAFE_STEP && explanation.safe_index().is_some_and(|index| index > 0) {
        let y = baseline(height - top + LABEL_HEIGHT / 2.0, SMALL.size);
        svg.text((Band::MARGIN + NAMES_WIDTH, y), SMALL, soft, "Filled squares are safe.");
    }
}

/// Draws an entry. It's marked as contradictory or safe only once that answer is revealed.
fn draw_square(
    svg: &mut Svg,
    explanation: &Explanation,
    step: usize,
    square: Square,
    place: &Rect,
) {
    const TERM: TextStyle = TextStyle::sans(22.0).bold().anchored("middle");

    let term = explanation.board.logs()[square.node][square.index];
    let color = svg.colors.term(term.into());
    let is_wrong = explanation.contradiction().is_some_and(|it| it.squares.contains(&square));
    let (fill, border, border_width, ink) = if is_wrong && step >= POSSIBLE_STEP {
        let fault = svg.colors.get("fault");
        (svg.colors.get("fault-ground"), fault, 4, fault)
    } else if explanation.is_safe(square) && step >= SAFE_STEP {
        (color, color, 2, svg.colors.get("on-term"))
    } else {
        ("none", color, 2, color)
    };

    let paint = format!("fill=\"{fill}\" stroke=\"{border}\" stroke-width=\"{border_width}\"");
    svg.rect(place, 5.0, &paint);
    let label = Span::new(term.to_string(), TERM, ink);
    draw_shrunk(svg, (place.x, place.y), label, place.width - 4.0);
}

/// Draws text whose middle is at `y`, as small as it takes to keep all of it within `max_width`.
fn draw_shrunk(svg: &mut Svg, (x, y): Point, mut span: Span, max_width: f64) {
    let scale = (max_width / width_of(std::slice::from_ref(&span))).min(1.0);
    span.style.size = (span.style.size * scale).floor();
    svg.spans((x, baseline(y, span.style.size)), &[span]);
}

/// A paragraph in the column of answers.
struct Paragraph {
    text: String,
    kind: Kind,
    /// The name of its color.
    color: &'static str,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Question,
    Verdict,
    Detail,
}

/// The three questions, the answers that this step has revealed, and the latest one's details.
fn paragraphs(explanation: &Explanation, step: usize) -> Vec<Paragraph> {
    let mut paragraphs = Vec::new();
    let mut add = |kind, color, text| paragraphs.push(Paragraph { text, kind, color });

    for answer_step in POSSIBLE_STEP..=SAFE_STEP {
        add(Kind::Question, "ink", BOARD_STEPS[answer_step - 1].to_string());
        if step < answer_step {
            continue;
        }

        let (color, verdict) = match answer_step {
            POSSIBLE_STEP => {
                let color = if explanation.contradiction().is_some() { "fault" } else { "ink" };
                (color, explanation.verdict().to_string())
            }
            WINNERS_STEP => ("ink", explanation.winners()),
            _ => ("ink", explanation.safety().0),
        };
        add(Kind::Verdict, color, verdict);
        if step > answer_step {
            continue;
        }

        match answer_step {
            POSSIBLE_STEP => add(Kind::Detail, "ink", explanation.reason()),
            WINNERS_STEP => {
                for Ballot { candidate, wins, votes } in explanation.ballots() {
                    let (color, outcome) = if wins { ("good", "wins") } else { ("ink", "loses") };
                    add(Kind::Detail, color, format!("{candidate} {outcome} {votes}"));
                }
                add(Kind::Detail, "ink-soft", explanation.election_rule());
            }
            _ => {
                add(Kind::Detail, "ink", explanation.safety().1);
                if let Some(entry) = explanation.unsafe_entries().first() {
                    let text = format!("Not safe: {}. {}", entry.label, entry.reason);
                    add(Kind::Detail, "ink", text);
                }
            }
        }
    }
    paragraphs
}

impl Paragraph {
    /// Returns its style, its lines, and the gap above it, given the font size of the details.
    fn layout(&self, detail_size: f64) -> (TextStyle, Vec<String>, f64) {
        let heading = TextStyle::sans(detail_size + 4.0);
        let (style, gap) = match self.kind {
            Kind::Question => (heading, detail_size),
            Kind::Verdict => (heading.bold(), 0.0),
            Kind::Detail => (TextStyle::sans(detail_size), detail_size / 4.0),
        };
        (style, wrap(&self.text, style.size, ANSWERS_WIDTH), gap)
    }
}

/// Draws the paragraphs in the middle of a column of this height, with the largest text that fits.
fn draw_answers(svg: &mut Svg, paragraphs: &[Paragraph], height: f64) {
    const MAX_DETAIL_SIZE: f64 = 18.0;

    let total_height = |detail_size: f64| -> f64 {
        let layouts = paragraphs.iter().map(|paragraph| paragraph.layout(detail_size));
        layouts.map(|(style, lines, gap)| gap + lines_height(&lines, style)).sum()
    };
    let mut detail_size = MAX_DETAIL_SIZE;
    while detail_size > 1.0 && total_height(detail_size) > height - VERTICAL_MARGIN {
        detail_size -= 1.0;
    }

    // The gap above the first question isn't part of what's centered.
    let mut top = (height - total_height(detail_size) - detail_size) / 2.0;
    for paragraph in paragraphs {
        let (style, lines, gap) = paragraph.layout(detail_size);
        let size = (ANSWERS_WIDTH, lines_height(&lines, style));
        let area = Rect::around(ANSWERS_LEFT + size.0 / 2.0, top + gap + size.1 / 2.0, size);
        draw_paragraph(svg, &lines, &area, style, paragraph.color);
        top += gap + size.1;
    }
}

fn lines_height(lines: &[String], style: TextStyle) -> f64 {
    lines.len() as f64 * style.size * Band::LINE_HEIGHT
}
