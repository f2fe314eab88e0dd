//! Monkey testing: the app survives random input.

use driver::Outcome;
use driver::monkey::play::{SessionLimit, StepSource};
use driver::monkey::{output_path, run_monkey};
use test_support::sweep;

#[tokio::test]
#[ignore = "thorough"]
async fn random_input_causes_no_errors() -> Outcome {
    let limit = SessionLimit::Steps(sweep::size(50, 150));
    for seed in 1..=sweep::size(1, 3) {
        let report = run_monkey(&StepSource::Random { seed, limit }).await?;
        report.save_steps(&output_path(&format!("monkey-{seed}.steps")))?;

        assert!(
            report.findings.is_empty(),
            "seed {seed}: {report}{}",
            report.reproduction_commands(seed)
        );
    }
    Ok(())
}
