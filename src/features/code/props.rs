//! The properties of both panels of the mode *Code*: the editor, and the source of a Go module.

use std::cell::RefCell;
use std::rc::Rc;

use kvorum_playground::Playground;
use yew::{Callback, Properties};

use crate::features::course::storage::{StoredProgress, StoredSolutions};
use crate::features::search::worker_pool::WorkerPool;
use crate::ui::session::Session;

#[derive(Properties)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pool: WorkerPool,
    /// The panel puts the callback for `Effect::SyncEditor` here.
    pub(crate) on_sync: Rc<RefCell<Callback<()>>>,
    /// In other modes the panel is hidden, and the editor keeps its place and its undo history.
    pub(crate) is_shown: bool,
    /// Whether the panel follows the lines that just ran while the cluster plays.
    pub(crate) follows: bool,
    pub(crate) progress: StoredProgress,
    pub(crate) solutions: StoredSolutions,
}

/// A panel reads the session directly, so it must render with the page whenever it is visible.
impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        !self.is_shown && !other.is_shown
    }
}

impl Props {
    /// The lines to mark because they just ran.
    pub(super) fn lines_that_ran<'a>(&self, playground: &'a Playground) -> &'a [u32] {
        let ran = playground.lines_that_ran().filter(|_| self.follows || !playground.is_playing());
        ran.map_or(&[], |(_, lines)| lines)
    }
}
