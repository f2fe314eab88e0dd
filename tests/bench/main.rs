//! Tools for taking measurements and screenshots.
//!
//! These aren't run as tests. Instead, `cargo xtask bench`, `cargo xtask monkey`, and
//! `cargo xtask screenshots` start this binary with an argument that selects a tool. The tools
//! share one binary to avoid linking all of Kvorum separately for each of them.

mod catch_up;
mod common;
mod film;
mod first_screen;
mod frames;
mod grading;
mod handout;
mod lab;
mod monkey;
mod screenshots;
mod searches;
mod serve;
mod slides;
mod store;
#[cfg(target_os = "linux")]
mod store_speed;
mod tutorial;

use driver::Outcome;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome {
    driver::always_render_full_viewport();
    match std::env::args().nth(1).as_deref() {
        Some("catch-up") => catch_up::run()?,
        Some("frames") => frames::run().await?,
        Some("grading") => grading::run().await?,
        Some("handout") => handout::run().await?,
        Some("lab") => lab::run().await?,
        Some("monkey") => monkey::run().await?,
        Some("screenshots") => screenshots::run().await?,
        Some("searches") => searches::run().await?,
        Some("serve") => serve::run().await?,
        Some("slides") => slides::run().await?,
        Some("store") => store::run().await?,
        #[cfg(target_os = "linux")]
        Some("store-speed") => store_speed::run()?,
        _ => {
            return Err(
                "Name one of catch-up, frames, grading, handout, lab, monkey, screenshots, \
                 searches, serve, slides, store, and (on Linux) store-speed."
                    .into(),
            );
        }
    }
    Ok(())
}
