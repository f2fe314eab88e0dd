//! Tells the service worker (`assets/workers/service-worker.js`) which files to cache for offline
//! use. Each file is listed with its digest, so that the worker never caches the wrong content.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::json;
use xtask::app::files::{add_to_head, fingerprint, replace_once, sha256_hex};

const INDEX_HTML: &str = "index.html";
const SERVICE_WORKER: &str = "service-worker.js";
const SEARCH_WORKER: &str = "searcher.js";
/// The image for link previews. The app itself never shows it.
const PREVIEW_IMAGE: &str = "kvorum-light.png";

/// The placeholder in the worker's source that the list replaces.
const RELEASE_PLACEHOLDER: &str = "const RELEASE = null;";

/// Writes the list of files and a build ID into the service worker, and returns `html` with the
/// same ID added.
pub(crate) fn enable_caching(folder: &Path, html: &str) -> Result<String> {
    let html = fingerprint_search_worker(folder, html)?;
    let worker_path = folder.join(SERVICE_WORKER);
    let worker = fs::read_to_string(&worker_path)
        .with_context(|| format!("{SERVICE_WORKER} is missing."))?;

    // The ID covers the HTML, the worker, and the listed files, so it changes if any of them does.
    let digests = file_digests(folder)?;
    let build_id = fingerprint(format!("{html}{worker}{digests:?}").as_bytes());

    let release = json!({ "build": build_id, "files": digests });
    let worker =
        replace_once(&worker, RELEASE_PLACEHOLDER, &format!("const RELEASE = {release:#};"))?;
    fs::write(&worker_path, worker)?;
    add_to_head(&html, &format!("<meta name=\"kvorum-build\" content=\"{build_id}\">\n"))
}

/// Returns the digest of each file to list, by name. The app never requests files in subfolders.
fn file_digests(folder: &Path) -> Result<BTreeMap<String, String>> {
    let mut digests = BTreeMap::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_excluded = [INDEX_HTML, SERVICE_WORKER, PREVIEW_IMAGE].contains(&name.as_str());
        if entry.file_type()?.is_file() && !is_excluded {
            digests.insert(name, sha256_hex(&fs::read(entry.path())?));
        }
    }
    Ok(digests)
}

/// Adds a fingerprint to the search worker's file name, as Trunk does for its own outputs, so that
/// the app always loads the worker from its own build. Returns `html` with the link updated.
fn fingerprint_search_worker(folder: &Path, html: &str) -> Result<String> {
    let content = fs::read(folder.join(SEARCH_WORKER)).context("The search worker is missing.")?;
    let name = format!("searcher-{}.js", fingerprint(&content));
    fs::rename(folder.join(SEARCH_WORKER), folder.join(&name))?;
    replace_once(html, &format!("href=\"./{SEARCH_WORKER}\""), &format!("href=\"./{name}\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEMPLATE: &str = include_str!("../../../../assets/workers/service-worker.js");
    const HEAD: &str = "<head>\n<link href=\"./searcher.js\">\n</head>";

    struct Release {
        html: String,
        /// The `RELEASE` constant in the service worker, which lists the files to cache.
        manifest: serde_json::Value,
    }

    /// Runs `enable_caching` on a small app whose only style sheet, `a.css`, contains `styles`.
    fn release_with_styles(styles: &str) -> Release {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        fs::create_dir_all(folder.join("folder")).unwrap();
        for (name, text) in [
            (SERVICE_WORKER, TEMPLATE),
            (INDEX_HTML, HEAD),
            ("a.css", styles),
            (SEARCH_WORKER, "search()"),
            (PREVIEW_IMAGE, ""),
        ] {
            fs::write(folder.join(name), text).unwrap();
        }

        let html = enable_caching(folder, HEAD).unwrap();
        let worker = fs::read_to_string(folder.join(SERVICE_WORKER)).unwrap();
        Release { html, manifest: parse_manifest(&worker) }
    }

    fn parse_manifest(worker: &str) -> serde_json::Value {
        let (_, rest) = worker.split_once("const RELEASE = ").unwrap();
        serde_json::from_str(rest.split_once(';').unwrap().0).unwrap()
    }

    #[test]
    fn the_service_worker_lists_the_files_to_cache_with_their_hashes() {
        let release = release_with_styles("abc");

        // The HTML, the preview image, and the service worker itself aren't listed.
        let files = release.manifest["files"].as_object().unwrap();
        let searcher = format!("searcher-{}.js", fingerprint(b"search()"));
        assert_eq!(files.keys().collect::<Vec<_>>(), ["a.css", &searcher]);

        let sha256_of_abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        assert_eq!(files["a.css"], sha256_of_abc);
    }

    #[test]
    fn the_html_links_to_the_fingerprinted_search_worker() {
        let html = release_with_styles("abc").html;

        let searcher = format!("searcher-{}.js", fingerprint(b"search()"));
        assert!(html.contains(&format!("href=\"./{searcher}\"")), "{html}");
    }

    #[test]
    fn the_html_and_the_service_worker_have_the_same_build_id() {
        let Release { html, manifest } = release_with_styles("abc");

        let build_id = manifest["build"].as_str().unwrap();
        assert!(html.contains(&format!("name=\"kvorum-build\" content=\"{build_id}\"")), "{html}");
    }

    #[test]
    fn the_build_id_changes_only_when_a_file_does() {
        let build_id = |styles| release_with_styles(styles).manifest["build"].clone();

        assert_eq!(build_id("a{}"), build_id("a{}"));
        assert_ne!(build_id("a{}"), build_id("a{} "));
    }

    #[test]
    fn index_html_has_exactly_one_of_each_tag_that_caching_edits() {
        let page = include_str!("../../../../index.html");

        assert_eq!(page.matches(&format!("href=\"./{SEARCH_WORKER}\"")).count(), 1);
        assert_eq!(page.matches("</head>").count(), 1);
    }
}
