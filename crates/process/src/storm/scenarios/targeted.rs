//! Scenarios that wait until a leader has entries in flight, or a client has an answer.

use kvorum_raft::NodeId;
use kvorum_search::Fault;
use kvorum_sim::cluster::Action;
use kvorum_trace::Kind;

use crate::storm::Storm;
use crate::storm::watch::MessageWatcher;

/// A node, and the term that it leads.
pub(super) type Leader = (NodeId, u64);

impl Storm {
    /// Leaves the leader with the largest minority, and lets clients ask both sides. Finds stale reads, and entries that are
    /// committed too early.
    pub(super) async fn isolate_the_leader(&self) -> Option<()> {
        if !self.can_replace_its_leader() {
            return Some(());
        }
        let (leader, term) = self.wait_for_append(0).await?;
        let mut side = self.shuffled(Some(leader));
        side.truncate(side.len() / 2 - 1);
        side.push(leader);
        self.act(self.partition_off(side)).await?;
        self.focus.set(Some(leader));
        self.serve_with_the_next_leader(term).await
    }

    /// Stops the leader until another one has served clients. Finds leaders that trust their state after a pause.
    pub(super) async fn pause_the_leader(&self) -> Option<()> {
        if !self.can_replace_its_leader() {
            return Some(());
        }
        let (leader, term) = self.wait_for_append(0).await?;
        self.act(Action::Pause(leader)).await?;
        // Otherwise the leader would learn of the new term as soon as it resumes.
        if self.may(Fault::PARTITION) {
            self.act(self.partition_off(vec![leader])).await?;
        }
        self.focus.set(Some(leader));
        self.serve_with_the_next_leader(term).await?;
        self.act(Action::Resume(leader)).await?;
        self.rest(3..=3).await;
        Some(())
    }

    /// Isolates three leaders in a row, some before their first commit, so that the logs conflict. Finds mistakes in the
    /// comparison and the repair of logs.
    pub(super) async fn isolate_each_new_leader(&self) -> Option<()> {
        if !self.can_replace_its_leader() {
            return Some(());
        }
        let mut term = 0;
        for _ in 0..3 {
            let leader;
            (leader, term) = self.wait_for_append(term).await?;
            if self.draw(0..=1) == 0 {
                self.with_timeout(self.wait_until_serving()).await?;
            }
            self.act(self.partition_off(vec![leader])).await?;
            self.focus.set(Some(leader));
        }
        self.wait_for_append(term).await.map(drop)
    }

    /// A power failure right after a write was acknowledged. Finds data that is not on disk in time.
    pub(super) async fn kill_all_after_a_write(&self) -> Option<()> {
        self.with_timeout(self.wait_until_serving()).await?;
        self.act_all(self.nodes.iter().copied().map(Action::Kill)).await;
        Some(())
    }

    /// Whether the cluster runs Raft, and has a majority without its leader.
    pub(super) fn can_replace_its_leader(&self) -> bool {
        self.nodes.len() >= 3 && self.is_raft()
    }

    /// Waits until the leader of a later term has just sent entries.
    pub(super) async fn wait_for_append(&self, after_term: u64) -> Option<Leader> {
        let mut watch = MessageWatcher::new(self.journal());
        let leader = watch.find(|mail| {
            let (from, message) = (NodeId(mail.from), mail.message);
            let has_entries = message.kind == Kind::App && !message.entries.is_empty();
            let leads = || self.journal().look(|cluster| cluster.leader()) == Some(from);
            (has_entries && message.term > after_term && leads()).then_some((from, message.term))
        });
        self.with_timeout(leader).await
    }

    async fn serve_with_the_next_leader(&self, after_term: u64) -> Option<()> {
        self.wait_for_append(after_term).await?;
        self.with_timeout(self.wait_until_serving()).await?;
        self.rest(10..=15).await;
        Some(())
    }
}
