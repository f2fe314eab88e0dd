//! A table of the page's known states, for the tests of layout, accessibility and appearance
//! (`tests/e2e/looks`), and for screenshots (`tests/bench/screenshots.rs`).
//!
//! Each state belongs to a [`Run`]. The page is opened once for each of these, and then shows its
//! states one after the other.

mod course;
mod runs;

use serde_json::{Value, json};
use thirtyfour::error::WebDriverResult;

use crate::chromium::Scheme;
use crate::page::Page;

pub use course::{TEST, built, class_table, link_of};
pub use runs::{Run, broken_link, broken_run};

/// A state of the page, such as an open dialog.
#[derive(Clone, Copy, Debug)]
pub struct State {
    /// The name of its pictures, with `-` for each space.
    pub name: &'static str,
    pub run: Run,
    /// JavaScript that opens the state, using the helpers in `show.js`.
    go: &'static str,
    /// A selector that is visible in this state.
    shows: &'static str,
}

const fn of(run: Run, name: &'static str, go: &'static str, shows: &'static str) -> State {
    State { name, run, go, shows }
}

const fn open(name: &'static str, go: &'static str, shows: &'static str) -> State {
    of(Run::History, name, go, shows)
}

/// A state with nothing open.
const fn plain(run: Run, name: &'static str, shows: &'static str) -> State {
    of(run, name, "", shows)
}

