//! Adds a warning to the caption about a stale read.

use super::{Beat, BeatKind, Scene};

/// If the beat reports a read that missed an acknowledged write, appends a warning that says so.
pub(super) fn annotate(mut beat: Beat, scene: Scene<'_>) -> Beat {
    // Programs, real clusters, and modified Raft report a response as a plain event.
    if !matches!(beat.kind, BeatKind::Read | BeatKind::Event) {
        return beat;
    }
    let Some(missed) = beat.subject.request.and_then(|id| scene.stale_reads.missed_write(id))
    else {
        return beat;
    };

    let warning = format!(" {}", missed.explanation());
    beat.text.push_str(&warning);
    if let Some((_, text_after_name)) = &mut beat.of_client {
        text_after_name.push_str(&warning);
    }
    beat
}
