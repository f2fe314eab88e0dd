//! Prints the numbered steps of a task, with one line when a step starts and another when it ends.

#![expect(
    clippy::disallowed_methods,
    reason = "durations are only reported, and no result depends on them"
)]

use std::cell::Cell;
use std::time::Instant;

use anyhow::{Context, Result};

/// Numbers and times the steps of a task.
pub(crate) struct Steps {
    total: usize,
    steps_started: Cell<usize>,
    started_at: Instant,
}

impl Steps {
    pub(crate) fn new(total: usize) -> Self {
        Self { total, steps_started: Cell::new(0), started_at: Instant::now() }
    }

    /// Announces the next step as `[2/9] title`, runs it, and prints how long it took. If the step
    /// fails, the error says which one it was.
    pub(crate) fn run<T>(&self, title: &str, work: impl FnOnce() -> Result<T>) -> Result<T> {
        self.steps_started.update(|count| count + 1);
        let label = format!("[{}/{}]", self.steps_started.get(), self.total);
        println!("{label} {title}");

        let started_at = Instant::now();
        let value = work().with_context(|| format!("Step {label} failed: {title}."))?;
        println!("{label} done in {:.1} s", started_at.elapsed().as_secs_f64());
        Ok(value)
    }

    /// Prints the total time. Call this after the last step.
    pub(crate) fn finish(self) {
        assert_eq!(self.steps_started.get(), self.total, "every announced step runs exactly once");
        let seconds = self.started_at.elapsed().as_secs_f64();
        println!("all {} steps done in {seconds:.1} s", self.total);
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
