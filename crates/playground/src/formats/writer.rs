//! Passes the steps of a run to the format that is exported.

use super::export::{Format, Step};
use super::{event_list, jepsen, shiviz};

/// Writes a file of one format, step by step.
#[derive(Debug)]
pub(crate) enum Writer {
    Text(String),
    Csv(String),
    Jepsen(jepsen::ClientHistory),
    ShiViz(shiviz::MessageLog),
}

impl Writer {
    pub(crate) fn new(format: Format) -> Self {
        match format {
            Format::Text => Self::Text(String::new()),
            Format::Csv => Self::Csv(event_list::CSV_HEADER.to_string()),
            Format::Jepsen => Self::Jepsen(jepsen::ClientHistory::default()),
            Format::ShiViz => Self::ShiViz(shiviz::MessageLog::default()),
        }
    }

    pub(crate) fn take(&mut self, step: &Step<'_>) {
        match self {
            Self::Text(text) => event_list::write_lines(text, &step.told),
            Self::Csv(text) => event_list::write_rows(text, &step.told),
            Self::Jepsen(history) => history.take(step.at, step.calls),
            Self::ShiViz(log) => log.take(step),
        }
    }

    /// The text written so far.
    pub(crate) fn text(&self) -> String {
        match self {
            Self::Text(text) | Self::Csv(text) => text.clone(),
            Self::Jepsen(history) => history.text(),
            Self::ShiViz(log) => log.text().to_string(),
        }
    }

    /// Its length, in bytes.
    pub(crate) fn len(&self) -> usize {
        match self {
            Self::Text(text) | Self::Csv(text) => text.len(),
            Self::Jepsen(history) => history.len(),
            Self::ShiViz(log) => log.text().len(),
        }
    }
}
