//! Builds the page: `cargo xtask build` into dist/, `cargo xtask serve` into memory, and
//! `cargo install` into the binary.
//!
//! All three take the same steps, and need nothing but Rust: cargo compiles the page,
//! wasm-bindgen's library generates the JavaScript bindings, and `bundle.rs` adds the files that
//! `index.html` names. `xtask/release` then turns the result into a release.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use crate::app::bundle::{BoundModule, bundle};
use crate::app::postprocess;
use crate::app::watcher::last_change;
use crate::output::prefix::{PrefixedOutput, Verbosity};
use crate::tools::workspace_tools::OwnTool;
use crate::tools::{Toolbox, WASM_TARGET, draft, prerequisites, run as run_command};

/// The cargo profile of a release page.
pub(crate) const RELEASE_PROFILE: &str = "web";

/// The arguments with which cargo chooses the Yew app.
const PAGE: [&str; 6] = ["--package", "kvorum", "--bin", "page", "--features", "page"];

/// The inputs of a release page, besides the sources of its module.
const RELEASE_INPUTS: [&str; 15] = [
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
    "xtask/release",
    "xtask/src",
    "xtask/wasm",
];

/// The flags that make a module splittable: keep full symbol names and relocations.
const RELEASE_FLAGS: &str = "-Csymbol-mangling-version=v0 -Clink-arg=--emit-relocs";

pub(crate) fn run(root: &Path) -> Result<()> {
    release_page(&prerequisites::to_build(root)?)?;
    println!("built the app in dist/, ready to deploy to any static host");
    Ok(())
}

/// Builds the release page into dist/.
pub fn release_page(toolbox: &Toolbox) -> Result<()> {
    PrefixedOutput::of("page").run(&mut compile(toolbox, RELEASE_PROFILE)?, Verbosity::Progress)?;
    release(toolbox, &toolbox.root().join("dist"), &[])
}

/// Builds the release page with Rust alone, and packs it into a zip file. `build.rs` of the package
/// kvorum calls this.
pub(crate) fn packed_page(root: &Path, into: &Path) -> Result<()> {
    let toolbox = Toolbox::of(root, [].iter())?;
    run_command(&mut compile(&toolbox, RELEASE_PROFILE)?)?;
    let folder = toolbox.target()?.join("packed");
    release(&toolbox, &folder, &["--no-minify"])?;
    run_command(OwnTool::Release.command(&toolbox)?.arg("zip").args([&folder, into]))
}

/// Makes a release of the compiled page, with these options of `xtask-release page`.
fn release(toolbox: &Toolbox, folder: &Path, options: &[&str]) -> Result<()> {
    let mut finish = OwnTool::Release.command(toolbox)?;
    let module = bind(toolbox, &compiled(toolbox, RELEASE_PROFILE)?)?;
    let (page, mut files) = bundle(toolbox.root(), &module)?;
    files.insert("index.html".to_owned(), page.into());
    if folder.exists() {
        fs::remove_dir_all(folder)
            .with_context(|| format!("Couldn't clear {}.", folder.display()))?;
    }
    fs::create_dir_all(folder)?;
    for (name, content) in files {
        fs::write(folder.join(&name), content)
            .with_context(|| format!("Couldn't write {name}."))?;
    }
    run_command(finish.arg("page").arg(folder).args(options))
}

/// The command that compiles the page's module with a cargo profile.
pub(crate) fn compile(toolbox: &Toolbox, profile: &str) -> Result<Command> {
    cargo_for_page(toolbox, "build", profile)
}

/// `cargo build` or `cargo test` for the page, which share their libraries.
pub(crate) fn cargo_for_page(toolbox: &Toolbox, verb: &str, profile: &str) -> Result<Command> {
    let mut command = toolbox.cargo(&[verb, "--locked"])?;
    command.args(PAGE).args(["--profile", profile, "--target", WASM_TARGET]);
    command.args(draft::argument(toolbox)?);
    if profile == RELEASE_PROFILE {
        set_release_flags(&mut command);
    }
    Ok(command)
}

/// The file that [`compile`] writes.
pub(crate) fn compiled(toolbox: &Toolbox, profile: &str) -> Result<PathBuf> {
    let folder = if profile == "dev" { "debug" } else { profile };
    Ok(toolbox.target()?.join(WASM_TARGET).join(folder).join("page.wasm"))
}

/// Runs wasm-bindgen on the compiled page.
pub(crate) fn bind(toolbox: &Toolbox, compiled: &Path) -> Result<BoundModule> {
    let folder = tempfile::tempdir()?;
    let bound = folder.path();
    run_command(OwnTool::Wasm.command(toolbox)?.arg("bind").args([compiled, bound]))?;
    let script = fs::read_to_string(bound.join("page.js"))?;
    Ok(BoundModule { script, wasm: fs::read(bound.join("page_bg.wasm"))? })
}

/// Sets the compiler flags of a release page. A command with other flags would compile all its
/// libraries again.
pub(crate) fn set_release_flags(command: &mut Command) -> &mut Command {
    command.env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS", RELEASE_FLAGS)
}

/// Whether dist/ has no release page, or one that is older than one of its inputs.
pub(crate) fn is_outdated(toolbox: &Toolbox) -> Result<bool> {
    let root = toolbox.root();
    let page = root.join("dist/index.html");
    if !fs::read_to_string(&page).is_ok_and(|page| page.contains(postprocess::ACTIVE_CSP)) {
        return Ok(true);
    }
    // Cargo lists the module's sources in a dep-info file beside it.
    let list = compiled(toolbox, RELEASE_PROFILE)?.with_extension("d");
    let Ok(list) = fs::read_to_string(list) else { return Ok(true) };
    let made_of = RELEASE_INPUTS.iter().map(|name| root.join(name));
    let built = fs::metadata(&page)?.modified()?;
    let mut inputs = sources_in_dep_info(&list).into_iter().chain(made_of);
    Ok(inputs.any(|path| last_change(&path).is_none_or(|changed| changed > built)))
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
    fn every_style_is_linked_once() {
        let root = crate::repository().unwrap();
        let page = fs::read_to_string(root.join("index.html")).unwrap();
        let styles = test_support::folder::files_below(root.join("styles"));
        let start = r#"<link data-trunk rel="css""#;
        let links = page.lines().filter(|line| line.trim().starts_with(start)).count();
        assert!(links > 0 && links == styles.len(), "{links} styles are linked");
        for file in styles {
            let name = file.strip_prefix(&root).unwrap().to_string_lossy().replace('\\', "/");
            let link = format!(r#"<link data-trunk rel="css" href="{name}">"#);
            assert_eq!(page.matches(&link).count(), 1, "index.html needs this line once: {link}");
        }
    }
}
