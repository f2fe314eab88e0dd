//! Implements `kvorum dump`, `kvorum load`, and `--listen`, for using Kvorum as a key-value store.

mod address;
mod backup;
mod client;
pub(crate) mod dump;
mod https;
mod lines;
mod listen;
pub(crate) mod load;
mod revisions;
mod token;

pub(crate) use address::ListenAddress;
pub(crate) use client::ClientArgs;
pub(crate) use dump::{dump, salvage};
pub(crate) use listen::{ListenArgs, StoreAccess};
pub(crate) use load::{LoadArgs, load};
