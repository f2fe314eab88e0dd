//! Hides the differences between Unix and Windows. `unix.rs` and `windows.rs` define the same
//! functions.
//!
//! Kvorum pauses and kills nodes with signals, and it relies on process groups to keep children
//! from outliving it. Windows has neither, so there [`check_process_support`] rejects any command
//! that would start a node's process, and the functions that control processes return the same
//! error. Workers don't need signals or groups, so they run on both systems.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod os;

use std::thread;

use kvorum_sim::program::ENGINE_STACK_BYTES;

pub use self::os::{
    catch_termination, check_process_support, connect_to_socket, hide_from_everyone,
    is_child_running, is_device_name, lead_new_group, parent_id, private_folder_builder, run_main,
    send_interrupt, set_nonblocking, set_program_name, signal_group, terminating_signal,
    wait_for_parent_exit, wait_for_pipes,
};

/// Returns a builder for threads with enough stack to run JavaScript.
pub fn thread_builder() -> thread::Builder {
    thread::Builder::new().stack_size(ENGINE_STACK_BYTES)
}

#[derive(Clone, Copy, Debug)]
pub enum Signal {
    Pause,
    Resume,
    Kill,
}
