//! Runs one monkey session, checks the page after each step, and collects the findings in a report.

use std::path::Path;
use std::time::Duration;
use std::{fmt, fs, io};

use thirtyfour::error::WebDriverResult;
use tokio::time::{Instant, sleep, timeout};

use super::executor::{StepExecutor, is_timeout};
use super::snapshot::{Control, Finding, FindingKind, PageSnapshot};
use super::step::{CENTER_PERCENT, KeyPress, Step, StepGenerator};
use crate::page::Page;

const START_QUERY: &str = "?seed=42&paused";
const WINDOW_SIZE: (u32, u32) = (1440, 900);

/// The number of steps between two liveness checks.
const LIVENESS_CHECK_STEPS: usize = 25;
const MAX_ESCAPE_PRESSES: usize = 6;

/// A page that doesn't respond for this long has hung, even on the slowest machine.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(40);

/// How long a job may run before the monkey stops it, and how long the cluster's clock may stall.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(40);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

const SLOW_TASK_MILLIS: u32 = 200;
const MEMORY_SAMPLE_INTERVAL_SECS: u64 = 20;

/// Where a session's steps come from.
pub enum StepSource {
    /// Steps are drawn at random until the limit is reached.
    Random { seed: u64, limit: SessionLimit },
    /// The steps of an earlier session are replayed.
    Recorded(Vec<RecordedStep>),
}

/// When a session of random steps ends.
#[derive(Clone, Copy, Debug)]
pub enum SessionLimit {
    /// After this many steps, or at the first finding.
    Steps(usize),
    /// After this much time, regardless of findings.
    Time(Duration),
}

/// A step, and whether the monkey waits for rendering after it.
pub type RecordedStep = (Step, bool);

/// The steps, findings, and measurements of a session.
#[derive(Clone, Debug, Default)]
pub struct MonkeyReport {
    pub steps: Vec<RecordedStep>,
    /// Each finding, preceded by the number of steps that led to it.
    pub findings: Vec<(usize, Finding)>,
    /// The duration of the longest task in milliseconds, and the number of steps that led to it.
    pub longest_task: (u32, usize),
    /// The number of steps that couldn't be performed.
    missed_steps: usize,
    /// The number of tasks that took longer than `SLOW_TASK_MILLIS`.
    slow_tasks: usize,
    memory_samples: Vec<MemorySample>,
}

#[derive(Clone, Debug)]
struct MemorySample {
    elapsed_secs: u64,
    heap_mb: f64,
    wasm_mb: f64,
    element_count: u32,
}

struct MonkeySession<'a> {
    executor: StepExecutor<'a>,
    report: MonkeyReport,
    /// The latest snapshot that was taken after rendering, or `None` while the page is loading.
    snapshot: Option<PageSnapshot>,
    /// Whether a step since `snapshot` didn't wait for rendering.
    is_snapshot_stale: bool,
    started_at: Instant,
    continues_after_finding: bool,
    prints_missed_steps: bool,
}

/// Opens the app in `page`, performs the steps from `source`, and reports what happened.
pub(super) async fn run_session(page: &Page, source: &StepSource) -> WebDriverResult<MonkeyReport> {
    page.driver().set_script_timeout(RESPONSE_TIMEOUT).await?;
    let mut session = MonkeySession {
        executor: StepExecutor::open_app(page, WINDOW_SIZE, START_QUERY).await?,
        report: MonkeyReport::default(),
        snapshot: None,
        is_snapshot_stale: false,
        started_at: Instant::now(),
        continues_after_finding: matches!(
            source,
            StepSource::Random { limit: SessionLimit::Time(_), .. }
        ),
        prints_missed_steps: matches!(source, StepSource::Recorded(_)),
    };
    session.refresh_snapshot().await?;

    match source {
        StepSource::Recorded(steps) => session.replay(steps).await?,
        StepSource::Random { seed, limit } => session.run_random_steps(*seed, *limit).await?,
    }
    Ok(session.report)
}