pub const STATES: &[State] = &[
    plain(Run::Begin, "begin", ".card"),
    of(Run::Begin, "nothing compared", "press('y')", ".split-view-invitation"),
    plain(Run::Leader, "leader", ".card[data-role=leader]"),
    plain(Run::Election, "election", ".card[data-role=candidate]"),
    plain(Run::Write, "write", ".card"),
    plain(Run::Parted, "partition", ".card[data-side=B]"),
    of(Run::Parted, "the data of a partition", "press('K')", ".data"),
    of(Run::Parted, "matrix", "press('w')", ".matrix"),
    of(
        Run::Parted,
        "a dead and a paused node",
        "await until(() => one('#card-5'));
        named('Kill n4')?.click(); press('p', one('#card-5[data-status=running]'));
        await frames(2)",
        ".card[data-status=paused]",
    ),
    of(
        Run::Leader,
        "the blackboard",
        "press('w'); await pressNamed('Figure 8 (c)')",
        ".board-answer select",
    ),
    plain(Run::Walls, "walls", ".card[data-side=B]"),
    plain(Run::Snapshot, "snapshot", ".card"),
    of(Run::Past, "past", "await repeat(80, () => press(','))", ".transport[data-past]"),
    plain(Run::Console, "console", ".console"),
    plain(Run::Three, "three", ".card"),
    plain(Run::Seven, "seven", ".card"),
    plain(Run::TwentyFive, "twentyfive", ".card"),
    plain(Run::FiftyOne, "fiftyone", ".card"),
    // Violations.
    of(Run::Unordered, "unordered", "press('o')", ".clients"),
    plain(Run::Broken, "a broken property", ".chip-broken"),
    of(
        Run::Broken,
        "why it is broken",
        "press('j'); await pressNamed('Why is leader-completeness violated?')",
        ".reason",
    ),
    of(
        Run::Broken,
        "the turning point",
        "press('j'); await pressNamed('Find when it became unavoidable: leader-completeness')",
        ".transport[data-past]",
    ),
    of(
        Run::Broken,
        "why a term is so",
        "press('i'); await until(() => one('.why')); one('.why').click()",
        ".reason",
    ),
    plain(Run::All, "all that can be wrong", ".chip-broken"),
    of(Run::Famous, "a famous run", "press('y')", ".onlooker"),
    // The course.
    plain(Run::Lesson, "a lesson", ".guide"),
    of(Run::Lesson, "the glossary", "await pressNamed('Glossary')", ":popover-open"),
    plain(Run::Question, "a question", ".answers"),
    plain(Run::Answered, "an outcome", ".guide-outcome b"),
    of(Run::Answered, "what happened", "await pressNamed('What happened')", ":popover-open"),
    plain(Run::After, "what to remember", ".guide-onward"),
    plain(Run::Challenge, "a challenge", ".goals"),
    of(Run::Challenge, "what may be done", "await pressNamed('Allowed actions')", ":popover-open"),
    of(
        Run::Challenge,
        "whether to show the solution",
        "if (!isShown('[aria-label=\"Show the solution?\"]')) await pressNamed('Show the \
         solution')",
        "[aria-label='Show the solution?']",
    ),
    plain(Run::Solved, "a solved challenge", ".solved-sign"),
    of(Run::Solved, "a solution to hand in", "await pressNamed('Hand in…')", ".homework[open]"),
    plain(Run::Disturbed, "a disturbed lesson", ".guide-trouble"),
    plain(Run::Tour, "the tour", ".guide"),
    // Practice.
    of(Run::PracticeLogs, "the practice menu", "await practice()", ".practice-kinds"),
    of(
        Run::PracticeLogs,
        "a practice problem",
        "await practice(); await pressNamed('Continue')",
        ".practice-logs",
    ),
    of(
        Run::PracticeMessage,
        "practice feedback",
        "await practice(); await pressNamed('Continue'); await until(() => one('.practice-logs'));
            click('.practice-logs input'); click('.practice .segment input');
            named('Check answer')?.click()",
        "#practice-feedback",
    ),
    // Build it.
    of(Run::Hinted, "a stage", "named('No, keep trying')?.click()", ".workbench-task .hints p"),
    of(
        Run::Hinted,
        "whether to show the solution of a stage",
        "await pressNamed('Solution…')",
        ".workbench [aria-label='Show the solution?']",
    ),
    plain(Run::Failed, "a failed stage", ".workbench-report[data-tone=fault]"),
    plain(Run::Passed, "a passed stage", ".workbench-report[data-tone=good]"),
    of(Run::Passed, "a program to hand in", "await pressNamed('Hand in…')", "#answer-link"),
    // The other protocols.
    plain(Run::Paxos, "a question on Paxos", ".answers"),
    plain(Run::LastLesson, "the end of the last lesson", ".guide-onward"),
    of(
        Run::LastLesson,
        "the comparison",
        "click('.guide-onward .primary')",
        ".protocols tr:last-child td:nth-last-child(2) .result",
    ),
    // The teacher's tools.
    of(Run::Desk, "the desk", "await teach('Grade submissions')", ".desk-students"),
    of(
        Run::Desk,
        "an assignment to give",
        "await teach('Make an assignment'); await until(() => isShown('.homework-offer'));
            if (!one('#assignment-link'))
                [...document.querySelectorAll('.homework-offer input')]
                    .slice(-2).forEach(it => it.click())",
        "#assignment-link",
    ),
    of(
        Run::Desk,
        "prepared questions",
        "click('#lessons'); await pressNamed('Class…');
            await until(() => isShown('.class-prepared'));
            one('.class-prepared details').open = true;
            write('.class-prepared textarea',
                one('.class-prepared pre').textContent
                    + '\\n\\nWas today too fast?\\n- Yes\\n- No')",
        ".class-prepared li",
    ),
    of(Run::Desk, "sheets to print", "await teach('Printable worksheets')", "[open] #sheets-title"),
    // Two branches, and a pinned instant.
    plain(Run::Branches, "two branches", ".card"),
    of(
        Run::Branches,
        "side by side",
        "press('y'); await until(() => one('.onlooker, .split-view-invitation button')); \
         click('.split-view-invitation button')",
        ".split-view .onlooker",
    ),
    of(Run::Branches, "difference", "press('D')", ".differences .difference"),
    of(
        Run::Branches,
        "branches compared",
        "press('b'); await until(() => one('.branch-row [aria-pressed]'));
            if (!one('.comparison')) click('.branch-row [aria-pressed=false]')",
        ".comparison",
    ),
    open("nothing", "", ".card"),
    open("the past", "press(','); await frames(1); press(',')", ".card"),
    // Views.
    open("data", "press('K')", ".data"),
    open("logs", "press('w')", ".matrix"),
    open("charts", "press('C')", ".charts"),
    open("spacetime", "press('d')", ".spacetime"),
    open("clients", "press('o')", ".clients"),
    open("rules", "press('x')", ".laboratory"),
    open(
        "a rule and the search options",
        "press('x'); await until(() => one('.rule details'));
            one('.rule details').open = true;
            if (named('Search options').ariaExpanded !== 'true') named('Search options').click()",
        ".rule details[open]",
    ),
    // Tabs.
    open("inspector", "click('#card-3 .card-name'); press('i')", ".inspector"),
    open("verdicts", "press('j')", ".verdicts"),
    open("requests", "press('e'); await pressNamed('Requests')", "#panel-requests"),
    open("an empty console", "press('c')", ".console"),
    open("branches", "press('b')", ".branches"),
    open("events", "press('e')", ".event-list"),
    open(
        "events that are searched",
        "press('e'); await until(() => one('.events input')); write('#event-search', 'entry')",
        ".event-list",
    ),
    // Sheets.
    open("the controls", "if (isShown('.sheet-button')) named('Faults').click()", ".controls"),
    open("the request form", "press('k')", "[data-request] > .request-bar"),
    open(
        "all of the bar for requests",
        "press('k'); await until(() => isShown('#key')); if (!isShown('#node')) \
         click('.request-more')",
        "#node",
    ),
    // On the stage.
    open("an explanation", "click('#card-1 .card-term')", ".explanation"),
    open("the menu of n1", "click('#more-1')", ".menu"),
    open("the menu of n2", "click('#more-2')", ".menu"),
    open("the menu of n3", "click('#more-3')", ".menu"),
    open(
        "the links of n1",
        "click('#more-1'); await frames(2); item('Network links')?.click()",
        ".link-list",
    ),
    open(
        "a link",
        "click('#more-1'); await frames(2); item('Network links')?.click();
            await frames(2); click('.link-list button')",
        ".fault-card",
    ),
    open("the messages", "press('m')", ".message-list"),
    open(
        "a message",
        "press('m'); await frames(2); click('.message-list .menu-item')",
        ".fault-card",
    ),
    // Dialogs.
    open("help", "press('?')", "dialog[open] .legend"),
    open(
        "the shortcuts",
        "press('?'); await until(() => isShown('.legend')); click('#dialog-tab-1')",
        "dialog[open] .keys",
    ),
    open("share", "press('s')", ".share[open]"),
    open("runs", "press('r')", ".runs[open]"),
    open(
        "exports",
        "press('r'); await until(() => isShown('.runs')); one('.save-as').open = true",
        ".save-as li",
    ),
    open(
        "the qr code",
        "press('s'); await until(() => isShown('.share')); named('Show QR code').click()",
        ".code[open] svg",
    ),
    open(
        "settings",
        "press('S'); await until(() => isShown('.settings')); one('.own-keys').open = true",
        ".own-keys li",
    ),
    open(
        "what is said of a shared run",
        "press('s'); await until(() => isShown('.share')); one('.introduction').open = true",
        ".introduction textarea",
    ),
    open("commands", "press(':')", ".commands[open]"),
    open(
        "a frame for another page",
        "press('s'); await until(() => isShown('.share')); named('Embed…').click()",
        ".embed[open] iframe",
    ),
    open("new cluster", "named('New cluster (Faults drawer)')?.click()", "dialog[open] form"),
    open("the lessons", "click('#lessons')", ".contents[open]"),
    open(
        "explore",
        "click('#lessons'); await until(() => isShown('.contents')); named('Explore \
         more…').click()",
        ".explore[open] .thumbnail svg",
    ),
    open("projector", "", ".card"),
    open("the spotlight", "press('l')", ".spotlight:not([hidden])"),
    open("no spotlight", "press('l')", ".card"),
];

