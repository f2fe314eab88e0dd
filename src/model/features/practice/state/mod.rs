//! Practice mode's state, and the function that updates it.
//!
//! [`Practice::update`] knows nothing about the cluster or the rest of the app. It returns
//! [`Request`]s, which the parent module carries out. `round.rs` tracks the set that is being
//! solved.

pub(crate) mod review;
pub(crate) mod round;

use std::rc::Rc;

use kvorum_course::RecordUpdate;
use kvorum_playground::RunId;
use kvorum_practice::{Error, Link, ProblemSet, Progress, Response, Watch};
use serde::{Deserialize, Serialize};

use review::Review;
use round::{Attempt, NextProblem, Round, SavedRound, Source};

/// The heading of the menu, the problem, or the summary.
const HEADING_SELECTOR: &str = "#practice-heading";
const FEEDBACK_SELECTOR: &str = "#practice-feedback";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PracticeEvent {
    /// Shows the menu or starts a new set.
    Open(Link),
    /// Opens the student's variant of an assigned set, and continues after the responses that are
    /// already saved.
    OpenHomework(ProblemSet, Vec<Option<Response>>),
    /// Shows saved answers, starting with the problem at this position.
    OpenReview {
        review: Rc<Review>,
        position: usize,
    },
    /// Moves to the problem at this position in the open review.
    ReviewProblem(usize),
    /// Returns to the current problem from the menu, the cluster, or the blackboard.
    Continue,
    Edit(Response),
    Check,
    Next,
    TrySimilar,
    /// Shows the current problem in the cluster or on the blackboard.
    Watch,
    /// Delivers the problem's message in the cluster.
    Deliver,
    Exit,
    BackToAssignment,
    BackToGradebook,
}

