//! Pointer gestures on the stage's background: a click opens the nearest message or link, and a
//! drag draws a line that partitions the cluster.
//!
//! The painter draws the line on the canvas. The stage is rendered again only when a card changes
//! sides.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_events::EventListener;
use kvorum_raft::NodeId;
use kvorum_render::display::messages::message_at;
use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::{Point, message_path, partition_line};
use wasm_bindgen::JsCast;
use web_sys::{Element, KeyboardEvent, PointerEvent};
use yew::{
    Callback, NodeRef, TargetCast, UseStateSetter, use_effect_with, use_mut_ref, use_state_eq,
};

use crate::browser::page;
use crate::browser::preferences::wants_less_motion;
use crate::cluster::props::Ends;
use crate::ui::frame_context::FrameContext;
use crate::ui::session::Session;
use crate::ui::widgets::events::callback;

/// The nodes on the two sides of a line.
pub(crate) type Sides = [Vec<NodeId>; 2];

/// A completed gesture.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Gesture {
    Message(u64),
    Link(NodeId, NodeId),
    /// A click on empty space.
    Nothing,
    /// A line with these nodes on its two sides.
    Line(Sides),
}

/// The stage's pointer listeners, and the partition that the line being drawn would make.
pub(crate) struct Gestures {
    pub(crate) on_down: Callback<PointerEvent>,
    pub(crate) on_move: Callback<PointerEvent>,
    pub(crate) on_up: Callback<PointerEvent>,
    pub(crate) on_cancel: Callback<PointerEvent>,
    pub(crate) preview: Option<Sides>,
}

/// A pointer that is down.
#[derive(Clone, Copy)]
struct Press {
    pointer: i32,
    start: Point,
    /// Whether the pointer has moved so far that it draws a line.
    draws: bool,
}

/// The maximum distance that a pointer moves during a click, in pixels.
const MAX_CLICK_DISTANCE: f64 = 8.0;

/// How far a mouse may be from its target, and how far a finger, in pixels.
const REACH: (f64, f64) = (16.0, 26.0);

/// The elements that have clicks of their own.
const CLICKABLE_SELECTOR: &str = ".card, .menu, .menu-back, button";

/// The stage's content for hit testing, and the handle through which the frame loop gets the line.
pub(crate) struct StageContent {
    pub(crate) session: Session,
    pub(crate) frame: FrameContext,
    pub(crate) layout: Rc<Layout>,
    pub(crate) links: Vec<Ends>,
}

/// Listens to pointers on the stage.
#[yew::hook]
pub(crate) fn use_gestures(
    stage: &NodeRef,
    content: StageContent,
    on_gesture: Callback<Gesture>,
) -> Gestures {
    let press = use_mut_ref(|| None::<Press>);
    let preview = use_state_eq(|| None::<Sides>);
    let tracker =
        Rc::new(GestureTracker { stage: stage.clone(), content, press, preview: preview.setter() });
    use_effect_with(preview.is_some(), {
        let tracker = Rc::clone(&tracker);
        move |draws| {
            let listener = draws.then(|| listen_for_escape(tracker));
            move || drop(listener)
        }
    });
    let listen = |action: fn(&GestureTracker, &PointerEvent)| {
        let tracker = Rc::clone(&tracker);
        Callback::from(move |event: PointerEvent| action(&tracker, &event))
    };
    let on_up = callback(Rc::clone(&tracker), move |tracker, event: PointerEvent| {
        if let Some(gesture) = tracker.release(&event) {
            on_gesture.emit(gesture);
        }
    });
    Gestures {
        on_down: listen(GestureTracker::press),
        on_move: listen(GestureTracker::drag),
        on_up,
        on_cancel: listen(|tracker, _| tracker.cancel()),
        preview: (*preview).clone(),
    }
}

/// Tracks the pressed pointer on the stage.
struct GestureTracker {
    stage: NodeRef,
    content: StageContent,
    press: Rc<RefCell<Option<Press>>>,
    preview: UseStateSetter<Option<Sides>>,
}

impl GestureTracker {
    fn cancel(&self) {
        *self.press.borrow_mut() = None;
        self.content.frame.change(|rendered| rendered.line = None);
        self.preview.set(None);
    }

    fn press(&self, event: &PointerEvent) {
        if !event.is_primary() {
            // With a second finger the gesture is not a line.
            return self.cancel();
        }
        let target = event.target_dyn_into::<Element>();
        let is_free =
            target.is_some_and(|target| matches!(target.closest(CLICKABLE_SELECTOR), Ok(None)));
        if is_free
            && event.button() == 0
            && let Some(start) = self.point(event)
        {
            if let Some(stage) = self.stage.cast::<Element>() {
                // Without the capture a line ends at the edge of the stage.
                let _ = stage.set_pointer_capture(event.pointer_id());
            }
            let pointer = event.pointer_id();
            *self.press.borrow_mut() = Some(Press { pointer, start, draws: false });
        }
    }

    /// Extends the line to the pointer, once that has moved far enough.
    fn drag(&self, event: &PointerEvent) {
        let mut press = self.press.borrow_mut();
        let press = press.as_mut().filter(|press| press.pointer == event.pointer_id());
        let (Some(press), Some(at)) = (press, self.point(event)) else {
            return;
        };
        press.draws |= message_path::distance_between(press.start, at) > MAX_CLICK_DISTANCE;
        if press.draws {
            let start = press.start;
            self.content.frame.change(|rendered| rendered.line = Some((start, at)));
            self.preview.set(Some(partition_line::divide(&self.content.layout, start, at)));
        }
    }

    /// Ends the gesture and returns it.
    fn release(&self, event: &PointerEvent) -> Option<Gesture> {
        let down = self.press.borrow().filter(|press| press.pointer == event.pointer_id())?;
        let at = self.point(event)?;
        self.cancel();
        if down.draws {
            let sides = partition_line::divide(&self.content.layout, down.start, at);
            return Some(Gesture::Line(sides));
        }
        let reach = if event.pointer_type() == "mouse" { REACH.0 } else { REACH.1 };
        Some(self.click(at, reach))
    }

    /// Finds the target of a click. Messages take precedence over links.
    fn click(&self, at: Point, reach: f64) -> Gesture {
        let StageContent { session, frame, layout, links } = &self.content;
        let motion = frame.look().stage.shown(session.traffic());
        let drawn = frame.look().stage.messages(&motion, wants_less_motion());
        if let Some(message) = message_at(&drawn, layout, at, reach) {
            return Gesture::Message(message);
        }
        message_path::link_at(links.iter().copied(), layout, at, reach)
            .map_or(Gesture::Nothing, |(a, b)| Gesture::Link(a, b))
    }

    /// The pointer's position relative to the stage's corner.
    fn point(&self, event: &PointerEvent) -> Option<Point> {
        Some(page::place(&self.stage.cast::<Element>()?, event))
    }
}

fn listen_for_escape(tracker: Rc<GestureTracker>) -> Option<EventListener> {
    let document = page::document()?;
    Some(EventListener::new(&document, "keydown", move |event| {
        if event.dyn_ref::<KeyboardEvent>().is_some_and(|event| event.key() == "Escape") {
            tracker.cancel();
        }
    }))
}
