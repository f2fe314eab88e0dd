//! The blackboard: the typed logs, which answers are revealed, and the ways from there to a
//! cluster.

use kvorum_board::{Board, Ending, FIGURES, Square, TALK_ID, migrate};
use kvorum_course::Lesson;
use kvorum_playground::Input;
use kvorum_practice::blackboard_exercise;
use kvorum_render::format::address::BoardLink;
use kvorum_script::recording::Recording;
use serde::{Deserialize, Serialize};

use crate::model::guide::activity::Activity;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect};

/// A longer text does not fit into the message to followers, who then get only its logs.
const MAX_SHARED_BYTES: usize = 2_000;

const FIRST_TEXT: &str = "5 6 7 / 5 8 / 5 8";

/// Gets the focus for a board that is there to be asked about.
const ANSWERS: &str = ".board-answers";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Blackboard {
    /// Whether it takes the place of the cluster's logs.
    pub(crate) is_open: bool,
    pub(crate) text: String,
    /// One for each question.
    pub(crate) hidden: [bool; 3],
    /// The label of the entry whose fate the third answer tells.
    entry: String,
    staged: Option<StagedBoard>,
    /// The seed of the last exercise.
    exercise: Option<u64>,
    /// The last text that came from the user.
    typed: String,
}

/// The open blackboard, as the host and the class see it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BoardView {
    pub(crate) text: String,
    pub(crate) hidden: [bool; 3],
    pub(crate) entry: String,
}

impl BoardView {
    pub(crate) fn for_followers(mut self) -> Self {
        if self.text.len() > MAX_SHARED_BYTES {
            self.text = Board::parse(&self.text).map(|board| board.to_text()).unwrap_or_default();
        }
        self
    }
}

/// A board on the stage. Its run is known by the last action of its history, because a reload and
/// the way back give a run another id.
#[derive(Clone, Debug, PartialEq, Eq)]
struct StagedBoard {
    last_action: usize,
    at_micros: u64,
    text: String,
}

impl StagedBoard {
    fn new(board: &Board, recording: &Recording) -> Option<Self> {
        let at_micros = recording.actions.last()?.when.at.as_micros();
        Some(Self { last_action: recording.actions.len() - 1, at_micros, text: board.to_text() })
    }

    fn is_start_of(&self, recording: &Recording) -> bool {
        let action = recording.actions.get(self.last_action);
        action.is_some_and(|action| action.when.at.as_micros() == self.at_micros)
    }

    fn to_stored(&self) -> String {
        format!("{} {} {}", self.last_action, self.at_micros, self.text)
    }

    fn parse(stored: &str) -> Option<Self> {
        let mut fields = stored.splitn(3, ' ');
        Some(Self {
            last_action: fields.next()?.parse().ok()?,
            at_micros: fields.next()?.parse().ok()?,
            text: fields.next()?.to_string(),
        })
    }
}

impl Blackboard {
    /// The user's own text, while a figure or an exercise takes its place.
    pub(crate) fn replaced_text(&self) -> Option<&str> {
        Some(self.typed.as_str()).filter(|typed| !typed.is_empty() && *typed != self.text)
    }

