//! Starts the tour, lessons, and challenges, and moves through their steps. The user can leave any
//! of them at any point.

pub(crate) mod activity;
pub(crate) mod lecture;
pub(crate) mod quiz;
pub(crate) mod request;
mod walkthrough;

use std::rc::Rc;

use kvorum_course::{
    Attempt, Caption, Challenge, CourseFile, Entry, LESSONS, Lesson, Player, Preparation,
    RecordUpdate, StepProblem, Tour,
};
use kvorum_playground::director::seed_with_one_candidate;
use kvorum_playground::view::Status;
use kvorum_playground::{Input, Problem, Speed};
use kvorum_sim::cluster::Action;

use crate::model::features::class::participant::ParticipantEvent;
use crate::model::features::homework::state::HomeworkDialog;
use crate::model::features::second_window::state::FromWindow;
use crate::model::guide::activity::{ActiveLesson, Activity, GuidePosition, PendingStart};
use crate::model::guide::request::GuideRequest;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::layout::panels::Dialog;
use crate::model::layout::screen::Mode;
use crate::model::notice::Notice;
use crate::model::run::names::is_custom_name;
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect, Event, LoadState};

/// How many batches of a challenge's setup may block the app. The rest run in the background.
const MAX_BLOCKING_SETUP_BATCHES: u32 = 40;

const TOUR_NODES: u32 = 5;

/// Whether a lesson has played its last step and has no question left to answer.
pub(crate) fn is_lesson_finished(caption: &Caption) -> bool {
    caption.is_last() && !caption.is_waiting && !caption.asks()
}

/// Whether the user has changed a lesson's run. The lesson then takes no answer and doesn't go on
/// until it's resumed.
pub(crate) fn is_lesson_disturbed(caption: &Caption) -> bool {
    matches!(caption.trouble, Some(StepProblem::Disturbed))
}

impl AppState {
    /// Resumes the lesson, challenge, or recording that this tab had open before a reload. If there
    /// wasn't one, starts whatever the URL requests, such as `?lesson=split-vote&step=3`. Returns
    /// whether it's resuming.
    pub(super) fn start_or_resume_guide(&mut self, has_saved_run: bool) -> bool {
        let startup = &self.startup;
        let stored = startup.stored(StorageKey::Guide);
        let saved_position = stored.and_then(|text| GuidePosition::parse(text, &startup.query));
        let is_resuming = saved_position.is_some();

        let requested = match &saved_position {
            Some(position) => Entry::named(&position.id).map(|entry| (entry, position.number)),
            None => match Entry::asked_for(|name| startup.parameter(name)) {
                Ok(requested) => requested,
                Err(error) => {
                    self.show_problem(error);
                    return false;
                }
            },
        };

        // The URL may still name a lesson or challenge that the user has left. Starting it again
        // would replace the cluster that they've been working on since.
        if let Some((entry, _)) = requested {
            let has_left = has_saved_run && (startup.is_reload || entry.is_challenge());
            if has_left && !is_resuming {
                return false;
            }
        }

        self.upcoming.resume_position = saved_position.clone();
        self.upcoming.stored_position = saved_position.clone();
        match requested {
            Some((entry, step)) => {
                if let Some(file) = self.parse_course_entry(entry) {
                    self.handle_or_queue(Event::Guide(GuideRequest::BeginAtStartup(
                        Rc::new(file),
                        step,
                    )));
                }
            }
            // It isn't in the course, but it may be a walkthrough.
            None => self.emit(Effect::FindWalkthrough(saved_position)),
        }
        is_resuming
    }

    /// Routes a request to the class, the lecture, or the current activity.
    pub(super) fn on_guide_request(&mut self, request: GuideRequest) {
        if self.is_mirror() {
            return self.steer_mirror(&request);
        }
        if self.slide.is_some() && self.steer_slide(&request) {
            return;
        }

        if matches!(request, GuideRequest::Next | GuideRequest::Back)
            && let Some(asked_about) = self.unconfirmed_remote_key()
        {
            if request == asked_about {
                self.confirm();
            } else {
                self.close_confirmation();
            }
            return;
        }

        if self.shows_story() && self.steer_story(&request) {
            return;
        }

        let is_handled = self.is_lecturing() && self.steer_lecture(&request);
        if !is_handled {
            self.run_guide_request(request);
        }
    }

