//! Recordings, which contain everything needed to reproduce a run exactly.
//!
//! Because the simulator is deterministic, a [`Recording`] only needs the cluster's configuration,
//! the actions that were applied, and when each one happened. Links, saved files, and live classes
//! all rely on this to transmit actions instead of the cluster's state. If the nodes run a custom
//! program from the start, the first action loads that program.
//!
//! In text form, a recording is a script that `kvorum run` can execute. For example, the line
//! `at 1.5s 120 kill n1` kills n1 at 1.5 seconds of simulated time, after the run's first 120
//! events. The count is needed because several events can happen at the same instant.

mod limits;
pub mod replay;

use std::cmp::Ordering;
use std::fmt;

use kvorum_determinism::time::Time;
use kvorum_raft::{Behavior, UnknownBehavior};
use kvorum_sim::cluster::{Action, ClusterConfig, DiskState};

use crate::syntax::Command;
use crate::syntax::error::Mistake;
use crate::syntax::parse::{KNOWN_BEHAVIOR, parse_script};

pub use limits::{LIMITS, Limits};

/// An instant of a run: after `events` events, and not before the time `at`. Several actions can
/// share one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Instant {
    pub events: u64,
    pub at: Time,
}

/// By time, and then by the number of events: so the instants of runs that differ are in order,
/// too.
impl Ord for Instant {
    fn cmp(&self, other: &Self) -> Ordering {
        (self.at, self.events).cmp(&(other.at, other.events))
    }
}

impl PartialOrd for Instant {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// A position in a run: an instant, and the number of recorded actions done by then.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct RunPosition {
    pub instant: Instant,
    pub done: usize,
}

/// An action and its instant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimedAction {
    pub when: Instant,
    pub action: Action,
}

/// The configuration of a run and its actions. Its [`Behavior`] is stored separately, by the
/// cluster, archive or link that holds the recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recording {
    pub cluster_config: ClusterConfig,
    /// In the order of time.
    pub actions: Vec<TimedAction>,
}

/// The first line of the text; another version is refused.
pub const VERSION: &str = "# Kvorum recording, version 1";

/// Why a text is not a recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecordingError {
    /// It does not begin like a recording.
    NoRecording,
    /// Its version is not supported.
    Version(String),
    /// It was made by a newer version, whose behavior is not known here.
    Newer(UnknownBehavior),
    /// A line can't be parsed.
    Mistake(Mistake),
    /// A line is not allowed in a recording.
    Line(usize),
    /// It is longer than the limits of a run allow.
    TooLong,
    /// It goes beyond the limits of a run.
    TooFar,
    /// A part is missing or was changed.
    Damaged,
}

impl fmt::Display for RecordingError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoRecording => {
                write!(f, "this isn't a recording because it doesn't start with `{VERSION}`")
            }
            Self::Version(version) => {
                write!(f, "this recording uses an unsupported format version (`{version}`)")
            }
            Self::Newer(unknown) => unknown.fmt(f),
            Self::Mistake(mistake) => mistake.fmt(f),
            Self::Line(line) => {
                write!(
                    f,
                    "line {line}: a recording must have one `cluster` line, followed only by `at` \
                     lines in chronological order"
                )
            }
            Self::TooLong => write!(f, "this recording is too large to open"),
            Self::TooFar => write!(f, "this recording exceeds Kvorum's limits for a single run"),
            Self::Damaged => {
                write!(f, "this recording is damaged; part of it is missing or has been changed")
            }
        }
    }
}

impl std::error::Error for RecordingError {}

impl From<Mistake> for RecordingError {
    fn from(mistake: Mistake) -> Self {
        let number = mistake.found.parse().ok().filter(|_| mistake.expected == KNOWN_BEHAVIOR);
        number.map_or(Self::Mistake(mistake), |number| Self::Newer(UnknownBehavior(number)))
    }
}

impl RecordingError {
    /// The same error, `lines` lines further down.
    pub fn moved(self, lines: usize) -> Self {
        match self {
            Self::Line(line) => Self::Line(line + lines),
            Self::Mistake(mistake) => {
                Self::Mistake(Mistake { line: mistake.line + lines, ..mistake })
            }
            other => other,
        }
    }
}

