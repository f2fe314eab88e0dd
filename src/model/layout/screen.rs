//! Which parts of the page are shown, and how large. That depends on the mode, the projector, and
//! the parts that an embedding page asks for.
//!
//! CSS reads the result from attributes of the page. Nothing here knows what a panel shows.

use kvorum_render::format::address::parameter;
use serde::{Deserialize, Serialize};

/// The parameters that the address can have, for the dialog that explains them.
pub(crate) const QUERY: [(&str, &str); 13] = [
    ("?seed=42", "Get the same run every time (for a given number of nodes)"),
    ("&nodes=7", "Set the number of nodes (1 to 51)"),
    ("&speed=50", "Set the speed, in simulated microseconds per real millisecond"),
    ("&paused", "Start paused"),
    ("&raft=paper", "Use basic Raft, as in Figure 2 of the paper"),
    ("?logs=5+6+7/5+8/5+8", "Open these logs on the blackboard; add &guess to hide the answers"),
    (
        "&mode=study",
        "Choose which panels are open: watch (none), faults, details, study (both), or code",
    ),
    ("?lesson=split-vote&step=3", "Open a lesson at a specific step"),
    ("?challenge=quiet-election", "Open a challenge"),
    ("?practice", "Open the practice problems"),
    ("?stage=3", "Open a “Build it” exercise (1 to 8)"),
    ("&projector", "Start in projector mode"),
    (
        "&embed",
        "Embed Kvorum in another page; add =stage,events to show only those parts (you can also \
         list timeline, request, and controls)",
    ),
];

/// The parts that `?embed=` accepts.
pub(crate) const PARTS: [&str; 5] = ["stage", "timeline", "request", "events", "controls"];

/// A drawer beside the stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Drawer {
    Faults,
    Details,
}

impl Drawer {
    /// Selects its first panel.
    pub(in crate::model) fn selector(self) -> &'static str {
        match self {
            Self::Faults => "#sheet-controls",
            Self::Details => "#sheet-log",
        }
    }
}

/// Which drawers are open, under the names that addresses and stored settings use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Mode {
    /// No drawer.
    #[default]
    Watch,
    /// The faults, and of the details only the paths of requests.
    Play,
    /// Both drawers.
    Study,
    Faults,
    Details,
    /// The active lesson or challenge, with the controls that it needs.
    Lesson,
    /// An editor for the nodes' program beside the stage.
    Code,
}

impl Mode {
    /// The modes that the shortcut cycles through. During a lesson or a challenge, Lesson replaces
    /// Watch.
    pub(crate) fn choices(with_lesson: bool) -> [Self; 3] {
        [if with_lesson { Self::Lesson } else { Self::Watch }, Self::Play, Self::Study]
    }

    /// As in the address: `watch`, `play`, `study`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Watch => "watch",
            Self::Play => "play",
            Self::Study => "study",
            Self::Faults => "faults",
            Self::Details => "details",
            Self::Lesson => "lesson",
            Self::Code => "code",
        }
    }

    /// The mode after this one; the first after the last.
    pub(crate) fn next(self, with_lesson: bool) -> Self {
        match self {
            Self::Watch | Self::Lesson => Self::Play,
            Self::Play | Self::Faults => Self::Study,
            Self::Study | Self::Details | Self::Code => Self::choices(with_lesson)[0],
        }
    }

    /// The mode of this name that can be chosen without a lesson.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::choices(false)
            .into_iter()
            .chain([Self::Faults, Self::Details, Self::Code])
            .find(|mode| mode.name() == name)
    }

    pub(crate) fn has(self, drawer: Drawer) -> bool {
        match drawer {
            Drawer::Faults => matches!(self, Self::Play | Self::Study | Self::Faults),
            Drawer::Details => matches!(self, Self::Study | Self::Details),
        }
    }

    pub(crate) fn has_drawer(self) -> bool {
        self.has(Drawer::Faults) || self.has(Drawer::Details)
    }

    /// Opens or closes one drawer, and leaves the other as it is.
    pub(crate) fn toggled(self, drawer: Drawer, with_lesson: bool) -> Self {
        let mut has_faults = self.has(Drawer::Faults);
        let mut has_details = self.has(Drawer::Details);
        match drawer {
            Drawer::Faults => has_faults = !has_faults,
            Drawer::Details => has_details = !has_details,
        }
        match (has_faults, has_details) {
            (false, false) => Self::choices(with_lesson)[0],
            (true, false) => Self::Faults,
            (false, true) => Self::Details,
            (true, true) => Self::Study,
        }
    }

    /// The nearest mode that the hub's messages can name. Followers have no editor.
    pub(crate) fn for_followers(self) -> Self {
        match self {
            Self::Faults => Self::Play,
            Self::Details => Self::Study,
            Self::Code => Self::Watch,
            Self::Watch | Self::Play | Self::Study | Self::Lesson => self,
        }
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
    /// Reads a query such as `?projector` or `?embed=stage,request`. Values that make no sense are
    /// ignored.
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

    /// The value of `data-mode` for CSS. A projector uses Watch, except for Lesson. An embedded
    /// page has no mode.
    pub(crate) fn mode_of_styles(&self) -> Option<&'static str> {
        match (&self.embed, self.projector) {
            (Some(_), _) => None,
            (None, true) if self.mode != Mode::Lesson => Some(Mode::Watch.name()),
            // CSS adds the editor to the layout of Watch, and hides one side of Play or Study.
            (None, _) => Some(self.mode.for_followers().name()),
        }
    }

    /// The value of `data-only` for CSS: the drawer, if nothing is open on the other side of the
    /// stage.
    pub(crate) fn only_drawer(&self) -> Option<&'static str> {
        matches!(self.mode, Mode::Faults | Mode::Details).then(|| self.mode.name())
    }

    /// Whether nothing is beside the stage.
    pub(crate) fn shows_only_the_stage(&self) -> bool {
        self.embed.is_none()
            && self.mode != Mode::Code
            && (self.projector || !self.mode.has_drawer())
    }

    /// Whether the paths of requests have a panel.
    pub(crate) fn has_request_panel(&self) -> bool {
        match &self.embed {
            Some(parts) => parts.contains("request"),
            None => !self.projector && self.mode.has_drawer(),
        }
    }

    /// Whether events, verdicts and the other tabs are shown when they are asked for.
    pub(crate) fn has_tabs(&self) -> bool {
        match &self.embed {
            Some(parts) => parts.contains("events"),
            None => !self.projector,
        }
    }
}

/// The known parts of a comma-separated list; the stage and the timeline if there are none.
fn parts(wanted: &str) -> String {
    let wanted: Vec<&str> = wanted.split(',').map(str::trim).collect();
    let known: Vec<&str> = PARTS.into_iter().filter(|part| wanted.contains(part)).collect();
    if known.is_empty() { "stage timeline".to_string() } else { known.join(" ") }
}
