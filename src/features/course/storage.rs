//! The course data in local storage: progress, solutions to hand in, and the draft of a challenge.

use kvorum_course::{Draft, Progress, Solutions};

use crate::ui::stored_document::StoredDocument;
pub(crate) use crate::ui::stored_value::{StorageSpec, StoredValue};

pub(crate) const PROGRESS: StorageSpec<Progress> = StorageSpec {
    storage_key: "kvorum-progress",
    to_text: Progress::to_text,
    parse: Progress::parse,
    read_failure: "Your saved progress couldn't be read, so lessons and challenges will start \
        over. The old data has been set aside.",
    save_failure: "Browser storage is full or unavailable. You can continue the lesson, but you'll \
        lose your progress when you close this page.",
};

/// The solutions that can be handed in.
pub(crate) const SOLUTIONS: StorageSpec<Solutions> = StorageSpec {
    storage_key: "kvorum-solutions",
    to_text: Solutions::to_text,
    parse: Solutions::parse,
    read_failure: "Your saved solutions couldn't be read and have been set aside. To hand in a \
        challenge, you'll need to solve it again.",
    save_failure: "Browser storage is full or unavailable. Hand in your solution before you close \
        this page.",
};

/// The draft in the challenge builder.
pub(crate) const DRAFT: StorageSpec<Draft> = StorageSpec {
    storage_key: "kvorum-draft",
    to_text: Draft::to_text,
    parse: Draft::parse,
    read_failure: "Your saved challenge draft couldn't be read and has been set aside.",
    save_failure: "Browser storage is full or unavailable. You'll lose your draft when you close \
        this page.",
};

pub(crate) type StoredProgress = StoredValue<Progress>;
pub(crate) type StoredSolutions = StoredValue<Solutions>;
pub(crate) type StoredDraft = StoredDocument<Draft>;
