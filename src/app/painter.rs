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
use crate::browser::{deferred, page};
use crate::cluster::animation::detail_scheduler::Detail;
use crate::cluster::animation::renderer::{
    ClusterRenderer, DrawContext, Interaction, OTHER_STAGE_PREFIX,
};
use crate::features::diagrams::charts::Veil;
use crate::features::diagrams::clients::OperationsRenderer;
use crate::features::diagrams::spacetime::SpaceTimeRenderer;
use crate::features::timeline::scale::Scale;
use crate::features::timeline::scrubber::ScrubberThumb;
use crate::features::timeline::strip;
use crate::ui::canvas::palette::{Palette, Probes};
use crate::ui::handles::Handles;
use crate::ui::highlight::Marker;

/// The state that is kept from one frame to the next.
pub(crate) struct Painter {
    handles: Handles,
    styles: StyleChanges,
    document: Document,
    probes: Option<Probes>,
    palette: Rc<Palette>,
    /// Whether the user prefers reduced motion.
    is_still: bool,
    /// The clock's text node.
    clock: Option<Node>,
    /// The time that the clock shows.
    shown_millis: Option<u64>,
    stage: ClusterRenderer,
    /// The second stage of the split view.
    other: ClusterRenderer,
    /// The motion of both stages in the last frame.
    motions: [Option<Rc<Traffic>>; 2],
    strip: strip::Strip,
    thumb: ScrubberThumb,
    spacetime: SpaceTimeRenderer,
    operations: OperationsRenderer,
    veil: Veil,
    marker: Marker,
}

impl Painter {
    /// Reads the styles in the first frame, and again after each change of the styles.
    pub(crate) fn new(handles: Handles, styles: StyleChanges) -> Option<Self> {
        let document = page::window()?.document()?;
        let probes = Probes::new(&document);
        Some(Self {
            handles,
            styles,
            document,
            probes,
            palette: Rc::default(),
            is_still: false,
            clock: None,
            shown_millis: None,
            stage: ClusterRenderer::new("stage-canvas", ""),
            other: ClusterRenderer::new("other-canvas", OTHER_STAGE_PREFIX),
            motions: [None, None],
            strip: strip::Strip::default(),
            thumb: ScrubberThumb::default(),
            spacetime: SpaceTimeRenderer::default(),
            operations: OperationsRenderer::default(),
            veil: Veil::default(),
            marker: Marker::default(),
        })
    }

    /// Draws one frame, with these details.
    pub(crate) fn frame(&mut self, now_ms: f64, details: &[Detail]) {
        if self.styles.take() {
            self.read_styles();
        }
        let (stage, other, interaction) = {
            let rendered = self.handles.frame.look();
            let lit = self.handles.pointer.highlight();
            let interaction = Interaction { mark: rendered.mark, line: rendered.line, lit };
            (rendered.stage.clone(), rendered.other.clone(), interaction)
        };
        let motion = Rc::new(stage.shown(self.handles.session.traffic()));
        let other = other.and_then(|other| {
            let motion = Rc::new(other.shown(self.handles.session.page().other_traffic()?));
            Some((other, motion))
        });
        let brush = DrawContext {
            document: &self.document,
            palette: &self.palette,
            now_ms,
            is_still: self.is_still,
        };
        self.stage.draw_messages(&brush, &motion, &stage, interaction);
        if let Some((other, motion)) = &other {
            let interaction = Interaction { lit: interaction.lit, ..Interaction::default() };
            self.other.draw_messages(&brush, motion, other, interaction);
        }
        self.motions = [Some(motion), other.map(|(_, motion)| motion)];
        let has_view = self.handles.frame.look().has_view && deferred::is_loaded();
        if has_view {
            self.draw_views();
        }
        for detail in details {
            self.draw(*detail);
        }
        if has_view {
            self.veil.draw(&self.document, self.handles.frame.span(), self.handles.session.now());
        }
        self.marker.mark(self.handles.pointer.highlight());
    }

    /// Warms up the drawing code with these messages, then draws the real ones before the browser
    /// paints.
    pub(crate) fn warm_up(&mut self, motion: Traffic) {
        let stage = self.handles.frame.look().stage.clone();
        let now_ms = page::now();
        let brush = DrawContext {
            document: &self.document,
            palette: &self.palette,
            now_ms,
            is_still: false,
        };
        self.stage.draw_messages(
            &brush,
            &Rc::new(stage.shown(motion)),
            &stage,
            Interaction::default(),
        );
        self.frame(now_ms, &[]);
    }

    /// Draws a detail, in a frame or between two.
    pub(crate) fn draw(&mut self, detail: Detail) {
        let session = &self.handles.session;
        let scale = || Scale::of(&*session.shown(), &self.handles.frame);
        match detail {
            Detail::Strip => {
                self.strip.draw(&self.document, &self.palette, &session.page(), &scale())
            }
            Detail::Slider => self.thumb.follow(&self.document, &*session.shown(), &scale()),
            Detail::Rings => {
                for (stage, motion) in
                    [&mut self.stage, &mut self.other].into_iter().zip(&self.motions)
                {
                    if let Some(motion) = motion {
                        stage.turn_rings(&self.document, motion);
                    }
                }
            }
            Detail::Clock => self.set_clock(session.now()),
        }
    }

    /// Draws the canvases of the views other than the stage.
    #[inline(never)]
    fn draw_views(&mut self) {
        self.spacetime.draw(&self.document, &self.palette, &self.handles);
        self.operations.draw(&self.document, &self.palette, &self.handles);
    }

    fn read_styles(&mut self) {
        self.is_still = wants_less_motion();
        let Some(palette) = self.probes.as_ref().map(Probes::read) else { return };
        if *self.palette != palette {
            self.palette = Rc::new(palette);
            self.stage.forget_colors();
            self.other.forget_colors();
        }
    }

    fn set_clock(&mut self, now: Time) {
        let millis = Some(now.as_millis());
        if self.clock.as_ref().is_none_or(|clock| !clock.is_connected()) {
            self.clock = page::text_of(&self.document, "clock");
            self.shown_millis = None;
        }
        if self.shown_millis != millis
            && let Some(clock) = &self.clock
        {
            clock.set_node_value(Some(&clock_text(now)));
            self.shown_millis = millis;
        }
    }
}
