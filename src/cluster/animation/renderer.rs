//! Animates a cluster view by drawing its messages on a canvas and updating its election timers
//! directly in the DOM. In a measurement with 500 moving circles, the canvas cost a tenth as much
//! as going through Yew.
//!
//! Each timer is a ring on a node's card. Yew creates the ring's element but leaves its dash offset
//! to the renderer. The split view shows two clusters, so each has a renderer of its own.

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
use crate::ui::canvas::surface::set_origin_and_scale;
use crate::ui::frame_context::{AnimationData, Mark, MessageEmphasis};

/// The circumference of a timer ring, in the units of its dash offset.
pub(crate) const RING_LENGTH: f64 = 100.0;

/// The prefix of the `data-ring` attributes in the second, read-only cluster view.
pub(crate) const OTHER_VIEW_PREFIX: &str = "other-";

/// How long the burst for a lost message lasts.
const BURST_DURATION_MS: f64 = 450.0;

/// How much a message is enlarged while the user points at it.
const HIGHLIGHT_SCALE: f64 = 1.6;

/// Animates one cluster view, and holds the state that carries over between frames.
pub(crate) struct ClusterRenderer {
    /// The prefix of the `data-ring` attributes that belong to this view.
    ring_prefix: &'static str,
    canvas: CachedCanvas<Scene>,
    sprites: SpriteCache,
    rings: SortedMap<NodeId, TimerRing>,
    /// Where each message that's going to be lost will vanish, by ID, as of the previous frame.
    loss_points: SortedMap<u64, Point>,
    bursts: Vec<Burst>,
    progress_bar: ProgressBar,
    /// `None` in the read-only view, which has no callouts.
    callouts: Option<Callouts>,
}

/// The context for drawing one frame.
pub(crate) struct DrawContext<'a> {
    pub(crate) document: &'a Document,
    pub(crate) palette: &'a Rc<Palette>,
    pub(crate) now_ms: f64,
    /// Whether the user prefers reduced motion.
    pub(crate) prefers_reduced_motion: bool,
}

/// Everything that affects what's on the canvas. The canvas is only redrawn when this changes.
#[derive(PartialEq)]
struct Scene {
    /// `None` if no messages are in flight, so that running timers don't redraw an empty canvas.
    traffic: Option<Rc<Traffic>>,
    layout: Rc<Layout>,
    data: MessageEmphasis,
    interaction: Interaction,
    prefers_reduced_motion: bool,
    is_paused: bool,
    /// The current time while there's a burst to animate, which forces a redraw on every frame.
    burst_time_ms: Option<f64>,
}

/// What the user is currently doing in a cluster view.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct Interaction {
    /// The message whose card is open.
    pub(crate) mark: Option<Mark>,
    /// The endpoints of the partition line that the user is drawing.
    pub(crate) line: Option<(Point, Point)>,
    /// The item that the user is pointing at.
    pub(crate) highlight: Option<Highlight>,
}

/// The ring that shows a node's election timer.
struct TimerRing {
    element: Element,
    /// The dash offset that was last written to the DOM, in rounding steps.
    shown_steps: Option<i32>,
}

/// The progress bar on a message's card.
#[derive(Default)]
struct ProgressBar {
    element: Option<Element>,
    shown_percent: Option<u32>,
}

/// The animation that plays where a message was lost.
struct Burst {
    x: f64,
    y: f64,
    start_ms: f64,
}

impl ClusterRenderer {
    /// Creates a renderer that draws on the canvas with the given ID, and updates the timer rings
    /// whose `data-ring` attribute consists of `ring_prefix` and a node's number.
    pub(crate) fn new(canvas_id: &'static str, ring_prefix: &'static str) -> Self {
        let is_main_view = ring_prefix != OTHER_VIEW_PREFIX;
        Self {
            ring_prefix,
            canvas: CachedCanvas::moving(canvas_id),
            sprites: SpriteCache::default(),
            rings: SortedMap::new(),
            loss_points: SortedMap::new(),
            bursts: Vec::new(),
            progress_bar: ProgressBar::default(),
            callouts: is_main_view.then(Callouts::default),
        }
    }

    /// Discards the cached sprites. Call this when the palette changes.
    pub(crate) fn clear_sprites(&mut self) {
        self.sprites.clear();
    }

