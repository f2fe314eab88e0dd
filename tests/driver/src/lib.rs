//! Drives browsers for Kvorum's tests: the release page as a user meets it.
//!
//! A [`Window`] opens the page in Chromium, on a [`Site`] of its own, and gives the test a
//! [`Page`]. Its elements are found by role and accessible name. Firefox and WebKit, for which
//! [`engines`] starts the drivers, show the same [`Page`].
//!
//! # Design
//!
//! In Chromium a script in the page (`accessibility.js`) finds an element by the role and the name
//! that the browser computes for screen readers. This takes one command of the driver instead of
//! ten. In the other engines the role comes from WebDriver and the name from the text of the page
//! (`engines/roles.rs`).
//!
//! The page moves while it plays, so Chromium's clicks are checked: one that misses its element is
//! hidden from the page and repeated.
//!
//! A browser serves one test after the other. Each test has its own port, and therefore its own
//! storage. A browser in which a test has failed is closed. A driver, its browser and its screen
//! are process groups that end with the tests, even if the tests are interrupted (`process.rs`).

mod chromium;
mod cluster;
pub mod code;
pub mod counterexample_search;
pub mod engines;
mod failures;
mod fast_forward;
pub mod files;
pub mod handout;
pub mod hub;
mod input;
pub mod lab;
pub mod layout;
pub mod monkey;
mod page;
mod process;
pub mod serve;
mod site;
pub mod states;
pub mod stories;
mod translator;

pub use chromium::{Scheme, Window, draw_whole_windows};
pub use hub::Hub;
pub use page::{Outcome, Page};
pub use site::{HoldMode, Site};
pub use translator::Translator;
