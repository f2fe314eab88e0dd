//! Runs that are created from the blackboard: a cluster that has the board's logs, or a walkthrough
//! of how those logs came about.

use kvorum_board::{Board, Story, WALKTHROUGH_ID};
use kvorum_course::Lesson;
use kvorum_playground::Input;
use kvorum_script::recording::Recording;

use crate::model::guide::activity::Activity;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect};

/// A board that was loaded into a cluster.
///
/// A run gets a new ID when the user reloads or returns to it, so the board's run is recognized by
/// the last action that was needed to produce its logs.
pub(in crate::model) struct LoadedBoard {
    last_action_index: usize,
    last_action_micros: u64,
    text: String,
}

impl LoadedBoard {
    /// Records that the actions in `recording` produce `board`. Returns `None` if there are none.
    pub(in crate::model) fn new(board: &Board, recording: &Recording) -> Option<Self> {
        let last_action = recording.actions.last()?;
        Some(Self {
            last_action_index: recording.actions.len() - 1,
            last_action_micros: last_action.when.at.as_micros(),
            text: board.to_text(),
        })
    }

    /// Whether `recording` appears to be this board's run, possibly with more actions since.
    fn is_start_of(&self, recording: &Recording) -> bool {
        let action = recording.actions.get(self.last_action_index);
        action.is_some_and(|action| action.when.at.as_micros() == self.last_action_micros)
    }

    /// The text that a tab keeps across a reload.
    fn to_saved(&self) -> String {
        format!("{} {} {}", self.last_action_index, self.last_action_micros, self.text)
    }

    /// Parses the output of [`Self::to_saved`].
    pub(in crate::model) fn from_saved(saved: &str) -> Option<Self> {
        let mut fields = saved.splitn(3, ' ');
        Some(Self {
            last_action_index: fields.next()?.parse().ok()?,
            last_action_micros: fields.next()?.parse().ok()?,
            text: fields.next()?.to_string(),
        })
    }
}

impl AppState {
    /// The text of the board that the run on screen was created from, either by loading the board
    /// into a cluster or by starting its walkthrough.
    pub(crate) fn played_board(&self) -> Option<&str> {
        if let Some(host) = self.followed_focus() {
            return host.played_board.as_deref();
        }

        if let Activity::Lesson(lesson) = &self.activity {
            // A board's walkthrough carries the board as its summary.
            return self.is_board_walkthrough().then(|| lesson.player.heading().about.as_str());
        }

        let board = self.loaded_board.as_ref()?;
        if self.offers_blackboard() && board.is_start_of(self.playground.recording()) {
            Some(&board.text)
        } else {
            None
        }
    }

    /// Whether the active lesson is a walkthrough that was generated from a board.
    pub(crate) fn is_board_walkthrough(&self) -> bool {
        let Activity::Lesson(lesson) = &self.activity else { return false };
        lesson.player.heading().id.as_str() == WALKTHROUGH_ID
    }

    /// Replaces the run with a paused cluster that has the board's logs, and shows that cluster.
    pub(in crate::model) fn load_board_into_cluster(&mut self, board: &Board) {
        // The console would reject the command while a script is still running.
        self.apply_or_notify(Input::GiveUp);
        let command = format!("logs {}", board.to_text());
        if let Err(error) = self.apply_for_user(Input::Console(command)) {
            self.show_problem(error);
            return;
        }

        self.blackboard.is_open = false;
        // This removes any earlier walkthrough from the URL.
        self.emit(Effect::BeginsLesson(None));
        self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        self.focus(".stage");

        // Reconciling can set the caption, so it has to happen before we set ours.
        self.reconcile();

        self.loaded_board = LoadedBoard::new(board, self.playground.recording());
        self.store(StorageKey::LoadedBoard, self.loaded_board.as_ref().map(LoadedBoard::to_saved));
        self.playground.say(caption_after_loading(board));
    }

    /// Closes the blackboard and plays `story` as a lesson.
    pub(in crate::model) fn start_board_walkthrough(&mut self, story: Story) {
        let lesson = match Lesson::parse(&story.text) {
            Ok(lesson) => lesson,
            Err(error) => return self.show_error(&error),
        };

        // Once it's in the URL, the walkthrough survives a reload and can be shared like any other.
        self.emit(Effect::LinkWalkthrough(story.text));

        // Every board's walkthrough has the same ID, so this one could otherwise resume at the step
        // where the user left a different one.
        self.upcoming.resume_position = None;

        let keeps_drawers = false;
        self.begin_lesson(lesson, story.first_step, keeps_drawers);
        self.blackboard.is_open = false;
    }
}

fn caption_after_loading(board: &Board) -> String {
    match board.explain().leader_sentence() {
        Some(leader) => format!("The nodes now have the logs from the blackboard. {leader}"),
        None => "The nodes now have the logs from the blackboard and are waiting for you.".into(),
    }
}
