//! Animates one stage: messages on a canvas, and election timers by direct DOM updates. (Measured:
//! 500 moving circles cost a tenth as much on a canvas as through Yew's diff.)
//!
//! The split view has two stages, so each renderer has its own canvas and rings. Yew renders the
//! element of a ring but never updates its offset, which only the renderer does.

use std::rc::Rc;

use kvorum_determinism::sorted::SortedMap;
use kvorum_playground::view::Traffic;
use kvorum_raft::NodeId;
use kvorum_render::display::callouts::TimerCallout;
use kvorum_render::display::messages::{FlyingMessage, Layer, TAIL};
use kvorum_render::format::decimals::Fixed;
use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::message_path::{inside_of, sign_scale};
use kvorum_render::geometry::signs::Color;
use kvorum_render::geometry::{Point, partition_line};
use wasm_bindgen::JsValue;
use web_sys::{CanvasRenderingContext2d, CanvasWindingRule, Document, Element};

use crate::cluster::animation::sprite_cache::SpriteCache;
use crate::cluster::callouts::Callouts;
use crate::model::layout::main_view::Highlight;
use crate::ui::canvas::cached_canvas::CachedCanvas;
use crate::ui::canvas::palette::Palette;
use crate::ui::canvas::signs;
use crate::ui::canvas::signs::SignStyle;
use crate::ui::canvas::surface::place;
use crate::ui::frame_context::{Mark, StageData, StageOutput};

/// The circumference of the rings that cards draw.
pub(crate) const RING_LENGTH: f64 = 100.0;

/// The prefix of the rings' names on the read-only second stage.
pub(crate) const OTHER_STAGE_PREFIX: &str = "other-";

/// Animates one stage, and keeps its state from one frame to the next.
pub(crate) struct ClusterRenderer {
    /// The prefix of the names of this stage's rings.
    rings_of: &'static str,
    picture: CachedCanvas<Scene>,
    sprites: SpriteCache,
    rings: SortedMap<NodeId, TimerRing>,
    /// The lost messages that were in flight in the previous frame, with the points where they end.
    lost: SortedMap<u64, (f64, f64)>,
    bursts: Vec<Burst>,
    progress: CardBar,
    /// `None` for the second stage, which has no callouts.
    callouts: Option<Callouts>,
}

/// The context for drawing one frame.
pub(crate) struct DrawContext<'a> {
    pub(crate) document: &'a Document,
    pub(crate) palette: &'a Rc<Palette>,
    pub(crate) now_ms: f64,
    /// Whether the user prefers reduced motion.
    pub(crate) is_still: bool,
}

/// Everything that the picture depends on.
#[derive(PartialEq)]
struct Scene {
    /// `None` while only timers move: an empty canvas stays as it is.
    motion: Option<Rc<Traffic>>,
    layout: Rc<Layout>,
    data: StageData,
    interaction: Interaction,
    is_still: bool,
    is_paused: bool,
    /// The time, while a burst is being animated.
    burst_ms: Option<f64>,
}

/// The user's current interaction with a stage.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct Interaction {
    /// The message whose card is open.
    pub(crate) mark: Option<Mark>,
    /// The line that is being drawn.
    pub(crate) line: Option<(Point, Point)>,
    /// The item that the user points at.
    pub(crate) lit: Option<Highlight>,
}

struct TimerRing {
    element: Element,
    /// The last offset that was written, in 400ths of the circumference; a smaller change is
    /// invisible.
    shown: Option<i32>,
}

/// The bar on the card of an opened message.
#[derive(Default)]
struct CardBar {
    element: Option<Element>,
    /// In percent.
    shown: Option<u32>,
}

/// The animation at the point where a message was lost.
struct Burst {
    x: f64,
    y: f64,
    since: f64,
}

const BURST_MS: f64 = 450.0;

impl ClusterRenderer {
    /// For the stage with this canvas and these rings.
    pub(crate) fn new(canvas: &'static str, rings_of: &'static str) -> Self {
        Self {
            rings_of,
            picture: CachedCanvas::moving(canvas),
            sprites: SpriteCache::default(),
            rings: SortedMap::new(),
            lost: SortedMap::new(),
            bursts: Vec::new(),
            progress: CardBar::default(),
            callouts: (rings_of != OTHER_STAGE_PREFIX).then(Callouts::default),
        }
    }

    /// Discards the sprites after a change of colors.
    pub(crate) fn forget_colors(&mut self) {
        self.sprites.forget();
    }

