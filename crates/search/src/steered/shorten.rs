//! Leaves out and simplifies the moves of a finding while the same property breaks.
//!
//! Shrinking can't do that as well: it leaves out single actions, which renumbers the messages that
//! later actions name.

use kvorum_sim::check::Property;

use super::Subject;
use super::episode::Episode;
use super::moves::Move;
use crate::trial::Finding;

/// The most events of all episodes that are tried.
const MAX_EVENTS: u64 = 20_000;

/// A stall takes seconds of heartbeats each time that it repeats, so it may repeat this often
/// instead.
const MAX_STALLS: u64 = 30;

pub(super) fn shorten(subject: &Subject, episode: Episode) -> Episode {
    let is_stall = matches!(property(&episode), Some(Property::Liveness | Property::CatchUp));
    let stalls = if is_stall { MAX_STALLS } else { 0 };
    let left = MAX_EVENTS.max(stalls * episode.events());
    let mut shortener = Shortener { subject, best: episode, left };
    shortener.replace_moves(|_| vec![None]);
    shortener.replace_moves(|original| original.simpler().into_iter().map(Some).collect());
    shortener.replace_moves(|_| vec![None]);
    shortener.best
}

struct Shortener<'a> {
    subject: &'a Subject,
    best: Episode,
    /// The events that may still be spent.
    left: u64,
}

impl Shortener<'_> {
    /// Tries the replacements of each move, from the first move to the last. `None` leaves a move
    /// out.
    fn replace_moves(&mut self, replacements: fn(&Move) -> Vec<Option<Move>>) {
        let subject = self.subject;
        let mut before = self.best.beginning(subject);
        while let [next, later @ ..] = &self.best.moves().to_vec()[before.moves().len()..] {
            let is_replaced = replacements(next)
                .into_iter()
                .any(|instead| self.attempt(&before, &[instead.as_slice(), later].concat()));
            if !is_replaced {
                before = before.resumed(subject).continued(subject, std::slice::from_ref(next));
            }
            if self.left == 0 || before.is_over() {
                return;
            }
        }
    }

    /// Plays other moves after a beginning. Returns whether the property still breaks.
    fn attempt(&mut self, before: &Episode, moves: &[Move]) -> bool {
        let tried = before.resumed(self.subject).continued(self.subject, moves);
        self.left = self.left.saturating_sub(tried.events() - before.shared_events(self.subject));
        let breaks = property(&tried) == property(&self.best);
        if breaks {
            self.best = tried;
        }
        breaks
    }
}

fn property(episode: &Episode) -> Option<Property> {
    match episode.finding()? {
        Finding::Broken(_, violation) => Some(violation.property),
        Finding::Stuck => None,
    }
}
