//! How exact the times of imported logs are.
//!
//! Version 1 of traces has no field for that, so it follows the engine's name. Only this file knows
//! those words.

use kvorum_determinism::time::Duration;

use crate::format::SystemInfo;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Resolution {
    #[default]
    Exact,
    /// Most lines have whole seconds. The trace's fractions only keep them apart.
    Seconds,
    /// The lines have no times. Those of the trace only keep them apart.
    NoTimes,
}

impl Resolution {
    pub(crate) fn suffix(self) -> &'static str {
        match self {
            Self::Exact => "",
            Self::Seconds => ", in whole seconds",
            Self::NoTimes => ", without times",
        }
    }

    pub(crate) fn of(about: &SystemInfo) -> Self {
        let is_named = |resolution: &Self| about.engine.contains(resolution.suffix());
        [Self::NoTimes, Self::Seconds].into_iter().find(is_named).unwrap_or_default()
    }

    /// The part of a span of the trace that the lines have measured.
    pub(crate) fn measured(self, span: Duration) -> Option<Duration> {
        let span = match self {
            Self::Exact => span,
            Self::Seconds => Duration::from_secs((span.as_millis() + 500) / 1_000),
            Self::NoTimes => Duration::ZERO,
        };
        (span > Duration::ZERO).then_some(span)
    }
}
