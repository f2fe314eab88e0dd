//! Clusters of real processes.
//!
//! Kvorum starts the processes, sits between them as their network, and writes all that it sees
//! into a trace, which the page shows and the judges check. [`live`] has the trait and the journal
//! that all such clusters share. [`nodes`] runs any program that speaks Maelstrom's protocol, and
//! [`etcd`] runs or watches etcd. [`storm`] adds clients and random faults to either. [`ticks`]
//! runs processes in simulated time instead, one step at a time. [`worker`] runs JavaScript in a
//! copy of Kvorum, with limits. [`supervisor`] starts, pauses and ends all of these processes, and
//! [`platform`] hides the differences of Unix and Windows. [`interrupt`] lets a command finish
//! after Ctrl-C.

pub mod etcd;
pub mod interrupt;
pub mod live;
pub mod nodes;
pub mod platform;
pub mod scratch;
pub mod storm;
pub mod supervisor;
pub mod ticks;
pub mod worker;

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks a mutex, even if a thread has panicked while it held the lock.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
