//! How precise the timestamps in imported logs are.
//!
//! Version 1 of the trace format has no field for this, so the importer appends a phrase to the
//! system's name, as in `etcd, in whole seconds`. Only this file knows those phrases.

use kvorum_determinism::time::Duration;

use crate::format::SystemInfo;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TimePrecision {
    #[default]
    Exact,
    /// Most lines only give whole seconds. The fractions in the trace just keep the events apart.
    Seconds,
    /// The lines have no timestamps. The times in the trace just keep the events apart.
    NoTimes,
}

impl TimePrecision {
    /// The phrase that's appended to [`SystemInfo::engine`] to record this precision.
    pub fn engine_suffix(self) -> &'static str {
        match self {
            Self::Exact => "",
            Self::Seconds => ", in whole seconds",
            Self::NoTimes => ", without times",
        }
    }

    /// Recovers a trace's precision from the phrase that the importer added to the system's name.
    pub(crate) fn from_system_info(info: &SystemInfo) -> Self {
        if info.engine.contains(Self::NoTimes.engine_suffix()) {
            Self::NoTimes
        } else if info.engine.contains(Self::Seconds.engine_suffix()) {
            Self::Seconds
        } else {
            Self::Exact
        }
    }

    /// Rounds a duration from the trace to what the log's timestamps could measure, so that we
    /// don't report made-up fractions. Returns `None` if the duration is too short to be measured.
    pub(crate) fn round_duration(self, duration: Duration) -> Option<Duration> {
        let rounded = match self {
            Self::Exact => duration,
            Self::Seconds => Duration::from_secs((duration.as_millis() + 500) / 1_000),
            Self::NoTimes => Duration::ZERO,
        };
        (rounded > Duration::ZERO).then_some(rounded)
    }
}
