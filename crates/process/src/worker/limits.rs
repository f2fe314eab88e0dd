//! The limits on a worker's time and memory, and the messages for exceeding them.

use std::num::NonZeroU32;
use std::{env, fmt};

use anyhow::{Result, anyhow};

const STEP_VARIABLE: &str = "KVORUM_STEP_SECONDS";
const MEMORY_VARIABLE: &str = "KVORUM_MEMORY_MB";

/// This is generous, since the longest step that the engine allows takes less than a second.
const DEFAULT_STEP_SECONDS: u32 = 10;

/// The default memory limit for a worker with one thread, and the amount added per extra thread.
const BASE_MEMORY_MB: u32 = 1_000;
const EXTRA_THREAD_MEMORY_MB: u32 = 100;

#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub(super) step_seconds: u32,
    pub(super) memory_mb: u32,
}

impl Limits {
    /// Reads the limits from the environment. The default memory limit grows with `threads`.
    pub fn from_env(threads: usize) -> Result<Self> {
        let extra_threads = u32::try_from(threads.saturating_sub(1)).unwrap_or(u32::MAX);
        let memory_mb =
            extra_threads.saturating_mul(EXTRA_THREAD_MEMORY_MB).saturating_add(BASE_MEMORY_MB);
        Ok(Self {
            step_seconds: limit_from_env(STEP_VARIABLE, DEFAULT_STEP_SECONDS)?,
            memory_mb: limit_from_env(MEMORY_VARIABLE, memory_mb)?,
        })
    }
}

/// Parses the environment variable `name` as a positive number, or returns `default` if it's empty.
fn limit_from_env(name: &str, default: u32) -> Result<u32> {
    let Some(text) = env::var_os(name).filter(|text| !text.is_empty()) else { return Ok(default) };
    let text = text.to_string_lossy();
    let number = text.parse().map(NonZeroU32::get);
    number.map_err(|_| anyhow!("{name} must be a whole number above 0, not `{text}`."))
}

/// A limit that a worker has exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExceededLimit {
    /// A step took too long. `handler` names the program's function that was running, or is `None`
    /// if the program was being loaded.
    Time {
        handler: Option<&'static str>,
        seconds: u32,
    },
    Memory {
        megabytes: u32,
    },
}

impl fmt::Display for ExceededLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("The program was stopped because ")?;
        let variable = match self {
            Self::Time { handler: Some(name), seconds } => {
                write!(f, "a call to `{name}` took more than {seconds} s.")?;
                STEP_VARIABLE
            }
            Self::Time { handler: None, seconds } => {
                write!(f, "loading it took more than {seconds} s.")?;
                STEP_VARIABLE
            }
            Self::Memory { megabytes } => {
                write!(f, "running it took more than {megabytes} MB of memory.")?;
                MEMORY_VARIABLE
            }
        };
        write!(f, " Set {variable} to change this limit.")
    }
}