/// The state with this name. Panics if there is none.
pub fn state(name: &str) -> &'static State {
    STATES.iter().find(|state| state.name == name).unwrap_or_else(|| panic!("no state {name:?}"))
}

/// The page's display mode. It can't be chosen when the page is embedded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DisplayMode {
    Watch,
    Play,
    Study,
    /// `Study` with large letters.
    Large,
    Projector,
    /// Embedded in another page, with these parts.
    Frame(&'static str),
}

impl DisplayMode {
    fn wanted(self) -> Value {
        let mode = match self {
            Self::Frame(_) => None,
            Self::Watch | Self::Projector => Some("watch"),
            Self::Play => Some("play"),
            Self::Study | Self::Large => Some("study"),
        };
        json!({ "mode": mode, "projector": self == Self::Projector, "large": self == Self::Large })
    }
}

impl State {
    /// Brings a page that was opened on the state's run into this state, and leaves it there.
    pub async fn show(&self, page: &Page, shown: DisplayMode) -> WebDriverResult<()> {
        let faults = sweep(page, Some(shown), &[self], "() => []", true).await?;
        assert!(faults.is_empty(), "{faults:?}");
        Ok(())
    }

    /// The file name of this state's screenshot.
    pub fn picture(&self, size: Size, scheme: Scheme) -> String {
        picture(&self.name.replace(' ', "-"), size, scheme)
    }
}

