//! Serves the files of the release page, and tells the page which backend it has.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use axum::Router;
use axum::extract::Request;
use axum::http::HeaderValue;
use axum::http::header::CACHE_CONTROL;
use axum::middleware::{Next, from_fn};
use axum::response::{Html, Response};
use axum::routing::get;
use kvorum_determinism::digest::Digest;
use tower_http::compression::CompressionLayer;
use tower_http::services::ServeDir;

use crate::embedded_page::EmbeddedPage;
use crate::lab::{ModuleFinder, ServedLab, modules_router};

/// The marker in `index.html`. When the page is served, the backend's name replaces `none`.
const NO_HUB: &str = r#"name="kvorum-hub" content="none""#;

/// The kind of server behind the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Backend {
    /// One live run, for this machine.
    Hub,
    Class,
    #[cfg(feature = "real-clusters")]
    Etcd,
}

impl Backend {
    const fn name(self) -> &'static str {
        match self {
            Self::Hub => "here",
            Self::Class => "class",
            #[cfg(feature = "real-clusters")]
            Self::Etcd => "etcd",
        }
    }
}

enum Files {
    Folder(PathBuf),
    Embedded(EmbeddedPage),
}

/// The files of a release page.
pub struct Site {
    index: String,
    files: Files,
    others: Router,
    modules: Option<ModuleFinder>,
    lab: Option<ServedLab>,
}

impl Site {
    /// Fails if the folder contains no Kvorum page.
    pub fn of_folder(folder: &Path) -> Result<Self> {
        let index = fs::read_to_string(folder.join("index.html"))
            .with_context(|| format!("Can't read the app's index.html in {}", folder.display()))?;
        Self::new(index, Files::Folder(folder.into())).with_context(|| folder.display().to_string())
    }

    /// The page that is embedded in the binary, from its zip archive.
    pub fn inside(archive: &[u8]) -> Result<Self> {
        let inside = EmbeddedPage::read(archive)?;
        Self::new(String::from_utf8(inside.file("index.html")?)?, Files::Embedded(inside))
    }

    fn new(index: String, files: Files) -> Result<Self> {
        ensure!(index.matches(NO_HUB).count() == 1, "This isn't a build of the Kvorum app");
        let others = match &files {
            Files::Folder(folder) => Router::new().fallback_service(ServeDir::new(folder)),
            Files::Embedded(page) => page.clone().into_router(),
        };
        Ok(Self { index, files, others, modules: None, lab: None })
    }

    pub fn file(&self, name: &str) -> Result<Vec<u8>> {
        match &self.files {
            Files::Folder(folder) => fs::read(folder.join(name))
                .with_context(|| format!("Can't read {name} in {}", folder.display())),
            Files::Embedded(page) => page.file(name),
        }
    }

    /// Adds a path that leads to the page with this link's fragment. A fragment can be too long for
    /// a command line or a header, so a small document holds it.
    #[must_use]
    pub fn with_link(self, path: &str, fragment: &str) -> Self {
        let document = format!(
            r#"<!DOCTYPE html><title>Kvorum</title><meta http-equiv="refresh" content="0; url=/#{fragment}">"#
        );
        Self { others: self.others.route(path, get(move || async move { Html(document) })), ..self }
    }

    /// Lets the page fetch Go modules. `find` returns the file for a digest.
    #[must_use]
    pub fn with_modules(
        self,
        find: impl Fn(Digest) -> Option<Vec<u8>> + Send + Sync + 'static,
    ) -> Self {
        Self { modules: Some(Arc::new(find)), ..self }
    }

    /// Lets the page and the hub run this lab instead of Kvorum's own Raft.
    #[must_use]
    pub fn with_lab(self, lab: ServedLab) -> Self {
        Self { lab: Some(lab), ..self }
    }

    pub(crate) fn lab(&self) -> Option<ServedLab> {
        self.lab.clone()
    }

