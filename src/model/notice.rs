//! Notices: messages to the user that appear on their own, apart from any form or control.

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Notice {
    /// The heading above the text. It can be empty.
    pub(crate) title: String,
    pub(crate) text: String,
    /// Whether something went wrong.
    pub(crate) is_problem: bool,
    /// The event that dismisses the notice automatically.
    pub(crate) expiry: Option<Expiry>,
    /// The actions that the notice offers, each as a button.
    pub(crate) offers: Vec<Offer>,
}

/// An event that makes a notice obsolete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Expiry {
    /// The cluster accepts an input from the user.
    AcceptedAction,
    /// The JavaScript engine finishes loading or fails to load.
    EndOfLoading,
    /// The store responds again. The notice is about an action whose result is unknown.
    StoreReturns,
    /// A participant's clock reaches this many milliseconds.
    ParticipantTime(u64),
}

/// An action that a notice offers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Offer {
    /// Saves the run as a file.
    Save,
    /// Plays the run from its beginning.
    FromTheStart,
    /// Seeks to just before the last action.
    AtTheLastAction,
    /// Returns from a student's run to the gradebook.
    Gradebook,
    /// Opens the *Checks* tab, which shows the violated property.
    Checks,
    /// Reloads the app to get its new version.
    NewVersion,
    /// Starts the walkthrough in the URL, even though it contains a program.
    StartWalkthrough,
    /// Makes HTTP clients use this tab's cluster.
    TakeOver,
    /// Returns from a private copy to the live store.
    ReturnToStore,
    /// Returns from a private copy to the live store, and restores the store's majority.
    RepairStore,
    /// Turns on projector mode at the start of a lecture.
    Projector,
    /// Shows the link to a lecture's homework.
    Homework,
    /// Brings back the walkthrough that the user has just deleted.
    RestoreWalkthrough,
}

impl Notice {
    /// Creates a notice that reports that something went wrong.
    pub(crate) fn problem(text: impl Into<String>) -> Self {
        Self {
            title: String::new(),
            text: text.into(),
            is_problem: true,
            expiry: None,
            offers: Vec::new(),
        }
    }

    /// Creates a notice that explains why the user's action was rejected. It disappears once an
    /// action succeeds.
    pub(crate) fn refusal(text: impl Into<String>) -> Self {
        Self::problem(text).until(Expiry::AcceptedAction)
    }

    /// Creates an informational notice.
    pub(crate) fn info(text: impl Into<String>) -> Self {
        Self { is_problem: false, ..Self::problem(text) }
    }

    /// Makes the notice disappear automatically when `expiry` occurs.
    pub(crate) fn until(mut self, expiry: Expiry) -> Self {
        self.expiry = Some(expiry);
        self
    }

    /// Adds a heading above the text.
    pub(crate) fn with_title(mut self, title: impl Into<String>) -> Self {
        self.title = title.into();
        self
    }

    /// Adds a button for `offer`.
    pub(crate) fn with_offer(mut self, offer: Offer) -> Self {
        self.offers.push(offer);
        self
    }
}
