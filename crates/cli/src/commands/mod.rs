//! The commands of `kvorum`, most of which define their own flags. `command_line/arguments.rs`
//! lists them with their help texts.
//!
//! Most modules are named after their command. `serve/` has the commands that serve the app, and
//! `store/` has the ones that dump, load, and salvage a store.

pub(crate) mod bench;
pub(crate) mod explain;
pub(crate) mod export;
pub(crate) mod grade;
pub(crate) mod import;
pub(crate) mod practice;
pub(crate) mod replay;
pub(crate) mod run;
pub(crate) mod serve;
pub(crate) mod store;
pub(crate) mod swarm;
pub(crate) mod test;
