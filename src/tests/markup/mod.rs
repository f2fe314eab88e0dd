//! The page's logic and markup, without a browser.

mod card;
mod logic;
mod picture;
