//! The common interface of everything that can be exported: a run, or a trace.

use kvorum_determinism::time::Time;

use super::view::Motion;
use super::{Export, Film, Format, Playground, StoryboardJob, ViewSource};

/// A source of files for other programs, and of pictures. The methods of [`Playground`] with the same names have more
/// documentation.
///
/// It is separate from [`ViewSource`] so that the page loads the export code only when the user asks for an export.
pub trait Exportable: ViewSource {
    fn title(&self) -> String;
    fn export(&self, format: Format) -> Export;
    fn storyboard(&self) -> StoryboardJob;
    fn film(&self, stretch: (Time, Time), frames: u32) -> Film;
    fn still_motion(&self) -> Motion;

    /// This source as a playground, or `None` for a trace: only a run has branches and pinned instants.
    fn as_run(&self) -> Option<&Playground> {
        None
    }
}

impl Exportable for Playground {
    fn title(&self) -> String {
        Self::title(self)
    }

    fn export(&self, format: Format) -> Export {
        Self::export(self, format)
    }

    fn storyboard(&self) -> StoryboardJob {
        Self::storyboard(self)
    }

    fn film(&self, stretch: (Time, Time), frames: u32) -> Film {
        Self::film(self, stretch, frames)
    }

    fn still_motion(&self) -> Motion {
        Self::still_motion(self)
    }

    fn as_run(&self) -> Option<&Playground> {
        Some(self)
    }
}
