//! How fast cluster time passes.

use std::fmt;

use kvorum_determinism::time::{Duration, RealTime};

/// The speed of playback, as it was chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Speed {
    /// Slow while interesting messages are in flight, and fast while the cluster is idle.
    Automatic,
    Fixed(TimeScale),
}

impl Speed {
    /// A thousandth of real time.
    pub const SLOWEST: Self = Self::Fixed(TimeScale::SLOWEST);
    /// A thousand times real time.
    pub const FASTEST: Self = Self::Fixed(TimeScale::FASTEST);
    /// As fast as possible: every `Advance` handles as many events as it may.
    pub const UNBOUNDED: Self = Self::Fixed(TimeScale::UNBOUNDED);

    /// Decodes a speed from links, stored runs and addresses: a time scale, or 0 for
    /// [`Self::Automatic`].
    pub const fn new(number: u32) -> Self {
        if number == 0 { Self::Automatic } else { Self::Fixed(TimeScale::new(number)) }
    }

    /// The number of this speed, as [`Self::new`] takes it.
    pub const fn get(self) -> u32 {
        match self {
            Self::Automatic => 0,
            Self::Fixed(scale) => scale.get(),
        }
    }

    /// The speed at which `cluster` passes in `real` time, as [`TimeScale::passing`].
    pub fn passing(cluster: Duration, real: RealTime) -> Self {
        Self::Fixed(TimeScale::passing(cluster, real))
    }
}

impl Default for Speed {
    /// Slow enough to follow a heartbeat by eye.
    fn default() -> Self {
        Self::Fixed(TimeScale(50))
    }
}

/// `auto`, or the time scale.
impl fmt::Display for Speed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Automatic => write!(f, "auto"),
            Self::Fixed(scale) => scale.fmt(f),
        }
    }
}

/// How much cluster time passes in real time: microseconds in each millisecond, so 1,000 is real
/// time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TimeScale(u32);

impl TimeScale {
    pub const SLOWEST: Self = Self(1);
    pub const FASTEST: Self = Self(1_000_000);
    /// As [`Speed::UNBOUNDED`].
    pub const UNBOUNDED: Self = Self(u32::MAX);

    /// The time scale, clamped to the bounds.
    pub const fn new(micros_per_milli: u32) -> Self {
        match Self(micros_per_milli) {
            Self(0) => Self::SLOWEST,
            Self::UNBOUNDED => Self::UNBOUNDED,
            Self(number) if number > Self::FASTEST.0 => Self::FASTEST,
            scale => scale,
        }
    }

    /// The time scale at which `cluster` passes in `real` time, clamped to the bounds. It is never
    /// [`Self::UNBOUNDED`].
    pub fn passing(cluster: Duration, real: RealTime) -> Self {
        let cluster = u128::from(cluster.as_micros());
        let scale = (cluster * 1_000).checked_div(real.as_micros());
        let max = u128::from(Self::FASTEST.0);
        u32::try_from(scale.unwrap_or(max).min(max)).map_or(Self::FASTEST, Self::new)
    }

    /// How much cluster time passes in `real` time, if the machine is fast enough.
    pub fn covers(self, real: RealTime) -> Duration {
        let cluster = real.as_micros().saturating_mul(u128::from(self.0)) / 1_000;
        Duration::from_micros(u64::try_from(cluster).unwrap_or(u64::MAX))
    }

    /// Microseconds of cluster time per millisecond of real time.
    pub const fn get(self) -> u32 {
        self.0
    }
}

/// `1/20`, `1×`, `50×`, `max`.
impl fmt::Display for TimeScale {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::UNBOUNDED {
            return write!(f, "max");
        }
        if self.0 >= 1_000 {
            let tenths = (u64::from(self.0) + 50) / 100;
            return match tenths % 10 {
                _ if tenths >= 100 => write!(f, "{}×", (tenths + 5) / 10),
                0 => write!(f, "{}×", tenths / 10),
                rest => write!(f, "{}.{rest}×", tenths / 10),
            };
        }
        write!(f, "1/{}", (1_000 + self.0 / 2) / self.0)
    }
}
