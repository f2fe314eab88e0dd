//! Lints and type-checks JavaScript and Python. The tools search the folders, so a new file is
//! checked without being listed.

use anyhow::Result;

use super::log::StepLog;
use crate::tools::Toolbox;

const CHECKS: [(&str, &[&str]); 4] = [
    ("eslint", &["--config", "xtask/lint/eslint.config.cjs", "--max-warnings=0", "."]),
    ("tsc", &["--project", "xtask/lint"]),
    ("ruff", &["check", "--config", "xtask/lint/ruff.toml", "--no-cache", "."]),
    ("pyright", &["--warnings", "content"]),
];

/// Continues after a failed check, so that one run prints all findings.
pub(super) fn check(toolbox: &Toolbox, log: &mut StepLog) -> Result<()> {
    let results =
        CHECKS.map(|(program, arguments)| log.run(toolbox.command(program)?.args(arguments)));
    results.into_iter().collect()
}
