//! The logs on the blackboard, which answers are revealed, and the function that updates them.
//!
//! [`Blackboard::update`] knows nothing about the cluster or the rest of the app. It returns
//! [`Request`]s, which `model/features/blackboard/mod.rs` carries out.

use kvorum_board::{Board, Ending, FIGURES, Square, Story, migrate};
use kvorum_practice::blackboard_exercise;
use serde::{Deserialize, Serialize};

// The positions of the three answers in `Blackboard::hidden`.
pub(crate) const POSSIBLE_ANSWER: usize = 0;
pub(crate) const WINNERS_ANSWER: usize = 1;
pub(crate) const SAFE_ANSWER: usize = 2;

/// The longest text that fits in a message to the followers.
const MAX_SHARED_BYTES: usize = 2_000;

/// The logs that an empty blackboard starts with.
const EXAMPLE_LOGS: &str = "5 6 7 / 5 8 / 5 8";

/// Comes before the user's own logs in a saved blackboard. Logs can have several lines.
const TYPED_TEXT_SEPARATOR: char = '\0';

/// The selectors of the elements that can get the focus when the blackboard opens.
const TEXT_FIELD: &str = "#board-text";
const ANSWERS: &str = ".board-answers";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum BoardEvent {
    Open,
    /// Shows the cluster's logs again.
    Close,
    /// Replaces the text with what the user has typed.
    Type(String),
    /// Converts text from an older link to the current notation.
    Migrate,
    /// Opens the figure at this index in [`FIGURES`].
    Figure(usize),
    /// Opens the next exercise, with its answers hidden.
    Exercise,
    /// Opens the logs of a practice problem, with the answers revealed.
    Show(String),
    /// Sets which of the three answers are hidden.
    Hide([bool; 3]),
    /// Shows why the entry with this label isn't safe.
    ChooseEntry(String),
    LoadIntoCluster,
    /// Walks through a history that leads to these logs. If an ending is given, the walkthrough
    /// continues until the entry on that square is lost or committed.
    StartWalkthrough(Option<(Ending, Square)>),
}

/// What [`Blackboard::update`] needs to know about the rest of the app.
#[derive(Default)]
pub(crate) struct Context {
    /// Whether a class or a second window is following this tab. If so, a new board starts with its
    /// answers hidden so that the students can guess first.
    pub(crate) is_followed: bool,
    /// The text of the board that the cluster on screen was created from, if any.
    pub(crate) played_board: Option<String>,
    pub(crate) cluster_seed: u64,
}

/// Something that the blackboard needs the rest of the app to do.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Request {
    /// Opens the blackboard and focuses the element with this selector, unless the blackboard is
    /// already on screen.
    Show {
        focus: &'static str,
    },
    LoadIntoCluster(Board),
    StartWalkthrough(Story),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Blackboard {
    /// Whether the *Logs* view shows the blackboard instead of the cluster's logs.
    pub(crate) is_open: bool,
    pub(crate) text: String,
    /// Whether each of the three answers is hidden.
    pub(crate) hidden: [bool; 3],
    /// The label of the unsafe entry that the third answer explains.
    chosen_entry: String,
    last_exercise_seed: Option<u64>,
    /// The last text that the user typed, as opposed to a figure or an exercise.
    typed_text: String,
}

impl Blackboard {
    /// Creates a closed blackboard that treats `text` as the user's own.
    pub(crate) fn new(text: String, hidden: [bool; 3]) -> Self {
        Self { typed_text: text.clone(), text, hidden, ..Self::default() }
    }

    pub(crate) fn view(&self) -> BoardView {
        BoardView { text: self.text.clone(), hidden: self.hidden, entry: self.chosen_entry.clone() }
    }

    /// The user's own text, if a figure or an exercise has replaced it.
    pub(crate) fn replaced_text(&self) -> Option<&str> {
        if self.typed_text.is_empty() || self.typed_text == self.text {
            return None;
        }
        Some(&self.typed_text)
    }

    pub(crate) fn update(&mut self, event: BoardEvent, context: Context) -> Vec<Request> {
        match event {
            BoardEvent::Open => return self.open(context),
            BoardEvent::Close => self.is_open = false,
            BoardEvent::Type(text) => {
                self.typed_text.clone_from(&text);
                self.text = text;
            }
            BoardEvent::Migrate => self.text = migrate(&self.text),
            BoardEvent::Figure(index) => return self.open_figure(index, context.is_followed),
            BoardEvent::Exercise => return self.open_next_exercise(context.cluster_seed),
            BoardEvent::Show(text) => {
                self.hidden = [false; 3];
                return self.show_logs(text);
            }
            BoardEvent::Hide(hidden) => self.hidden = hidden,
            BoardEvent::ChooseEntry(label) => self.chosen_entry = label,
            BoardEvent::LoadIntoCluster => return self.load_into_cluster(),
            BoardEvent::StartWalkthrough(ending) => return self.start_walkthrough(ending),
        }
        Vec::new()
    }

