//! Builds the editor (`assets/editor`). CodeMirror comes from npm, in the versions of the lock
//! file. A machine without npm gets a plain editor, so that Rust alone can still build the whole
//! page.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};
use serde_json::Value;

use crate::app::files::fingerprint;
use crate::tools::{Toolbox, output, run};

const FOLDER: &str = "assets/editor";
const LOCK: &str = "package-lock.json";

/// The script that defines the element `<code-editor>`.
pub(super) fn script(toolbox: &Toolbox) -> Result<Vec<u8>> {
    let sources = toolbox.root().join(FOLDER);
    let Some(home) = installed(toolbox)? else {
        println!(
            "Using a plain text field as the code editor. To get CodeMirror, install npm \
             (https://nodejs.org) and run this command again."
        );
        return Ok(fs::read(sources.join("plain.js"))?);
    };
    let modules = home.join("node_modules");
    let mut esbuild = toolbox.command(&modules.join(".bin/esbuild").to_string_lossy())?;
    esbuild.args(["--bundle", "--minify", "--log-level=warning"]).env("NODE_PATH", &modules);
    Ok(output(esbuild.arg(sources.join("editor.js")))?.into_bytes())
}

/// The folders of the npm packages that the editor contains.
pub fn packages(toolbox: &Toolbox) -> Result<Vec<PathBuf>> {
    let Some(home) = installed(toolbox)? else { return Ok(Vec::new()) };
    let lock: Value = serde_json::from_slice(&fs::read(home.join(LOCK))?)?;
    let all = lock["packages"].as_object().context("The lock file doesn't list any packages.")?;
    let contained = all.iter().filter(|(path, package)| !path.is_empty() && package["dev"] != true);
    Ok(contained.map(|(path, _)| home.join(path)).collect())
}

/// Installs the packages into the build folder once, and returns where; `None` if npm is missing or
/// fails.
fn installed(toolbox: &Toolbox) -> Result<Option<PathBuf>> {
    let Ok(mut npm) = toolbox.command("npm") else { return Ok(None) };
    let sources = toolbox.root().join(FOLDER);
    let home =
        toolbox.intermediate()?.join("editor").join(fingerprint(&fs::read(sources.join(LOCK))?));
    let done = home.join("installed");
    if !done.exists() {
        fs::create_dir_all(&home)?;
        for name in ["package.json", LOCK] {
            fs::write(home.join(name), fs::read(sources.join(name))?)?;
        }
        npm.args(["ci", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund"]);
        if let Err(why) = run(npm.arg("--loglevel=error").current_dir(&home)) {
            println!("{why}");
            return Ok(None);
        }
        fs::write(done, "")?;
    }
    Ok(Some(home))
}
