//! Lets watchers share their reads and their responses, so that neither etcd's load nor our memory
//! grows with the number of watchers times the size of the data.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};

use kvorum_api::ApiResponse;
use tokio::sync::Mutex as AsyncMutex;

use super::ClientError;
use crate::lock;

/// A shorter response isn't worth tracking.
const MIN_TRACKED_BYTES: usize = 16_000;

/// The most memory for different responses that are still being sent, unless there's only one.
const MAX_UNSENT_BYTES: usize = 256_000_000;

/// Runs one read at a time for each name, on behalf of everyone who was already waiting when it
/// started. Those who arrive later get the next one, so a result is never older than its request.
pub(super) struct SharedReads<T> {
    queues: Mutex<BTreeMap<String, Queue<T>>>,
}

struct Queue<T> {
    reader_count: usize,
    started_count: u64,
    /// The number and result of the last read that finished. It's locked during a read.
    latest: Arc<AsyncMutex<Option<(u64, T)>>>,
}

/// A reader's place in a queue, which it also leaves if it's canceled.
struct Place<'a, T> {
    reads: &'a SharedReads<T>,
    name: &'a str,
}

impl<T> Default for SharedReads<T> {
    fn default() -> Self {
        Self { queues: Mutex::default() }
    }
}

impl<T: Clone> SharedReads<T> {
    /// Returns the result of `read`, or of another one with the same name.
    pub(super) async fn read<F: Future<Output = T>>(
        &self,
        name: &str,
        read: impl FnOnce() -> F,
    ) -> T {
        let place = Place { reads: self, name };
        let (started_before, latest) = place.with_queue(|queue| {
            queue.reader_count += 1;
            (queue.started_count, Arc::clone(&queue.latest))
        });

        let mut latest = latest.lock().await;
        if let Some((number, result)) = &*latest
            && *number > started_before
        {
            return result.clone();
        }

        let number = place.with_queue(|queue| {
            queue.started_count += 1;
            queue.started_count
        });
        // Most watchers never get here, so they shouldn't have to make room for this future.
        let result = Box::pin(read()).await;
        *latest = Some((number, result.clone()));
        result
    }
}

impl<T> Place<'_, T> {
    /// A queue exists only while it has readers.
    fn with_queue<R>(&self, change: impl FnOnce(&mut Queue<T>) -> R) -> R {
        let mut queues = lock(&self.reads.queues);
        let new_queue = || Queue { reader_count: 0, started_count: 0, latest: Arc::default() };
        let queue = queues.entry(self.name.to_string()).or_insert_with(new_queue);
        let result = change(queue);
        if queue.reader_count == 0 {
            queues.remove(self.name);
        }
        result
    }
}

impl<T> Drop for Place<'_, T> {
    fn drop(&mut self) {
        self.with_queue(|queue| queue.reader_count -= 1);
    }
}

/// The long responses that some watcher hasn't finished receiving. A response's name says what was
/// read and at which revision, so it determines the contents.
#[derive(Default)]
pub(super) struct UnsentResponses(Mutex<BTreeMap<String, Weak<ApiResponse>>>);

impl UnsentResponses {
    pub(super) fn get(&self, name: &str) -> Option<Arc<ApiResponse>> {
        lock(&self.0).get(name)?.upgrade()
    }

    /// Offers a response to other watchers. Fails if there's no room for it.
    pub(super) fn share(
        &self,
        name: String,
        response: ApiResponse,
    ) -> Result<Arc<ApiResponse>, ClientError> {
        if response.formatted_text().len() < MIN_TRACKED_BYTES {
            return Ok(Arc::new(response));
        }

        let mut unsent = lock(&self.0);
        unsent.retain(|_, other| other.strong_count() > 0);
        let others = unsent.values().filter_map(Weak::upgrade);
        let unsent_bytes: usize = others.map(|other| other.formatted_text().len()).sum();
        if unsent_bytes > 0 && unsent_bytes + response.formatted_text().len() > MAX_UNSENT_BYTES {
            return Err(ClientError::TooManyWatchers);
        }

        let response = Arc::new(response);
        unsent.insert(name, Arc::downgrade(&response));
        Ok(response)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::future::pending;

    use futures_util::FutureExt;
    use futures_util::future::join_all;
    use kvorum_api::ResponseBody;
    use tokio::task::yield_now;

    use super::*;

    #[tokio::test]
    async fn readers_that_arrive_during_a_read_share_the_next_one() {
        let reads = SharedReads::default();
        let count = Cell::new(0);
        let read = || async {
            count.set(count.get() + 1);
            yield_now().await;
            count.get()
        };

        let results = join_all((0..4).map(|_| reads.read("a", read))).await;

        assert_eq!(results, [1, 2, 2, 2]);
        assert!(lock(&reads.queues).is_empty());
    }

    #[tokio::test]
    async fn a_waiting_reader_takes_over_from_one_that_is_canceled() {
        let reads = SharedReads::default();
        let mut canceled = Box::pin(reads.read("a", pending));
        let mut waiting = Box::pin(reads.read("a", async || 2));
        assert_eq!([(&mut canceled).now_or_never(), (&mut waiting).now_or_never()], [None, None]);

        drop(canceled);

        assert_eq!(waiting.await, 2);
        assert!(lock(&reads.queues).is_empty());
    }

    fn response_of(bytes: usize) -> ApiResponse {
        ResponseBody::Formatted(String::from_utf8(vec![0; bytes]).unwrap().into()).into()
    }

    #[test]
    fn a_response_is_available_only_while_someone_has_it() {
        let unsent = UnsentResponses::default();
        let response = unsent.share("a".into(), response_of(100_000)).unwrap();
        assert!(Arc::ptr_eq(&response, &unsent.get("a").unwrap()));

        drop(response);

        assert_eq!(unsent.get("a"), None);
    }

    #[test]
    fn a_response_is_rejected_until_there_is_room_for_it() {
        let unsent = UnsentResponses::default();
        let large = unsent.share("a".into(), response_of(MAX_UNSENT_BYTES)).unwrap();
        let share_small = || unsent.share("b".into(), response_of(100_000)).err();
        assert_eq!(share_small(), Some(ClientError::TooManyWatchers));

        drop(large);

        assert_eq!(share_small(), None);
    }
}