    /// Handles a request in a tab that mirrors another. A student can only answer questions, and a
    /// second window passes the remote's keys on to the teacher's tab.
    #[inline(never)]
    fn steer_mirror(&mut self, request: &GuideRequest) {
        let is_window = self.is_second_window();
        match *request {
            GuideRequest::Next if is_window => self.emit(Effect::ToOpener(FromWindow::Next)),
            GuideRequest::Back if is_window => self.emit(Effect::ToOpener(FromWindow::Back)),
            GuideRequest::Answer(Some(choice)) => {
                self.on_participant_event(ParticipantEvent::Answer(choice));
            }
            _ if request.begins_run() => self.show_error(&Problem::IsMirror),
            _ => {}
        }
    }

    /// Carries out a request that starts or leaves an activity, and passes any other request to the
    /// current activity.
    pub(super) fn run_guide_request(&mut self, request: GuideRequest) {
        if request.opens_guide() && self.appearance.screen.embed.is_none() {
            self.emit(Effect::EnterGuide);
        }

        match (request, &self.activity) {
            (GuideRequest::Tour, _) => self.begin_tour(),
            (GuideRequest::Begin(id), _) => self.begin_course_entry(id, 1),
            (GuideRequest::BeginAtStep(id, step), _) => self.begin_course_entry(id, step),
            (GuideRequest::BeginChallenge(challenge), _) => self.begin_challenge(challenge, false),
            (GuideRequest::BeginFile(file, step), _) => self.begin_file(&file, step, false),
            (GuideRequest::BeginAtStartup(file, step), _) => self.begin_file(&file, step, true),
            (GuideRequest::BeginPart(position), _) => self.begin_plan(position),
            (GuideRequest::TurnToPart(position), _) => self.steer_to_part(position),
            (GuideRequest::ShowHomework, _) => self.show_homework(self.plan),
            (GuideRequest::Build(id), _) => self.select_exercise(Some(id)),
            (GuideRequest::StopBuilding, _) => self.select_exercise(None),
            (GuideRequest::FindCounterexample(weakness), _) => {
                self.start_counterexample_search(weakness)
            }
            (GuideRequest::CompareProtocols, _) => self.panels.open(Dialog::Protocols),
            (GuideRequest::SubmitHomework, _) => {
                self.panels.open(Dialog::Homework(HomeworkDialog::HandIn))
            }
            (GuideRequest::Walkthrough(request), _) => self.on_walkthrough_request(request),
            (GuideRequest::Leave, _) => {
                self.leave_activity();
                self.emit(Effect::LeaveGuide);
            }
            (GuideRequest::PlayFreely, _) => {
                self.run_guide_request(GuideRequest::Leave);
                self.set_mode(Mode::Play);
            }
            (GuideRequest::Next, &Activity::Tour(tour)) => self.advance_tour(tour),
            (GuideRequest::Back, &Activity::Tour(tour)) => {
                let previous_step = tour.back(&self.shown().view());
                self.show_tour_step(previous_step);
            }
            (request, Activity::Lesson(_)) => self.steer_lesson(&request),
            (request, Activity::Challenge(_)) => self.steer_challenge(&request),
            _ => {}
        }
    }

    /// Whether a teacher is presenting this tab to a room or a live class.
    pub(super) fn has_audience(&self) -> bool {
        self.plan.is_some() || self.is_followed() || self.appearance.screen.projector
    }

