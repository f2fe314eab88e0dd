//! Handles the requests to the guide: begins lessons, challenges, talks and exercises, and arranges the page for them.

use std::rc::Rc;

use kvorum_course::{CourseFile, Entry, Recorder, Slug, Talk, Weakness};
use kvorum_playground::{Input, Playground, Problem, Program};
use kvorum_render::format::sentences::sentence;
use kvorum_script::examples::Example;
use kvorum_sim::cluster::ClusterConfig;
use kvorum_sim::program::Source;

use crate::app::App;
use crate::app::state::appearance::AppearanceMessage;
use crate::browser::page;
use crate::course::guide::GuideContent;
use crate::course::homework::terms_of;
use crate::state::guide_request::{GuideRequest, TalkRequest};
use crate::state::homework::Homework;
use crate::state::notice::Notice;
use crate::state::page::middle::{MiddleMessage, ViewMode};
use crate::state::page::panels::Dialog;
use crate::state::page::saved_exercise;
use crate::state::screen::Mode;
use crate::state::talks;

impl App {
    pub(super) fn on_guide_request(&mut self, request: &GuideRequest) {
        match *request {
            _ if self.in_class.follows() => self.ask_as_participant(request),
            GuideRequest::Build(id) => self.build(Some(id)),
            GuideRequest::StopBuilding => self.build(None),
            GuideRequest::Refute(weakness) => self.refute(weakness),
            GuideRequest::Talk(ref request) => self.direct_talk(request),
            _ => self.ask_guide(request),
        }
    }

    /// Handles a request to the guide on a page that mirrors the host's cluster, where lessons can't start.
    fn ask_as_participant(&mut self, ask: &GuideRequest) {
        match ask {
            GuideRequest::Answer(Some(choice)) => self.in_class.answer(*choice),
            GuideRequest::Tour
            | GuideRequest::Build(_)
            | GuideRequest::Begin(_)
            | GuideRequest::TakeUp(..)
            | GuideRequest::Try(_)
            | GuideRequest::Take(..) => {
                self.handles.session.show_error(&Problem::IsMirror);
            }
            _ => {}
        }
    }

    fn ask_guide(&mut self, ask: &GuideRequest) {
        if *ask == GuideRequest::Next && self.in_class.reveal_answers() {
            return;
        }
        // A presenter's remote has only "next", so it also reveals the answer. The class has answered by then.
        let is_presented = |lesson: &Slug| {
            let is_talk = Entry::named(lesson.as_str()).is_none() && !terms_of(lesson).is_assigned;
            is_talk || self.in_class.hosted().is_some() || self.appearance.screen().projector
        };
        let shows = *ask == GuideRequest::Next
            && matches!(self.guide.shown(), Some(GuideContent::Lesson(it)) if it.asks() && is_presented(&it.id));
        let ask = if shows { &GuideRequest::Answer(None) } else { ask };
        if *ask == GuideRequest::HandIn {
            self.open_dialog(Dialog::Homework(Homework::Answer));
        }
        if *ask == GuideRequest::CompareProtocols {
            self.open_dialog(Dialog::Protocols);
        }
        if *ask == GuideRequest::Tour {
            // The tour uses the controls of the mode Watch.
            self.appearance.update(AppearanceMessage::Mode(Mode::Watch));
        }
        if !self.guide.handle(ask) {
            if *ask == GuideRequest::PlayFreely {
                self.appearance.end_lesson();
                self.appearance.update(AppearanceMessage::Mode(Mode::Play));
            }
            return;
        }
        self.reset_for_new_cluster();
        self.guide.look();
        if self.guide.has_lesson() {
            self.appearance.begin_lesson(true);
            self.middle.update(MiddleMessage::View(ViewMode::Stage));
        }
    }

    #[inline(never)]
    fn direct_talk(&mut self, ask: &TalkRequest) {
        let session = self.handles.session.clone();
        let result = match ask {
            TalkRequest::RecordNew => {
                let nodes = session.look().recording().cluster_config.nodes;
                let talk =
                    Talk::new(talks::new_id(), ClusterConfig { nodes, seed: page::random_seed() });
                self.record_talk(|playground| Recorder::after(talk, 0, playground))
            }
            TalkRequest::RecordRun => {
                self.record_talk(|playground| Ok(Recorder::of_run(talks::new_id(), playground)))
            }
            TalkRequest::RecordAfter(talk, kept) => {
                self.record_talk(|playground| Recorder::after(Talk::clone(talk), *kept, playground))
            }
            TalkRequest::Finish => session.finish_recording().map(|talk| self.edit_talk(&talk)),
            TalkRequest::Edit(talk) => {
                self.edit_talk(talk);
                Ok(())
            }
            TalkRequest::Share(lesson) => {
                let file = CourseFile::Lesson(lesson.as_ref().clone());
                self.ask_guide(&GuideRequest::Take(Rc::new(file), 1));
                self.open_dialog(Dialog::Share);
                Ok(())
            }
        };
        if let Err(why) = result {
            session.show_notice(Notice::refusal(sentence(&why)));
        }
    }

    fn record_talk(
        &mut self,
        begin: impl FnOnce(&mut Playground) -> Result<Recorder, String>,
    ) -> Result<(), String> {
        if self.handles.session.observed().is_some() {
            return Err("A talk needs a simulated cluster.".to_string());
        }
        self.handles.session.begin_recording(begin)?;
        talks::unlink_other(None);
        self.guide.step_aside();
        self.reset_for_new_cluster();
        self.middle.update(MiddleMessage::View(ViewMode::Stage));
        page::focus_soon(".stage");
        Ok(())
    }

    /// The editor shows the first of the stored talks.
    fn edit_talk(&mut self, talk: &Talk) {
        talks::keep(&self.handles.session, talk);
        self.open_dialog(Dialog::Talk);
    }

    /// Opens an exercise of *Build it*, leaving any lesson. `None` leaves the exercise.
    fn build(&mut self, id: Option<&'static str>) {
        self.exercise = id.map(Into::into);
        saved_exercise::keep(id);
        if id.is_some() {
            self.guide.handle(&GuideRequest::Leave);
            self.appearance.end_lesson();
            self.open_code();
        }
    }

    /// Starts a new cluster with the program that has this weakness, opens the editor, and searches for a
    /// counterexample.
    #[inline(never)]
    fn refute(&mut self, weakness: &Weakness) {
        self.build(None);
        self.guide.handle(&GuideRequest::Leave);
        self.appearance.end_lesson();
        let source = Source::new(Example::program(weakness.example).unwrap_or_default());
        let program = Program { nodes: Vec::new(), source };
        let restart = Input::Restart { nodes: weakness.nodes, seed: 1 };
        let session = &self.handles.session;
        if let Err(why) =
            session.apply(restart).and_then(|()| session.apply(Input::Program(program.clone())))
        {
            return session.show_problem(why);
        }
        self.reset_for_new_cluster();
        self.open_code();
        if self.can_code() {
            self.pool.begin_for_program(&program, &weakness.search());
            page::focus_soon(".workbench-search > button");
        }
    }

    pub(super) fn open_code(&mut self) {
        if self.can_code() {
            return self.appearance.update(AppearanceMessage::Mode(Mode::Code));
        }
        self.handles.session.inbox().take_program();
        let why = "Programs run on your own simulated cluster, outside of a lesson.";
        self.handles.session.show_notice(Notice::refusal(why));
    }

    /// Shows the source of the run's Go module, where the mode *Code* is available.
    pub(super) fn open_module_code(&mut self) {
        self.build(None);
        if self.can_code() {
            self.open_code();
        }
    }
}
