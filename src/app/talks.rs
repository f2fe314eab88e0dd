//! Begins and ends the recording of a talk, and opens its dialogs.

use std::rc::Rc;

use kvorum_course::{CourseFile, Recorder, Talk};
use kvorum_playground::Playground;
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::ClusterConfig;

use crate::app::App;
use crate::browser::page;
use crate::state::guide_request::{GuideRequest, TalkRequest};
use crate::state::notice::Notice;
use crate::state::page::middle::{MiddleMessage, ViewMode};
use crate::state::page::panels::Dialog;
use crate::state::talks;

impl App {
    #[inline(never)]
    pub(super) fn direct_talk(&mut self, ask: &TalkRequest) {
        let session = self.handles.session.clone();
        let result = match ask {
            TalkRequest::RecordNew => {
                let nodes = session.look().recording().cluster_config.nodes;
                let talk =
                    Talk::new(talks::new_id(), ClusterConfig { nodes, seed: page::random_seed() });
                self.record(|playground| Recorder::after(talk, 0, playground))
            }
            TalkRequest::RecordRun => {
                self.record(|playground| Ok(Recorder::of_run(talks::new_id(), playground)))
            }
            TalkRequest::RecordAfter(talk, kept) => {
                self.record(|playground| Recorder::after(Talk::clone(talk), *kept, playground))
            }
            TalkRequest::Finish => session.finish_recording().map(|talk| self.edit(&talk)),
            TalkRequest::Edit(talk) => {
                self.edit(talk);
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

    fn record(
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
    fn edit(&mut self, talk: &Talk) {
        talks::keep(&self.handles.session, talk);
        self.open_dialog(Dialog::Talk);
    }
}
