//! Checks every state of the page on every screen, in one visit per run: nothing overlaps or is cut
//! off, the stage keeps its room, font sizes and radii come from the tokens, axe finds nothing, and
//! the screenshots match. The small sweep takes only some of the pairs (`Screen::includes_run`).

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

/// Whether a run is also checked as an embedded page.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Embeds {
    Check,
    Skip,
}

#[tokio::test]
async fn known_states_look_right_on_all_screens() -> Outcome {
    assert_states_look_right(&[Run::History], &[&WIDE, &SMALL], Embeds::Check).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn known_states_look_right_with_faults_and_violations() -> Outcome {
    assert_states_look_right(
        &[Run::Parted, Run::Broken, Run::All],
        &[&WIDE, &SMALL],
        Embeds::Check,
    )
    .await?;
    assert_states_look_right(&[Run::Unordered, Run::Famous], &[&WITH_ALL], Embeds::Skip).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn known_states_look_right_in_the_past_and_on_branches() -> Outcome {
    assert_states_look_right(&[Run::Branches], &[&WIDE, &SMALL], Embeds::Check).await?;
    assert_states_look_right(&[Run::Past], &[&WITH_ALL], Embeds::Skip).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn known_states_look_right_in_the_course() -> Outcome {
    use Run::{After, Answered, Challenge, Disturbed, Lesson, Question, Solved, Tour};
    let runs = [Lesson, Question, Answered, After, Challenge, Disturbed, Tour];
    assert_states_look_right(&runs, &[&WIDE, &SMALL], Embeds::Skip).await?;
    assert_states_look_right(&[Solved], &[&WITH_ALL], Embeds::Skip).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn known_states_look_right_in_an_exercise() -> Outcome {
    assert_states_look_right(
        &[Run::Hinted, Run::Failed, Run::Passed],
        &[&WIDE, &SMALL],
        Embeds::Skip,
    )
    .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn known_states_look_right_with_other_protocols() -> Outcome {
    assert_states_look_right(&[Run::Paxos, Run::LastLesson], &[&WIDE, &SMALL], Embeds::Skip).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn known_states_look_right_in_practice() -> Outcome {
    assert_states_look_right(
        &[Run::PracticeMessage, Run::PracticeLogs],
        &[&WIDE, &SMALL],
        Embeds::Skip,
    )
    .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn known_states_look_right_in_the_gradebook() -> Outcome {
    assert_states_look_right(&[Run::Desk], &[&WIDE, &SMALL], Embeds::Skip).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn known_states_look_right_in_clusters_of_any_size() -> Outcome {
    use Run::{Begin, Election, FiftyOne, Leader, Snapshot, TwentyFive};
    let runs = [Begin, Leader, Election, Snapshot, TwentyFive, FiftyOne];
    assert_states_look_right(&runs, &[&[LARGE_WITH_ALL]], Embeds::Skip).await
}

/// Opens each run, and checks the layout, accessibility, and screenshots of its states on
/// `screens`.
async fn assert_states_look_right(runs: &[Run], screens: &[&[Screen]], embeds: Embeds) -> Outcome {
    /// Generous, for a slow machine.
    const TIMEOUT: Duration = Duration::from_secs(240);
    let axe = Axe::new();
    Window::LAPTOP
        .with_site(async |page| {
            page.driver().set_script_timeout(TIMEOUT).await?;
            let mut problems = String::new();
            for &run in runs {
                run.open(page).await?;
                if screens.iter().any(|screens| includes_screenshot_screen(screens)) {
                    problems += &pictures::compare(page, run).await?;
                }
                if pictures::are_accepted() {
                    continue;
                }
                axe.inject(page).await?;
                let check = problems_on_screens(page, run, screens);
                problems += &page.without_accessibility_tree(check).await?;
                if embeds == Embeds::Check && FRAMES.iter().any(|screen| screen.includes_run(run)) {
                    problems += &problems_when_embedded(page, run).await?;
                }
            }
            assert!(problems.is_empty(), "{problems}");
            Ok(())
        })
        .await
}

/// Whether `screens` has the one on which screenshots are compared.
fn includes_screenshot_screen(screens: &[Screen]) -> bool {
    screens.iter().any(|screen| screen.name == LARGE_WITH_ALL.name)
}

async fn problems_on_screens(
    page: &Page,
    run: Run,
    screens: &[&[Screen]],
) -> WebDriverResult<String> {
    let mut problems = String::new();
    for screen in screens.iter().copied().flatten().filter(|screen| screen.includes_run(run)) {
        problems += &problems_on_screen(page, run, screen).await?;
    }
    Ok(problems)
}

/// The problems on this screen, a line for each state.
async fn problems_on_screen(page: &Page, run: Run, screen: &Screen) -> WebDriverResult<String> {
    page.resize(screen.size.0, screen.size.1).await?;
    let states = screen.states(run);
    let (with_axe, layout_only): (Vec<_>, Vec<_>) =
        states.iter().partition(|state| needs_axe(screen, state));
    let measure = measure_function(screen);
    let mut problems = problems_in_states(page, screen, &layout_only, &measure).await?;
    if with_axe.is_empty() {
        return Ok(problems);
    }
    let all = format!(
        "(() => {{
            const measure = {measure};
            {FAULTS} {PART}
            return async shown => [...measure(), ...await faults(part(shown))];
        }})()"
    );
    problems += &problems_in_states(page, screen, &with_axe, &all).await?;
    let in_the_dark: Vec<_> = with_axe.into_iter().filter(|state| needs_dark(state)).collect();
    if in_the_dark.is_empty() {
        return Ok(problems);
    }
    set_color_scheme(page, ColorScheme::Dark).await?;
    let dark = format!("(() => {{ {FAULTS} {PART} return shown => contrast(part(shown)); }})()");
    problems += &problems_in_states(page, screen, &in_the_dark, &dark)
        .await?
        .replace(" with ", " in the dark with ");
    reset_color_scheme(page).await?;
    Ok(problems)
}

/// JavaScript that lists the problems with the layout and, except on a projector, with the font
/// sizes and radii.
fn measure_function(screen: &Screen) -> String {
    let layout = format!("({MEASURE})({})", screen.min_cluster_view_share());
    if screen.mode == DisplayMode::Projector {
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

async fn problems_in_states(
    page: &Page,
    screen: &Screen,
    states: &[&State],
    function: &str,
) -> WebDriverResult<String> {
    /// Few enough that a slow machine finishes before the driver's script timeout.
    const AT_ONCE: usize = 10;
    let mut problems = String::new();
    for states in states.chunks(AT_ONCE) {
        for (name, faults) in find_problems_in_states(page, screen.mode, states, function).await? {
            let (width, height) = screen.size;
            // Writing to a `String` never fails.
            let _ = writeln!(problems, "\n{} ({width}x{height}) with {name}:", screen.name);
            faults.iter().for_each(|fault| problems += &format!("    {fault}\n"));
        }
    }
    Ok(problems)
}

/// Reopens the run from its shared link as an embedded page, and reports the problems there.
async fn problems_when_embedded(page: &Page, run: Run) -> WebDriverResult<String> {
    page.resize(1440, 900).await?;
    let (link, ..) = stories::read_share_dialog(page).await?;
    let mut problems = String::new();
    for screen in &FRAMES {
        let DisplayMode::Embedded(parts) = screen.mode else { continue };
        run.open_embedded(page, parts, &link).await?;
        Axe::new().inject(page).await?;
        problems += &problems_on_screen(page, run, screen).await?;
    }
    Ok(problems)
}
