//! The panel that leads through a demonstration with clients.

use super::Subject;

/// The current step of a demonstration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoryPage {
    pub title: &'static str,
    /// The step's number, starting at 1.
    pub number: usize,
    pub count: usize,
    /// A few sentences, with code between backticks.
    pub text: String,
    pub subject: Subject,
    /// The label of the button that sends [`StoryMove::Next`].
    pub next_label: &'static str,
    pub can_go_back: bool,
    /// Whether the last step's moment has come, so that [`StoryMove::Next`] ends the demonstration.
    pub is_finished: bool,
}

/// A command for the demonstration in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoryMove {
    /// Starts the next step, or skips to the end of the one that's playing.
    Next,
    /// Rewinds to the previous step.
    Back,
    /// Ends the demonstration and leaves the cluster as it is.
    Close,
}
