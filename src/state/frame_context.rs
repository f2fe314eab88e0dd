//! Data of the last rendering that the frame loop needs.

use std::cell::{Ref, RefCell};
use std::rc::Rc;

use kvorum_playground::view::{NodeView, RequestTraceView};
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::span::Span;

use crate::model::rc_by_pointer::RcByPointer;

/// A shared handle to the data: renders write it, and the frame loop reads it.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct FrameContext(RcByPointer<RefCell<RenderOutput>>);

#[derive(Clone, Default)]
pub(crate) struct RenderOutput {
    pub(crate) layout: Rc<Layout>,
    pub(crate) data: Option<Rc<StageData>>,
    /// The layout and the data of the second stage, if there is one.
    pub(crate) other: Option<(Rc<Layout>, Option<Rc<StageData>>)>,
    /// Whether another view replaces the stage.
    pub(crate) has_view: bool,
    /// The span of time that the timeline's strip shows.
    pub(crate) span: Span,
    /// Whether the strip names its moments and squeezes idle time, instead of showing a scale.
    pub(crate) tells_story: bool,
    /// The message whose card is open.
    pub(crate) mark: Option<Mark>,
    /// The partition line that the user is drawing across the stage.
    pub(crate) line: Option<(Point, Point)>,
}

/// The logs and the pending requests of a stage, from which its messages get their labels.
pub(crate) struct StageData {
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) requests: Vec<RequestTraceView>,
}

/// A marked message, and the point of its card that a line connects it to.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Mark {
    pub(crate) message: u64,
    pub(crate) anchor: Point,
}

impl FrameContext {
    pub(crate) fn look(&self) -> Ref<'_, RenderOutput> {
        self.0.borrow()
    }

    pub(crate) fn change(&self, change: impl FnOnce(&mut RenderOutput)) {
        change(&mut self.0.borrow_mut());
    }

    /// The span of time that the timeline's strip shows.
    pub(crate) fn span(&self) -> Span {
        self.0.borrow().span
    }
}
