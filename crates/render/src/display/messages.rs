//! Places the messages in flight, so that those of a story stand out.
//!
//! Heartbeats recede while anything else happens. A label lies above all other messages, and keeps
//! near its link but away from the cards and from other labels. If it finds no room, its message
//! flies without it.
//!
//! Messages are no [`Item`](super::Item)s, because the page draws hundreds of them in each frame:
//! it strokes tails of one color together, and copies signs from a cache.

use kvorum_playground::view::{MessageFacts, MessageFilter, MessageView, Shape};

use super::Paint;
use super::callouts::{Callout, callouts};
use crate::geometry::Point;
use crate::geometry::layout::{Layout, Rect};
use crate::geometry::message_path::{self, MessagePath, distance_between, inside_of, sign_scale};
use crate::geometry::signs::{self, Color, Sign};

/// The width of a message's tail, and its opacity relative to the message's.
pub const TAIL: (f64, f64) = (2.5, 0.4);

/// The opacity of a message that recedes.
const FAINT: f64 = 0.22;

/// Nobody reads more labels at once.
const MAX_LABELS: usize = 16;

/// More reasons at once would hide the votes of a contested election.
const MAX_REFUSED_VOTES: usize = 2;

/// The tally and the badges reach this far beyond a card's upper and lower edges.
const OVERHANG: f64 = 12.0;

/// The farthest that a label moves above or below its link to find room. The reason for rejecting
/// entries may move farther, because nothing else in the picture explains a rejection.
const MAX_SHIFT: f64 = 27.0;
const MAX_FAR_SHIFT: f64 = 66.0;

/// A message in flight: a sign, and a tail that shows where it comes from.
#[derive(Debug)]
pub struct FlyingMessage<'a> {
    pub message: &'a MessageView,
    pub is_routine: bool,
    pub path: MessagePath,
    /// How far along its path it's drawn, from 0 to 1.
    progress: f64,
    pub at: Point,
    pub sign: Sign,
    pub label: &'a str,
    /// The end of the tail.
    pub tail: Point,
    pub paint: Paint,
    pub opacity: f64,
    pub layer: Layer,
    /// The box that spells out its fields, in place of a label.
    pub callout: Option<Callout>,
}

/// From back to front.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layer {
    Faint,
    /// It passes behind the names on the cards.
    Plain,
    /// Nothing may cover or cut it.
    Label,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Viewing {
    /// Whether the user prefers reduced motion.
    pub is_still: bool,
    /// In a pause people read the cards, so no message should cover their text.
    pub is_paused: bool,
    /// Whether a manual request waits for its answer.
    pub has_request: bool,
    /// The messages that spell out their fields.
    pub spelled_out: Option<MessageFilter>,
}

/// Whether the cards are so many that words on the messages would hide them.
pub(crate) fn is_crowded(layout: &Layout) -> bool {
    layout.density.is_small() && layout.nodes.len() > 9
}

/// The [labeled](crate::data::label_messages) messages from back to front.
pub fn messages<'a>(
    messages: &'a [MessageFacts],
    layout: &Layout,
    viewing: Viewing,
) -> Vec<FlyingMessage<'a>> {
    let has_story = viewing.has_request || !messages.iter().all(|message| message.is_routine);
    let callouts = viewing.spelled_out.map_or(Vec::new(), |it| callouts(messages, layout, it));
    let mut taken: Vec<Rect> = callouts.iter().map(|it| it.place).chain([layout.you]).collect();
    let mut layers: [Vec<FlyingMessage>; 3] = Default::default();
    let mut refused_votes = 0;
    let of = |rank| messages.iter().filter(move |message| label_rank(message) == rank);
    for message in (0..3).flat_map(of) {
        let callout = callouts.iter().find(|callout| callout.message == message.view.id);
        // Even the first heartbeat doesn't need its name while the user is following a request.
        let is_quiet = callout.is_some() || message.is_routine && viewing.has_request;
        let label = if is_quiet { "" } else { message.view.label.as_str() };
        let Some(mut flying) = FlyingMessage::of(message, label, layout, viewing) else { continue };
        flying.callout = callout.cloned();
        if !label.is_empty() && !is_crowded(layout) {
            let labels = &layers[Layer::Label as usize];
            let is_refusal = message.view.shape == Shape::VoteRefused;
            refused_votes += usize::from(is_refusal);
            let is_wanted =
                labels.len() < MAX_LABELS && !(is_refusal && refused_votes > MAX_REFUSED_VOTES);
            // In rows, messages pass behind the cards. And one copy of a text is enough to read it.
            let may_cover = !layout.in_rows && labels.iter().all(|other| other.label != label);
            let find = |spares_cards| flying.room_for_label(layout, &taken, spares_cards);
            let beside_cards = || (viewing.is_paused || !may_cover).then(|| find(true)).flatten();
            let room = || beside_cards().or_else(|| may_cover.then(|| find(false))?);
            match is_wanted.then(room).flatten() {
                Some(room) => {
                    (flying.layer, flying.at) = (Layer::Label, (room.x, room.y));
                    taken.push(room);
                }
                None => (flying.sign, flying.label) = (signs::of_facts(message, false), ""),
            }
        }
        if has_story && message.is_routine && flying.label.is_empty() && callout.is_none() {
            (flying.layer, flying.opacity) = (Layer::Faint, FAINT);
        }
        layers[flying.layer as usize].push(flying);
    }
    layers.into_iter().flatten().collect()
}

