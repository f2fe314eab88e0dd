//! What the parts of the page share: the session, the marked item, stored values, the frame
//! scheduler.

pub(crate) mod answer_files;
pub(crate) mod frame_context;
pub(crate) mod frame_scheduler;
pub(crate) mod handles;
pub(crate) mod highlight;
pub(crate) mod homework;
pub(crate) mod lab_follower;
pub(crate) mod module_runs;
pub(crate) mod practice_responses;
pub(crate) mod program_loader;
pub(crate) mod pump;
pub(crate) mod session;
pub(crate) mod slots;
pub(crate) mod stored_document;
pub(crate) mod stored_value;
pub(crate) mod talks;
pub(crate) mod trials;
pub(crate) mod versions;
pub(crate) mod view_choices;
