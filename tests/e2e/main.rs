//! End-to-end tests that run a release build of the app in Chromium.
//!
//! The tests find elements by role and accessible name, as a screen reader would. Use
//! `cargo xtask test e2e` to build the app and run them. They need these environment variables:
//!
//! - `KVORUM_PROGRAMS` is the folder that contains Kvorum's binaries.
//! - `KVORUM_DIST` is the folder that contains the release build of the app.
//! - `CHROMIUM` and `CHROMEDRIVER` are the paths to the browser and its driver.
//! - `KVORUM_AXE` is the path to the axe-core script.
//!
//! CI runs only the main scenarios. Mark any other test with `#[ignore = "thorough"]`, which leaves
//! it to a step such as `cargo xtask test e2e-course`.
//!
//! Everything else, including the web server, runs inside the test process.

mod binary;
mod cluster;
mod code;
mod course;
mod driver_retries;
mod host;
mod lab;
mod looks;
mod monkey;
mod page;
mod runs;
mod trunk;
