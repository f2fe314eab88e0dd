//! State that modules of the page share: the session, the marked item, keys, the frame scheduler, the mode of the page.

pub mod ask;
pub mod client_names;
pub mod collecting;
pub mod frame_context;
pub mod frame_scheduler;
pub mod handles;
pub mod highlight;
pub mod homework;
pub mod kept;
pub mod keys;
pub mod notice;
pub mod page;
pub mod playback;
pub mod pump;
pub mod screen;
pub mod session;
pub mod view_choices;
