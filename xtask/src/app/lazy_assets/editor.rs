//! Builds the code editor in `assets/editor`, using the version of CodeMirror in its npm lock file.
//! Without npm, we fall back to a plain editor, so that building the app still needs only Rust.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};
use serde_json::Value;

use crate::app::files::fingerprint;
use crate::tools::{Toolbox, capture_output, run};

const SOURCE_FOLDER: &str = "assets/editor";
const LOCK_FILE: &str = "package-lock.json";

/// Builds the script that defines the `<code-editor>` element.
pub(super) fn build_script(toolbox: &Toolbox) -> Result<Vec<u8>> {
    let sources = toolbox.root().join(SOURCE_FOLDER);
    let Some(install_folder) = install_packages(toolbox)? else {
        println!(
            "Using a plain text field as the code editor. To get CodeMirror, install npm \
             (https://nodejs.org) and run this command again."
        );
        return Ok(fs::read(sources.join("plain.js"))?);
    };

    let node_modules = install_folder.join("node_modules");
    let mut esbuild = toolbox.command(&node_modules.join(".bin/esbuild").to_string_lossy())?;
    esbuild.args(["--bundle", "--minify", "--log-level=warning"]).env("NODE_PATH", &node_modules);
    Ok(capture_output(esbuild.arg(sources.join("editor.js")))?.into_bytes())
}

/// Returns the folders of the npm packages that are bundled into the editor, installing them first
/// if necessary. The plain editor has none.
pub fn bundled_packages(toolbox: &Toolbox) -> Result<Vec<PathBuf>> {
    let Some(install_folder) = install_packages(toolbox)? else { return Ok(Vec::new()) };
    let lock: Value = serde_json::from_slice(&fs::read(install_folder.join(LOCK_FILE))?)?;
    let packages =
        lock["packages"].as_object().context("The lock file doesn't list any packages.")?;

    // The entry with an empty path is the editor itself.
    let bundled =
        packages.iter().filter(|(path, package)| !path.is_empty() && package["dev"] != true);
    Ok(bundled.map(|(path, _)| install_folder.join(path)).collect())
}

/// Installs the editor's npm packages, once for each version of the lock file, and returns the
/// folder that they're in. Returns `None` if npm is missing or fails.
fn install_packages(toolbox: &Toolbox) -> Result<Option<PathBuf>> {
    let Ok(mut npm) = toolbox.command("npm") else { return Ok(None) };

    let sources = toolbox.root().join(SOURCE_FOLDER);
    let cache_folder = toolbox.intermediate_folder()?.join("editor");
    let install_folder = cache_folder.join(fingerprint(&fs::read(sources.join(LOCK_FILE))?));
    let success_marker = install_folder.join("installed");
    if success_marker.exists() {
        return Ok(Some(install_folder));
    }

    fs::create_dir_all(&install_folder)?;
    for name in ["package.json", LOCK_FILE] {
        fs::write(install_folder.join(name), fs::read(sources.join(name))?)?;
    }

    npm.args(["ci", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund"]);
    if let Err(error) = run(npm.arg("--loglevel=error").current_dir(&install_folder)) {
        println!("{error}");
        return Ok(None);
    }

    fs::write(success_marker, "")?;
    Ok(Some(install_folder))
}
