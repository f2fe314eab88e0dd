//! Which parts of the page are shown, and how large. That depends on the mode, the projector, and the parts that an
//! embedding page asks for.
//!
//! CSS reads the result from attributes of the page. Nothing here knows what a panel shows.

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

/// The parts that `?embed=` accepts.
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
    /// The active lesson or challenge, with the controls that it needs.
    Lesson,
    /// An editor for the nodes' program beside the stage.
    Code,
}

impl Mode {
    /// The modes that the shortcut cycles through. During a lesson or a challenge, Lesson replaces Watch.
    pub(crate) fn choices(with_lesson: bool) -> [Self; 3] {
        [if with_lesson { Self::Lesson } else { Self::Watch }, Self::Play, Self::Study]
    }

    const STORAGE_KEY: &str = "kvorum-mode";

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

    /// The mode's label and description.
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

    /// The last mode that was chosen in this browser.
    fn recall() -> Option<Self> {
        page::local_get(Self::STORAGE_KEY).as_deref().and_then(Self::named)
    }

    /// Whether the address or an earlier visit chose a mode.
    pub(crate) fn is_chosen() -> bool {
        page::has_parameter(&page::query(), "mode") || Self::recall().is_some()
    }

    /// Saves the mode in local storage, if possible.
    pub(crate) fn keep(self) {
        page::local_set(Self::STORAGE_KEY, self.name());
    }
}

/// How the page is shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Screen {
    pub(crate) mode: Mode,
    pub(crate) projector: bool,
    pub(crate) spotlight: bool,
    /// The parts that an embedded page shows, separated by spaces.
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

    /// Reads the screen from the address. Without a mode there, uses the last one chosen in this browser.
    pub(crate) fn here() -> Self {
        let query = page::query();
        let is_asked_for = page::has_parameter(&query, "mode");
        let for_stage = page::has_parameter(&query, "stage").then_some(Mode::Code);
        let kept = for_stage.or_else(Mode::recall).filter(|_| !is_asked_for);
        let screen = Self::from_query(&query);
        Self { mode: kept.unwrap_or(screen.mode), ..screen }
    }

    /// The value of `data-mode` for CSS. A projector uses Watch, except for Lesson. An embedded page has no mode.
    pub(crate) fn mode_of_styles(&self) -> Option<&'static str> {
        match (&self.embed, self.projector) {
            (Some(_), _) => None,
            (None, true) if self.mode != Mode::Lesson => Some(Mode::Watch.name()),
            // CSS adds the editor to the layout of Watch.
            (None, _) if self.mode == Mode::Code => Some(Mode::Watch.name()),
            (None, _) => Some(self.mode.name()),
        }
    }

    /// Whether the cards are enlarged for reading from afar: on a projector, or when only the stage is shown.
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
                // A lesson has its own text.
                Mode::Lesson => false,
            }
    }
}

/// The known parts of a comma-separated list; the stage and the timeline if there are none.
fn parts(wanted: &str) -> String {
    let wanted: Vec<&str> = wanted.split(',').map(str::trim).collect();
    let known: Vec<&str> = PARTS.into_iter().filter(|part| wanted.contains(part)).collect();
    if known.is_empty() { "stage timeline".to_string() } else { known.join(" ") }
}
