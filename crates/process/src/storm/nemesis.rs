//! The nemesis's basic steps, from which scenarios are built. No wait lasts beyond the end of the fault phase.

use std::ops::RangeInclusive;

use futures_util::future::join_all;
use kvorum_raft::NodeId;
use kvorum_search::Fault;
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef, Status};
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::storm::Storm;

/// How many beats a scenario waits for its trigger. Maelstrom's tutorial has election timeouts of up to 4 s.
const TRIGGER_TIMEOUT_BEATS: u32 = 6;

impl Storm {
    /// Performs an action. `None` if that is no longer possible, because the message has arrived or the user acted
    /// first.
    pub(super) async fn act(&self, action: Action) -> Option<()> {
        self.target.live.act(&action).await.ok()?;
        if let Some(fault) = fault_of(&action) {
            self.count_fault(fault);
        }
        if let Action::Restart(node) = action {
            self.greet(node).await;
        }
        Some(())
    }

    pub(super) fn count_fault(&self, fault: Fault) {
        *self.counts.borrow_mut().faults.entry(fault).or_default() += 1;
    }

    /// Performs actions concurrently.
    pub(super) async fn act_all(&self, actions: impl IntoIterator<Item = Action>) {
        join_all(actions.into_iter().map(|action| self.act(action))).await;
    }

    pub(super) async fn handle(&self, message: u64, handling: MessageAction) -> Option<()> {
        self.act(Action::Mail { which: MessageRef::Numbered(MessageId(message)), handling }).await
    }

    /// Heals all links, and resumes or restarts all nodes.
    pub(super) async fn restore(&self) {
        self.focus.set(None);
        let actions: Vec<_> = self.journal().look(|cluster| {
            let nodes = cluster.servers().filter_map(|(node, status)| match status {
                Status::Running => None,
                Status::Paused => Some(Action::Resume(node)),
                Status::Down => Some(Action::Restart(node)),
            });
            cluster.cuts().next().map(|_| Action::Heal).into_iter().chain(nodes).collect()
        });
        self.act_all(actions).await;
    }

    /// Waits for some tenths of a beat.
    pub(super) async fn rest(&self, tenths: RangeInclusive<u64>) {
        let end = Instant::now() + self.beat * self.draw(tenths) as u32 / 10;
        sleep_until(end.min(self.until.get())).await;
    }

    /// Awaits `moment`; `None` on timeout.
    pub(super) async fn with_timeout<T>(&self, moment: impl Future<Output = T>) -> Option<T> {
        timeout_at(
            (Instant::now() + self.beat * TRIGGER_TIMEOUT_BEATS).min(self.until.get()),
            moment,
        )
        .await
        .ok()
    }

    pub(super) fn draw(&self, range: RangeInclusive<u64>) -> u64 {
        self.rng.borrow_mut().range(range)
    }

    /// The nodes in a random order, without one.
    pub(super) fn shuffled(&self, except: Option<NodeId>) -> Vec<NodeId> {
        let mut nodes = self.nodes.clone();
        nodes.sort_by_cached_key(|_| self.draw(0..=u64::MAX));
        nodes.retain(|node| Some(*node) != except);
        nodes
    }

    /// Whether the nodes were seen to send Raft's messages.
    pub(in crate::storm) fn is_raft(&self) -> bool {
        self.journal().look(|cluster| cluster.speaks_raft())
    }
}

/// The fault that an action injects; `None` if the action restores something.
fn fault_of(action: &Action) -> Option<Fault> {
    Some(match action {
        Action::Kill(_) => Fault::KILL,
        Action::Pause(_) => Fault::PAUSE,
        Action::Partition(_) => Fault::PARTITION,
        Action::Cut { .. } => Fault::CUT,
        Action::Mail { handling: MessageAction::Drop, .. } => Fault::Drop,
        Action::Mail { handling: MessageAction::Delay(_), .. } => Fault::Delay,
        Action::Mail { handling: MessageAction::Duplicate, .. } => Fault::Duplicate,
        Action::Wipe(_) => Fault::Wipe,
        _ => return None,
    })
}
