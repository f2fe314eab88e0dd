//! Decides which parts of the app are visible and how large they are, based on the mode, projector
//! mode, and the parts that an embedding page asks for.
//!
//! CSS reads the result from attributes on the page. This module doesn't know what the panels
//! contain.

use kvorum_render::format::address::parameter;
use serde::{Deserialize, Serialize};

/// The supported URL parameters, each with an example and a description for the help dialog.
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
        "Embed Kvorum in another page; add =slide to show it as a slide, or =stage,events to show \
         only those parts (you can also list timeline, request, and controls)",
    ),
];

/// The parts that `?embed=` accepts.
pub(crate) const PARTS: [&str; 5] = ["stage", "timeline", "request", "events", "controls"];

/// The value of `?embed=` that shows the app as a slide. It can't be combined with other parts.
pub(crate) const SLIDE: &str = "slide";

/// A drawer beside the cluster view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Drawer {
    Faults,
    Details,
}

impl Drawer {
    /// The CSS selector for the drawer's first panel.
    pub(in crate::model) fn selector(self) -> &'static str {
        match self {
            Self::Faults => "#sheet-controls",
            Self::Details => "#sheet-log",
        }
    }
}

/// Which drawers are open. The variants have the same names as in URLs and stored settings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Mode {
    /// No drawers.
    #[default]
    Watch,
    /// The Faults drawer, plus a panel with the paths that requests have taken.
    Play,
    /// Both drawers.
    Study,
    Faults,
    Details,
    /// The active lesson or challenge, with only the controls that it needs.
    Lesson,
    /// An editor for the nodes' program, beside the cluster.
    Code,
}

impl Mode {
    /// The modes that the shortcut cycles through. During a lesson or a challenge, Lesson replaces
    /// Watch.
    pub(crate) fn choices(has_lesson: bool) -> [Self; 3] {
        [Self::without_drawers(has_lesson), Self::Play, Self::Study]
    }

    /// The mode in which both drawers are closed.
    pub(super) fn without_drawers(has_lesson: bool) -> Self {
        if has_lesson { Self::Lesson } else { Self::Watch }
    }

    /// The mode's name in URLs and stored settings.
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

    /// The mode that the keyboard shortcut switches to. It opens Faults, then Details, and then
    /// closes both.
    pub(crate) fn next(self, has_lesson: bool) -> Self {
        match self {
            Self::Watch | Self::Lesson => Self::Play,
            Self::Play | Self::Faults => Self::Study,
            Self::Study | Self::Details | Self::Code => Self::without_drawers(has_lesson),
        }
    }

    /// Parses a mode's name. Lesson isn't accepted, because only a lesson can select it.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::choices(false)
            .into_iter()
            .chain([Self::Faults, Self::Details, Self::Code])
            .find(|mode| mode.name() == name)
    }

    /// Whether a drawer is open in this mode.
    pub(crate) fn has(self, drawer: Drawer) -> bool {
        match drawer {
            Drawer::Faults => matches!(self, Self::Play | Self::Study | Self::Faults),
            Drawer::Details => matches!(self, Self::Study | Self::Details),
        }
    }

    pub(crate) fn has_drawer(self) -> bool {
        self.has(Drawer::Faults) || self.has(Drawer::Details)
    }

    /// The mode that results from opening or closing one drawer and leaving the other as it is.
    pub(crate) fn toggled(self, drawer: Drawer, has_lesson: bool) -> Self {
        let mut has_faults = self.has(Drawer::Faults);
        let mut has_details = self.has(Drawer::Details);
        match drawer {
            Drawer::Faults => has_faults = !has_faults,
            Drawer::Details => has_details = !has_details,
        }

        match (has_faults, has_details) {
            (false, false) => Self::without_drawers(has_lesson),
            (true, false) => Self::Faults,
            (false, true) => Self::Details,
            (true, true) => Self::Study,
        }
    }

    /// The closest of Watch, Play, Study, and Lesson, which are the only modes that a host sends to
    /// its followers. Followers have no editor, and they open either both drawers or neither.
    pub(crate) fn for_followers(self) -> Self {
        match self {
            Self::Faults => Self::Play,
            Self::Details => Self::Study,
            Self::Code => Self::Watch,
            Self::Watch | Self::Play | Self::Study | Self::Lesson => self,
        }
    }
}