    /// Opens the blackboard as the user left it. If it's empty, it gets the logs that the cluster
    /// was created from, or else an example, ready for editing.
    fn open(&mut self, context: Context) -> Vec<Request> {
        if !self.text.is_empty() {
            return vec![Request::Show { focus: ANSWERS }];
        }

        self.text = context.played_board.unwrap_or_else(|| EXAMPLE_LOGS.into());
        self.hidden = [context.is_followed; 3];
        vec![Request::Show { focus: TEXT_FIELD }]
    }

    /// Opens one of the built-in figures. Its answers are hidden if students are following along,
    /// and otherwise stay the way the user set them.
    fn open_figure(&mut self, index: usize, is_followed: bool) -> Vec<Request> {
        if is_followed {
            self.hidden = [true; 3];
        } else if self.shows_exercise() {
            // The exercise hid the answers, not the user.
            self.hidden = [false; 3];
        }

        self.show_logs(FIGURES[index].text.into())
    }

    /// Whether the text is still that of the last generated exercise.
    fn shows_exercise(&self) -> bool {
        self.last_exercise_seed.is_some_and(|seed| blackboard_exercise(seed) == self.text)
    }

    /// Generates an exercise and hides its answers. The sequence starts from the cluster's seed, so
    /// a URL that sets the seed gives everyone the same exercises.
    fn open_next_exercise(&mut self, cluster_seed: u64) -> Vec<Request> {
        let seed = self.last_exercise_seed.map_or(cluster_seed, |last| last.wrapping_add(1));
        self.last_exercise_seed = Some(seed);

        self.hidden = [true; 3];
        self.show_logs(blackboard_exercise(seed))
    }

    /// Shows ready-made logs. They're meant to be discussed rather than edited, so the answers get
    /// the focus.
    fn show_logs(&mut self, text: String) -> Vec<Request> {
        self.text = text;
        vec![Request::Show { focus: ANSWERS }]
    }

    /// Asks for a cluster with these logs, provided that Raft can produce them.
    fn load_into_cluster(&mut self) -> Vec<Request> {
        let Some(board) = self.require_possible_board() else { return Vec::new() };
        vec![Request::LoadIntoCluster(board)]
    }

    /// Asks for a walkthrough of how these logs came about, optionally followed by an ending in
    /// which one entry is lost or committed. Does nothing if there's no such history.
    fn start_walkthrough(&mut self, ending: Option<(Ending, Square)>) -> Vec<Request> {
        let Some(board) = self.require_possible_board() else { return Vec::new() };

        let explanation = board.explain();
        let story = match ending {
            Some((ending, square)) => explanation.story_with(ending, square),
            None => explanation.story(),
        };

        let Some(story) = story else { return Vec::new() };
        vec![Request::StartWalkthrough(story)]
    }

    /// Returns the board if its text is valid and some history is known to lead to its logs. If
    /// none is, this reveals the first answer, which tells the user why nothing happened.
    fn require_possible_board(&mut self) -> Option<Board> {
        let board = Board::parse(&self.text).ok()?;

        if board.explain().is_possible() != Some(true) {
            self.hidden[POSSIBLE_ANSWER] = false;
            return None;
        }
        Some(board)
    }

    /// The text that a tab keeps across a reload. Its first line has one digit for whether the
    /// blackboard is open and one for each answer that can be hidden, followed by the last
    /// exercise's seed, if any. Then come the logs, and the user's own logs if those differ.
    pub(crate) fn to_saved(&self) -> String {
        let digit = |is_set: bool| if is_set { '1' } else { '0' };

        let mut saved = String::from(digit(self.is_open));
        saved.extend(self.hidden.map(digit));
        if let Some(seed) = self.last_exercise_seed {
            saved.push_str(&format!(" {seed}"));
        }

        saved.push('\n');
        saved.push_str(&self.text);
        if self.typed_text != self.text {
            saved.push(TYPED_TEXT_SEPARATOR);
            saved.push_str(&self.typed_text);
        }
        saved
    }

