//! Decides when the secondary animations (*details*) are drawn.
//!
//! Each detail causes different work in the browser: styles for the rings, layout for the clock,
//! both for the slider, a second canvas for the strip. Together they double the cost of a frame, so
//! on a device that drops frames they take turns, each in its own task between two frames.

/// A part of the page that changes with cluster time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detail {
    Strip,
    /// The invisible slider over the strip, with the strip's text alternative.
    Slider,
    Rings,
    Clock,
}

const ALL: &[Detail] = &[Detail::Strip, Detail::Slider, Detail::Rings, Detail::Clock];

/// The visible details are drawn twice as often as the slider.
const TURNS: [Detail; 7] = {
    use Detail::{Clock, Rings, Slider, Strip};
    [Strip, Rings, Clock, Strip, Rings, Clock, Slider]
};

/// After a longer gap, a 60 Hz screen has missed a frame.
const LATE_MS: f64 = 25.0;

/// This many punctual frames make up for a late one.
const PENALTY: u32 = 60;

/// Tracks how well the device keeps up.
#[derive(Debug, Default)]
pub(crate) struct DetailScheduler {
    last_ms: f64,
    /// The number of punctual frames that are still needed to make up for the late ones.
    debt: u32,
    turn: usize,
    takes_turns: bool,
}

impl DetailScheduler {
    /// The details to draw in the frame at `now_ms`. A frame that follows a render is busy enough
    /// and gets none.
    pub(crate) fn frame(
        &mut self,
        now_ms: f64,
        is_playing: bool,
        is_rendered: bool,
    ) -> &'static [Detail] {
        let is_late = now_ms - self.last_ms > LATE_MS;
        self.last_ms = now_ms;
        self.debt = if is_late {
            (self.debt + PENALTY).min(6 * PENALTY)
        } else {
            self.debt.saturating_sub(1)
        };
        self.takes_turns = is_playing && self.debt > 2 * PENALTY;
        if is_rendered || self.takes_turns { &[] } else { ALL }
    }

    /// Whether the device drops frames while the cluster plays.
    pub(crate) fn is_behind(&self) -> bool {
        self.takes_turns
    }

    /// The detail to draw after the frame, if no render follows it.
    pub(crate) fn after_frame(&mut self) -> Option<Detail> {
        if !self.takes_turns {
            return None;
        }
        self.turn = (self.turn + 1) % TURNS.len();
        Some(TURNS[self.turn])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays frames, and returns the details drawn within the last seven and those drawn after each
    /// of the seven.
    fn play(pace: &mut DetailScheduler, frames: usize, gap_ms: f64) -> (Vec<Detail>, Vec<Detail>) {
        let frame = |_| (pace.frame(pace.last_ms + gap_ms, true, false), pace.after_frame());
        let (within, after): (Vec<_>, Vec<_>) = (0..frames).map(frame).unzip();
        (within[frames - 7..].concat(), after[frames - 7..].iter().flatten().copied().collect())
    }

    #[test]
    fn details_take_turns_between_frames_only_while_frames_are_missed() {
        let (mut pace, at_once) = (DetailScheduler::default(), (ALL.repeat(7), Vec::new()));
        pace.frame(500.0, true, false);
        assert_eq!(play(&mut pace, 7, 16.7), at_once, "one late frame changes nothing");
        let (within, after) = play(&mut pace, 1_000, 33.3);
        assert_eq!(within, []);
        assert!(after.len() == 7 && ALL.iter().all(|detail| after.contains(detail)), "{after:?}");
        assert_eq!(play(&mut pace, 300, 16.7), at_once);
    }

    #[test]
    fn a_pause_shows_every_detail_on_a_slow_device() {
        let mut pace = DetailScheduler::default();
        play(&mut pace, 10, 50.0);
        assert_eq!(pace.frame(550.0, false, true), []);
        assert_eq!(pace.frame(600.0, false, false), ALL);
        assert_eq!(pace.after_frame(), None);
    }
}
