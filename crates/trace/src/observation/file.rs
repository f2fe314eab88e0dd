//! Saves an observation as a file or a link, and opens it again.
//!
//! A link is packed in the same way as a link to a simulated run. Its text starts with a header
//! line that gives the shown position as `EVENT_COUNT MICROSECONDS`, followed by the trace.

use kvorum_determinism::time::Time;
use kvorum_playground::formats::packed::{UnpackError, pack, places, unpack};
use kvorum_playground::{BadLink, ViewSource};
use kvorum_script::recording::LIMITS;

use super::{Observation, Source};
use crate::format::{self, TraceError, TraceEvent, TraceEventKind};

/// The prefix of the URL fragment in a link to a trace.
pub const TRACE_MARK: &str = "trace=";

/// The version of the link format, which comes right after [`TRACE_MARK`].
const VERSION: &str = "1";

impl Observation {
    /// Opens a trace file, and starts playing from the beginning. If the file may be another
    /// system's log, use `kvorum_import::open` instead.
    pub fn of_file(text: &str) -> Result<Self, TraceError> {
        Self::read_with(format::read, text)
    }

    /// Like [`Self::of_file`], for a file whose lines `read` converts to events.
    pub fn read_with(
        read: fn(&str) -> Result<Vec<TraceEvent>, TraceError>,
        text: &str,
    ) -> Result<Self, TraceError> {
        let open = |text| read(text).and_then(Self::of_events);

        match open(text) {
            // If only the last line is invalid, assume that the file was truncated and skip it.
            Err(TraceError::Line(line, _)) if line > 1 && line == text.lines().count() => {
                let (complete_lines, _last_line) =
                    text.trim_end().rsplit_once('\n').unwrap_or_default();
                open(complete_lines)
            }
            result => result,
        }
    }

    /// Sentences that describe what the importer chose, corrected, or left out when it read the
    /// logs.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Opens `events` as a recording, and starts playing from the beginning. Fails with
    /// [`TraceError::Empty`] if there are none.
    pub fn of_events(events: Vec<TraceEvent>) -> Result<Self, TraceError> {
        if events.is_empty() {
            return Err(TraceError::Empty);
        }

        let mut observation = Self::new(Source::File);
        if let Some(TraceEventKind::Begun(info)) = events.first().map(|event| &event.what) {
            // Anyone can write a trace, and its notes are printed to a terminal.
            let printable = |note: &String| note.replace(char::is_control, "");
            observation.notes = info.notes.iter().map(printable).collect();
        }
        observation.hear(events);
        observation.seek_to_time(Time::ZERO);
        observation.is_playing = true;
        Ok(observation)
    }

    /// Moves to the state after the last event.
    #[must_use]
    pub fn at_end(mut self) -> Self {
        self.seek_to_end();
        self
    }

    /// Serializes the whole trace as the contents of a trace file.
    pub fn text(&self) -> String {
        self.file_lines().collect()
    }

    /// Serializes each event as a line, starting with a summary of any events that were dropped.
    fn file_lines(&self) -> impl Iterator<Item = String> + '_ {
        let summary =
            self.summarize_dropped_events().into_iter().map(|event| format::write(&event));
        summary.chain(self.events.iter().map(|event| format::write(event)))
    }

    /// Makes up events that recreate the cluster's state just before the oldest event that we still
    /// have, so that a saved trace makes sense on its own. Returns none if nothing was dropped.
    fn summarize_dropped_events(&self) -> Vec<TraceEvent> {
        let Some(oldest) = self.keyframes.first() else { return Vec::new() };
        if oldest.event_count() == 0 {
            return Vec::new();
        }

        let at = oldest.cluster.now();
        oldest.cluster.retell().into_iter().map(|what| TraceEvent { at, what }).collect()
    }

    /// Packs the trace and the shown position into a URL fragment, without the `#`. Returns `None`
    /// if the trace is too long for a link.
    pub fn to_fragment(&self) -> Option<String> {
        // In the link, a summary takes the place of the dropped events, which shifts the position.
        let summary_len = self.summarize_dropped_events().len();
        let event_count = summary_len + self.shown().event_count() - self.dropped_event_count();

        let mut text = format!("{event_count} {}\n", self.now.as_micros());
        for line in self.file_lines() {
            text += &line;
            if text.len() > LIMITS.branch_bytes {
                return None;
            }
        }

        let fragment = pack(TRACE_MARK, VERSION, &text);
        if fragment.len() < LIMITS.link { Some(fragment) } else { None }
    }

    pub fn has_link(text: &str) -> bool {
        places(text, TRACE_MARK).next().is_some()
    }

    /// Opens the trace in a link, paused at the position that was shared. The error is a message
    /// for the user.
    pub fn of_link(link: &str) -> Result<Self, String> {
        let text = unpack(TRACE_MARK, VERSION, link).map_err(|error| match error {
            UnpackError::NoMark => "this is not a link to a trace".to_string(),
            UnpackError::TooLong => BadLink::TooLong.to_string(),
            UnpackError::Version(version) => BadLink::Version(version).to_string(),
            UnpackError::Damaged => BadLink::Damaged.to_string(),
        })?;

        let (header, trace) = text.split_once('\n').unwrap_or((&text, ""));
        let (event_count, shared_time) = parse_link_header(header)
            .ok_or("this link is damaged: its playback position is missing")?;
        let mut observation = format::read(trace)
            .and_then(Self::of_events)
            .map_err(|error| format!("this link is damaged: {error}"))?;

        // Whatever the link says, keep the clock between the last shown event and the next one.
        observation.seek_to_event(event_count);
        let earliest = observation.now;
        let latest = observation.next_event().map_or(observation.end(), |next| next.at);
        observation.now = shared_time.min(latest).max(earliest);
        Ok(observation)
    }
}

/// Parses the first line of a link's text, which gives the event count and the time to show.
fn parse_link_header(header: &str) -> Option<(usize, Time)> {
    let (event_count, micros) = header.split_once(' ')?;
    Some((event_count.parse().ok()?, Time::from_micros(micros.parse().ok()?)))
}
