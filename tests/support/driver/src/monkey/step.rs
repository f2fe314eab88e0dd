//! The steps that the monkey can take, and the generator that draws them at random.
//!
//! Steps are saved as JSON for replay. Changing the order of the random draws changes the steps
//! that every seed produces.

use std::collections::BTreeMap;

use kvorum_determinism::rng::Rng;
use serde::{Deserialize, Serialize};

use super::random_input;
use super::snapshot::{Control, PageSnapshot};
use crate::translator::Translator;

/// The position, in percent of its width, at which a control is normally clicked.
pub(super) const CENTER_PERCENT: u32 = 50;

/// One action of the monkey. Controls are identified as in [`Control`].
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// Clicks a control at `part` percent of its width.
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
    Press(KeyPress),
    /// Runs a command in the console.
    Line(String),
    /// Drags the pointer between two points, in percent of the window's size.
    Drag {
        from: (u32, u32),
        to: (u32, u32),
    },
    /// Changes the URL's fragment without a reload.
    Link(String),
    /// Loads the app with this query string.
    Go(String),
    Reload,
    /// Tampers with the saved runs in one of the ways that `inside.js` knows by name.
    Storage(String),
    /// Sets the storage quota, in bytes.
    Quota(u64),
    /// Opens the same address in another tab for this many milliseconds.
    OtherTab(u64),
    /// Resizes the window to this width and height.
    Resize(u32, u32),
    /// Sets the preferred color scheme, and asks for reduced motion if `still` is set.
    Scheme {
        dark: bool,
        still: bool,
    },
    /// Turns on a simulated page translator until the next load.
    Translate(Translator),
    /// Waits for this many milliseconds.
    Wait(u64),
}

/// A key or key combination.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum KeyPress {
    Key(char),
    /// A character with Ctrl held down.
    Control(char),
    Tab,
    /// Shift+Tab.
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

const SPECIAL_KEYS: [KeyPress; 13] = [
    KeyPress::Tab,
    KeyPress::BackTab,
    KeyPress::Escape,
    KeyPress::Enter,
    KeyPress::Up,
    KeyPress::Down,
    KeyPress::Left,
    KeyPress::Right,
    KeyPress::Home,
    KeyPress::End,
    KeyPress::PageUp,
    KeyPress::PageDown,
    KeyPress::Delete,
];

/// A small phone, a phone in portrait and landscape, a narrow window, a laptop, and a projector.
const WINDOW_SIZES: [(u32, u32); 6] =
    [(320, 568), (390, 844), (844, 390), (800, 600), (1440, 900), (1920, 1080)];

/// The actions that `tamperWithStorage` in `inside.js` accepts.
const STORAGE_ACTIONS: [&str; 7] =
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

/// Generates random steps, favoring the kinds of controls that it has used least.
pub struct StepGenerator {
    rng: Rng,
    uses_by_control_kind: BTreeMap<String, u32>,
    /// The remaining steps of a sequence, in reverse order.
    queued_steps: Vec<Step>,
    shared_run_links: &'static [String],
}

impl StepGenerator {
    pub fn new(seed: u64) -> Self {
        Self {
            rng: Rng::new(seed, 1),
            uses_by_control_kind: BTreeMap::new(),
            queued_steps: Vec::new(),
            shared_run_links: random_input::shared_run_links(),
        }
    }

    /// Draws the next step for a page in this state, and whether to wait for rendering after it.
    pub fn next_step(&mut self, snapshot: &PageSnapshot) -> (Step, bool) {
        let waits_for_render = self.random_below(100) >= 20;
        if let Some(step) = self.queued_steps.pop() {
            return (step, waits_for_render);
        }

        // The width of each range is that step's probability, in thousandths.
        let step = match self.random_below(1_000) {
            0..400 => self.random_control_step(snapshot),
            400..620 => Step::Press(self.random_key()),
            620..720 => Step::Line(random_input::any_command(&mut self.rng)),
            720..780 => self.random_seek(),
            780..810 => Step::Drag { from: self.random_point(), to: self.random_point() },
            810..930 => self.start_random_sequence(),
            930..945 => Step::Link(self.random_link()),
            945..950 => Step::Go(self.random_query()),
            950..955 => Step::Reload,
            955..968 => self.random_storage_step(),
            968..970 => Step::OtherTab(300 + self.random_below(1_500)),
            970..980 => {
                let (width, height) = self.pick(&WINDOW_SIZES);
                Step::Resize(width, height)
            }
            980..985 => Step::Scheme { dark: self.one_in(2), still: self.one_in(2) },
            985..993 => Step::Translate(self.pick(&Translator::ALL)),
            _ => Step::Wait(self.random_below(600)),
        };
        (step, waits_for_render)
    }

