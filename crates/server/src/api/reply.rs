//! Responses that cost little memory, however long they are and however many clients get them.
//!
//! A long listing is formatted a part at a time from a copy of the store, which shares its data
//! with the original. It therefore shows a single point in time and doesn't block writes. A
//! connection holds only the part that it's sending. The watchers that one change has woken also
//! share a cache of about one part per watcher, so that a crowd doesn't format each part many times.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::iter;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};

use axum::body::{Body, Bytes, HttpBody};
use hyper::body::Frame;
use kvorum_api::{ApiResponse, Listing, ListingCursor, ListingPart};
use kvorum_raft::store::Store;
use tokio::sync::oneshot;

/// A part ends once it has at least this size. A shorter response is sent in one piece.
const PART_BYTES: usize = 16_000;

/// A response on its way to a client. Cloning a long one doesn't copy its body.
#[derive(Clone)]
pub(crate) enum Reply {
    Whole(ApiResponse),
    Shared(Arc<ApiResponse>),
    Listing(LongListing),
}

impl From<ApiResponse> for Reply {
    fn from(answer: ApiResponse) -> Self {
        Self::Whole(answer)
    }
}

impl Reply {
    pub(crate) fn listing(listing: Listing, store: &Store) -> Self {
        let first = listing.part_of_store(store, None, PART_BYTES);
        if first.next.is_none() {
            return ApiResponse::listed(first.text).into();
        }

        let source = Source { listing, store: store.clone(), parts: Mutex::default() };
        Self::Listing(LongListing { source: Arc::new(source), number: 0, part: share(first) })
    }

    /// The response, except for the body of a long listing.
    pub(crate) fn head(&self) -> Cow<'_, ApiResponse> {
        match self {
            Self::Whole(answer) => Cow::Borrowed(answer),
            Self::Shared(answer) => Cow::Borrowed(answer),
            Self::Listing(_) => Cow::Owned(ApiResponse::listed(String::new())),
        }
    }

    /// Puts the whole response in memory, for a client that doesn't use HTTP.
    pub(crate) fn into_answer(self) -> ApiResponse {
        match self {
            Self::Whole(answer) => answer,
            Self::Shared(answer) => Arc::unwrap_or_clone(answer),
            Self::Listing(long) => long.source.listing.of_store(&long.source.store),
        }
    }

    /// The body ends with a newline, so that the shell's prompt appears on its own line after
    /// curl's output.
    pub(super) fn into_body(self) -> Body {
        match self {
            Self::Listing(listing) => PacedBody::of(listing.into_chunks()),
            Self::Shared(answer) if answer.formatted_text().len() >= PART_BYTES => {
                let text = Bytes::from_owner(SharedText(answer, ApiResponse::formatted_text));
                PacedBody::of([text, Bytes::from_static(b"\n")].into_iter())
            }
            Self::Whole(_) | Self::Shared(_) => {
                let mut text = self.into_answer().into_text();
                if !text.is_empty() {
                    text.push('\n');
                }
                text.into()
            }
        }
    }
}

/// One client's position in a listing that has several parts.
#[derive(Clone)]
pub(crate) struct LongListing {
    source: Arc<Source>,
    number: usize,
    part: Arc<ListingPart>,
}

struct Source {
    listing: Listing,
    store: Store,
    /// The furthest parts that any client has reached, by number.
    parts: Mutex<BTreeMap<usize, Arc<ListingPart>>>,
}

impl LongListing {
    fn into_chunks(mut self) -> impl Iterator<Item = Bytes> {
        let mut has_started = false;
        iter::from_fn(move || {
            if has_started {
                self.number += 1;
                self.part = self.source.part(self.number, self.part.next.as_ref()?);
            }
            has_started = true;
            Some(Bytes::from_owner(SharedText(Arc::clone(&self.part), |part| &part.text)))
        })
    }
}

impl Drop for LongListing {
    fn drop(&mut self) {
        self.source.trim_cache();
    }
}

impl Source {
    /// Returns the part that starts at `cursor`, and formats it unless it's in the cache.
    fn part(self: &Arc<Self>, number: usize, cursor: &ListingCursor) -> Arc<ListingPart> {
        let format = || share(self.listing.part_of_store(&self.store, Some(cursor), PART_BYTES));
        let part = Arc::clone(self.parts().entry(number).or_insert_with(format));
        self.trim_cache();
        part
    }

    /// Keeps fewer parts than there are clients, so that a straggler can't pin a whole listing.
    fn trim_cache(self: &Arc<Self>) {
        let mut parts = self.parts();
        while parts.len() >= Arc::strong_count(self) {
            parts.pop_first();
        }
    }

