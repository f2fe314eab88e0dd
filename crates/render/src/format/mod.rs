//! Formats numbers, times, and node states as text, and parses the app's URL parameters. None of
//! this needs a browser, so it's also built and tested natively.

pub mod address;
pub mod clock;
pub mod columns;
pub mod decimals;
pub mod durations;
pub mod glossary;
pub mod markup;
pub mod sentences;
pub mod words;
