//! Practice mode's state, and the function that updates it.
//!
//! [`Practice::update`] knows nothing about the cluster or the rest of the app. It returns
//! [`Request`]s, which `model/hosts/practice.rs` carries out. `round.rs` tracks the set that is
//! being solved.

pub(crate) mod review;
pub(crate) mod round;

use std::rc::Rc;

use kvorum_playground::RunId;
use kvorum_practice::{Error, Link, Outcome, ProblemSet, Progress, Response, Watch};
use serde::{Deserialize, Serialize};

use review::Review;
use round::{Attempt, Round, SavedRound, Source};

/// The heading of the menu, the problem, or the summary.
const HEADING: &str = "#practice-heading";
const FEEDBACK: &str = "#practice-feedback";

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
    /// Adds results that were saved earlier or by another tab.
    MergeProgress(Progress),
    /// Deletes all results and the current set. This carries the text that is in the browser's
    /// storage right now, because another tab may have changed it.
    DeleteProgress(Option<String>),
}

/// Something that practice mode needs the rest of the app to do.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Request {
    Focus(&'static str),
    ShowError(Error),
    /// Saves a response to the problem at this position of an assigned set.
    SaveResponse(ProblemSet, usize, Response),
    SaveProgress(String),
    Watch(Watch),
    RunLine(String),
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
    pub(crate) actions: usize,
}

/// A first visit creates this too, so its default value must not need the practice crate.
#[derive(Default)]
pub(crate) struct Practice {
    pub(crate) view: PracticeView,
    pub(crate) round: Option<Box<Round>>,
    /// `None` until practice mode is first used.
    pub(crate) progress: Option<Progress>,
    /// Whether the hidden cluster was paused for practice, and so has to continue afterward.
    pub(crate) has_paused_cluster: bool,
    pub(crate) watched: Option<WatchedRun>,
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

    /// `seed` is used only if the event starts a set of random problems.
    #[inline(never)]
    pub(crate) fn update(&mut self, event: PracticeEvent, seed: u64) -> Vec<Request> {
        let progress = self.progress.get_or_insert_default();
        match (event, self.round.as_deref_mut()) {
            (PracticeEvent::Open(link), _) => {
                let source = match link {
                    Link::Menu => return self.show(PracticeView::Menu),
                    Link::Study(kinds) => Source::Study(kinds),
                    Link::Lesson(lesson) => Source::Lesson(lesson),
                    Link::Problem(id) => Source::Problem(id),
                    Link::Set(set) => Source::Set(set),
                };
                let round = Round::start(source, seed, progress);
                self.start(round)
            }
            (PracticeEvent::OpenHomework(set, responses), _) => {
                self.start(Round::continue_homework(set, &responses))
            }
            (PracticeEvent::OpenReview { review, position }, _) => {
                self.show_review(Rc::unwrap_or_clone(review), position)
            }
            (PracticeEvent::MergeProgress(saved), _) => {
                progress.merge(&saved);
                Vec::new()
            }
            (PracticeEvent::DeleteProgress(saved), _) => self.delete_progress(saved.as_deref()),
            (PracticeEvent::Exit, _) => {
                self.view = PracticeView::Closed;
                vec![Request::Focus("#lessons")]
            }
            (PracticeEvent::BackToAssignment, _) => {
                self.view = PracticeView::Closed;
                vec![Request::OpenAssignment]
            }
            (PracticeEvent::BackToGradebook, _) => {
                self.view = PracticeView::Closed;
                vec![Request::OpenGradebook]
            }
            (_, None) => Vec::new(),
            (PracticeEvent::ReviewProblem(position), Some(round)) => match round.review.clone() {
                Some(review) => self.show_review(review, position),
                None => Vec::new(),
            },
            (PracticeEvent::Continue, Some(_)) => self.show(PracticeView::Round),
            (PracticeEvent::Edit(response), Some(round)) => {
                round.edit(response);
                Vec::new()
            }
            (PracticeEvent::Check, Some(round)) => check(round, progress),
            (event @ (PracticeEvent::Next | PracticeEvent::TrySimilar), Some(round)) => {
                match round.advance(event == PracticeEvent::TrySimilar) {
                    Ok(()) => self.show(PracticeView::Round),
                    Err(error) => vec![Request::ShowError(error)],
                }
            }
            (PracticeEvent::Watch, Some(round)) => {
                round.watch().cloned().map(Request::Watch).into_iter().collect()
            }
            (PracticeEvent::Deliver, Some(round)) => match round.watch() {
                Some(Watch::Run { deliver, .. }) => vec![Request::RunLine(deliver.clone())],
                Some(Watch::Board(_)) | None => Vec::new(),
            },
        }
    }

    /// The focus stays where it is, because a dialog asks for this.
    fn delete_progress(&mut self, saved: Option<&str>) -> Vec<Request> {
        self.round = None;
        self.watched = None;
        self.view = if self.is_open() { PracticeView::Menu } else { PracticeView::Closed };
        let progress = self.progress.get_or_insert_default();
        progress.merge(&saved.and_then(|text| Progress::parse(text).ok()).unwrap_or_default());
        progress.clear();
        vec![Request::SaveProgress(progress.to_text())]
    }

    /// A set that can't be started doesn't replace the current one.
    fn start(&mut self, round: Result<Round, Error>) -> Vec<Request> {
        match round {
            Ok(round) => {
                self.round = Some(Box::new(round));
                self.show(PracticeView::Round)
            }
            Err(error) => self.fail(error),
        }
    }

    fn show_review(&mut self, review: Review, position: usize) -> Vec<Request> {
        match Round::review(review, position) {
            Ok(round) => {
                self.round = Some(Box::new(round));
                self.view = PracticeView::Round;
                // The reviewer hasn't read the problem yet, so the focus doesn't skip to the feedback.
                vec![Request::Focus(HEADING)]
            }
            Err(error) => self.fail(error),
        }
    }

    fn fail(&mut self, error: Error) -> Vec<Request> {
        let mut requests = self.show(PracticeView::Menu);
        requests.push(Request::ShowError(error));
        requests
    }

    fn show(&mut self, view: PracticeView) -> Vec<Request> {
        self.view = view;
        let has_feedback = view == PracticeView::Round
            && self.round.as_ref().is_some_and(|round| round.feedback().is_some());
        vec![Request::Focus(if has_feedback { FEEDBACK } else { HEADING })]
    }

    pub(crate) fn to_text(&self, query: &str) -> Option<String> {
        let saved = SavedPractice {
            query: query.to_string(),
            view: self.view,
            round: self.round.as_ref().map(|round| round.to_saved()),
            has_paused_cluster: self.has_paused_cluster,
        };
        serde_json::to_string(&saved).ok()
    }

    /// Restores the tab's set. If the tab was reloaded with `reloaded_query`, this also restores
    /// the view and returns `true`.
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

fn check(round: &mut Round, progress: &mut Progress) -> Vec<Request> {
    let is_first_result = match round.check() {
        Ok(is_first_result) => is_first_result,
        Err(error) => return vec![Request::ShowError(error)],
    };
    let Some(attempt) = &round.attempt else { return Vec::new() };
    let Some(Outcome::Checked(feedback)) = &attempt.outcome else { return Vec::new() };
    let mut requests = vec![Request::Focus(FEEDBACK)];
    if is_first_result {
        progress.record(attempt.problem.id(), feedback.is_correct);
        if let Source::Homework(set) = round.source {
            let position = round.position();
            requests.push(Request::SaveResponse(set, position, attempt.response.clone()));
        }
    }
    requests
}
