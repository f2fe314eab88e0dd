//! Sets the size of *sweeps*, which are tests that repeat one check over many seeds, orders,
//! screens, or planted bugs.
//!
//! Sweeps are small unless `KVORUM_SWEEPS` is `full`, as it is under `cargo xtask test thorough`.
//! If a seed has ever found a bug, include it in both sizes.

use std::env;

/// Whether sweeps should run at full size.
///
/// # Panics
/// If `KVORUM_SWEEPS` is mistyped, because a small run could then be mistaken for a full one.
pub fn is_full() -> bool {
    match env::var("KVORUM_SWEEPS").unwrap_or_default().as_str() {
        "" | "small" => false,
        "full" => true,
        other => panic!("KVORUM_SWEEPS is `{other}`, but must be `small` or `full`"),
    }
}

/// Returns `full` if sweeps are running at full size, and `small` otherwise.
pub fn size<T>(small: T, full: T) -> T {
    if is_full() { full } else { small }
}

/// Yields all the items in a full sweep. A small one gets every `step`th, starting with the first.
pub fn sample<T>(step: usize, items: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    items.into_iter().step_by(size(step, 1))
}
