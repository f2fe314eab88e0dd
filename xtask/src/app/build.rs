//! Builds the app. `cargo xtask build` writes it to `dist/`, `cargo xtask serve` keeps it in
//! memory, and `cargo install` embeds it in the binary.
//!
//! All three take the same steps, which need only Rust. Cargo compiles a WebAssembly module,
//! wasm-bindgen generates its JavaScript bindings, and `bundle.rs` adds the files that `index.html`
//! refers to. For a release, `xtask/release` then post-processes the result.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use crate::app::bundle::{BoundModule, bundle};
use crate::app::postprocess;
use crate::app::watcher::last_change;
use crate::output::prefix::PrefixedOutput;
use crate::tools::workspace_tools::WorkspaceTool;
use crate::tools::{Toolbox, WASM_TARGET, draft, prerequisites, run as run_command};

/// The Cargo profile for a release of the app.
pub(crate) const RELEASE_PROFILE: &str = "web";

/// The Cargo arguments that select the Yew app.
const SELECT_APP: [&str; 4] = ["--package", "kvorum", "--bin", "page"];

/// The paths that a release depends on, besides the module's sources, which Cargo lists for us.
const RELEASE_INPUTS: [&str; 16] = [
    "Cargo.lock",
    "Cargo.toml",
    "Trunk.toml",
    "index.html",
    "assets",
    "crates/fuel/src",
    "crates/go/src",
    "crates/go-wasm",
    "crates/js/src",
    "crates/js-wasm",
    "styles",
    "docs/kvorum-light.png",
    "xtask/meter",
    "xtask/release",
    "xtask/src",
    "xtask/wasm",
];

/// These flags keep full symbol names and relocations, which are needed to split the module.
const RELEASE_FLAGS: &str = "-Csymbol-mangling-version=v0 -Clink-arg=--emit-relocs";

pub(crate) fn run(root: &Path) -> Result<()> {
    build_release(&prerequisites::install_for_build(root)?)?;
    println!("built the app in dist/, ready to deploy to any static host");
    Ok(())
}

/// Builds a release of the app in `dist/`.
pub fn build_release(toolbox: &Toolbox) -> Result<()> {
    let mut compile = compile_command(toolbox, RELEASE_PROFILE)?;
    PrefixedOutput::new("app").run(&mut compile)?;
    assemble_release(toolbox, &toolbox.root().join("dist"), &[])
}

/// Builds a release of the app using only Rust, and zips it. The root package's `build.rs` runs
/// this to embed the app in the binary.
pub(crate) fn build_release_zip(root: &Path, zip_path: &Path) -> Result<()> {
    let toolbox = Toolbox::without_tools(root);
    run_command(&mut compile_command(&toolbox, RELEASE_PROFILE)?)?;

    let folder = toolbox.target_folder()?.join("packed");
    assemble_release(&toolbox, &folder, &["--no-minify"])?;
    run_command(WorkspaceTool::Release.command(&toolbox)?.arg("zip").args([&folder, zip_path]))
}

/// Replaces the contents of `folder` with a release of the app, which must already be compiled.
/// `options` are passed to `xtask-release page`, which post-processes the bundled files.
fn assemble_release(toolbox: &Toolbox, folder: &Path, options: &[&str]) -> Result<()> {
    let mut release_tool = WorkspaceTool::Release.command(toolbox)?;

    let module = run_bindgen(toolbox, &compiled_module_path(toolbox, RELEASE_PROFILE)?)?;
    let (html, mut files) = bundle(toolbox.root(), &module)?;
    files.insert("index.html".to_owned(), html.into());

    if folder.exists() {
        fs::remove_dir_all(folder)
            .with_context(|| format!("Couldn't clear {}.", folder.display()))?;
    }
    fs::create_dir_all(folder)?;
    for (name, content) in files {
        fs::write(folder.join(&name), content)
            .with_context(|| format!("Couldn't write {name}."))?;
    }

    run_command(release_tool.arg("page").arg(folder).args(options))
}

/// Returns the command that compiles the app's module with the given Cargo profile. A draft
/// leaves out a few features.
pub(crate) fn compile_command(toolbox: &Toolbox, profile: &str) -> Result<Command> {
    let is_draft = profile != RELEASE_PROFILE && draft::is_enabled(toolbox)?;
    cargo_for_app(toolbox, "build", if is_draft { "draft" } else { "page" }, profile)
}

