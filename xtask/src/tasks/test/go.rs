//! Lints the repository's Go code: the lab harness and the small labs that the tests use.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use super::log::StepLog;
use crate::tools::{Toolbox, capture_output};

const HARNESS: &str = "crates/lab/harness";
const LABS: &str = "tests/labs";

/// Checks the Go code with `gofmt` and `go vet`.
pub(super) fn lint(toolbox: &Toolbox, log: &mut StepLog) -> Result<()> {
    let unformatted = capture_output(toolbox.command("gofmt")?.args(["-l", HARNESS, LABS]))?;
    ensure!(unformatted.trim().is_empty(), "Run `gofmt -w` on these files:\n{unformatted}");

    let module = assemble_module(toolbox)?;
    let mut vet = toolbox.command("go")?;
    vet.current_dir(module).envs([("GOOS", "wasip1"), ("GOARCH", "wasm"), ("CGO_ENABLED", "0")]);
    log.run(vet.args(["vet", "-trimpath", "./..."]))
}

/// Copies the harness and the labs into a new Go module, and returns its folder. They have to share
/// a module because the labs import the harness's packages as if they were their own.
fn assemble_module(toolbox: &Toolbox) -> Result<PathBuf> {
    let module = toolbox.target_folder()?.join("go-vet");
    if module.exists() {
        fs::remove_dir_all(&module)?;
    }

    let root = toolbox.root();
    let labs = root.join(LABS);
    for folder in [root.join(HARNESS), labs.join("elections"), labs.join("fixed-leader")] {
        copy_go_files(&folder, &module).context("Couldn't copy the Go files.")?;
    }
    copy_go_files(&labs.join("maelstrom"), &module.join("program"))?;
    fs::write(module.join("go.mod"), "module 6.5840\n\ngo 1.24\n")?;
    Ok(module)
}

/// Copies a folder's Go files recursively, changing imports from the `lab` module to `6.5840`.
fn copy_go_files(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let source = entry.path();
        let destination = to.join(entry.file_name());
        if source.is_dir() {
            copy_go_files(&source, &destination)?;
        } else if source.extension().is_some_and(|extension| extension == "go") {
            let code = fs::read_to_string(source)?;
            fs::write(destination, code.replace("\"lab/", "\"6.5840/"))?;
        }
    }
    Ok(())
}
