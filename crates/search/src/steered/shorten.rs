//! Shortens a failing episode by removing and simplifying its moves, one at a time. A change is
//! kept if the same property is still violated.
//!
//! Ordinary shrinking is less effective here. It removes individual actions, which renumbers the
//! messages that later actions refer to.

use kvorum_sim::check::Property;

use super::Subject;
use super::episode::Episode;
use super::moves::Move;
use crate::trial::Finding;

/// The event budget for all attempts together.
const MAX_EVENTS: u64 = 20_000;

/// Reproducing a stall takes seconds of heartbeats, so its budget allows for this many replays.
const MAX_STALL_REPLAYS: u64 = 30;

/// Returns the simplest version of a failing episode that can be found within the event budget.
pub(super) fn shorten(subject: &Subject, episode: Episode) -> Episode {
    let is_stall =
        matches!(violated_property(&episode), Some(Property::Liveness | Property::CatchUp));
    let events_left =
        if is_stall { MAX_EVENTS.max(MAX_STALL_REPLAYS * episode.events()) } else { MAX_EVENTS };
    let mut shortener = Shortener { subject, best: episode, events_left };

    // Simplifying one move can make another unnecessary, so try removing moves again afterward.
    shortener.replace_moves(|_| vec![None]);
    shortener.replace_moves(|original| original.simplifications().into_iter().map(Some).collect());
    shortener.replace_moves(|_| vec![None]);
    shortener.best
}

struct Shortener<'a> {
    subject: &'a Subject,
    best: Episode,
    events_left: u64,
}

impl Shortener<'_> {
    /// Goes through the moves in order, and adopts any of a move's `replacements` that preserves
    /// the violation. A replacement of `None` removes the move.
    fn replace_moves(&mut self, replacements: fn(&Move) -> Vec<Option<Move>>) {
        let subject = self.subject;
        // The prefix holds the moves that are final, so attempts can start from a copy of it.
        let mut prefix = self.best.restarted(subject);
        while let [current, later @ ..] = &self.best.moves().to_vec()[prefix.moves().len()..] {
            let is_replaced = replacements(current).into_iter().any(|replacement| {
                self.try_continuation(&prefix, &[replacement.as_slice(), later].concat())
            });

            // After a replacement, stay at this position, since it may be simplified further.
            if !is_replaced {
                prefix = prefix.resumed(subject).continued(subject, std::slice::from_ref(current));
            }
            if self.events_left == 0 || prefix.is_over() {
                return;
            }
        }
    }

    /// Runs `moves` after `prefix`. If that violates the same property, keeps the result as the
    /// best episode and returns `true`.
    fn try_continuation(&mut self, prefix: &Episode, moves: &[Move]) -> bool {
        let attempt = prefix.resumed(self.subject).continued(self.subject, moves);
        let events_spent = attempt.events() - prefix.copied_events(self.subject);
        self.events_left = self.events_left.saturating_sub(events_spent);

        let still_fails = violated_property(&attempt) == violated_property(&self.best);
        if still_fails {
            self.best = attempt;
        }
        still_fails
    }
}

fn violated_property(episode: &Episode) -> Option<Property> {
    match episode.finding()? {
        Finding::Broken(_, violation) => Some(violation.property),
        Finding::Stuck => None,
    }
}
