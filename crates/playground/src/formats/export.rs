//! The formats for exporting a run to other tools, and the data from which they're written.
//!
//! The tests parse all of these formats with independent libraries, but nobody has opened them in a
//! spreadsheet program, Jepsen, or ShiViz yet.

use std::borrow::Cow;

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Body, CallEvent, Flight};

use super::jepsen;
use crate::history::LogLine;
use crate::view::{MessageEnd, Sentence, type_of};

/// The maximum size of a file that the app exports, in bytes. Browsers and spreadsheets can still
/// open a file this large.
pub const MAX_EXPORT_BYTES: usize = 64 * 1024 * 1024;

/// A text format for exporting a run to other tools.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// The events, with one sentence per line.
    Text,
    /// The events as a table, following RFC 4180.
    Csv,
    /// The clients' history, as Jepsen stores it.
    Jepsen,
    /// The messages with vector clocks, for ShiViz.
    ShiViz,
}

impl Format {
    pub const ALL: [Self; 4] = [Self::Text, Self::Csv, Self::Jepsen, Self::ShiViz];

    /// The format's name on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Text => "text",
            Self::Csv => "csv",
            Self::Jepsen => "jepsen",
            Self::ShiViz => "shiviz",
        }
    }

    /// The file extension, without the dot.
    pub const fn extension(self) -> &'static str {
        match self {
            Self::Text => "txt",
            Self::Csv => "csv",
            Self::Jepsen => "edn",
            Self::ShiViz => "log",
        }
    }

    /// A short description of the file's contents.
    pub const fn title(self) -> &'static str {
        match self {
            Self::Text => "Events as text",
            Self::Csv => "Events as a table",
            Self::Jepsen => "Client history",
            Self::ShiViz => "Messages",
        }
    }

    /// A sentence that tells the user what the file is good for.
    pub const fn purpose(self) -> &'static str {
        match self {
            Self::Text => "The main events, one sentence per line, for reading or quoting.",
            Self::Csv => "Every event, including minor ones, for use in a spreadsheet or script.",
            Self::Jepsen => {
                "Requests and responses in EDN for Jepsen’s checkers, with one file per key."
            }
            Self::ShiViz => {
                "All messages between nodes and clients, with vector clocks for ShiViz."
            }
        }
    }

    /// Splits an exported text into files, and returns the label and contents of each. A Jepsen
    /// history has one file per key, labeled with that key. The other formats have a single file
    /// with an empty label.
    pub fn files(self, text: &str) -> Vec<(String, &str)> {
        match self {
            Self::Text | Self::Csv | Self::ShiViz => vec![(String::new(), text)],
            Self::Jepsen => jepsen::split_by_key(text)
                .into_iter()
                .map(|(key, history)| (key.trim_matches('"').to_string(), history))
                .collect(),
        }
    }
}

/// The error for an export that would exceed the size limit. It holds the limit, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "this file would be larger than {} MiB; go back to an earlier time and export the run up to \
     that point",
    .0 / (1024 * 1024)
)]
pub struct TooLong(pub usize);

/// One event or action of a run, with the data that exports need.
#[derive(Debug)]
pub struct Step<'a> {
    pub at: Time,
    /// The message that a node or a client received in this step.
    pub received: Option<ExportedMessage>,
    /// The sentences that this step added to the event log.
    pub sentences: Vec<NodeSentence>,
    /// The messages that were sent, in the order of their IDs.
    pub sent: Vec<ExportedMessage>,
    /// The client operations that began or ended.
    pub calls: &'a [CallEvent],
}

/// A sentence from the event log, and the node that it's mainly about.
#[derive(Debug)]
pub struct NodeSentence {
    pub(crate) node: Option<NodeId>,
    pub(crate) sentence: Sentence,
}

impl NodeSentence {
    /// Formats a line of the event log as a sentence.
    pub fn of(line: LogLine<'_>) -> Self {
        Self { node: line.node(), sentence: line.sentence() }
    }
}

/// A message as it appears in an export, without its contents.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExportedMessage {
    pub id: u64,
    /// The message's type, such as `AppendEntries` or `request`.
    pub kind: Cow<'static, str>,
    pub from: MessageEnd,
    pub to: MessageEnd,
}

impl ExportedMessage {
    /// Describes a message in flight. A program's message uses the type that the program gave it,
    /// if it has one.
    pub(crate) fn of(flight: &Flight) -> Self {
        let program_type = match &flight.body {
            Body::Program(message) => type_of(message),
            _ => None,
        };
        let kind = program_type.map_or(flight.body.kind().name().into(), Cow::Owned);
        Self { id: flight.id.0, kind, from: flight.from.into(), to: flight.to.into() }
    }
}

/// Formats a time in seconds with all six decimal places, such as `2.784012`.
pub(crate) fn format_seconds(at: Time) -> String {
    let micros = at.as_micros();
    format!("{}.{:06}", micros / 1_000_000, micros % 1_000_000)
}