    /// Draws the messages, the line that the user draws, and the mark of an open message, if
    /// anything of it has changed.
    pub(crate) fn draw_messages(
        &mut self,
        frame: &DrawContext<'_>,
        motion: &Rc<Traffic>,
        stage @ StageOutput { layout, cracks, data, is_paused }: &StageOutput,
        interaction: Interaction,
    ) {
        if let Some(callouts) = &mut self.callouts {
            let timer = motion.first_timer.and_then(|node| TimerCallout::of(node, layout));
            callouts.show_timer(frame.document, timer);
        }
        let scene = |_| Scene {
            motion: (!motion.messages.is_empty()).then(|| Rc::clone(motion)),
            layout: Rc::clone(layout),
            data: *data,
            interaction,
            is_still: frame.is_still,
            is_paused: *is_paused,
            burst_ms: (!self.bursts.is_empty()).then_some(frame.now_ms),
        };
        let begun = self.picture.begin(frame.document, frame.palette, scene);
        let Some((ctx, ratio)) = begun else { return };
        let scale = sign_scale(layout);
        self.sprites.resize(scale * ratio);
        self.sprites.next_frame();
        let mut lost = SortedMap::new();
        let drawn = stage.messages(motion, frame.is_still);
        if let Some(callouts) = &mut self.callouts {
            callouts.show_messages(frame.document, &drawn);
        }
        ctx.save();
        if !layout.in_rows {
            spare_text(&ctx, layout, *is_paused, ratio);
        }
        draw_tails(&ctx, frame.palette, &drawn, ratio);
        // The sprites need the identity transform; any other drawing in the loop restores it.
        place(&ctx, 0.0, 0.0, 1.0);
        for FlyingMessage { message, path, at: (x, y), sign, label, opacity, layer, .. } in drawn {
            let look = SignStyle { palette: frame.palette, term: message.term, label };
            if layer == Layer::Label {
                // Ends the clip. Without a saved state, this does nothing.
                ctx.restore();
                place(&ctx, 0.0, 0.0, 1.0);
            }
            if message.lost {
                // A lost message ends at a crack or halfway, wherever it was last drawn.
                lost.insert(message.id, path.point(path.end_of_lost(cracks)));
            }
            if let Some(mark) = interaction.mark.filter(|mark| mark.message == message.id) {
                draw_mark(&ctx, frame.palette, mark, (x, y), ratio);
                place(&ctx, 0.0, 0.0, 1.0);
                self.progress.show(frame.document, message.progress);
            }
            ctx.set_global_alpha(opacity);
            if interaction.lit == Some(Highlight::Message(message.id)) {
                place(&ctx, x * ratio, y * ratio, scale * 1.6 * ratio);
                signs::draw(&ctx, sign, &look);
                place(&ctx, 0.0, 0.0, 1.0);
            } else {
                let at = (x * ratio, y * ratio);
                self.sprites.put(&ctx, frame.document, sign, &look, at);
            }
        }
        ctx.restore();
        ctx.set_global_alpha(1.0);
        if let Some((from, to)) = interaction.line {
            draw_line(&ctx, frame.palette, layout, (from, to), ratio);
        }
        for (id, (x, y)) in std::mem::replace(&mut self.lost, lost) {
            if !self.lost.contains_key(&id) {
                self.bursts.push(Burst { x, y, since: frame.now_ms });
            }
        }
        self.bursts.retain(|burst| frame.now_ms - burst.since < BURST_MS);
        for burst in &self.bursts {
            place(&ctx, burst.x * ratio, burst.y * ratio, scale * ratio);
            let age = ((frame.now_ms - burst.since) / BURST_MS).clamp(0.0, 1.0);
            signs::burst(&ctx, frame.palette, if frame.is_still { 0.0 } else { age });
        }
    }

    /// Turns the rings of the election timers.
    pub(crate) fn turn_rings(&mut self, document: &Document, motion: &Traffic) {
        for (node, ring) in self.rings.iter_mut() {
            if !motion.timers.iter().any(|(timed, _)| timed == node) {
                ring.show(0.0);
            }
        }
        for (node, left) in &motion.timers {
            let known = self.rings.get(node).is_some_and(|ring| ring.element.is_connected());
            if !known {
                let selector = format!("[data-ring=\"{}{}\"]", self.rings_of, node.0);
                let found = document.query_selector(&selector).ok().flatten();
                let Some(element) = found else { continue };
                self.rings.insert(*node, TimerRing { element, shown: None });
            }
            if let Some(ring) = self.rings.get_mut(node) {
                ring.show(*left);
            }
        }
    }
}

