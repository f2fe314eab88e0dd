//! The tasks of `cargo xtask`, each in a module named after it. The code that builds the app is in
//! `app/`, because several tasks need it.

pub(crate) mod bench;
pub(crate) mod class;
pub(crate) mod etcd;
pub(crate) mod fuzz;
pub(crate) mod monkey;
pub(crate) mod mutations;
pub(crate) mod screenshots;
pub(crate) mod serve;
pub(crate) mod test;
pub(crate) mod windows;
