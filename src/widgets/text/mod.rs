//! Sentences with what stands out in them: names, code, what was found, and words that are explained.

pub mod marked_text;
pub mod word;
