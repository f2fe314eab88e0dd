//! Counts the lines that were skipped or corrected, so that an import's notes can report them.

use std::collections::BTreeMap;

use kvorum_determinism::text::counts::counted;

use super::statement::SourceLine;
use super::{LogFile, lines};

/// How and why a recognized line was skipped or corrected. The notes appear in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum LineCorrection {
    Truncated,
    UnknownNode,
    UnknownGroup,
    /// Skipped because it appears twice in overlapping logs.
    Duplicate,
    /// Its date was taken from nearby lines.
    DateInferred,
    /// Moved because parts of its file are out of order.
    Moved,
    /// Its commit index is lower than the node's previous one, as it would be after a restart.
    UnloggedRestart,
}

/// The lines that were skipped or corrected in the same way.
#[derive(Debug)]
struct Tally<'a> {
    count: u64,
    first: SourceLine<'a>,
    /// The file index and line number of the line that was counted last.
    last: (usize, usize),
}

#[derive(Debug, Default)]
pub(super) struct LineNotes<'a>(BTreeMap<LineCorrection, Tally<'a>>);

impl<'a> LineNotes<'a> {
    /// Counts a line as skipped or corrected. A line can have several statements, so consecutive
    /// calls for the same line count only once.
    pub(super) fn add(&mut self, correction: LineCorrection, source_line: SourceLine<'a>) {
        let location = (source_line.file, source_line.line);
        let new_tally = Tally { count: 1, first: source_line, last: location };
        let tally = self.0.entry(correction).or_insert(new_tally);
        if tally.last != location {
            tally.last = location;
            tally.count += 1;
        }
    }

    /// Returns a note for each kind of correction, with the number of lines and the first of them.
    pub(super) fn sentences(&self, files: &[LogFile<'_>]) -> Vec<String> {
        let sentence = |(correction, tally): (&LineCorrection, &Tally<'_>)| {
            let (verb, detail) = match correction {
                LineCorrection::Truncated => ("Skipped", "that had been cut off"),
                LineCorrection::UnknownNode => ("Skipped", "from an unknown node"),
                LineCorrection::UnknownGroup => ("Skipped", "from an unknown Raft group"),
                LineCorrection::Duplicate => ("Skipped", "that had already appeared"),
                LineCorrection::DateInferred => {
                    ("Used nearby lines to date", "with a missing or incomplete date")
                }
                LineCorrection::Moved => ("Moved", "because parts of the file are out of order"),
                LineCorrection::UnloggedRestart => {
                    ("Didn't check", "with a lower commit index, which a restart would explain")
                }
            };
            let count = counted(tally.count, "line", "lines");
            let first_line = lines::quote(tally.first, files);
            format!("{verb} {count} {detail}, beginning with {first_line}")
        };
        self.0.iter().map(sentence).collect()
    }
}
