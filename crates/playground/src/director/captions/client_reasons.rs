//! The explanations that *Why?* gives for the captions about clients with cards.

use crate::director::beat::BeatKind;

/// Explains a caption about a client. Returns `None` for any other caption.
pub(super) fn reason(kind: BeatKind) -> Option<String> {
    let text = match kind {
        BeatKind::ClientChanged => {
            "A client is a separate program that knows only what the cluster's responses have told \
             it. The cluster can't tell whether a silent client is slow, paused, cut off, or dead."
        }
        BeatKind::ClientRead => {
            "A read returns what was committed at one moment. Another client can change the key \
             right afterward, and the reader won't know until it asks again."
        }
        BeatKind::ClientWrote => {
            "Each write is one log entry, which every node applies at the same index. It also \
             gives its keys a new revision, so a later write can require that they haven't \
             changed."
        }
        BeatKind::LostUpdate => {
            "Raft did its job, because both writes are committed, in the same order on every node. \
             But a read and a write are separate requests, and another write came between them. A \
             write that names the revision it read would have been rejected instead."
        }
        BeatKind::Conflict => {
            "The write named the revision that its client had read. Every node checks that \
             condition as it applies the entry, so they all reject the write. The client can then \
             start over from the new value, and no update is lost."
        }
        BeatKind::Lock | BeatKind::LockTaken => {
            "A lock is a key that a client creates only if it's missing. It expires unless its \
             holder renews it, so a dead holder can't block the others forever. Its revision is \
             higher for each new holder, which makes it a fencing token."
        }
        BeatKind::LockDraining => {
            "Each renewal restarts a key's timer. The store can't tell a paused client from a dead \
             one, so it removes the lock when the time is up. A new leader grants the full \
             lifetime again, so a lock never expires early."
        }
        BeatKind::LockExpired => {
            "The expiry is a log entry, so every node removes the lock at the same index. Nothing \
             tells the holder, though. Even a client that checks the lock before each write can \
             freeze between the check and the write."
        }
        BeatKind::LateWrite => {
            "To the store, a lock is just another key, so it doesn't protect anything by itself. \
             This write had no condition, and Raft committed it like any other. With the lock's \
             revision as its condition, it would have been rejected."
        }
        BeatKind::Fenced => {
            "The write's condition is that the lock still has the revision that its client got. The \
             store checks the condition and writes in a single step, so no pause can come between \
             them. A revision that's used this way is called a fencing token."
        }
        BeatKind::HalfTransfer | BeatKind::HalfTransferSeen => {
            "Raft makes each entry atomic, but this transfer takes two entries. Anyone can read \
             the state between them, and if the client dies there, nothing finishes the job. A \
             transaction puts both changes in one entry."
        }
        _ => return None,
    };
    Some(text.to_string())
}