/// Returns a `cargo build` or `cargo test` command for the app. Both get the same settings so that
/// they can share compiled libraries.
pub(crate) fn cargo_for_app(
    toolbox: &Toolbox,
    subcommand: &str,
    feature: &str,
    profile: &str,
) -> Result<Command> {
    let mut command = toolbox.cargo(&[subcommand, "--locked"])?;
    command.args(SELECT_APP).args([
        "--features",
        feature,
        "--profile",
        profile,
        "--target",
        WASM_TARGET,
    ]);
    command.args(draft::cargo_argument(toolbox)?);
    if profile == RELEASE_PROFILE {
        set_release_flags(&mut command);
    }
    Ok(command)
}

/// Returns the path of the module that [`compile_command`] writes.
pub(crate) fn compiled_module_path(toolbox: &Toolbox, profile: &str) -> Result<PathBuf> {
    let folder = if profile == "dev" { "debug" } else { profile };
    Ok(toolbox.target_folder()?.join(WASM_TARGET).join(folder).join("page.wasm"))
}

/// Runs wasm-bindgen on the app's compiled module, and reads its output into memory.
pub(crate) fn run_bindgen(toolbox: &Toolbox, module_path: &Path) -> Result<BoundModule> {
    let temp_dir = tempfile::tempdir()?;
    let output_folder = temp_dir.path();
    run_command(WorkspaceTool::Wasm.command(toolbox)?.args([module_path, output_folder]))?;

    let script = fs::read_to_string(output_folder.join("page.js"))?;
    let wasm = fs::read(output_folder.join("page_bg.wasm"))?;
    Ok(BoundModule { script, wasm })
}

/// Sets the compiler flags for a release. Every command that uses the release profile needs the
/// same flags, or Cargo would recompile all the libraries.
pub(crate) fn set_release_flags(command: &mut Command) -> &mut Command {
    command.env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS", RELEASE_FLAGS)
}

/// Whether the release in `dist/` is missing, or is older than one of its inputs.
pub(crate) fn is_release_outdated(toolbox: &Toolbox) -> Result<bool> {
    let root = toolbox.root();
    let index_path = root.join("dist/index.html");

    // Only a release has an active content security policy.
    let is_release =
        fs::read_to_string(&index_path).is_ok_and(|html| html.contains(postprocess::ACTIVE_CSP));
    if !is_release {
        return Ok(true);
    }

    // Cargo lists the module's sources in a dep-info file beside it.
    let dep_info_path = compiled_module_path(toolbox, RELEASE_PROFILE)?.with_extension("d");
    let Ok(dep_info) = fs::read_to_string(dep_info_path) else { return Ok(true) };
    let mut inputs = sources_in_dep_info(&dep_info);
    inputs.extend(RELEASE_INPUTS.iter().map(|name| root.join(name)));

    let built_at = fs::metadata(&index_path)?.modified()?;
    Ok(inputs.iter().any(|path| last_change(path).is_none_or(|changed_at| changed_at > built_at)))
}

/// Parses lines such as `page.wasm: /a/main.rs /my\ files/lib.rs`.
fn sources_in_dep_info(text: &str) -> Vec<PathBuf> {
    let lists = text.lines().filter_map(|line| line.split_once(": "));

    let mut sources = Vec::new();
    for (_, list) in lists {
        // Cargo escapes only spaces. No path contains a NUL, so that can stand in for them.
        let list = list.replace("\\ ", "\0");
        sources.extend(list.split(' ').map(|path| PathBuf::from(path.replace('\0', " "))));
    }
    sources
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_source_can_have_spaces_and_backslashes_in_its_path() {
        let dep_info = r"/my\ files/page.wasm: /my\ own\ files/a.rs C:\My\ Files\b.rs /c.rs";

        let expected = ["/my own files/a.rs", r"C:\My Files\b.rs", "/c.rs"].map(PathBuf::from);
        assert_eq!(sources_in_dep_info(dep_info), expected);
    }

    #[test]
    fn index_html_links_to_every_style_sheet_exactly_once() {
        let root = crate::repository().unwrap();
        let html = fs::read_to_string(root.join("index.html")).unwrap();
        let style_sheets = test_support::folder::list_files_recursively(root.join("styles"));

        let link_start = r#"<link data-trunk rel="css""#;
        let link_count = html.lines().filter(|line| line.trim().starts_with(link_start)).count();
        assert!(link_count > 0);
        assert_eq!(link_count, style_sheets.len(), "index.html needs one link per file in styles/");

        for file in style_sheets {
            let path = file.strip_prefix(&root).unwrap().to_string_lossy().replace('\\', "/");
            let link = format!(r#"<link data-trunk rel="css" href="{path}">"#);
            assert_eq!(html.matches(&link).count(), 1, "index.html needs this line once: {link}");
        }
    }
}
