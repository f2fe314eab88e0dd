//! The export formats for other tools, and the steps of a run from which they are written.
//!
//! The tests read all these files with independent libraries. Nobody has opened them in a
//! spreadsheet program, in Jepsen or in ShiViz yet.

use std::borrow::Cow;
use std::fmt;

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Body, CallEvent, Flight};

use super::jepsen;
use crate::history::LogLine;
use crate::view::{MessageEnd, Sentence, type_of};

/// The maximum size of a file exported from the page, in bytes. Browsers and spreadsheets can still
/// open that much.
pub const MAX_EXPORT_BYTES: usize = 64 * 1024 * 1024;

/// A text format for exporting a run to other tools.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// The events, one sentence a line.
    Text,
    /// The events as a table, by RFC 4180.
    Csv,
    /// The clients' history, as Jepsen stores it.
    Jepsen,
    /// The messages with vector clocks, for ShiViz.
    ShiViz,
}

impl Format {
    pub const ALL: [Self; 4] = [Self::Text, Self::Csv, Self::Jepsen, Self::ShiViz];

    /// Its name on a command line.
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

    /// The file's purpose, in a sentence.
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

    /// Splits an exported text into its files, each with a label that distinguishes it; empty for a
    /// single file.
    pub fn files(self, text: &str) -> Vec<(String, &str)> {
        match self {
            Self::Text | Self::Csv | Self::ShiViz => vec![(String::new(), text)],
            Self::Jepsen => jepsen::registers(text)
                .into_iter()
                .map(|(key, history)| (key.trim_matches('"').to_string(), history))
                .collect(),
        }
    }
}

/// The file would exceed this limit, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooLong(pub usize);

impl fmt::Display for TooLong {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "this file would be larger than {} MB; go back to an earlier time and export the run \
             up to that point",
            self.0 / (1024 * 1024)
        )
    }
}

impl std::error::Error for TooLong {}

/// One event or action of a run, with the data that exports need.
#[derive(Debug)]
pub struct Step<'a> {
    pub at: Time,
    /// The message that a node or a client received.
    pub received: Option<ExportedMessage>,
    /// The step's sentences in the event log.
    pub told: Vec<NodeSentence>,
    /// The messages that were sent, in the order of their ids.
    pub sent: Vec<ExportedMessage>,
    /// The client operations that began or ended.
    pub calls: &'a [CallEvent],
}

/// A sentence of the event log, and the node that it is mainly about.
#[derive(Debug)]
pub struct NodeSentence {
    pub(crate) node: Option<NodeId>,
    pub(crate) sentence: Sentence,
}

impl NodeSentence {
    pub fn of(line: LogLine<'_>) -> Self {
        Self { node: line.node(), sentence: line.sentence() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExportedMessage {
    pub id: u64,
    /// `AppendEntries`, `request`.
    pub kind: Cow<'static, str>,
    pub from: MessageEnd,
    pub to: MessageEnd,
}

impl ExportedMessage {
    pub(crate) fn of(flight: &Flight) -> Self {
        let own = if let Body::Program(message) = &flight.body { type_of(message) } else { None };
        let kind = own.map_or(flight.body.kind().name().into(), Cow::Owned);
        Self { id: flight.id.0, kind, from: flight.from.into(), to: flight.to.into() }
    }
}

/// Seconds with all their decimals: `2.784012`.
pub(crate) fn seconds(at: Time) -> String {
    let micros = at.as_micros();
    format!("{}.{:06}", micros / 1_000_000, micros % 1_000_000)
}
