//! Kvorum as a store: `--listen` with its token, and `kvorum dump` and `kvorum load`.

mod client;
mod code_pages;
mod dump;
mod lines;
mod listen;
mod load;
mod token;

pub(super) use dump::{dump, is_data_folder, is_journal_or_lock, salvage};
pub(super) use listen::ListenArgs;
pub(super) use load::load;
pub(super) use token::TokenArgs;
