//! Brings the app into known states, for the tests of layout, accessibility, and appearance
//! (`tests/e2e/looks`) and for screenshots (`tests/bench/screenshots.rs`).
//!
//! Each [`State`] in [`STATES`] belongs to a [`Run`]. A test opens the page once for each run, and
//! then shows that run's states one after the other.

mod course;
mod runs;
mod setup;
mod table;
mod violations;

use serde_json::{Value, json};
use thirtyfour::error::WebDriverResult;

use crate::chromium::ColorScheme;
use crate::page::Page;

pub use course::{RUN_TESTS_LABEL, exercise_submission, sample_submissions_csv, submission_link};
pub use runs::Run;
pub use table::STATES;
pub use violations::{link_to_run_with_violation, run_with_violation};

/// A width and a height, in CSS pixels.
pub type WindowSize = (u32, u32);

/// A state of the page, such as an open dialog.
#[derive(Clone, Copy, Debug)]
pub struct State {
    /// The name by which tests refer to the state. It's also part of its screenshots' file names.
    pub name: &'static str,
    pub run: Run,
    /// JavaScript that opens the state, using the helpers in `show.js`.
    script: &'static str,
    /// A CSS selector for an element that's visible in this state.
    selector: &'static str,
}

/// Returns the state with this name. Panics if there is none.
pub fn state_named(name: &str) -> &'static State {
    STATES.iter().find(|state| state.name == name).unwrap_or_else(|| panic!("no state {name:?}"))
}

/// How the app is displayed: in one of its modes, or embedded in another page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DisplayMode {
    Watch,
    Play,
    Study,
    /// `Study` with large text.
    LargeText,
    Projector,
    /// Embedded in another page, with this comma-separated list of parts.
    Embedded(&'static str),
}

impl DisplayMode {
    /// Returns the argument for `setDisplayMode` in `show.js`.
    fn to_json(self) -> Value {
        let mode = match self {
            Self::Embedded(_) => None,
            Self::Watch | Self::Projector => Some("watch"),
            Self::Play => Some("play"),
            Self::Study | Self::LargeText => Some("study"),
        };
        json!({ "mode": mode, "projector": self == Self::Projector, "large": self == Self::LargeText })
    }
}

impl State {
    /// Brings the page into this state and leaves it there. The state's run must already be open.
    /// Panics if the state doesn't appear.
    pub async fn show(&self, page: &Page, display: DisplayMode) -> WebDriverResult<()> {
        let problems = self.enter(page, Some(display)).await?;
        assert!(problems.is_empty(), "{problems:?}");
        Ok(())
    }

    /// Runs the state's script, and returns the problems that kept the state from appearing.
    async fn enter(
        &self,
        page: &Page,
        display: Option<DisplayMode>,
    ) -> WebDriverResult<Vec<(String, Vec<String>)>> {
        let no_check = "() => []";
        let leaves_open = true;
        visit_states(page, display, &[self], no_check, leaves_open).await
    }

    /// Returns the file name of this state's screenshot.
    pub fn screenshot_name(&self, size: WindowSize, scheme: ColorScheme) -> String {
        screenshot_name(&self.name.replace(' ', "-"), size, scheme)
    }
}

/// Returns a screenshot's file name, such as `leader-1440x900-dark.png`.
pub fn screenshot_name(name: &str, (width, height): WindowSize, scheme: ColorScheme) -> String {
    let scheme_name = format!("{scheme:?}").to_lowercase();
    format!("{name}-{width}x{height}-{scheme_name}.png")
}

/// Shows these states of the open run one after the other, and passes the visible element of each
/// to `check_js`, a JavaScript function that returns a list of problems. Returns the name and the
/// problems of each state that has any.
pub async fn find_problems_in_states(
    page: &Page,
    display: DisplayMode,
    states: &[&State],
    check_js: &str,
) -> WebDriverResult<Vec<(String, Vec<String>)>> {
    let leaves_open = false;
    visit_states(page, Some(display), states, check_js, leaves_open).await
}

/// Opens and checks each state in a single script (see `show.js`), and returns the problems by
/// state name. If `display` is `None`, the display mode doesn't change. With `leaves_open`, the
/// page stays in the last state.
async fn visit_states(
    page: &Page,
    display: Option<DisplayMode>,
    states: &[&State],
    check_js: &str,
    leaves_open: bool,
) -> WebDriverResult<Vec<(String, Vec<String>)>> {
    let helpers = include_str!("show.js");
    let state_objects: String = states.iter().map(|state| to_js_object(state) + ",").collect();
    let script = format!(
        "const judge = {check_js};\n{helpers}\nconst done = [...arguments].pop();
        visitStates([{state_objects}], ...arguments)
            .then(done, problem => done([['all', [String(problem)]]]));"
    );

    let arguments = vec![json!(display.map(DisplayMode::to_json)), json!(leaves_open)];
    page.driver().execute_async(&script, arguments).await?.convert()
}

/// Formats a state as the JavaScript object that `visitStates` in `show.js` expects.
fn to_js_object(state: &State) -> String {
    let State { name, script, selector, .. } = state;
    let has_script = !script.is_empty();
    format!(
        "{{ name: {name:?}, hasScript: {has_script}, selector: {selector:?}, \
         open: async () => {{ {script} }} }}"
    )
}

/// Resizes the window, and waits until the page has been laid out and its cards have stopped
/// moving.
pub async fn resize_and_wait_for_layout(
    page: &Page,
    (width, height): WindowSize,
) -> WebDriverResult<()> {
    // Cards slide to their places when a partition begins or ends.
    const WAIT_FOR_CARDS: &str = "const slides = document.getAnimations()
        .filter(animation => animation.transitionProperty === 'translate');
        Promise.allSettled(slides.map(slide => slide.finished)).then(() => arguments[0]());";

    page.resize(width, height).await?;
    wait_for_frames(page, 5).await?;
    page.driver().execute_async(WAIT_FOR_CARDS, Vec::new()).await.map(drop)
}

/// Switches to this color scheme with reduced motion, and waits until the page has been repainted.
pub async fn set_scheme_and_wait_for_paint(
    page: &Page,
    scheme: ColorScheme,
) -> WebDriverResult<()> {
    let reduces_motion = true;
    page.emulate_media(scheme, reduces_motion).await?;
    // The canvas checks for a new scheme only every 30 frames. Animations are over by then.
    wait_for_frames(page, 35).await
}

/// Reads the clock of a cluster that has just been paused.
pub async fn read_paused_clock(page: &Page) -> WebDriverResult<String> {
    // The final time is painted up to two frames after the pause.
    wait_for_frames(page, 3).await?;
    page.text_of("timer", "Cluster time").await
}

/// Waits until the fonts have loaded and the page has drawn `count` more frames.
pub async fn wait_for_frames(page: &Page, count: u32) -> WebDriverResult<()> {
    let script = "const [count, done] = arguments;
        const next = left => left ? requestAnimationFrame(() => next(left - 1)) : done();
        document.fonts.ready.then(() => next(count));";
    page.driver().execute_async(script, vec![json!(count)]).await.map(drop)
}
