//! Squeezes idle time, so that the timeline has room for the moments in which something happened.

use kvorum_determinism::time::{Duration, Time};

/// A gap between two marks counts as idle if it's longer than this, which is about as long as an
/// election takes.
const MAX_BUSY_MICROS: f64 = 300_000.0;

/// A run with more marks is hardly idle, and is not squeezed.
const MAX_MARKS: usize = 1_000;

/// Maps the times of a run to those on the timeline, and back. By default it changes nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Squeeze {
    /// The time and the place on the timeline of the start of the run, and of each mark.
    knots: Vec<(Time, Time)>,
}

impl Squeeze {
    /// Squeezes the idle gaps between `marks`, which must be in chronological order.
    pub fn new(marks: impl ExactSizeIterator<Item = Time>) -> Self {
        if marks.len() > MAX_MARKS {
            return Self::default();
        }

        let mut last = (Time::ZERO, Time::ZERO);
        let mut knots = vec![last];
        for at in marks {
            let (last_time, last_place) = last;
            last = (at, last_place + scale_if_idle(at.since(last_time), shrink));
            knots.push(last);
        }
        Self { knots }
    }

    /// The place of an instant on the timeline.
    pub fn apply(&self, at: Time) -> Time {
        let passed = self.knots.partition_point(|(time, _)| *time <= at);
        let Some(&(knot_time, knot_place)) = self.knots[..passed].last() else { return at };
        knot_place + scale_if_idle(at.since(knot_time), shrink)
    }

    /// The instant at a place on the timeline.
    pub fn invert(&self, place: Time) -> Time {
        let passed = self.knots.partition_point(|(_, knot_place)| *knot_place <= place);
        let Some(&(knot_time, knot_place)) = self.knots[..passed].last() else { return place };
        knot_time + scale_if_idle(place.since(knot_place), grow)
    }
}

/// Takes the fourth root, which squeezes a minute into about a second.
fn shrink(ratio: f64) -> f64 {
    ratio.sqrt().sqrt()
}

/// The inverse of [`shrink`].
fn grow(ratio: f64) -> f64 {
    ratio * ratio * ratio * ratio
}

/// Applies `scale` to the length of an idle gap, measured in multiples of [`MAX_BUSY_MICROS`]. A
/// shorter gap is returned unchanged.
fn scale_if_idle(gap: Duration, scale: fn(f64) -> f64) -> Duration {
    let ratio = gap.as_micros() as f64 / MAX_BUSY_MICROS;
    if ratio <= 1.0 { gap } else { Duration::from_micros((scale(ratio) * MAX_BUSY_MICROS) as u64) }
}

#[cfg(test)]
mod tests {
    use super::{Squeeze, Time};

    fn at(millis: u64) -> Time {
        Time::from_micros(millis * 1_000)
    }

    /// A timeline that's idle from 250 ms to 77,050 ms.
    fn timeline_with_idle_gap() -> Squeeze {
        Squeeze::new([200, 250, 250, 77_050, 77_100].map(at).into_iter())
    }

    #[test]
    fn an_idle_gap_shrinks_but_short_gaps_keep_their_length() {
        let squeeze = timeline_with_idle_gap();

        let places = [100, 250, 77_050, 77_100].map(|millis| squeeze.apply(at(millis)));

        // The gap is 256 times the idle threshold of 300 ms. The fourth root makes that 1,200 ms.
        assert_eq!(places, [100, 250, 1_450, 1_500].map(at));
    }

    #[test]
    fn squeezing_preserves_order_and_can_be_inverted_to_within_a_millisecond() {
        const STEP_MS: u64 = 97;
        let squeeze = timeline_with_idle_gap();

        for millis in (0..200_000).step_by(STEP_MS as usize) {
            let place = squeeze.apply(at(millis));

            assert!(place < squeeze.apply(at(millis + STEP_MS)), "{millis}");
            assert!(at(millis).since(squeeze.invert(place)).as_micros() < 1_000, "{millis}");
        }
    }

    #[test]
    fn the_default_squeeze_changes_nothing() {
        assert_eq!(Squeeze::default().apply(at(9_000)), at(9_000));
    }
}
