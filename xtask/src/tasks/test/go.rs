//! Lints the Go of the repository: the harness of labs, and the small labs of the tests.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};

use super::log::StepLog;
use crate::tools::{Toolbox, output};

const HARNESS: &str = "crates/lab/harness";
const LABS: &str = "tests/labs";

pub(super) fn lint(toolbox: &Toolbox, log: &mut StepLog) -> Result<()> {
    let untidy = output(toolbox.command("gofmt")?.args(["-l", HARNESS, LABS]))?;
    ensure!(untidy.trim().is_empty(), "Run `gofmt -w` on these files:\n{untidy}");
    // The labs import the harness's packages as their own, so one module gets them all.
    let (root, module) = (toolbox.root(), toolbox.target()?.join("go-vet"));
    if module.exists() {
        fs::remove_dir_all(&module)?;
    }
    let labs = root.join(LABS);
    for folder in [root.join(HARNESS), labs.join("elections"), labs.join("fixed-leader")] {
        copy(&folder, &module).context("Couldn't copy the Go files.")?;
    }
    copy(&labs.join("maelstrom"), &module.join("program"))?;
    fs::write(module.join("go.mod"), "module 6.5840\n\ngo 1.24\n")?;
    let mut vet = toolbox.command("go")?;
    vet.current_dir(module).envs([("GOOS", "wasip1"), ("GOARCH", "wasm"), ("CGO_ENABLED", "0")]);
    log.run(vet.args(["vet", "-trimpath", "./..."]))
}

fn copy(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let (path, copied) = (entry.path(), to.join(entry.file_name()));
        if path.is_dir() {
            copy(&path, &copied)?;
        } else if path.extension().is_some_and(|it| it == "go") {
            fs::write(copied, fs::read_to_string(path)?.replace("\"lab/", "\"6.5840/"))?;
        }
    }
    Ok(())
}