    /// Draws a step that operates one of the page's controls, or a short wait if there are none.
    fn random_control_step(&mut self, snapshot: &PageSnapshot) -> Step {
        let Some(control) = self.pick_control(snapshot) else { return Step::Wait(50) };
        let Control { role, name, nth, options } = control;

        if let Some(option) = options.and_then(|options| self.rng.pick(&options).cloned()) {
            return Step::Choose { name, nth, option };
        }
        // A field is usually filled in, but sometimes it's only clicked.
        if role == "field" && !self.one_in(4) {
            return Step::Fill { name, nth, text: random_input::field_text(&mut self.rng) };
        }

        let part = if role == "slider" { self.random_percent() } else { CENTER_PERCENT };
        Step::Click { role, name, nth, part }
    }

    /// Picks a kind of control and then a control of that kind. Half of the time, only the least
    /// used kinds are considered.
    fn pick_control(&mut self, snapshot: &PageSnapshot) -> Option<Control> {
        let mut kinds: Vec<String> = snapshot.controls.iter().map(Control::kind).collect();
        kinds.sort_unstable();
        kinds.dedup();

        if self.one_in(2) {
            let uses = |kind: &String| self.uses_by_control_kind.get(kind).copied().unwrap_or(0);
            let fewest_uses = kinds.iter().map(uses).min().unwrap_or(0);
            kinds.retain(|kind| uses(kind) == fewest_uses);
        }
        let kind = self.rng.pick(&kinds)?.clone();
        *self.uses_by_control_kind.entry(kind.clone()).or_default() += 1;

        let mut controls: Vec<&Control> =
            snapshot.controls.iter().filter(|control| control.kind() == kind).collect();
        controls.sort_by_key(|control| (control.name.clone(), control.nth));
        self.rng.pick(&controls).map(|control| (*control).clone())
    }

    fn random_key(&mut self) -> KeyPress {
        if self.one_in(3) {
            return self.pick(&SPECIAL_KEYS);
        }
        if self.one_in(20) {
            return KeyPress::Control(self.pick(&['z', 'k']));
        }

        let shortcuts: Vec<char> = random_input::SHORTCUT_KEYS.chars().collect();
        KeyPress::Key(self.pick(&shortcuts))
    }

    /// Draws a click on the timeline. Half of the time, it also queues a second one, to seek again
    /// before the first seek has finished.
    fn random_seek(&mut self) -> Step {
        let first_seek = click_timeline_at(self.random_percent());
        if self.one_in(2) {
            let second_seek = click_timeline_at(self.random_percent());
            self.queued_steps.push(second_seek);
        }
        first_seek
    }

    /// Returns the first step of a random sequence, and queues the rest.
    fn start_random_sequence(&mut self) -> Step {
        self.queued_steps = self.random_sequence();
        self.queued_steps.reverse();
        self.queued_steps.pop().unwrap_or(Step::Wait(0))
    }

