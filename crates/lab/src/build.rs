//! Runs `go build` with an overlay.

use std::path::Path;
use std::sync::Arc;
use std::{env, fs};

use anyhow::{Context, Error, Result, bail};
use kvorum_go::{Manifest, Module};
use kvorum_sim::program::module::Listing;
use serde_json::json;

use crate::harness::Overlay;
use crate::hooks;
use crate::layout::{GoFile, Lab, name_of};
use crate::tokens::tokens;
use crate::toolchain::Toolchain;

pub struct BuiltModule {
    pub module: Module,
    /// Whether its statements have their hooks. Without them, most findings have no line.
    pub has_hooks: bool,
}

/// Compiles the lab. If its code has a mistake, the error is Go's own message.
pub fn build(lab: &Lab) -> Result<BuiltModule> {
    let toolchain = Toolchain::find()?;
    let host = lab.host_path();
    let mut plain = lab.overlay();
    // The lab's own persister.go is not the student's work.
    let persister = lab.persister().filter(|file| file.name() == "persister.go");
    plain.extend(
        lab.persister().map(|file| (file.path.clone(), Some(hooks::in_saves(&file.text, &host)))),
    );
    let is_listed = |file: &&GoFile| persister.is_none_or(|persister| persister.path != file.path);
    let files: Vec<_> = lab.files.iter().filter(is_listed).collect();
    let listing = Listing::new(files.iter().map(|file| (file.name(), file.text.clone())));

    let (mut hooked, mut statements) = (plain.clone(), Vec::new());
    for (file, listed) in files.iter().zip(&listing.files) {
        if !plain.contains_key(&file.path) {
            let with_hooks = hooks::in_statements(&file.text, &host, listed.offset);
            hooked.insert(file.path.clone(), Some(with_hooks.text));
            statements.extend(with_hooks.statements);
        }
    }
    // The hooks would change the columns and the paths in Go's message.
    let (compiled, has_hooks) = match compile(&toolchain, lab, &hooked) {
        Ok(compiled) => (compiled, true),
        Err(_) => (compile(&toolchain, lab, &plain)?, false),
    };
    let manifest = Manifest {
        folder: name_of(&lab.package),
        listing: Arc::new(listing),
        statements: if has_hooks { statements } else { Vec::new() },
        environment: environment(lab),
        is_for_maelstrom: lab.is_for_maelstrom,
    };
    Ok(BuiltModule { module: Module::new(compiled, manifest).map_err(Error::msg)?, has_hooks })
}

fn compile(toolchain: &Toolchain, lab: &Lab, overlay: &Overlay) -> Result<Vec<u8>> {
    let scratch = tempfile::tempdir().context("Can't create a temporary folder for the build")?;
    let (list, output) = (scratch.path().join("overlay.json"), scratch.path().join("module.wasm"));
    write_overlay(overlay, scratch.path(), &list).context("Can't write the build files")?;
    let mut go = toolchain.command(&lab.package);
    go.args(["build", "-buildmode=c-shared", "-buildvcs=false", "-ldflags=-s -buildid="]);
    if lab.go_mod.is_none() {
        // Only the layout of 2018 has its packages in a GOPATH. Inside one, Go refuses the relative
        // imports of 2020.
        let path = lab.root.parent().filter(|_| lab.prefix.is_empty()).unwrap_or(&output);
        go.env("GO111MODULE", "off").env("GOPATH", path);
    } else if lab.own_go_mod().is_some() {
        go.env("GO111MODULE", "on").env("GOWORK", "off").arg("-mod=readonly");
    }
    let levels = lab.package.strip_prefix(&lab.root).map_or(0, |below| below.iter().count());
    let main = if lab.is_for_maelstrom {
        ".".to_owned()
    } else {
        format!("{}{}", "../".repeat(levels.max(1)), name_of(&lab.main_package()))
    };
    let done = go.arg("-overlay").arg(&list).arg("-o").arg(&output).arg(main).output();
    let done = done.context("Can't run the `go` command")?;
    if !done.status.success() {
        let message = String::from_utf8_lossy(&done.stderr);
        bail!("The Go build failed:\n{}{}", message.trim_end(), stand_in_advice(&message));
    }
    fs::read(output).context("The Go build didn't produce a module")
}

/// Explains a missing name that `go test` finds, because the student has added it to a package that
/// Kvorum replaces.
fn stand_in_advice(message: &str) -> &'static str {
    let signs = ["undefined: tester.", "undefined: labrpc.", "(type *tester.", "(type *labrpc."];
    if signs.iter().any(|sign| message.contains(sign)) {
        "\nKvorum replaces the course's `labrpc` and `tester1` packages with its own. If you \
         added code to either one, move it into your Raft package."
    } else {
        ""
    }
}

fn write_overlay(overlay: &Overlay, folder: &Path, list: &Path) -> Result<()> {
    let mut replaced = serde_json::Map::new();
    for (number, (path, text)) in overlay.iter().enumerate() {
        let file = folder.join(format!("{number}-{}", name_of(path)));
        if let Some(text) = text {
            fs::write(&file, text)?;
        }
        let file = if text.is_some() { file.to_string_lossy() } else { "".into() };
        replaced.insert(path.to_string_lossy().into_owned(), json!(file));
    }
    Ok(fs::write(list, json!({ "Replace": replaced }).to_string())?)
}

/// The variables that the program asks for by name and that are set, so that `VERBOSE=1` works as
/// with `go test`.
fn environment(lab: &Lab) -> Vec<String> {
    let mut all = Vec::new();
    for file in lab.all_files() {
        for call in tokens(&file.text).windows(3) {
            if matches!(call[0].text, "Getenv" | "LookupEnv")
                && let Some(name) = call[2].string()
                && let Ok(value) = env::var(name)
            {
                all.push(format!("{name}={value}"));
            }
        }
    }
    all.sort();
    all.dedup();
    all
}
