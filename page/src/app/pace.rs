//! Decides which details a frame draws beside the messages.
//!
//! Each detail starts other work in the browser: styles for the rings, layout for the clock, a second canvas for the strip.
//! Together they double the cost of a frame, so they take turns on a device that misses frames.

/// A part of the page that changes with cluster time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    Strip,
    Rings,
    Clock,
}

/// In the order of drawing: the strip measures its canvas, which would force a layout after the others.
const ALL: &[Detail] = &[Detail::Strip, Detail::Rings, Detail::Clock];

/// After a longer gap, a 60 Hz screen has missed a frame.
const LATE_MS: f64 = 25.0;

/// This many punctual frames make up for a late one.
const PENALTY: u32 = 60;

/// Tracks how well the device keeps up.
#[derive(Debug, Default)]
pub struct Pace {
    last_ms: f64,
    /// The punctual frames that are still needed to make up for the late ones.
    debt: u32,
    turn: usize,
}

impl Pace {
    /// The details for the frame at `now_ms`. A frame that shows a new rendering has enough to do without them.
    pub fn frame(&mut self, now_ms: f64, is_playing: bool, is_rendered: bool) -> &'static [Detail] {
        let is_late = now_ms - std::mem::replace(&mut self.last_ms, now_ms) > LATE_MS;
        self.debt = if is_late {
            (self.debt + PENALTY).min(6 * PENALTY)
        } else {
            self.debt.saturating_sub(1)
        };
        if is_rendered {
            return &[];
        }
        if !is_playing || self.debt <= 2 * PENALTY {
            return ALL;
        }
        self.turn = (self.turn + 1) % ALL.len();
        &ALL[self.turn..=self.turn]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The details of the last three of these frames.
    fn play(pace: &mut Pace, frames: usize, gap_ms: f64) -> Vec<Detail> {
        let all: Vec<_> =
            (0..frames).map(|_| pace.frame(pace.last_ms + gap_ms, true, false)).collect();
        all[frames - 3..].concat()
    }

    #[test]
    fn details_take_turns_only_while_frames_are_missed() {
        let mut pace = Pace::default();
        pace.frame(500.0, true, false);
        assert_eq!(play(&mut pace, 3, 16.7), ALL.repeat(3), "one late frame changes nothing");
        let slow = play(&mut pace, 1_000, 33.3);
        assert!(slow.len() == 3 && ALL.iter().all(|detail| slow.contains(detail)), "{slow:?}");
        assert_eq!(play(&mut pace, 300, 16.7), ALL.repeat(3));
    }

    #[test]
    fn a_pause_shows_every_detail_on_a_slow_device() {
        let mut pace = Pace::default();
        play(&mut pace, 10, 50.0);
        assert_eq!(pace.frame(550.0, false, true), []);
        assert_eq!(pace.frame(600.0, false, false), ALL);
    }
}
