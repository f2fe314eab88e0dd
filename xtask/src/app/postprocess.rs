//! Implements the hook that Trunk runs after each build. It turns the bundled app into a release
//! (see `xtask/release/src/page`), or prepares it for development.
//!
//! A `<meta>` tag in `index.html` tells the app whether it has a Kvorum server as its backend.
//! Probing for one instead would log an error to the console on every static host.

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result};

use crate::app::files::replace_once;
use crate::app::lazy_assets;
use crate::tools::workspace_tools::WorkspaceTool;
use crate::tools::{Toolbox, prerequisites, run as run_command};

/// The attribute that activates the content security policy. Only a release has it.
pub const ACTIVE_CSP: &str = r#"http-equiv="Content-Security-Policy""#;
/// The opening tag of the element in which a release stores its first picture of the cluster.
pub const FIRST_PICTURE_TAG: &str = "<template id=\"picture\">";

const BACKEND_DISABLED: &str = r#"name="kvorum-hub" content="none""#;
const BACKEND_ENABLED: &str = r#"name="kvorum-hub" content="here""#;

/// `cargo xtask serve` sets this variable if it has started a Kvorum server behind Trunk.
pub(crate) const HAS_BACKEND_ENV_VAR: &str = "KVORUM_HUB";

/// Runs `cargo xtask postprocess` on the files that Trunk has staged.
pub(crate) fn run(root: &Path) -> Result<()> {
    let staging_folder = env::var_os("TRUNK_STAGING_DIR").map(PathBuf::from);
    let staging_folder = staging_folder.context("Only Trunk can run this hook.")?;

    let has_backend = env::var_os(HAS_BACKEND_ENV_VAR).is_some();
    if has_backend {
        edit_index_html(&staging_folder, enable_backend)?;
    }

    if env::var("TRUNK_PROFILE").as_deref() == Ok("release") {
        edit_index_html(&staging_folder, with_relative_links)?;
        run_release_tool(root, &staging_folder, has_backend)
    } else {
        edit_index_html(&staging_folder, lazy_assets::add_development_links)?;
        lazy_assets::spawn_build_for_trunk()
    }
}

fn edit_index_html(folder: &Path, edit: fn(&str) -> Result<String>) -> Result<()> {
    let path = folder.join("index.html");
    let html = fs::read_to_string(&path).context("Trunk didn't produce index.html.")?;
    fs::write(&path, edit(&html)?).context("Couldn't write index.html.")
}

/// Turns the bundled app in `folder` into a release, which is minified if the tools are available.
fn run_release_tool(root: &Path, folder: &Path, has_backend: bool) -> Result<()> {
    let mut command = WorkspaceTool::Release.command(&Toolbox::without_tools(root))?;
    command.arg("page").arg(folder);

    if let Err(error) = prerequisites::install_for_build(root) {
        println!("note: The app won't be minified, so it will take longer to download. {error:#}");
        command.arg("--no-minify");
    }

    // Having a backend means that the app is under development, so don't cache it for offline use.
    if has_backend {
        command.arg("--no-offline");
    }
    run_command(&mut command)
}

/// Replaces the prefix that Trunk's `--public-url` adds to links with `./`, so that the release
/// works from any folder.
fn with_relative_links(html: &str) -> Result<String> {
    // The prefix is whatever comes before the file name in the URL of the app's script.
    let script_url = html
        .split("<link ")
        .find(|link| link.contains("id=\"kvorum-js\""))
        .and_then(|link| link.split("href=\"").nth(1)?.split('"').next())
        .context("index.html doesn't link to the app's script.")?;
    let file_name_start = script_url.rfind('/').map_or(0, |slash| slash + 1);
    let prefix = &script_url[..file_name_start];

    Ok(html
        .replace(&format!(" href=\"{prefix}"), " href=\"./")
        .replace(&format!(" src=\"{prefix}"), " src=\"./"))
}

/// Edits the app's HTML so that it connects to a Kvorum server.
pub(crate) fn enable_backend(html: &str) -> Result<String> {
    replace_once(html, BACKEND_DISABLED, BACKEND_ENABLED)
}

/// Reverses [`enable_backend`], so that the app runs without trying to reach a server.
pub(crate) fn disable_backend(html: &str) -> String {
    html.replacen(BACKEND_ENABLED, BACKEND_DISABLED, 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_backend_can_be_enabled_in_index_html() {
        let page = fs::read_to_string(crate::repository().unwrap().join("index.html")).unwrap();

        assert!(enable_backend(&page).unwrap().contains(BACKEND_ENABLED));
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
    }

    #[test]
    fn html_without_the_apps_links_is_rejected() {
        assert!(with_relative_links("<html></html>").is_err());
    }
}