    /// Parses the output of [`Self::to_saved`].
    pub(crate) fn from_saved(saved: &str) -> Option<Self> {
        let (header, texts) = saved.split_once('\n')?;
        let (text, typed_text) = texts.split_once(TYPED_TEXT_SEPARATOR).unwrap_or((texts, texts));
        let is_set = |index: usize| header.as_bytes().get(index) == Some(&b'1');

        Some(Self {
            is_open: is_set(0),
            text: text.into(),
            hidden: [1, 2, 3].map(is_set),
            chosen_entry: String::new(),
            last_exercise_seed: header.split_once(' ').and_then(|(_, seed)| seed.parse().ok()),
            typed_text: typed_text.into(),
        })
    }
}

/// The open blackboard, as the host and the class see it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BoardView {
    pub(crate) text: String,
    /// Whether each of the three answers is hidden.
    pub(crate) hidden: [bool; 3],
    /// The label of the unsafe entry that the third answer explains.
    pub(crate) entry: String,
}

impl BoardView {
    /// Reduces the text to just its logs if it's too long to send to the followers.
    pub(crate) fn for_followers(mut self) -> Self {
        if self.text.len() > MAX_SHARED_BYTES {
            self.text = Board::parse(&self.text).map(|board| board.to_text()).unwrap_or_default();
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const IMPOSSIBLE_LOGS: &str = "1 1 / 1 2 2 / 1 3";

    #[test]
    fn opening_fills_only_an_empty_blackboard_with_the_loaded_logs() {
        let context = |logs: &str| Context {
            is_followed: true,
            played_board: Some(logs.into()),
            ..Context::default()
        };
        let mut blackboard = Blackboard::default();

        // A class is following, so the answers start out hidden.
        let requests = blackboard.update(BoardEvent::Open, context("1 / 1"));
        assert_eq!(requests, [Request::Show { focus: TEXT_FIELD }]);
        assert_eq!(blackboard.text, "1 / 1");
        assert_eq!(blackboard.hidden, [true; 3]);

        // The blackboard has text now, so it keeps that.
        let requests = blackboard.update(BoardEvent::Open, context("2 / 2"));
        assert_eq!(requests, [Request::Show { focus: ANSWERS }]);
        assert_eq!(blackboard.text, "1 / 1");
    }

    #[test]
    fn exercises_count_up_from_the_cluster_seed() {
        let mut blackboard = Blackboard::default();

        for seed in [7, 8] {
            let context = Context { cluster_seed: 7, ..Context::default() };
            blackboard.update(BoardEvent::Exercise, context);
            assert_eq!(blackboard.text, blackboard_exercise(seed));
        }
    }

    #[test]
    fn a_figure_reveals_the_answers_only_if_an_exercise_hid_them() {
        let mut blackboard = Blackboard::default();

        blackboard.update(BoardEvent::Exercise, Context::default());
        assert_eq!(blackboard.hidden, [true; 3]);
        blackboard.update(BoardEvent::Figure(0), Context::default());
        assert_eq!(blackboard.hidden, [false; 3]);

        blackboard.update(BoardEvent::Hide([true; 3]), Context::default());
        blackboard.update(BoardEvent::Figure(1), Context::default());
        assert_eq!(blackboard.hidden, [true; 3]);
    }

    #[test]
    fn possible_logs_are_loaded_without_revealing_an_answer() {
        let mut blackboard = Blackboard::new(EXAMPLE_LOGS.into(), [true; 3]);

        let requests = blackboard.update(BoardEvent::LoadIntoCluster, Context::default());

        assert!(matches!(requests[..], [Request::LoadIntoCluster(_)]), "{requests:?}");
        assert_eq!(blackboard.hidden, [true; 3]);
    }

    #[test]
    fn impossible_logs_reveal_the_first_answer_instead_of_replacing_the_run() {
        for event in [BoardEvent::LoadIntoCluster, BoardEvent::StartWalkthrough(None)] {
            let mut blackboard = Blackboard::new(IMPOSSIBLE_LOGS.into(), [true; 3]);

            assert_eq!(blackboard.update(event, Context::default()), []);
            assert_eq!(blackboard.hidden, [false, true, true]);
        }
    }

    #[test]
    fn a_saved_blackboard_is_restored() {
        let mut blackboard = Blackboard::new("1 2\n1".into(), [false, false, true]);
        blackboard.is_open = true;

        let saved = blackboard.to_saved();

        assert_eq!(saved, "1001\n1 2\n1");
        assert_eq!(Blackboard::from_saved(&saved), Some(blackboard));
    }
}