    /// Applies a request to the active lesson.
    #[inline(never)]
    fn steer_lesson(&mut self, request: &GuideRequest) {
        self.record_answer();

        let has_audience = self.has_audience();
        let Activity::Lesson(lesson) = &mut self.activity else { return };
        let playground = &mut self.playground;
        let caption = lesson.player.caption(playground);
        let is_walkthrough = Entry::named(caption.id.as_str()).is_none() && !lesson.is_assigned;
        let shows_summary = lesson.shows_summary;
        let is_stuck =
            is_lesson_disturbed(&caption) && !is_lesson_finished(&caption) && !shows_summary;

        match *request {
            GuideRequest::IsAssigned => lesson.is_assigned = true,
            GuideRequest::AutoAdvance(auto_advance) => lesson.player.go_on_by_itself(auto_advance),
            GuideRequest::Resume => {
                lesson.player.resume(playground);
                self.focus("#guide-next, .answers");
            }
            GuideRequest::Answer(choice) => {
                lesson.player.answer(choice, playground);
                self.focus("#guide-next");
            }
            // A remote can't click *Resume lesson*, which is the only way to go on from here.
            GuideRequest::Next | GuideRequest::Back if is_stuck => {
                self.steer_lesson(&GuideRequest::Resume);
            }
            // A presenter's remote can't pick an answer, so its Next button reveals the right one.
            // By the time the teacher presses it, the class has already answered.
            GuideRequest::Next if caption.asks() && (is_walkthrough || has_audience) => {
                self.steer_lesson(&GuideRequest::Answer(None));
            }

            GuideRequest::RetryQuestions => self.steer_retry(request),
            GuideRequest::Next | GuideRequest::Back if lesson.quiz.is_retrying() => {
                self.steer_retry(request);
            }

            // Outside a lecture plan, the user moves on from the summary by clicking its buttons.
            GuideRequest::Next if shows_summary => {}
            GuideRequest::Next if is_lesson_finished(&caption) => self.show_summary(),
            GuideRequest::Next => lesson.player.next(playground),

            GuideRequest::Back if shows_summary => lesson.shows_summary = false,
            GuideRequest::Back if caption.asks() => {
                lesson.player.back(playground);
                // The answers had the focus, and they're about to disappear.
                self.focus("#guide-next, .answers");
            }
            GuideRequest::Back => lesson.player.back(playground),
            _ => {}
        }
    }

    /// Shows the summary that follows the last step of a lesson.
    pub(super) fn show_summary(&mut self) {
        let Activity::Lesson(lesson) = &mut self.activity else { return };
        lesson.shows_summary = true;

        // Focus the button for the next lesson. The last lesson has none, so fall back to another.
        self.focus(".guide-onward .primary, .guide-onward:not(:has(.primary)) .onward");
    }

    /// Applies a request to the active challenge.
    #[inline(never)]
    fn steer_challenge(&mut self, request: &GuideRequest) {
        let Activity::Challenge(challenge) = &mut self.activity else { return };
        let attempt = &mut challenge.attempt;
        let playground = &mut self.playground;

        let mut result = Ok(());
        match request {
            GuideRequest::Hint => attempt.take_hint(),
            GuideRequest::BeginAgain => attempt.begin_again(playground),
            GuideRequest::ShowSolution => {
                result = attempt.show_solution(playground);
                if result.is_ok() {
                    result = playground.apply(Input::Play).map_err(|error| error.to_string());
                }
            }
            _ => {}
        }

        challenge.view = attempt.view();
        self.save_help();
        if let Err(error) = result {
            self.show_error(&error);
        }
    }

    /// Saves the hints that the student has taken in the active challenge, and whether its solution
    /// is being shown. Without that, a reload would turn watching the solution into solving it.
    fn save_help(&mut self) {
        let Activity::Challenge(challenge) = &self.activity else { return };
        let id = challenge.view.challenge.id().clone();
        let was_shown = challenge.view.was_shown;

        self.update_record(RecordUpdate::TookHelp(id, challenge.attempt.help()));
        self.store(StorageKey::ShownSolution, was_shown.then(String::new));
    }

    /// Makes an attempt the current activity, and asks for the help that the student had earlier.
    fn enter_challenge(&mut self, attempt: Attempt) {
        self.activity = Activity::challenge(attempt);
        self.save_help();
        self.recall_record();
    }

    /// Leaves the previous student's lesson or challenge, and forgets what this tab knows of it.
    pub(super) fn forget_course(&mut self) {
        self.cancel_upcoming();
        if self.has_or_resumes_course() {
            self.leave_activity();
        }

        self.upcoming.stored_quiz = None;
        self.startup.stored[StorageKey::Quiz as usize] = None;
        self.store(StorageKey::Quiz, None);
    }

