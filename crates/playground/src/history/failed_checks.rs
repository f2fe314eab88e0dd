//! Remembers each follower's last failed consistency check, so that the picture can still explain
//! it after the response has arrived.
//!
//! This is part of a playback, so rewinding restores it.

use kvorum_raft::{Index, NodeId, Note, Position, Term};
use kvorum_sim::cluster::{Cluster, FactKind, Server};

use crate::history::event_log::EventLog;
use crate::view::{FailedCheck, LogPosition};

/// At most one check for each follower.
#[derive(Clone, Debug, Default)]
pub(crate) struct FailedChecks(Vec<Check>);

#[derive(Clone, Copy, Debug)]
struct Check {
    follower: NodeId,
    leader: NodeId,
    term: Term,
    prev: Position,
    found: Option<Term>,
}

impl FailedChecks {
    /// Takes a fact from the latest event into account.
    pub(crate) fn note(&mut self, fact: &FactKind, cluster: &Cluster, event_log: &EventLog) {
        match *fact {
            FactKind::Server(follower, Note::Conflicted { leader, prev, found }) => {
                self.forget(follower);
                let Some(node) = cluster.server(follower).and_then(Server::node) else { return };
                let first_missing = Index::after(node.log().last_index());
                if found.is_some() || !event_log.is_only_delayed(first_missing, leader, follower) {
                    self.0.push(Check { follower, leader, term: node.current_term(), prev, found });
                }
            }
            FactKind::Server(follower, Note::Appended { .. } | Note::InstalledSnapshot { .. }) => {
                self.forget(follower);
            }
            _ => {}
        }
    }

    fn forget(&mut self, follower: NodeId) {
        self.0.retain(|check| check.follower != follower);
    }

    /// The checks that would fail the same way now, and whose leader still leads that follower.
    pub(crate) fn current(&self, cluster: &Cluster) -> Vec<FailedCheck> {
        let is_current = |check: &&Check| {
            let leads = cluster.server(check.leader).and_then(Server::leads);
            let follower = cluster.server(check.follower).and_then(Server::node);
            leads == Some(check.term)
                && follower.is_some_and(|node| {
                    node.current_term() == check.term
                        && node.log().term_at(check.prev.index) == check.found
                })
        };
        let convert = |&Check { follower, prev, found, .. }: &Check| FailedCheck {
            follower,
            prev: LogPosition { index: prev.index.get(), term: prev.term.0 },
            found_term: found.map(|term| term.0),
        };
        self.0.iter().filter(is_current).map(convert).collect()
    }
}

#[cfg(test)]
mod tests {
    use crate::tests::driver::{act, pass, play_script, seek};
    use crate::{Playground, failed_checks};

    /// n1 returns with an entry 2 from term 1, while the leader has entries 2 and 3 from term 2.
    const DIVERGED: &str = "cluster 3 seed 1\nraft paper\nnetwork latency 10ms\ntimeout n1\n\
        wait until leader n1\nset city Rome via n1\nwait agree\npartition n1\n\
        set city Lima via n1 once &\nwait 20ms\nkill n1\nheal\ntimeout n2\nwait until leader n2\n\
        set city Oslo via n2\nset city Cairo via n2\nwait until value city Cairo on n3\n\
        timeout n3\nwait until leader n3\nrestart n1\nwait until term 3 on n1\n";

    /// The follower, `prevLogIndex`, `prevLogTerm`, and the term that the follower has there.
    fn checks(playground: &Playground) -> Vec<(u32, u64, u64, Option<u64>)> {
        let all = failed_checks(playground).into_iter();
        all.map(|it| (it.follower.0, it.prev.index, it.prev.term, it.found_term)).collect()
    }

    #[test]
    fn a_rejection_lasts_until_the_next_append_and_returns_after_rewinding() {
        let mut playground = play_script(DIVERGED);
        let mut seen = Vec::new();
        let expected = [vec![(1, 3, 2, None)], vec![(1, 2, 2, Some(1))], vec![]];
        for (millis, expected) in [15, 20, 20].into_iter().zip(expected) {
            pass(&mut playground, millis);
            assert_eq!(checks(&playground), expected);
            seen.push((playground.now().as_micros(), expected));
        }
        seen.insert(0, (1_000, Vec::new()));
        for (at, expected) in seen.into_iter().rev() {
            seek(&mut playground, at);
            assert_eq!(checks(&playground), expected, "at {at}");
        }
    }

    #[test]
    fn a_rejection_ends_when_the_leader_or_the_follower_dies() {
        for line in ["kill n3", "kill n1"] {
            let mut playground = play_script(DIVERGED);
            assert_eq!(checks(&playground).len(), 1);
            act(&mut playground, line);
            assert_eq!(checks(&playground), []);
        }
    }

    #[test]
    fn messages_that_overtake_each_other_leave_no_mark() {
        let mut playground = play_script(
            "cluster 5 seed 1\ntimeout n1\nwait leader\nclients 8 keys 5 writes 100% every 1ms\n",
        );
        let mut has_rejected = false;
        for _ in 0..300 {
            pass(&mut playground, 1);
            assert_eq!(checks(&playground), []);
            has_rejected |= playground.lines(0).filter_map(crate::LogLine::fact).any(|fact| {
                matches!(fact, super::FactKind::Server(_, super::Note::Conflicted { .. }))
            });
        }
        assert!(has_rejected);
    }
}
