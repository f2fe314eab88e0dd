//! End to end: the built page in a real browser, used as users and screen readers do, by role and
//! accessible name.
//!
//! `cargo xtask test e2e` builds the page and runs these tests. They need `KVORUM_PROGRAMS` (the
//! folder of the binaries), `KVORUM_DIST` (the folder of the release page), `CHROMIUM`,
//! `CHROMEDRIVER` and `KVORUM_AXE` (the path of axe-core's script). Everything else, such as the
//! web server, runs in this process.

mod anything;
mod cluster;
mod code;
mod course;
mod host;
mod lab;
mod looks;
mod page;
mod runs;
mod waiting;
