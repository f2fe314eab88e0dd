//! Sentences with markup: node names, code, search matches and glossary terms.

pub(crate) mod marked_text;
pub(crate) mod word;
