//! The monkey's steps. Each is drawn from a seed and the page's current controls, and saved as a
//! line of JSON for replay.

use kvorum_determinism::rng::Rng;
use serde::{Deserialize, Serialize};

use super::lines;
use super::snapshot::{Control, PageSnapshot};
use crate::translator::Translator;

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// Clicks a control, at `part` percent of its width.
    Click {
        role: String,
        name: String,
        nth: u32,
        part: u32,
    },
    /// Replaces the text of a field.
    Fill {
        name: String,
        nth: u32,
        text: String,
    },
    /// Selects an option of a list.
    Choose {
        name: String,
        nth: u32,
        option: String,
    },
    Press(Press),
    /// Types a line into the console.
    Line(String),
    /// Drags the pointer between two points, in percent of the window's size.
    Drag {
        from: (u32, u32),
        to: (u32, u32),
    },
    /// Changes the URL's fragment without a reload.
    Link(String),
    /// Loads the page with this query.
    Go(String),
    Reload,
    /// Tampers with the saved runs.
    Storage(String),
    /// Sets the storage quota, in bytes.
    Quota(u64),
    /// Opens the same address in another tab for this many milliseconds.
    OtherTab(u64),
    Resize(u32, u32),
    Scheme {
        dark: bool,
        still: bool,
    },
    /// Has the page translated until it is loaded again.
    Translate(Translator),
    /// Waits for this many milliseconds.
    Wait(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Press {
    Key(char),
    Control(char),
    Tab,
    BackTab,
    Escape,
    Enter,
    Up,
    Down,
    Left,
    Right,
    Home,
    End,
    PageUp,
    PageDown,
    Delete,
}

const NAMED: [Press; 13] = [
    Press::Tab,
    Press::BackTab,
    Press::Escape,
    Press::Enter,
    Press::Up,
    Press::Down,
    Press::Left,
    Press::Right,
    Press::Home,
    Press::End,
    Press::PageUp,
    Press::PageDown,
    Press::Delete,
];

/// A phone upright and on its side, a narrow window, a laptop, a projector.
const SIZES: [(u32, u32); 6] =
    [(320, 568), (390, 844), (844, 390), (800, 600), (1440, 900), (1920, 1080)];

const STORAGE: [&str; 7] =
    ["clear", "add nonsense", "delete one", "cut one", "alter one", "take one", "forget the tab"];

const QUERIES: [&str; 8] = [
    "?seed=42&paused",
    "?seed=7&nodes=3&speed=1000",
    "?seed=3&nodes=9&speed=2000",
    "?seed=1&nodes=1&speed=1000000",
    "?seed=5&nodes=7&paused&projector",
    "?seed=42&paused&embed",
    "?seed=9&speed=4294967295",
    "?nodes=99&seed=x&speed=-1&paused",
];

/// Generates random steps, favoring rarely used controls.
pub struct StepGenerator {
    rng: Rng,
    /// How often a control of each kind was used.
    used: std::collections::BTreeMap<String, u32>,
    /// The remaining steps of a sequence, in reverse order.
    next: Vec<Step>,
    links: Vec<String>,
}

impl StepGenerator {
    pub fn new(seed: u64) -> Self {
        let links = lines::links();
        Self { rng: Rng::new(seed, 1), used: Default::default(), next: Vec::new(), links }
    }

    /// The next step for a page in this state, and whether to wait for rendering after it.
    pub fn draw(&mut self, look: &PageSnapshot) -> (Step, bool) {
        let waits = self.below(100) >= 20;
        if let Some(step) = self.next.pop() {
            return (step, waits);
        }
        let step = match self.below(1_000) {
            0..400 => self.control(look),
            400..620 => Step::Press(self.key()),
            620..720 => Step::Line(lines::line(&mut self.rng)),
            720..780 => self.seek(),
            780..810 => Step::Drag { from: self.point(), to: self.point() },
            810..930 => self.story(),
            930..945 => Step::Link(self.link()),
            945..950 => Step::Go(self.address()),
            950..955 => Step::Reload,
            955..968 => self.storage(),
            968..970 => Step::OtherTab(300 + self.below(1_500)),
            970..980 => {
                let (width, height) = self.one(&SIZES);
                Step::Resize(width, height)
            }
            980..985 => Step::Scheme { dark: self.below(2) == 0, still: self.below(2) == 0 },
            985..993 => Step::Translate(self.one(&Translator::ALL)),
            _ => Step::Wait(self.below(600)),
        };
        (step, waits)
    }

    /// A step that uses a random control.
    fn control(&mut self, look: &PageSnapshot) -> Step {
        let Some(control) = self.pick(look) else { return Step::Wait(50) };
        let Control { role, name, nth, options } = control;
        if let Some(option) = options.and_then(|options| self.rng.pick(&options).cloned()) {
            return Step::Choose { name, nth, option };
        }
        if role == "field" && self.below(4) > 0 {
            return Step::Fill { name, nth, text: lines::words(&mut self.rng) };
        }
        let part = if role == "slider" { self.below(101) as u32 } else { 50 };
        Step::Click { role, name, nth, part }
    }

    /// Picks a control: half of the time of a least used kind, otherwise of any kind.
    fn pick(&mut self, look: &PageSnapshot) -> Option<Control> {
        let mut kinds: Vec<String> = look.usable.iter().map(Control::kind).collect();
        kinds.sort_unstable();
        kinds.dedup();
        if self.below(2) == 0 {
            let times = |kind: &String| self.used.get(kind).copied().unwrap_or(0);
            let least = kinds.iter().map(times).min().unwrap_or(0);
            kinds.retain(|kind| self.used.get(kind).copied().unwrap_or(0) == least);
        }
        let kind = self.rng.pick(&kinds)?.clone();
        *self.used.entry(kind.clone()).or_default() += 1;
        let mut of_kind: Vec<&Control> =
            look.usable.iter().filter(|control| control.kind() == kind).collect();
        of_kind.sort_by_key(|control| (control.name.clone(), control.nth));
        self.rng.pick(&of_kind).map(|control| (*control).clone())
    }

    fn key(&mut self) -> Press {
        if self.below(3) == 0 {
            return self.one(&NAMED);
        }
        if self.below(20) == 0 {
            return Press::Control(self.one(&['z', 'k']));
        }
        Press::Key(self.one(&lines::keys()))
    }

    fn seek(&mut self) -> Step {
        let part = self.below(101) as u32;
        if self.below(2) == 0 {
            // Seek again before the first seek has finished.
            let again = self.below(101) as u32;
            self.next.push(timeline(again));
        }
        timeline(part)
    }

    /// Picks a sequence that reaches a deeper state. Returns its first step, and queues the rest.
    fn story(&mut self) -> Step {
        let letter = self.one(&["A", "B", "C", "D"]);
        let click = |name: &str| Step::Click {
            role: "button".to_owned(),
            name: name.to_owned(),
            nth: 0,
            part: 50,
        };
        let key = |key: char| Step::Press(Press::Key(key));
        let part = self.below(100) as u32;
        let act = Step::Line(lines::act(&mut self.rng));
        let compare = click(&format!("Compare with branch {letter}"));
        let soon = Step::Wait(self.below(600));
        let again = Step::Line(lines::act(&mut self.rng));
        let mut steps = match self.below(8) {
            // Fork in the past, and compare the branches.
            0 | 1 => vec![timeline(part), act, key('b'), compare],
            // Fork at the very beginning, where little has happened.
            2 | 3 => vec![
                click("Play"),
                soon,
                click("Pause"),
                act,
                timeline(0),
                again,
                key('b'),
                compare,
            ],
            // Show the branches side by side.
            4 => vec![timeline(part), act, key('b'), compare, key('y')],
            // Seek while a run is being opened.
            5 => vec![
                Step::Link(self.link()),
                timeline(part),
                timeline(100 - part),
                timeline(part / 2),
            ],
            6 => vec![Step::Link(self.link()), act, key('u'), timeline(part)],
            // Open a saved run.
            _ => vec![key('r'), click(&self.kept()), timeline(part)],
        };
        steps.reverse();
        let first = steps.pop();
        self.next = steps;
        first.unwrap_or(Step::Wait(0))
    }

    /// The name of the button that opens a saved run with its default title.
    fn kept(&mut self) -> String {
        let (nodes, seed) = self.one(&[(5, 42), (3, 7), (9, 3), (1, 1), (7, 5)]);
        format!("Open {nodes} {}, seed {seed}", if nodes == 1 { "node" } else { "nodes" })
    }

    /// A link: valid, truncated, altered or nonsense.
    fn link(&mut self) -> String {
        let links = std::mem::take(&mut self.links);
        let link = self.rng.pick(&links).cloned().unwrap_or_default();
        self.links = links;
        match self.below(6) {
            0 => link[..link.len() - self.below(link.len() as u64 / 2) as usize].to_owned(),
            1 => {
                let at = self.below(link.len() as u64) as usize;
                format!("{}x{}", &link[..at], &link[(at + 1).min(link.len())..])
            }
            2 => format!("run={}", lines::words(&mut self.rng)),
            _ => link,
        }
    }

    fn address(&mut self) -> String {
        let query = self.one(&QUERIES);
        if self.below(4) == 0 { format!("{query}#{}", self.link()) } else { query.to_owned() }
    }

    fn storage(&mut self) -> Step {
        match self.below(10) {
            0 => Step::Quota(20_000),
            1 => Step::Quota(0),
            _ => Step::Storage(self.one(&STORAGE).to_owned()),
        }
    }

    fn point(&mut self) -> (u32, u32) {
        (self.below(101) as u32, self.below(101) as u32)
    }

    fn below(&mut self, end: u64) -> u64 {
        self.rng.range(0..=end.max(1) - 1)
    }

    fn one<T: Copy>(&mut self, of: &[T]) -> T {
        let last = of.len() as u64 - 1;
        of[self.rng.range(0..=last) as usize]
    }
}

/// A click on the slider over the timeline.
pub fn timeline(part: u32) -> Step {
    Step::Click { role: "slider".to_owned(), name: "Timeline".to_owned(), nth: 0, part }
}
