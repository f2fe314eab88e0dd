//! Draws a display list on a canvas.

use kvorum_render::display_list::{Align, DisplayList, Font, Item, Paint, Stroke};
use wasm_bindgen::JsValue;
use web_sys::CanvasRenderingContext2d;

use crate::ui::canvas::palette::Palette;
use crate::ui::canvas::signs::{SignStyle, draw_at};
use crate::ui::canvas::surface::set_origin_and_scale;

/// Draws the list's items in order. Their styles and clipping don't affect later drawing.
pub(crate) fn draw(
    ctx: &CanvasRenderingContext2d,
    pixel_ratio: f64,
    palette: &Palette,
    list: &DisplayList,
) {
    set_origin_and_scale(ctx, 0.0, 0.0, pixel_ratio);
    ctx.set_text_baseline("middle");

    ctx.save();
    for item in &list.items {
        match *item {
            Item::Clip(area) => {
                // Restoring the saved state is the only way to remove the previous clip.
                ctx.restore();
                ctx.save();
                if let Some(area) = area {
                    ctx.begin_path();
                    ctx.rect(area.left(), area.top(), area.width, area.height);
                    ctx.clip();
                }
            }
            Item::Line { ref points, stroke, opacity } => {
                ctx.set_global_alpha(opacity);
                begin_polyline(ctx, points);
                stroke_path(ctx, palette, stroke);
            }
            Item::Rect { place, radius, fill, edge, opacity } => {
                ctx.set_global_alpha(opacity);
                ctx.begin_path();
                let _ = ctx.round_rect_with_f64(
                    place.left(),
                    place.top(),
                    place.width,
                    place.height,
                    radius,
                );
                ctx.set_fill_style_str(palette.paint(fill));
                ctx.fill();
                if let Some(edge) = edge {
                    stroke_path(ctx, palette, edge);
                }
            }
            Item::Text { at: (x, y), ref text, font, color } => {
                ctx.set_global_alpha(1.0);
                set_font(ctx, palette, font);
                ctx.set_fill_style_str(palette.get(color));
                let _ = ctx.fill_text(text, x, y);
            }
            Item::Sign { at, sign, scale, own } => {
                let term = if let Paint::Term(term) = own { term } else { 0 };
                let style = SignStyle { palette, term, label: "" };
                ctx.set_global_alpha(1.0);
                draw_at(ctx, pixel_ratio, sign, (at, scale), &style);
            }
        }
    }
    ctx.restore();
}

fn begin_polyline(ctx: &CanvasRenderingContext2d, points: &[(f64, f64)]) {
    ctx.begin_path();
    if let Some(&(x, y)) = points.first() {
        ctx.move_to(x, y);
    }
    for &(x, y) in points.iter().skip(1) {
        ctx.line_to(x, y);
    }
}

/// Sets the font and the alignment for the text that's drawn next.
pub(crate) fn set_font(ctx: &CanvasRenderingContext2d, palette: &Palette, font: Font) {
    let (font, align) = match font {
        Font::Name(align) => (&palette.fonts.name, align),
        Font::Mono(align) => (&palette.fonts.axis, align),
    };
    ctx.set_font(font);
    ctx.set_text_align(match align {
        Align::Left => "left",
        Align::Center => "center",
        Align::Right => "right",
    });
}

/// Strokes the current path. Any dash pattern is reset afterward, so that later lines are solid.
fn stroke_path(ctx: &CanvasRenderingContext2d, palette: &Palette, stroke: Stroke) {
    ctx.set_stroke_style_str(palette.paint(stroke.paint));
    ctx.set_line_width(stroke.width);
    let Some([dash, gap]) = stroke.dashes else {
        ctx.stroke();
        return;
    };

    let _ = ctx.set_line_dash(&js_sys::Array::of2(&JsValue::from(dash), &JsValue::from(gap)));
    ctx.stroke();
    let _ = ctx.set_line_dash(&js_sys::Array::new());
}
