//! Saves copies of the playback state at regular intervals so that a seek never has far to replay.
//!
//! These copies are called *keyframes*. To save memory, they leave out the recent event log and
//! message traces. A playback keeps only a limited window of those, so a long enough replay can
//! rebuild them. If the target of a seek comes too soon after a keyframe to refill the window, the
//! seek starts from the previous keyframe instead.
//!
//! When several nodes have identical logs, a keyframe stores only one copy.

use std::rc::Rc;

use kvorum_script::recording::{Instant, RunPosition};
use kvorum_sim::cluster::{Body, Cluster};
use kvorum_sim::program::ProgramValue;

use super::{BranchHistory, Destination};
use crate::history::playback::Playback;

/// The initial number of events between two keyframes.
pub(super) const KEYFRAME_DISTANCE: u64 = 21_504;

/// The maximum number of keyframes. Beyond it every second one is dropped and the distance doubles.
const MAX_KEYFRAMES: usize = 256;

/// The maximum number of nodes in all keyframes, since a keyframe of a large cluster needs as much
/// memory as several of a small one.
const MAX_KEYFRAME_NODES: usize = 4_096;

/// Programs replay more slowly, so their keyframes are this many times closer to each other.
const PROGRAM_DISTANCE_DIVISOR: u64 = 32;

/// The maximum size of the programs' data in all keyframes, in bytes. A single memory can have 5
/// MB.
const MAX_PROGRAM_BYTES: usize = 64 << 20;

/// A keyframe keeps its recent past if rebuilding it would take more than `1 / REBUILD_DIVISOR` of
/// the distance.
const REBUILD_DIVISOR: u64 = 8;

/// A copy of the playback to start a replay from.
#[derive(Clone, Debug)]
pub(super) struct Keyframe {
    pub(super) playback: Rc<Playback>,
    /// The playback's instant, cached.
    pub(super) instant: Instant,
    /// From this instant on, a replay from this keyframe has the complete recent past. It is the
    /// keyframe's own instant as long as the keyframe has its recent past.
    pub(super) whole_from: Instant,
    /// The size of the programs' data in it.
    program_bytes: usize,
}

impl Keyframe {
    pub(super) fn new(mut playback: Playback) -> Self {
        playback.run.share();
        let instant = playback.instant();
        Self { instant, whole_from: instant, playback: Rc::new(playback), program_bytes: 0 }
    }

    /// Drops its recent past, which a replay has fully rebuilt by `whole_from`.
    #[inline(never)]
    fn drop_recent_past(&mut self, whole_from: Instant) {
        let light = Rc::make_mut(&mut self.playback);
        light.event_log.forget();
        light.message_traces.forget();
        self.whole_from = whole_from;
    }
}

impl BranchHistory {
    /// Registers that `playback` was reached, and stores a keyframe at each distance.
    pub(super) fn played(&mut self, playback: &Playback) {
        self.end = self.end.max(playback.instant());
        let last = self.keyframes.last().map_or(0, |last| last.instant.events);
        if playback.instant().events >= last + self.distance_at(playback) {
            self.keep(playback);
        }
    }

    /// The number of events between two keyframes.
    fn distance_at(&self, playback: &Playback) -> u64 {
        if playback.event_log.has_programs {
            self.distance.div_ceil(PROGRAM_DISTANCE_DIVISOR)
        } else {
            self.distance
        }
    }

    /// The size of the programs' data in all keyframes, in bytes.
    pub(crate) fn program_bytes(&self) -> usize {
        self.keyframes.iter().map(|keyframe| keyframe.program_bytes).sum()
    }

    #[inline(never)]
    fn keep(&mut self, playback: &Playback) {
        let program_bytes = program_bytes(playback.run.cluster());
        self.keyframes.push(Keyframe { program_bytes, ..Keyframe::new(playback.clone()) });
        let servers = playback.run.cluster().servers().len().max(1);
        while self.keyframes.len() > MAX_KEYFRAMES.min(MAX_KEYFRAME_NODES / servers)
            || self.program_bytes() > MAX_PROGRAM_BYTES
        {
            self.distance *= 2;
            let mut at = 0;
            self.keyframes.retain(|_| {
                at += 1;
                at % 2 == 1
            });
        }
    }

    /// Drops the recent past of the last keyframe, if `playback` is close after it and no longer
    /// holds any of that past.
    pub(super) fn drop_recent_past(&mut self, playback: &Playback) {
        let distance = self.distance_at(playback);
        if let [.., _, last] = self.keyframes.as_mut_slice()
            && last.whole_from == last.instant
            && playback.instant().events <= last.whole_from.events + distance / REBUILD_DIVISOR
            && playback.is_entirely_after(&last.playback)
        {
            last.drop_recent_past(playback.instant());
        }
    }

    /// The playback to start from: the last keyframe before a destination, or `here` if that is
    /// nearer.
    #[inline(never)]
    pub(crate) fn start_seek(&self, to: Destination, here: Option<&Playback>) -> Playback {
        let keyframe = &self.keyframes[self.keyframes_before(to).saturating_sub(1)].playback;
        let is_nearer = |here: &&Playback| {
            self.comes_before(here.instant(), here.done, to) && here.instant() > keyframe.instant()
        };
        here.filter(is_nearer).map_or_else(|| Playback::clone(keyframe), Playback::clone)
    }

    /// The number of keyframes that come before a destination and have their complete recent past
    /// again there.
    fn keyframes_before(&self, to: Destination) -> usize {
        self.keyframes.partition_point(|keyframe| {
            self.comes_before(keyframe.whole_from, keyframe.playback.done, to)
        })
    }

    /// The playbacks of the keyframes up to a position, oldest first. Their recent past may be
    /// incomplete.
    pub(crate) fn keyframes_until(
        &self,
        end: RunPosition,
    ) -> impl DoubleEndedIterator<Item = &Playback> {
        let playbacks = self.keyframes.iter().map(|keyframe| &*keyframe.playback);
        let after = self.keyframes.partition_point(|keyframe| keyframe.playback.position() <= end);
        playbacks.take(after)
    }

    /// The first keyframe that does not come before a destination.
    pub(crate) fn keyframe_after(&self, to: Destination) -> Option<Instant> {
        self.keyframes.get(self.keyframes_before(to)).map(|keyframe| keyframe.instant)
    }
}

/// The size of the programs' memories, saved data and messages in flight, as if they shared
/// nothing.
fn program_bytes(cluster: &Cluster) -> usize {
    let stored = cluster.servers().flat_map(|server| [server.memory().cloned(), server.saved()]);
    let sent = cluster.network().flights().map(|flight| match &flight.body {
        Body::Program(message) => Some(message.clone()),
        _ => None,
    });
    let values = stored.chain(sent).flatten();
    values.fold(0, |sum, data| (sum + bytes(&data)).min(2 * MAX_PROGRAM_BYTES))
}

fn bytes(data: &ProgramValue) -> usize {
    let inside = match data {
        ProgramValue::Null | ProgramValue::Bool(_) | ProgramValue::Number(_) => 0,
        ProgramValue::Text(text) => text.len(),
        ProgramValue::List(items) | ProgramValue::Set(items) => items.iter().map(bytes).sum(),
        // A module's hidden journal is shared by all keyframes.
        ProgramValue::Record(_) => {
            data.visible_fields().iter().map(|(name, value)| name.len() + bytes(value)).sum()
        }
        ProgramValue::Map(entries) => {
            entries.iter().map(|(key, value)| bytes(key) + bytes(value)).sum()
        }
    };
    size_of::<ProgramValue>() + inside
}
