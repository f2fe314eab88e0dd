//! Turns a bundled page into a release.
//!
//! A release gets its content security policy switched on. The policy is in `index.html` under a
//! name that browsers ignore, because a development server inserts an inline script for reloading,
//! which the policy would forbid. A release also gets its styles merged, its module split in two,
//! the engine and the editor for programs (`code`), its first picture, its commit (for
//! `src/browser/release.rs`), the licenses of its dependencies, and the list of files that a
//! browser caches for offline use.

mod minify;
mod offline;
mod styles;

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use xtask::app::files::{add_to_head, replace_once};
use xtask::app::lazy_assets;
use xtask::app::postprocess::{ACTIVE_CSP, FIRST_PICTURE};
use xtask::tools::{Toolbox, WASM_TARGET, esbuild, git, wasm_opt};

use crate::licences::{self, FILE};
use crate::split::{self, Minification};

const INERT_CSP: &str = r#"name="release-content-security-policy""#;

const PICTURE: &str = r#"property="og:image" content="./"#;

/// The environment variable with the page's public URL, for link previews.
const ADDRESS: &str = "KVORUM_ADDRESS";

#[derive(clap::Args)]
pub(crate) struct Options {
    folder: PathBuf,
    /// Skip minification, which requires tools other than Rust
    #[arg(long)]
    no_minify: bool,
    /// Disable offline caching
    #[arg(long)]
    no_offline: bool,
}

pub(crate) fn run(root: &Path, options: &Options) -> Result<()> {
    let (folder, file) = (&options.folder, options.folder.join("index.html"));
    let page = fs::read_to_string(&file).context("The build didn't produce index.html.")?;
    // An interrupted build must leave no page.
    fs::remove_file(&file)?;
    let minification = if options.no_minify { Minification::No } else { Minification::Yes };
    let mut page = release(root, folder, &page, minification)?;
    if !options.no_offline {
        page = offline::list_files(folder, &page)?;
    }
    fs::write(file, page).context("Couldn't write index.html.")
}

/// Makes a release of the files that a build has written into a folder, and returns its page.
fn release(root: &Path, folder: &Path, page: &str, minification: Minification) -> Result<String> {
    let tools = match minification {
        Minification::Yes => vec![wasm_opt(), esbuild()],
        Minification::No => Vec::new(),
    };
    let toolbox = Toolbox::of(root, tools.iter())?;
    let mut page = replace_once(page, INERT_CSP, ACTIVE_CSP)?;
    page = split::release(&toolbox, minification, folder, &page)?;
    page = styles::merge(folder, &page)?;
    if minification == Minification::Yes {
        page = minify::release(&toolbox, folder, &page)?;
    }
    page = lazy_assets::add_to_release(&toolbox, folder, &page)?;
    page = with_first_picture(root, &page)?;
    let licences =
        licences::page(&toolbox, &["page", "kvorum-js-wasm", "kvorum-go-wasm"], WASM_TARGET)?;
    fs::write(folder.join(FILE), licences).context("Couldn't write the licenses.")?;
    page = with_release_info(&page, commit(root).as_deref())?;
    match env::var(ADDRESS) {
        Ok(address) => with_public_url(&page, &address),
        Err(_) => Ok(page),
    }
}

/// Adds the first state of the cluster, which a browser shows before the module arrives. The page's
/// own components draw it, and a test keeps the file up to date (`src/tests/markup/picture.rs`), so
/// a release needs no native build of the page.
fn with_first_picture(root: &Path, page: &str) -> Result<String> {
    let picture = fs::read_to_string(root.join("assets/startup/picture.html"));
    let picture = picture.context("assets/startup/picture.html is missing.")?;
    // The first line only says that the file is generated.
    let picture: String = picture.lines().skip(1).collect();
    replace_once(page, "</body>", &format!("{FIRST_PICTURE}{picture}</template>\n</body>"))
}

/// Adds the commit and the link to the licenses, which the page's help shows. They are not compiled
/// in, because the module would then change with every commit.
fn with_release_info(page: &str, commit: Option<&str>) -> Result<String> {
    let tag = |commit| format!("<meta name=\"kvorum-commit\" content=\"{commit}\">\n");
    let commit = commit.map(tag).unwrap_or_default();
    add_to_head(page, &format!("{commit}<link rel=\"license\" href=\"./{FILE}\">\n"))
}

/// Adds the page's public URL, and makes the URL of its preview picture absolute.
fn with_public_url(page: &str, address: &str) -> Result<String> {
    let is_plain = !address.contains(|c: char| c.is_whitespace() || "\"<>&".contains(c));
    let is_address =
        is_plain && ["https://", "http://"].iter().any(|scheme| address.starts_with(scheme));
    ensure!(
        is_address,
        "{ADDRESS} must be a plain HTTP or HTTPS URL, but it's set to `{address}`."
    );
    let address = format!("{}/", address.trim_end_matches('/'));
    let page = replace_once(page, PICTURE, &PICTURE.replace("./", &address))?;
    add_to_head(&page, &format!("<meta property=\"og:url\" content=\"{address}\">\n"))
}

/// The commit that is built, with a `+` where files differ from it; `None` without git or its
/// history.
fn commit(root: &Path) -> Option<String> {
    git(root, &["describe", "--always", "--abbrev=10", "--exclude=*", "--dirty=+"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_has_one_of_each_to_change() {
        let file = xtask::repository().unwrap().join("index.html");
        let page = fs::read_to_string(file).unwrap();
        assert!(replace_once(&page, INERT_CSP, ACTIVE_CSP).unwrap().contains(ACTIVE_CSP));
        let page = with_public_url(&page, "https://example.org/kvorum").unwrap();
        let picture =
            r#"<meta property="og:image" content="https://example.org/kvorum/kvorum-light.png">"#;
        assert!(page.contains(picture), "{page}");
        assert!(page.contains(r#"property="og:url" content="https://example.org/kvorum/">"#));
    }

    #[test]
    fn what_is_no_address_is_refused() {
        for address in ["", "example.org", "https://a\"b", "ftp://example.org"] {
            assert!(
                with_public_url(&format!("{PICTURE}x\"></head>"), address).is_err(),
                "{address}"
            );
        }
    }

    #[test]
    fn a_release_says_its_commit_where_there_is_one() {
        let page = with_release_info("<head></head>", Some("0123456789")).unwrap();
        assert!(page.contains(r#"<meta name="kvorum-commit" content="0123456789">"#), "{page}");
        assert!(page.contains(r#"<link rel="license" href="./licences.html">"#), "{page}");
        let plain = with_release_info("<head></head>", None).unwrap();
        assert!(!plain.contains("kvorum-commit") && plain.contains("licences.html"), "{plain}");
    }

    #[test]
    fn a_page_without_it_is_refused() {
        assert!(replace_once("<html></html>", INERT_CSP, ACTIVE_CSP).is_err());
    }
}
