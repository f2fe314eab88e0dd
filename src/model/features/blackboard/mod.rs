//! Connects the blackboard to the rest of the app: the URL, the tab's storage, the main view, and
//! the class. `model/features/blackboard/from_board.rs` turns a board into a run.

pub(crate) mod from_board;
pub(crate) mod state;

use kvorum_board::Board;
use kvorum_render::format::address::BoardLink;

use crate::model::features::blackboard::from_board::LoadedBoard;
use crate::model::features::blackboard::state::{
    Blackboard, BoardEvent, BoardView, Context, Request,
};
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect};

impl AppState {
    /// Whether the blackboard is available. It can replace the run, so it isn't while the app shows
    /// a real cluster or follows a host.
    pub(crate) fn offers_blackboard(&self) -> bool {
        self.observation().is_none() && !self.is_mirror()
    }

    /// Whether a blackboard is on screen. While this tab follows a host, that's the host's board.
    pub(crate) fn shows_blackboard(&self) -> bool {
        let is_open = match self.followed_focus() {
            Some(host) => host.board.is_some(),
            None => self.blackboard.is_open && self.offers_blackboard(),
        };
        is_open && self.main_view.view_mode == ViewMode::Logs
    }

    /// The blackboard that's on screen, whether it's the user's or the host's.
    pub(crate) fn board_view(&self) -> Option<BoardView> {
        if !self.shows_blackboard() {
            return None;
        }

        match self.followed_focus() {
            Some(host) => host.board.clone(),
            None => Some(self.blackboard.view()),
        }
    }

    /// Restores this tab's blackboard after a reload, or else opens the one in the URL.
    pub(in crate::model) fn start_blackboard(&mut self) {
        if let Some(blackboard) = self.blackboard_before_reload() {
            self.blackboard = blackboard;
            self.loaded_board =
                self.startup.stored(StorageKey::LoadedBoard).and_then(LoadedBoard::from_saved);
        } else if let Some(link) = BoardLink::from_query(&self.startup.query) {
            let hides_answers = link.hides_answers || self.startup.is_class_host();
            self.blackboard = Blackboard::new(link.logs, [hides_answers; 3]);
            self.blackboard.is_open = true;
            self.handle_or_queue(BoardEvent::Migrate.into());
        }

        if !self.blackboard.is_open {
            return;
        }

        // Reloading a saved run also restores the view that the user had chosen.
        let has_restored_view = self.startup.is_reload && self.startup.tab_run().is_some();
        if !has_restored_view {
            self.main_view.view_mode = ViewMode::Logs;
        }
    }

    /// The blackboard that this tab saved, or `None` if this visit isn't a reload.
    fn blackboard_before_reload(&self) -> Option<Blackboard> {
        if !self.startup.is_reload {
            return None;
        }
        Blackboard::from_saved(self.startup.stored(StorageKey::Board)?)
    }

    /// Passes an event to the blackboard, carries out the requests that it returns, and saves the
    /// blackboard for a reload.
    #[inline(never)]
    pub(in crate::model) fn on_board_event(&mut self, event: BoardEvent) {
        if !self.offers_blackboard() {
            self.show_problem("You can only use the blackboard with your own simulated cluster.");
            return;
        }

        let context = Context {
            is_followed: self.is_followed(),
            played_board: self.played_board().map(String::from),
            cluster_seed: self.playground.recording().cluster_config.seed,
        };
        for request in self.blackboard.update(event, context) {
            match request {
                Request::Show { focus } => self.show_blackboard(focus),
                Request::LoadIntoCluster(board) => self.load_board_into_cluster(&board),
                Request::StartWalkthrough(story) => self.start_board_walkthrough(story),
            }
        }

        self.store(StorageKey::Board, Some(self.blackboard.to_saved()));
    }

    /// Ends any walkthrough of a board and brings the blackboard on screen. The focus moves only if
    /// the blackboard wasn't already there.
    fn show_blackboard(&mut self, focus_selector: &str) {
        if self.is_board_walkthrough() {
            self.leave_activity();
            // This removes the walkthrough from the URL.
            self.emit(Effect::BeginsLesson(None));
        }

        if !self.shows_blackboard() {
            self.blackboard.is_open = true;
            self.change_main_view(MainViewMessage::View(ViewMode::Logs));
            self.focus(focus_selector);
        }
    }

    /// Gives a participant who takes a private copy of the cluster the host's board too. That's
    /// either the open blackboard or the board that the host's cluster was created from.
    pub(in crate::model) fn copy_host_board(&mut self) {
        if let Some(BoardView { text, hidden, .. }) = self.board_view() {
            self.blackboard = Blackboard::new(text, hidden);
            self.blackboard.is_open = true;
            self.loaded_board = None;
        } else if let Some(Ok(board)) = self.played_board().map(Board::parse) {
            self.blackboard = Blackboard::new(board.to_text(), [false; 3]);
            self.loaded_board = LoadedBoard::new(&board, self.playground.recording());
        }
    }
}
