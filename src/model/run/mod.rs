//! The run on screen: where it came from, the inputs that it accepts, and how it's saved.

mod clients;
pub(crate) mod confirmation;
pub(crate) mod demonstrations;
pub(crate) mod home;
pub(crate) mod inputs;
pub(crate) mod introductions;
pub(crate) mod names;
pub(crate) mod origin;
pub(crate) mod pending_events;
pub(crate) mod previous;
pub(crate) mod saving;