/// The order in which labels choose their places: clients first, then rejections, then the rest.
fn label_rank(message: &MessageFacts) -> u8 {
    match message.view.shape {
        Shape::Request | Shape::Answer | Shape::Redirect => 0,
        Shape::AppendRefused => 1,
        _ => 2,
    }
}

/// The message that is drawn at a point, or within `reach` of it.
pub fn message_at(drawn: &[FlyingMessage], layout: &Layout, at: Point, reach: f64) -> Option<u64> {
    let distance = |flying: &FlyingMessage| {
        let is_hit = flying.layer == Layer::Label && flying.area(layout).contains(at.0, at.1)
            || flying.callout.as_ref().is_some_and(|callout| callout.place.contains(at.0, at.1));
        (flying.message.id, if is_hit { 0.0 } else { distance_between(flying.at, at) })
    };
    message_path::nearest(drawn.iter().rev().map(distance), reach)
}

impl<'a> FlyingMessage<'a> {
    fn of(
        facts: &'a MessageFacts,
        label: &'a str,
        layout: &Layout,
        viewing: Viewing,
    ) -> Option<Self> {
        let message = &facts.view;
        let path = MessagePath::of(message, layout)?;
        let mut progress = message_path::shown_progress(message, viewing.is_still);
        let opacity = message_path::opacity(message, progress);
        let has_label = !label.is_empty() && !is_crowded(layout);
        if (has_label || viewing.is_paused && !is_crowded(layout))
            && let Some((first, last)) = clear_stretch(&path, size(label, layout), layout)
        {
            // A lost message must end where the burst shows.
            progress = if has_label && !message.lost {
                first + progress * (last - first)
            } else {
                progress.max(first).min(last)
            };
        }
        Some(Self {
            message,
            is_routine: facts.is_routine,
            path,
            progress,
            at: path.point(progress),
            sign: signs::of_facts(facts, !label.is_empty()),
            label,
            tail: path.point(progress - if has_label { 0.5 } else { 0.14 }),
            paint: if message.term == 0 { Color::Client.into() } else { Paint::Term(message.term) },
            opacity,
            layer: Layer::Plain,
            callout: None,
        })
    }

    /// The part of the stage that its sign covers.
    pub fn area(&self, layout: &Layout) -> Rect {
        Rect::around(self.at.0, self.at.1, size(self.label, layout))
    }

    /// The nearest place along its link where the label covers nothing that is `taken` and no
    /// card's head. With `spares_cards`, it covers no other part of a card either.
    fn room_for_label(&self, layout: &Layout, taken: &[Rect], spares_cards: bool) -> Option<Rect> {
        const STEP: f64 = 3.0;
        const SLIDES: [f64; 6] = [0.12, -0.12, 0.24, -0.24, 0.36, -0.36];
        let area = self.area(layout);
        let head = |card: &Rect| {
            let name = layout.name_on(card);
            let (top, bottom) = (card.top() - OVERHANG, name.top() + name.height);
            Rect::around(card.x, top.midpoint(bottom), (name.width, bottom - top))
        };
        // Each candidate is a slide along the link and a vertical shift away from it.
        let shifts = |from: f64, to: f64| {
            let steps = (from / STEP) as u8..=(to / STEP) as u8;
            steps.flat_map(|step| [STEP, -STEP].map(|it| (0.0, it * f64::from(step))))
        };
        let slides = [0.0, MAX_SHIFT, -MAX_SHIFT].into_iter();
        let slides = slides.flat_map(|shift| SLIDES.map(|slide| (slide, shift)));
        // A client's messages have no link to stay near.
        let may_stray = self.message.term == 0 || self.message.shape == Shape::AppendRefused;
        let far = shifts(MAX_SHIFT + STEP, if may_stray { MAX_FAR_SHIFT } else { 0.0 });
        let place = |(slide, shift): (f64, f64)| {
            let (x, y) = self.path.point(self.progress + slide);
            let x = x.max(area.width / 2.0).min(layout.width - area.width / 2.0);
            Rect { x, y: y + shift, ..area }
        };
        shifts(0.0, MAX_SHIFT).chain(slides).chain(far).map(place).find(|room| {
            let covers = |other: &Rect| room.crowds(other, 0.0);
            let hides = |card| covers(&head(card)) || spares_cards && covers(&inside_of(card));
            (0.0..=layout.height - room.height).contains(&room.top())
                && !taken.iter().any(covers)
                && !layout.nodes.values().any(hides)
        })
    }
}

/// The width and height of a sign with this label.
fn size(label: &str, layout: &Layout) -> (f64, f64) {
    let ((across, down), scale) = (signs::half_size(label), 2.0 * sign_scale(layout));
    // Without the room that a sprite has around its sign.
    ((across - 2.0) * scale, (down - 5.0) * scale)
}

/// The first and the last progress at which a sign of this size covers no card, unless they are too
/// close to show a movement.
fn clear_stretch(path: &MessagePath, size: (f64, f64), layout: &Layout) -> Option<(f64, f64)> {
    const STEPS: u8 = 16;
    let is_clear = |progress: &f64| {
        let (x, y) = path.point(*progress);
        let sign = Rect::around(x, y, size);
        !layout.nodes.values().chain([&layout.you]).any(|end| inside_of(end).crowds(&sign, 0.0))
    };
    let mut clear = (0..=STEPS).map(|step| f64::from(step) / f64::from(STEPS)).filter(is_clear);
    clear.next().zip(clear.next_back())
}
