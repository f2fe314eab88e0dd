//! Data of the last rendering that the frame loop needs.

use std::cell::{Ref, RefCell};
use std::rc::Rc;

use kvorum::geometry::layout::Layout;
use kvorum::geometry::message_path::Point;
use kvorum::geometry::span::Span;

/// A shared handle to the data: renders write it, and the frame loop reads it.
#[derive(Clone, Default)]
pub struct FrameContext(Rc<RefCell<Rendered>>);

#[derive(Clone, Default)]
pub struct Rendered {
    pub layout: Rc<Layout>,
    /// The layout of the second stage, if there is one.
    pub other: Option<Rc<Layout>>,
    /// Whether another view replaces the stage.
    pub has_view: bool,
    /// The span of time that the timeline's strip shows.
    pub span: Span,
    /// The message whose card is open.
    pub mark: Option<Mark>,
    /// The partition line that the user is drawing across the stage.
    pub line: Option<(Point, Point)>,
}

/// A marked message, and the point of its card that a line connects it to.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Mark {
    pub message: u64,
    pub anchor: Point,
}

impl FrameContext {
    pub fn look(&self) -> Ref<'_, Rendered> {
        self.0.borrow()
    }

    pub fn change(&self, change: impl FnOnce(&mut Rendered)) {
        change(&mut self.0.borrow_mut());
    }

    /// The span of time that the timeline's strip shows.
    pub fn span(&self) -> Span {
        self.0.borrow().span
    }
}

impl PartialEq for FrameContext {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}
