//! Begins and steers the tour, lessons, challenges and the recording of talks. The user can leave
//! each at any step.

pub(crate) mod activity;
pub(crate) mod lecture;
pub(crate) mod quiz;
pub(crate) mod request;

use std::rc::Rc;

use kvorum_course::{
    Caption, Challenge, CourseFile, Entry, LESSONS, Lesson, Player, Preparation, Recorder, Slug,
    Talk, Tour,
};
use kvorum_playground::director::seed_with_one_candidate;
use kvorum_playground::view::Status;
use kvorum_playground::{Chain, Input, Playground, Problem, Speed};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, ClusterConfig};

use crate::features::course::homework::state::HomeworkDialog;
use crate::model::class::participant::ParticipantEvent;
use crate::model::guide::activity::{
    ActiveLesson, Activity, GuidePosition, Next, lift_restrictions,
};
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::layout::panels::Dialog;
use crate::model::layout::screen::Mode;
use crate::model::notice::Notice;
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect, Event, LoadState};

/// The pieces of a challenge's setup that may block the page, before it goes on in the background.
const BLOCKING_PIECES: u32 = 40;

/// Whether the last step of a lesson has come to its end.
pub(crate) fn is_over(caption: &Caption) -> bool {
    caption.is_last() && !caption.is_waiting && !caption.asks()
}

impl AppState {
    /// Resumes what this tab was in before the reload, or else begins what the address names, as in
    /// `?lesson=split-vote&step=3`. Returns whether it resumes.
    pub(super) fn start_guide(&mut self, has_saved_run: bool) -> bool {
        let visit = &self.visit;
        let left = visit.stored(StorageKey::Guide);
        let left = left.and_then(|text| GuidePosition::parse(text, &visit.query));
        let asked = match &left {
            Some(left) => Ok(Entry::named(&left.id).map(|entry| (entry, left.number))),
            None => Entry::asked_for(|name| visit.parameter(name)),
        };
        // The user had left the lesson or the challenge of the address, and has a cluster of their
        // own.
        let has_left = |entry: &Entry| has_saved_run && (visit.is_reload || entry.is_challenge());
        match asked {
            Ok(Some((entry, _))) if left.is_none() && has_left(entry) => {}
            Ok(Some((entry, step))) => {
                self.upcoming.left = left.clone();
                self.upcoming.stored = left.clone();
                if let Some(file) = self.parse(entry) {
                    self.handle_or_queue(Event::Guide(GuideRequest::AtStart(Rc::new(file), step)));
                }
            }
            Ok(None) => {
                self.upcoming.left = left.clone();
                self.upcoming.stored = left.clone();
                self.emit(Effect::FindTalk(left.clone()));
            }
            Err(why) => self.show_problem(why),
        }
        left.is_some()
    }

    pub(super) fn on_guide_request(&mut self, request: GuideRequest) {
        match request {
            // A participant mirrors the host's cluster, where no lesson can start.
            GuideRequest::Answer(Some(choice)) if self.follows() => {
                self.on_participant_event(ParticipantEvent::Answer(choice));
            }
            _ if self.follows() && request.begins_run() => self.show_error(&Problem::IsMirror),
            _ if self.follows() => {}
            _ if self.is_lecturing() && self.steer_lecture(&request) => {}
            request => self.ask_guide(request),
        }
    }

    pub(super) fn ask_guide(&mut self, request: GuideRequest) {
        if request.opens_guide() && self.appearance.screen.embed.is_none() {
            self.emit(Effect::EnterGuide);
        }
        match (request, &self.activity) {
            (GuideRequest::Tour, _) => self.begin_tour(),
            (GuideRequest::Begin(id), _) => self.begin_entry(id, 1),
            (GuideRequest::BeginAtStep(id, step), _) => self.begin_entry(id, step),
            (GuideRequest::BeginChallenge(challenge), _) => self.begin_challenge(challenge, false),
            (GuideRequest::BeginFile(file, step), _) => self.begin_file(&file, step, false),
            (GuideRequest::AtStart(file, step), _) => self.begin_file(&file, step, true),
            (GuideRequest::BeginPart(at), _) => self.begin_plan(at),
            (GuideRequest::ShowHomework, _) => self.show_homework(self.plan),
            (GuideRequest::Build(id), _) => self.build(Some(id)),
            (GuideRequest::StopBuilding, _) => self.build(None),
            (GuideRequest::Refute(weakness), _) => self.start_counterexample_search(weakness),
            (GuideRequest::CompareProtocols, _) => self.panels.open(Dialog::Protocols),
            (GuideRequest::HandIn, _) => self.panels.open(Dialog::Homework(HomeworkDialog::Answer)),
            (GuideRequest::Talk(request), _) => self.direct_talk(request),
            (GuideRequest::Leave, _) => {
                self.leave_activity();
                self.emit(Effect::LeaveGuide);
            }
            (GuideRequest::PlayFreely, _) => {
                self.ask_guide(GuideRequest::Leave);
                self.set_mode(Mode::Play);
            }
            (GuideRequest::Next, &Activity::Tour(tour)) => self.walk(tour, true),
            (GuideRequest::Back, &Activity::Tour(tour)) => self.walk(tour, false),
            (request, Activity::Lesson(_)) => self.steer_lesson(&request),
            (request, Activity::Challenge(_)) => self.steer_challenge(&request),
            _ => {}
        }
    }

