//! The widgets and browser code that several features use, and that the cluster view doesn't need.

pub(crate) mod connection;
pub(crate) mod figures;
pub(crate) mod hand_out;
pub(crate) mod link;
pub(crate) mod opened_link;
pub(crate) mod question;
pub(crate) mod student;
pub(crate) mod thumbnail;
#[cfg(not(feature = "extras"))]
pub(crate) mod unbuilt;
