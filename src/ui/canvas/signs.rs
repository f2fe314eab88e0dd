//! Draws signs on a canvas. A sign is the symbol for a message or an event, and `geometry/signs.rs`
//! defines each one as a list of SVG paths.

use std::cell::RefCell;
use std::f64::consts::TAU;

use kvorum_determinism::sorted::SortedMap;
use kvorum_playground::view::MarkKind;
use kvorum_render::format::columns::columns;
use kvorum_render::geometry::signs::{Color, Part, Sign};
use kvorum_render::geometry::{Point, signs};
use web_sys::{CanvasRenderingContext2d, Path2d};

use crate::ui::canvas::palette::Palette;
use crate::ui::canvas::surface::set_origin_and_scale;

/// The part of a sign's width that its label can't use, in pixels.
const LABEL_PADDING: f64 = 12.0;

const BURST_RAYS: i32 = 8;

/// The colors and the label with which a sign is drawn.
#[derive(Clone, Copy)]
pub(crate) struct SignStyle<'a> {
    pub(crate) palette: &'a Palette,
    pub(crate) term: u64,
    pub(crate) label: &'a str,
}

impl<'a> SignStyle<'a> {
    /// The style of a mark, which has no term and no label.
    pub(crate) fn for_mark(palette: &'a Palette) -> Self {
        Self { palette, term: 0, label: "" }
    }
}

thread_local! {
    /// Parsed paths, keyed by their path data and by the width of the label that they were
    /// stretched to fit.
    static PATHS: RefCell<SortedMap<(&'static str, usize), Path2d>> =
        const { RefCell::new(SortedMap::new()) };
}

/// Draws a sign and its label, centered on the origin.
pub(crate) fn draw(ctx: &CanvasRenderingContext2d, sign: Sign, style: &SignStyle<'_>) {
    PATHS.with_borrow_mut(|cache| {
        for part in sign {
            let (path_data, ..) = part.drawn();
            let key = (path_data, columns(style.label));
            if !cache.contains_key(&key) {
                let path = Path2d::new_with_path_string(&signs::path(path_data, style.label));
                cache.extend(path.ok().map(|path| (key, path)));
            }
            if let Some(path) = cache.get(&key) {
                paint_part(ctx, *part, path, style);
            }
        }
    });

    if !style.label.is_empty() {
        draw_label(ctx, style);
    }
}

fn draw_label(ctx: &CanvasRenderingContext2d, style: &SignStyle<'_>) {
    ctx.set_fill_style_str(style.palette.sign_color(Color::OnTerm, style.term));
    ctx.set_font(&style.palette.fonts.label);
    ctx.set_text_align("center");
    ctx.set_text_baseline("middle");

    // The sign's width is estimated from the label's length, so wide characters have to be
    // condensed.
    let (half_width, _) = signs::half_size(style.label);
    let max_width = 2.0 * half_width - LABEL_PADDING;
    let _ = ctx.fill_text_with_max_width(style.label, 0.0, 0.5, max_width);
}

/// Draws a scaled sign centered on a point, leaving the context's state unchanged.
pub(crate) fn draw_at(
    ctx: &CanvasRenderingContext2d,
    pixel_ratio: f64,
    sign: Sign,
    ((x, y), scale): (Point, f64),
    style: &SignStyle<'_>,
) {
    ctx.save();
    set_origin_and_scale(ctx, x * pixel_ratio, y * pixel_ratio, scale * pixel_ratio);
    draw(ctx, sign, style);
    ctx.restore();
}

/// Draws the same sign at many points, leaving the context's state unchanged. All copies of a part
/// share one path, so that they can be painted at once.
pub(crate) fn draw_copies(
    ctx: &CanvasRenderingContext2d,
    sign: Sign,
    centers: &[(i32, i32)],
    style: &SignStyle<'_>,
) {
    ctx.save();
    for part in sign {
        let (path_data, ..) = part.drawn();
        let copies: String = centers.iter().map(|(x, y)| format!("M{x} {y}{path_data}")).collect();
        if let Ok(path) = Path2d::new_with_path_string(&copies) {
            paint_part(ctx, *part, &path, style);
        }
    }
    ctx.restore();
}

/// Fills and strokes `path` with the colors that `part` specifies.
fn paint_part(ctx: &CanvasRenderingContext2d, part: Part, path: &Path2d, style: &SignStyle<'_>) {
    let (_, fill, stroke) = part.drawn();
    if let Some(color) = fill {
        ctx.set_fill_style_str(style.palette.sign_color(color, style.term));
        ctx.fill_with_path_2d(path);
    }
    if let Some((color, width)) = stroke {
        ctx.set_stroke_style_str(style.palette.sign_color(color, style.term));
        ctx.set_line_width(width);
        ctx.set_line_cap("round");
        ctx.set_line_join("round");
        ctx.stroke_with_path(path);
    }
}

/// Draws the burst for a lost message at the origin: a cross with rays, which spread out and fade
/// as `progress` goes from 0 to 1.
pub(crate) fn draw_burst(ctx: &CanvasRenderingContext2d, palette: &Palette, progress: f64) {
    ctx.set_global_alpha(1.0 - progress);
    draw(ctx, signs::mark(MarkKind::Fault), &SignStyle::for_mark(palette));

    // The rays reuse the cross's stroke style.
    let inner_radius = 6.0 + 8.0 * progress;
    let outer_radius = 9.0 + 11.0 * progress;
    ctx.begin_path();
    for ray in 0..BURST_RAYS {
        let (sin, cos) = (f64::from(ray) * TAU / f64::from(BURST_RAYS)).sin_cos();
        ctx.move_to(cos * inner_radius, sin * inner_radius);
        ctx.line_to(cos * outer_radius, sin * outer_radius);
    }
    ctx.stroke();
    ctx.set_global_alpha(1.0);
}
