//! One monkey session, up to its last step or first finding, and its report.

use std::path::Path;
use std::time::Duration;
use std::{fmt, fs, io};

use thirtyfour::error::WebDriverResult;
use tokio::time::{Instant, sleep, timeout};

use super::executor::{StepExecutor, is_timeout};
use super::snapshot::{Control, Finding, Kind, PageSnapshot};
use super::step::{Press, Step, StepGenerator};
use crate::page::Page;

/// The query with which every session starts.
const START_QUERY: &str = "?seed=42&paused";

/// The number of steps between two checks that the page is alive.
const LIVENESS_CHECK_STEPS: usize = 25;

/// A page that is silent for this long has hung, even on the slowest machine.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(40);

/// How long a job may run before the monkey stops it, and how long the cluster's clock may stall.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(40);
const PAUSE: Duration = Duration::from_millis(50);

/// The source of the steps: a seed, or a recorded list.
pub enum StepSource {
    Drawn { seed: u64, limit: Limit },
    Known(Vec<RecordedStep>),
}

#[derive(Clone, Copy, Debug)]
pub enum Limit {
    Steps(usize),
    /// With a time limit, the session continues after a finding.
    Time(Duration),
}

/// A step, and whether the monkey waited for rendering after it.
pub type RecordedStep = (Step, bool);

/// The steps and findings of a session.
#[derive(Clone, Debug, Default)]
pub struct Report {
    pub steps: Vec<RecordedStep>,
    /// Each finding, with the number of steps before it.
    pub findings: Vec<(usize, Finding)>,
    /// How many steps could not be done.
    pub missed: usize,
    /// The longest task in milliseconds, and after how many steps.
    pub longest: (u32, usize),
    /// How many tasks there were of more than 200 ms.
    pub over: usize,
    /// Samples of elapsed seconds, JavaScript heap (MB), WebAssembly memory (MB) and DOM elements.
    pub memory: Vec<(u64, f64, f64, u32)>,
}

struct MonkeySession<'a> {
    hands: StepExecutor<'a>,
    report: Report,
    before: Option<PageSnapshot>,
    /// Whether a step since `before` did not wait for rendering.
    was_hasty: bool,
    began: Instant,
    goes_on: bool,
    /// Whether to print the steps that could not be performed.
    tells: bool,
}

pub async fn play(page: &Page, script: &StepSource) -> WebDriverResult<Report> {
    page.driver().set_script_timeout(SILENCE_TIMEOUT).await?;
    let hands = StepExecutor::on(page, (1440, 900), START_QUERY).await?;
    let goes_on = matches!(script, StepSource::Drawn { limit: Limit::Time(_), .. });
    let tells = matches!(script, StepSource::Known(_));
    let report = Report::default();
    let mut play = MonkeySession {
        hands,
        report,
        before: None,
        was_hasty: false,
        began: Instant::now(),
        goes_on,
        tells,
    };
    play.see(None, true).await?;
    match script {
        StepSource::Known(steps) => {
            for (step, waits) in steps {
                if play.is_over() {
                    break;
                }
                play.step(step.clone(), *waits).await?;
            }
            play.hands.picture(&super::file("monkey-end.png")).await?;
        }
        StepSource::Drawn { seed, limit } => {
            let mut drawer = StepGenerator::new(*seed);
            while !play.is_over() && !play.reached(*limit) {
                let Some(look) = play.before.clone() else {
                    play.see(None, true).await?;
                    sleep(PAUSE).await;
                    continue;
                };
                let (step, waits) = drawer.draw(&look);
                play.step(step, waits).await?;
            }
        }
    }
    Ok(play.report)
}

