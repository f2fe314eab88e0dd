//! The text format for saving a whole run to a file or the browser's storage. It includes every
//! branch, and which branch and instant were on screen.
//!
//! The text consists of the branches' recordings, one after the other, so people can read it and
//! `kvorum run` can run it. Metadata goes in lines that start with `#:`, which scripts treat as
//! comments. The first of these holds a checksum of everything after it, so remove that line if you
//! want to edit a file by hand. Lines that start with `#+` hold optional data that older versions
//! ignore.

use std::fmt::{self, Write};

use kvorum_determinism::digest::Digest;
use kvorum_determinism::sorted::SortedSet;
use kvorum_determinism::time::Time;
use kvorum_raft::SimulationVersion;
use kvorum_script::recording::{Instant, LIMITS, Limit, Recording, RecordingError, VERSION};
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;

use crate::formats::{Bookmark, LinkStart};
use crate::history::Introduction;
use crate::history::names::{default_branch_name, normalize_branch_name};
use crate::view::Speed;

/// The maximum length of an archive's text, in bytes.
pub const MAX_ARCHIVE_BYTES: usize = LIMITS.bytes;

/// The line that introduces a file's optional trace. The trace isn't part of the archive.
pub const TRACE_SECTION: &str = "\n#+ trace\n";

const CHECKSUM_PREFIX: &str = "#: checksum ";

/// Starts the optional line for [`ArchivedBranch::differs_from`].
const DIVERGENCE_PREFIX: &str = "#+ differs ";

/// The optional line that marks the branch in [`Archive::compared`].
const COMPARED_LINE: &str = "#+ compared";

/// Everything that's saved about a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Archive {
    /// The simulation version. It's `None` for the first version, and in files from before versions
    /// were numbered.
    pub simulation_version: Option<SimulationVersion>,
    pub branches: Vec<ArchivedBranch>,
    /// The index of the branch that's on screen.
    pub current: usize,
    /// The index of the branch that the current one is being compared with.
    pub compared: Option<usize>,
    pub speed: Speed,
    pub playing: bool,
    pub introduction: Introduction,
    /// Where playback starts when the run is opened. This isn't written to the text, because a
    /// saved run resumes where the user left it.
    pub start: LinkStart,
}

/// Everything that's saved about one branch of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ArchivedBranch {
    pub name: String,
    /// The index of the branch that this one was forked from, and the time of the fork.
    pub left: Option<(usize, Time)>,
    pub recording: Recording,
    /// The furthest instant that the branch has reached.
    pub played: Instant,
    /// The instant that was last on screen.
    pub shown: Instant,
    /// How many actions had been performed by `shown`. It's only set if the recording has more
    /// actions at that same instant.
    pub done: Option<usize>,
    /// The cluster's digest at `shown`, if it's known.
    pub digest: Option<Digest>,
    /// The first event at which the branch was found to diverge from its recording, if any.
    pub differs_from: Option<u64>,
}

impl From<Bookmark> for Archive {
    /// Turns the contents of a link into an archive with a single branch.
    fn from(bookmark: Bookmark) -> Self {
        let Bookmark {
            recording,
            simulation_version,
            shown,
            done,
            digest,
            speed,
            introduction,
            start,
        } = bookmark;
        let branch = ArchivedBranch {
            name: default_branch_name(0),
            left: None,
            recording,
            played: shown,
            shown,
            done,
            digest,
            differs_from: None,
        };
        Self {
            simulation_version,
            branches: vec![branch],
            speed,
            introduction,
            start,
            ..Self::default()
        }
    }
}

impl Archive {
    /// Whether a text looks like an archive, meaning that it has a recording header of any version.
    pub fn is_meant(text: &str) -> bool {
        text.lines().any(|line| line.starts_with("# Kvorum recording"))
    }

    /// Returns the programs that nodes run in any of the branches, without duplicates.
    pub fn programs(&self) -> Vec<Source> {
        let actions = self.branches.iter().flat_map(|branch| &branch.recording.actions);
        let sources = actions.filter_map(|timed| match &timed.action {
            Action::Program { source, .. } => Some(source),
            _ => None,
        });

        let mut seen_digests = SortedSet::new();
        sources.filter(|source| seen_digests.insert(source.digest().0)).cloned().collect()
    }

