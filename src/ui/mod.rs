//! What the parts of the page share: the session, the marked item, stored values, the frame
//! scheduler.

pub(crate) mod canvas;
pub(crate) mod frame_context;
pub(crate) mod handles;
pub(crate) mod highlight;
pub(crate) mod practice_responses;
pub(crate) mod session;
pub(crate) mod stored_document;
pub(crate) mod stored_value;
pub(crate) mod versions;
pub(crate) mod view_choices;
pub(crate) mod widgets;