impl MonkeySession<'_> {
    fn is_over(&self) -> bool {
        !self.goes_on && !self.report.findings.is_empty()
    }

    fn reached(&self, limit: Limit) -> bool {
        match limit {
            Limit::Steps(steps) => self.report.steps.len() >= steps,
            Limit::Time(time) => self.began.elapsed() >= time,
        }
    }

    async fn step(&mut self, step: Step, waits: bool) -> WebDriverResult<()> {
        self.report.steps.push((step.clone(), waits));
        let done = match timeout(SILENCE_TIMEOUT, self.hands.perform(&step)).await {
            Ok(Ok(done)) => done,
            Ok(Err(error)) if is_timeout(&error) => {
                return self.silence(&step).await;
            }
            // The step's target has disappeared.
            Ok(Err(_)) => false,
            Err(_) => return self.silence(&step).await,
        };
        if !done {
            self.report.missed += 1;
            if self.tells {
                eprintln!("could not be done: {step:?}");
            }
        }
        let is_time = self.report.steps.len().is_multiple_of(LIVENESS_CHECK_STEPS);
        self.see(Some(&step), waits || is_time).await?;
        if is_time && !self.is_over() {
            self.check_alive().await?;
        }
        Ok(())
    }

    async fn silence(&mut self, step: &Step) -> WebDriverResult<()> {
        self.find(Finding::new(Kind::Silent, format!("no answer after {step:?}"))).await;
        self.restart().await
    }

    /// Reads the page's state after a step, and checks it.
    async fn see(&mut self, after: Option<&Step>, waits: bool) -> WebDriverResult<()> {
        let look = if waits { self.hands.look().await } else { self.hands.glance().await };
        let look = match look {
            Ok(Some(look)) => look,
            Ok(None) => {
                self.before = None;
                return Ok(());
            }
            Err(error) if is_timeout(&error) => {
                self.find(Finding::new(Kind::Silent, format!("no answer after {after:?}"))).await;
                return self.restart().await;
            }
            // The page is loading.
            Err(_) => {
                self.before = None;
                return Ok(());
            }
        };
        self.note(&look);
        for words in &look.errors {
            self.find(Finding::new(Kind::Error, words.as_str())).await;
        }
        if let Some(words) = &look.stopped {
            self.find(Finding::new(Kind::Stopped, words.as_str())).await;
            return self.restart().await;
        }
        if !waits {
            // Keep `before`, so that the next step does not depend on the timing of rendering.
            self.was_hasty = true;
            return Ok(());
        }
        if let (Some(Step::Press(press)), false, Some(before)) =
            (after, self.was_hasty, &self.before)
            && let Some(words) = lost(*press, before, &look)
        {
            self.find(Finding::new(Kind::Focus, words)).await;
        }
        (self.before, self.was_hasty) = (Some(look), false);
        Ok(())
    }

    /// Records long tasks and memory use.
    fn note(&mut self, look: &PageSnapshot) {
        let steps = self.report.steps.len();
        for &long in &look.long {
            self.report.over += usize::from(long > 200);
            if long > self.report.longest.0 {
                self.report.longest = (long, steps);
            }
        }
        let seconds = self.began.elapsed().as_secs();
        let is_time = |last: &(u64, f64, f64, u32)| seconds >= last.0 + 20;
        if look.wasm > 0.0 && self.report.memory.last().is_none_or(is_time) {
            self.report.memory.push((seconds, look.heap, look.wasm, look.elements));
        }
    }

    async fn find(&mut self, finding: Finding) {
        if !self.report.findings.iter().any(|(_, known)| known.is_like(&finding)) {
            let steps = self.report.steps.len();
            eprintln!("after {steps} steps: {finding}");
            let picture = super::file(&format!("monkey-found-{}.png", self.report.findings.len()));
            // The screenshot may fail if the page has crashed.
            let _ = self.hands.picture(&picture).await;
            self.report.findings.push((steps, finding));
        }
    }

    /// Restarts the page after a fatal finding, if the session continues.
    async fn restart(&mut self) -> WebDriverResult<()> {
        self.before = None;
        if self.goes_on {
            self.hands.perform(&Step::Go(START_QUERY.to_owned())).await?;
            self.hands.perform(&Step::Reload).await?;
        }
        Ok(())
    }

    /// Checks that the page is alive: popups close, jobs finish, and cluster time advances.
    async fn check_alive(&mut self) -> WebDriverResult<()> {
        self.hands.close_other_tabs().await?;
        for _ in 0..6 {
            let Some(look) = self.before.clone() else { return Ok(()) };
            if look.popups.is_empty() {
                break;
            }
            self.hands.perform(&Step::Press(Press::Escape)).await?;
            self.see(Some(&Step::Press(Press::Escape)), true).await?;
            let Some(now) = self.before.as_ref() else { return Ok(()) };
            // Escape reaches a popup only if the focus is inside it.
            if look.within && now.popups == look.popups {
                let words = format!("Escape does not close {:?}", look.popups);
                self.find(Finding::new(Kind::Stands, words)).await;
            }
            if self.before.as_ref().is_some_and(|now| now.popups == look.popups) {
                self.hands.close().await?;
                self.see(None, true).await?;
            }
        }
        self.waits_for_work().await?;
        self.time_passes().await
    }

    /// Checks that a running job ends, pressing Stop if necessary.
    async fn waits_for_work(&mut self) -> WebDriverResult<()> {
        let began = Instant::now();
        while let Some(words) = self.before.as_ref().and_then(|look| look.working.clone()) {
            if began.elapsed() > 2 * PROGRESS_TIMEOUT {
                self.find(Finding::new(Kind::Stands, format!("it does not end: {words}"))).await;
                return self.restart().await;
            }
            if began.elapsed() > PROGRESS_TIMEOUT {
                self.press_button("Stop").await?;
            }
            sleep(PAUSE).await;
            self.see(None, true).await?;
        }
        Ok(())
    }

    /// Checks that cluster time advances after Play, unless the page explains why it does not.
    async fn time_passes(&mut self) -> WebDriverResult<()> {
        let Some(stood) = self.before.as_ref().map(|look| look.clock.clone()) else {
            return Ok(());
        };
        let (began, mut pressed) = (Instant::now(), false);
        loop {
            let Some(look) = self.before.clone() else { return Ok(()) };
            if look.clock != stood || !look.said.is_empty() || look.working.is_some() {
                break;
            }
            if began.elapsed() > PROGRESS_TIMEOUT {
                let why = if pressed { "though Play was pressed" } else { "there is no Play" };
                let words = format!("{why}, time stands at {stood}; guide: {:?}", look.guided);
                self.find(Finding::new(Kind::Stands, words)).await;
                break;
            }
            if !look.plays {
                pressed |= self.press_button("Play").await?;
            }
            sleep(PAUSE).await;
            self.see(None, true).await?;
        }
        if self.before.as_ref().is_some_and(|look| look.plays) {
            self.press_button("Pause").await?;
            self.see(None, true).await?;
        }
        Ok(())
    }

    /// Returns whether the button exists and could be pressed.
    async fn press_button(&mut self, name: &str) -> WebDriverResult<bool> {
        // In a narrow layout, a button is named like its tooltip: `MonkeySession (Space)`.
        let is_it = |it: &&Control| it.role == "button" && it.name.split(" (").next() == Some(name);
        let Some(it) = self.before.as_ref().and_then(|look| look.usable.iter().find(is_it)) else {
            return Ok(false);
        };
        let Control { role, name, nth, .. } = it.clone();
        self.hands.perform(&Step::Click { role, name, nth, part: 50 }).await
    }
}