    /// Parses an archive's [`Display`](fmt::Display) output, or a single recording.
    ///
    /// Each branch can fail in the same ways as [`Recording::parse`]. In addition, this returns
    /// [`RecordingError::TooLarge`] if there are too many bytes or branches. It returns
    /// [`RecordingError::Damaged`] if the checksum is wrong, a branch forks from one that doesn't
    /// exist, or two branches use different simulation versions.
    pub fn parse(text: &str) -> Result<Self, RecordingError> {
        if text.len() > MAX_ARCHIVE_BYTES {
            return Err(RecordingError::TooLarge(Limit::Bytes));
        }
        let text = strip_trace(text).trim_start();
        verify_checksum(text)?;

        let mut archive = Self::default();
        for (lines_before, branch_text) in split_branches(text) {
            archive.add_branch(branch_text).map_err(|error| error.moved(lines_before))?;
        }

        let branch_count = archive.branches.len();
        let has_missing_parent =
            |branch: &ArchivedBranch| branch.left.is_some_and(|(parent, _)| parent >= branch_count);
        if archive.branches.iter().any(has_missing_parent) {
            return Err(RecordingError::Damaged);
        }
        Ok(archive)
    }

    /// Returns a copy of the archive that has only the current branch.
    #[must_use]
    pub fn shown_alone(&self) -> Self {
        let current = self.branches.get(self.current).cloned();
        let without_parent = current.map(|branch| ArchivedBranch { left: None, ..branch });
        Self {
            simulation_version: self.simulation_version,
            branches: without_parent.into_iter().collect(),
            current: 0,
            compared: None,
            speed: self.speed,
            playing: self.playing,
            introduction: self.introduction.clone(),
            start: self.start,
        }
    }

    /// Like [`Self::shown_alone`], but also keeps the branch that's being compared.
    #[must_use]
    pub fn shown_side_by_side(&self) -> Self {
        let mut shown = self.shown_alone();
        if let Some([_, other]) = self.compared_branches() {
            shown.compared = Some(shown.branches.len());
            shown.branches.push(ArchivedBranch { left: None, ..other.clone() });
        }
        shown
    }

    /// The current branch and the one that it's being compared with, if any.
    pub fn compared_branches(&self) -> Option<[&ArchivedBranch; 2]> {
        let other = self.branches.get(self.compared?)?;
        Some([self.branches.get(self.current)?, other])
    }

    /// Parses one branch and adds it to the archive. Line numbers in errors are relative to `text`.
    fn add_branch(&mut self, text: &str) -> Result<(), RecordingError> {
        if self.branches.len() == LIMITS.branches {
            return Err(RecordingError::TooLarge(Limit::Branches));
        }

        // Every branch must use the same simulation version as the first.
        let (recording, simulation_version) = Recording::parse_with_simulation_version(text)?;
        if self.branches.is_empty() {
            self.simulation_version = simulation_version;
        } else if self.simulation_version != simulation_version {
            return Err(RecordingError::Damaged);
        }

        // A plain recording has no metadata, so it keeps these defaults and opens at its end.
        let last_action = recording.actions.last().map_or(Instant::default(), |action| action.when);
        let mut branch = ArchivedBranch {
            name: default_branch_name(self.branches.len()),
            left: None,
            recording,
            played: last_action,
            shown: last_action,
            done: None,
            digest: None,
            differs_from: find_divergence(text),
        };
        for (index, line) in text.lines().enumerate() {
            if let Some(metadata) = line.strip_prefix("#: ") {
                self.read_metadata(metadata, &mut branch).ok_or(RecordingError::Line(index + 1))?;
            } else if line.trim_end() == COMPARED_LINE {
                self.compared = Some(self.branches.len());
            }
        }

        let furthest = branch.played.max(branch.shown).max(last_action);
        if let Some(limit) = Limit::exceeded_at(furthest) {
            return Err(RecordingError::TooLarge(limit));
        }
        self.branches.push(branch);
        Ok(())
    }

