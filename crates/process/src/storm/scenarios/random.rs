//! Scenarios that apply to any protocol, at random moments.

use std::future::pending;

use kvorum_determinism::rng::Rng;
use kvorum_raft::NodeId;
use kvorum_search::Fault;
use kvorum_sim::cluster::{Action, MessageAction};
use kvorum_trace::Kind;
use kvorum_trace::trace::Mail;

use crate::live::span;
use crate::storm::watch::MessageWatcher;
use crate::storm::{Storm, Workload};

/// How long a scenario lasts, in tenths of a beat: sometimes shorter than an election timeout, sometimes longer.
const SCENARIO_TENTHS: std::ops::RangeInclusive<u64> = 5..=25;

impl Storm {
    pub(super) async fn kill_some(&self) -> Option<()> {
        self.apply_and_wait(self.some_nodes().into_iter().map(Action::Kill)).await
    }

    pub(super) async fn pause_some(&self) -> Option<()> {
        self.apply_and_wait(self.some_nodes().into_iter().map(Action::Pause)).await
    }

    pub(super) async fn wipe_one(&self) -> Option<()> {
        self.apply_and_wait(self.shuffled(None).pop().map(Action::Wipe)).await
    }

    pub(super) async fn partition(&self) -> Option<()> {
        self.apply_and_wait((self.nodes.len() > 1).then(|| self.partition_off(self.some_nodes())))
            .await
    }

    /// Cuts all links to a node, all links from a node, or a third of all links.
    pub(super) async fn cut_links(&self) -> Option<()> {
        let (node, kind) = (self.shuffled(None).pop()?, self.draw(0..=2));
        let all = self.nodes.iter().flat_map(|from| self.nodes.iter().map(move |to| (*from, *to)));
        let cuts = all.filter(|(from, to)| from != to).filter(|(from, to)| match kind {
            0 => *to == node,
            1 => *from == node,
            _ => self.draw(0..=2) == 0,
        });
        self.apply_and_wait(cuts.map(|(from, to)| Action::Cut { from, to })).await
    }

    pub(super) async fn disturb_messages(&self, fault: Fault) -> Option<()> {
        self.rest_and_disturb(&[fault]).await
    }

    /// The partition between some nodes and all others.
    pub(super) fn partition_off(&self, mut side: Vec<NodeId>) -> Action {
        side.sort();
        let others = self.nodes.iter().copied().filter(|node| !side.contains(node)).collect();
        Action::Partition(vec![side, others])
    }

    /// At least one node, and at most a bare majority.
    fn some_nodes(&self) -> Vec<NodeId> {
        let mut nodes = self.shuffled(None);
        nodes.truncate(self.draw(1..=nodes.len().div_ceil(2) as u64) as usize);
        nodes
    }

    /// Applies faults and waits for a while. Half of the time, messages are disturbed as well.
    async fn apply_and_wait(&self, faults: impl IntoIterator<Item = Action>) -> Option<()> {
        self.act_all(faults).await;
        let mut also: Vec<_> =
            Fault::OF_MESSAGES.into_iter().filter(|fault| self.may(*fault)).collect();
        if self.draw(0..=1) == 0 {
            also.clear();
        }
        self.rest_and_disturb(&also).await
    }

    /// Waits, while one of these faults hits every fourth message.
    async fn rest_and_disturb(&self, faults: &[Fault]) -> Option<()> {
        let mut rng = Rng::new(self.draw(0..=u64::MAX), 0);
        let mut watch = MessageWatcher::new(self.journal());
        let disturb = async {
            while let Some(fault) = rng.pick(faults) {
                let mail = watch.next().await;
                if rng.range(0..=3) == 0 {
                    self.disturb(&mail, *fault, &mut rng).await;
                }
            }
            pending().await
        };
        tokio::select! {
            () = self.rest(SCENARIO_TENTHS) => Some(()),
            never = disturb => never,
        }
    }

    async fn disturb(&self, mail: &Mail, fault: Fault, rng: &mut Rng) -> Option<()> {
        let late = MessageAction::Delay(span(self.beat) * rng.range(1..=15) / 10);
        if fault == Fault::Drop {
            return self.handle(mail.id, MessageAction::Drop).await;
        }
        if fault == Fault::Duplicate {
            // Raft tolerates duplicates of its own messages. A forwarded write would need a client session.
            let may_be_a_write = matches!(mail.message.kind, Kind::Prop | Kind::Other);
            if may_be_a_write && self.plan.workload == Workload::LinKv {
                return None;
            }
            self.handle(mail.id, MessageAction::Duplicate).await?;
        }
        // After a duplicate, this makes one of the two arrive late.
        self.may(Fault::Delay).then_some(())?;
        self.handle(mail.id, late).await
    }
}