/// Performing steps and checking their results.
impl MonkeySession<'_> {
    /// Performs recorded steps up to the first finding, and takes a screenshot at the end.
    async fn replay(&mut self, steps: &[RecordedStep]) -> WebDriverResult<()> {
        for (step, waits_for_render) in steps {
            if self.has_ended_at_finding() {
                break;
            }
            self.run_step(step, *waits_for_render).await?;
        }
        self.executor.screenshot(&super::output_path("monkey-end.png")).await
    }

    async fn run_random_steps(&mut self, seed: u64, limit: SessionLimit) -> WebDriverResult<()> {
        let mut generator = StepGenerator::new(seed);
        while !self.has_ended_at_finding() && !self.has_reached(limit) {
            // A step depends on the page's controls, so we can't draw one until it has loaded.
            let Some(snapshot) = &self.snapshot else {
                self.refresh_snapshot().await?;
                sleep(POLL_INTERVAL).await;
                continue;
            };

            let (step, waits_for_render) = generator.next_step(snapshot);
            self.run_step(&step, waits_for_render).await?;
        }
        Ok(())
    }

    fn has_ended_at_finding(&self) -> bool {
        !self.continues_after_finding && !self.report.findings.is_empty()
    }

    fn has_reached(&self, limit: SessionLimit) -> bool {
        match limit {
            SessionLimit::Steps(steps) => self.report.steps.len() >= steps,
            SessionLimit::Time(duration) => self.started_at.elapsed() >= duration,
        }
    }

    /// Records and performs one step, then checks the page.
    async fn run_step(&mut self, step: &Step, waits_for_render: bool) -> WebDriverResult<()> {
        self.report.steps.push((step.clone(), waits_for_render));

        let result = timeout(RESPONSE_TIMEOUT, self.executor.perform(step)).await;
        let was_performed = match result {
            Ok(Ok(was_performed)) => was_performed,
            // The step's target has disappeared.
            Ok(Err(error)) if !is_timeout(&error) => false,
            // Either the driver's timeout or our own has expired.
            Ok(Err(_)) | Err(_) => return self.on_hang(format!("no answer after {step:?}")).await,
        };
        if !was_performed {
            self.report.missed_steps += 1;
            if self.prints_missed_steps {
                eprintln!("could not be done: {step:?}");
            }
        }

        let is_liveness_check_due = self.report.steps.len().is_multiple_of(LIVENESS_CHECK_STEPS);
        self.check_page(Some(step), waits_for_render || is_liveness_check_due).await?;
        if is_liveness_check_due && !self.has_ended_at_finding() {
            self.check_liveness().await?;
        }
        Ok(())
    }

    /// Waits for rendering, then checks the page and updates `self.snapshot`.
    async fn refresh_snapshot(&mut self) -> WebDriverResult<()> {
        let waits_for_render = true;
        self.check_page(None, waits_for_render).await
    }

    /// Takes a snapshot of the page, and records any hang, error, crash, or misplaced focus.
    async fn check_page(
        &mut self,
        last_step: Option<&Step>,
        waits_for_render: bool,
    ) -> WebDriverResult<()> {
        let result = if waits_for_render {
            self.executor.snapshot_after_render().await
        } else {
            self.executor.snapshot_now().await
        };
        let snapshot = match result {
            Ok(Some(snapshot)) => snapshot,
            Err(error) if is_timeout(&error) => {
                return self.on_hang(format!("no answer after {last_step:?}")).await;
            }
            // The page is loading.
            Ok(None) | Err(_) => {
                self.snapshot = None;
                return Ok(());
            }
        };

        self.record_measurements(&snapshot);
        for error in &snapshot.errors {
            self.record_finding(FindingKind::Error, error.clone()).await;
        }
        if let Some(crash_message) = &snapshot.crash_message {
            self.record_finding(FindingKind::Stopped, crash_message.clone()).await;
            return self.recover().await;
        }

        // Keep the old snapshot, so that the next step doesn't depend on the timing of rendering.
        if !waits_for_render {
            self.is_snapshot_stale = true;
            return Ok(());
        }

        // A key press can be blamed for the focus only if we know where it was right before.
        if let Some(Step::Press(key)) = last_step
            && !self.is_snapshot_stale
            && let Some(before) = &self.snapshot
            && let Some(problem) = focus_problem(*key, before, &snapshot)
        {
            self.record_finding(FindingKind::Focus, problem).await;
        }

        self.snapshot = Some(snapshot);
        self.is_snapshot_stale = false;
        Ok(())
    }

    /// Adds the snapshot's long tasks to the report, and its memory use if a sample is due.
    fn record_measurements(&mut self, snapshot: &PageSnapshot) {
        let report = &mut self.report;
        for &task_millis in &snapshot.long_task_millis {
            if task_millis > SLOW_TASK_MILLIS {
                report.slow_tasks += 1;
            }
            let (longest_millis, _) = report.longest_task;
            if task_millis > longest_millis {
                report.longest_task = (task_millis, report.steps.len());
            }
        }

        let elapsed_secs = self.started_at.elapsed().as_secs();
        let is_sample_due = report
            .memory_samples
            .last()
            .is_none_or(|last| elapsed_secs >= last.elapsed_secs + MEMORY_SAMPLE_INTERVAL_SECS);
        let has_app_loaded = snapshot.wasm_mb > 0.0;
        if has_app_loaded && is_sample_due {
            report.memory_samples.push(MemorySample {
                elapsed_secs,
                heap_mb: snapshot.heap_mb,
                wasm_mb: snapshot.wasm_mb,
                element_count: snapshot.element_count,
            });
        }
    }

    /// Prints and records a finding with a screenshot, unless it looks like an earlier one.
    async fn record_finding(&mut self, kind: FindingKind, message: String) {
        let finding = Finding { kind, message };
        if self.report.findings.iter().any(|(_, earlier)| earlier.is_probably_same_bug(&finding)) {
            return;
        }

        let step_count = self.report.steps.len();
        eprintln!("after {step_count} steps: {finding}");

        let path = super::output_path(&format!("monkey-found-{}.png", self.report.findings.len()));
        // The screenshot may fail if the page has crashed.
        let _ = self.executor.screenshot(&path).await;
        self.report.findings.push((step_count, finding));
    }

    /// Records that the page has stopped responding, and recovers from that.
    async fn on_hang(&mut self, message: String) -> WebDriverResult<()> {
        self.record_finding(FindingKind::Silent, message).await;
        self.recover().await
    }

    /// Discards the snapshot of an unusable page, and reloads the app if the session continues.
    async fn recover(&mut self) -> WebDriverResult<()> {
        self.snapshot = None;
        if self.continues_after_finding {
            self.executor.perform(&Step::Go(START_QUERY.to_owned())).await?;
            self.executor.perform(&Step::Reload).await?;
        }
        Ok(())
    }
}

