//! Everything that differs between Unix and Windows. Both files offer the same functions.
//!
//! Kvorum pauses and kills nodes with signals, and relies on process groups so that no child
//! outlives it. Windows has neither. There, [`check_processes`] refuses each command that would
//! start a node's process, and the functions that control processes return the same error. Workers
//! need neither.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod os;

use std::thread;

use kvorum_sim::program::STACK_BYTES;

pub use self::os::{
    check_processes, ending_signal, interrupt, is_device_name, lead_new_group, parent_ended,
    parent_id, private_folder, run_main, set_name, set_nonblocking, signal_group, termination,
    wait_for_pipes,
};

/// A builder for threads that may run JavaScript.
pub fn thread_builder() -> thread::Builder {
    thread::Builder::new().stack_size(STACK_BYTES)
}

#[derive(Clone, Copy, Debug)]
pub enum Signal {
    Pause,
    Resume,
    Kill,
}
