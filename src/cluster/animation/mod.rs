//! Advances the cluster's clock and draws the messages that travel between the cards.

pub(crate) mod detail_scheduler;
pub(crate) mod frame_scheduler;
pub(crate) mod renderer;
pub(crate) mod sprite_cache;
pub(crate) mod ticker;