    /// Whether a teacher is showing this page to a room or to a live class.
    pub(super) fn has_audience(&self) -> bool {
        self.plan.is_some() || self.hub.class().is_some() || self.appearance.screen.projector
    }

    #[inline(never)]
    fn steer_lesson(&mut self, request: &GuideRequest) {
        self.record_answer();
        let is_shown_to_others = self.has_audience();
        let Activity::Lesson(lesson) = &mut self.activity else { return };
        let (caption, playground) = (lesson.player.caption(&self.playground), &mut self.playground);
        let is_talk = Entry::named(caption.id.as_str()).is_none() && !lesson.is_assigned;
        match *request {
            GuideRequest::IsAssigned => lesson.is_assigned = true,
            GuideRequest::ByItself(wanted) => lesson.player.go_on_by_itself(wanted),
            GuideRequest::Resume => lesson.player.resume(playground),
            GuideRequest::Answer(chosen) => {
                lesson.player.answer(chosen, playground);
                self.focus("#guide-next");
            }
            // A presenter's remote has only "next", so it also reveals the answer. The class has
            // answered by then.
            GuideRequest::Next if caption.asks() && (is_talk || is_shown_to_others) => {
                self.steer_lesson(&GuideRequest::Answer(None));
            }
            GuideRequest::RetryQuestions => self.steer_retry(request),
            GuideRequest::Next | GuideRequest::Back if lesson.quiz.is_retrying() => {
                self.steer_retry(request);
            }
            // Outside of a plan, the summary can only be left by a button.
            GuideRequest::Next if lesson.is_after => {}
            GuideRequest::Next if is_over(&caption) => self.show_summary(),
            GuideRequest::Next => lesson.player.next(playground),
            GuideRequest::Back if lesson.is_after => lesson.is_after = false,
            GuideRequest::Back if caption.asks() => {
                lesson.player.back(playground);
                // The answers had the focus, and they're about to disappear.
                self.focus("#guide-next, .answers");
            }
            GuideRequest::Back => lesson.player.back(playground),
            _ => {}
        }
    }

    pub(super) fn show_summary(&mut self) {
        let Activity::Lesson(lesson) = &mut self.activity else { return };
        lesson.is_after = true;
        // The last lesson has no next one.
        self.focus(".guide-onward .primary, .guide-onward:not(:has(.primary)) .onward");
    }

    #[inline(never)]
    fn steer_challenge(&mut self, request: &GuideRequest) {
        let Activity::Challenge(challenge) = &mut self.activity else { return };
        let (attempt, playground) = (&mut challenge.attempt, &mut self.playground);
        let mut result = Ok(());
        match request {
            GuideRequest::Hint => attempt.take_hint(),
            GuideRequest::HasWatched => attempt.has_watched_before(),
            GuideRequest::BeginAgain => attempt.begin_again(playground),
            GuideRequest::ShowSolution => {
                result = attempt.show_solution(playground);
                if result.is_ok() {
                    result = playground.apply(Input::Play).map_err(|why| why.to_string());
                }
            }
            _ => {}
        }
        challenge.view = challenge.attempt.view();
        if let Err(why) = result {
            self.show_error(&why);
        }
    }

    /// The tour needs a cluster that has no leader yet, and the controls of the mode Watch.
    fn begin_tour(&mut self) {
        self.leave_activity();
        self.set_mode(Mode::Watch);
        if self.shown().view().summary.leader.is_some() {
            let seed = seed_with_one_candidate(5, self.random_seed());
            self.apply_or_notify(Input::Restart { nodes: 5, seed });
        }
        self.apply_or_notify(Input::Play);
        self.activity = Activity::Tour(Tour::begin(&self.shown().view()));
        self.focus("#guide-next");
    }

