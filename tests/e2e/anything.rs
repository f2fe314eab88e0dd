//! The page survives any input.

use driver::Outcome;
use driver::monkey::play::{Limit, StepSource};
use driver::monkey::{file, run_monkey};
use test_support::sweep;

#[tokio::test]
async fn a_monkey_finds_nothing() -> Outcome {
    let limit = Limit::Steps(sweep::size(50, 150));
    for seed in 1..=sweep::size(1, 3) {
        let report = run_monkey(&StepSource::Drawn { seed, limit }).await?;
        report.write(&file(&format!("monkey-{seed}.steps")))?;
        assert!(report.findings.is_empty(), "seed {seed}: {report}{}", report.again(seed));
    }
    Ok(())
}
