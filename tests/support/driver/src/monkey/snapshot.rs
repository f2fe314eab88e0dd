//! The page's state as `inside.js` reports it to the monkey, and the monkey's findings.

use serde::Deserialize;

/// The page at one moment.
#[derive(Clone, Debug, Deserialize)]
pub struct PageSnapshot {
    /// The errors since the previous report.
    pub errors: Vec<String>,
    /// The crash message, if the app has crashed.
    pub stopped: Option<String>,
    /// The durations of tasks over 50 ms since the previous report, in milliseconds.
    pub long: Vec<u32>,
    /// The JavaScript heap and, below, the WebAssembly memory, in megabytes.
    pub heap: f64,
    pub wasm: f64,
    pub elements: u32,
    /// The role and name of the focused element.
    pub focus: String,
    /// Whether no element has the focus.
    pub lost: bool,
    /// The element that had the focus when the first popup opened, if it can still take it.
    pub opener: Option<String>,
    /// The last focused element outside of the popups.
    pub left: Option<String>,
    /// The open popups.
    pub popups: Vec<String>,
    /// Whether the focus is inside a popup.
    pub within: bool,
    pub clock: String,
    /// Whether the run is playing, according to its button.
    pub plays: bool,
    /// The progress text of a running job.
    pub working: Option<String>,
    /// The texts of all alerts.
    pub said: Vec<String>,
    /// The guide's text.
    pub guided: Option<String>,
    /// The usable controls.
    pub usable: Vec<Control>,
}

/// A usable control. `nth` distinguishes controls with the same role and name.
#[derive(Clone, Debug, Deserialize)]
pub struct Control {
    pub role: String,
    pub name: String,
    pub nth: u32,
    /// The options, if this is a list.
    pub options: Option<Vec<String>>,
}

impl Control {
    /// Role and name without their numbers, so that "Kill n1" and "Kill n2" are one kind.
    pub fn kind(&self) -> String {
        let plain: String =
            self.name.chars().map(|c| if c.is_ascii_digit() { '0' } else { c }).collect();
        format!("{} {}", self.role, plain.replace("00", "0"))
    }
}

/// A problem that the monkey found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub kind: Kind,
    pub words: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// An error of the page.
    Error,
    /// The app has crashed.
    Stopped,
    /// The page does not answer a script.
    Silent,
    /// The keyboard focus is lost or misplaced.
    Focus,
    /// Time stalls without an explanation, a job never ends, or a popup stays open.
    Stands,
}

impl Finding {
    pub fn new(kind: Kind, words: impl Into<String>) -> Self {
        Self { kind, words: words.into() }
    }

    /// Whether both are probably the same bug, judging by their text.
    pub fn is_like(&self, other: &Self) -> bool {
        let begin = |finding: &Self| {
            let plain = finding.words.chars().filter(|letter| !letter.is_ascii_digit());
            plain.take(60).collect::<String>()
        };
        self.kind == other.kind && begin(self) == begin(other)
    }
}
