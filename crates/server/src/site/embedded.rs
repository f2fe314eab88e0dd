//! Serves the copy of the app that's embedded in the binary. `cargo xtask release` packs it as a
//! zip archive, and its files are sent to browsers without being recompressed.

use std::collections::BTreeMap;
use std::io::{Cursor, Read};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use axum::Router;
use axum::body::Bytes;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use flate2::read::GzDecoder;
use zip::{CompressionMethod, ZipArchive};

/// A gzip header for a deflate stream with no file name or timestamp (RFC 1952).
const GZIP_HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];

#[derive(Clone)]
pub(crate) struct EmbeddedPage {
    gzipped_files: BTreeMap<String, Bytes>,
}

impl EmbeddedPage {
    /// Converts each file in a zip archive to gzip format. Fails if the archive is damaged.
    pub(crate) fn from_zip(archive: &[u8]) -> Result<Self> {
        const DAMAGED: &str = "The app embedded in this binary is damaged. Reinstall Kvorum.";

        let mut archive = ZipArchive::new(Cursor::new(archive)).context(DAMAGED)?;
        let mut gzipped_files = BTreeMap::new();
        for index in 0..archive.len() {
            let mut file = archive.by_index_raw(index).context(DAMAGED)?;
            ensure!(file.compression() == CompressionMethod::Deflated, DAMAGED);

            // Zip and gzip both wrap a deflate stream, so we only have to add gzip's header and its
            // trailer, which holds the checksum and the uncompressed size.
            let mut gzipped = GZIP_HEADER.to_vec();
            file.read_to_end(&mut gzipped).context(DAMAGED)?;
            gzipped.extend(file.crc32().to_le_bytes());
            gzipped.extend((file.size() as u32).to_le_bytes());

            gzipped_files.insert(file.name()?.into_owned(), gzipped.into());
        }
        Ok(Self { gzipped_files })
    }

    /// Returns a file's uncompressed contents.
    pub(crate) fn file(&self, name: &str) -> Result<Vec<u8>> {
        let gzipped = self
            .gzipped_files
            .get(name)
            .with_context(|| format!("The embedded app has no file named {name}."))?;
        gunzip(gzipped)
    }

    /// Builds a router that treats every path as the name of an embedded file.
    pub(crate) fn into_router(self) -> Router {
        Router::new().fallback_service(any(serve_file).with_state(Arc::new(self)))
    }
}

fn gunzip(gzipped: &[u8]) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    GzDecoder::new(gzipped).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Responds with an embedded file, decompressing it only if the client doesn't accept gzip.
async fn serve_file(State(app): State<Arc<EmbeddedPage>>, request: Request) -> Response {
    let name = request.uri().path().trim_start_matches('/');
    let Some(gzipped) = app.gzipped_files.get(name) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    if !matches!(*request.method(), Method::GET | Method::HEAD) {
        return StatusCode::METHOD_NOT_ALLOWED.into_response();
    }

    let mut response = if accepts_gzip(request.headers()) {
        ([(header::CONTENT_ENCODING, "gzip")], gzipped.clone()).into_response()
    } else {
        match gunzip(gzipped) {
            Ok(bytes) => bytes.into_response(),
            Err(_) => return StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        }
    };

    let headers = response.headers_mut();
    headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    let mime_type = mime_guess::from_path(name).first_or_octet_stream();
    if let Ok(content_type) = mime_type.as_ref().parse() {
        headers.insert(header::CONTENT_TYPE, content_type);
    }
    response
}

/// Whether the `Accept-Encoding` header lists gzip without ruling it out with `q=0`.
fn accepts_gzip(headers: &HeaderMap) -> bool {
    headers
        .get_all(header::ACCEPT_ENCODING)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|list| list.split(','))
        .map(|encoding| encoding.replace(' ', ""))
        .any(|encoding| encoding.starts_with("gzip") && !encoding.ends_with(";q=0"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gzip_is_accepted_only_if_listed_with_a_nonzero_quality() {
        let allows_gzip = |line: &str| {
            accepts_gzip(&[(header::ACCEPT_ENCODING, line.parse().unwrap())].into_iter().collect())
        };

        assert!(allows_gzip("gzip, deflate"));
        assert!(allows_gzip("br;q=1.0, gzip;q=0.8"));

        assert!(!allows_gzip("br"));
        assert!(!allows_gzip("gzip;q=0, br"));
        assert!(!accepts_gzip(&HeaderMap::new()));
    }

    #[test]
    fn an_invalid_zip_archive_is_rejected() {
        assert!(EmbeddedPage::from_zip(b"PK and more").is_err());
    }
}
