//! Draws the signs of the table in `geometry/signs.rs` on a canvas, as `Path2D`.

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

/// The colors and the label with which a sign is drawn.
#[derive(Clone, Copy)]
pub(crate) struct SignStyle<'a> {
    pub(crate) palette: &'a Palette,
    pub(crate) term: u64,
    pub(crate) label: &'a str,
}

impl<'a> SignStyle<'a> {
    /// The style of a mark, which has no term and no label.
    pub(crate) fn of_mark(palette: &'a Palette) -> Self {
        Self { palette, term: 0, label: "" }
    }
}

thread_local! {
    /// A cache of paths, by their text in the table and the width of the label that they have room
    /// for.
    static PATHS: RefCell<SortedMap<(&'static str, usize), Path2d>> =
        const { RefCell::new(SortedMap::new()) };
}

/// Draws a sign with its middle at the origin.
pub(crate) fn draw(ctx: &CanvasRenderingContext2d, sign: Sign, look: &SignStyle<'_>) {
    PATHS.with_borrow_mut(|paths| {
        for part in sign {
            let (data, ..) = part.drawn();
            let key = (data, columns(look.label));
            if !paths.contains_key(&key) {
                // Browsers accept any string as a path.
                let path = Path2d::new_with_path_string(&signs::path(data, look.label));
                paths.extend(path.ok().map(|path| (key, path)));
            }
            if let Some(path) = paths.get(&key) {
                paint(ctx, *part, path, look);
            }
        }
    });
    if !look.label.is_empty() {
        ctx.set_fill_style_str(look.palette.of_sign(Color::OnTerm, look.term));
        ctx.set_font(&look.palette.fonts.label);
        ctx.set_text_align("center");
        ctx.set_text_baseline("middle");
        // A sign's width is estimated from the number of letters, so wide letters are condensed.
        let room = 2.0 * signs::half_size(look.label).0 - 12.0;
        let _ = ctx.fill_text_with_max_width(look.label, 0.0, 0.5, room);
    }
}

/// Draws a sign centered on a point, and restores the canvas's state. `ratio` is the device pixel
/// ratio.
pub(crate) fn draw_at(
    ctx: &CanvasRenderingContext2d,
    ratio: f64,
    sign: Sign,
    ((x, y), scale): (Point, f64),
    look: &SignStyle<'_>,
) {
    ctx.save();
    set_origin_and_scale(ctx, x * ratio, y * ratio, scale * ratio);
    draw(ctx, sign, look);
    ctx.restore();
}

/// Draws the same sign at many points, with one path for each of its parts, and restores the
/// canvas's state.
pub(crate) fn draw_crowd(
    ctx: &CanvasRenderingContext2d,
    sign: Sign,
    places: &[(i32, i32)],
    look: &SignStyle<'_>,
) {
    ctx.save();
    for part in sign {
        let (data, ..) = part.drawn();
        let all: String = places.iter().map(|(x, y)| format!("M{x} {y}{data}")).collect();
        if let Ok(path) = Path2d::new_with_path_string(&all) {
            paint(ctx, *part, &path, look);
        }
    }
    ctx.restore();
}

fn paint(ctx: &CanvasRenderingContext2d, part: Part, path: &Path2d, look: &SignStyle<'_>) {
    let (_, inside, line) = part.drawn();
    if let Some(color) = inside {
        ctx.set_fill_style_str(look.palette.of_sign(color, look.term));
        ctx.fill_with_path_2d(path);
    }
    if let Some((color, width)) = line {
        ctx.set_stroke_style_str(look.palette.of_sign(color, look.term));
        ctx.set_line_width(width);
        ctx.set_line_cap("round");
        ctx.set_line_join("round");
        ctx.stroke_with_path(path);
    }
}

/// A burst where a message was lost; `age` goes from 0 to 1.
pub(crate) fn burst(ctx: &CanvasRenderingContext2d, palette: &Palette, age: f64) {
    ctx.set_global_alpha(1.0 - age);
    draw(ctx, signs::mark(MarkKind::Fault), &SignStyle::of_mark(palette));
    // The rays reuse the stroke style of the cross.
    ctx.begin_path();
    for ray in 0..8 {
        let (sin, cos) = (f64::from(ray) * TAU / 8.0).sin_cos();
        let (near, far) = (6.0 + 8.0 * age, 9.0 + 11.0 * age);
        ctx.move_to(cos * near, sin * near);
        ctx.line_to(cos * far, sin * far);
    }
    ctx.stroke();
    ctx.set_global_alpha(1.0);
}
