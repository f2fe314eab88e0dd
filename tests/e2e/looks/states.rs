//! Checks every state of the page on every screen, in one visit per run: nothing overlaps or is cut
//! off, the stage keeps its room, font sizes and radii come from the tokens, axe finds nothing, and
//! the screenshots match. The small sweep takes only some of the pairs (`Screen::takes`).

use std::fmt::Write as _;
use std::time::Duration;

use driver::states::{DisplayMode, Run, State, find_problems_in_states};
use driver::{ColorScheme, Outcome, Page, Window, stories};
use test_support::sweep;
use thirtyfour::error::WebDriverResult;

use super::axe::{Axe, FAULTS, reset_color_scheme, set_color_scheme};
use super::screens::{FRAMES, LARGE_WITH_ALL, SMALL, Screen, WIDE, WITH_ALL};
use super::{MEASURE, pictures};

/// JavaScript that lists the font sizes and radii that aren't tokens.
const STRAY_SIZES: &str = include_str!("tokens.js");

const FULLEST_STATE: &str = "all that can be wrong";

/// Finds the part of the page that a state adds, or the whole page if nothing is open.
const PART: &str = "const part = shown => shown.matches('.card, .chip-broken') ? document
    : shown.closest('dialog, [popover], .menu, .fault-card, .controls, .request, .request-bar, \
        .tabs, .guide, .workbench, main') ?? document;";

#[tokio::test]
async fn known_states_look_right_on_all_screens() -> Outcome {
    look_at(&[Run::History], &[&WIDE, &SMALL], true).await
}

#[tokio::test]
async fn known_states_look_right_where_something_is_wrong() -> Outcome {
    look_at(&[Run::Parted, Run::Broken, Run::All], &[&WIDE, &SMALL], true).await?;
    look_at(&[Run::Unordered, Run::Famous], &[&WITH_ALL], false).await
}

#[tokio::test]
async fn known_states_look_right_in_the_past_and_on_branches() -> Outcome {
    look_at(&[Run::Branches], &[&WIDE, &SMALL], true).await?;
    look_at(&[Run::Past], &[&WITH_ALL], false).await
}

#[tokio::test]
async fn known_states_look_right_in_the_course() -> Outcome {
    use Run::{After, Answered, Challenge, Disturbed, Lesson, Question, Solved, Tour};
    let runs = [Lesson, Question, Answered, After, Challenge, Disturbed, Tour];
    look_at(&runs, &[&WIDE, &SMALL], false).await?;
    look_at(&[Solved], &[&WITH_ALL], false).await
}

#[tokio::test]
async fn known_states_look_right_in_a_stage_of_build_it() -> Outcome {
    look_at(&[Run::Hinted, Run::Failed, Run::Passed], &[&WIDE, &SMALL], false).await
}

#[tokio::test]
async fn known_states_look_right_with_other_protocols() -> Outcome {
    look_at(&[Run::Paxos, Run::LastLesson], &[&WIDE, &SMALL], false).await
}

#[tokio::test]
async fn known_states_look_right_in_practice() -> Outcome {
    look_at(&[Run::PracticeMessage, Run::PracticeLogs], &[&WIDE, &SMALL], false).await
}

#[tokio::test]
async fn known_states_look_right_at_the_desk() -> Outcome {
    look_at(&[Run::Desk], &[&WIDE, &SMALL], false).await
}

#[tokio::test]
async fn known_states_look_right_in_clusters_of_any_size() -> Outcome {
    use Run::{Begin, Election, FiftyOne, Leader, Snapshot, TwentyFive};
    let runs = [Begin, Leader, Election, Snapshot, TwentyFive, FiftyOne];
    look_at(&runs, &[&[LARGE_WITH_ALL]], false).await
}

/// Opens the page on these runs, and judges all that can be open on these screens, and in frames if
/// wanted.
async fn look_at(runs: &[Run], screens: &[&[Screen]], in_frames: bool) -> Outcome {
    /// Generous, for a slow machine.
    const TIMEOUT: Duration = Duration::from_secs(240);
    let axe = Axe::new();
    Window::LAPTOP
        .with_site(async |page| {
            page.driver().set_script_timeout(TIMEOUT).await?;
            let mut wrong = String::new();
            for &run in runs {
                run.open(page).await?;
                if screens.iter().any(|screens| is_with_all(screens)) {
                    wrong += &pictures::compare(page, run).await?;
                }
                if pictures::are_accepted() {
                    continue;
                }
                axe.enter(page).await?;
                let looking = look_on_each(page, run, screens);
                wrong += &page.without_accessibility_tree(looking).await?;
                if in_frames && FRAMES.iter().any(|screen| screen.takes(run)) {
                    wrong += &look_into_frames(page, run).await?;
                }
            }
            assert!(wrong.is_empty(), "{wrong}");
            Ok(())
        })
        .await
}

