//! An observation as a file or a link, and back.
//!
//! A link is packed like that of a run. Its text is a line with the instant that is shown, followed
//! by the trace.

use kvorum_determinism::time::Time;
use kvorum_playground::formats::packed::{UnpackError, pack, places, unpack};
use kvorum_playground::{BadLink, ViewSource};
use kvorum_script::recording::LIMITS;

use super::{Observation, Source};
use crate::format::{TraceError, TraceEvent};
use crate::import::Import;
use crate::{format, import};

/// The beginning of the fragment of a link to a trace.
pub const TRACE_MARK: &str = "trace=";

/// The version of these links; it follows the mark.
const VERSION: &str = "1";

impl Observation {
    /// Opens a trace file, at its beginning.
    pub fn of_file(text: &str) -> Result<Self, TraceError> {
        let read = |part| {
            if format::is_own(text) {
                format::read(part).and_then(Self::of_events)
            } else {
                import::read_with_notes(part).and_then(Self::of_import)
            }
        };
        match read(text) {
            // Play a truncated trace up to its last complete line.
            Err(TraceError::Line(line, _)) if line > 1 && line == text.lines().count() => {
                read(text.trim_end().rsplit_once('\n').map_or("", |(whole, _)| whole))
            }
            read => read,
        }
    }

    /// Like [`Self::of_events`], and keeps the notes of the import.
    pub fn of_import(import: Import) -> Result<Self, TraceError> {
        Ok(Self { notes: import.notes, ..Self::of_events(import.events)? })
    }

    /// Sentences about what was chosen, corrected or left out when the logs were read. A trace file
    /// has none.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Opens these events as a recording, at its beginning. Fails with [`TraceError::Empty`] if
    /// there are none.
    pub fn of_events(events: Vec<TraceEvent>) -> Result<Self, TraceError> {
        if events.is_empty() {
            return Err(TraceError::Empty);
        }
        let mut observation = Self::new(Source::File);
        observation.hear(events);
        observation.go_to(Time::ZERO);
        observation.playing = true;
        Ok(observation)
    }

    /// The same observation, after its last event.
    #[must_use]
    pub fn at_end(mut self) -> Self {
        self.go_to_end();
        self
    }

    /// The trace as the text of a file.
    pub fn text(&self) -> String {
        self.file_lines().collect()
    }

    fn file_lines(&self) -> impl Iterator<Item = String> + '_ {
        let retold = self.retold().into_iter().map(|event| format::write(&event));
        retold.chain(self.events.iter().map(|event| format::write(event)))
    }

    /// The events that replace those that were forgotten: they describe the state before the first
    /// one that is kept.
    fn retold(&self) -> Vec<TraceEvent> {
        let Some(first) = self.keyframes.first().filter(|first| first.taken() > 0) else {
            return Vec::new();
        };
        let at = first.cluster.now();
        first.cluster.retell().into_iter().map(|what| TraceEvent { at, what }).collect()
    }

    /// The fragment of a link, without the `#`, that contains the trace and the instant that is
    /// shown. `None` if the trace is too long for a link.
    pub fn to_fragment(&self) -> Option<String> {
        let shown = self.retold().len() + self.shown().taken() - self.first();
        let mut text = format!("{shown} {}\n", self.now.as_micros());
        for line in self.file_lines() {
            text += &line;
            if text.len() > LIMITS.branch_bytes {
                return None;
            }
        }
        Some(pack(TRACE_MARK, VERSION, &text)).filter(|link| link.len() < LIMITS.link)
    }

    /// Whether a text contains a link to a trace.
    pub fn has_link(text: &str) -> bool {
        places(text, TRACE_MARK).next().is_some()
    }

    /// Opens the trace in a link, paused at the instant that was shared. The error is a sentence
    /// for the user.
    pub fn of_link(link: &str) -> Result<Self, String> {
        let text = unpack(TRACE_MARK, VERSION, link).map_err(|why| match why {
            UnpackError::NoMark => "this is not a link to a trace".to_string(),
            UnpackError::TooLong => "this link is too long for a trace".to_string(),
            UnpackError::Version(version) => BadLink::Version(version).to_string(),
            UnpackError::Damaged => BadLink::Damaged.to_string(),
        })?;
        let (head, lines) = text.split_once('\n').unwrap_or((&text, ""));
        let instant = head.split_once(' ');
        let instant = instant.and_then(|(taken, at)| Some((taken.parse().ok()?, at.parse().ok()?)));
        let (taken, at) =
            instant.ok_or("this link is damaged: it does not begin with an instant")?;
        let observation = format::read(lines).and_then(Self::of_events);
        let mut observation = observation.map_err(|why| format!("this link is damaged: {why}"))?;
        observation.go_to_event(taken);
        // The instant lies between the last event that is shown and the next one.
        let latest = observation.next().map_or(observation.end(), |next| next.at);
        observation.now = Time::from_micros(at).min(latest).max(observation.now);
        Ok(observation)
    }
}
