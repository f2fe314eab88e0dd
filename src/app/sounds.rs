//! The sounds of the page, if the user has switched them on: a quiet tick for each round of
//! heartbeats, a tone for a new leader, and a low one when it is gone.

use kvorum_playground::ViewSource;
use kvorum_playground::view::Shape;
use kvorum_raft::NodeId;

use crate::browser::preferences::SOUNDS;
use crate::browser::tone;

/// The state of the cluster when sounds were last chosen.
#[derive(Default)]
pub(crate) struct Sounds {
    /// The playground's count of jumps in time. Events that a jump skips make no sound.
    jumps: u64,
    leader: Option<NodeId>,
    /// The id of the last heartbeat that was sent.
    heartbeat: u64,
    ticked_at: f64,
}

impl Sounds {
    /// The minimum time between two ticks.
    const MIN_TICK_INTERVAL_MS: f64 = 90.0;

    /// Plays the sound for a change of leader or a new heartbeat. `leader` is the leader that the
    /// page shows.
    pub(crate) fn listen(
        &mut self,
        playground: &dyn ViewSource,
        leader: Option<NodeId>,
        now_ms: f64,
    ) {
        if SOUNDS.get() != "on" {
            return;
        }
        let motion = playground.motion();
        let heartbeats = motion.messages.iter().filter(|message| message.shape == Shape::Heartbeat);
        let newest = heartbeats.map(|message| message.id).max().unwrap_or_default();
        let previous_leader = std::mem::replace(&mut self.leader, leader);
        if self.jumps != playground.jumps() {
            self.jumps = playground.jumps();
            self.heartbeat = newest;
            return;
        }
        let is_new = newest > self.heartbeat;
        self.heartbeat = newest.max(self.heartbeat);
        if leader != previous_leader {
            match leader {
                Some(_) => tone::play(660.0, 0.5, 0.2),
                None => tone::play(180.0, 0.5, 0.25),
            }
        } else if is_new && now_ms - self.ticked_at >= Self::MIN_TICK_INTERVAL_MS {
            self.ticked_at = now_ms;
            tone::play(1_200.0, 0.03, 0.04);
        }
    }
}