/// Describes the problem, if a key press has left the focus in the wrong place.
fn lost(press: Press, before: &PageSnapshot, now: &PageSnapshot) -> Option<String> {
    // At either end of the page, Tab legitimately leaves it.
    let leads_out = matches!(press, Press::Tab | Press::BackTab);
    if now.lost && !before.lost && !leads_out {
        return Some(format!("{press:?} loses the focus, which was on {}", before.focus));
    }
    let is_closed = press == Press::Escape && !before.popups.is_empty() && now.popups.is_empty();
    if !is_closed {
        return None;
    }
    let (closed, focus) = (&before.popups, &now.focus);
    if !before.within {
        // A focus outside of the popup must stay, unless its element disappeared with the popup.
        let stays = |it: &Control| format!("{} {}", it.role, it.name).starts_with(&before.focus);
        let is_moved = focus != &before.focus && now.usable.iter().any(stays);
        let (from, words) = (&before.focus, "and the focus leaves");
        return is_moved.then(|| format!("Escape closes {closed:?}, {words} {from} for {focus}"));
    }
    // If one popup was opened by a click beside another, the focus may return to either opener.
    let is_back = before.left.as_ref() == Some(focus);
    let opener = now.opener.as_ref().filter(|opener| !is_back && *opener != focus)?;
    Some(format!("Escape closes {closed:?}, and the focus goes to {focus}, not to {opener}"))
}

impl Report {
    /// The commands that reproduce the findings.
    pub fn again(&self, seed: u64) -> String {
        let steps = self.steps.len();
        let file = super::file(&format!("monkey-{seed}.steps"));
        format!(
            "\nagain:   cargo xtask monkey 1 --first {seed} --steps {steps}\n\
             shorter: cargo xtask monkey --replay {}",
            file.display()
        )
    }

    pub fn write(&self, file: &Path) -> io::Result<()> {
        fs::write(file, text(&self.steps))
    }
}

/// One line of JSON per step.
pub fn text(steps: &[RecordedStep]) -> String {
    let line = |done: &RecordedStep| serde_json::to_string(done).unwrap_or_default() + "\n";
    steps.iter().map(line).collect()
}

pub fn read(file: &Path) -> io::Result<Vec<RecordedStep>> {
    let text = fs::read_to_string(file)?;
    Ok(text.lines().map(serde_json::from_str).collect::<Result<_, _>>()?)
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} steps, {} of them missed", self.steps.len(), self.missed)?;
        let (longest, after) = self.longest;
        write!(f, "; longest task {longest} ms after {after}, {} over 200 ms", self.over)?;
        for (seconds, heap, wasm, elements) in &self.memory {
            write!(f, "; {seconds} s: {heap} + {wasm} MB, {elements} elements")?;
        }
        self.findings
            .iter()
            .try_for_each(|(after, finding)| write!(f, "\n  after {after} steps: {finding}"))
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {}", self.kind, self.words)
    }
}