    /// Applies a metadata line, without its `#: ` prefix, to the archive or to the branch that's
    /// about to be added to it. Returns `None` if the line is invalid.
    fn read_metadata(&mut self, line: &str, branch: &mut ArchivedBranch) -> Option<()> {
        // Ignore trailing whitespace, unless it's the space between a keyword and an empty value.
        let (keyword, value) = line.trim_end().split_once(' ').or_else(|| line.split_once(' '))?;

        match keyword {
            // The checksum has already been verified.
            "checksum" => {}
            "title" => self.introduction = Introduction::new(value, self.introduction.note()),
            "note" => {
                let note = format!("{}\n{value}", self.introduction.note());
                self.introduction = Introduction::new(self.introduction.title(), &note);
            }

            "story" => branch.name = normalize_branch_name(value)?,
            "left" => {
                let [parent, micros] = parse_numbers(value)?;
                branch.left = Some((usize::try_from(parent).ok()?, Time::from_micros(micros)));
            }
            "played" => branch.played = parse_instant(value)?,
            "shown" => (branch.shown, branch.done) = parse_position(value)?,
            "digest" => branch.digest = Some(Digest(u64::from_str_radix(value, 16).ok()?)),

            // Only the current branch has this line.
            "speed" => {
                let (speed, play_state) = value.split_once(' ')?;
                self.speed = Speed::new(speed.parse().ok()?);
                self.playing = play_state == "playing";
                self.current = self.branches.len();
            }
            _ => return None,
        }
        Some(())
    }
}

/// Removes the trace from the end of a file, if it has one.
fn strip_trace(text: &str) -> &str {
    // Don't match the end of the marker's line, because an editor may have changed line endings.
    match text.find(TRACE_SECTION.trim_end()) {
        Some(newline_before_marker) => &text[..=newline_before_marker],
        None => text,
    }
}

/// Checks that an archive's text matches its checksum. A text without a checksum always passes, so
/// that people can edit files by hand.
fn verify_checksum(text: &str) -> Result<(), RecordingError> {
    let Some((checksum, body)) = split_checksum(text) else { return Ok(()) };
    let matches = |body: &str| Digest::of(body.as_bytes()).to_string() == checksum;

    // Editors and mail clients may change line endings, add empty lines or trailing spaces, or drop
    // the final newline. None of that counts as damage.
    let normalize = |clean_line: fn(&str) -> &str| -> String {
        let lines = body.lines().filter(|line| !line.trim().is_empty());
        lines.flat_map(|line| [clean_line(line), "\n"]).collect()
    };

    // The original may have had trailing spaces of its own, so try both with and without them.
    if matches(body) || matches(&normalize(|line| line)) || matches(&normalize(str::trim_end)) {
        Ok(())
    } else {
        Err(RecordingError::Damaged)
    }
}

/// Returns an archive's checksum and the text that it covers, or `None` if there's no checksum.
fn split_checksum(text: &str) -> Option<(&str, &str)> {
    let after_header = text.strip_prefix(VERSION)?.trim_start_matches(['\r', '\n']);
    let (checksum, body) = after_header.strip_prefix(CHECKSUM_PREFIX)?.split_once('\n')?;
    Some((checksum.trim(), body))
}

/// Splits an archive before each recording header. Returns the number of lines that precede each
/// branch, which error messages need, and the branch's text.
fn split_branches(text: &str) -> Vec<(usize, &str)> {
    let mut branches = Vec::new();
    let mut branch_first_line = 0;
    let mut branch_start = 0;
    let mut offset = 0;

    for (line_index, line) in text.split_inclusive('\n').enumerate() {
        let starts_next_branch = line_index > 0 && line.trim_end() == VERSION;
        if starts_next_branch {
            branches.push((branch_first_line, &text[branch_start..offset]));
            branch_first_line = line_index;
            branch_start = offset;
        }
        offset += line.len();
    }

    branches.push((branch_first_line, &text[branch_start..]));
    branches
}

/// Finds the optional line that says at which event a branch diverged from its recording.
fn find_divergence(branch_text: &str) -> Option<u64> {
    branch_text.lines().find_map(|line| line.strip_prefix(DIVERGENCE_PREFIX)?.trim().parse().ok())
}

/// Parses exactly `N` numbers that are separated by single spaces.
fn parse_numbers<const N: usize>(text: &str) -> Option<[u64; N]> {
    let numbers: Option<Vec<u64>> = text.split(' ').map(|word| word.parse().ok()).collect();
    numbers?.try_into().ok()
}

/// Parses an instant of the form `events micros`.
fn parse_instant(text: &str) -> Option<Instant> {
    let [events, micros] = parse_numbers(text)?;
    Some(Instant { events, at: Time::from_micros(micros) })
}

/// Parses an instant that may be followed by the number of actions performed by then.
fn parse_position(text: &str) -> Option<(Instant, Option<usize>)> {
    match parse_numbers(text) {
        Some([events, micros, actions_done]) => {
            let instant = Instant { events, at: Time::from_micros(micros) };
            Some((instant, Some(usize::try_from(actions_done).ok()?)))
        }
        None => Some((parse_instant(text)?, None)),
    }
}

