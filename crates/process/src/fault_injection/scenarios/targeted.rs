//! Scenarios that wait until a leader has entries in flight, or a client has an answer.

use kvorum_search::Fault;
use kvorum_search::faults::scenarios;
use kvorum_sim::cluster::Action;

use crate::fault_injection::nemesis::Nemesis;

/// Leaves the leader with the largest minority, and lets clients ask both sides. Finds stale reads,
/// and entries that are committed too early.
pub(super) async fn isolate_the_leader(nemesis: &Nemesis<'_>) -> Option<()> {
    if !can_replace_its_leader(nemesis) {
        return Some(());
    }
    let (leader, term) = nemesis.wait_for_append(0).await?;
    let mut side = nemesis.shuffled(Some(leader));
    side.truncate(side.len() / 2 - 1);
    side.push(leader);
    nemesis.act(nemesis.partition_off(side)).await?;
    nemesis.clients.focus.set(Some(leader));
    serve_with_the_next_leader(nemesis, term).await
}

/// Stops the leader until another one has served clients. Finds leaders that trust their state
/// after a pause.
pub(super) async fn pause_the_leader(nemesis: &Nemesis<'_>) -> Option<()> {
    if !can_replace_its_leader(nemesis) {
        return Some(());
    }
    let (leader, term) = nemesis.wait_for_append(0).await?;
    nemesis.act(Action::Pause(leader)).await?;
    // Otherwise the leader would learn of the new term as soon as it resumes.
    if nemesis.may(Fault::PARTITION) {
        nemesis.act(nemesis.partition_off(vec![leader])).await?;
    }
    nemesis.clients.focus.set(Some(leader));
    serve_with_the_next_leader(nemesis, term).await?;
    nemesis.act(Action::Resume(leader)).await?;
    nemesis.rest(3..=3).await;
    Some(())
}

/// Isolates three leaders in a row, some before their first commit, so that the logs conflict.
/// Finds mistakes in the comparison and the repair of logs.
pub(super) async fn isolate_each_new_leader(nemesis: &Nemesis<'_>) -> Option<()> {
    if !can_replace_its_leader(nemesis) {
        return Some(());
    }
    let mut term = 0;
    for _ in 0..3 {
        let leader;
        (leader, term) = nemesis.wait_for_append(term).await?;
        if nemesis.draw(0..=1) == 0 {
            nemesis.wait_until_serving().await?;
        }
        nemesis.act(nemesis.partition_off(vec![leader])).await?;
        nemesis.clients.focus.set(Some(leader));
    }
    nemesis.wait_for_append(term).await.map(drop)
}

/// A power failure right after a write was acknowledged. Finds data that is not on disk in time.
pub(super) async fn kill_all_after_a_write(nemesis: &Nemesis<'_>) -> Option<()> {
    nemesis.wait_until_serving().await?;
    nemesis.act_all(scenarios::power_failure(&nemesis.storm.nodes)).await;
    Some(())
}

/// Whether the leader's entries are recognized, and the cluster has a majority without it.
fn can_replace_its_leader(nemesis: &Nemesis<'_>) -> bool {
    nemesis.storm.nodes.len() >= 3 && nemesis.storm.traffic().has_entries
}

async fn serve_with_the_next_leader(nemesis: &Nemesis<'_>, after_term: u64) -> Option<()> {
    nemesis.wait_for_append(after_term).await?;
    nemesis.wait_until_serving().await?;
    nemesis.rest(10..=15).await;
    Some(())
}
