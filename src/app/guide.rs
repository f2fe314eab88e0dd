//! Passes the user's requests on to the guide, and arranges the page for the lesson or challenge that begins.

use kvorum_course::{Entry, Slug};

use crate::app::App;
use crate::app::state::appearance::AppearanceMessage;
use crate::course::guide::GuideContent;
use crate::course::homework::terms_of;
use crate::state::guide_request::GuideRequest;
use crate::state::homework::Homework;
use crate::state::page::middle::{MiddleMessage, ViewMode};
use crate::state::page::panels::Dialog;
use crate::state::screen::Mode;

impl App {
    pub(super) fn ask_guide(&mut self, ask: &GuideRequest) {
        if let GuideRequest::Talk(ask) = ask {
            return self.direct_talk(ask);
        }
        if *ask == GuideRequest::Next && self.reveal_class_answers() {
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
}
