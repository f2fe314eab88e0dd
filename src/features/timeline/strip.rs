//! The timeline's strip, which shows the terms as bars, marks for events, and the current instant.
//!
//! By default, it squeezes idle time, and the styles hide its marks and their names until you point
//! at it. It gets a time scale when it's zoomed, or when *Details* or another view is open.
//!
//! It is drawn on a canvas, since a long run has thousands of marks; those that fall on one pixel
//! are drawn once. Its scale grows in steps, so that the strip rarely moves while the current
//! instant advances.

use std::rc::Rc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::{MarkKind, Timeline};
use kvorum_playground::{Chain, LogLine, RunId, ViewSource};
use kvorum_render::format::clock::seconds;
use kvorum_render::format::columns::columns;
use kvorum_render::geometry::signs;
use kvorum_render::geometry::signs::Color;
use kvorum_render::geometry::span::Span;
use web_sys::{CanvasRenderingContext2d, Document};

use crate::features::timeline::label_row::LabelRow;
use crate::features::timeline::scale::Scale;
use crate::model::AppState;
use crate::ui::canvas::cached_canvas::CachedCanvas;
use crate::ui::canvas::palette::Palette;
use crate::ui::canvas::signs::{SignStyle, draw_at, draw_crowd};

/// Draws the strip.
pub(crate) struct Strip {
    picture: CachedCanvas<StripKey>,
    names: Names,
}

impl Default for Strip {
    fn default() -> Self {
        Self { picture: CachedCanvas::new("timeline-canvas"), names: Names::default() }
    }
}

/// A run, and the number of one of its branches.
type BranchId = (RunId, usize);

/// The named moments. The event log has only those up to the current instant, so later ones are
/// remembered.
#[derive(Default)]
struct Names {
    known: Vec<(Time, String)>,
    /// The number of marks and of jumps when they were read, and the branch.
    read_at: (usize, u64, BranchId),
}

impl Names {
    fn follow(&mut self, playground: &dyn ViewSource, branch: BranchId) {
        let marks = playground.timeline().marks();
        let passed = marks.partition_point(|mark| mark.at <= playground.now());
        let before = std::mem::replace(&mut self.read_at, (passed, playground.jumps(), branch));
        if before == self.read_at {
            return;
        }
        if before.2 != branch {
            // Its marks may be at the same times as those of the other branch, and still mean
            // something else.
            self.known.clear();
        }
        let latest: Vec<_> = playground.lines(0).filter_map(LogLine::moment).collect();
        let read = latest.first().map_or(playground.now(), |first| first.0)..=playground.now();
        self.known.retain(|(at, _)| !read.contains(at));
        let later = self.known.split_off(self.known.partition_point(|(at, _)| at < read.start()));
        self.known.extend(latest.into_iter().chain(later));
    }
}

/// The values that the picture depends on. `now` and `end` are in half pixels.
#[derive(PartialEq)]
struct StripKey {
    now: i64,
    end: i64,
    span: Span,
    has_simple_timeline: bool,
    is_projector: bool,
    terms: usize,
    marks: usize,
    parting: Option<Time>,
    branch: BranchId,
}

// The canvas is 56 px high (`timeline.css`), which leaves a margin around the labels above the bar
// and the marks below it.
pub(crate) const BAR_TOP: f64 = 21.0;
pub(crate) const BAR_HEIGHT: f64 = 16.0;

/// How far the line at the current instant sticks out above and below the bar.
pub(crate) const CURSOR_OVERHANG: f64 = 3.0;

const LABEL_TOP: f64 = BAR_TOP - 15.0;

/// How far a mark's center stays from the ends of the strip, so that the mark isn't cut off.
const MARK_MARGIN: f64 = 6.0;

const TRACK_OPACITY: f64 = 0.12;
const TERM_OPACITY: f64 = 0.2;

// The estimated width of a character, as a share of the font's size.
const TICK_CHAR_WIDTH: f64 = 0.55;
const TERM_CHAR_WIDTH: f64 = 0.625;

// In pixels. The first is the size of the palette's fonts for the timeline.
const FONT_SIZE: u8 = 12;
const PROJECTOR_FONT_SIZE: u8 = 16;

/// The room of the sentence that says where rewinding ends.
const REWIND_END_WIDTH: f64 = 310.0;

