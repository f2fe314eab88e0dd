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
use kvorum_raft::{SimulationVersion, UnknownSimulationVersion};
use kvorum_sim::cluster::{Action, ClusterConfig, DiskState};

use crate::syntax::Command;
use crate::syntax::error::Mistake;
use crate::syntax::parse::{KNOWN_SIMULATION_VERSION, parse_script};

pub use limits::{LIMITS, Limit, Limits};

/// An error repeats at most this much of an unsupported first line.
const MAX_ECHOED_HEADER_CHARS: usize = 60;

const DEVIATION_SEPARATOR: &str = ", ";

/// A moment in a run: after `events` events, and no earlier than the time `at`. Several actions can
/// happen at the same instant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Instant {
    pub events: u64,
    pub at: Time,
}

/// Compares the time before the event count, so that the order also makes sense for instants from
/// different runs.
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

/// A position in a run. Unlike an [`Instant`], it distinguishes between simultaneous actions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct RunPosition {
    pub instant: Instant,
    /// How many of the recorded actions have been applied.
    pub done: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimedAction {
    pub when: Instant,
    pub action: Action,
}

/// A run's cluster configuration and actions. The simulation version ([`SimulationVersion`]) is stored
/// separately, in the cluster, archive, or link that holds the recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recording {
    pub cluster_config: ClusterConfig,
    /// The actions, in chronological order.
    pub actions: Vec<TimedAction>,
}

/// The first line of every recording. Any other format version is rejected.
pub const VERSION: &str = "# Kvorum recording, version 1";

/// Why a recording can't be opened.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RecordingError {
    /// The text doesn't start with a recording's header.
    #[error("this isn't a recording because it doesn't start with `{VERSION}`")]
    NoRecording,
    /// The header names an unsupported format version.
    #[error("this recording uses an unsupported format version (`{0}`)")]
    Version(String),
    /// The recording needs a simulation version that this build of Kvorum doesn't have.
    #[error("{0}")]
    Newer(UnknownSimulationVersion),
    /// A line can't be parsed.
    #[error("{0}")]
    Mistake(Mistake),
    /// The line with this number is out of order or isn't allowed in a recording.
    #[error(
        "line {0}: a recording must have one `cluster` line, followed only by `at` lines in \
         chronological order"
    )]
    Line(usize),
    /// The recording exceeds one of the [`LIMITS`].
    #[error("this recording is too large to open: the limit is {}", .0.amount())]
    TooLarge(Limit),
    /// A part is missing or was changed.
    #[error("this recording is damaged; part of it is missing or has been changed")]
    Damaged,
}

impl From<Mistake> for RecordingError {
    fn from(mistake: Mistake) -> Self {
        // An unknown simulation version isn't a typo. It means that a newer Kvorum wrote the text.
        if mistake.expected == KNOWN_SIMULATION_VERSION
            && let Ok(version) = mistake.found.parse()
        {
            return Self::Newer(UnknownSimulationVersion(version));
        }
        Self::Mistake(mistake)
    }
}

impl RecordingError {
    /// Adds `lines` to the error's line number, for a recording that's embedded in a larger file.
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
    /// Parses a recording. Fails if the header or simulation version is unknown, if a line is
    /// invalid or out of order, or if there are too many bytes or actions.
    pub fn parse(text: &str) -> Result<Self, RecordingError> {
        Self::parse_with_simulation_version(text).map(|(recording, _)| recording)
    }

    /// Like [`Recording::parse`], but also returns the simulation version, if the text names one.
    pub fn parse_with_simulation_version(
        text: &str,
    ) -> Result<(Self, Option<SimulationVersion>), RecordingError> {
        check_header(text)?;
        if text.len() > LIMITS.bytes {
            return Err(RecordingError::TooLarge(Limit::Bytes));
        }

        // The header is a comment, so the `cluster` line that belongs on line 2 comes first.
        let mut commands = parse_script(text)?.into_iter();
        let Some((_, Command::Cluster(cluster_config, simulation_version))) = commands.next()
        else {
            return Err(RecordingError::Line(2));
        };
        let actions = collect_actions(commands, &[])?;
        Ok((Self { cluster_config, actions }, simulation_version))
    }

