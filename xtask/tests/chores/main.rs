//! The development commands, as people and CI start them.

#[cfg(target_os = "linux")]
mod ci_cache;
mod words;