/// Something that practice mode needs the rest of the app to do.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Request {
    /// Moves the focus to the element that matches this selector.
    Focus(&'static str),
    ShowError(Error),
    /// Saves a result or a response in the student's record.
    Save(RecordUpdate),
    Watch(Watch),
    /// Runs the console command that delivers the problem's message.
    DeliverMessage(String),
    OpenAssignment,
    OpenGradebook,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum PracticeView {
    #[default]
    Closed,
    Menu,
    /// The current problem, or the summary after the last one.
    Round,
    /// The cluster or the blackboard shows the current problem.
    Watching,
}

/// The run that *Watch it* has set up.
#[derive(Clone, Copy)]
pub(crate) struct WatchedRun {
    pub(crate) id: RunId,
    /// The number of actions in the run before the problem's message is delivered.
    pub(crate) action_count: usize,
}

/// A first visit creates this too, so its default value must not need the practice crate.
#[derive(Default)]
pub(crate) struct Practice {
    pub(crate) view: PracticeView,
    pub(crate) round: Option<Box<Round>>,
    /// `None` until the student's record has been read.
    pub(crate) progress: Option<Progress>,
    /// Whether the hidden cluster was paused for practice, and so has to continue afterward.
    pub(crate) has_paused_cluster: bool,
    pub(crate) watched_run: Option<WatchedRun>,
}

/// The part of [`Practice`] that a tab keeps across a reload.
#[derive(Serialize, Deserialize)]
struct SavedPractice {
    /// The query of the tab's URL. A different URL starts over with whatever it asks for.
    query: String,
    view: PracticeView,
    round: Option<SavedRound>,
    has_paused_cluster: bool,
}

impl Practice {
    /// The current problem and the student's answer to it.
    pub(crate) fn attempt(&self) -> Option<&Attempt> {
        self.round.as_ref()?.attempt.as_ref()
    }

    /// Whether practice mode covers the cluster.
    pub(crate) fn is_open(&self) -> bool {
        matches!(self.view, PracticeView::Menu | PracticeView::Round)
    }

    pub(crate) fn is_watching(&self) -> bool {
        self.view == PracticeView::Watching
    }

    /// Handles an event, and returns what the rest of the app has to do. `seed` is used only if the
    /// event starts a set of random problems.
    pub(crate) fn update(&mut self, event: PracticeEvent, seed: u64) -> Vec<Request> {
        let progress = self.progress.get_or_insert_default();

        match event {
            PracticeEvent::Open(link) => self.open_link(link, seed),
            PracticeEvent::OpenHomework(set, responses) => {
                self.start(Round::continue_homework(set, &responses))
            }
            PracticeEvent::OpenReview { review, position } => {
                self.show_review(Rc::unwrap_or_clone(review), position)
            }
            PracticeEvent::ReviewProblem(position) => self.move_review_to(position),
            PracticeEvent::Continue if self.round.is_some() => self.show(PracticeView::Round),
            PracticeEvent::Continue => Vec::new(),
            PracticeEvent::Edit(response) => {
                if let Some(round) = &mut self.round {
                    round.edit(response);
                }
                Vec::new()
            }
            PracticeEvent::Check => match self.round.as_deref_mut() {
                Some(round) => check_answer(round, progress),
                None => Vec::new(),
            },
            PracticeEvent::Next => self.advance(NextProblem::InOrder),
            PracticeEvent::TrySimilar => self.advance(NextProblem::Similar),
            PracticeEvent::Watch => match self.watch() {
                Some(watch) => vec![Request::Watch(watch.clone())],
                None => Vec::new(),
            },
            PracticeEvent::Deliver => match self.watch() {
                Some(Watch::Run { deliver, .. }) => vec![Request::DeliverMessage(deliver.clone())],
                Some(Watch::Board(_)) | None => Vec::new(),
            },
            PracticeEvent::Exit => self.close_with(Request::Focus("#lessons")),
            PracticeEvent::BackToAssignment => self.close_with(Request::OpenAssignment),
            PracticeEvent::BackToGradebook => self.close_with(Request::OpenGradebook),
        }
    }

    /// Shows the menu, or starts the problems that `link` asks for.
    fn open_link(&mut self, link: Link, seed: u64) -> Vec<Request> {
        let source = match link {
            Link::Menu => return self.show(PracticeView::Menu),
            Link::Study(kinds) => Source::Study(kinds),
            Link::Lesson(lesson) => Source::Lesson(lesson),
            Link::Problem(id) => Source::Problem(id),
            Link::Set(set) => Source::Set(set),
        };

        let progress = self.progress.get_or_insert_default();
        let round = Round::start(source, seed, progress);
        self.start(round)
    }

    /// Shows the next problem, or the summary after the last one.
    fn advance(&mut self, next: NextProblem) -> Vec<Request> {
        let Some(round) = &mut self.round else { return Vec::new() };

        match round.advance(next) {
            Ok(()) => self.show(PracticeView::Round),
            Err(error) => vec![Request::ShowError(error)],
        }
    }

    /// What *Watch it* would show for the current problem, once the answer has been checked.
    pub(crate) fn watch(&self) -> Option<&Watch> {
        self.round.as_ref()?.watch()
    }

    /// Closes practice mode. `request` says where the user goes next.
    fn close_with(&mut self, request: Request) -> Vec<Request> {
        self.view = PracticeView::Closed;
        vec![request]
    }

    /// Discards the current set and the results, because another student is taking over.
    pub(crate) fn forget_student(&mut self) {
        self.round = None;
        self.progress = None;
        self.watched_run = None;
        self.view = if self.is_open() { PracticeView::Menu } else { PracticeView::Closed };
    }

    /// Makes `round` the current one and shows it. If it couldn't be created, the old one is kept.
    fn start(&mut self, round: Result<Round, Error>) -> Vec<Request> {
        match round {
            Ok(round) => {
                self.round = Some(Box::new(round));
                self.show(PracticeView::Round)
            }
            Err(error) => self.show_menu_with_error(error),
        }
    }

    /// Moves to another problem in the open review, if there is one.
    fn move_review_to(&mut self, position: usize) -> Vec<Request> {
        match self.round.as_ref().and_then(|round| round.review.clone()) {
            Some(review) => self.show_review(review, position),
            None => Vec::new(),
        }
    }

    /// Shows the first saved answer in `review` at or after `position`.
    fn show_review(&mut self, review: Review, position: usize) -> Vec<Request> {
        match Round::review(review, position) {
            Ok(round) => {
                self.round = Some(Box::new(round));
                self.view = PracticeView::Round;
                // The reviewer hasn't read the problem yet, so don't skip to the feedback.
                vec![Request::Focus(HEADING_SELECTOR)]
            }
            Err(error) => self.show_menu_with_error(error),
        }
    }

    fn show_menu_with_error(&mut self, error: Error) -> Vec<Request> {
        let mut requests = self.show(PracticeView::Menu);
        requests.push(Request::ShowError(error));
        requests
    }

    /// Switches to `view`, and moves the focus to its feedback if it has any, or else its heading.
    fn show(&mut self, view: PracticeView) -> Vec<Request> {
        self.view = view;

        let has_feedback = view == PracticeView::Round
            && self.round.as_ref().is_some_and(|round| round.feedback().is_some());
        vec![Request::Focus(if has_feedback { FEEDBACK_SELECTOR } else { HEADING_SELECTOR })]
    }

    /// Serializes the state for [`Self::restore`]. `query` is the query of the tab's URL.
    pub(crate) fn to_text(&self, query: &str) -> Option<String> {
        let saved = SavedPractice {
            query: query.to_string(),
            view: self.view,
            round: self.round.as_ref().map(|round| round.to_saved()),
            has_paused_cluster: self.has_paused_cluster,
        };
        serde_json::to_string(&saved).ok()
    }

    /// Restores the tab's set from `text`. If the tab was reloaded and its URL still has the saved
    /// query, this also restores the view and returns `true`.
    pub(crate) fn restore(&mut self, text: &str, reloaded_query: Option<&str>) -> bool {
        let Ok(saved) = serde_json::from_str::<SavedPractice>(text) else { return false };
        self.round = saved.round.and_then(|round| Round::restore(round).ok()).map(Box::new);

        if reloaded_query != Some(&saved.query) {
            return false;
        }

        self.has_paused_cluster = saved.has_paused_cluster;
        self.view = match saved.view {
            PracticeView::Closed | PracticeView::Menu => saved.view,
            _ if self.round.is_none() => PracticeView::Menu,
            PracticeView::Round | PracticeView::Watching => PracticeView::Round,
        };
        true
    }
}

/// Checks the answer to the current problem. If that gives the problem its first result, this
/// records it in `progress` and asks for it to be saved, along with the response to homework.
fn check_answer(round: &mut Round, progress: &mut Progress) -> Vec<Request> {
    let is_first_result = match round.check() {
        Ok(is_first_result) => is_first_result,
        Err(error) => return vec![Request::ShowError(error)],
    };

    // An incomplete answer gets a prompt instead of feedback.
    let Some(attempt) = &round.attempt else { return Vec::new() };
    let Some(feedback) = attempt.feedback() else { return Vec::new() };

    let mut requests = vec![Request::Focus(FEEDBACK_SELECTOR)];
    if is_first_result {
        let problem = attempt.problem.id();
        let is_correct = feedback.is_correct;
        progress.record(problem, is_correct);
        requests.push(Request::Save(RecordUpdate::Practiced { problem, is_correct }));

        if let Source::Homework(variant) = round.source {
            let position = round.position();
            let response = attempt.response.clone();
            requests.push(Request::Save(RecordUpdate::Responded { variant, position, response }));
        }
    }
    requests
}
