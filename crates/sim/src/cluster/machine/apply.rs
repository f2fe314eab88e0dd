//! Executes the requests in committed entries on the nodes' stores.

use std::collections::VecDeque;
use std::sync::Arc;

use kvorum_raft::Data;
use kvorum_raft::store::{Outcome, Request, Seq, SessionId, Store};

/// A request's session and sequence number, and whether it was executed now (`false` for a
/// duplicate).
type Execution = (SessionId, Seq, bool);

/// A cache of recently decoded requests. All nodes apply the same entries at about the same time,
/// so each request is decoded only once.
#[derive(Clone, Debug, Default)]
pub(in crate::cluster) struct RequestCache(VecDeque<(Data, Arc<Request>)>);

impl RequestCache {
    const CAPACITY: usize = 8;

    /// Executes the request in an entry, and returns its identity and outcome; `None` if the entry
    /// is not a request.
    #[inline(never)]
    pub(super) fn execute(
        &mut self,
        data: &Data,
        store: &mut Store,
    ) -> Option<(Execution, Outcome)> {
        let request = self.request(data)?;
        let (outcome, now) = store.apply(&request);
        Some(((request.session, request.seq, now), outcome))
    }

    /// The request in an entry; `None` where there is none.
    fn request(&mut self, data: &Data) -> Option<Arc<Request>> {
        if let Some((_, request)) = self.0.iter().find(|(known, _)| known.is_same(data)) {
            return Some(Arc::clone(request));
        }
        let request = Arc::new(Request::decode(data.as_bytes())?);
        self.0.truncate(Self::CAPACITY - 1);
        self.0.push_front((data.clone(), Arc::clone(&request)));
        Some(request)
    }
}
