//! Browser automation for testing a release build of the app from the user's point of view.
//!
//! Start with [`Window`], which opens the app in Chromium on its own [`Site`] and gives the test a
//! [`Page`]. Tests find elements on the page by role and accessible name. The [`engines`] module
//! starts the drivers for Firefox and WebKit, which you control through the same [`Page`] type.
//!
//! # Design
//!
//! In Chromium, an injected script (`accessibility.js`) finds elements using the roles and names
//! that the browser computes for screen readers. This reduces a lookup from ten WebDriver commands
//! to one. In the other browsers, `engines/roles.rs` gets the role from WebDriver and works out the
//! name from the page's text.
//!
//! Elements can move during playback, so clicks in Chromium are verified. If a click misses its
//! target, the driver intercepts it before the app sees it and tries again.
//!
//! Browsers are reused from one test to the next, but a browser is closed if a test fails in it.
//! Each test gets its own port, which keeps its browser storage separate. Drivers, browsers, and
//! virtual displays run in process groups that are shut down when the tests finish or are
//! interrupted (see `process.rs`).

mod chromium;
mod cluster;
pub mod code;
pub mod counterexample_search;
pub mod engines;
mod failures;
mod fast_forward;
pub mod files;
pub mod handout;
mod input;
pub mod lab;
pub mod layout;
pub mod monkey;
mod page;
mod process;
pub mod serve;
pub mod server;
mod site;
pub mod states;
pub mod stories;
mod translator;

pub use chromium::{ColorScheme, Window, always_render_full_viewport, start_chromedriver};
pub use page::{Outcome, Page};
pub use server::KvorumServer;
pub use site::{HoldMode, Site};
pub use translator::Translator;
