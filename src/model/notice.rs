//! Notices: messages to the user that appear on their own, apart from any form or control.

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Notice {
    /// The heading above the text; may be empty.
    pub(crate) title: String,
    pub(crate) text: String,
    /// Whether something went wrong.
    pub(crate) is_problem: bool,
    /// The event that dismisses the notice automatically.
    pub(crate) expiry: Option<Expiry>,
    /// The actions that the notice offers, each as a button.
    pub(crate) offers: Vec<Offer>,
}

/// An event that outdates a notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Expiry {
    AcceptedAction,
    /// The JavaScript engine arrives, or fails to.
    EndOfLoading,
}

/// An action that a notice offers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Offer {
    /// Saves the run as a file.
    Save,
    /// Plays the run from its beginning.
    FromTheStart,
    /// Goes to just before the last action.
    AtTheLastAction,
    /// Opens the verdicts, where a property is broken.
    Checks,
    /// Reloads the page into its next version.
    NewVersion,
    /// Begins the talk in the address, although it has a program.
    BeginTalk,
    /// Makes this page the one that terminals use.
    TakeOver,
    /// Leaves a copy for the store.
    Store,
    /// Leaves a copy for the store, and gives the store its majority back.
    RepairStore,
    /// Turns on projector mode at the start of a lecture.
    Projector,
    /// Shows the link to a lecture's homework.
    Homework,
}

impl Notice {
    pub(crate) fn problem(text: impl Into<String>) -> Self {
        let (title, text, offers) = (String::new(), text.into(), Vec::new());
        Self { title, text, is_problem: true, expiry: None, offers }
    }

    /// Explains why a user's action was refused.
    pub(crate) fn refusal(text: impl Into<String>) -> Self {
        Self::problem(text).until(Expiry::AcceptedAction)
    }

    pub(crate) fn news(text: impl Into<String>) -> Self {
        Self { is_problem: false, ..Self::problem(text) }
    }

    pub(crate) fn until(mut self, expiry: Expiry) -> Self {
        self.expiry = Some(expiry);
        self
    }

    /// The same notice with a title.
    pub(crate) fn titled(mut self, title: impl Into<String>) -> Self {
        self.title = title.into();
        self
    }

    /// The same notice with another offer.
    pub(crate) fn offering(mut self, offer: Offer) -> Self {
        self.offers.push(offer);
        self
    }
}
