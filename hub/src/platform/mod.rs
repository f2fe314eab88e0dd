//! Everything that differs between Unix and Windows. Both files offer the same functions.
//!
//! Kvorum pauses and kills nodes with signals, and relies on process groups so that no child outlives it. Windows has
//! neither. There, [`check_processes`] refuses each command that would start a process, and the functions that control
//! processes return the same error.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod os;

pub(crate) use self::os::{
    STACK_BYTES, check_processes, create_private_folder, ending_signal, is_device_name,
    lead_new_group, parent_ended, run_main, set_nonblocking, signal_group, signal_process,
    thread_builder, wait_for_pipes,
};

#[derive(Clone, Copy, Debug)]
pub(crate) enum Signal {
    Pause,
    Resume,
    Kill,
}