impl Recording {
    /// Parses a recording's text. Fails on an unknown header or behavior, a syntax error, a line
    /// that is not allowed or out of order, or too many bytes or actions.
    pub fn parse(text: &str) -> Result<Self, RecordingError> {
        Self::parse_with_behavior(text).map(|(recording, _)| recording)
    }

    /// Like [`Recording::parse`], but also returns the behavior that the text names.
    pub fn parse_with_behavior(text: &str) -> Result<(Self, Option<Behavior>), RecordingError> {
        let first = text.lines().next().unwrap_or_default().trim();
        if first != VERSION {
            let other = first.starts_with("# Kvorum recording");
            return Err(if other {
                RecordingError::Version(first.chars().take(60).collect())
            } else {
                RecordingError::NoRecording
            });
        }
        if text.len() > LIMITS.bytes {
            return Err(RecordingError::TooLong);
        }
        let mut lines = parse_script(text)?.into_iter();
        let Some((_, Command::Cluster(cluster_config, behavior))) = lines.next() else {
            return Err(RecordingError::Line(2));
        };
        Ok((Self { cluster_config, actions: timed(lines, &[])? }, behavior))
    }

    /// Parses lines that continue this recording, with the same checks as [`Recording::parse`].
    pub fn parse_more(&self, lines: &str) -> Result<Vec<TimedAction>, RecordingError> {
        if lines.len() > LIMITS.bytes {
            return Err(RecordingError::TooLong);
        }
        timed(parse_script(lines)?.into_iter(), &self.actions)
    }

    /// How the run deviates from Raft: rules that were switched, a disk that was wiped or that
    /// lied. Empty for unmodified Raft, also that of the paper.
    pub fn modified(&self) -> String {
        let mut words: Vec<String> = Vec::new();
        let paper = Action::choose_raft(true);
        let actions = self.actions.iter().map(|timed| &timed.action);
        let is_paper = paper.iter().all(|switch| actions.clone().any(|action| action == switch));
        for word in
            actions.filter(|action| !is_paper || !paper.contains(action)).filter_map(deviation)
        {
            if !words.contains(&word) {
                words.push(word);
            }
        }
        words.join(DEVIATIONS_JOINED_BY)
    }

    /// Writes the lines after the header, with the behavior in the `cluster` line.
    pub fn write_lines(&self, f: &mut impl fmt::Write, behavior: Option<Behavior>) -> fmt::Result {
        let ClusterConfig { nodes, seed } = self.cluster_config;
        let behavior = behavior.map_or(String::new(), |number| format!(" behavior {number}"));
        writeln!(f, "cluster {nodes} seed {seed}{behavior}")?;
        let modified = self.modified();
        if !modified.is_empty() {
            writeln!(f, "# Modified, so not standard Raft: {modified}.")?;
        }
        self.actions.iter().try_for_each(|timed| writeln!(f, "{timed}"))
    }
}

/// The actions of lines that continue the `known` ones. Fails if a line is not allowed or out of
/// order, or there are too many.
fn timed(
    lines: impl Iterator<Item = (usize, Command)>,
    known: &[TimedAction],
) -> Result<Vec<TimedAction>, RecordingError> {
    let mut last = known.last().map_or(Instant::default(), |last| last.when);
    let mut actions = Vec::new();
    for (number, command) in lines {
        let Command::At { at, events: Some(events), action } = command else {
            return Err(RecordingError::Line(number));
        };
        let when = Instant { events, at };
        if when.events < last.events || when.at < last.at {
            return Err(RecordingError::Line(number));
        }
        if known.len() + actions.len() == LIMITS.actions {
            return Err(RecordingError::TooLong);
        }
        actions.push(TimedAction { when, action });
        last = when;
    }
    Ok(actions)
}

const DEVIATIONS_JOINED_BY: &str = ", ";

