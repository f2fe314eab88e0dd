//! Builds the files that the app loads only for custom programs: the JavaScript engine, the editor,
//! and the Go host with its script.
//!
//! A release includes these files. The engine's first build takes minutes, so during development,
//! the app links to them before they exist and polls for them (see `src/browser/dev_server.rs`).

pub mod editor;
mod engine;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, fs, thread};

use anyhow::{Context, Result};

use crate::app::bundle::Files;
use crate::app::files::{add_to_head, fingerprint, media_type};
use crate::output::prefix::PrefixedOutput;
use crate::tools::Toolbox;

/// Every lazy asset's file name starts with this. The service worker caches these files only after
/// they've been used.
pub(crate) const PREFIX: &str = "code-";

/// We stop waiting for Trunk to move its staged files after this many polls, in case it was killed.
const MAX_STAGING_POLLS: u32 = 100;
const STAGING_POLL_INTERVAL: Duration = Duration::from_millis(100);

struct LazyAsset {
    name: &'static str,
    extension: &'static str,
    build: fn(&Toolbox) -> Result<Vec<u8>>,
}

/// Each module must come after its script, both in this list and alphabetically, because the app
/// assumes that the script is available once the module is.
const ASSETS: [LazyAsset; 4] = [
    LazyAsset { name: "editor", extension: "js", build: editor::build_script },
    LazyAsset { name: "engine", extension: "wasm", build: engine::build_js_engine },
    LazyAsset { name: "go-glue", extension: "js", build: read_go_glue },
    LazyAsset { name: "go-host", extension: "wasm", build: engine::build_go_host },
];

fn read_go_glue(toolbox: &Toolbox) -> Result<Vec<u8>> {
    fs::read(toolbox.root().join("assets/go-glue.js")).context("Couldn't read assets/go-glue.js.")
}

impl LazyAsset {
    /// Returns a name without a content hash, so that the app can link to it before it's built.
    fn development_file_name(&self) -> String {
        format!("{PREFIX}{}.{}", self.name, self.extension)
    }

    fn release_file_name(&self, content: &[u8]) -> String {
        format!("{PREFIX}{}-{}.{}", self.name, fingerprint(content), self.extension)
    }

    /// Returns the `<link>` element that tells the app where to find this asset. `extra_attributes`
    /// must be empty or start with a space.
    fn link_element(&self, file_name: &str, extra_attributes: &str) -> String {
        let name = self.name;
        let media_type = media_type(file_name);
        format!(
            "<link rel=\"alternate\" type=\"{media_type}\" id=\"kvorum-{name}\" \
             href=\"./{file_name}\"{extra_attributes}>\n"
        )
    }
}

/// Builds the lazy assets into a release's folder, and returns `html` with links to them.
pub fn add_to_release(toolbox: &Toolbox, folder: &Path, html: &str) -> Result<String> {
    let mut links = String::new();
    for asset in &ASSETS {
        let content = (asset.build)(toolbox)?;
        let file_name = asset.release_file_name(&content);
        println!("{:>5} kB {file_name}", content.len() / 1_000);
        fs::write(folder.join(&file_name), content)?;
        links += &asset.link_element(&file_name, "");
    }
    add_to_head(html, &links)
}

/// Returns `html` with links to the lazy assets, marked so that the app waits until they're built.
pub(crate) fn add_development_links(html: &str) -> Result<String> {
    let links: String = ASSETS
        .iter()
        .map(|asset| asset.link_element(&asset.development_file_name(), " data-building"))
        .collect();
    add_to_head(html, &links)
}

/// Builds the files that [`add_development_links`] links to.
pub(crate) fn build_for_development(toolbox: &Toolbox) -> Result<Files> {
    let mut files = Files::new();
    for asset in &ASSETS {
        let content = (asset.build)(toolbox)?;
        files.insert(asset.development_file_name(), content);
    }
    Ok(files)
}

/// Starts `cargo xtask engine` without waiting for it, because Trunk doesn't serve the app until
/// its hook has finished.
pub(crate) fn spawn_build_for_trunk() -> Result<()> {
    let mut command = Command::new(env::current_exe()?);
    command.arg("engine").stdin(Stdio::null());
    command.spawn().map(drop).context("Couldn't start building the JavaScript engine.")
}

/// Runs `cargo xtask engine`, which builds the lazy assets into the folder that Trunk serves.
pub(crate) fn build_for_trunk(root: &Path) -> Result<()> {
    let trunk_variable =
        |name| env::var_os(name).context("Only Trunk's hook can run this command.");
    let staging_folder = PathBuf::from(trunk_variable("TRUNK_STAGING_DIR")?);
    let dist_folder = PathBuf::from(trunk_variable("TRUNK_DIST_DIR")?);

    let toolbox = Toolbox::without_tools(root).with_low_priority();
    let files = build_for_development(&toolbox)?;

    // After its hook finishes, Trunk empties the served folder and moves the staged files into it.
    // Wait for that, or it would delete our files.
    for _ in 0..MAX_STAGING_POLLS {
        if !staging_folder.exists() {
            break;
        }
        thread::sleep(STAGING_POLL_INTERVAL);
    }

    for (name, content) in files {
        // Write under a temporary name, so that the app never sees a partial file.
        let temp_path = dist_folder.join(format!(".{name}.{}", std::process::id()));
        fs::write(&temp_path, content)
            .and_then(|()| fs::rename(&temp_path, dist_folder.join(&name)))
            .with_context(|| format!("Couldn't write {name}."))?;
    }
    PrefixedOutput::new("engine").print("ready");
    Ok(())
}
