//! The lines of a dump, a few at a time. They come from a copy of the store, which shares its keys
//! with the cluster. So a dump shows one instant, needs little memory, and holds no write up.

use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};

use axum::body::{Body, Bytes, HttpBody};
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use hyper::body::Frame;
use kvorum_hub_protocol::StoreRequest;
use kvorum_raft::store::Store;
use kvorum_script::{Listing, Route};

use crate::store_api::DUMP_CONTENT_TYPE;

/// A part ends with the first entry that brings its keys and values to this size.
const PART_BYTES: usize = 16_000;

pub(crate) struct Dump {
    store: Store,
    /// The next part begins with this key, or after it.
    next_key: String,
}

impl Dump {
    pub(crate) fn is_asked_by(request: &StoreRequest) -> bool {
        request.path == "dump" && Route::parse(&request.path, &request.parameters).is_ok()
    }

    pub(crate) fn new(store: Store) -> Self {
        Self { store, next_key: String::new() }
    }
}

impl Iterator for Dump {
    type Item = String;

    fn next(&mut self) -> Option<String> {
        let (mut part, mut bytes) = (Vec::new(), 0);
        let mut entries = self.store.entries_from(&self.next_key);
        while bytes < PART_BYTES
            && let Some((key, value)) = entries.next()
        {
            bytes += key.as_str().len() + value.as_str().len();
            part.push((key.as_str(), value.as_str()));
        }
        self.next_key = format!("{}\0", part.last()?.0);
        Some(Listing::Dump.of(part.into_iter()).body + "\n")
    }
}

impl IntoResponse for Dump {
    fn into_response(self) -> Response {
        let body = Body::new(DumpBody { dump: self, pause: None });
        ([(CONTENT_TYPE, DUMP_CONTENT_TYPE)], body).into_response()
    }
}

struct DumpBody {
    dump: Dump,
    /// The server has one thread for all connections, so the others get a turn after each part.
    pause: Option<Pin<Box<dyn Future<Output = ()> + Send>>>,
}

impl HttpBody for DumpBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if self.pause.as_mut().is_some_and(|pause| pause.as_mut().poll(context).is_pending()) {
            return Poll::Pending;
        }
        self.pause = Some(Box::pin(tokio::task::yield_now()));
        Poll::Ready(self.dump.next().map(|lines| Ok(Frame::data(lines.into()))))
    }
}

#[cfg(test)]
mod tests {
    use kvorum_raft::store::{Key, Value, with_entries};

    use super::*;

    #[test]
    fn the_parts_are_small_and_have_each_key_once() {
        assert_eq!(Dump::new(Store::new()).next(), None);
        let keys = ["\0", "a", "a\0", "a\0\0", "b", "ü"];
        for (size, parts) in [(0, 1), (PART_BYTES / 2, 3), (PART_BYTES, 6)] {
            let value = Value::new("x".repeat(size)).unwrap();
            let entries = keys.map(|key| (Key::new(key).unwrap(), value.clone()));
            let dump: Vec<_> = Dump::new(with_entries(&Store::new(), &entries)).collect();
            let whole = Listing::Dump.of(keys.into_iter().map(|key| (key, value.as_str())));
            assert_eq!((dump.len(), dump.concat()), (parts, whole.body + "\n"));
        }
    }
}
