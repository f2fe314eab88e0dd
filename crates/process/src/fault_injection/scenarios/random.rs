//! Scenarios that apply to any protocol, at random moments.

use std::future::pending;

use kvorum_determinism::rng::Rng;
use kvorum_raft::NodeId;
use kvorum_search::Fault;
use kvorum_search::faults::scenarios;
use kvorum_sim::cluster::{Action, MessageAction};
use kvorum_trace::Kind;
use kvorum_trace::format::Mail;

use crate::fault_injection::Workload;
use crate::fault_injection::nemesis::Nemesis;
use crate::fault_injection::watch::MessageWatcher;
use crate::live::span;

/// How long a scenario lasts, in tenths of a beat: sometimes shorter than an election timeout,
/// sometimes longer.
const SCENARIO_TENTHS: std::ops::RangeInclusive<u64> = 5..=25;

pub(super) async fn kill_some(nemesis: &Nemesis<'_>) -> Option<()> {
    apply_and_wait(nemesis, scenarios::power_failure(&some_nodes(nemesis))).await
}

pub(super) async fn pause_some(nemesis: &Nemesis<'_>) -> Option<()> {
    apply_and_wait(nemesis, some_nodes(nemesis).into_iter().map(Action::Pause)).await
}

pub(super) async fn wipe_one(nemesis: &Nemesis<'_>) -> Option<()> {
    apply_and_wait(nemesis, nemesis.shuffled(None).pop().map(Action::Wipe)).await
}

pub(super) async fn partition(nemesis: &Nemesis<'_>) -> Option<()> {
    apply_and_wait(nemesis, [nemesis.partition_off(some_nodes(nemesis))]).await
}

/// Cuts all links to a node, all links from a node, or a third of all links.
pub(super) async fn cut_links(nemesis: &Nemesis<'_>) -> Option<()> {
    let (node, nodes) = (nemesis.shuffled(None).pop()?, &nemesis.storm.nodes);
    let cuts = match nemesis.draw(0..=2) {
        0 => scenarios::deafen(node, nodes),
        1 => scenarios::mute(node, nodes),
        _ => {
            let all = nodes.iter().flat_map(|from| scenarios::mute(*from, nodes));
            all.filter(|_| nemesis.draw(0..=2) == 0).collect()
        }
    };
    apply_and_wait(nemesis, cuts).await
}

/// At least one node, and at most a bare majority.
fn some_nodes(nemesis: &Nemesis<'_>) -> Vec<NodeId> {
    let mut nodes = nemesis.shuffled(None);
    nodes.truncate(nemesis.draw(1..=nodes.len().div_ceil(2) as u64) as usize);
    nodes
}

/// Applies faults and waits for a while. Half of the time, messages are disturbed as well.
async fn apply_and_wait(
    nemesis: &Nemesis<'_>,
    faults: impl IntoIterator<Item = Action>,
) -> Option<()> {
    nemesis.act_all(faults).await;
    let mut also: Vec<_> =
        Fault::OF_MESSAGES.into_iter().filter(|fault| nemesis.may(*fault)).collect();
    if nemesis.draw(0..=1) == 0 {
        also.clear();
    }
    rest_and_disturb(nemesis, &also).await
}

/// Waits, while one of these faults hits every fourth message.
pub(super) async fn rest_and_disturb(nemesis: &Nemesis<'_>, faults: &[Fault]) -> Option<()> {
    let mut rng = Rng::new(nemesis.draw(0..=u64::MAX), 0);
    let mut watch = MessageWatcher::new(nemesis.storm.journal());
    let disturb = async {
        while let Some(fault) = rng.pick(faults) {
            let mail = watch.next().await;
            if rng.range(0..=3) == 0 {
                disturb(nemesis, &mail, *fault, &mut rng).await;
            }
        }
        pending().await
    };
    tokio::select! {
        () = nemesis.rest(SCENARIO_TENTHS) => Some(()),
        never = disturb => never,
    }
}

async fn disturb(nemesis: &Nemesis<'_>, mail: &Mail, fault: Fault, rng: &mut Rng) -> Option<()> {
    let late = MessageAction::Delay(span(nemesis.storm.beat) * rng.range(1..=15) / 10);
    if fault == Fault::Drop {
        return nemesis.handle(mail.id, MessageAction::Drop).await;
    }
    if fault == Fault::Duplicate {
        // Raft tolerates duplicates of its own messages. A forwarded write would need a client
        // session.
        let may_be_a_write = matches!(mail.message.kind, Kind::Prop | Kind::Other);
        if may_be_a_write && nemesis.storm.plan.workload == Workload::LinKv {
            return None;
        }
        nemesis.handle(mail.id, MessageAction::Duplicate).await?;
    }
    // After a duplicate, this makes one of the two arrive late.
    if !nemesis.may(Fault::Delay) {
        return None;
    }
    nemesis.handle(mail.id, late).await
}