    fn of(is_open: bool, text: String, hidden: [bool; 3]) -> Self {
        Self { is_open, typed: text.clone(), text, hidden, ..Self::default() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum BoardEvent {
    Open,
    /// Shows the cluster's logs again.
    Close,
    Type(String),
    /// Migrates the text that a link has brought.
    Migrate,
    /// Opens the figure at this index of the list.
    Figure(usize),
    /// Opens the next exercise, with its answers hidden.
    Exercise,
    /// Opens the logs of a practice problem, with the answers revealed.
    Show(String),
    Hide([bool; 3]),
    /// Shows why the entry with this label is not safe.
    ChooseEntry(String),
    Stage,
    /// Plays the history as a talk, or this ending for the entry on a square.
    Tell(Option<(Ending, Square)>),
}

impl AppState {
    pub(crate) fn shows_blackboard(&self) -> bool {
        let is_open = match self.followed_focus() {
            Some(host) => host.board.is_some(),
            None => self.blackboard.is_open && self.offers_blackboard(),
        };
        is_open && self.main_view.view_mode == ViewMode::Logs
    }

    /// The user's or the host's blackboard, if it is shown.
    pub(crate) fn board_view(&self) -> Option<BoardView> {
        let Blackboard { text, hidden, entry, .. } = &self.blackboard;
        match self.followed_focus() {
            _ if !self.shows_blackboard() => None,
            Some(host) => host.board.clone(),
            None => Some(BoardView { text: text.clone(), hidden: *hidden, entry: entry.clone() }),
        }
    }

    /// The text of the board that the shown cluster plays, on the stage or as a talk.
    pub(crate) fn played_board(&self) -> Option<&str> {
        if let Some(host) = self.followed_focus() {
            return host.played_board.as_deref();
        }
        if let Activity::Lesson(lesson) = &self.activity {
            return self.is_board_walkthrough().then(|| lesson.player.heading().about.as_str());
        }
        let staged = self.blackboard.staged.as_ref().filter(|_| self.offers_blackboard())?;
        staged.is_start_of(self.playground.recording()).then_some(&staged.text)
    }

    /// Gives a participant's own copy the board that the host shows or plays.
    pub(super) fn copy_board_of_host(&mut self) {
        if let Some(BoardView { text, hidden, .. }) = self.board_view() {
            self.blackboard = Blackboard::of(true, text, hidden);
        } else if let Some(Ok(board)) = self.played_board().map(Board::parse) {
            self.blackboard = Blackboard::of(false, board.to_text(), [false; 3]);
            self.blackboard.staged = StagedBoard::new(&board, self.playground.recording());
        }
    }

    /// The blackboard replaces the run, so it needs one that is the user's own.
    pub(crate) fn offers_blackboard(&self) -> bool {
        self.observation().is_none() && !self.follows()
    }

    /// Whether the active lesson is a talk about the board.
    pub(crate) fn is_board_walkthrough(&self) -> bool {
        let Activity::Lesson(lesson) = &self.activity else { return false };
        lesson.player.heading().id.as_str() == TALK_ID
    }

    #[inline(never)]
    pub(super) fn on_board_event(&mut self, event: BoardEvent) {
        if !self.offers_blackboard() {
            return self
                .show_problem("You can only use the blackboard with your own simulated cluster.");
        }
        // A class guesses first.
        let is_followed = self.is_followed();
        match event {
            BoardEvent::Open if self.blackboard.text.is_empty() => {
                self.blackboard.hidden = [is_followed; 3];
                self.open_board(self.played_board().unwrap_or(FIRST_TEXT).into(), "#board-text")
            }
            BoardEvent::Open => self.open_board(self.blackboard.text.clone(), ANSWERS),
            BoardEvent::Close => self.blackboard.is_open = false,
            BoardEvent::Type(text) => {
                self.blackboard.typed.clone_from(&text);
                self.blackboard.text = text;
            }
            BoardEvent::Migrate => self.blackboard.text = migrate(&self.blackboard.text),
            BoardEvent::Figure(place) => {
                let Blackboard { text, hidden, exercise: seed, .. } = &mut self.blackboard;
                if is_followed {
                    *hidden = [true; 3];
                } else if seed.is_some_and(|seed| blackboard_exercise(seed) == *text) {
                    // It was the exercise that hid the answers, and not the teacher.
                    *hidden = [false; 3];
                }
                self.open_board(FIGURES[place].text.into(), ANSWERS);
            }
            BoardEvent::Exercise => {
                // The address can set the cluster's seed, and with it a sequence of exercises.
                let first = self.playground.recording().cluster_config.seed;
                let seed = self.blackboard.exercise.map_or(first, |last| last.wrapping_add(1));
                self.blackboard.exercise = Some(seed);
                self.blackboard.hidden = [true; 3];
                self.open_board(blackboard_exercise(seed), ANSWERS);
            }
            BoardEvent::Show(text) => {
                self.blackboard.hidden = [false; 3];
                self.open_board(text, ANSWERS);
            }
            BoardEvent::Hide(hidden) => self.blackboard.hidden = hidden,
            BoardEvent::ChooseEntry(label) => self.blackboard.entry = label,
            BoardEvent::Stage => self.stage_board(),
            BoardEvent::Tell(ending) => self.start_board_walkthrough(ending),
        }
        let Blackboard { is_open, text, hidden, .. } = &self.blackboard;
        let flags: String =
            [is_open].into_iter().chain(hidden).map(|flag| if *flag { '1' } else { '0' }).collect();
        self.store(StorageKey::Board, Some(format!("{flags}\n{text}")));
    }

    /// Restores this tab's blackboard after a reload, or else opens the one in the address.
    pub(super) fn start_blackboard(&mut self) {
        let stored = self.visit.stored(StorageKey::Board).filter(|_| self.visit.is_reload);
        if let Some((flags, text)) = stored.and_then(|stored| stored.split_once('\n')) {
            let is_set = |place: usize| flags.as_bytes().get(place) == Some(&b'1');
            let hidden = [1, 2, 3].map(is_set);
            self.blackboard = Blackboard::of(is_set(0), text.into(), hidden);
            self.blackboard.staged =
                self.visit.stored(StorageKey::StagedBoard).and_then(StagedBoard::parse);
        } else if let Some(BoardLink { logs, hides_answers }) =
            BoardLink::of_query(&self.visit.query)
        {
            self.blackboard =
                Blackboard::of(true, logs, [hides_answers || self.visit.leads_class(); 3]);
            self.handle_or_queue(BoardEvent::Migrate.into());
        }
        if self.blackboard.is_open && (!self.visit.is_reload || self.visit.tab_run().is_none()) {
            self.main_view.view_mode = ViewMode::Logs;
        }
    }

    fn open_board(&mut self, text: String, focus: &str) {
        if self.is_board_walkthrough() {
            self.leave_activity();
            self.emit(Effect::BeginsLesson(None));
        }
        self.blackboard.text = text;
        if !self.shows_blackboard() {
            self.blackboard.is_open = true;
            self.change_main_view(MainViewMessage::View(ViewMode::Logs));
            self.focus(focus);
        }
    }

    /// The board, if it has a history. Otherwise the first answer says why not.
    fn possible_board(&mut self) -> Option<Board> {
        let board = Board::parse(&self.blackboard.text).ok()?;
        let is_possible = board.explain().is_possible() == Some(true);
        if !is_possible {
            self.blackboard.hidden[0] = false;
        }
        is_possible.then_some(board)
    }

    fn stage_board(&mut self) {
        let Some(board) = self.possible_board() else { return };
        // A script that still runs would refuse the line.
        self.apply_or_notify(Input::GiveUp);
        if let Err(why) = self.apply_for_user(Input::Console(format!("logs {}", board.to_text()))) {
            return self.show_problem(why);
        }
        self.blackboard.is_open = false;
        self.emit(Effect::BeginsLesson(None));
        self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        self.focus(".stage");
        self.reconcile();
        self.blackboard.staged = StagedBoard::new(&board, self.playground.recording());
        self.store(
            StorageKey::StagedBoard,
            self.blackboard.staged.as_ref().map(StagedBoard::to_stored),
        );
        self.playground.say(match board.explain().leader_sentence() {
            Some(leader) => format!("The nodes now have the logs from the blackboard. {leader}"),
            None => {
                "The nodes now have the logs from the blackboard and are waiting for you.".into()
            }
        });
    }

    fn start_board_walkthrough(&mut self, ending: Option<(Ending, Square)>) {
        let Some(explanation) = self.possible_board().map(|board| board.explain()) else { return };
        let story = match ending {
            Some((ending, square)) => explanation.story_with(ending, square),
            None => explanation.story(),
        };
        let Some(story) = story else { return };
        match Lesson::parse(&story.text) {
            Ok(lesson) => {
                // In the address, the talk survives a reload, and can be shared and copied like any
                // linked one.
                self.emit(Effect::LinkTalk(story.text));
                self.upcoming.left = None;
                self.begin_lesson(lesson, story.first_step, false);
                self.blackboard.is_open = false;
            }
            Err(why) => self.show_error(&why),
        }
    }
}