    /// Draws one frame of the messages in flight, along with their callouts, the bursts of lost
    /// messages, and any partition line that the user is drawing.
    pub(crate) fn draw_messages(
        &mut self,
        frame: &DrawContext<'_>,
        traffic: &Rc<Traffic>,
        view: &AnimationData,
        interaction: Interaction,
    ) {
        let layout = &view.layout;

        // The timer's callout isn't on the canvas, so it can change even if nothing else has.
        if let Some(callouts) = &mut self.callouts {
            let timer = traffic.first_timer.and_then(|node| TimerCallout::of(node, layout));
            callouts.show_timer(frame.document, timer);
        }

        let Some((ctx, pixel_ratio)) = self.begin_redraw(frame, traffic, view, interaction) else {
            return;
        };
        let scale = sign_scale(layout);
        self.sprites.set_scale(scale * pixel_ratio);
        self.sprites.next_frame();

        let messages = view.messages(traffic, frame.prefers_reduced_motion);
        if let Some(callouts) = &mut self.callouts {
            callouts.show_messages(frame.document, &messages);
        }
        self.update_bursts(&messages, &view.cracks, frame.now_ms);

        ctx.save();
        if !layout.in_rows {
            clip_around_card_text(&ctx, layout, view.is_paused, pixel_ratio);
        }
        draw_tails(&ctx, frame.palette, &messages, pixel_ratio);
        self.draw_signs(&ctx, frame, messages, interaction, scale, pixel_ratio);
        ctx.restore();
        ctx.set_global_alpha(1.0);

        if let Some(line) = interaction.line {
            draw_partition_line(&ctx, frame.palette, layout, line, pixel_ratio);
        }
        self.draw_bursts(&ctx, frame, scale, pixel_ratio);
    }

    /// Clears the canvas and returns its context and device pixel ratio. Returns `None` if the
    /// canvas is missing or nothing has changed since it was last drawn.
    fn begin_redraw(
        &mut self,
        frame: &DrawContext<'_>,
        traffic: &Rc<Traffic>,
        view: &AnimationData,
        interaction: Interaction,
    ) -> Option<(CanvasRenderingContext2d, f64)> {
        let has_messages = !traffic.messages.is_empty();
        let has_bursts = !self.bursts.is_empty();

        self.canvas.begin(frame.document, frame.palette, |_size| Scene {
            traffic: has_messages.then(|| Rc::clone(traffic)),
            layout: Rc::clone(&view.layout),
            data: view.data,
            interaction,
            prefers_reduced_motion: frame.prefers_reduced_motion,
            is_paused: view.is_paused,
            burst_time_ms: has_bursts.then_some(frame.now_ms),
        })
    }

    /// Draws each message's icon. The messages must be sorted from back to front, and the caller
    /// must have saved the canvas state before clipping it.
    fn draw_signs(
        &mut self,
        ctx: &CanvasRenderingContext2d,
        frame: &DrawContext<'_>,
        messages: Vec<FlyingMessage<'_>>,
        interaction: Interaction,
        scale: f64,
        pixel_ratio: f64,
    ) {
        // Sprites need device pixels, so anything that changes the transform has to switch back.
        switch_to_device_pixels(ctx);

        for FlyingMessage { message, at: (x, y), sign, label, opacity, layer, .. } in messages {
            // The front layer must not be clipped. Restoring more than once has no effect.
            if layer == Layer::Label {
                ctx.restore();
                switch_to_device_pixels(ctx);
            }

            // If this message's card is open, connect the two and update the card's progress bar.
            if let Some(mark) = interaction.mark
                && mark.message == message.id
            {
                draw_mark(ctx, frame.palette, mark, (x, y), pixel_ratio);
                switch_to_device_pixels(ctx);
                self.progress_bar.show(frame.document, message.progress);
            }

            let style = SignStyle { palette: frame.palette, term: message.term, label };
            let device_x = x * pixel_ratio;
            let device_y = y * pixel_ratio;
            let is_highlighted = interaction.highlight == Some(Highlight::Message(message.id));
            ctx.set_global_alpha(opacity);
            if is_highlighted {
                // An enlarged sprite would be blurry, so draw this sign directly.
                set_origin_and_scale(
                    ctx,
                    device_x,
                    device_y,
                    scale * HIGHLIGHT_SCALE * pixel_ratio,
                );
                signs::draw(ctx, sign, &style);
                switch_to_device_pixels(ctx);
            } else {
                self.sprites.draw(ctx, frame.document, sign, &style, (device_x, device_y));
            }
        }
    }