/// How an action makes a run deviate from Raft, if it does.
fn deviation(action: &Action) -> Option<String> {
    Some(match action {
        Action::Rule { rule, on } if *on != rule.on_by_default() => {
            format!("{rule} {}", if *on { "on" } else { "off" })
        }
        Action::Wipe(node) => format!("disk of {node} wiped"),
        Action::Program { .. } => "nodes run a program".to_string(),
        Action::SetDisk { node, state: DiskState::Lying } => format!("disk of {node} lies"),
        _ => return None,
    })
}

impl fmt::Display for Recording {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{VERSION}")?;
        self.write_lines(f, None)
    }
}

impl TimedAction {
    /// The number of bytes that it adds to a recording's text, at most.
    pub fn bytes(&self) -> usize {
        // Deviations from Raft are named once more at the top.
        let named_again = deviation(&self.action);
        let named_again = named_again.map_or(0, |words| words.len() + DEVIATIONS_JOINED_BY.len());
        self.to_string().len() + "\n".len() + named_again
    }
}

impl fmt::Display for TimedAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Instant { events, at } = self.when;
        write!(f, "at {} {events} {}", at.since(Time::ZERO), self.action)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_never_longer_than_its_parts_say() {
        let head =
            format!("{VERSION}\ncluster 3 seed 9\n# Modified, so not standard Raft: .\n").len();
        for line in ["rule no-op off", "wipe n2", "disk n3 lies", "disk n3 full", "kill n1"] {
            let text = format!("{VERSION}\ncluster 3 seed 9\nat 1s 100 {line}\n");
            let recording = Recording::parse(&text).unwrap();
            let parts: usize = recording.actions.iter().map(TimedAction::bytes).sum();
            assert!(recording.to_string().len() <= head + parts, "{line}");
        }
    }

    #[test]
    fn a_recording_holds_single_actions_and_no_names() {
        let recording = |line: &str| {
            Recording::parse(&format!("{VERSION}\ncluster 3 seed 9\nat 1s 100 {line}\n"))
        };
        assert!(recording("kill n1").is_ok());
        for line in ["kill n1 n2", "cut n1 <-> n2", "kill leader", "restart all", "wait leader"] {
            assert!(recording(line).is_err(), "{line}");
        }
    }

    #[test]
    fn more_lines_go_on_where_it_ended() {
        let text = format!("{VERSION}\ncluster 3 seed 9\nat 1s 100 kill n1\n");
        let mut recording = Recording::parse(&text).unwrap();
        let more = recording.parse_more("at 1s 100 kill n2\nat 2s 200 heal").unwrap();
        recording.actions.extend(more);
        let whole = format!("{text}at 1s 100 kill n2\nat 2s 200 heal\n");
        assert_eq!(recording.to_string(), whole);
        assert_eq!(
            recording.parse_more("at 1s 100 heal"),
            Err(RecordingError::Line(1)),
            "in its past"
        );
        assert_eq!(recording.parse_more("cluster 3 seed 9"), Err(RecordingError::Line(1)));
    }

    #[test]
    fn a_recording_names_its_deviations_from_raft_and_can_be_read_again() {
        let lines = "at 1s 100 rule no-op off\nat 2s 200 rule no-op on\nat 3s 300 rule no-op off\n\
                     at 4s 400 wipe n2\nat 5s 500 disk n3 full\nat 6s 600 disk n3 lies\n";
        let text = format!("{VERSION}\ncluster 3 seed 9\n{lines}");
        let recording = Recording::parse(&text).unwrap();
        assert_eq!(recording.modified(), "no-op off, disk of n2 wiped, disk of n3 lies");
        let written = recording.to_string();
        let modified = "no-op off, disk of n2 wiped, disk of n3 lies";
        assert!(written.contains(&format!("# Modified, so not standard Raft: {modified}.\n")));
        assert_eq!(Recording::parse(&written).as_ref(), Ok(&recording));
        let plain = format!("{VERSION}\ncluster 3 seed 9\nat 1s 100 kill n1\n");
        assert_eq!(Recording::parse(&plain).unwrap().to_string(), plain);
    }
}
