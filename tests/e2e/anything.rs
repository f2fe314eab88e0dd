//! The page survives any input.

use driver::Outcome;
use driver::monkey::play::{Limit, StepSource};
use driver::monkey::{file, run_monkey};

/// Each seed takes a few seconds.
const SEEDS: [u64; 3] = [1, 2, 3];
const STEPS: usize = 150;

#[tokio::test]
async fn a_monkey_finds_nothing() -> Outcome {
    for seed in SEEDS {
        let report = run_monkey(&StepSource::Drawn { seed, limit: Limit::Steps(STEPS) }).await?;
        report.write(&file(&format!("monkey-{seed}.steps")))?;
        assert!(report.findings.is_empty(), "seed {seed}: {report}{}", report.again(seed));
    }
    Ok(())
}
