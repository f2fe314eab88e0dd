//! Helpers that several of the tools share.

use std::env;

use serde_json::{Map, Value};

/// Results by name. A tool prints them as one line of JSON, which `cargo xtask bench` reads.
pub(crate) type Report = Map<String, Value>;

/// Whether `name` is in the comma-separated list in an environment variable. If the variable isn't
/// set, every name is selected.
pub(crate) fn is_selected(variable: &str, name: &str) -> bool {
    let Ok(list) = env::var(variable) else { return true };
    list.split(',').any(|selected| selected == name)
}

/// Returns the numbers in a JSON array, or an empty list for any other value.
pub(crate) fn numbers_in(array: &Value) -> Vec<f64> {
    array.as_array().into_iter().flatten().filter_map(Value::as_f64).collect()
}

/// Returns the 95th percentile, or `None` if there are no samples.
pub(crate) fn p95(mut samples: Vec<f64>) -> Option<f64> {
    samples.sort_by(f64::total_cmp);
    samples.get(samples.len() * 95 / 100).copied()
}

pub(crate) fn median(mut samples: Vec<u64>) -> u64 {
    samples.sort_unstable();
    samples[samples.len() / 2]
}