    /// A router that serves the files compressed, with the backend's name in `index.html`.
    pub(crate) fn into_router_for(self, backend: Backend) -> Router {
        let mut index = self.index.replace(NO_HUB, &NO_HUB.replace("none", backend.name()));
        let mut private = Router::new();
        let modules = self.modules.map(|find| ("modules", modules_router(find)));
        let lab = self.lab.map(|lab| ("lab", lab.into_router()));
        // A module contains its source, which a class must not get.
        if backend == Backend::Hub {
            for (name, routes) in modules.into_iter().chain(lab) {
                index =
                    index.replacen("</head>", &format!("<meta name=\"kvorum-{name}\"></head>"), 1);
                private = private.merge(routes);
            }
        }
        let index = get(move || async move { Html(index) });
        let router = self.others.route("/", index.clone()).route("/index.html", index);
        router.layer(from_fn(set_cache_control)).layer(CompressionLayer::new()).merge(private)
    }
}

/// Middleware that sets `Cache-Control`.
async fn set_cache_control(request: Request, next: Next) -> Response {
    let is_immutable = is_named_by_content(request.uri().path());
    let mut response = next.run(request).await;
    let is_there = response.status().is_success();
    let value = if is_immutable && is_there { "max-age=31536000, immutable" } else { "no-cache" };
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(value));
    response
}

/// Whether the name contains a content hash, as in `base-7e5ace33c22f0de5.css`.
fn is_named_by_content(path: &str) -> bool {
    /// Trunk writes no leading zeros.
    const MIN_HASH_DIGITS: usize = 12;

    let name = path.rsplit_once('.').map_or("", |(name, _)| name.trim_end_matches("_bg"));
    let digits = name.rsplit_once('-').map_or("", |(_, digits)| digits);
    digits.len() >= MIN_HASH_DIGITS && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use std::io::{Cursor, Write};

    use flate2::read::GzDecoder;
    use test_server::Client;
    use zip::ZipWriter;
    use zip::write::SimpleFileOptions;

    use super::*;

    #[test]
    fn the_page_has_one_place_to_say_so() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../index.html");
        assert_eq!(std::fs::read_to_string(page).unwrap().matches(NO_HUB).count(), 1);
        assert!(Site::of_folder(Path::new("/nowhere")).is_err());
    }

    #[test]
    fn only_a_name_by_content_stands_for_ever() {
        for path in ["/kvorum-da02911720113813_bg.wasm", "/observed-e1dfe0334adbf28.css"] {
            assert!(is_named_by_content(path), "{path}");
        }
        for path in ["/", "/index.html", "/service-worker.js", "/icon-512.png", "/kvorum-later.js"]
        {
            assert!(!is_named_by_content(path), "{path}");
        }
    }

    fn decoded_text(answer: test_server::Response) -> String {
        match answer.header("content-encoding") {
            Some("gzip") => std::io::read_to_string(GzDecoder::new(&answer.body[..])).unwrap(),
            _ => answer.text(),
        }
    }

    /// The same page in a folder and in an archive gives the same answers.
    #[tokio::test]
    async fn a_page_is_served_from_a_folder_and_from_the_program() {
        let files = [("index.html", NO_HUB), ("a-0123456789abcdef.css", "a { color: red }")];
        let folder = tempfile::tempdir().unwrap();
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, text) in files {
            fs::write(folder.path().join(name), text).unwrap();
            archive.start_file(name, SimpleFileOptions::default()).unwrap();
            archive.write_all(text.as_bytes()).unwrap();
        }
        let archive = archive.finish().unwrap().into_inner();
        for (from, site) in
            [("folder", Site::of_folder(folder.path())), ("program", Site::inside(&archive))]
        {
            let router = site.unwrap().into_router_for(Backend::Hub);
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = listener.local_addr().unwrap();
            tokio::spawn(async { axum::serve(listener, router).await });
            for (name, caching, kind, text) in [
                ("", "no-cache", "text/html; charset=utf-8", &*NO_HUB.replace("none", "here")),
                (files[1].0, "max-age=31536000, immutable", "text/css", files[1].1),
                ("gone-0123456789abcdef.css", "no-cache", "", ""),
            ] {
                for encoding in ["gzip", "identity"] {
                    let mut client = Client::new(address).with_header("accept-encoding", encoding);
                    let answer = client.fetch_async(&format!("GET /{name}"), b"").await.unwrap();
                    let header = |name: &str| answer.header(name).unwrap_or_default();
                    assert_eq!(header("cache-control"), caching, "{name} of the {from}");
                    assert_eq!(header("content-type"), kind, "{name} of the {from}");
                    assert_eq!(decoded_text(answer), text, "{name} of the {from}");
                }
            }
        }
    }
}