/// Whether this visit is the one that compares the pictures.
fn is_with_all(screens: &[Screen]) -> bool {
    screens.iter().any(|screen| screen.name == LARGE_WITH_ALL.name)
}

async fn look_on_each(page: &Page, run: Run, screens: &[&[Screen]]) -> WebDriverResult<String> {
    let mut wrong = String::new();
    for screen in screens.iter().copied().flatten().filter(|screen| screen.takes(run)) {
        wrong += &look(page, run, screen).await?;
    }
    Ok(wrong)
}

/// The problems on this screen, a line for each state.
async fn look(page: &Page, run: Run, screen: &Screen) -> WebDriverResult<String> {
    page.resize(screen.size.0, screen.size.1).await?;
    let states = screen.states(run);
    let (with_axe, layout_only): (Vec<_>, Vec<_>) =
        states.iter().partition(|state| needs_axe(screen, state));
    let measure = measure_function(screen);
    let mut wrong = problems_in(page, screen, &layout_only, &measure).await?;
    if with_axe.is_empty() {
        return Ok(wrong);
    }
    let all = format!(
        "(() => {{
            const measure = {measure};
            {FAULTS} {PART}
            return async shown => [...measure(), ...await faults(part(shown))];
        }})()"
    );
    wrong += &problems_in(page, screen, &with_axe, &all).await?;
    let in_the_dark: Vec<_> = with_axe.into_iter().filter(|state| needs_dark(state)).collect();
    if in_the_dark.is_empty() {
        return Ok(wrong);
    }
    set_color_scheme(page, ColorScheme::Dark).await?;
    let dark = format!("(() => {{ {FAULTS} {PART} return shown => contrast(part(shown)); }})()");
    wrong += &problems_in(page, screen, &in_the_dark, &dark)
        .await?
        .replace(" with ", " in the dark with ");
    reset_color_scheme(page).await?;
    Ok(wrong)
}

/// JavaScript that lists the problems with the layout and, except on a projector, with the font
/// sizes and radii.
fn measure_function(screen: &Screen) -> String {
    let layout = format!("({MEASURE})({})", screen.least());
    if screen.shown == DisplayMode::Projector {
        return format!("() => {layout}");
    }
    format!("() => [...{layout}, ...({STRAY_SIZES})()]")
}

/// Whether axe checks this state on this screen: every state on one screen, and on others only
/// those that look different there.
fn needs_axe(screen: &Screen, state: &State) -> bool {
    const BASE_STATES: [&str; 10] = [
        "nothing",
        "partition",
        "a lesson",
        "a challenge",
        "a famous run",
        FULLEST_STATE,
        "a failed stage",
        "the desk",
        "a question on Paxos",
        "the comparison",
    ];
    const SHEETS: [&str; 3] = ["the controls", "the request form", "events"];
    let is_base = sweep::size(&[FULLEST_STATE][..], &BASE_STATES).contains(&state.name);
    match screen.name {
        "large study" => true,
        "phone, study" => is_base || SHEETS.contains(&state.name),
        "large projector" | "embed with all parts" => is_base,
        _ => false,
    }
}

/// Whether axe also checks the contrast in the dark. All states share one palette, so the small
/// sweep takes those that use most of it.
fn needs_dark(state: &State) -> bool {
    const COLORFUL: [&str; 7] = [
        FULLEST_STATE,
        "partition",
        "logs",
        "an outcome",
        "a failed stage",
        "the desk",
        "practice feedback",
    ];
    sweep::is_full() || COLORFUL.contains(&state.name)
}

async fn problems_in(
    page: &Page,
    screen: &Screen,
    states: &[&State],
    function: &str,
) -> WebDriverResult<String> {
    /// Few enough that a slow machine finishes before the driver's script timeout.
    const AT_ONCE: usize = 10;
    let mut wrong = String::new();
    for states in states.chunks(AT_ONCE) {
        for (name, faults) in find_problems_in_states(page, screen.shown, states, function).await? {
            let (width, height) = screen.size;
            // Writing to a `String` never fails.
            let _ = writeln!(wrong, "\n{} ({width}x{height}) with {name}:", screen.name);
            faults.iter().for_each(|fault| wrong += &format!("    {fault}\n"));
        }
    }
    Ok(wrong)
}

/// The same run in frames of another page, by a link to it.
async fn look_into_frames(page: &Page, run: Run) -> WebDriverResult<String> {
    page.resize(1440, 900).await?;
    let (link, ..) = stories::read_share_dialog(page).await?;
    let mut wrong = String::new();
    for screen in &FRAMES {
        let DisplayMode::Embedded(parts) = screen.shown else { continue };
        run.open_embedded(page, parts, &link).await?;
        Axe::new().enter(page).await?;
        wrong += &look(page, run, screen).await?;
    }
    Ok(wrong)
}