    /// Goes one step forward or back. The first lesson follows the last step.
    fn walk(&mut self, tour: Tour, is_forward: bool) {
        let view = self.shown().view();
        let next = if is_forward { tour.next(&view) } else { Some(tour.back(&view)) };
        let Some(next) = next else { return self.begin_entry(LESSONS[0].id, 1) };
        let down = view.nodes.iter().filter(|node| node.status == Status::Down);
        let restarts: Vec<Action> = down.map(|node| Action::Restart(node.id)).collect();
        if next.is_last() && !restarts.is_empty() {
            // The partition of the last step must leave one side with a majority.
            self.apply_or_notify(Input::Together(restarts));
            self.apply_or_notify(Input::Play);
        }
        self.activity = Activity::Tour(next);
    }

    fn parse(&mut self, entry: &Entry) -> Option<CourseFile> {
        match CourseFile::parse(entry.text) {
            Ok(file) => Some(file),
            Err(why) => {
                self.show_error(&why);
                None
            }
        }
    }

    #[inline(never)]
    pub(super) fn begin_entry(&mut self, id: &str, step: usize) {
        if let Some(entry) = Entry::named(id)
            && let Some(file) = self.parse(entry)
        {
            self.begin_file(&file, step, false);
        }
    }

    #[inline(never)]
    fn begin_file(&mut self, file: &CourseFile, step: usize, is_at_start: bool) {
        let asked = self.visit.parameter("mode").as_deref().and_then(Mode::named);
        let keeps_drawers = is_at_start && asked.is_some_and(Mode::has_drawer);
        match file {
            CourseFile::Lesson(lesson) => self.begin_lesson(lesson.clone(), step, keeps_drawers),
            CourseFile::Challenge(challenge) => {
                self.begin_challenge(Rc::clone(challenge), keeps_drawers)
            }
        }
    }

    pub(super) fn begin_lesson(&mut self, lesson: Lesson, step: usize, keeps_drawers: bool) {
        self.forget_upcoming();
        if self.programs.engine() != LoadState::Loaded && lesson.has_program() {
            self.upcoming.left.take_if(|left| left.id != lesson.heading.id.as_str());
            self.upcoming.next = Some(Box::new(Next::Lesson { lesson, step, keeps_drawers }));
            return self.await_engine_for_lesson();
        }
        let resumed =
            self.upcoming.left.take().filter(|left| left.id == lesson.heading.id.as_str());
        let (left, entry) = (self.leave_run(), self.entry());
        self.emit(Effect::BeginsLesson(Some(lesson.clone())));
        let quiz = self.quiz_for(&lesson, step, resumed.is_some());
        let is_built_in = LESSONS.iter().any(|entry| entry.id == lesson.heading.id.as_str());
        let mut player = Player::begin(lesson, &mut self.playground);
        if resumed.is_none() {
            self.offer_way_back(left);
        } else if let Some(entry) = entry {
            // The lesson is played to its step again, and that run replaces the saved one.
            self.continue_entry(self.playground.run_id(), &entry);
        }
        self.arrange_for_course(keeps_drawers, "#guide-next, .answers");
        player.skip_to(resumed.map_or(step, |left| left.number), &mut self.playground);
        let lesson =
            ActiveLesson { player, quiz, is_after: false, is_assigned: false, is_built_in };
        self.activity = Activity::Lesson(Box::new(lesson));
        if self.is_board_walkthrough() {
            self.change_main_view(MainViewMessage::View(ViewMode::Logs));
        }
    }

    /// Continues a challenge that was begun in the shown run before a reload, or else begins it in
    /// a new run.
    #[inline(never)]
    fn begin_challenge(&mut self, challenge: Rc<Challenge>, keeps_drawers: bool) {
        self.forget_upcoming();
        let left = self.upcoming.left.take().filter(|left| left.id == challenge.id().as_str());
        let resumed = left.and_then(|left| {
            let preparation = Preparation::begin(Rc::clone(&challenge)).ok()?;
            preparation.take_up(&mut self.playground, left.number).ok()?
        });
        if let Some(attempt) = resumed {
            self.activity = Activity::challenge(attempt);
            return self.appearance.begin_lesson(true);
        }
        match Preparation::begin(challenge) {
            Ok(preparation) => self.prepare(preparation, BLOCKING_PIECES, keeps_drawers),
            Err(why) => self.show_error(&why),
        }
    }

