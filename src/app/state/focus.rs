//! Keeps the keyboard focus on the page when the focused element disappears.

use web_sys::HtmlElement;

use crate::browser::focus_guard::FocusGuard;
use crate::browser::page;
use crate::state::page::middle::StageChange;

pub(crate) struct FocusKeeper {
    /// The element that had the focus before something was opened on the stage.
    came_from: Option<HtmlElement>,
    _guard: Option<FocusGuard>,
}

impl FocusKeeper {
    pub(crate) fn start() -> Self {
        Self { came_from: None, _guard: FocusGuard::watch() }
    }

    /// Handles a popup that opens or closes on the stage. A closing popup is still in the DOM: if it has the focus, the
    /// focus returns to the element that had it before.
    pub(crate) fn stage_changed(&mut self, change: StageChange) {
        match change {
            StageChange::Opened => self.came_from = page::focused(),
            StageChange::Closed => {
                let came_from = self.came_from.take();
                if page::has(".opened :focus") {
                    page::restore_focus(came_from);
                }
            }
            StageChange::Same => {}
        }
    }
}