    /// Parses lines that continue this recording, with the same checks as [`Recording::parse`].
    pub fn parse_more(&self, lines: &str) -> Result<Vec<TimedAction>, RecordingError> {
        if lines.len() > LIMITS.bytes {
            return Err(RecordingError::TooLarge(Limit::Bytes));
        }
        collect_actions(parse_script(lines)?.into_iter(), &self.actions)
    }

    /// Lists the ways in which the run deviates from standard Raft, as in
    /// `no-op off, disk of n2 wiped`. Returns an empty string if there are none.
    pub fn modified(&self) -> String {
        let actions = || self.actions.iter().map(|timed| &timed.action);

        // Turning off all the extensions together leaves the paper's protocol, which is standard.
        let paper_switches = Action::choose_raft(true);
        let is_paper = paper_switches.iter().all(|switch| actions().any(|action| action == switch));

        let mut deviations: Vec<String> = Vec::new();
        for action in actions() {
            if is_paper && paper_switches.contains(action) {
                continue;
            }
            if let Some(deviation) = describe_deviation(action)
                && !deviations.contains(&deviation)
            {
                deviations.push(deviation);
            }
        }
        deviations.join(DEVIATION_SEPARATOR)
    }

    /// Writes everything after the header. If `behavior` is given, the `cluster` line names it.
    pub fn write_lines(
        &self,
        f: &mut impl fmt::Write,
        simulation_version: Option<SimulationVersion>,
    ) -> fmt::Result {
        let ClusterConfig { nodes, seed } = self.cluster_config;
        let simulation_version =
            simulation_version.map_or(String::new(), |number| format!(" behavior {number}"));
        writeln!(f, "cluster {nodes} seed {seed}{simulation_version}")?;

        let deviations = self.modified();
        if !deviations.is_empty() {
            writeln!(f, "# Modified, so not standard Raft: {deviations}.")?;
        }

        self.actions.iter().try_for_each(|timed| writeln!(f, "{timed}"))
    }
}

/// Checks that the first line of `text` identifies a recording in the supported format.
fn check_header(text: &str) -> Result<(), RecordingError> {
    let header = text.lines().next().unwrap_or_default().trim();
    if header == VERSION {
        Ok(())
    } else if header.starts_with("# Kvorum recording") {
        Err(RecordingError::Version(header.chars().take(MAX_ECHOED_HEADER_CHARS).collect()))
    } else {
        Err(RecordingError::NoRecording)
    }
}

/// Converts numbered `at` commands to the actions that follow `earlier_actions` in a recording.
/// Fails if there's any other command, if one is out of order, or if there are too many in total.
fn collect_actions(
    commands: impl Iterator<Item = (usize, Command)>,
    earlier_actions: &[TimedAction],
) -> Result<Vec<TimedAction>, RecordingError> {
    let mut previous = earlier_actions.last().map_or(Instant::default(), |last| last.when);
    let mut actions = Vec::new();

    for (line, command) in commands {
        let Command::At { at, events: Some(events), action } = command else {
            return Err(RecordingError::Line(line));
        };
        if events < previous.events || at < previous.at {
            return Err(RecordingError::Line(line));
        }
        if earlier_actions.len() + actions.len() == LIMITS.actions {
            return Err(RecordingError::TooLarge(Limit::Actions));
        }

        let when = Instant { events, at };
        actions.push(TimedAction { when, action });
        previous = when;
    }
    Ok(actions)
}

/// Describes how an action makes a run deviate from standard Raft, if it does.
fn describe_deviation(action: &Action) -> Option<String> {
    match action {
        Action::Rule { rule, on } if *on != rule.on_by_default() => {
            Some(format!("{rule} {}", if *on { "on" } else { "off" }))
        }
        Action::Wipe(node) => Some(format!("disk of {node} wiped")),
        Action::Program { .. } => Some("nodes run a program".to_string()),
        Action::SetDisk { node, state: DiskState::Lying } => Some(format!("disk of {node} lies")),
        _ => None,
    }
}

