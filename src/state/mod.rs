//! State that modules of the page share: the session, the marked item, keys, the frame scheduler, the mode of the page.

pub(crate) mod answer_files;
pub(crate) mod client_names;
pub(crate) mod counterexamples;
pub(crate) mod cut;
pub(crate) mod explore;
pub(crate) mod frame_context;
pub(crate) mod frame_scheduler;
pub(crate) mod guide_request;
pub(crate) mod handles;
pub(crate) mod highlight;
pub(crate) mod homework;
pub(crate) mod keys;
pub(crate) mod lab_follower;
pub(crate) mod module_runs;
pub(crate) mod notice;
pub(crate) mod page;
pub(crate) mod playback;
pub(crate) mod pump;
pub(crate) mod rc_by_pointer;
pub(crate) mod screen;
pub(crate) mod session;
pub(crate) mod stored_value;
pub(crate) mod talks;
pub(crate) mod trials;
pub(crate) mod view_choices;