    /// Starts the tour in Watch mode, which has the controls that the tour points to.
    fn begin_tour(&mut self) {
        self.leave_activity();
        self.set_mode(Mode::Watch);

        // The tour opens with an election, so it needs a cluster that has no leader yet.
        if self.shown().view().summary.leader.is_some() {
            let seed = seed_with_one_candidate(TOUR_NODES, self.random_seed());
            self.apply_or_notify(Input::Restart { nodes: TOUR_NODES, seed });
        }

        self.apply_or_notify(Input::Play);
        self.activity = Activity::Tour(Tour::begin(&self.shown().view()));
        self.focus("#guide-next");
    }

    /// Moves to the tour's next step, or starts the first lesson if the tour is over.
    fn advance_tour(&mut self, tour: Tour) {
        let next_step = tour.next(&self.shown().view());
        match next_step {
            Some(step) => self.show_tour_step(step),
            None => self.handle(GuideRequest::Begin(LESSONS[0].id).into()),
        }
    }

    fn show_tour_step(&mut self, step: Tour) {
        // The last step partitions the network. If any nodes were still down, neither side might
        // have a majority.
        if step.is_last() {
            let view = self.shown().view();
            let down_nodes = view.nodes.iter().filter(|node| node.status == Status::Down);
            let restarts: Vec<Action> = down_nodes.map(|node| Action::Restart(node.id)).collect();
            if !restarts.is_empty() {
                self.apply_or_notify(Input::Together(restarts));
                self.apply_or_notify(Input::Play);
            }
        }

        self.activity = Activity::Tour(step);
    }

    /// Parses a built-in lesson or challenge, and shows the error if that fails.
    fn parse_course_entry(&mut self, entry: &Entry) -> Option<CourseFile> {
        match CourseFile::parse(entry.text) {
            Ok(file) => Some(file),
            Err(error) => {
                self.show_error(&error);
                None
            }
        }
    }

    /// Starts the built-in lesson or challenge with this ID. A lesson opens at `step`, counting
    /// from 1.
    pub(super) fn begin_course_entry(&mut self, id: &str, step: usize) {
        if let Some(entry) = Entry::named(id)
            && let Some(file) = self.parse_course_entry(entry)
        {
            self.begin_file(&file, step, false);
        }
    }

    /// Starts a challenge, or a lesson at `step`.
    #[inline(never)]
    fn begin_file(&mut self, file: &CourseFile, step: usize, is_startup: bool) {
        // Lessons normally close the drawers, but a link can keep them open with `?mode=`.
        let url_mode = self.startup.parameter("mode").as_deref().and_then(Mode::named);
        let keeps_drawers = is_startup && url_mode.is_some_and(Mode::has_drawer);

        match file {
            CourseFile::Lesson(lesson) => self.begin_lesson(lesson.clone(), step, keeps_drawers),
            CourseFile::Challenge(challenge) => {
                self.begin_challenge(Rc::clone(challenge), keeps_drawers)
            }
        }
    }

    /// Starts a lesson at `step`, or at the saved step if the tab had it open before a reload.
    pub(super) fn begin_lesson(&mut self, lesson: Lesson, step: usize, keeps_drawers: bool) {
        self.cancel_upcoming();
        let lesson_id = lesson.heading.id.as_str();
        // A saved position is only useful if it's in this lesson.
        self.upcoming.resume_position.take_if(|position| position.id != lesson_id);

        // A lesson that runs a program has to wait for the JavaScript engine.
        if self.programs.engine() != LoadState::Loaded && lesson.has_program() {
            self.upcoming.next =
                Some(Box::new(PendingStart::Lesson { lesson: lesson.into(), step, keeps_drawers }));
            return self.await_engine_for_lesson();
        }

        let saved_position = self.upcoming.resume_position.take();
        let is_resuming = saved_position.is_some();
        let departure = self.before_replacing_run();
        let storage_entry = self.storage_entry();
        self.emit(Effect::BeginsLesson(Some(lesson.clone())));

        let quiz = self.quiz_for(&lesson, step, is_resuming);
        let is_built_in = LESSONS.iter().any(|entry| entry.id == lesson_id);
        let mut player = Player::begin(lesson, &mut self.playground);
        if !is_resuming {
            self.after_replacing_run(departure);
        } else if let Some(storage_entry) = storage_entry
            && !is_custom_name(&storage_entry.name)
        {
            // Resuming replays the lesson in a new run, which should overwrite the saved one. A
            // named run stays, because the replay lacks the user's own actions.
            self.continue_entry(self.playground.run_id(), &storage_entry);
        }

        self.show_course_layout(keeps_drawers, "#guide-next, .answers");
        let first_step = saved_position.map_or(step, |position| position.number);
        player.skip_to(first_step, &mut self.playground);

        let lesson =
            ActiveLesson { player, quiz, shows_summary: false, is_assigned: false, is_built_in };
        self.activity = Activity::Lesson(Box::new(lesson));
        self.recall_record();
        if self.is_board_walkthrough() {
            self.change_main_view(MainViewMessage::View(ViewMode::Logs));
        }
    }