impl Strip {
    /// Draws the strip if anything in it has changed.
    pub(crate) fn draw(
        &mut self,
        document: &Document,
        palette: &Rc<Palette>,
        state: &AppState,
        of: &Scale,
    ) {
        let playground = state.shown();
        let branch = (state.playground.run_id(), state.playground.branch());
        let (timeline, span, parting) = (playground.timeline(), of.span, playground.parting());
        let (now, end) = (playground.now(), playground.end().max(playground.now()));
        let scale = |size: (f64, f64)| size.0 / to_f64(span.width).max(1.0);
        // At most a few thousand, so the cast is safe.
        let half_pixels =
            |at, size| (to_f64(of.squeeze.apply(at).since(Time::ZERO)) * scale(size) * 2.0) as i64;
        let is_projector = state.appearance.screen.projector;
        let wanted = |size| StripKey {
            now: half_pixels(now, size),
            end: half_pixels(end, size),
            has_simple_timeline: of.has_simple_timeline,
            is_projector,
            span,
            terms: timeline.terms.len(),
            marks: timeline.marks().len(),
            parting,
            branch,
        };
        let Some((ctx, ratio)) = self.picture.begin(document, palette, wanted) else { return };
        if let Some(canvas) = ctx.canvas() {
            let _ = canvas.toggle_attribute_with_force("data-quiet", of.has_simple_timeline);
        }

        let size = self.picture.size();
        let scale = scale(size);
        let _ = ctx.set_transform(ratio, 0.0, 0.0, ratio, 0.0, 0.0);
        // The filters of marks and terms compare times of the run, which end later than squeezed
        // ones.
        let span = if of.has_simple_timeline {
            Span { width: end.since(Time::ZERO).max(span.width), ..span }
        } else {
            span
        };
        let width = size.0;
        let sheet =
            StripPainter { ctx, ratio, palette, scale, span, of, now, end, width, is_projector };
        sheet.draw_axis();
        let mut above = sheet.label_row(timeline, parting);
        if state.playground.base().is_some() {
            above.reserve(0.0, REWIND_END_WIDTH);
        }
        if of.has_simple_timeline {
            self.names.follow(playground, branch);
            sheet.draw_names(&self.names.known, above);
        } else {
            sheet.draw_ticks(above);
        }
        sheet.draw_terms(timeline, sheet.label_row(timeline, parting));
        sheet.draw_marks(timeline);
        sheet.draw_future();
        if let Some(parting) = parting {
            sheet.draw_parting(parting);
        }
        sheet.draw_now();
    }
}

/// In microseconds.
fn to_f64(span: Duration) -> f64 {
    // Exact up to 285 years.
    span.as_micros() as f64
}

struct StripPainter<'a> {
    ctx: CanvasRenderingContext2d,
    /// Device pixels per CSS pixel.
    ratio: f64,
    palette: &'a Palette,
    scale: f64,
    span: Span,
    of: &'a Scale,
    now: Time,
    end: Time,
    width: f64,
    is_projector: bool,
}

