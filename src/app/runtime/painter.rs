//! Animates the cluster views, the timeline, the diagrams, and the clock.
//!
//! These change on every frame, so rendering them through Yew would be too slow. The painter
//! updates them directly, and it never writes to the same DOM state as Yew. For example, Yew
//! creates the elements for the clock and the timeline's slider, while the painter sets the clock's
//! text and the slider's position.
//!
//! The painter never measures an element during a frame, because that would force the browser to
//! recalculate the layout.

use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_playground::view::Traffic;
use kvorum_render::format::clock::clock_text;
use web_sys::{Document, Node};

use crate::browser::preferences::wants_less_motion;
use crate::browser::style_changes::StyleChanges;
use crate::browser::{clock, deferred, dom};
use crate::cluster::animation::detail_scheduler::Detail;
use crate::cluster::animation::renderer::{
    ClusterRenderer, DrawContext, Interaction, OTHER_VIEW_PREFIX,
};
use crate::features::diagrams::charts::FutureVeil;
use crate::features::diagrams::clients::OperationsRenderer;
use crate::features::diagrams::spacetime::SpacetimeRenderer;
use crate::features::timeline::scale::Scale;
use crate::features::timeline::scrubber::ScrubberThumb;
use crate::features::timeline::strip;
use crate::ui::canvas::palette::{Palette, Probes};
use crate::ui::handles::Handles;
use crate::ui::highlight::HighlightMarker;

/// Draws the animations, and holds the state that they need from one frame to the next.
pub(crate) struct Painter {
    handles: Handles,
    style_changes: StyleChanges,
    document: Document,
    /// Elements whose computed styles reveal the theme's colors.
    color_probes: Option<Probes>,
    palette: Rc<Palette>,
    prefers_reduced_motion: bool,

    clock_text_node: Option<Node>,
    /// The time that the clock currently shows.
    clock_millis: Option<u64>,

    cluster: ClusterRenderer,
    /// The cluster's messages and timers as of the last frame.
    traffic: Option<Rc<Traffic>>,
    /// The second cluster in the split view.
    other_cluster: ClusterRenderer,
    other_traffic: Option<Rc<Traffic>>,

    timeline_strip: strip::StripRenderer,
    timeline_thumb: ScrubberThumb,
    spacetime: SpacetimeRenderer,
    operations: OperationsRenderer,
    /// Covers the part of the charts that lies in the future.
    chart_veil: FutureVeil,
    /// Highlights the item under the pointer everywhere that it appears.
    highlighter: HighlightMarker,
}

impl Painter {
    /// Creates a painter, or returns `None` if there's no document. The painter reads the theme's
    /// colors in its first frame, and again whenever `style_changes` reports a change.
    pub(crate) fn new(handles: Handles, style_changes: StyleChanges) -> Option<Self> {
        let document = dom::window()?.document()?;
        let color_probes = Probes::new(&document);

        Some(Self {
            handles,
            style_changes,
            document,
            color_probes,
            palette: Rc::default(),
            prefers_reduced_motion: false,
            clock_text_node: None,
            clock_millis: None,
            cluster: ClusterRenderer::new("stage-canvas", ""),
            traffic: None,
            other_cluster: ClusterRenderer::new("other-canvas", OTHER_VIEW_PREFIX),
            other_traffic: None,
            timeline_strip: strip::StripRenderer::default(),
            timeline_thumb: ScrubberThumb::default(),
            spacetime: SpacetimeRenderer::default(),
            operations: OperationsRenderer::default(),
            chart_veil: FutureVeil::default(),
            highlighter: HighlightMarker::default(),
        })
    }

    /// Draws one frame. Of the secondary animations, such as the clock, only those in `details` are
    /// drawn.
    pub(crate) fn draw_frame(&mut self, now_ms: f64, details: &[Detail]) {
        if self.style_changes.take_change() {
            self.read_styles();
        }

        self.draw_messages(now_ms);

        // The diagrams' code is in the deferred module, so we can't call it until that has loaded.
        let may_show_diagram =
            self.handles.frame.borrow().shows_other_view && deferred::is_loaded();
        if may_show_diagram {
            self.draw_diagrams();
        }
        for detail in details {
            self.draw_detail(*detail);
        }
        if may_show_diagram {
            let now = self.handles.session.now();
            self.chart_veil.draw(&self.document, self.handles.frame.span(), now);
        }

        self.highlighter.mark(self.handles.pointer.highlight());
    }