/// The periodic liveness check.
impl MonkeySession<'_> {
    /// Checks that popups close, jobs finish, and cluster time advances.
    async fn check_liveness(&mut self) -> WebDriverResult<()> {
        self.executor.close_other_tabs().await?;
        self.check_popups_close().await?;
        self.check_job_finishes().await?;
        self.check_time_advances().await
    }

    /// Closes the open popups one by one, and records a finding if one ignores Escape.
    async fn check_popups_close(&mut self) -> WebDriverResult<()> {
        let escape = Step::Press(KeyPress::Escape);
        for _ in 0..MAX_ESCAPE_PRESSES {
            let Some(before) = self.snapshot.clone() else { break };
            if before.popups.is_empty() {
                break;
            }

            let waits_for_render = true;
            self.executor.perform(&escape).await?;
            self.check_page(Some(&escape), waits_for_render).await?;
            let Some(after) = &self.snapshot else { break };
            if after.popups != before.popups {
                continue;
            }

            // Escape reaches a popup only if the focus is inside it.
            if before.is_focus_in_popup {
                let message = format!("Escape does not close {:?}", before.popups);
                self.record_finding(FindingKind::Stands, message).await;
            }
            self.executor.close_menu().await?;
            self.refresh_snapshot().await?;
        }
        Ok(())
    }

    /// Waits for a running job to end. If it takes too long, clicks *Stop* and waits as long again.
    async fn check_job_finishes(&mut self) -> WebDriverResult<()> {
        let started_at = Instant::now();
        while let Some(snapshot) = &self.snapshot
            && let Some(progress) = &snapshot.job_progress
        {
            if started_at.elapsed() > 2 * PROGRESS_TIMEOUT {
                let message = format!("it does not end: {progress}");
                self.record_finding(FindingKind::Stands, message).await;
                return self.recover().await;
            }
            if started_at.elapsed() > PROGRESS_TIMEOUT {
                self.try_click_button("Stop").await?;
            }

            sleep(POLL_INTERVAL).await;
            self.refresh_snapshot().await?;
        }
        Ok(())
    }

    /// Clicks *Play* and checks that cluster time advances, unless the page explains why it
    /// doesn't. Leaves the cluster paused.
    async fn check_time_advances(&mut self) -> WebDriverResult<()> {
        let Some(first_snapshot) = &self.snapshot else { return Ok(()) };
        let start_clock = first_snapshot.clock.clone();
        let started_at = Instant::now();
        let mut has_clicked_play = false;

        while let Some(snapshot) = &self.snapshot {
            let has_explanation = !snapshot.alerts.is_empty()
                || snapshot.job_progress.is_some()
                || snapshot.is_cluster_replaced;
            if snapshot.clock != start_clock || has_explanation {
                break;
            }
            if started_at.elapsed() > PROGRESS_TIMEOUT {
                let context =
                    if has_clicked_play { "though Play was pressed" } else { "there is no Play" };
                let guide = &snapshot.guide_text;
                let message = format!("{context}, time stands at {start_clock}; guide: {guide:?}");
                self.record_finding(FindingKind::Stands, message).await;
                break;
            }

            if !snapshot.is_playing && self.try_click_button("Play").await? {
                has_clicked_play = true;
            }
            sleep(POLL_INTERVAL).await;
            self.refresh_snapshot().await?;
        }

        if self.snapshot.as_ref().is_some_and(|snapshot| snapshot.is_playing) {
            self.try_click_button("Pause").await?;
            self.refresh_snapshot().await?;
        }
        Ok(())
    }

    /// Clicks a button from the latest snapshot. Returns false if it's missing or covered.
    async fn try_click_button(&mut self, label: &str) -> WebDriverResult<bool> {
        let Some(snapshot) = &self.snapshot else { return Ok(false) };

        // In a narrow layout, a button is named after its tooltip, as in "Play (Space)".
        let button = snapshot.controls.iter().find(|control| {
            control.role == "button" && control.name.split(" (").next() == Some(label)
        });
        let Some(Control { role, name, nth, .. }) = button.cloned() else { return Ok(false) };

        self.executor.perform(&Step::Click { role, name, nth, part: CENTER_PERCENT }).await
    }
}

