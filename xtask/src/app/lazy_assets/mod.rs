//! The files that the page loads only for programs: the JavaScript engine, the editor, and the host
//! for Go with its script.
//!
//! A release contains them. A development page only announces them, because the first build of the
//! engine takes minutes: the page asks for them until they are there (`src/browser/dev_server.rs`).

pub mod editor;
mod engine;

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, fs, thread};

use anyhow::{Context, Result};

use crate::app::bundle::Files;
use crate::app::files::{add_to_head, fingerprint, media_type};
use crate::output::prefix::PrefixedOutput;
use crate::tools::Toolbox;

/// The prefix of their file names. The service worker caches such files only once they have been
/// used.
pub(crate) const PREFIX: &str = "code-";

struct Part {
    name: &'static str,
    extension: &'static str,
    build: fn(&Toolbox) -> Result<Vec<u8>>,
}

/// Each module follows its script, in this list and by name: when it arrives, the page assumes that
/// both are there.
const PARTS: [Part; 4] = [
    Part { name: "editor", extension: "js", build: editor::script },
    Part { name: "engine", extension: "wasm", build: engine::module },
    Part { name: "go-glue", extension: "js", build: go_glue },
    Part { name: "go-host", extension: "wasm", build: engine::go_host },
];

fn go_glue(toolbox: &Toolbox) -> Result<Vec<u8>> {
    fs::read(toolbox.root().join("assets/go-glue.js")).context("Couldn't read assets/go-glue.js.")
}

impl Part {
    fn file(&self, version: &str) -> String {
        format!("{PREFIX}{}{version}.{}", self.name, self.extension)
    }

    fn link(&self, file: &str, attributes: &str) -> String {
        let (name, media_type) = (self.name, media_type(file));
        format!(
            "<link rel=\"alternate\" type=\"{media_type}\" id=\"kvorum-{name}\" \
             href=\"./{file}\"{attributes}>\n"
        )
    }
}

/// Builds them into the folder of a release, and links them in its page.
pub fn add_to_release(toolbox: &Toolbox, folder: &Path, page: &str) -> Result<String> {
    let mut links = String::new();
    for part in &PARTS {
        let content = (part.build)(toolbox)?;
        let file = part.file(&format!("-{}", fingerprint(&content)));
        println!("{:>5} kB {file}", content.len() / 1_000);
        fs::write(folder.join(&file), content)?;
        links += &part.link(&file, "");
    }
    add_to_head(page, &links)
}

/// Links them in a development page, before they are built.
pub(crate) fn announce(page: &str) -> Result<String> {
    let links: String =
        PARTS.iter().map(|part| part.link(&part.file(""), " data-building")).collect();
    add_to_head(page, &links)
}

/// Builds the files that a development page announces.
pub(crate) fn for_development(toolbox: &Toolbox) -> Result<Files> {
    PARTS.iter().map(|part| Ok((part.file(""), (part.build)(toolbox)?))).collect()
}

/// Starts `cargo xtask engine` and does not wait for it, since Trunk shows no page until its hook
/// has ended.
pub(crate) fn deliver_later() -> Result<()> {
    let mut command = Command::new(env::current_exe()?);
    command.arg("engine").stdin(Stdio::null());
    command.spawn().map(drop).context("Couldn't start building the JavaScript engine.")
}

/// `cargo xtask engine`: builds them into the folder that Trunk serves.
pub(crate) fn deliver(root: &Path) -> Result<()> {
    let variable = |name| env::var_os(name).context("Only Trunk's hook can run this command.");
    let (staging, dist) = (variable("TRUNK_STAGING_DIR")?, variable("TRUNK_DIST_DIR")?);
    let toolbox = Toolbox::of(root, [].iter())?.in_background();
    let files = for_development(&toolbox)?;
    // After its hook, Trunk empties the served folder and moves the staged files there. The wait is
    // bounded, since Trunk may have been killed.
    for _ in (0..100).take_while(|_| Path::new(&staging).exists()) {
        thread::sleep(Duration::from_millis(100));
    }
    for (name, content) in files {
        // The page must never see half a file.
        let unfinished = Path::new(&dist).join(format!(".{name}.{}", std::process::id()));
        fs::write(&unfinished, content)
            .and_then(|()| fs::rename(&unfinished, Path::new(&dist).join(&name)))
            .with_context(|| format!("Couldn't write {name}."))?;
    }
    PrefixedOutput::of("engine").say("ready");
    Ok(())
}
