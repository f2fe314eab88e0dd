//! Sentences with markup: node names, code, search matches and glossary terms.

pub mod marked_text;
pub mod word;