    /// Draws a sequence of steps that leads to a state that independent steps would rarely reach.
    fn random_sequence(&mut self) -> Vec<Step> {
        let branch = self.pick(&["A", "B", "C", "D"]);
        let percent = self.random_below(100) as u32;
        let action = Step::Line(random_input::cluster_action(&mut self.rng));
        let short_wait = Step::Wait(self.random_below(600));
        let second_action = Step::Line(random_input::cluster_action(&mut self.rng));

        let press = |key: char| Step::Press(KeyPress::Key(key));
        let open_branches = press('b');
        let compare = click_button(&format!("Compare with branch {branch}"));

        match self.random_below(8) {
            // Fork in the past, and compare the branches.
            0 | 1 => vec![click_timeline_at(percent), action, open_branches, compare],
            // Fork at the very beginning, where little has happened.
            2 | 3 => vec![
                click_button("Play"),
                short_wait,
                click_button("Pause"),
                action,
                click_timeline_at(0),
                second_action,
                open_branches,
                compare,
            ],
            // Show the branches side by side.
            4 => vec![click_timeline_at(percent), action, open_branches, compare, press('y')],
            // Seek while a run is being opened.
            5 => vec![
                Step::Link(self.random_link()),
                click_timeline_at(percent),
                click_timeline_at(100 - percent),
                click_timeline_at(percent / 2),
            ],
            // Act on a shared run, undo that, and seek.
            6 => {
                vec![Step::Link(self.random_link()), action, press('u'), click_timeline_at(percent)]
            }
            // Open a saved run.
            _ => vec![
                press('r'),
                click_button(&self.random_saved_run_label()),
                click_timeline_at(percent),
            ],
        }
    }

    /// Draws the label of a button that opens a saved run, assuming that it has its default title.
    fn random_saved_run_label(&mut self) -> String {
        let (nodes, seed) = self.pick(&[(5, 42), (3, 7), (9, 3), (1, 1), (7, 5)]);
        let noun = if nodes == 1 { "node" } else { "nodes" };
        format!("Open {nodes} {noun}, seed {seed}")
    }

    /// Draws the fragment of a link to a shared run, and damages it half of the time.
    fn random_link(&mut self) -> String {
        let link = self.rng.pick(self.shared_run_links).cloned().unwrap_or_default();
        match self.random_below(6) {
            0 => {
                let dropped_len = self.random_below(link.len() as u64 / 2) as usize;
                link[..link.len() - dropped_len].to_owned()
            }
            1 => {
                let replaced_index = self.random_below(link.len() as u64) as usize;
                let rest_index = (replaced_index + 1).min(link.len());
                format!("{}x{}", &link[..replaced_index], &link[rest_index..])
            }
            2 => format!("run={}", random_input::field_text(&mut self.rng)),
            _ => link,
        }
    }

    /// Draws a query string, which is sometimes followed by the fragment of a shared run.
    fn random_query(&mut self) -> String {
        let query = self.pick(&QUERIES);
        if self.one_in(4) { format!("{query}#{}", self.random_link()) } else { query.to_owned() }
    }

    /// Draws a step that restricts the storage quota or tampers with the saved runs.
    fn random_storage_step(&mut self) -> Step {
        match self.random_below(10) {
            0 => Step::Quota(20_000),
            1 => Step::Quota(0),
            _ => Step::Storage(self.pick(&STORAGE_ACTIONS).to_owned()),
        }
    }

    /// Draws a point, in percent of the window's width and height.
    fn random_point(&mut self) -> (u32, u32) {
        (self.random_percent(), self.random_percent())
    }

    fn random_percent(&mut self) -> u32 {
        self.rng.range(0..=100) as u32
    }

    /// Returns true with a probability of one in `odds`.
    fn one_in(&mut self, odds: u64) -> bool {
        self.random_below(odds) == 0
    }

    /// Draws a number in `0..end`, or 0 if that range is empty.
    fn random_below(&mut self, end: u64) -> u64 {
        self.rng.range(0..=end.saturating_sub(1))
    }

    /// Picks a random item of a slice, which must not be empty.
    fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.random_below(items.len() as u64) as usize]
    }
}

fn click_button(name: &str) -> Step {
    Step::Click { role: "button".to_owned(), name: name.to_owned(), nth: 0, part: CENTER_PERCENT }
}

/// Returns the step that clicks the timeline at this percentage of its width.
pub fn click_timeline_at(percent: u32) -> Step {
    Step::Click { role: "slider".to_owned(), name: "Timeline".to_owned(), nth: 0, part: percent }
}