    fn parts(&self) -> MutexGuard<'_, BTreeMap<usize, Arc<ListingPart>>> {
        self.parts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn share(mut part: ListingPart) -> Arc<ListingPart> {
    // A slow client holds on to a part, and growing may have doubled its capacity.
    part.text.shrink_to_fit();
    Arc::new(part)
}

/// The text inside a shared value, which can become [`Bytes`] without being copied.
struct SharedText<T>(Arc<T>, fn(&T) -> &str);

impl<T> AsRef<[u8]> for SharedText<T> {
    fn as_ref(&self) -> &[u8] {
        self.1(&self.0).as_bytes()
    }
}

/// A body that takes its next chunk only once the previous one has been sent. Otherwise, hyper
/// would queue 400 kB for each slow client. Waiting also gives the other connections a turn.
struct PacedBody<I> {
    chunks: I,
    /// Closes when hyper drops the previous chunk.
    previous_sent: Option<oneshot::Receiver<()>>,
}

struct ChunkInFlight {
    bytes: Bytes,
    _sent: oneshot::Sender<()>,
}

impl AsRef<[u8]> for ChunkInFlight {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl<I: Iterator<Item = Bytes> + Send + Unpin + 'static> PacedBody<I> {
    fn of(chunks: I) -> Body {
        Body::new(Self { chunks, previous_sent: None })
    }
}

impl<I: Iterator<Item = Bytes> + Unpin> HttpBody for PacedBody<I> {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if let Some(previous_sent) = &mut self.previous_sent {
            let _ = ready!(Pin::new(previous_sent).poll(context));
        }

        let (_sent, receiver) = oneshot::channel();
        self.previous_sent = Some(receiver);
        let chunk = self.chunks.next().map(|bytes| ChunkInFlight { bytes, _sent });
        Poll::Ready(chunk.map(|chunk| Ok(Frame::data(Bytes::from_owner(chunk)))))
    }
}

#[cfg(test)]
mod tests {
    use kvorum_api::Route;
    use kvorum_raft::store::{Key, Stored, Value, with_entries};

    use super::*;

    fn store_with_values_of(value_bytes: usize) -> Store {
        // Keys that differ only by a trailing NUL are adjacent, so they're the easiest to skip.
        let keys = ["\0", "a", "a\0", "a\0\0", "b", "ü"];
        let value = Value::new("x".repeat(value_bytes)).unwrap();
        let entries = keys.map(|key| (Key::new(key).unwrap(), Stored::unrevised(value.clone())));
        with_entries(&Store::new(), &entries)
    }

    async fn text_of(reply: Reply) -> String {
        let mut body = reply.into_body();
        let mut bytes = Vec::new();
        while let Some(frame) = std::future::poll_fn(|it| Pin::new(&mut body).poll_frame(it)).await
        {
            bytes.extend_from_slice(&frame.unwrap().into_data().unwrap());
        }
        String::from_utf8(bytes).unwrap()
    }

    #[tokio::test]
    async fn an_empty_store_has_an_empty_dump() {
        assert_eq!(text_of(Reply::listing(Listing::Dump, &Store::new())).await, "");
    }

    #[tokio::test]
    async fn a_listing_is_split_without_skipping_or_repeating_keys() {
        for request in [
            "dump",
            "keys",
            "keys?values=true",
            "keys?values=true&prefix=a",
            "keys?values=true&offset=1&limit=4",
            "keys?values=true&after=a&limit=4",
        ] {
            let Ok(Route::List(listing)) = Route::parse_with_query(request) else { panic!() };
            for store in [0, PART_BYTES / 2, PART_BYTES].map(store_with_values_of) {
                let text = text_of(Reply::listing(listing.clone(), &store)).await;

                assert!(text == listing.of_store(&store).into_text() + "\n", "{request}");
            }
        }
    }

    #[test]
    fn a_crowd_shares_the_parts_that_one_client_has_passed_until_it_leaves() {
        let reply = Reply::listing(Listing::Dump, &store_with_values_of(PART_BYTES));
        let Reply::Listing(straggler) = reply else { panic!("the dump should be long") };
        let crowd = vec![straggler.clone(); 10];

        let part_count = straggler.clone().into_chunks().count();
        assert_eq!(straggler.source.parts().len(), part_count - 1, "all but the first are cached");

        let cached = straggler.source.parts()[&1].text.as_ptr();
        assert_eq!(straggler.clone().into_chunks().nth(1).unwrap().as_ptr(), cached);

        drop(crowd);
        assert_eq!(straggler.source.parts().len(), 1);
    }
}
