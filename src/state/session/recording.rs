//! Opens recordings of real clusters from files and links, and gives access to exports and explanations of the shown
//! cluster.

use std::cell::Ref;
use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_playground::view::{Contradiction, Explanation};
use kvorum_playground::{Exportable, Input, ViewSource};
use kvorum_render::format::clock::clock_text;
use kvorum_trace::trace::System;
use kvorum_trace::{LeaderHistory, Observation, TRACE_MARK};

use crate::browser::download::download;
use crate::browser::page;
use crate::state::notice::{Notice, Offer};
use crate::state::session::Session;

impl Session {
    /// Shows a recording from a file. If a property breaks in it, it opens there.
    pub(crate) fn open_recording(&self, mut recording: Observation) {
        let notice = recording.contradictions().first().map(|first| {
            // Every instant of a recording can be shown.
            let _ = recording.apply(Input::Return(first.broken_by.spot));
            broken("This recording", first).offering(Offer::FromTheStart)
        });
        let notice = notice.or_else(|| about_logs(&mut recording));
        // A reload must not bring back the recording that this one replaces.
        page::take_fragment(TRACE_MARK);
        self.show_recording(recording, notice);
    }

    /// Shows the recording in a link, at the instant that was shared.
    pub(crate) fn open_trace_link(&self, link: &str) {
        let recording = match Observation::of_link(link) {
            Ok(recording) => recording,
            Err(why) => return self.show_error(&why),
        };
        let notice = match recording.contradictions().first() {
            Some(first) => broken("This shared recording", first),
            None => Notice::news(format!(
                "A shared recording, at the instant when it was shared: {}.",
                clock_text(recording.now())
            )),
        };
        self.show_recording(recording, Some(notice.offering(Offer::FromTheStart)));
    }

    fn show_recording(&self, recording: Observation, notice: Option<Notice>) {
        if self.is_live() {
            let why = "This page shows a real cluster: open the recording on a page with a simulated one, or a link to it in another tab.";
            return self.show_problem(why);
        }
        *self.0.notice.borrow_mut() = notice;
        self.observe(Some(recording));
    }

    /// Downloads the observed trace as a file.
    pub(crate) fn save_recording(&self) {
        let name = format!("{}.trace", self.exported().title().replace([' ', '/'], "-"));
        self.trace().iter().for_each(|text| download(&name, text));
    }

    /// The fragment of a link to the observed trace, unless it is too long for a link.
    pub(crate) fn trace_fragment(&self) -> Option<String> {
        self.0.observation.borrow().as_ref()?.to_fragment()
    }

    /// The shown cluster, for exports as files and pictures.
    pub(crate) fn exported(&self) -> Ref<'_, dyn Exportable> {
        match Ref::filter_map(self.0.observation.borrow(), Option::as_ref) {
            Ok(observation) => Ref::map(observation, |it| it as &dyn Exportable),
            Err(_) => Ref::map(self.look(), |it| it as &dyn Exportable),
        }
    }

    /// The latest explanation of what the page shows.
    pub(crate) fn explanation(&self) -> Option<Rc<Explanation>> {
        match &*self.0.observation.borrow() {
            Some(observation) => observation.explanation(),
            None => self.look().explanation(),
        }
    }
}

/// The notice that says where a recording breaks a property.
fn broken(recording: &str, Contradiction { property, broken_by, .. }: &Contradiction) -> Notice {
    let at = clock_text(broken_by.at);
    Notice::problem(format!("{recording} breaks {property} at {at}.")).offering(Offer::Verdicts)
}

/// Tells the first change of leader in logs that have just been opened, and the notes of their import.
#[inline(never)]
fn about_logs(recording: &mut Observation) -> Option<Notice> {
    let mut sentences = Vec::new();
    if recording.system() == System::Logs {
        // The history ends at the instant that is shown. A recording refuses none of these inputs.
        let _ = recording.apply(Input::SeekEnd);
        let changes = LeaderHistory::of(recording).changes;
        let _ = recording.apply(Input::Seek(Time::ZERO));
        let _ = recording.apply(Input::Play);
        let mut changes = changes.iter().filter(|it| it.from.and(it.to).is_some());
        if let Some(first) = changes.next() {
            sentences.push(format!("At {}, {first}", clock_text(first.at)));
            let unknown = first.unknown().map(|words| format!("The logs don't show {words}"));
            sentences.extend(first.main_cause().map(ToString::to_string).or(unknown));
            sentences.extend(changes.next().map(|_| "More changes follow".to_string()));
        }
    }
    sentences.extend_from_slice(recording.notes());
    // A note may begin with a file's name, which must keep its case.
    let ended = sentences.iter().map(|it| format!("{}.", it.trim_end_matches('.')));
    (!sentences.is_empty()).then(|| Notice::news(ended.collect::<Vec<_>>().join(" ")))
}
