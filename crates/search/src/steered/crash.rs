//! Exploits a follower that acknowledges an entry before saving it.
//!
//! The follower's next step would often save the entry after all, so a random crash tends to come
//! too late. Instead, we replay the episode up to the acknowledgment and restart it right there.

use kvorum_sim::check::Misstep;
use kvorum_sim::cluster::FaultKind;
use kvorum_sim::program::Event;

use super::Subject;
use super::episode::Episode;
use super::moves::Move;
use crate::trial::node_ids;

/// If the episode's wrong step acknowledged an unsaved entry, returns the episode up to that step,
/// along with moves that restart the follower and make the leader depend on it.
pub(super) fn plan_after_unsaved_entry(
    subject: &Subject,
    episode: &Episode,
) -> Option<(Episode, Vec<Move>)> {
    let (Misstep::UnsavedEntry(_), step) = episode.run().misstep()? else { return None };
    let Event::Receive { from: leader, .. } = step.event else { return None };
    if !subject.allows(FaultKind::Kill) {
        return None;
    }
    let prefix = episode.up_to_wrong_step(subject)?;

    // Leave the leader with a bare majority that includes the follower.
    let follower = step.node();
    let mut peers = node_ids(episode.cluster());
    let peers_needed = peers.len() / 2;
    peers.retain(|peer| *peer != leader);
    peers.sort_by_key(|peer| *peer != follower);
    peers.truncate(peers_needed);

    Some((prefix, vec![Move::Reboot(vec![follower]), Move::ReadAmong { node: leader, peers }]))
}
