//! The time and memory that a worker may use.

use std::num::NonZeroU32;
use std::{env, fmt};

use anyhow::{Result, anyhow};

const STEP_VARIABLE: &str = "KVORUM_STEP_SECONDS";
const MEMORY_VARIABLE: &str = "KVORUM_MEMORY_MB";

/// The longest step that the engine allows takes less than a second.
const STEP_SECONDS: u32 = 10;

/// The memory of a worker with one thread, and what each further thread adds.
const MEMORY_MB: u32 = 1_000;
const THREAD_MEMORY_MB: u32 = 100;

#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub(super) step_seconds: u32,
    pub(super) memory_mb: u32,
}

impl Limits {
    /// The limits for a worker with so many threads, unless the environment sets others.
    pub fn from_env(threads: usize) -> Result<Self> {
        let further = u32::try_from(threads.saturating_sub(1)).unwrap_or(u32::MAX);
        let memory_mb = further.saturating_mul(THREAD_MEMORY_MB).saturating_add(MEMORY_MB);
        Ok(Self {
            step_seconds: variable(STEP_VARIABLE, STEP_SECONDS)?,
            memory_mb: variable(MEMORY_VARIABLE, memory_mb)?,
        })
    }
}

fn variable(name: &str, default: u32) -> Result<u32> {
    let Some(text) = env::var_os(name).filter(|text| !text.is_empty()) else { return Ok(default) };
    let text = text.to_string_lossy();
    let number = text.parse().map(NonZeroU32::get);
    number.map_err(|_| anyhow!("{name} must be a whole number above 0, not `{text}`."))
}

/// A limit that a worker has exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Breach {
    /// `handler` is the program's function that was running; `None` while the program was being
    /// loaded.
    Time {
        handler: Option<&'static str>,
        seconds: u32,
    },
    Memory {
        megabytes: u32,
    },
}

impl fmt::Display for Breach {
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