    /// Starts a challenge in a new run. If the user was working on it before a reload, resumes
    /// their attempt in the current run instead.
    #[inline(never)]
    fn begin_challenge(&mut self, challenge: Rc<Challenge>, keeps_drawers: bool) {
        self.cancel_upcoming();

        if let Some(saved_position) = self.upcoming.resume_position.take()
            && saved_position.id == challenge.id().as_str()
            && let Ok(setup) = Preparation::begin(Rc::clone(&challenge))
            && let Ok(Some(mut attempt)) =
                setup.take_up(&mut self.playground, saved_position.number)
        {
            if self.startup.stored(StorageKey::ShownSolution).is_some() {
                attempt.mark_as_shown();
            }
            self.enter_challenge(attempt);
            return self.appearance.begin_lesson(true);
        }

        match Preparation::begin(challenge) {
            Ok(setup) => self.run_challenge_setup(setup, MAX_BLOCKING_SETUP_BATCHES, keeps_drawers),
            Err(error) => self.show_error(&error),
        }
    }

    /// Runs up to `max_batches` batches of a challenge's setup, and starts the challenge if that
    /// completes it. If the setup fails, the current run stays on screen.
    fn run_challenge_setup(
        &mut self,
        mut setup: Preparation,
        max_batches: u32,
        keeps_drawers: bool,
    ) {
        let mut is_done = Ok(false);
        for _ in 0..max_batches {
            is_done = setup.advance();
            if !matches!(is_done, Ok(false)) {
                break;
            }
        }

        let setup_notice = Notice::info("Setting up the challenge. It will start automatically.");
        if matches!(is_done, Ok(false)) {
            self.upcoming.next = Some(Box::new(PendingStart::Challenge(setup.into())));
            // Background calls run one batch each, and shouldn't bring back a dismissed notice.
            let is_first_call = max_batches > 1;
            if is_first_call {
                self.show_notice(setup_notice);
            }
            return;
        }
        self.notice.take_if(|notice| *notice == setup_notice);

        let departure = self.before_replacing_run();
        match is_done.and_then(|_| setup.finish(&mut self.playground)) {
            Ok(attempt) => {
                self.after_replacing_run(departure);
                self.enter_challenge(attempt);
                self.show_course_layout(keeps_drawers, ".guide-text");
            }
            Err(error) => self.show_error(&error),
        }
    }

    /// Cancels any lesson or challenge that's waiting to start, and removes its notice.
    fn cancel_upcoming(&mut self) {
        if self.upcoming.next.take().is_some() {
            self.notice = None;
        }
    }

    /// Sets up the screen for a lesson or challenge, and focuses the element at `focus_selector`.
    fn show_course_layout(&mut self, keeps_drawers: bool, focus_selector: &str) {
        if self.startup.parameter("speed").is_none() {
            // Changing the speed can't fail.
            let _ = self.playground.apply(Input::Speed(Speed::Automatic));
        }

        self.appearance.begin_lesson(keeps_drawers);
        self.main_view.update(MainViewMessage::View(ViewMode::Cluster));
        self.focus(focus_selector);
        self.emit(Effect::Render);
    }
}
