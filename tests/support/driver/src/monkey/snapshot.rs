//! What the monkey observes: the state of the page, and the problems that it finds there.

use std::fmt;

use serde::Deserialize;

/// The state of the page at one moment, as reported by `snapshot` in `inside.js`. Elements are
/// described by their role and name, as in "button Play".
#[derive(Clone, Debug, Deserialize)]
pub struct PageSnapshot {
    /// The errors since the previous snapshot.
    pub errors: Vec<String>,
    /// The crash message, if the app has crashed.
    #[serde(rename = "stopped")]
    pub crash_message: Option<String>,
    /// The durations of tasks over 50 ms since the previous snapshot, in milliseconds.
    #[serde(rename = "long")]
    pub long_task_millis: Vec<u32>,
    /// The used part of the JavaScript heap, in megabytes.
    #[serde(rename = "heap")]
    pub heap_mb: f64,
    /// The size of the app's WebAssembly memory, in megabytes.
    #[serde(rename = "wasm")]
    pub wasm_mb: f64,
    /// The number of elements in the document.
    #[serde(rename = "elements")]
    pub element_count: u32,
    /// The focused element.
    pub focus: String,
    #[serde(rename = "lost")]
    pub is_focus_lost: bool,
    /// The element that had the focus when the first popup opened, if it can still take the focus.
    pub opener: Option<String>,
    #[serde(rename = "left")]
    pub last_focus_outside_popups: Option<String>,
    /// The open dialogs, menus, and list boxes.
    pub popups: Vec<String>,
    #[serde(rename = "within")]
    pub is_focus_in_popup: bool,
    /// The cluster time, as it's displayed.
    pub clock: String,
    /// Whether the *Play* button has turned into *Pause*.
    #[serde(rename = "plays")]
    pub is_playing: bool,
    /// Whether a practice problem or the blackboard has replaced the cluster and its controls.
    #[serde(rename = "replaced")]
    pub is_cluster_replaced: bool,
    /// The progress text of a job that's running.
    #[serde(rename = "working")]
    pub job_progress: Option<String>,
    #[serde(rename = "said")]
    pub alerts: Vec<String>,
    #[serde(rename = "guided")]
    pub guide_text: Option<String>,
    /// The controls that are visible and enabled.
    #[serde(rename = "usable")]
    pub controls: Vec<Control>,
}

/// A control that's visible and enabled.
#[derive(Clone, Debug, Deserialize)]
pub struct Control {
    pub role: String,
    pub name: String,
    /// The control's index among those with the same role and name.
    pub nth: u32,
    /// The options, if this is a drop-down list.
    pub options: Option<Vec<String>>,
}

impl Control {
    /// Returns the role and name with digits masked, so that "Kill n1" and "Kill n2" are one kind.
    pub fn kind(&self) -> String {
        let masked_name: String =
            self.name.chars().map(|c| if c.is_ascii_digit() { '0' } else { c }).collect();
        format!("{} {}", self.role, masked_name.replace("00", "0"))
    }
}

/// A problem that the monkey found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub kind: FindingKind,
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FindingKind {
    /// The page raised or logged an error.
    Error,
    /// The app has crashed.
    Stopped,
    /// The page doesn't respond to a script.
    Silent,
    /// The keyboard focus is lost or misplaced.
    Focus,
    /// Time stalls without an explanation, a job never ends, or a popup stays open.
    Stands,
}

impl Finding {
    /// Whether two findings are probably the same bug, because they're of the same kind and their
    /// messages start the same way apart from numbers.
    pub fn is_probably_same_bug(&self, other: &Self) -> bool {
        const COMPARED_CHARS: usize = 60;
        let prefix = |finding: &Self| -> String {
            finding.message.chars().filter(|c| !c.is_ascii_digit()).take(COMPARED_CHARS).collect()
        };
        self.kind == other.kind && prefix(self) == prefix(other)
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {}", self.kind, self.message)
    }
}
