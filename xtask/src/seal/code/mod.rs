//! The two files that the page loads only for programs: the JavaScript engine and the editor.
//!
//! Their names begin with `code-`, which tells the service worker to keep them only for people who have used them.

pub(super) mod editor;
mod engine;

use std::fs;
use std::path::Path;

use anyhow::Result;

use super::{changed, fingerprint};
use crate::tools::Toolbox;

/// Builds both into the folder of a build, and links them in its page.
pub(crate) fn added(root: &Path, folder: &Path, page: &str) -> Result<String> {
    let toolbox = Toolbox::of(root, [].iter())?;
    let mut links = String::new();
    for (part, extension, kind, content) in [
        ("engine", "wasm", "application/wasm", engine::module(&toolbox)?),
        ("editor", "js", "text/javascript", editor::script(&toolbox)?),
    ] {
        let name = format!("code-{part}-{}.{extension}", fingerprint(&content));
        println!("{:>5} kB {name}", content.len() / 1_000);
        fs::write(folder.join(&name), content)?;
        links += &format!(
            "<link rel=\"alternate\" type=\"{kind}\" id=\"kvorum-{part}\" href=\"./{name}\">\n"
        );
    }
    changed(page, "</head>", &format!("{links}</head>"))
}