/// Describes the problem if pressing `key` has lost the focus or left it in the wrong place.
fn focus_problem(key: KeyPress, before: &PageSnapshot, after: &PageSnapshot) -> Option<String> {
    // At either end of the page, Tab legitimately moves the focus out of it.
    let may_leave_page = matches!(key, KeyPress::Tab | KeyPress::BackTab);
    if after.is_focus_lost && !before.is_focus_lost && !may_leave_page {
        return Some(format!("{key:?} loses the focus, which was on {}", before.focus));
    }

    let has_closed_popups = !before.popups.is_empty() && after.popups.is_empty();
    if key == KeyPress::Escape && has_closed_popups {
        return focus_problem_after_closing_popups(before, after);
    }
    None
}

/// Describes the problem if Escape has closed the popups but misplaced the focus. A focus inside a
/// popup must return to its opener, and a focus outside must stay where it is.
fn focus_problem_after_closing_popups(
    before: &PageSnapshot,
    after: &PageSnapshot,
) -> Option<String> {
    let popups = &before.popups;
    let old_focus = &before.focus;
    let new_focus = &after.focus;

    if !before.is_focus_in_popup {
        // The focus has to move if its element disappeared along with the popup.
        let old_focus_exists = after.controls.iter().any(|control| {
            format!("{} {}", control.role, control.name).starts_with(old_focus.as_str())
        });
        if new_focus == old_focus || !old_focus_exists {
            return None;
        }
        return Some(format!(
            "Escape closes {popups:?}, and the focus leaves {old_focus} for {new_focus}"
        ));
    }

    // If one popup was opened by a click beside another, the focus may return to either opener.
    let opener = after.opener.as_ref()?;
    if new_focus == opener || before.last_focus_outside_popups.as_ref() == Some(new_focus) {
        return None;
    }
    Some(format!("Escape closes {popups:?}, and the focus goes to {new_focus}, not to {opener}"))
}

impl MonkeyReport {
    /// Returns the commands that reproduce the findings of the session with this seed.
    pub fn reproduction_commands(&self, seed: u64) -> String {
        let step_count = self.steps.len();
        let steps_path = super::output_path(&format!("monkey-{seed}.steps"));
        format!(
            "\nagain:   cargo xtask monkey 1 --first {seed} --steps {step_count}\n\
             shorter: cargo xtask monkey --replay {}",
            steps_path.display()
        )
    }

    /// Saves the session's steps, so that they can be replayed.
    pub fn save_steps(&self, path: &Path) -> io::Result<()> {
        fs::write(path, steps_to_json_lines(&self.steps))
    }
}

/// Formats each step as a line of JSON.
pub fn steps_to_json_lines(steps: &[RecordedStep]) -> String {
    steps.iter().map(|step| serde_json::to_string(step).unwrap_or_default() + "\n").collect()
}

/// Loads saved steps from a file that has one line of JSON for each.
pub fn load_steps(path: &Path) -> io::Result<Vec<RecordedStep>> {
    let json_lines = fs::read_to_string(path)?;
    Ok(json_lines.lines().map(serde_json::from_str).collect::<Result<_, _>>()?)
}

impl fmt::Display for MonkeyReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (longest_millis, steps_before_longest) = self.longest_task;
        write!(f, "{} steps, {} of them missed", self.steps.len(), self.missed_steps)?;
        write!(f, "; longest task {longest_millis} ms after {steps_before_longest}")?;
        write!(f, ", {} over {SLOW_TASK_MILLIS} ms", self.slow_tasks)?;

        for MemorySample { elapsed_secs, heap_mb, wasm_mb, element_count } in &self.memory_samples {
            write!(f, "; {elapsed_secs} s: {heap_mb} + {wasm_mb} MB, {element_count} elements")?;
        }
        for (step_count, finding) in &self.findings {
            write!(f, "\n  after {step_count} steps: {finding}")?;
        }
        Ok(())
    }
}