/// The settings that determine the app's layout.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Screen {
    pub(crate) mode: Mode,
    pub(crate) projector: bool,
    pub(crate) spotlight: bool,
    /// If the app is embedded in another page, the parts to show, separated by spaces, or
    /// [`SLIDE`].
    pub(crate) embed: Option<String>,
}

impl Screen {
    /// Reads the layout from a query string such as `?projector` or `?embed=stage,request`.
    /// Invalid values are ignored.
    pub(crate) fn from_query(query: &str) -> Self {
        let get = |name: &str| parameter(query, name);
        let is_enabled = |value: &String| value != "0" && value != "false";
        Self {
            mode: get("mode").as_deref().and_then(Mode::named).unwrap_or_default(),
            projector: get("projector").filter(is_enabled).is_some(),
            spotlight: false,
            embed: get("embed").filter(is_enabled).map(|list| parse_embed_parts(&list)),
        }
    }

    /// Whether the app is embedded as a slide, which shows only the cluster, the logs if they
    /// matter, and the caption or question.
    pub(crate) fn is_slide(&self) -> bool {
        self.embed.as_deref() == Some(SLIDE)
    }

    /// The value of the `data-mode` attribute, which CSS uses to pick a layout. An embedded app
    /// doesn't have one.
    pub(crate) fn css_mode(&self) -> Option<&'static str> {
        if self.embed.is_some() {
            return None;
        }
        if self.projector && self.mode != Mode::Lesson {
            return Some(Mode::Watch.name());
        }

        // CSS has the same four layouts that followers do. It builds the others by adding the
        // editor to Watch, or by hiding one side of Play or Study.
        Some(self.mode.for_followers().name())
    }

    /// The value of the `data-only` attribute, which tells CSS that only this drawer is open and
    /// the other side is empty.
    pub(crate) fn only_drawer(&self) -> Option<&'static str> {
        matches!(self.mode, Mode::Faults | Mode::Details).then(|| self.mode.name())
    }

    /// Whether the cluster view has the full width of the app, with no drawer or editor beside it.
    pub(crate) fn shows_only_the_cluster(&self) -> bool {
        self.embed.is_none()
            && self.mode != Mode::Code
            && (self.projector || !self.mode.has_drawer())
    }

    /// Whether the paths that requests have taken get a panel of their own. Otherwise, they're a
    /// tab in the Details drawer.
    pub(crate) fn has_request_panel(&self) -> bool {
        match &self.embed {
            Some(parts) => parts.contains("request"),
            None => !self.projector && self.mode == Mode::Play,
        }
    }

    /// Whether the Details drawer is open. An embedded app has no drawers.
    pub(crate) fn shows_details(&self) -> bool {
        self.embed.is_none() && !self.projector && self.mode.has(Drawer::Details)
    }

    /// Whether the Events, Checks, and other tabs are available.
    pub(crate) fn has_tabs(&self) -> bool {
        match &self.embed {
            Some(parts) => parts.contains("events"),
            None => !self.projector,
        }
    }
}

/// Converts the comma-separated value of `?embed=` to a space-separated list of known parts. The
/// default is the cluster view and the timeline.
fn parse_embed_parts(list: &str) -> String {
    if list == SLIDE {
        return SLIDE.to_string();
    }

    let requested: Vec<&str> = list.split(',').map(str::trim).collect();
    let known: Vec<&str> = PARTS.into_iter().filter(|part| requested.contains(part)).collect();
    if known.is_empty() { "stage timeline".to_string() } else { known.join(" ") }
}
