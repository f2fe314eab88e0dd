//! Certificates and TLS settings for the store and its clients.
//!
//! A server presents an [`Identity`], which is either read from the user's files or issued by the
//! [`Authority`] that Kvorum generates and keeps. A client decides what to accept with [`Trust`].
#![cfg(any(unix, windows))]

mod authority;
mod files;
mod flaw;
mod handshake;
mod identity;
mod key;
mod provider;
#[cfg(test)]
mod tests;
mod trust;

pub use rustls;

pub use self::authority::Authority;
pub use self::handshake::{explain_unusable_certificate, find_tls_error};
pub use self::identity::{Identity, read_client_identity};
pub use self::trust::Trust;
