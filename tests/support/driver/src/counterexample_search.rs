//! Runs the counterexample search in the *Rules* view, and parses its report.

use std::fmt;
use std::time::Duration;

use kvorum_raft::Rule;
use kvorum_search::Size;
use thirtyfour::error::WebDriverResult;
use tokio::time::{sleep, timeout};

use crate::page::Page;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The app's report on a counterexample that it has found and shrunk.
#[derive(Debug)]
pub struct SearchReport {
    pub property: String,
    pub seed: u64,
    /// The number of runs that were tried.
    pub runs: u64,
    /// How long the search took, in seconds.
    pub search_seconds: f64,
    /// How long shrinking took, in seconds.
    pub shrink_seconds: f64,
    /// The size of the run before shrinking.
    pub original_size: Size,
    /// The size of the run after shrinking.
    pub shrunk_size: Size,
}

impl Page {
    /// Opens a new, paused cluster, and switches `rule` away from its default in the *Rules* view.
    pub async fn open_with_rule_toggled(&self, rule: Rule) -> WebDriverResult<()> {
        // Each rule gets its own seed, so that the app doesn't restore an earlier result.
        self.open_app(&format!("?seed={}&paused", rule as u32)).await?;
        self.switch_view("Rules").await?;
        self.click("switch", rule.about().name).await?;

        // Raft is still safe without these two extensions, so they get their own neutral badges.
        let badge = match rule {
            Rule::PreVote => "No pre-vote".to_owned(),
            Rule::CheckQuorum => "No check-quorum".to_owned(),
            _ if rule.on_by_default() => format!("{rule} off"),
            _ => format!("{rule} on"),
        };
        self.wait_for_text_in("list", "The cluster now", &badge).await
    }

    /// Clicks *Find a failure*, and waits for the result as [`Page::wait_for_search_report`] does.
    pub async fn run_search(
        &self,
        stall_timeout: Duration,
    ) -> WebDriverResult<Option<SearchReport>> {
        self.click("button", "Find a failure").await?;
        self.wait_for_search_report(stall_timeout).await
    }

    /// Waits for a running search to finish. Returns `None` if it found no counterexample.
    pub async fn wait_for_search_report(
        &self,
        stall_timeout: Duration,
    ) -> WebDriverResult<Option<SearchReport>> {
        let text = self
            .wait_for_search_text(&[" to shrink it (", "No violations found in"], stall_timeout)
            .await?;
        Ok(SearchReport::parse(&text))
    }

    /// Waits until the search panel's text contains one of `phrases`, and returns the text. A
    /// search's duration depends on the machine, so this panics only if the text stops changing for
    /// `stall_timeout`.
    pub async fn wait_for_search_text(
        &self,
        phrases: &[&str],
        stall_timeout: Duration,
    ) -> WebDriverResult<String> {
        let mut text = String::new();
        while !phrases.iter().any(|phrase| text.contains(phrase)) {
            let Ok(new_text) = timeout(stall_timeout, self.wait_for_search_update(&text)).await
            else {
                panic!("no {phrases:?}: for {stall_timeout:?} the search said only {text:?}");
            };
            text = new_text?;
        }
        Ok(text)
    }

    /// Waits until the search panel's text differs from `previous`, and returns the new text.
    async fn wait_for_search_update(&self, previous: &str) -> WebDriverResult<String> {
        loop {
            let text = self.text_of("region", "Find a counterexample").await?;
            if text != previous {
                return Ok(text);
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

impl SearchReport {
    /// Parses a report such as this one:
    ///
    /// `12 runs, 3,400 events, ... Seed 7 violates liveness at 0.900 s. The search took 0.1 s to
    /// find this run (5 nodes, 20 actions, 3,000 events) and 0.4 s to shrink it (3 nodes, 2
    /// actions, 40 events).`
    fn parse(text: &str) -> Option<Self> {
        let (totals, rest) = text.split_once("Seed ")?;
        let (violation, rest) = rest.split_once("The search took ")?;
        let (search_time, rest) = rest.split_once("to find this run (")?;
        let (original_size, rest) = rest.split_once(") and ")?;
        let (shrink_time, shrunk_size) = rest.split_once("to shrink it (")?;

        let (seed_and_property, _time) = violation.split_once(" at ")?;
        let (seed, property) = seed_and_property.split_once(" violates ")?;

        Some(Self {
            property: property.to_owned(),
            seed: seed.parse().ok()?,
            runs: number_before(totals, " run")? as u64,
            search_seconds: number_before(search_time, " s ")?,
            shrink_seconds: number_before(shrink_time, " s ")?,
            original_size: parse_size(original_size)?,
            shrunk_size: parse_size(shrunk_size)?,
        })
    }
}

/// Parses text such as `5 nodes, 20 actions, 3,000 events`.
fn parse_size(text: &str) -> Option<Size> {
    Some(Size {
        nodes: number_before(text, " node")? as u32,
        actions: number_before(text, " action")? as usize,
        events: number_before(text, " event")? as u64,
    })
}

/// Returns the first number in `text` that's followed by `unit`, ignoring thousands separators.
pub fn number_before(text: &str, unit: &str) -> Option<f64> {
    text.match_indices(unit).find_map(|(unit_start, _)| {
        let previous_word = text[..unit_start].split_whitespace().last()?;
        previous_word.replace(',', "").parse().ok()
    })
}

/// Formats the report as cells of a Markdown table row.
impl fmt::Display for SearchReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            property,
            seed,
            runs,
            search_seconds: searched,
            shrink_seconds: shrunk,
            original_size: before,
            shrunk_size: after,
        } = self;
        let size = |Size { nodes, actions, events }: &Size| format!("{nodes}, {actions}, {events}");
        write!(f, "{property} | {seed} | {searched:.1} s, {runs} | {} | ", size(before))?;
        write!(f, "{shrunk:.1} s | {}", size(after))
    }
}