impl StripPainter<'_> {
    fn x(&self, at: Time) -> f64 {
        (to_f64(self.of.squeeze.apply(at).since(self.span.from)) * self.scale).min(self.width)
    }

    fn font_size(&self) -> u8 {
        if self.is_projector { PROJECTOR_FONT_SIZE } else { FONT_SIZE }
    }

    /// Selects one of the palette's fonts, at the size for this screen.
    fn set_font(&self, font: &str) {
        let size = format!("{}px", self.font_size());
        self.ctx.set_font(&font.replacen(&format!("{FONT_SIZE}px"), &size, 1));
    }

    fn text_width(&self, text: &str, char_width: f64) -> f64 {
        columns(text) as f64 * char_width * f64::from(self.font_size())
    }

    fn mark_x(&self, at: Time) -> f64 {
        self.x(at).min(self.width - MARK_MARGIN).max(MARK_MARGIN)
    }

    /// A row for labels, without the room of the marks that cross the whole strip.
    fn label_row(&self, timeline: &Timeline, parting: Option<Time>) -> LabelRow {
        let mut row = LabelRow::new(self.width);
        let violations = timeline.marks().iter().filter(|mark| mark.kind == MarkKind::Violation);
        for at in violations.map(|mark| mark.at).chain(parting) {
            if (self.span.from..=self.span.to()).contains(&at) {
                row.reserve(self.x(at) - MARK_MARGIN, self.x(at) + MARK_MARGIN);
            }
        }
        row
    }

    /// Fills part of the bar with a pale tint, and leaves `color` selected for its label.
    fn fill_bar(&self, left: f64, width: f64, color: &str, opacity: f64) {
        let ctx = &self.ctx;
        ctx.set_fill_style_str(color);
        ctx.set_global_alpha(opacity);
        // A long run has thousands of terms, whose corners would be too small to see.
        if width < BAR_HEIGHT / 2.0 {
            ctx.fill_rect(left, BAR_TOP, width, BAR_HEIGHT);
        } else {
            ctx.begin_path();
            let _ = ctx.round_rect_with_f64(left, BAR_TOP, width, BAR_HEIGHT, BAR_HEIGHT / 2.0);
            ctx.fill();
        }
        ctx.set_global_alpha(1.0);
    }

    /// Draws the empty bar, and chooses the font of the labels above it.
    fn draw_axis(&self) {
        let ctx = &self.ctx;
        self.fill_bar(0.0, self.width, self.palette.get(Color::Faint), TRACK_OPACITY);

        self.set_font(&self.palette.fonts.ticks);
        ctx.set_text_align("left");
        ctx.set_text_baseline("top");
    }

    /// Writes the times above the bar, as far as they have room. Those of both ends come first.
    fn draw_ticks(&self, mut row: LabelRow) {
        for (part, anchor) in [(0_u32, 0.0), (4, 1.0), (2, 0.5), (1, 0.5), (3, 0.5)] {
            let label = seconds(self.span.from + self.span.width / 4 * u64::from(part));
            let width = self.text_width(&label, TICK_CHAR_WIDTH);
            let x = self.width * f64::from(part) / 4.0;
            if let Some(left) = row.place(&[x - anchor * width], width) {
                let _ = self.ctx.fill_text(&label, left, LABEL_TOP);
            }
        }
    }

    /// Writes the names of moments above the bar, as far as they have room. The latest come first.
    fn draw_names(&self, names: &[(Time, String)], mut row: LabelRow) {
        let ctx = &self.ctx;
        ctx.set_fill_style_str(self.palette.get(Color::Ink));
        for (at, name) in names.iter().rev() {
            let (x, width) = (self.x(*at), self.text_width(name, TICK_CHAR_WIDTH));
            // A name may lie anywhere above its tick.
            if let Some(left) = row.place(&[x, x - width / 2.0, (x - width).max(0.0)], width) {
                ctx.fill_rect(x - 0.5, BAR_TOP - CURSOR_OVERHANG - 3.0, 1.0, 2.0);
                let _ = ctx.fill_text(name, left, LABEL_TOP - 1.0);
            }
        }
    }

    fn draw_terms(&self, timeline: &Timeline, mut row: LabelRow) {
        let ctx = &self.ctx;
        row.reserve(self.x(self.now), self.x(self.now));
        ctx.set_text_baseline("middle");
        self.set_font(&self.palette.fonts.term);
        for (number, term) in timeline.terms.iter().enumerate() {
            let end = timeline.terms.get(number + 1).map_or(self.end, |next| next.from);
            if end < self.span.from || term.from > self.span.to() {
                continue;
            }
            let (left, right) = (self.x(term.from), self.x(end));
            let width = (right - left - 1.0).max(1.0);
            ctx.clear_rect(left, BAR_TOP, right - left, BAR_HEIGHT);
            self.fill_bar(left, width, self.palette.term(term.term), TERM_OPACITY);

            let mut label = format!("term {}", term.term);
            if width < self.text_width(&label, TERM_CHAR_WIDTH) + 17.0 {
                label = term.term.to_string();
            }
            let room = self.text_width(&label, TERM_CHAR_WIDTH);
            if width >= room + 9.0
                && let Some(x) = row.place(&[left + 8.0, right - room - 5.0], room)
            {
                let _ = ctx.fill_text(&label, x, BAR_TOP + BAR_HEIGHT / 2.0 + 0.5);
            }
        }
    }

    /// Commits and answers are below the bars, everything else above them, unless the names are
    /// there.
    fn draw_marks(&self, timeline: &Timeline) {
        const ABOVE: f64 = BAR_TOP - 7.5;
        const BELOW: f64 = BAR_TOP + BAR_HEIGHT + 7.0;

        let first = timeline.marks().partition_point(|mark| mark.at < self.span.from);
        let beyond = timeline.marks().partition_point(|mark| mark.at <= self.span.to());
        let marks = || timeline.marks().range(first..beyond);
        let (look, mut commits) = (SignStyle::of_mark(self.palette), Vec::new());
        for mark in marks().filter(|mark| mark.kind == MarkKind::Commit) {
            // Commits come in dense runs, so one mark every four pixels is enough. The cast is safe
            // for a pixel position.
            let x = self.mark_x(mark.at).round() as i32;
            if commits.last().is_none_or(|(last, _)| x - last >= 4) {
                commits.push((x, BELOW as i32));
            }
        }
        draw_crowd(&self.ctx, signs::mark(MarkKind::Commit), &commits, &look);
        for mark in marks().filter(|mark| mark.kind != MarkKind::Commit) {
            let y = if mark.kind == MarkKind::Violation { ABOVE } else { BELOW };
            let at = (self.mark_x(mark.at), y);
            draw_at(&self.ctx, self.ratio, signs::mark(mark.kind), (at, 1.0), &look);
        }
    }

    /// Fades the part of the branch after the current instant.
    fn draw_future(&self) {
        let (left, right) = (self.x(self.now), self.x(self.end));
        if right - left < 1.0 {
            return;
        }
        let (top, height) = (BAR_TOP - 13.0, BAR_HEIGHT + 28.0);
        self.ctx.set_global_alpha(0.62);
        self.ctx.set_fill_style_str(self.palette.get(Color::Surface));
        self.ctx.fill_rect(left, top, right - left + 3.0, height);
        self.ctx.set_global_alpha(1.0);
    }

    /// Draws a fork where two branches diverge.
    fn draw_parting(&self, at: Time) {
        if at < self.span.from || at > self.span.to() {
            return;
        }
        let (x, middle, foot) = (self.x(at), BAR_TOP - 6.0, BAR_TOP + BAR_HEIGHT + 12.0);
        self.ctx.set_stroke_style_str(self.palette.get(Color::Client));
        self.ctx.set_line_width(2.0);
        self.ctx.begin_path();
        for aside in [-6.0, 6.0] {
            self.ctx.move_to(x, foot);
            self.ctx.line_to(x, middle);
            self.ctx.line_to(x + aside, middle - 9.0);
        }
        self.ctx.stroke();
    }

    fn draw_now(&self) {
        let x = self.x(self.now).clamp(1.0, (self.width - 1.0).max(1.0));
        self.ctx.set_fill_style_str(self.palette.get(Color::Ink));
        let height = BAR_HEIGHT + 2.0 * CURSOR_OVERHANG;
        self.ctx.fill_rect(x - 1.0, BAR_TOP - CURSOR_OVERHANG, 2.0, height);
    }
}

#[cfg(test)]
mod tests {
    use kvorum_playground::{Input, Playground};
    use kvorum_raft::NodeId;
    use kvorum_sim::cluster::Action;

    use super::{Names, Time};

    #[test]
    fn a_new_branch_has_none_of_the_names_of_the_old_future() {
        let (mut playground, mut names) = (Playground::new(3, 1), Names::default());
        let mut apply = |input| {
            playground.apply_and_finish(input).expect("an input that is accepted");
            names.follow(&playground, (playground.run_id(), playground.branch()));
            names.known.iter().map(|(_, name)| name.clone()).collect::<Vec<_>>()
        };
        apply(Input::Act(Action::Pause(NodeId(3))));
        for _ in 0..3 {
            let _ = apply(Input::Step);
        }
        let future = apply(Input::Act(Action::Kill(NodeId(1))));
        assert_eq!(future, ["n3 pauses", "n1 dies"]);
        assert_eq!(apply(Input::Seek(Time::ZERO)), future, "the future keeps its names");
        assert_eq!(apply(Input::Act(Action::Kill(NodeId(2)))), ["n3 pauses", "n2 dies"]);
    }
}
