//! The scale of the timeline, which its strip and its slider share.

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::ViewSource;
use kvorum_render::geometry::span::Span;
use kvorum_render::geometry::squeeze::Squeeze;

use crate::ui::frame_context::FrameContext;

pub(crate) struct Scale {
    pub(crate) squeeze: Squeeze,
    /// The visible part, in squeezed time.
    pub(crate) span: Span,
    /// Whether the strip squeezes idle time and names events, instead of showing a time scale.
    pub(crate) has_simple_timeline: bool,
}

impl Scale {
    /// The current scale. The simple timeline fits the whole run by squeezing idle time, while the
    /// detailed one shows the frame's span linearly.
    pub(crate) fn current(playground: &dyn ViewSource, frame: &FrameContext) -> Self {
        let has_simple_timeline = frame.borrow().has_simple_timeline;
        if !has_simple_timeline {
            return Self { squeeze: Squeeze::default(), span: frame.span(), has_simple_timeline };
        }

        let squeeze = Squeeze::new(playground.timeline().marks().iter().map(|mark| mark.at));
        let end = squeeze.apply(playground.end().max(playground.now()));

        // The width grows in steps of 25%, so that the strip rarely moves.
        let mut width = Duration::from_secs(1);
        while Time::ZERO + width <= end {
            width = width + width / 4;
        }
        Self { span: Span { from: Time::ZERO, width }, squeeze, has_simple_timeline }
    }
}
