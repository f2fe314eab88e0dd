//! Which parts of the page are shown, and how large: those of a mode, those for a projector, or those that the author of
//! another page has asked for.
//!
//! Attributes of the page tell the styles. Nothing here knows what a panel shows.

use kvorum_render::format::address::parameter;
use serde::{Deserialize, Serialize};

use crate::browser::page;

/// The parameters that the address can have, for the dialog that explains them.
pub(crate) const QUERY: [(&str, &str); 10] = [
    ("?seed=42", "The same run each time, with the same number of nodes"),
    ("&nodes=7", "Number of nodes, 1 to 51"),
    ("&speed=50", "Microseconds of cluster time per millisecond"),
    ("&paused", "Starts paused"),
    ("&mode=study", "How much of the page is shown: watch, play, study or code"),
    ("?lesson=split-vote&step=3", "A lesson, at one of its steps"),
    ("?challenge=quiet-election", "A challenge"),
    ("?stage=3", "A stage of Build it, 1 to 8"),
    ("&projector", "Large, and only what matters"),
    (
        "&embed",
        "For a frame in another page; =stage,events shows only these parts (also: timeline, request, controls)",
    ),
];

/// The parts that an author can ask for, as in the address.
pub(crate) const PARTS: [&str; 5] = ["stage", "timeline", "request", "events", "controls"];

/// How much of the page is shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Mode {
    /// The stage, the timeline and one sentence.
    #[default]
    Watch,
    /// Requests and faults, too.
    Play,
    /// All panels and views.
    Study,
    /// The lesson or the challenge that is on, and what it needs.
    Lesson,
    /// An editor for the nodes' program beside the stage.
    Code,
}

impl Mode {
    /// Those that a key goes through. While a lesson or a challenge is on, it takes the place of what there is to watch.
    pub(crate) fn choices(with_lesson: bool) -> [Self; 3] {
        [if with_lesson { Self::Lesson } else { Self::Watch }, Self::Play, Self::Study]
    }

    const MEMORY: &str = "kvorum-mode";

    /// As in the address: `watch`, `play`, `study`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Watch => "watch",
            Self::Play => "play",
            Self::Study => "study",
            Self::Lesson => "lesson",
            Self::Code => "code",
        }
    }

    /// What it is called on the page, and what it shows.
    pub(crate) fn about(self) -> (&'static str, &'static str) {
        match self {
            Self::Watch => ("Watch", "The stage, the timeline and one sentence"),
            Self::Play => ("Play", "Requests and faults, too"),
            Self::Study => ("Study", "All panels and views"),
            Self::Lesson => ("Lesson", "The stage, and the lesson or challenge"),
            Self::Code => ("Code", "Write the protocol yourself"),
        }
    }

    /// The mode after this one; the first after the last.
    pub(crate) fn next(self, with_lesson: bool) -> Self {
        match self {
            Self::Watch | Self::Lesson => Self::Play,
            Self::Play => Self::Study,
            Self::Study | Self::Code => Self::choices(with_lesson)[0],
        }
    }

    /// The mode of this name that can be chosen without a lesson.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::choices(false).into_iter().chain([Self::Code]).find(|mode| mode.name() == name)
    }

    /// Whether there are no panels beside the stage.
    fn is_for_the_stage(self) -> bool {
        matches!(self, Self::Watch | Self::Lesson | Self::Code)
    }

    /// The one chosen last in this browser.
    fn recall() -> Option<Self> {
        page::kept(Self::MEMORY).as_deref().and_then(Self::named)
    }

    /// Whether the address or an earlier visit in this browser chose one.
    pub(crate) fn is_chosen() -> bool {
        page::has_parameter(&page::query(), "mode") || Self::recall().is_some()
    }

    /// Remembers it in this browser, where that is possible.
    pub(crate) fn keep(self) {
        page::keep(Self::MEMORY, self.name());
    }
}

/// How the page is shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Screen {
    pub(crate) mode: Mode,
    pub(crate) projector: bool,
    pub(crate) spotlight: bool,
    /// The parts that a frame in another page shows, with spaces between them.
    pub(crate) embed: Option<String>,
}

impl Screen {
    /// Reads a query such as `?projector` or `?embed=stage,request`. Values that make no sense are ignored.
    pub(crate) fn from_query(query: &str) -> Self {
        let get = |name: &str| parameter(query, name);
        let is_on = |value: &String| value != "0" && value != "false";
        Self {
            mode: get("mode").as_deref().and_then(Mode::named).unwrap_or_default(),
            projector: get("projector").filter(is_on).is_some(),
            spotlight: false,
            embed: get("embed").filter(is_on).map(|wanted| parts(&wanted)),
        }
    }

    /// As the address of this page says, or else as it was left last in this browser.
    pub(crate) fn here() -> Self {
        let query = page::query();
        let is_asked_for = page::has_parameter(&query, "mode");
        let for_stage = page::has_parameter(&query, "stage").then_some(Mode::Code);
        let kept = for_stage.or_else(Mode::recall).filter(|_| !is_asked_for);
        let screen = Self::from_query(&query);
        Self { mode: kept.unwrap_or(screen.mode), ..screen }
    }

    /// The mode as the styles know it. A projector shows what there is to watch; a frame in another page shows what was
    /// asked for.
    pub(crate) fn mode_of_styles(&self) -> Option<&'static str> {
        match (&self.embed, self.projector) {
            (Some(_), _) => None,
            (None, true) if self.mode != Mode::Lesson => Some(Mode::Watch.name()),
            // The styles add the editor to it.
            (None, _) if self.mode == Mode::Code => Some(Mode::Watch.name()),
            (None, _) => Some(self.mode.name()),
        }
    }

    /// Whether cards are read from far, as where there is nothing but the stage to look at.
    pub(crate) fn shows_large_cards(&self) -> bool {
        self.embed.is_none()
            && self.mode != Mode::Code
            && (self.projector || self.mode.is_for_the_stage())
    }

    /// Whether the form for requests is beside the stage. Otherwise it opens on the stage.
    pub(crate) fn has_request_panel(&self) -> bool {
        match &self.embed {
            Some(parts) => parts.contains("request"),
            None => !self.projector && !self.mode.is_for_the_stage(),
        }
    }

    /// Whether events, verdicts and the other tabs are shown when they are asked for.
    pub(crate) fn has_tabs(&self) -> bool {
        match &self.embed {
            Some(parts) => parts.contains("events"),
            None => !self.projector,
        }
    }

    /// Whether one sentence below the stage says what happens.
    pub(crate) fn has_caption(&self) -> bool {
        self.embed.is_none()
            && match self.mode {
                Mode::Watch | Mode::Play | Mode::Code => true,
                Mode::Study => self.projector,
                // It has a sentence of its own.
                Mode::Lesson => false,
            }
    }
}

/// The known parts of the list; the stage and the timeline if there are none.
fn parts(wanted: &str) -> String {
    let wanted: Vec<&str> = wanted.split(',').map(str::trim).collect();
    let known: Vec<&str> = PARTS.into_iter().filter(|part| wanted.contains(part)).collect();
    if known.is_empty() { "stage timeline".to_string() } else { known.join(" ") }
}
