//! Trunk's hook: turns a bundled page into a release (`xtask/release/src/page`), or tells a
//! development page how it is served.
//!
//! Every page has a tag that says whether a hub serves it. Probing for a hub instead would log an
//! error in the console on every static host.

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result};

use crate::app::files::replace_once;
use crate::app::lazy_assets;
use crate::tools::workspace_tools::OwnTool;
use crate::tools::{Toolbox, prerequisites, run as run_command};

/// The content security policy, which only a release switches on.
pub const ACTIVE_CSP: &str = r#"http-equiv="Content-Security-Policy""#;
/// The element that contains the first picture of a release.
pub const FIRST_PICTURE: &str = "<template id=\"picture\">";

const NO_HUB: &str = r#"name="kvorum-hub" content="none""#;
const WITH_HUB: &str = r#"name="kvorum-hub" content="here""#;

/// The environment variable that is set if a hub serves the page.
pub(crate) const HUB: &str = "KVORUM_HUB";

pub(crate) fn run(root: &Path) -> Result<()> {
    let has_hub = env::var_os(HUB).is_some();
    let folder = env::var_os("TRUNK_STAGING_DIR").map(PathBuf::from);
    let folder = folder.context("Only Trunk can run this hook.")?;
    let edit = |change: fn(&str) -> Result<String>| {
        let file = folder.join("index.html");
        let page = fs::read_to_string(&file).context("Trunk didn't produce index.html.")?;
        fs::write(&file, change(&page)?).context("Couldn't write index.html.")
    };
    if has_hub {
        edit(with_hub)?;
    }
    if env::var("TRUNK_PROFILE").as_deref() == Ok("release") {
        edit(with_relative_links)?;
        let mut command = OwnTool::Release.command(&Toolbox::of(root, [].iter())?)?;
        command.arg("page").arg(&folder);
        if let Err(error) = prerequisites::to_build(root) {
            println!(
                "note: The app won't be minified, so it will take longer to download. {error:#}"
            );
            command.arg("--no-minify");
        }
        // A page under development is never cached for offline use.
        run_command(command.args(has_hub.then_some("--no-offline")))
    } else {
        edit(lazy_assets::announce)?;
        lazy_assets::deliver_later()
    }
}

/// Removes the prefix that Trunk's `--public-url` adds to links. A release links to all of its files
/// relatively, so it works from that folder as well as from any other.
fn with_relative_links(page: &str) -> Result<String> {
    let link = page.split("<link ").find(|link| link.contains("id=\"kvorum-js\""));
    let url = link.and_then(|link| link.split("href=\"").nth(1)?.split('"').next());
    let url = url.context("index.html doesn't link to the app's script.")?;
    let prefix = &url[..url.rfind('/').map_or(0, |slash| slash + 1)];
    Ok(["href", "src"].iter().fold(page.to_owned(), |page, attribute| {
        page.replace(&format!(" {attribute}=\"{prefix}"), &format!(" {attribute}=\"./"))
    }))
}

/// Marks a page as served by a hub.
pub(crate) fn with_hub(page: &str) -> Result<String> {
    replace_once(page, NO_HUB, WITH_HUB)
}

/// Reverses [`with_hub`], so that the app runs on its own instead of trying to reach a server.
pub(crate) fn without_hub(page: &str) -> String {
    page.replacen(WITH_HUB, NO_HUB, 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_has_one_tag_for_the_hub() {
        let page = fs::read_to_string(crate::repository().unwrap().join("index.html")).unwrap();
        assert!(with_hub(&page).unwrap().contains(WITH_HUB));
    }

    #[test]
    fn links_become_relative_whatever_the_public_url() {
        let page = |prefix: &str| {
            format!(
                r#"<link rel="manifest" href="./kvorum.webmanifest">
                <link rel="stylesheet" href="{prefix}base-1.css"/>
                <link rel="modulepreload" id="kvorum-js" href="{prefix}page-2.js">
                <script src="{prefix}boot-3.js" type="module"></script>"#
            )
        };
        for prefix in ["./", "/", "/kvorum/", "/a/b/", "https://example.org/kvorum/"] {
            assert_eq!(with_relative_links(&page(prefix)).unwrap(), page("./"), "{prefix}");
        }
        assert!(with_relative_links("<html></html>").is_err());
    }
}
