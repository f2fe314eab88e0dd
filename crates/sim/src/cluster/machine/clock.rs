//! A machine's clock, which can run fast or slow and can be set to the wrong time.
//!
//! Nodes measure timeouts and leases with the *steady* (monotonic) clock, whose rate can differ
//! from that of true time. They timestamp requests with the *calendar* (wall) clock, which adds an
//! offset to the steady clock. All the arithmetic uses integers.
//!
//! The simulator schedules events in true time, so `server.rs` converts every time that comes from
//! a node, such as its next deadline.

use std::fmt;

use kvorum_determinism::time::{Duration, Time};

const MILLION: u32 = 1_000_000;

/// A clock's speed, in millionths of the true rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate(u32);

impl Rate {
    /// The rate of a perfect clock.
    pub const TRUE: Self = Self(MILLION);

    const MIN: Self = Self(MILLION / 10);
    const MAX: Self = Self(MILLION * 10);

    /// Returns `None` if the rate is less than a tenth of the true rate or more than ten times it.
    pub const fn from_millionths(millionths: u32) -> Option<Self> {
        if millionths >= Self::MIN.0 && millionths <= Self::MAX.0 {
            Some(Self(millionths))
        } else {
            None
        }
    }

    /// The speed in millionths of the true rate.
    pub const fn millionths(self) -> u32 {
        self.0
    }
}

/// Formats the rate as it appears in scripts, such as `1.2`.
impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let integer = self.0 / MILLION;
        let fraction = self.0 % MILLION;
        if fraction == 0 {
            return write!(f, "{integer}");
        }

        let decimals = format!("{fraction:06}");
        write!(f, "{integer}.{}", decimals.trim_end_matches('0'))
    }
}

/// How far a wall clock is ahead of or behind the machine's steady clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Offset {
    Ahead(Duration),
    Behind(Duration),
}

/// Formats the offset as it appears in scripts, such as `2s` or `-2s`.
impl fmt::Display for Offset {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ahead(offset) => offset.fmt(f),
            Self::Behind(offset) => write!(f, "-{offset}"),
        }
    }
}

/// A machine's clock.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    rate: Rate,
    offset: Offset,
    /// What the steady clock read when the rate last changed.
    steady_origin: Time,
    /// The true time when the rate last changed.
    true_origin: Time,
}

impl Default for Clock {
    fn default() -> Self {
        Self {
            rate: Rate::TRUE,
            offset: Offset::Ahead(Duration::ZERO),
            steady_origin: Time::ZERO,
            true_origin: Time::ZERO,
        }
    }
}

impl Clock {
    pub fn rate(&self) -> Rate {
        self.rate
    }

    /// How far the wall clock is from the steady clock.
    pub fn offset(&self) -> Offset {
        self.offset
    }

    /// Reads the steady (monotonic) clock at the true time `now`.
    pub fn steady(&self, now: Time) -> Time {
        if self.keeps_true_time() {
            return now;
        }

        let true_elapsed = u128::from(now.since(self.true_origin).as_micros());
        let steady_elapsed = true_elapsed * u128::from(self.rate.0) / u128::from(MILLION);
        self.steady_origin + saturating_from_micros(steady_elapsed)
    }

    /// Reads the wall clock at the true time `now`.
    pub fn calendar(&self, now: Time) -> Time {
        match self.offset {
            Offset::Ahead(offset) => self.steady(now) + offset,
            Offset::Behind(offset) => self.steady(now) - offset,
        }
    }

    /// The first true time at which the steady clock reads `steady_time` or later.
    pub fn true_time(&self, steady_time: Time) -> Time {
        if self.keeps_true_time() {
            return steady_time;
        }

        let steady_elapsed = u128::from(steady_time.since(self.steady_origin).as_micros());
        // Round up, or a timer could fire before the node's own clock has reached its deadline.
        let true_elapsed = (steady_elapsed * u128::from(MILLION)).div_ceil(self.rate.0.into());
        self.true_origin + saturating_from_micros(true_elapsed)
    }

    /// Whether the steady clock agrees exactly with true time, so that no conversion is needed.
    fn keeps_true_time(&self) -> bool {
        self.rate == Rate::TRUE && self.steady_origin == self.true_origin
    }

    /// Changes the rate from `now` on, without making the clock jump.
    pub(in crate::cluster) fn set_rate(&mut self, now: Time, rate: Rate) {
        // Take the reading first, since it depends on the old rate and origin.
        self.steady_origin = self.steady(now);
        self.true_origin = now;
        self.rate = rate;
    }

