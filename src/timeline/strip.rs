//! The timeline's strip: terms as bars, elections and faults above, commits below, and the current instant.
//!
//! It is drawn on a canvas, since a long run has thousands of marks; those that fall on one pixel are drawn once. Its
//! scale grows in steps, so that the strip rarely moves while the current instant advances.

use std::rc::Rc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::{MarkKind, Timeline};
use kvorum_render::format::clock::seconds;
use kvorum_render::geometry::signs;
use kvorum_render::geometry::signs::Color;
use kvorum_render::geometry::span::Span;
use web_sys::{CanvasRenderingContext2d, Document};

use crate::canvas::cached_canvas::CachedCanvas;
use crate::canvas::palette::Palette;
use crate::canvas::signs::{SignStyle, draw_at, draw_crowd};

/// Draws the strip.
pub(crate) struct Strip {
    picture: CachedCanvas<StripKey>,
}

impl Default for Strip {
    fn default() -> Self {
        Self { picture: CachedCanvas::new("timeline-canvas") }
    }
}

/// The instants that the strip marks, apart from events.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Instants {
    /// The current instant.
    pub(crate) now: Time,
    /// How far the branch was played.
    pub(crate) end: Time,
    /// The instant at which this branch and the compared one diverge.
    pub(crate) parting: Option<Time>,
}

/// The values that the picture depends on. `now` and `end` are in half pixels.
#[derive(PartialEq)]
struct StripKey {
    now: i64,
    end: i64,
    span: Span,
    terms: usize,
    marks: usize,
    parting: Option<Time>,
}

pub(crate) const BAR_TOP: f64 = 30.0;
pub(crate) const BAR_HEIGHT: f64 = 18.0;

impl Strip {
    /// Draws the strip if anything in it has changed.
    pub(crate) fn draw(
        &mut self,
        document: &Document,
        palette: &Rc<Palette>,
        timeline: &Timeline,
        span: Span,
        Instants { now, end, parting }: Instants,
    ) {
        let end = end.max(now);
        let scale = |size: (f64, f64)| size.0 / to_f64(span.width).max(1.0);
        let wanted = |size| StripKey {
            // In half pixels; at most a few thousand, so the casts are safe.
            now: (to_f64(now.since(Time::ZERO)) * scale(size) * 2.0) as i64,
            end: (to_f64(end.since(Time::ZERO)) * scale(size) * 2.0) as i64,
            span,
            terms: timeline.terms.len(),
            marks: timeline.marks().len(),
            parting,
        };
        let Some((ctx, ratio)) = self.picture.begin(document, palette, wanted) else { return };
        let size = self.picture.size();
        let scale = scale(size);
        let _ = ctx.set_transform(ratio, 0.0, 0.0, ratio, 0.0, 0.0);
        let sheet = StripPainter { ctx, ratio, palette, scale, span, now, end, width: size.0 };
        sheet.draw_axis();
        sheet.draw_terms(timeline);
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
    now: Time,
    end: Time,
    width: f64,
}

impl StripPainter<'_> {
    fn x(&self, at: Time) -> f64 {
        (to_f64(at.since(self.span.from)) * self.scale).min(self.width)
    }

    fn draw_axis(&self) {
        let ctx = &self.ctx;
        ctx.set_global_alpha(0.22);
        ctx.set_fill_style_str(self.palette.get(Color::Faint));
        ctx.fill_rect(0.0, BAR_TOP, self.width, BAR_HEIGHT);
        ctx.set_global_alpha(1.0);
        ctx.set_fill_style_str(self.palette.get(Color::Faint));
        ctx.set_font(&self.palette.fonts.ticks);
        ctx.set_text_baseline("top");
        for part in 0..=4_u32 {
            let x = self.width * f64::from(part) / 4.0;
            ctx.set_text_align(match part {
                0 => "left",
                4 => "right",
                _ => "center",
            });
            let at = self.span.from + self.span.width / 4 * u64::from(part);
            let _ = ctx.fill_text(&seconds(at), x, 2.0);
        }
    }

    fn draw_terms(&self, timeline: &Timeline) {
        let ctx = &self.ctx;
        ctx.set_text_align("left");
        ctx.set_text_baseline("middle");
        ctx.set_font(&self.palette.fonts.term);
        for (number, term) in timeline.terms.iter().enumerate() {
            let end = timeline.terms.get(number + 1).map_or(self.end, |next| next.from);
            if end < self.span.from || term.from > self.span.to() {
                continue;
            }
            let (left, right) = (self.x(term.from), self.x(end));
            let width = (right - left - 1.0).max(1.0);
            ctx.set_fill_style_str(self.palette.term(term.term));
            ctx.fill_rect(left, BAR_TOP, width, BAR_HEIGHT);
            let label =
                if width > 58.0 { format!("term {}", term.term) } else { term.term.to_string() };
            if width > 16.0 {
                ctx.set_fill_style_str(self.palette.get(Color::OnTerm));
                let _ = ctx.fill_text(&label, left + 6.0, BAR_TOP + BAR_HEIGHT / 2.0 + 0.5);
            }
        }
    }

    /// Commits and answers are below the bars, everything else above them.
    fn draw_marks(&self, timeline: &Timeline) {
        const ABOVE: f64 = BAR_TOP - 7.5;
        const BELOW: f64 = BAR_TOP + BAR_HEIGHT + 7.0;

        let first = timeline.marks().partition_point(|mark| mark.at < self.span.from);
        let beyond = timeline.marks().partition_point(|mark| mark.at <= self.span.to());
        let marks = || timeline.marks().range(first..beyond);
        let (look, mut commits) = (SignStyle::of_mark(self.palette), Vec::new());
        for mark in marks().filter(|mark| mark.kind == MarkKind::Commit) {
            // Commits come in dense runs, so one mark every four pixels is enough. The cast is safe for a pixel
            // position.
            let x = self.x(mark.at).round().max(3.0) as i32;
            if commits.last().is_none_or(|(last, _)| x - last >= 4) {
                commits.push((x, BELOW as i32));
            }
        }
        draw_crowd(&self.ctx, signs::mark(MarkKind::Commit), &commits, &look);
        for mark in marks().filter(|mark| mark.kind != MarkKind::Commit) {
            let y = if mark.kind == MarkKind::Answer { BELOW } else { ABOVE };
            let at = (self.x(mark.at), y);
            draw_at(&self.ctx, self.ratio, signs::mark(mark.kind), (at, 1.0), &look);
        }
    }

    /// Fades the part of the branch after the current instant.
    fn draw_future(&self) {
        let (left, right) = (self.x(self.now), self.x(self.end));
        if right - left < 1.0 {
            return;
        }
        let (top, height) = (BAR_TOP - 13.0, BAR_HEIGHT + 24.0);
        self.ctx.set_global_alpha(0.62);
        self.ctx.set_fill_style_str(self.palette.get(Color::Surface));
        self.ctx.fill_rect(left, top, right - left + 3.0, height);
        self.ctx.set_global_alpha(1.0);
    }

    /// Draws a fork where two branches diverge.
    #[inline(never)]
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
        self.ctx.fill_rect(x - 1.0, BAR_TOP - 14.0, 2.0, BAR_HEIGHT + 26.0);
        self.ctx.begin_path();
        let _ = self.ctx.arc(x, BAR_TOP + BAR_HEIGHT + 13.0, 4.0, 0.0, std::f64::consts::TAU);
        self.ctx.fill();
    }
}
