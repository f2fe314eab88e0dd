//! The building blocks that the cluster view and the features share.
//!
//! Components use a [`session`] to read the app's state and send events, and a [`frame_context`] to
//! pass data to the animation loop. [`widgets`] has the reusable pieces of markup, and [`canvas`]
//! has the drawing helpers. The other modules hold state that outlives a component, such as the
//! highlighted item and the values in local storage.

pub(crate) mod canvas;
pub(crate) mod frame_context;
pub(crate) mod handles;
pub(crate) mod highlight;
pub(crate) mod session;
pub(crate) mod stored_document;
pub(crate) mod stored_value;
pub(crate) mod versions;
pub(crate) mod view_choices;
pub(crate) mod widgets;
