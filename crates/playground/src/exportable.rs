//! The common interface of everything that can be exported: a run, or a trace.

use kvorum_determinism::time::Time;

use super::projection::still_facts;
use super::view::{Motion, StageFacts};
use super::view_source::delegate_to_playground;
use super::{Export, Film, Format, Playground, StoryboardJob, ViewSource};

/// A source of files for other programs, and of pictures. The methods of [`Playground`] with the
/// same names have more documentation.
///
/// It is separate from [`ViewSource`] so that the page loads the export code only when the user
/// asks for an export.
pub trait Exportable: ViewSource {
    fn title(&self) -> String;
    fn export(&self, format: Format) -> Export;
    fn storyboard(&self) -> StoryboardJob;
    fn film(&self, stretch: (Time, Time), frames: u32) -> Film;
    fn still_motion(&self) -> Motion;

    /// The typed messages and requests for a still picture, for Kvorum's own renderers.
    #[doc(hidden)]
    fn still_facts(&self) -> StageFacts {
        StageFacts { traffic: self.traffic(), requests: self.request_facts() }
    }

    /// This source as a playground, or `None` for a trace: only a run has branches and pinned
    /// instants.
    fn as_run(&self) -> Option<&Playground> {
        None
    }
}

impl Exportable for Playground {
    delegate_to_playground! {
        title() -> String;
        export(format: Format) -> Export;
        storyboard() -> StoryboardJob;
        film(stretch: (Time, Time), frames: u32) -> Film;
        still_motion() -> Motion;
    }

    fn still_facts(&self) -> StageFacts {
        still_facts(&self.shown.run.playback)
    }

    fn as_run(&self) -> Option<&Playground> {
        Some(self)
    }
}
