//! Data of the last rendering that the frame loop needs.

use std::cell::{Ref, RefCell};
use std::rc::Rc;

use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::message_path::Point;
use kvorum_render::geometry::span::Span;

/// A handle to it: renderings write, the frame loop reads. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct FrameContext(Rc<RefCell<Rendered>>);

/// What was rendered.
#[derive(Clone, Default)]
pub(crate) struct Rendered {
    pub(crate) layout: Rc<Layout>,
    /// That of the stage beside it, while there is one.
    pub(crate) other: Option<Rc<Layout>>,
    /// Whether another view is in the place of the stage.
    pub(crate) has_view: bool,
    /// What of the history the strip shows.
    pub(crate) span: Span,
    /// The message whose card is open.
    pub(crate) mark: Option<Mark>,
    /// The line that is being drawn across the stage.
    pub(crate) line: Option<(Point, Point)>,
}

/// A message that is marked, and the point of its card that a line leads to.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Mark {
    pub(crate) message: u64,
    pub(crate) anchor: Point,
}

impl FrameContext {
    pub(crate) fn look(&self) -> Ref<'_, Rendered> {
        self.0.borrow()
    }

    /// Tells the frame loop what was rendered.
    pub(crate) fn change(&self, change: impl FnOnce(&mut Rendered)) {
        change(&mut self.0.borrow_mut());
    }

    /// What of the history the strip shows.
    pub(crate) fn span(&self) -> Span {
        self.0.borrow().span
    }
}

impl PartialEq for FrameContext {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}
