//! The laboratory of rules, and the search for a run that breaks without them.

pub(crate) mod laboratory;
pub(crate) mod worker;
pub(crate) mod worker_pool;
