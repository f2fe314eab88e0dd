//! Drawing along a time axis, shared by the diagrams that scroll with the clock.

use kvorum_determinism::time::Time;
use kvorum_render::format::clock::clock_text;
use kvorum_render::geometry::Point;
use kvorum_render::geometry::axis::Axis;
use kvorum_render::geometry::signs::{Color, Sign};
use wasm_bindgen::JsValue;
use web_sys::CanvasRenderingContext2d;

use crate::canvas::palette::Palette;
use crate::canvas::signs::{SignStyle, draw_at};

/// The width of a tick's label, in pixels.
const TICK_LABEL_WIDTH: f64 = 56.0;

/// Draws along an axis.
pub(crate) struct Pen<'a> {
    pub(crate) ctx: CanvasRenderingContext2d,
    /// Device pixels per CSS pixel.
    pub(crate) ratio: f64,
    pub(crate) palette: &'a Palette,
    pub(crate) axis: Axis,
    /// The top and the bottom of the vertical lines, in pixels.
    pub(crate) heights: (f64, f64),
}

impl Pen<'_> {
    /// Scales the canvas, so that later calls use CSS pixels.
    pub(crate) fn begin(&self) {
        let _ = self.ctx.set_transform(self.ratio, 0.0, 0.0, self.ratio, 0.0, 0.0);
    }

    /// Draws evenly spaced ticks, with their times below.
    pub(crate) fn marks(&self) {
        let (ctx, axis, (top, bottom)) = (&self.ctx, self.axis, self.heights);
        ctx.set_font(&self.palette.fonts.axis);
        ctx.set_text_baseline("middle");
        ctx.set_text_align("center");
        ctx.set_fill_style_str(self.palette.get(Color::Faint));
        let step = axis.span / 5;
        let mut at = axis.from().round_down(step);
        while at + step <= axis.now {
            at += step;
            let x = axis.x(at);
            ctx.set_global_alpha(0.2);
            ctx.fill_rect(x, top, 1.0, bottom - top);
            ctx.set_global_alpha(1.0);
            let _ = ctx.fill_text(&clock_text(at), x.max(TICK_LABEL_WIDTH / 2.0), bottom + 11.0);
        }
    }

    /// Draws lines at the current instant and at the one under the pointer.
    pub(crate) fn instants(&self, pointed: Option<Time>) {
        let (ctx, axis, (top, bottom)) = (&self.ctx, self.axis, self.heights);
        let now = axis.x(axis.now);
        self.stroke([now, top - 4.0, now, bottom], self.palette.get(Color::Ink), 2.0, 1.0);
        let Some(at) = pointed else { return };
        let x = axis.x(at);
        self.dashes(&[3.0, 3.0]);
        self.stroke([x, top - 4.0, x, bottom], self.palette.get(Color::Faint), 1.0, 1.0);
        self.dashes(&[]);
        ctx.set_text_align("center");
        ctx.set_font(&self.palette.fonts.axis);
        ctx.set_fill_style_str(self.palette.get(Color::Ink));
        let _ = ctx.fill_text(&clock_text(at), x, top - 10.0);
    }

    /// Runs `draw`, clipped at the left end of the axis.
    pub(crate) fn within(&self, draw: impl FnOnce()) {
        self.ctx.save();
        self.ctx.begin_path();
        self.ctx.rect(self.axis.left, 0.0, self.axis.right, self.heights.1 + 40.0);
        self.ctx.clip();
        draw();
        self.ctx.restore();
    }

    /// Sets the dash pattern of later lines. An empty pattern makes them solid.
    pub(crate) fn dashes(&self, lengths: &[f64]) {
        let lengths: js_sys::Array = lengths.iter().copied().map(JsValue::from).collect();
        // A list of numbers is never refused.
        let _ = self.ctx.set_line_dash(&lengths);
    }

    /// Draws a sign centered on `at`, in the color of this term.
    pub(crate) fn sign(&self, sign: Sign, term: u64, at: Point, scale: f64) {
        let look = SignStyle { palette: self.palette, term, label: "" };
        draw_at(&self.ctx, self.ratio, sign, (at, scale), &look);
    }

    /// Draws a straight line.
    pub(crate) fn stroke(&self, [x1, y1, x2, y2]: [f64; 4], color: &str, width: f64, alpha: f64) {
        let ctx = &self.ctx;
        ctx.set_global_alpha(alpha);
        ctx.set_stroke_style_str(color);
        ctx.set_line_width(width);
        ctx.begin_path();
        ctx.move_to(x1, y1);
        ctx.line_to(x2, y2);
        ctx.stroke();
        ctx.set_global_alpha(1.0);
    }
}
