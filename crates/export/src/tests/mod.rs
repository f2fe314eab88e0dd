//! Tests of what the exported pictures show.

mod pictures;
mod slides;
