//! Turns the bundled app into a release build.
//!
//! `build_release` lists the steps. Each one takes the text of `index.html` and returns a new
//! version, and some also change the other files in the build folder.

mod minify;
mod offline;
mod styles;

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use xtask::app::files::{add_to_head, replace_once};
use xtask::app::lazy_assets;
use xtask::app::postprocess::{ACTIVE_CSP, FIRST_PICTURE_TAG};
use xtask::tools::{Toolbox, WASM_TARGET, esbuild, git_output, wasm_opt};

use crate::licenses;
use crate::split::{self, Minification};

/// The name of the content security policy in `index.html`. Browsers ignore it under this name,
/// which lets a development server insert the inline script that it uses for reloading.
const INERT_CSP: &str = r#"name="release-content-security-policy""#;

/// The markup up to the file name of the image for link previews.
const PREVIEW_IMAGE_PREFIX: &str = r#"property="og:image" content="./"#;

/// The environment variable that holds the app's public URL, which link previews need.
const PUBLIC_URL_VARIABLE: &str = "KVORUM_ADDRESS";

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

/// Turns the build in `options.folder` into a release, in place.
pub(crate) fn run(root: &Path, options: &Options) -> Result<()> {
    let folder = &options.folder;
    let index_path = folder.join("index.html");
    let html = fs::read_to_string(&index_path).context("The build didn't produce index.html.")?;
    // If the build is interrupted, it must not leave an index.html behind.
    fs::remove_file(&index_path)?;

    let minification = if options.no_minify { Minification::No } else { Minification::Yes };
    let mut html = build_release(root, folder, &html, minification)?;
    // This comes last, because it records the digests of the finished files.
    if !options.no_offline {
        html = offline::enable_caching(folder, &html)?;
    }
    fs::write(index_path, html).context("Couldn't write index.html.")
}

/// Prepares the files in `folder` for release, and returns the new text of `index.html`.
fn build_release(
    root: &Path,
    folder: &Path,
    html: &str,
    minification: Minification,
) -> Result<String> {
    let tools = match minification {
        Minification::Yes => vec![wasm_opt(), esbuild()],
        Minification::No => Vec::new(),
    };
    let toolbox = Toolbox::with_tools(root, tools.iter())?;

    let mut html = replace_once(html, INERT_CSP, ACTIVE_CSP)?;
    html = split::split_app(&toolbox, minification, folder, &html)?;
    html = styles::merge(folder, &html)?;
    if minification == Minification::Yes {
        html = minify::minify_app(&toolbox, folder, &html)?;
    }
    html = lazy_assets::add_to_release(&toolbox, folder, &html)?;
    html = with_startup_picture(root, &html)?;

    let packages = ["page", "kvorum-js-wasm", "kvorum-go-wasm"];
    let licenses_html = licenses::generate_html(&toolbox, &packages, WASM_TARGET)?;
    fs::write(folder.join(licenses::FILE_NAME), licenses_html)
        .context("Couldn't write the licenses.")?;

    html = with_release_info(&html, current_commit(root).as_deref())?;
    match env::var(PUBLIC_URL_VARIABLE) {
        Ok(url) => with_public_url(&html, &url),
        Err(_) => Ok(html),
    }
}

/// Adds a picture of the initial cluster for the browser to show until the module arrives. A test
/// keeps the file up to date (`src/tests/markup/picture.rs`), so we needn't build the app natively.
fn with_startup_picture(root: &Path, html: &str) -> Result<String> {
    let file = fs::read_to_string(root.join("assets/startup/picture.html"))
        .context("assets/startup/picture.html is missing.")?;
    // The first line only says that the file is generated.
    let picture: String = file.lines().skip(1).collect();
    replace_once(html, "</body>", &format!("{FIRST_PICTURE_TAG}{picture}</template>\n</body>"))
}

/// Adds the commit and a link to the licenses for the app's help (`src/browser/release.rs`).
/// They aren't compiled in, because the module would then change with every commit.
fn with_release_info(html: &str, commit: Option<&str>) -> Result<String> {
    let commit_tag = match commit {
        Some(commit) => format!("<meta name=\"kvorum-commit\" content=\"{commit}\">\n"),
        None => String::new(),
    };
    let license_link = format!("<link rel=\"license\" href=\"./{}\">\n", licenses::FILE_NAME);
    add_to_head(html, &format!("{commit_tag}{license_link}"))
}

/// Adds the app's public URL for link previews, and makes the URL of the preview image absolute.
fn with_public_url(html: &str, url: &str) -> Result<String> {
    // The URL goes into HTML attributes without being escaped.
    let is_plain = !url.contains(|c: char| c.is_whitespace() || "\"<>&".contains(c));
    let is_http = url.starts_with("https://") || url.starts_with("http://");
    ensure!(
        is_plain && is_http,
        "{PUBLIC_URL_VARIABLE} must be a plain HTTP or HTTPS URL, but it's set to `{url}`."
    );

    let base_url = format!("{}/", url.trim_end_matches('/'));
    let html =
        replace_once(html, PREVIEW_IMAGE_PREFIX, &PREVIEW_IMAGE_PREFIX.replace("./", &base_url))?;
    add_to_head(&html, &format!("<meta property=\"og:url\" content=\"{base_url}\">\n"))
}

/// Returns the short commit hash, followed by `+` if there are uncommitted changes, or `None` if
/// Git or the history isn't available.
fn current_commit(root: &Path) -> Option<String> {
    git_output(root, &["describe", "--always", "--abbrev=10", "--exclude=*", "--dirty=+"])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_index_html() -> String {
        fs::read_to_string(xtask::repository().unwrap().join("index.html")).unwrap()
    }

    #[test]
    fn the_content_security_policy_in_index_html_can_be_activated() {
        let html = replace_once(&read_index_html(), INERT_CSP, ACTIVE_CSP).unwrap();

        assert!(html.contains(ACTIVE_CSP));
    }

    #[test]
    fn the_public_url_goes_into_the_link_preview_tags() {
        let html = with_public_url(&read_index_html(), "https://example.org/kvorum").unwrap();

        let image_tag =
            r#"<meta property="og:image" content="https://example.org/kvorum/kvorum-light.png">"#;
        assert!(html.contains(image_tag), "{html}");
        assert!(html.contains(r#"property="og:url" content="https://example.org/kvorum/">"#));
    }

    #[test]
    fn a_public_url_must_be_a_plain_http_url() {
        let html = format!("{PREVIEW_IMAGE_PREFIX}x\"></head>");

        for url in ["", "example.org", "https://a\"b", "ftp://example.org"] {
            assert!(with_public_url(&html, url).is_err(), "{url}");
        }
    }

    #[test]
    fn a_release_names_its_commit_and_links_to_the_licenses() {
        let html = with_release_info("<head></head>", Some("0123456789")).unwrap();

        assert!(html.contains(r#"<meta name="kvorum-commit" content="0123456789">"#), "{html}");
        assert!(html.contains(r#"<link rel="license" href="./licences.html">"#), "{html}");
    }

    #[test]
    fn a_release_without_a_commit_still_links_to_the_licenses() {
        let html = with_release_info("<head></head>", None).unwrap();

        assert!(!html.contains("kvorum-commit"), "{html}");
        assert!(html.contains("licences.html"), "{html}");
    }

    #[test]
    fn html_without_a_content_security_policy_is_rejected() {
        assert!(replace_once("<html></html>", INERT_CSP, ACTIVE_CSP).is_err());
    }
}