impl fmt::Display for Archive {
    /// Writes the archive in the format that [`Archive::parse`] reads.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The checksum comes before the text that it covers, so we have to buffer that text.
        let mut body = String::new();
        for (keyword, line) in self.introduction.lines() {
            writeln!(body, "#: {keyword} {line}")?;
        }

        for (index, branch) in self.branches.iter().enumerate() {
            // The first branch shares the header at the top of the file.
            if index > 0 {
                writeln!(body, "{VERSION}")?;
            }
            write_branch_metadata(&mut body, branch)?;
            if Some(index) == self.compared {
                writeln!(body, "{COMPARED_LINE}")?;
            }
            if index == self.current {
                let play_state = if self.playing { "playing" } else { "paused" };
                writeln!(body, "#: speed {} {play_state}", self.speed.get())?;
            }
            branch.recording.write_lines(&mut body, self.simulation_version)?;
        }

        writeln!(f, "{VERSION}\n{CHECKSUM_PREFIX}{}", Digest::of(body.as_bytes()))?;
        f.write_str(&body)
    }
}

/// Writes the comment lines that hold everything about a branch except for its recording.
fn write_branch_metadata(out: &mut String, branch: &ArchivedBranch) -> fmt::Result {
    writeln!(out, "#: story {}", branch.name)?;
    if let Some((parent, forked_at)) = branch.left {
        writeln!(out, "#: left {parent} {}", forked_at.as_micros())?;
    }

    let ArchivedBranch { played, shown, .. } = branch;
    let actions_done = branch.done.map_or(String::new(), |count| format!(" {count}"));
    writeln!(out, "#: played {} {}", played.events, played.at.as_micros())?;
    writeln!(out, "#: shown {} {}{actions_done}", shown.events, shown.at.as_micros())?;

    if let Some(digest) = branch.digest {
        writeln!(out, "#: digest {digest}")?;
    }
    if let Some(event) = branch.differs_from {
        writeln!(out, "{DIVERGENCE_PREFIX}{event}")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn branch(name: &str, left: Option<(usize, Time)>, lines: &str) -> ArchivedBranch {
        let text = format!("{VERSION}\ncluster 3 seed 9\n{lines}");
        let recording = Recording::parse(&text).unwrap();
        let played = Instant { events: 900, at: Time::from_micros(9_000_000) };
        let shown = Instant { events: 300, at: Time::from_micros(2_500_000) };
        let (name, digest) = (name.to_string(), Some(Digest(77)));
        let (done, differs_from) = (left.map(|_| 1), left.map(|_| 250));
        ArchivedBranch { name, left, recording, played, shown, done, digest, differs_from }
    }

    /// Returns an archive with two branches, the second of which forks from the first at 1.5 s.
    fn archive() -> Archive {
        let branches = vec![
            branch("A", None, "at 1s 100 kill n1\nat 2s 200 set \"# a\" b"),
            branch(
                "what if",
                Some((0, Time::from_micros(1_500_000))),
                "at 1s 100 kill n1\nat 1.5s 150 heal",
            ),
        ];
        let speed = Speed::new(200);
        Archive { branches, current: 1, speed, playing: true, ..Archive::default() }
    }

    #[test]
    fn an_archive_round_trips_through_text() {
        let text = archive().to_string();
        assert_eq!(Archive::parse(&text), Ok(archive()));
    }

    #[test]
    fn the_compared_branch_is_saved_and_shown_after_the_current_one() {
        let comparing = Archive { compared: Some(0), ..archive() };
        assert_eq!(Archive::parse(&comparing.to_string()).as_ref(), Ok(&comparing));

        let shown = Archive::parse(&comparing.shown_side_by_side().to_string()).unwrap();

        let names = shown.compared_branches().unwrap().map(|branch| branch.name.as_str());
        assert_eq!(names, ["what if", "A"]);
    }

    #[test]
    fn an_archive_stores_times_in_microseconds() {
        let text = archive().to_string();

        let instants = "#: left 0 1500000\n#: played 900 9000000\n#: shown 300 2500000 1\n";
        assert!(text.contains(instants), "{text}");
    }

    #[test]
    fn parsing_tolerates_changed_line_endings_and_whitespace() {
        let text = archive().to_string();

        for saved in [
            text.replace('\n', "\r\n"),
            text.replace('\n', "\n\n"),
            text.replace('\n', " \n"),
            text.trim_end().to_string(),
            format!("\r\n{text}\r\n\r\n"),
        ] {
            assert_eq!(Archive::parse(&saved), Ok(archive()), "{saved}");
        }
    }

    #[test]
    fn an_archive_is_a_valid_script() {
        let text = archive().to_string();

        assert!(kvorum_script::parse_script(&text).is_ok());
    }

    #[test]
    fn an_archive_preserves_the_title_and_note() {
        // The second note looks like a recording's header, and the third has two lines.
        for (title, note) in [("A title", ""), ("", "# Kvorum recording, version 1"), ("a", "b\nc")]
        {
            let introduced = Archive { introduction: Introduction::new(title, note), ..archive() };
            let text = introduced.to_string();

            assert_eq!(Archive::parse(&text).as_ref(), Ok(&introduced));
            assert_eq!(introduced.shown_alone().introduction, introduced.introduction);
            assert!(kvorum_script::parse_script(&text).is_ok());
        }
    }

    #[test]
    fn a_plain_recording_parses_as_an_archive_with_one_branch() {
        let alone = Archive::parse(&archive().branches[0].recording.to_string()).unwrap();

        assert_eq!((alone.branches.len(), alone.branches[0].name.as_str()), (1, "A"));
        assert_eq!(alone.branches[0].shown.events, 200, "shown at its end");
    }

    #[test]
    fn a_truncated_archive_is_rejected() {
        let text = archive().to_string();

        // Cut the text after each line, from the third to the next-to-last.
        let whole_lines = text.match_indices('\n').map(|(at, _)| at + 1);
        for at in whole_lines.filter(|at| *at < text.len()).skip(2) {
            assert_eq!(Archive::parse(&text[..at]), Err(RecordingError::Damaged), "{at}");
        }
    }

    #[test]
    fn an_edited_archive_fails_its_checksum() {
        let text = archive().to_string();

        assert_eq!(
            Archive::parse(&text.replace("kill n1", "kill n2")),
            Err(RecordingError::Damaged)
        );
    }

    #[test]
    fn an_archive_without_a_checksum_can_be_edited_but_is_still_validated() {
        let text = archive().to_string();

        let edited: String = text
            .lines()
            .filter(|line| !line.contains("checksum"))
            .fold(String::new(), |text, line| text + &line.replace("kill n1", "kill n2") + "\n");
        assert!(
            Archive::parse(&edited).is_ok(),
            "without the checksum line the rest may be changed"
        );

        let error_after_replacing =
            |from: &str, to: &str| Archive::parse(&edited.replacen(from, to, 1)).err();

        // There's no branch 7 to fork from.
        assert_eq!(error_after_replacing("left 0", "left 7"), Some(RecordingError::Damaged));

        // Malformed lines are reported by number.
        assert_eq!(
            error_after_replacing("#: shown 300", "#: shown x"),
            Some(RecordingError::Line(4))
        );
        assert_eq!(
            error_after_replacing("#: left 0 ", "#: left 0 1 "),
            Some(RecordingError::Line(11))
        );

        // This event count is over the limit.
        assert_eq!(
            error_after_replacing("#: played 900", "#: played 99999999999"),
            Some(RecordingError::TooLarge(Limit::Events))
        );

        // Line 6 is the first branch's `cluster` command.
        assert!(matches!(
            error_after_replacing("seed 9", "seed x"),
            Some(RecordingError::Mistake(mistake)) if mistake.line == 6
        ));
    }

    #[test]
    fn an_oversized_archive_is_rejected() {
        assert_eq!(
            Archive::parse(&"x".repeat(MAX_ARCHIVE_BYTES + 1)),
            Err(RecordingError::TooLarge(Limit::Bytes))
        );
    }

    #[test]
    fn a_branch_name_is_trimmed_and_joined_into_one_line() {
        assert_eq!(normalize_branch_name("  what\nif  "), Some("what if".to_string()));
    }

    #[test]
    fn a_blank_branch_name_is_rejected() {
        assert_eq!(normalize_branch_name(" \t"), None);
    }

    #[test]
    fn a_branch_name_is_truncated_to_40_characters() {
        assert_eq!(
            normalize_branch_name(&"é".repeat(90)).map(|name| name.chars().count()),
            Some(40)
        );
    }
}
