//! Results that several commands report in the same form.

pub(crate) mod checks;
mod leader_changes;
pub(crate) mod run;
pub(crate) mod scripts;
pub(crate) mod wrong_step;
