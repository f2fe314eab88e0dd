//! What appears on top of the other regions: notices, the projector's spotlight, and the
//! placeholders for parts that are still loading.

pub(super) mod notices;
pub(super) mod placeholders;
pub(super) mod projector;
