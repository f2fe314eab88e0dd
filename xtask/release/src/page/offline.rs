//! Tells the service worker (`assets/workers/service-worker.js`) which files to cache for offline
//! use: all files of a release. Each is listed with its digest, so that the worker never caches
//! wrong content.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::json;
use xtask::app::files::{add_to_head, digest, fingerprint, replace_once};

const PAGE: &str = "index.html";
const WORKER: &str = "service-worker.js";
const SEARCHER: &str = "searcher.js";
/// The picture for link previews. The page itself never shows it.
const PICTURE: &str = "kvorum-light.png";

/// The placeholder in the worker's source that the list replaces.
const RELEASE_PLACEHOLDER: &str = "const RELEASE = null;";

/// Lists the files of a release in its service worker, and adds the build's id to the page.
pub(crate) fn list_files(folder: &Path, page: &str) -> Result<String> {
    let page = with_named_searcher(folder, page)?;
    let file = folder.join(WORKER);
    let worker = fs::read_to_string(&file).with_context(|| format!("{WORKER} is missing."))?;
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        // The page never requests a folder.
        let is_needed = ![PAGE, WORKER, PICTURE].contains(&name.as_str());
        if entry.file_type()?.is_file() && is_needed {
            files.insert(name, digest(&fs::read(entry.path())?));
        }
    }
    // Any change gives a new build id.
    let build = fingerprint(format!("{page}{worker}{files:?}").as_bytes());
    let release = json!({ "build": build, "files": files });
    let worker =
        replace_once(&worker, RELEASE_PLACEHOLDER, &format!("const RELEASE = {release:#};"))?;
    fs::write(&file, worker)?;
    add_to_head(&page, &format!("<meta name=\"kvorum-build\" content=\"{build}\">\n"))
}

/// Adds a fingerprint to the search worker's name, as Trunk does for its outputs, so that a page
/// loads the worker of its own build.
fn with_named_searcher(folder: &Path, page: &str) -> Result<String> {
    let content = fs::read(folder.join(SEARCHER)).context("The search worker is missing.")?;
    let name = format!("searcher-{}.js", fingerprint(&content));
    fs::rename(folder.join(SEARCHER), folder.join(&name))?;
    replace_once(page, &format!("href=\"./{SEARCHER}\""), &format!("href=\"./{name}\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEMPLATE: &str = include_str!("../../../../assets/workers/service-worker.js");
    const HEAD: &str = "<head>\n<link href=\"./searcher.js\">\n</head>";

    /// The page and the worker that `list_files` produces from a folder with these styles.
    fn released(styles: &str) -> (String, String) {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        fs::create_dir_all(folder.join("folder")).unwrap();
        for (name, text) in [
            (WORKER, TEMPLATE),
            (PAGE, HEAD),
            ("a.css", styles),
            (SEARCHER, "search()"),
            (PICTURE, ""),
        ] {
            fs::write(folder.join(name), text).unwrap();
        }
        let page = list_files(folder, HEAD).unwrap();
        let worker = fs::read_to_string(folder.join(WORKER)).unwrap();
        (page, worker)
    }

    fn list_of(worker: &str) -> serde_json::Value {
        let (_, list) = worker.split_once("const RELEASE = ").unwrap();
        serde_json::from_str(list.split_once(';').unwrap().0).unwrap()
    }

    #[test]
    fn the_worker_knows_each_file_of_the_release_but_the_page_and_itself() {
        let (page, worker) = released("abc");
        let list = list_of(&worker);
        let files = list["files"].as_object().unwrap();
        let abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        assert_eq!(files["a.css"], abc);
        let searcher = format!("searcher-{}.js", fingerprint(b"search()"));
        assert_eq!(files.keys().collect::<Vec<_>>(), ["a.css", &searcher]);
        assert!(page.contains(&format!("href=\"./{searcher}\"")), "{page}");
        let build = list["build"].as_str().unwrap();
        assert!(page.contains(&format!("name=\"kvorum-build\" content=\"{build}\"")), "{page}");
    }

    #[test]
    fn another_file_makes_another_build() {
        let build = |styles| list_of(&released(styles).1)["build"].clone();
        assert_eq!(build("a{}"), build("a{}"));
        assert_ne!(build("a{}"), build("a{} "));
    }

    #[test]
    fn the_page_has_what_is_changed() {
        let page = include_str!("../../../../index.html");
        assert_eq!(page.matches(&format!("href=\"./{SEARCHER}\"")).count(), 1);
        assert_eq!(page.matches("</head>").count(), 1);
    }
}
