//! Limits the number of watches, and ends them when the server stops.
//!
//! Each watch keeps a connection open for up to ten minutes, so watches have their own limit.
//! Otherwise they could use up the room that other requests need.

use std::sync::Arc;

use kvorum_api::ApiResponse;
use tokio::sync::{Semaphore, watch};

use super::Reply;

/// Admits the watches on all of a server's addresses.
#[derive(Clone)]
pub(crate) struct WatchGate(Arc<Shared>);

struct Shared {
    limit: usize,
    places: Semaphore,
    /// The server is stopping once this channel's sender is dropped.
    stopping: watch::Receiver<()>,
}

impl WatchGate {
    pub(crate) fn new(limit: usize, stopping: watch::Receiver<()>) -> Self {
        Self(Arc::new(Shared { limit, places: Semaphore::new(limit), stopping }))
    }

    /// Waits for a watch's response if there's a place for it. If the client disconnects, this
    /// future is dropped, which frees the place.
    pub(super) async fn wait_for(&self, response: impl Future<Output = Reply>) -> Reply {
        let Shared { limit, places, stopping } = &*self.0;
        let Ok(_place) = places.try_acquire() else {
            return ApiResponse::too_many_watches(*limit).into();
        };

        let mut stopping = stopping.clone();
        tokio::select! {
            response = response => response,
            _ = stopping.changed() => {
                ApiResponse::unavailable("the server is shutting down".to_string()).into()
            }
        }
    }
}
