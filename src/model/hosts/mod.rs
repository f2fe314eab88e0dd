//! Connects each feature that owns its state to the rest of the app.
//!
//! A feature's `update` function returns requests, and its host carries them out.

mod blackboard;
mod homework;
mod practice;
mod second_window;