    /// Draws the messages in flight, both in the cluster view and in the split view's second
    /// cluster. The traffic is saved for drawing the election timer rings later.
    fn draw_messages(&mut self, now_ms: f64) {
        // Copy what we need from the last render, so that it isn't borrowed while we draw.
        let rendered = self.handles.frame.borrow();
        let area = rendered.cluster.clone();
        let other_area = rendered.other_cluster.clone();
        let highlight = self.handles.pointer.highlight();
        let interaction =
            Interaction { mark: rendered.marked_message, line: rendered.partition_line, highlight };
        drop(rendered);

        let session = &self.handles.session;
        let context = DrawContext {
            document: &self.document,
            palette: &self.palette,
            now_ms,
            prefers_reduced_motion: self.prefers_reduced_motion,
        };

        let traffic =
            Rc::new(area.prepare_traffic(self.without_unwanted_motion(session.traffic())));
        self.cluster.draw_messages(&context, &traffic, &area, interaction);
        self.traffic = Some(traffic);

        self.other_traffic = None;
        let Some(other_area) = other_area else { return };
        let Some(traffic) = session.state().other_traffic() else { return };

        // The second cluster shares the highlight, but the user can't interact with it.
        let interaction = Interaction { highlight, ..Interaction::default() };
        let traffic = Rc::new(other_area.prepare_traffic(self.without_unwanted_motion(traffic)));
        self.other_cluster.draw_messages(&context, &traffic, &other_area, interaction);
        self.other_traffic = Some(traffic);
    }

    /// Removes the effects that flash if the user prefers reduced motion.
    fn without_unwanted_motion(&self, mut traffic: Traffic) -> Traffic {
        if self.prefers_reduced_motion {
            traffic.pulses.clear();
            traffic.timer_resets.clear();
        }
        traffic
    }

    /// Makes the browser compile the drawing code ahead of time by drawing some sample traffic. The
    /// user never sees it, because we draw a real frame over it before the browser paints.
    pub(crate) fn warm_up(&mut self, sample_traffic: Traffic) {
        let area = self.handles.frame.borrow().cluster.clone();
        let now_ms = clock::now_ms();
        let context = DrawContext {
            document: &self.document,
            palette: &self.palette,
            now_ms,
            prefers_reduced_motion: false,
        };
        let traffic = Rc::new(area.prepare_traffic(sample_traffic));
        self.cluster.draw_messages(&context, &traffic, &area, Interaction::default());

        self.draw_frame(now_ms, &[]);
    }

    /// Draws one secondary animation. Slow devices call this between frames instead of during one.
    pub(crate) fn draw_detail(&mut self, detail: Detail) {
        let session = &self.handles.session;
        let document = &self.document;
        let timeline_scale = || Scale::current(&*session.shown(), &self.handles.frame);

        match detail {
            Detail::Strip => {
                let state = session.state();
                self.timeline_strip.draw(document, &self.palette, &state, &timeline_scale());
            }
            Detail::Slider => {
                self.timeline_thumb.update(document, &*session.shown(), &timeline_scale());
            }
            Detail::Rings => {
                if let Some(traffic) = &self.traffic {
                    self.cluster.update_timer_rings(document, traffic);
                }
                if let Some(traffic) = &self.other_traffic {
                    self.other_cluster.update_timer_rings(document, traffic);
                }
            }
            Detail::Clock => self.set_clock(session.now()),
        }
    }

    /// Draws the space-time diagram or the clients' operations, if either one is on screen.
    #[inline(never)]
    fn draw_diagrams(&mut self) {
        self.spacetime.draw(&self.document, &self.palette, &self.handles);
        self.operations.draw(&self.document, &self.palette, &self.handles);
    }

    /// Reads the user's motion preference and the theme's colors from the browser.
    fn read_styles(&mut self) {
        self.prefers_reduced_motion = wants_less_motion();

        let Some(palette) = self.color_probes.as_ref().map(Probes::read) else { return };
        if *self.palette != palette {
            self.palette = Rc::new(palette);
            self.cluster.clear_sprites();
            self.other_cluster.clear_sprites();
        }
    }

    /// Shows `now` on the clock. The DOM is only updated if the displayed time would change.
    fn set_clock(&mut self, now: Time) {
        // Look up the text node again if Yew has replaced the clock's element.
        if self.clock_text_node.as_ref().is_none_or(|node| !node.is_connected()) {
            self.clock_text_node = dom::reset_text_node(&self.document, "clock");
            self.clock_millis = None;
        }

        let millis = Some(now.as_millis());
        if self.clock_millis != millis
            && let Some(node) = &self.clock_text_node
        {
            node.set_node_value(Some(&clock_text(now)));
            self.clock_millis = millis;
        }
    }
}
