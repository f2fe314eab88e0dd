//! Sentences with markup: node names, code, search matches and glossary terms.

pub(crate) mod glossary_term;
pub(crate) mod marked_text;
