//! Sentences with markup: node names, code, search matches and glossary terms.

pub(crate) mod citation;
pub(crate) mod glossary_term;
pub(crate) mod marked_text;

use kvorum_playground::view::EntryView;
use kvorum_render::format::words::safety_words;

/// Describes a log entry, for a tooltip or a screen reader.
pub(crate) fn describe_entry(EntryView { index, term, what, safety }: &EntryView) -> String {
    format!("Entry {index}, term {term}: {what} ({})", safety_words(*safety))
}
