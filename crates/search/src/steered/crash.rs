//! Restarts a follower right after it has confirmed what it has not saved. Its next step would
//! often save it after all.

use kvorum_sim::check::Misstep;
use kvorum_sim::cluster::FaultKind;
use kvorum_sim::program::Event;

use super::Subject;
use super::episode::Episode;
use super::moves::Move;
use crate::trial::node_ids;

/// The episode up to its wrong step, and the moves that make the leader depend on that follower.
/// `None` for any other wrong step.
pub(super) fn after_promise(subject: &Subject, episode: &Episode) -> Option<(Episode, Vec<Move>)> {
    let (Misstep::UnsavedEntry(_), step) = episode.run().misstep()? else { return None };
    let Event::Receive { from: leader, .. } = step.event else { return None };
    if !subject.allows(FaultKind::Kill) {
        return None;
    }
    let promised = episode.up_to_wrong_step(subject)?;
    let mut peers = node_ids(episode.run().cluster());
    let majority = peers.len() / 2;
    peers.retain(|peer| *peer != leader);
    peers.sort_by_key(|peer| *peer != step.node());
    peers.truncate(majority);
    Some((promised, vec![Move::Reboot(vec![step.node()]), Move::ReadAmong { node: leader, peers }]))
}
