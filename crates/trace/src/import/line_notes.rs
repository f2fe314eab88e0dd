//! Counts the lines that were left out or corrected, so that the notes of an import can mention
//! them.

use std::collections::BTreeMap;

use kvorum_determinism::text::counts::counted;

use super::statement::SourceLine;
use super::{LogFile, lines};

/// The way in which a reader changed or skipped a line that it recognized.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Treatment {
    Cut,
    NoWriter,
    NoGroup,
    Repeated,
    Dated,
    Moved,
}

/// The lines with one treatment.
#[derive(Debug)]
struct Tally<'a> {
    count: u64,
    first: SourceLine<'a>,
    /// The file and the number of the last line, which may have several statements.
    last: (usize, usize),
}

#[derive(Debug, Default)]
pub(super) struct LineNotes<'a>(BTreeMap<Treatment, Tally<'a>>);

impl<'a> LineNotes<'a> {
    pub(super) fn add(&mut self, treatment: Treatment, place: SourceLine<'a>) {
        let last = (place.file, place.line);
        let tally = self.0.entry(treatment).or_insert(Tally { count: 1, first: place, last });
        tally.count += u64::from(std::mem::replace(&mut tally.last, last) != last);
    }

    pub(super) fn sentences(&self, files: &[LogFile<'_>]) -> Vec<String> {
        let sentence = |(treatment, tally): (&Treatment, &Tally<'_>)| {
            let (verb, detail) = match treatment {
                Treatment::Cut => ("Skipped", "that had been cut off"),
                Treatment::NoWriter => ("Skipped", "from an unknown node"),
                Treatment::NoGroup => ("Skipped", "from an unknown Raft group"),
                Treatment::Repeated => ("Skipped", "that had already appeared"),
                Treatment::Dated => {
                    ("Used nearby lines to date", "with a missing or incomplete date")
                }
                Treatment::Moved => ("Moved", "because parts of the file are out of order"),
            };
            let (count, first) = (counted(tally.count, "line", "lines"), tally.first);
            format!("{verb} {count} {detail}, beginning with {}", lines::quoted(first, files))
        };
        self.0.iter().map(sentence).collect()
    }
}
