//! Checks two guarantees that clients rely on: a request is executed at most once, and an
//! acknowledged write is never lost.

use kvorum_determinism::sorted::SortedMap;
use kvorum_raft::store::{Seq, SessionId};
use kvorum_raft::{Index, NodeId};

use super::bounded_map::BoundedMap;
use super::property::{Evidence, Property, Violation, violation};
use crate::cluster::RequestId;

/// How many of a session's latest requests to remember. A client waits for each request before it
/// sends the next one, so a duplicate is never far behind the original.
const MAX_REQUESTS_PER_SESSION: usize = 128;

/// How many of the latest acknowledged writes to remember.
const MAX_ACKED_WRITES: usize = 1_024;

/// Identifies a write by its session and sequence number, which stay the same across retries.
pub(super) type WriteId = (SessionId, Seq);

/// Checks that writes are executed at most once and aren't lost after being acknowledged.
#[derive(Clone, Debug, Default)]
pub struct Clients {
    /// The log index at which each request was first executed.
    executed_at: SortedMap<SessionId, BoundedMap<Seq, Index, MAX_REQUESTS_PER_SESSION>>,
    acked_writes: BoundedMap<Index, WriteId, MAX_ACKED_WRITES>,
}

impl Clients {
    /// Records that a node applied the entry at `index`. If the entry contains a request, `request`
    /// holds its session, its sequence number, and whether it was executed instead of being
    /// skipped as a duplicate.
    ///
    /// Reports [`Property::AcknowledgedWrites`] if the entry replaces an acknowledged write, and
    /// [`Property::ExactlyOnce`] if the request was already executed at another index.
    pub fn applied(
        &mut self,
        node: NodeId,
        index: Index,
        request: Option<(SessionId, Seq, bool)>,
    ) -> Result<(), Violation> {
        let applied_write = request.map(|(session, seq, _)| (session, seq));
        if let Some(&acked_write) = self.acked_writes.get(index)
            && applied_write != Some(acked_write)
        {
            let (session, seq) = acked_write;
            let evidence = Evidence::LostWrite { node, client: session.client, seq, index };
            return violation(Property::AcknowledgedWrites, evidence);
        }

        let Some((session, seq, was_executed)) = request else { return Ok(()) };
        if !was_executed {
            return Ok(());
        }

        // Every node executes the request, so it's only a duplicate if the index differs.
        let first = self.executed_at.or_default(session).get_or_insert(seq, index);
        if first != index {
            let evidence = Evidence::Twice { client: session.client, seq, first, second: index };
            return violation(Property::ExactlyOnce, evidence);
        }
        Ok(())
    }

    /// Records that a write was acknowledged. Reports [`Property::AcknowledgedWrites`] if no node
    /// has executed it.
    pub fn answered(&mut self, id: RequestId, (session, seq): WriteId) -> Result<(), Violation> {
        let Some(index) = self.place(session, seq) else {
            let evidence = Evidence::NeverExecuted { request: id };
            return violation(Property::AcknowledgedWrites, evidence);
        };

        self.acked_writes.insert(index, (session, seq));
        Ok(())
    }

    /// Returns the log index at which a request was first executed, or `None` if it hasn't been
    /// executed or is too old to be remembered.
    pub fn place(&self, session: SessionId, seq: Seq) -> Option<Index> {
        self.executed_at.get(&session)?.get(seq).copied()
    }
}

#[cfg(test)]
mod tests {
    use kvorum_raft::store::ClientId;

    use super::*;
    use crate::check::test_support::{index, property};

    const SESSION: SessionId = SessionId { client: ClientId(1), opened: 0 };

    fn applies(clients: &mut Clients, node: u32, at: u64, seq: u64, now: bool) -> Option<Property> {
        let request = Some((SESSION, Seq(seq), now));
        property(clients.applied(NodeId(node), index(at), request))
    }

    #[test]
    fn a_request_executed_at_two_indexes_is_rejected() {
        let mut clients = Clients::default();
        assert_eq!(applies(&mut clients, 1, 3, 1, true), None);
        assert_eq!(applies(&mut clients, 2, 3, 1, true), None, "by another server, there too");
        assert_eq!(applies(&mut clients, 1, 5, 1, false), None, "a duplicate was suppressed");
        assert_eq!(applies(&mut clients, 1, 6, 1, true), Some(Property::ExactlyOnce));
    }

    #[test]
    fn an_answered_write_that_is_replaced_is_rejected() {
        let lost = Some(Property::AcknowledgedWrites);
        let mut clients = Clients::default();
        let early = clients.answered(RequestId(1), (SESSION, Seq(1)));
        assert_eq!(property(early), lost, "executed nowhere");
        assert_eq!(applies(&mut clients, 1, 3, 1, true), None);
        assert_eq!(clients.answered(RequestId(1), (SESSION, Seq(1))), Ok(()));
        assert_eq!(applies(&mut clients, 2, 3, 1, true), None);
        assert_eq!(applies(&mut clients, 3, 3, 2, true), lost);
        let noop = clients.applied(NodeId(3), index(3), None);
        assert_eq!(property(noop), lost);
        assert_eq!(applies(&mut clients, 3, 4, 2, true), None);
    }

    #[test]
    fn a_duplicate_is_recognised_while_its_request_is_stored() {
        let remembered = MAX_REQUESTS_PER_SESSION as u64;
        let mut clients = Clients::default();
        for seq in 1..=remembered {
            assert_eq!(applies(&mut clients, 1, seq, seq, true), None);
        }
        let mut one_more = clients.clone();
        assert_eq!(applies(&mut clients, 1, 999, 1, true), Some(Property::ExactlyOnce));
        assert_eq!(applies(&mut one_more, 1, remembered + 1, remembered + 1, true), None);
        assert_eq!(applies(&mut one_more, 1, 999, 2, true), Some(Property::ExactlyOnce));
    }

    #[test]
    fn a_lost_write_is_recognised_while_its_answer_is_stored() {
        let remembered = MAX_ACKED_WRITES as u64;
        let mut clients = Clients::default();
        let answer = |clients: &mut Clients, at| {
            assert_eq!(applies(clients, 1, at, at, true), None);
            assert_eq!(clients.answered(RequestId(at), (SESSION, Seq(at))), Ok(()));
        };
        for at in 1..=remembered {
            answer(&mut clients, at);
        }
        let lost = |clients: &mut Clients, at| clients.applied(NodeId(2), index(at), None).is_err();
        assert!(lost(&mut clients, 1));
        answer(&mut clients, remembered + 1);
        assert!(!lost(&mut clients, 1) && lost(&mut clients, 2), "the oldest is forgotten");
    }
}