impl TimerRing {
    fn show(&mut self, left: f32) {
        let offset = (RING_LENGTH * f64::from(1.0 - left.clamp(0.0, 1.0)) * 4.0).round();
        // At most 400, so the cast is safe.
        let quantized = offset as i32;
        if self.shown != Some(quantized) {
            let _ =
                self.element.set_attribute("stroke-dashoffset", &Fixed(offset / 4.0).to_string());
            self.shown = Some(quantized);
        }
    }
}

impl CardBar {
    fn show(&mut self, document: &Document, progress: f32) {
        if self.element.as_ref().is_none_or(|element| !element.is_connected()) {
            *self = Self { element: document.get_element_by_id("message-progress"), shown: None };
        }
        // From 0 to 100, so the cast is safe.
        let percent = (progress * 100.0).round() as u32;
        if self.shown != Some(percent)
            && let Some(element) = &self.element
        {
            let _ = element.set_attribute("value", &percent.to_string());
            self.shown = Some(percent);
        }
    }
}

/// Clips the canvas so that messages, which are drawn above the cards, don't cover the nodes'
/// names, nor any text in a pause.
fn spare_text(ctx: &CanvasRenderingContext2d, layout: &Layout, is_paused: bool, ratio: f64) {
    let _ = ctx.set_transform(ratio, 0.0, 0.0, ratio, 0.0, 0.0);
    ctx.begin_path();
    ctx.rect(0.0, 0.0, layout.width, layout.height);
    for card in layout.nodes.values() {
        let text = if is_paused { inside_of(card) } else { layout.name_on(card) };
        ctx.rect(text.left(), text.top(), text.width, text.height);
    }
    ctx.clip_with_canvas_winding_rule(CanvasWindingRule::Evenodd);
}

/// Draws the tails of all messages, with one stroke for each color and opacity.
fn draw_tails(
    ctx: &CanvasRenderingContext2d,
    palette: &Palette,
    drawn: &[FlyingMessage<'_>],
    ratio: f64,
) {
    let mut alike = SortedMap::<(&str, u8), Vec<(Point, Point)>>::new();
    for FlyingMessage { at, tail, paint, opacity, .. } in drawn {
        // From 0 to 100, so the cast is safe.
        let percent = (opacity * 100.0).round() as u8;
        alike.or_default((palette.paint(*paint), percent)).push((*tail, *at));
    }
    let _ = ctx.set_transform(ratio, 0.0, 0.0, ratio, 0.0, 0.0);
    ctx.set_line_width(TAIL.0);
    for ((color, percent), tails) in alike {
        ctx.set_global_alpha(f64::from(percent) / 100.0 * TAIL.1);
        ctx.set_stroke_style_str(color);
        ctx.begin_path();
        for (from, to) in tails {
            ctx.move_to(from.0, from.1);
            ctx.line_to(to.0, to.1);
        }
        ctx.stroke();
    }
}

/// A ring around the message whose card is open, and a line from it to the card.
#[inline(never)]
fn draw_mark(
    ctx: &CanvasRenderingContext2d,
    palette: &Palette,
    mark: Mark,
    (x, y): Point,
    ratio: f64,
) {
    let _ = ctx.set_transform(ratio, 0.0, 0.0, ratio, 0.0, 0.0);
    ctx.set_stroke_style_str(palette.get(Color::Ink));
    ctx.set_line_width(1.0);
    ctx.begin_path();
    ctx.move_to(mark.anchor.0, mark.anchor.1);
    ctx.line_to(x, y);
    ctx.stroke();
    ctx.set_line_width(2.5);
    ctx.set_fill_style_str(palette.get(Color::Surface));
    ctx.begin_path();
    let _ = ctx.arc(x, y, 17.0, 0.0, std::f64::consts::TAU);
    ctx.fill();
    ctx.stroke();
}

/// The line that the user draws to partition the cluster: solid where it was drawn, dashed beyond.
fn draw_line(
    ctx: &CanvasRenderingContext2d,
    palette: &Palette,
    layout: &Layout,
    (from, to): (Point, Point),
    ratio: f64,
) {
    let _ = ctx.set_transform(ratio, 0.0, 0.0, ratio, 0.0, 0.0);
    ctx.set_stroke_style_str(palette.get(Color::Fault));
    let beyond = partition_line::extended(layout, from, to);
    let dashes = js_sys::Array::of2(&JsValue::from(9.0), &JsValue::from(7.0));
    for (ends, width, dashes) in [(beyond, 2.5, dashes), ((from, to), 7.0, js_sys::Array::new())] {
        // An even number of lengths is never refused.
        let _ = ctx.set_line_dash(&dashes);
        ctx.set_line_width(width);
        ctx.begin_path();
        ctx.move_to(ends.0.0, ends.0.1);
        ctx.line_to(ends.1.0, ends.1.1);
        ctx.stroke();
    }
}
