//! Caches the icons of messages, called *signs*, as sprites.
//!
//! Drawing a sign takes about twenty canvas calls, many of which parse a color, while copying a
//! sprite takes only one. Hundreds of messages can be in flight, but they share a few distinct
//! signs, so each sign is drawn once and then copied.

use kvorum_determinism::sorted::SortedMap;
use kvorum_render::geometry::Point;
use kvorum_render::geometry::signs::{Sign, half_size};
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, Document, HtmlCanvasElement};

use crate::ui::canvas::palette::TERM_HUES;
use crate::ui::canvas::signs;
use crate::ui::canvas::signs::SignStyle;
use crate::ui::canvas::surface::set_origin_and_scale;

/// The sprites for the current palette and scale.
#[derive(Default)]
pub(crate) struct SpriteCache {
    /// The number of device pixels per unit of a sign's shape.
    scale: f64,
    groups: SortedMap<GroupKey, SpritesByLabel>,
    current_frame: u64,
}

/// Identifies a group of sprites that differ only in their labels.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct GroupKey {
    /// Signs are static, so an address is enough to tell them apart.
    sign_address: usize,
    hue: u64,
    size: Size,
}

type SpritesByLabel = SortedMap<String, Sprite>;

/// A width and height in device pixels.
type Size = (u32, u32);

/// A sprite that goes unused for longer than this can be recycled for another label. Labels keep
/// changing as the log grows, and creating a canvas costs more than redrawing an old one.
const MAX_IDLE_FRAMES: u64 = 8;

/// A sign that has been drawn on its own small canvas.
struct Sprite {
    canvas: HtmlCanvasElement,
    ctx: CanvasRenderingContext2d,
    last_used_frame: u64,
}

impl SpriteCache {
    pub(crate) fn next_frame(&mut self) {
        self.current_frame += 1;
    }

    pub(crate) fn clear(&mut self) {
        self.groups.clear();
    }

    /// Sets the scale to draw at. If it has changed, the existing sprites are discarded.
    pub(crate) fn set_scale(&mut self, scale: f64) {
        if self.scale.to_bits() != scale.to_bits() {
            self.scale = scale;
            self.clear();
        }
    }

    /// Draws a message's sign centered on `(x, y)`, creating its sprite if necessary. `ctx` must be
    /// using device pixels.
    pub(crate) fn draw(
        &mut self,
        ctx: &CanvasRenderingContext2d,
        document: &Document,
        sign: Sign,
        style: &SignStyle<'_>,
        (x, y): Point,
    ) {
        let label = style.label;
        let size = self.sprite_size(label);
        let (width, height) = size;
        let center_x = f64::from(width) / 2.0;
        let center_y = f64::from(height) / 2.0;

        let key = GroupKey { sign_address: sign.as_ptr().addr(), hue: hue_index(style.term), size };
        let group = self.groups.or_default(key);
        if !group.contains_key(label) {
            let recycled = take_idle_sprite(group, self.current_frame);
            let Some(sprite) = recycled.or_else(|| Sprite::blank(document, size)) else { return };
            sprite.redraw(sign, style, self.scale, (center_x, center_y));
            group.insert(label.to_string(), sprite);
        }

        let Some(sprite) = group.get_mut(label) else { return };
        sprite.last_used_frame = self.current_frame;

        // Round to whole pixels, or the sprite would blur. Drawing only fails for an empty canvas.
        let left = (x - center_x).round();
        let top = (y - center_y).round();
        let _ = ctx.draw_image_with_html_canvas_element(&sprite.canvas, left, top);
    }

    /// Returns the size of the canvas that a sign with this label needs.
    fn sprite_size(&self, label: &str) -> Size {
        let (half_width, half_height) = half_size(label);
        // A sprite is only a few dozen pixels across, so the cast is lossless.
        let full_length = |half: f64| (half * 2.0 * self.scale).ceil() as u32;
        (full_length(half_width), full_length(half_height))
    }
}

/// Returns the number of a term's color. Term 0 has its own, and later terms cycle through the
/// rest.
fn hue_index(term: u64) -> u64 {
    if term == 0 { 0 } else { (term - 1) % TERM_HUES + 1 }
}

/// Removes and returns a sprite that hasn't been used recently, so that its canvas can be reused.
fn take_idle_sprite(sprites: &mut SpritesByLabel, current_frame: u64) -> Option<Sprite> {
    let is_idle = |sprite: &Sprite| sprite.last_used_frame + MAX_IDLE_FRAMES < current_frame;
    let (label, _) = sprites.iter().find(|(_, sprite)| is_idle(sprite))?;
    let label = label.clone();
    sprites.remove(&label)
}

impl Sprite {
    /// Creates an empty sprite on a new offscreen canvas.
    fn blank(document: &Document, (width, height): Size) -> Option<Self> {
        let canvas: HtmlCanvasElement = document.create_element("canvas").ok()?.dyn_into().ok()?;
        canvas.set_width(width);
        canvas.set_height(height);
        let ctx = canvas.get_context("2d").ok().flatten()?.dyn_into().ok()?;
        Some(Self { canvas, ctx, last_used_frame: 0 })
    }

    /// Erases the sprite and draws a sign at its center.
    fn redraw(&self, sign: Sign, style: &SignStyle<'_>, scale: f64, (center_x, center_y): Point) {
        // Reset the transform that the previous sign left behind, or only part would be erased.
        set_origin_and_scale(&self.ctx, 0.0, 0.0, 1.0);
        self.ctx.clear_rect(0.0, 0.0, center_x * 2.0, center_y * 2.0);

        set_origin_and_scale(&self.ctx, center_x, center_y, scale);
        signs::draw(&self.ctx, sign, style);
    }
}
