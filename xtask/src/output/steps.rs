//! Numbered steps: one line when a step begins, and another with its duration. A failure names its
//! step.

#![expect(
    clippy::disallowed_methods,
    reason = "how long a step took is for people, and decides nothing"
)]

use std::cell::Cell;
use std::time::Instant;

use anyhow::{Context, Result};

pub(crate) struct Steps {
    total: usize,
    begun: Cell<usize>,
    started: Instant,
}

impl Steps {
    pub(crate) fn new(total: usize) -> Self {
        Self { total, begun: Cell::new(0), started: Instant::now() }
    }

    /// Runs a step, announced as `[2/9] title`.
    pub(crate) fn run<T>(&self, title: &str, work: impl FnOnce() -> Result<T>) -> Result<T> {
        self.begun.update(|begun| begun + 1);
        let place = format!("[{}/{}]", self.begun.get(), self.total);
        println!("{place} {title}");
        let started = Instant::now();
        let value = work().with_context(|| format!("Step {place} failed: {title}."))?;
        println!("{place} done in {:.1} s", started.elapsed().as_secs_f64());
        Ok(value)
    }

    /// The closing line, after the last step.
    pub(crate) fn finish(self) {
        assert_eq!(self.begun.get(), self.total, "every announced step runs exactly once");
        println!("all {} steps done in {:.1} s", self.total, self.started.elapsed().as_secs_f64());
    }
}

#[cfg(test)]
mod tests {
    use anyhow::bail;

    use super::*;

    #[test]
    fn a_failure_names_its_step() {
        let failed = Steps::new(3).run("one", || -> Result<()> { bail!("It is broken.") });
        assert_eq!(failed.unwrap_err().to_string(), "Step [1/3] failed: one.");
    }
}