impl fmt::Display for Recording {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{VERSION}")?;
        self.write_lines(f, None)
    }
}

impl TimedAction {
    /// Returns an upper bound on the number of bytes that this action adds to a recording's text.
    pub fn bytes(&self) -> usize {
        let line_bytes = self.to_string().len() + "\n".len();

        // A deviation from Raft is also listed in a comment at the top of the recording.
        let comment_bytes = describe_deviation(&self.action)
            .map_or(0, |deviation| deviation.len() + DEVIATION_SEPARATOR.len());

        line_bytes + comment_bytes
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

    /// The text of a recording of three nodes with these action lines. In a line such as
    /// `at 1s 100 kill n1`, 100 is the number of events before the action.
    fn recording_text(lines: &str) -> String {
        format!("{VERSION}\ncluster 3 seed 9\n{lines}\n")
    }

    #[test]
    fn the_size_estimates_of_the_actions_bound_the_length_of_the_text() {
        // An action's estimate includes whatever it adds to this comment.
        let header_len = recording_text("# Modified, so not standard Raft: .").len();

        for line in ["rule no-op off", "wipe n2", "disk n3 lies", "disk n3 full", "kill n1"] {
            let text = recording_text(&format!("at 1s 100 {line}"));
            let recording = Recording::parse(&text).unwrap();

            let estimate: usize = recording.actions.iter().map(TimedAction::bytes).sum();
            assert!(recording.to_string().len() <= header_len + estimate, "{line}");
        }
    }

    #[test]
    fn a_recording_accepts_only_single_actions_without_aliases() {
        let parse = |line: &str| Recording::parse(&recording_text(&format!("at 1s 100 {line}")));

        assert!(parse("kill n1").is_ok());
        for line in ["kill n1 n2", "cut n1 <-> n2", "kill leader", "restart all", "wait leader"] {
            assert!(parse(line).is_err(), "{line}");
        }
    }

    #[test]
    fn a_recording_can_be_continued_only_with_actions_from_its_end_onward() {
        let text = recording_text("at 1s 100 kill n1");
        let mut recording = Recording::parse(&text).unwrap();

        let more = recording.parse_more("at 1s 100 kill n2\nat 2s 200 heal").unwrap();
        recording.actions.extend(more);
        assert_eq!(recording.to_string(), format!("{text}at 1s 100 kill n2\nat 2s 200 heal\n"));

        // The recording now ends at 2 s, so an earlier action is rejected. So is a second header.
        assert_eq!(recording.parse_more("at 1s 100 heal"), Err(RecordingError::Line(1)));
        assert_eq!(recording.parse_more("cluster 3 seed 9"), Err(RecordingError::Line(1)));
    }

    #[test]
    fn a_recording_lists_its_deviations_from_raft_in_a_comment() {
        let text = recording_text(
            "at 1s 100 rule no-op off\n\
             at 2s 200 rule no-op on\n\
             at 3s 300 rule no-op off\n\
             at 4s 400 wipe n2\n\
             at 5s 500 disk n3 full\n\
             at 6s 600 disk n3 lies",
        );
        let recording = Recording::parse(&text).unwrap();

        // The rule is listed only once, and a full disk isn't a deviation.
        let deviations = "no-op off, disk of n2 wiped, disk of n3 lies";
        assert_eq!(recording.modified(), deviations);

        // The comment doesn't affect parsing.
        let printed = recording.to_string();
        assert!(printed.contains(&format!("# Modified, so not standard Raft: {deviations}.\n")));
        assert_eq!(Recording::parse(&printed).as_ref(), Ok(&recording));
    }

    #[test]
    fn a_recording_of_standard_raft_is_printed_unchanged() {
        let text = recording_text("at 1s 100 kill n1");

        assert_eq!(Recording::parse(&text).unwrap().to_string(), text);
    }
}
