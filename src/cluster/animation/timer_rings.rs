//! Animates the rings that show the nodes' election timers.
//!
//! Yew creates each ring's element, but leaves its dash offset and its style to this module. A ring
//! drains as its timer runs, and lights up in the leader's term color when a heartbeat refills it.

use kvorum_determinism::sorted::SortedMap;
use kvorum_playground::view::{Pulse, Traffic};
use kvorum_raft::NodeId;
use kvorum_render::colors::hue;
use kvorum_render::format::decimals::Fixed;
use web_sys::{Document, Element};

/// The circumference of a timer ring, in the units of its dash offset.
pub(crate) const RING_LENGTH: f64 = 100.0;

/// The timer rings of one cluster view.
pub(super) struct TimerRings {
    /// A ring's `data-ring` attribute consists of this prefix and its node's number.
    prefix: &'static str,
    rings: SortedMap<NodeId, TimerRing>,
}

/// A ring's element and what was last written to it. The values are rounded so that a change that's
/// too small to see doesn't touch the DOM.
struct TimerRing {
    element: Element,
    offset_steps: Option<i32>,
    glow_percent: u8,
}

impl TimerRings {
    pub(super) fn new(prefix: &'static str) -> Self {
        Self { prefix, rings: SortedMap::new() }
    }

    pub(super) fn update(&mut self, document: &Document, traffic: &Traffic) {
        for (node, ring) in self.rings.iter_mut() {
            let has_timer = traffic.timers.iter().any(|(owner, _)| owner == node);
            if !has_timer {
                ring.show_time_left(0.0);
                ring.show_reset(None);
            }
        }

        for (node, fraction_left) in &traffic.timers {
            if let Some(ring) = self.find(document, *node) {
                ring.show_time_left(*fraction_left);
                ring.show_reset(traffic.timer_resets.iter().find(|reset| reset.node == *node));
            }
        }
    }

    /// Returns a node's timer ring. Its element is cached, and is only looked up again if Yew has
    /// removed it from the document.
    fn find(&mut self, document: &Document, node: NodeId) -> Option<&mut TimerRing> {
        let is_cached = self.rings.get(&node).is_some_and(|ring| ring.element.is_connected());
        if !is_cached {
            let selector = format!("[data-ring=\"{}{}\"]", self.prefix, node.0);
            let element = document.query_selector(&selector).ok().flatten()?;
            self.rings.insert(node, TimerRing { element, offset_steps: None, glow_percent: 0 });
        }
        self.rings.get_mut(&node)
    }
}

impl TimerRing {
    /// Fills the given fraction of the ring.
    fn show_time_left(&mut self, fraction_left: f32) {
        const STEPS_PER_UNIT: f64 = 4.0;

        let fraction_elapsed = f64::from(1.0 - fraction_left.clamp(0.0, 1.0));
        let steps = (RING_LENGTH * fraction_elapsed * STEPS_PER_UNIT).round();
        // There are at most 400 steps, so the cast is safe.
        let new_steps = Some(steps as i32);
        if self.offset_steps == new_steps {
            return;
        }

        let offset = Fixed(steps / STEPS_PER_UNIT).to_string();
        let _ = self.element.set_attribute("stroke-dashoffset", &offset);
        self.offset_steps = new_steps;
    }

    /// Sets the CSS variables that make the ring glow after a heartbeat has reset its timer.
    fn show_reset(&mut self, reset: Option<&Pulse>) {
        const PERCENT_PER_STEP: f32 = 20.0;

        // The glow stays strong for a while before it fades.
        let glow = reset.map_or(0.0, |reset| 1.0 - reset.progress * reset.progress);
        let percent = ((100.0 * glow / PERCENT_PER_STEP).round() * PERCENT_PER_STEP) as u8;
        if self.glow_percent == percent {
            return;
        }

        let _ = match reset {
            Some(reset) if percent > 0 => {
                let style =
                    format!("--glow:{percent};--glow-color:var(--term-{})", hue(reset.term));
                self.element.set_attribute("style", &style)
            }
            _ => self.element.remove_attribute("style"),
        };
        self.glow_percent = percent;
    }
}
