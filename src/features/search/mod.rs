//! The *Rules* view, and the web workers that search for a run that fails, either because a rule is
//! switched off or because the user's program has a bug.

pub(crate) mod laboratory;
pub(crate) mod worker;
pub(crate) mod worker_pool;