    /// Plays some pieces of a challenge's setup, and begins the challenge after the last. If it
    /// fails, the shown run stays.
    pub(super) fn prepare(
        &mut self,
        mut preparation: Preparation,
        pieces: u32,
        keeps_drawers: bool,
    ) {
        let notice = Notice::news("Setting up the challenge. It will start automatically.");
        let is_known = self.notice.as_ref() == Some(&notice);
        let mut is_done = Ok(false);
        for _ in 0..pieces {
            is_done = preparation.go_on();
            if !matches!(is_done, Ok(false)) {
                break;
            }
        }
        if matches!(is_done, Ok(false)) {
            self.upcoming.next = Some(Box::new(Next::Challenge(preparation.into())));
            if pieces > 1 {
                self.show_notice(notice);
            }
            return;
        }
        if is_known {
            self.notice = None;
        }
        let left = self.leave_run();
        match is_done.and_then(|_| preparation.finish(&mut self.playground)) {
            Ok(attempt) => {
                self.offer_way_back(left);
                self.activity = Activity::challenge(attempt);
                self.arrange_for_course(keeps_drawers, ".guide-text");
            }
            Err(why) => self.show_error(&why),
        }
    }

    fn forget_upcoming(&mut self) {
        if self.upcoming.next.take().is_some() {
            self.notice = None;
        }
    }

    fn arrange_for_course(&mut self, keeps_drawers: bool, focus: &str) {
        if self.visit.parameter("speed").is_none() {
            // A speed is never refused.
            let _ = self.playground.apply(Input::Speed(Speed::Automatic));
        }
        self.appearance.begin_lesson(keeps_drawers);
        self.main_view.update(MainViewMessage::View(ViewMode::Cluster));
        self.focus(focus);
        self.emit(Effect::Render);
    }

    #[inline(never)]
    fn direct_talk(&mut self, request: WalkthroughRequest) {
        let id = Slug::new(&format!("talk-{}", self.random_id())).expect("digits fit a name");
        let config = self.playground.recording().cluster_config;
        let result = match request {
            WalkthroughRequest::RecordNew => {
                let talk = Talk::new(id, ClusterConfig { seed: self.random_seed(), ..config });
                let is_paper = self.has_chosen_paper();
                self.record(|playground| {
                    let recorder = Recorder::after(talk, 0, playground)?;
                    if is_paper {
                        let paper = Input::Together(Action::choose_raft(true));
                        playground.apply(paper).map_err(|why| why.to_string())?;
                    }
                    Ok(recorder)
                })
            }
            WalkthroughRequest::RecordRun if self.playground.base().is_some() => {
                Err("The beginning of this run has been discarded. Record a new walkthrough \
                    instead."
                    .to_string())
            }
            WalkthroughRequest::RecordRun => {
                self.record(|playground| Ok(Recorder::of_run(id, playground)))
            }
            WalkthroughRequest::RecordAfter(talk, kept) => {
                let talk = Rc::unwrap_or_clone(talk);
                self.record(|playground| Recorder::after(talk, kept, playground))
            }
            WalkthroughRequest::RecordAgain(id, stored, kept) => {
                let talk = stored.map_or_else(|| Talk::new(id, config), Rc::unwrap_or_clone);
                self.record(|playground| Recorder::again(talk, kept, playground))
            }
            WalkthroughRequest::Finish => self.finish_recording(),
            WalkthroughRequest::Edit(talk) => return self.edit_talk(talk),
            WalkthroughRequest::Share(lesson) => {
                self.begin_lesson(Rc::unwrap_or_clone(lesson), 1, false);
                return self.panels.open(Dialog::Share);
            }
        };
        if let Err(why) = result {
            self.show_notice(Notice::refusal(sentence(&why)));
        }
    }

    fn record(
        &mut self,
        begin: impl FnOnce(&mut Playground) -> Result<Recorder, String>,
    ) -> Result<(), String> {
        if self.observation().is_some() {
            return Err("Walkthroughs only work with a simulated cluster.".to_string());
        }
        self.forget_upcoming();
        self.upcoming.left = None;
        let left = self.leave_run();
        lift_restrictions(&mut self.playground);
        self.activity = Activity::Recording(Box::new(begin(&mut self.playground)?));
        self.offer_way_back(left);
        self.emit(Effect::BeginsLesson(None));
        self.main_view.update(MainViewMessage::View(ViewMode::Cluster));
        self.focus(".stage");
        Ok(())
    }

    /// If the recording can't be ended, it continues.
    fn finish_recording(&mut self) -> Result<(), String> {
        let Activity::Recording(recorder) = &mut self.activity else {
            return Err("You aren't recording a walkthrough.".to_string());
        };
        let talk = recorder.finish(&self.playground)?;
        self.activity = Activity::FREE;
        self.apply_or_notify(Input::Pause);
        self.edit_talk(Rc::new(talk));
        Ok(())
    }

    /// The editor shows the talk that was stored last.
    fn edit_talk(&mut self, talk: Rc<Talk>) {
        self.emit(Effect::KeepTalk(talk));
        self.panels.open(Dialog::Talk);
    }
}
