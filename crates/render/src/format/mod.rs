//! Texts of numbers, times and states, and how an address asks the page to begin. Knows no browser: it is built and
//! tested natively too.

pub mod address;
pub mod clock;
pub mod decimals;
pub mod durations;
pub mod glossary;
pub mod sentences;
pub mod words;
