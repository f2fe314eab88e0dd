//! Data of the last rendering that the frame loop needs.

use std::cell::{Ref, RefCell};
use std::rc::Rc;

use kvorum_playground::view::{MessageFilter, NodeRole, Traffic};
use kvorum_raft::NodeId;
use kvorum_render::content::label_messages;
use kvorum_render::display_list::callouts::TimerCallout;
use kvorum_render::display_list::messages::{FlyingMessage, Viewing, messages};
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::{Layout, Rect};
use kvorum_render::geometry::message_path::stop_at_cracks;
use kvorum_render::geometry::span::Span;

use crate::browser::idle_loop;
use crate::rc_by_pointer::RcByPointer;

/// A shared handle to the data: renders write it, and the frame loop reads it.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct FrameContext(RcByPointer<RefCell<RenderOutput>>);

#[derive(Clone, Default)]
pub(crate) struct RenderOutput {
    pub(crate) cluster: AnimationData,
    /// The second cluster in the split view.
    pub(crate) other: Option<AnimationData>,
    /// The roles that the cards show.
    pub(crate) roles: Vec<NodeRole>,
    /// Whether another view replaces the cluster view.
    pub(crate) shows_other_view: bool,
    /// The span of time that the timeline's strip shows.
    pub(crate) span: Span,
    /// Whether the strip names its moments and squeezes idle time, instead of showing a scale.
    pub(crate) has_simple_timeline: bool,
    /// The message whose card is open.
    pub(crate) mark: Option<Mark>,
    /// The partition line that the user is drawing across the cluster view.
    pub(crate) line: Option<(Point, Point)>,
}

#[derive(Clone, Default)]
pub(crate) struct AnimationData {
    pub(crate) layout: Rc<Layout>,
    /// The ends of the cracks of a partition.
    pub(crate) cracks: Rc<[(Point, Point)]>,
    /// The names of a partition's sides, which labels must not cover.
    pub(crate) side_names: Rc<[Rect]>,
    pub(crate) data: MessageEmphasis,
    pub(crate) is_paused: bool,
}

impl AnimationData {
    /// The traffic with the labels and the ends that this view gives its messages.
    pub(crate) fn shown(&self, mut traffic: Traffic) -> Traffic {
        label_messages(&mut traffic.messages, &self.layout);
        let views = traffic.messages.iter_mut().map(|message| &mut message.view);
        stop_at_cracks(views, &self.layout, &self.cracks);
        traffic
    }

    /// Places the messages of the [shown](Self::shown) traffic.
    pub(crate) fn messages<'a>(
        &self,
        traffic: &'a Traffic,
        is_still: bool,
    ) -> Vec<FlyingMessage<'a>> {
        let mut reserved = self.side_names.to_vec();
        reserved.extend(self.timer_callout(traffic).map(|callout| callout.place));

        let viewing = Viewing {
            is_still,
            is_paused: self.is_paused,
            has_request: self.data.has_request,
            spelled_out: self.data.spelled_out,
            reserved: &reserved,
        };
        messages(&traffic.messages, &self.layout, viewing)
    }

    /// The label for the run's first election timer to expire, while there is one.
    pub(crate) fn timer_callout(&self, traffic: &Traffic) -> Option<TimerCallout> {
        TimerCallout::of(traffic.first_timer?, &self.layout)
    }
}

/// The state that decides which messages stand out.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct MessageEmphasis {
    /// The current leader, whose pulse is gold.
    pub(crate) leader: Option<NodeId>,
    /// Whether a manual request is waiting for its reply.
    pub(crate) has_request: bool,
    /// The messages that spell out their fields.
    pub(crate) spelled_out: Option<MessageFilter>,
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
        idle_loop::wake();
    }

    /// The span of time that the timeline's strip shows.
    pub(crate) fn span(&self) -> Span {
        self.0.borrow().span
    }
}
