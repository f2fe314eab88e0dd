//! The size of *sweeps*: tests that repeat one check over many seeds, orders, screens or planted
//! bugs.
//!
//! They are small unless `KVORUM_SWEEPS` is `full`, as under `cargo xtask test thorough`. A seed
//! that has found a bug belongs to both sizes.

use std::env;

/// Whether sweeps have their full size.
///
/// # Panics
/// If the setting is mistyped, since a small run would then pass for a full one.
pub fn is_full() -> bool {
    match env::var("KVORUM_SWEEPS").unwrap_or_default().as_str() {
        "" | "small" => false,
        "full" => true,
        other => panic!("KVORUM_SWEEPS is `{other}`, but must be `small` or `full`"),
    }
}

/// Chooses between the two sizes of a sweep.
pub fn size<T>(small: T, full: T) -> T {
    if is_full() { full } else { small }
}

/// All items at the full size, and otherwise the first and every `step`th after it.
pub fn sample<T>(step: usize, items: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    items.into_iter().step_by(size(step, 1))
}
