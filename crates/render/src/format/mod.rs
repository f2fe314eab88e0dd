//! Formats numbers, times and states, and parses the page's URL parameters. Uses no browser, so it
//! is built and tested natively too.

pub mod address;
pub mod clock;
pub mod columns;
pub mod decimals;
pub mod durations;
pub mod glossary;
pub mod sentences;
pub mod words;
