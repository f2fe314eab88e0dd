//! Sentences with what stands out in them: names, code, what was found, and words that are explained.

pub(crate) mod marked_text;
pub(crate) mod word;
