//! Compiles a lab and the harness into a WebAssembly module, by running `go build` with an overlay.

use std::path::Path;
use std::sync::Arc;
use std::{env, fs};

use anyhow::{Context, Error, Result, bail};
use kvorum_go::{Manifest, Module};
use kvorum_sim::program::module::Listing;
use serde_json::json;

use crate::harness::Overlay;
use crate::hooks;
use crate::layout::{GoFile, Lab, file_name};
use crate::tokens::tokens;
use crate::toolchain::Toolchain;

pub struct BuiltModule {
    pub module: Module,
    /// Whether the student's statements have hooks. Without them, most findings have no line.
    pub has_hooks: bool,
}

/// Compiles the lab. If its code doesn't compile, the error contains Go's own message.
pub fn build(lab: &Lab) -> Result<BuiltModule> {
    let toolchain = Toolchain::find()?;
    let hooks_import_path = lab.hooks_import_path();
    let persister = lab.persister();

    // The harness needs to know about saves, even if the statements end up without hooks.
    let mut base_overlay = lab.overlay();
    if let Some(file) = persister {
        base_overlay
            .insert(file.path.clone(), Some(hooks::hook_saves(&file.text, &hooks_import_path)));
    }

    // The course's persister.go isn't the student's work, so leave it out of the listing.
    let course_persister = persister.filter(|file| file.name() == "persister.go");
    let is_listed = |file: &&GoFile| course_persister.is_none_or(|other| other.path != file.path);
    let files: Vec<_> = lab.files.iter().filter(is_listed).collect();
    let listing = Listing::new(files.iter().map(|file| (file.name(), file.text.clone())));

    let mut hooked_overlay = base_overlay.clone();
    let mut statements = Vec::new();
    for (file, listed) in files.iter().zip(&listing.files) {
        if !base_overlay.contains_key(&file.path) {
            let hooked = hooks::hook_statements(&file.text, &hooks_import_path, listed.offset);
            hooked_overlay.insert(file.path.clone(), Some(hooked.text));
            statements.extend(hooked.statements);
        }
    }

    // If the build fails, retry without the hooks. They may be at fault, and they would change the
    // columns and paths in Go's error message.
    let (compiled, has_hooks) = match compile(&toolchain, lab, &hooked_overlay) {
        Ok(compiled) => (compiled, true),
        Err(_) => (compile(&toolchain, lab, &base_overlay)?, false),
    };

    let manifest = Manifest {
        folder: file_name(&lab.package),
        listing: Arc::new(listing),
        statements: if has_hooks { statements } else { Vec::new() },
        environment: requested_env_vars(lab),
        is_for_maelstrom: lab.is_for_maelstrom,
    };
    Ok(BuiltModule { module: Module::new(compiled, manifest).map_err(Error::msg)?, has_hooks })
}

/// Runs `go build` with the given overlay, and returns the WebAssembly that it produces.
fn compile(toolchain: &Toolchain, lab: &Lab, overlay: &Overlay) -> Result<Vec<u8>> {
    let scratch = tempfile::tempdir().context("Can't create a temporary folder for the build")?;
    let overlay_json = scratch.path().join("overlay.json");
    let wasm_path = scratch.path().join("module.wasm");
    write_overlay(overlay, scratch.path(), &overlay_json).context("Can't write the build files")?;

    let mut go = toolchain.command(&lab.package);
    go.args(["build", "-buildmode=c-shared", "-buildvcs=false", "-ldflags=-s -buildid="]);
    if lab.go_mod.is_none() {
        // Only the 2018 layout keeps its packages in a GOPATH. Go rejects the relative imports of
        // the 2020 layout inside a GOPATH, so that layout gets an unrelated path.
        let gopath = match lab.root.parent() {
            Some(parent) if lab.prefix.is_empty() => parent,
            _ => wasm_path.as_path(),
        };
        go.env("GO111MODULE", "off").env("GOPATH", gopath);
    } else if lab.minimal_go_mod().is_some() {
        go.env("GO111MODULE", "on").env("GOWORK", "off").arg("-mod=readonly");
    }
    go.arg("-overlay").arg(&overlay_json).arg("-o").arg(&wasm_path).arg(build_target(lab));

    let output = go.output().context("Can't run the `go` command")?;
    if !output.status.success() {
        let message = String::from_utf8_lossy(&output.stderr);
        bail!("The Go build failed:\n{}{}", message.trim_end(), stand_in_advice(&message));
    }
    fs::read(wasm_path).context("The Go build didn't produce a module")
}

/// Returns the path of the `main` package, relative to the student's package.
fn build_target(lab: &Lab) -> String {
    if lab.is_for_maelstrom {
        return ".".to_owned();
    }

    let depth = lab.package.strip_prefix(&lab.root).map_or(0, |path| path.iter().count());
    format!("{}{}", "../".repeat(depth.max(1)), file_name(&lab.main_package()))
}

/// Returns advice to append to Go's error if it's about a name that's missing from a package that
/// Kvorum replaces. The student probably added the name there, so it works with `go test`.
fn stand_in_advice(message: &str) -> &'static str {
    let symptoms = ["undefined: tester.", "undefined: labrpc.", "(type *tester.", "(type *labrpc."];
    if symptoms.iter().any(|symptom| message.contains(symptom)) {
        "\nKvorum replaces the course's `labrpc` and `tester1` packages with its own. If you \
         added code to either one, move it into your Raft package."
    } else {
        ""
    }
}

/// Writes the overlay's files to `folder`, and lists them at `json_path` for `go build -overlay`.
fn write_overlay(overlay: &Overlay, folder: &Path, json_path: &Path) -> Result<()> {
    let mut replacements = serde_json::Map::new();
    for (number, (path, text)) in overlay.iter().enumerate() {
        let replacement = match text {
            Some(text) => {
                let file = folder.join(format!("{number}-{}", file_name(path)));
                fs::write(&file, text)?;
                file.to_string_lossy().into_owned()
            }
            // An empty path tells Go to treat the file as deleted.
            None => String::new(),
        };
        replacements.insert(path.to_string_lossy().into_owned(), json!(replacement));
    }

    fs::write(json_path, json!({ "Replace": replacements }).to_string())?;
    Ok(())
}

/// Returns `NAME=value` for each environment variable that the program reads by name and that's
/// set, so that `VERBOSE=1` works as it does with `go test`.
fn requested_env_vars(lab: &Lab) -> Vec<String> {
    let mut variables = Vec::new();
    for file in lab.all_files() {
        for window in tokens(&file.text).windows(3) {
            if let [function, _parenthesis, argument] = window
                && matches!(function.text, "Getenv" | "LookupEnv")
                && let Some(name) = argument.string_contents()
                && let Ok(value) = env::var(name)
            {
                variables.push(format!("{name}={value}"));
            }
        }
    }
    variables.sort();
    variables.dedup();
    variables
}
