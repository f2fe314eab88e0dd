//! Sprites for messages: each distinct sign is drawn once, and then copied for every message that
//! has it.
//!
//! Drawing a sign takes some twenty canvas calls, many of which parse a color. Copying a sprite
//! takes one. Hundreds of messages can be in flight, but they have only a few distinct signs.

use kvorum_determinism::sorted::SortedMap;
use kvorum_render::geometry::Point;
use kvorum_render::geometry::signs::{Sign, half_size};
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, Document, HtmlCanvasElement};

use crate::ui::canvas::palette::TERM_HUES;
use crate::ui::canvas::signs;
use crate::ui::canvas::signs::SignStyle;
use crate::ui::canvas::surface::place;

/// The sprites of one palette at one scale.
#[derive(Default)]
pub(crate) struct SpriteCache {
    scale: f64,
    /// By the address of the sign, its color and size, and then by label.
    kept: SortedMap<(usize, u64, Size), SortedMap<String, Sprite>>,
    /// How many frames were drawn so far.
    frame: u64,
}

/// In device pixels.
type Size = (u32, u32);

/// A sprite that was unused for this many frames is reused for another label. Entries always have
/// new numbers, and a new canvas costs more than drawing on an old one.
const IDLE_FRAMES: u64 = 8;

/// A sprite on its own small canvas.
struct Sprite {
    canvas: HtmlCanvasElement,
    ctx: CanvasRenderingContext2d,
    /// The frame in which it was last used.
    put_at: u64,
}

impl SpriteCache {
    pub(crate) fn next_frame(&mut self) {
        self.frame += 1;
    }

    /// Clears the cache, as after a change of colors.
    pub(crate) fn forget(&mut self) {
        self.kept.clear();
    }

    /// Sets the scale, in device pixels per pixel of a shape, and clears the cache if that changes
    /// it.
    pub(crate) fn resize(&mut self, scale: f64) {
        if self.scale.to_bits() != scale.to_bits() {
            self.scale = scale;
            self.forget();
        }
    }

    /// Draws a message centered on a point, on a canvas that uses device pixels.
    pub(crate) fn put(
        &mut self,
        ctx: &CanvasRenderingContext2d,
        document: &Document,
        sign: Sign,
        look @ &SignStyle { term, label, .. }: &SignStyle<'_>,
        (x, y): Point,
    ) {
        let hue = term.checked_sub(1).map_or(0, |term| term % TERM_HUES + 1);
        let half = half_size(label);
        // A few dozen pixels, so the cast is lossless.
        let side = |half: f64| (half * 2.0 * self.scale).ceil() as u32;
        let size = (side(half.0), side(half.1));
        let middle = (f64::from(size.0) / 2.0, f64::from(size.1) / 2.0);
        let alike = self.kept.or_default((sign.as_ptr().addr(), hue, size));
        if !alike.contains_key(label) {
            let idle = take_idle(alike, self.frame);
            let Some(stamp) = idle.or_else(|| Sprite::blank(document, size)) else { return };
            stamp.redraw(sign, look, self.scale, middle);
            alike.insert(label.to_string(), stamp);
        }
        if let Some(stamp) = alike.get_mut(label) {
            stamp.put_at = self.frame;
            // Round to whole pixels, or the sprite would blur. Drawing fails only for an empty
            // canvas.
            let (left, top) = ((x - middle.0).round(), (y - middle.1).round());
            let _ = ctx.draw_image_with_html_canvas_element(&stamp.canvas, left, top);
        }
    }
}

/// Removes and returns a sprite that was unused for `IDLE_FRAMES`.
fn take_idle(alike: &mut SortedMap<String, Sprite>, frame: u64) -> Option<Sprite> {
    let is_idle = |(_, stamp): &(&String, &Sprite)| stamp.put_at + IDLE_FRAMES < frame;
    let label = alike.iter().find(is_idle)?.0.clone();
    alike.remove(&label)
}

impl Sprite {
    fn blank(document: &Document, size: Size) -> Option<Self> {
        let canvas: HtmlCanvasElement = document.create_element("canvas").ok()?.dyn_into().ok()?;
        canvas.set_width(size.0);
        canvas.set_height(size.1);
        let ctx = canvas.get_context("2d").ok().flatten()?.dyn_into().ok()?;
        Some(Self { canvas, ctx, put_at: 0 })
    }

    /// Replaces the sprite's content with a sign.
    fn redraw(&self, sign: Sign, look: &SignStyle<'_>, scale: f64, (x, y): Point) {
        place(&self.ctx, 0.0, 0.0, 1.0);
        self.ctx.clear_rect(0.0, 0.0, x * 2.0, y * 2.0);
        place(&self.ctx, x, y, scale);
        signs::draw(&self.ctx, sign, look);
    }
}
