//! The page that is embedded in the binary, as the zip archive that `cargo xtask release` packs.
//! Its files are served without being compressed again.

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

/// The gzipped files by name.
#[derive(Clone)]
pub(crate) struct EmbeddedPage(BTreeMap<String, Bytes>);

impl EmbeddedPage {
    /// Fails if the archive is damaged.
    pub(crate) fn read(archive: &[u8]) -> Result<Self> {
        const DAMAGED: &str = "The app embedded in this binary is damaged. Reinstall Kvorum.";
        let mut archive = ZipArchive::new(Cursor::new(archive)).context(DAMAGED)?;
        let mut files = BTreeMap::new();
        for place in 0..archive.len() {
            let mut file = archive.by_index_raw(place).context(DAMAGED)?;
            ensure!(file.compression() == CompressionMethod::Deflated, DAMAGED);
            // Zip and gzip both wrap a deflate stream; only header and trailer differ.
            let mut packed = vec![0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];
            file.read_to_end(&mut packed).context(DAMAGED)?;
            packed.extend(file.crc32().to_le_bytes());
            packed.extend((file.size() as u32).to_le_bytes());
            files.insert(file.name()?.into_owned(), packed.into());
        }
        Ok(Self(files))
    }

    pub(crate) fn file(&self, name: &str) -> Result<Vec<u8>> {
        unpacked(
            self.0
                .get(name)
                .with_context(|| format!("The embedded app has no file named {name}."))?,
        )
    }

    /// Answers with the file that the path names.
    pub(crate) fn into_router(self) -> Router {
        Router::new().fallback_service(any(file).with_state(Arc::new(self)))
    }
}

fn unpacked(packed: &[u8]) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    GzDecoder::new(packed).read_to_end(&mut bytes)?;
    Ok(bytes)
}

async fn file(State(inside): State<Arc<EmbeddedPage>>, request: Request) -> Response {
    let name = request.uri().path().trim_start_matches('/');
    let Some(packed) = inside.0.get(name) else { return StatusCode::NOT_FOUND.into_response() };
    if !matches!(*request.method(), Method::GET | Method::HEAD) {
        return StatusCode::METHOD_NOT_ALLOWED.into_response();
    }
    let kind = mime_guess::from_path(name).first_or_octet_stream();
    let mut response = if takes_gzip(request.headers()) {
        ([(header::CONTENT_ENCODING, "gzip")], packed.clone()).into_response()
    } else {
        match unpacked(packed) {
            Ok(bytes) => bytes.into_response(),
            Err(_) => return StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        }
    };
    let headers = response.headers_mut();
    headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    if let Ok(kind) = kind.as_ref().parse() {
        headers.insert(header::CONTENT_TYPE, kind);
    }
    response
}

fn takes_gzip(headers: &HeaderMap) -> bool {
    let all = headers.get_all(header::ACCEPT_ENCODING).iter().filter_map(|line| line.to_str().ok());
    let mut encodings =
        all.flat_map(|line| line.split(',')).map(|encoding| encoding.replace(' ', ""));
    encodings.any(|encoding| encoding.starts_with("gzip") && !encoding.ends_with(";q=0"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_browser_says_whether_it_takes_gzip() {
        let takes = |line: &str| {
            takes_gzip(&[(header::ACCEPT_ENCODING, line.parse().unwrap())].into_iter().collect())
        };
        assert!(takes("gzip, deflate") && takes("br;q=1.0, gzip;q=0.8"));
        assert!(!takes("br") && !takes("gzip;q=0, br") && !takes_gzip(&HeaderMap::new()));
    }

    #[test]
    fn what_is_no_archive_is_refused() {
        assert!(EmbeddedPage::read(b"PK and more").is_err());
    }
}
