//! The wording of the captions, with one module for each kind of event or situation.

mod client_reasons;
mod clients;
pub(crate) mod election;
pub(crate) mod extensions;
pub(crate) mod narrator;
mod nodes;
mod outcomes;
mod real_clients;
pub(crate) mod reasons;
pub(crate) mod requests;
pub(crate) mod situation;
mod stranded;
mod subject;
pub(crate) mod summary;
pub(crate) mod violation;
