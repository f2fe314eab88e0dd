//! How fast cluster time passes.

use std::fmt;

use kvorum_determinism::time::{Duration, RealTime};

/// The time scale at which the cluster runs in real time.
const MICROS_PER_MILLI: u32 = 1_000;

/// The playback speed that the user has chosen.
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
    /// As fast as possible. Every `Advance` input handles as many events as it's allowed to.
    pub const UNBOUNDED: Self = Self::Fixed(TimeScale::UNBOUNDED);

    /// Decodes a speed from the number used in links, saved runs, and URLs. The number is a time
    /// scale, or 0 for [`Self::Automatic`].
    pub const fn new(number: u32) -> Self {
        if number == 0 { Self::Automatic } else { Self::Fixed(TimeScale::new(number)) }
    }

    /// Encodes the speed as the number that [`Self::new`] accepts.
    pub const fn get(self) -> u32 {
        match self {
            Self::Automatic => 0,
            Self::Fixed(scale) => scale.get(),
        }
    }

    /// Returns the speed at which `cluster_time` takes `real_time` to play. See
    /// [`TimeScale::passing`].
    pub fn passing(cluster_time: Duration, real_time: RealTime) -> Self {
        Self::Fixed(TimeScale::passing(cluster_time, real_time))
    }
}

impl Default for Speed {
    /// Slow enough to follow a heartbeat by eye.
    fn default() -> Self {
        Self::Fixed(TimeScale(50))
    }
}

/// Writes `auto` or the time scale.
impl fmt::Display for Speed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Automatic => write!(f, "auto"),
            Self::Fixed(scale) => scale.fmt(f),
        }
    }
}

/// The number of microseconds of cluster time that pass per millisecond of real time. A scale of
/// 1,000 runs the cluster in real time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TimeScale(u32);

impl TimeScale {
    pub const SLOWEST: Self = Self(1);
    pub const FASTEST: Self = Self(1_000_000);
    /// See [`Speed::UNBOUNDED`].
    pub const UNBOUNDED: Self = Self(u32::MAX);

    /// Creates a time scale between [`Self::SLOWEST`] and [`Self::FASTEST`], clamping the value if
    /// necessary. The exception is `u32::MAX`, which means [`Self::UNBOUNDED`].
    pub const fn new(micros_per_milli: u32) -> Self {
        match Self(micros_per_milli) {
            Self(0) => Self::SLOWEST,
            Self::UNBOUNDED => Self::UNBOUNDED,
            Self(number) if number > Self::FASTEST.0 => Self::FASTEST,
            scale => scale,
        }
    }

    /// Returns the time scale at which `cluster_time` takes `real_time` to play. The result is
    /// always between [`Self::SLOWEST`] and [`Self::FASTEST`].
    pub fn passing(cluster_time: Duration, real_time: RealTime) -> Self {
        let scaled_cluster_time =
            u128::from(cluster_time.as_micros()) * u128::from(MICROS_PER_MILLI);
        let Some(scale) = scaled_cluster_time.checked_div(real_time.as_micros()) else {
            return Self::FASTEST;
        };

        // Clamp before calling `new`, which would treat `u32::MAX` as unbounded.
        let scale = scale.min(u128::from(Self::FASTEST.0));
        u32::try_from(scale).map_or(Self::FASTEST, Self::new)
    }

    /// Returns how much cluster time passes during `real_time`, if the machine can keep up.
    pub fn covers(self, real_time: RealTime) -> Duration {
        let scale = u128::from(self.0);
        let micros = real_time.as_micros().saturating_mul(scale) / u128::from(MICROS_PER_MILLI);
        Duration::from_micros(u64::try_from(micros).unwrap_or(u64::MAX))
    }

    /// Returns the microseconds of cluster time per millisecond of real time.
    pub const fn get(self) -> u32 {
        self.0
    }
}

impl fmt::Display for TimeScale {
    /// Writes the scale relative to real time, for example `1/20`, `1×`, `2.5×`, `50×`, or `max`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::UNBOUNDED {
            return write!(f, "max");
        }

        // Adding half of the divisor before dividing rounds the result to the nearest integer.
        let scale = self.0;
        if scale < MICROS_PER_MILLI {
            let slowdown = (MICROS_PER_MILLI + scale / 2) / scale;
            return write!(f, "1/{slowdown}");
        }

        let one_tenth = MICROS_PER_MILLI / 10;
        let tenths = (scale + one_tenth / 2) / one_tenth;
        let whole = tenths / 10;
        let decimal = tenths % 10;

        // Show a decimal place only below 10×, and only if it isn't zero.
        if whole >= 10 || decimal == 0 {
            let rounded = (tenths + 5) / 10;
            write!(f, "{rounded}×")
        } else {
            write!(f, "{whole}.{decimal}×")
        }
    }
}