/// The file name of a screenshot.
pub fn picture(name: &str, (width, height): Size, scheme: Scheme) -> String {
    format!("{name}-{width}x{height}-{}.png", format!("{scheme:?}").to_lowercase())
}

/// Shows these states of a run one after the other, and calls the JavaScript `function` with the
/// visible element of each. The function returns a list of problems.
pub async fn judge(
    page: &Page,
    shown: DisplayMode,
    states: &[&State],
    function: &str,
) -> WebDriverResult<Vec<(String, Vec<String>)>> {
    sweep(page, Some(shown), states, function, false).await
}

/// Without `shown`, the display mode stays as it is.
async fn sweep(
    page: &Page,
    shown: Option<DisplayMode>,
    states: &[&State],
    function: &str,
    stays: bool,
) -> WebDriverResult<Vec<(String, Vec<String>)>> {
    let state = |state: &&State| {
        let State { name, go, shows, .. } = state;
        let opens = !go.is_empty();
        format!(
            "{{ name: {name:?}, opens: {opens}, shows: {shows:?}, go: async () => {{ {go} }} }},"
        )
    };
    let states: String = states.iter().map(state).collect();
    let script = format!(
        "const judge = {function};\n{}\nconst done = [...arguments].pop();
        all([{states}], ...arguments).then(done, problem => done([['all', [String(problem)]]]));",
        include_str!("show.js")
    );
    let arguments = vec![json!(shown.map(DisplayMode::wanted)), json!(stays)];
    page.driver().execute_async(&script, arguments).await?.convert()
}

/// A screen size, in CSS pixels.
pub type Size = (u32, u32);

/// Shows the page at this size, and waits for the frames to measure, lay out and paint.
pub async fn fit(page: &Page, (width, height): Size) -> WebDriverResult<()> {
    /// Cards glide to their places when a partition begins or ends.
    const GLIDED: &str = "const glides = document.getAnimations()
        .filter(it => it.transitionProperty === 'translate');
        Promise.allSettled(glides.map(it => it.finished)).then(() => arguments[0]());";
    page.resize(width, height).await?;
    frames(page, 5).await?;
    page.driver().execute_async(GLIDED, Vec::new()).await.map(drop)
}

/// Shows the page in this scheme. The canvas checks for a new scheme every 30 frames; animations
/// are over by then.
pub async fn paint(page: &Page, scheme: Scheme) -> WebDriverResult<()> {
    page.media(scheme, true).await?;
    frames(page, 35).await
}

/// The clock of a paused cluster. It is painted up to two frames after the pause.
pub async fn paused_time(page: &Page) -> WebDriverResult<String> {
    frames(page, 3).await?;
    page.text("timer", "Cluster time").await
}

/// Waits until the page has drawn this many frames.
pub async fn frames(page: &Page, frames: u32) -> WebDriverResult<()> {
    let script = "const [frames, done] = arguments;
        const next = left => left ? requestAnimationFrame(() => next(left - 1)) : done();
        document.fonts.ready.then(() => next(frames));";
    page.driver().execute_async(script, vec![json!(frames)]).await.map(drop)
}