    pub(in crate::cluster) fn set_offset(&mut self, offset: Offset) {
        self.offset = offset;
    }
}

fn saturating_from_micros(micros: u128) -> Duration {
    Duration::from_micros(u64::try_from(micros).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{Strategy, prop, prop_assert, prop_assert_eq, proptest};

    use super::*;

    fn at(millis: u64) -> Time {
        Time::from_micros(millis * 1_000)
    }

    #[test]
    fn a_clock_runs_at_its_rate_from_when_it_was_set() {
        let mut clock = Clock::default();

        // From 100 ms on, the clock runs at 1.5 times the true rate.
        clock.set_rate(at(100), Rate::from_millionths(1_500_000).unwrap());
        assert_eq!(clock.steady(at(300)), at(400));

        // From 300 ms on, it runs at half the true rate.
        clock.set_rate(at(300), Rate::from_millionths(500_000).unwrap());
        assert_eq!(clock.steady(at(400)), at(450));
        assert_eq!(clock.true_time(at(450)), at(400));

        // An offset affects only the wall clock, which can't go below zero.
        clock.set_offset(Offset::Behind(Duration::from_secs(9)));
        assert_eq!((clock.calendar(at(400)), clock.steady(at(400))), (Time::ZERO, at(450)));
    }

    #[test]
    fn a_timer_never_fires_early_at_any_rate() {
        for millionths in [100_000, 333_333, 900_000, 1_000_001, 7_777_777] {
            let mut clock = Clock::default();
            clock.set_rate(at(1), Rate::from_millionths(millionths).unwrap());

            for shown in [1_000, 1_001, 54_321, 999_999_999] {
                let shown = Time::from_micros(shown);
                assert!(clock.steady(clock.true_time(shown)) >= shown, "{millionths} {shown}");
            }
        }
    }

    #[test]
    fn a_rate_is_displayed_without_trailing_zeros() {
        let display = |millionths| Rate::from_millionths(millionths).unwrap().to_string();

        assert_eq!(display(1_200_000), "1.2");
        assert_eq!(display(1_000_000), "1");
        assert_eq!(display(900_001), "0.900001");
    }

    #[test]
    fn extreme_rates_are_rejected() {
        assert_eq!((Rate::from_millionths(1), Rate::from_millionths(u32::MAX)), (None, None));
    }

    /// Generates a clock whose rate has changed up to four times, and the time of the last change.
    fn clocks() -> impl Strategy<Value = (Clock, Time)> {
        let setting = (0_u64..1 << 40, 100_000_u32..=10_000_000);
        prop::collection::vec(setting, 0..5).prop_map(|settings| {
            let (mut clock, mut now) = (Clock::default(), Time::ZERO);
            for (later, millionths) in settings {
                now += Duration::from_micros(later);
                let shown = clock.steady(now);
                clock.set_rate(now, Rate::from_millionths(millionths).unwrap());
                assert_eq!(clock.steady(now), shown, "no clock jumps");
            }
            (clock, now)
        })
    }

    proptest! {
        #[test]
        fn a_clock_is_monotonic_and_advances_at_its_rate(
            (clock, rate_set_at) in clocks(),
            spans in [0_u64..1 << 40, 0..1 << 40]
        ) {
            let [one, other] = spans.map(|span| rate_set_at + Duration::from_micros(span));
            prop_assert!(clock.steady(one.min(other)) <= clock.steady(one.max(other)));

            let shown = clock.steady(one).since(clock.steady(rate_set_at)).as_micros();
            let exact = u128::from(spans[0]) * u128::from(clock.rate().millionths());
            prop_assert_eq!(u128::from(shown), exact / 1_000_000);
        }

        /// A timer fires at the first true time at which the clock has reached its deadline.
        #[test]
        fn a_timer_fires_as_early_as_possible(
            (clock, rate_set_at) in clocks(),
            span in 0_u64..1 << 40
        ) {
            let shown = clock.steady(rate_set_at) + Duration::from_micros(span);
            let fires_at = clock.true_time(shown);
            prop_assert!(fires_at >= rate_set_at && clock.steady(fires_at) >= shown);

            // One microsecond earlier, the deadline hadn't been reached.
            let before = Time::from_micros(fires_at.as_micros().saturating_sub(1));
            prop_assert!(
                before < rate_set_at || fires_at == rate_set_at || clock.steady(before) < shown
            );
            prop_assert!(clock.true_time(clock.steady(fires_at)) <= fires_at);
        }
    }
}
