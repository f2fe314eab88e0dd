//! Totals over all the runs of a search, which show how much it tested and what each checker found.

pub(crate) mod activity;
pub(crate) mod check_results;
