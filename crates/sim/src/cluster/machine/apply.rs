//! Executes the client requests in committed entries on a node's store.

use std::collections::VecDeque;
use std::sync::Arc;

use kvorum_raft::Data;
use kvorum_raft::store::{Outcome, Request, Seq, SessionId, Store};

/// The result of applying a client's request to a store.
pub(super) struct Execution {
    pub(super) session: SessionId,
    pub(super) seq: Seq,
    pub(super) outcome: Outcome,
    /// Whether the store ran the command this time. It skips a duplicate.
    pub(super) was_executed: bool,
}

/// The most recently decoded requests, newest first. All nodes apply the same entries at about the
/// same time, so even a small cache lets us decode most requests only once.
#[derive(Clone, Debug, Default)]
pub(in crate::cluster) struct RequestCache {
    recent: VecDeque<(Data, Arc<Request>)>,
}

impl RequestCache {
    const CAPACITY: usize = 8;

    /// Applies the request in an entry to `store`. Returns `None` if `data` isn't a request.
    #[inline(never)]
    pub(super) fn execute(&mut self, data: &Data, store: &mut Store) -> Option<Execution> {
        let request = self.get_or_decode(data)?;
        let (outcome, was_executed) = store.apply(&request);
        Some(Execution { session: request.session, seq: request.seq, outcome, was_executed })
    }

    /// Decodes the request in an entry, unless it's cached. Returns `None` if `data` isn't one.
    fn get_or_decode(&mut self, data: &Data) -> Option<Arc<Request>> {
        if let Some((_, request)) = self.recent.iter().find(|(cached, _)| cached.is_same(data)) {
            return Some(Arc::clone(request));
        }

        let request = Arc::new(Request::decode(data.as_bytes())?);
        self.recent.truncate(Self::CAPACITY - 1);
        self.recent.push_front((data.clone(), Arc::clone(&request)));
        Some(request)
    }
}