    /// Starts a burst for each lost message that has vanished since the previous frame, and removes
    /// the bursts that have finished.
    fn update_bursts(
        &mut self,
        messages: &[FlyingMessage<'_>],
        cracks: &[(Point, Point)],
        now_ms: f64,
    ) {
        // A lost message vanishes where it hits a partition, or else halfway along its path.
        let mut loss_points = SortedMap::new();
        for FlyingMessage { message, path, .. } in messages {
            if message.lost {
                loss_points.insert(message.id, path.point(path.end_of_lost(cracks)));
            }
        }

        let previous_loss_points = std::mem::replace(&mut self.loss_points, loss_points);
        for (id, (x, y)) in previous_loss_points {
            let has_vanished = !self.loss_points.contains_key(&id);
            if has_vanished {
                self.bursts.push(Burst { x, y, start_ms: now_ms });
            }
        }

        self.bursts.retain(|burst| now_ms - burst.start_ms < BURST_DURATION_MS);
    }

    /// Draws the bursts that mark where messages were lost. With reduced motion, each burst stays
    /// on its first frame.
    fn draw_bursts(
        &self,
        ctx: &CanvasRenderingContext2d,
        frame: &DrawContext<'_>,
        scale: f64,
        pixel_ratio: f64,
    ) {
        for burst in &self.bursts {
            let progress = ((frame.now_ms - burst.start_ms) / BURST_DURATION_MS).clamp(0.0, 1.0);
            set_origin_and_scale(
                ctx,
                burst.x * pixel_ratio,
                burst.y * pixel_ratio,
                scale * pixel_ratio,
            );
            signs::burst(
                ctx,
                frame.palette,
                if frame.prefers_reduced_motion { 0.0 } else { progress },
            );
        }
    }

    /// Updates the ring on each card to show how much of the node's election timeout is left.
    pub(crate) fn update_timer_rings(&mut self, document: &Document, traffic: &Traffic) {
        for (node, ring) in self.rings.iter_mut() {
            let has_timer = traffic.timers.iter().any(|(owner, _)| owner == node);
            if !has_timer {
                ring.show(0.0);
            }
        }

        for (node, fraction_left) in &traffic.timers {
            if let Some(ring) = self.find_ring(document, *node) {
                ring.show(*fraction_left);
            }
        }
    }

    /// Returns a node's timer ring. Its element is cached, and is only looked up again if Yew has
    /// removed it from the document.
    fn find_ring(&mut self, document: &Document, node: NodeId) -> Option<&mut TimerRing> {
        let is_cached = self.rings.get(&node).is_some_and(|ring| ring.element.is_connected());
        if !is_cached {
            let selector = format!("[data-ring=\"{}{}\"]", self.ring_prefix, node.0);
            let element = document.query_selector(&selector).ok().flatten()?;
            self.rings.insert(node, TimerRing { element, shown_steps: None });
        }
        self.rings.get_mut(&node)
    }
}

impl TimerRing {
    /// Fills the given fraction of the ring. The dash offset is rounded so that a change that's too
    /// small to see doesn't touch the DOM.
    fn show(&mut self, fraction_left: f32) {
        const STEPS_PER_UNIT: f64 = 4.0;

        let fraction_elapsed = f64::from(1.0 - fraction_left.clamp(0.0, 1.0));
        let steps = (RING_LENGTH * fraction_elapsed * STEPS_PER_UNIT).round();
        // There are at most 400 steps, so the cast is safe.
        let new_steps = Some(steps as i32);
        if self.shown_steps == new_steps {
            return;
        }

        let offset = Fixed(steps / STEPS_PER_UNIT).to_string();
        let _ = self.element.set_attribute("stroke-dashoffset", &offset);
        self.shown_steps = new_steps;
    }
}

impl ProgressBar {
    /// Shows how far the open card's message has traveled, from 0 to 1.
    fn show(&mut self, document: &Document, progress: f32) {
        // Each card has a new element, so the cached one may no longer be in the document.
        if self.element.as_ref().is_none_or(|element| !element.is_connected()) {
            self.element = document.get_element_by_id("message-progress");
            self.shown_percent = None;
        }

        // The value is between 0 and 100, so the cast is safe.
        let percent = (progress * 100.0).round() as u32;
        if self.shown_percent != Some(percent)
            && let Some(element) = &self.element
        {
            let _ = element.set_attribute("value", &percent.to_string());
            self.shown_percent = Some(percent);
        }
    }
}

/// Sets the canvas's transform so that coordinates are in CSS pixels, like those of the layout.
fn switch_to_css_pixels(ctx: &CanvasRenderingContext2d, pixel_ratio: f64) {
    set_origin_and_scale(ctx, 0.0, 0.0, pixel_ratio);
}

/// Resets the canvas's transform so that coordinates are in device pixels.
fn switch_to_device_pixels(ctx: &CanvasRenderingContext2d) {
    set_origin_and_scale(ctx, 0.0, 0.0, 1.0);
}

/// Clips the canvas so that messages, which are drawn above the cards, don't cover the nodes'
/// names. While playback is paused, all of the text on the cards is protected.
fn clip_around_card_text(
    ctx: &CanvasRenderingContext2d,
    layout: &Layout,
    is_paused: bool,
    pixel_ratio: f64,
) {
    switch_to_css_pixels(ctx, pixel_ratio);

    // With the even-odd rule, each inner rectangle cuts a hole in the outer one.
    ctx.begin_path();
    ctx.rect(0.0, 0.0, layout.width, layout.height);
    for card in layout.nodes.values() {
        let hole = if is_paused { inside_of(card) } else { layout.name_on(card) };
        ctx.rect(hole.left(), hole.top(), hole.width, hole.height);
    }
    ctx.clip_with_canvas_winding_rule(CanvasWindingRule::Evenodd);
}

/// Draws the tail behind each message. To save canvas calls, all tails with the same color and
/// opacity are drawn in a single stroke.
fn draw_tails(
    ctx: &CanvasRenderingContext2d,
    palette: &Palette,
    messages: &[FlyingMessage<'_>],
    pixel_ratio: f64,
) {
    let mut tails_by_style = SortedMap::<(&str, u8), Vec<(Point, Point)>>::new();
    for message in messages {
        let color = palette.paint(message.paint);
        // The value is between 0 and 100, so the cast is safe.
        let opacity_percent = (message.opacity * 100.0).round() as u8;
        tails_by_style.or_default((color, opacity_percent)).push((message.tail, message.at));
    }

    let (tail_width, tail_opacity) = TAIL;
    switch_to_css_pixels(ctx, pixel_ratio);
    ctx.set_line_width(tail_width);
    for ((color, opacity_percent), tails) in tails_by_style {
        ctx.set_global_alpha(f64::from(opacity_percent) / 100.0 * tail_opacity);
        ctx.set_stroke_style_str(color);
        ctx.begin_path();
        for (from, to) in tails {
            add_segment(ctx, from, to);
        }
        ctx.stroke();
    }
}

/// Circles the message at `(x, y)` and draws a line that connects it to its open card.
fn draw_mark(
    ctx: &CanvasRenderingContext2d,
    palette: &Palette,
    mark: Mark,
    (x, y): Point,
    pixel_ratio: f64,
) {
    const CONNECTOR_WIDTH: f64 = 1.0;
    const CIRCLE_LINE_WIDTH: f64 = 2.5;
    const CIRCLE_RADIUS: f64 = 17.0;

    switch_to_css_pixels(ctx, pixel_ratio);
    ctx.set_stroke_style_str(palette.get(Color::Ink));

    ctx.set_line_width(CONNECTOR_WIDTH);
    ctx.begin_path();
    add_segment(ctx, mark.anchor, (x, y));
    ctx.stroke();

    // Filling the circle hides the end of the connector.
    ctx.set_line_width(CIRCLE_LINE_WIDTH);
    ctx.set_fill_style_str(palette.get(Color::Surface));
    ctx.begin_path();
    let _ = ctx.arc(x, y, CIRCLE_RADIUS, 0.0, std::f64::consts::TAU);
    ctx.fill();
    ctx.stroke();
}

/// Draws the line that the user is dragging to partition the cluster. The part that they've dragged
/// is solid, and a dashed extension shows how it divides the rest of the view.
fn draw_partition_line(
    ctx: &CanvasRenderingContext2d,
    palette: &Palette,
    layout: &Layout,
    (from, to): (Point, Point),
    pixel_ratio: f64,
) {
    const SOLID_WIDTH: f64 = 7.0;
    const DASHED_WIDTH: f64 = 2.5;
    const DASH_LENGTH: f64 = 9.0;
    const GAP_LENGTH: f64 = 7.0;

    switch_to_css_pixels(ctx, pixel_ratio);
    ctx.set_stroke_style_str(palette.get(Color::Fault));
    let stroke = |(from, to), width, dash_pattern: js_sys::Array| {
        // This can't fail, because both patterns are valid.
        let _ = ctx.set_line_dash(&dash_pattern);
        ctx.set_line_width(width);
        ctx.begin_path();
        add_segment(ctx, from, to);
        ctx.stroke();
    };

    let dashed = js_sys::Array::of2(&JsValue::from(DASH_LENGTH), &JsValue::from(GAP_LENGTH));
    let solid = js_sys::Array::new();
    stroke(partition_line::extended(layout, from, to), DASHED_WIDTH, dashed);
    stroke((from, to), SOLID_WIDTH, solid);
}

/// Adds a straight line to the canvas's current path.
fn add_segment(ctx: &CanvasRenderingContext2d, (x1, y1): Point, (x2, y2): Point) {
    ctx.move_to(x1, y1);
    ctx.line_to(x2, y2);
}
