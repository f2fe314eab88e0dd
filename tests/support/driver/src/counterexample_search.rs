//! Drives the laboratory's search for counterexamples, as a user would.

use std::fmt;
use std::time::Duration;

use kvorum_playground::search::shard::Size;
use kvorum_raft::Rule;
use thirtyfour::error::WebDriverResult;
use tokio::time::{sleep, timeout};

use crate::page::Page;

const PAUSE: Duration = Duration::from_millis(100);

/// The page's report on a counterexample that it has found and shrunk.
#[derive(Debug)]
pub struct SearchReport {
    pub property: String,
    pub seed: u64,
    /// The number of runs that were tried.
    pub runs: u64,
    /// The seconds for the search, and for shrinking.
    pub searched: f64,
    pub shrunk: f64,
    pub before: Size,
    pub after: Size,
}

impl Page {
    /// Switches a rule in the laboratory, in a new cluster paused at its beginning.
    pub async fn without(&self, rule: Rule) -> WebDriverResult<()> {
        // A different seed makes a different run, so that the page does not resume an earlier
        // result.
        self.go(&format!("?seed={}&paused", rule as u32)).await?;
        self.view("Rules").await?;
        self.click("switch", rule.about().name).await?;

        // Raft is safe without its two extensions, so they have a neutral badge of their own.
        let badge = match rule {
            Rule::PreVote => "No pre-vote".to_owned(),
            Rule::CheckQuorum => "No check-quorum".to_owned(),
            _ if rule.on_by_default() => format!("{rule} off"),
            _ => format!("{rule} on"),
        };
        self.shows("list", "The cluster now", &badge).await
    }

    /// Clicks *Find a failure*, and waits for the result ([`Page::searched`]).
    pub async fn finds(&self, silence: Duration) -> WebDriverResult<Option<SearchReport>> {
        self.click("button", "Find a failure").await?;
        self.found(silence).await
    }

    /// Waits for the search's result. `None` if it found nothing.
    pub async fn found(&self, silence: Duration) -> WebDriverResult<Option<SearchReport>> {
        let said = self.searched(&[" to shrink it (", "No violations found in"], silence).await?;
        Ok(SearchReport::read(&said))
    }

    /// Waits until the search's text contains one of `words`, and returns it. The duration depends
    /// on the machine, so this fails only if the text does not change for `silence`.
    pub async fn searched(&self, words: &[&str], silence: Duration) -> WebDriverResult<String> {
        let mut said = String::new();
        while !words.iter().any(|words| said.contains(words)) {
            let says_more = async {
                loop {
                    let now = self.text("region", "Find a counterexample").await?;
                    if now != said {
                        return WebDriverResult::Ok(now);
                    }
                    sleep(PAUSE).await;
                }
            };
            said = match timeout(silence, says_more).await {
                Ok(now) => now?,
                Err(_) => panic!("no {words:?}: for {silence:?} the search said only {said:?}"),
            };
        }
        Ok(said)
    }
}

impl SearchReport {
    /// `12 runs, 3,400 events, ... Seed 7 violates liveness at 0.900 s. The search took 0.1 s to
    /// find this run (5 nodes, 20 actions, 3,000 events) and 0.4 s to shrink it (3 nodes, 2
    /// actions, 40 events).`
    fn read(said: &str) -> Option<Self> {
        let (told, rest) = said.split_once("Seed ")?;
        let (violation, rest) = rest.split_once("The search took ")?;
        let (seed, property) = violation.split_once(" at ")?.0.split_once(" violates ")?;
        let (searched, rest) = rest.split_once("to find this run (")?;
        let (before, rest) = rest.split_once(") and ")?;
        let (shrunk, after) = rest.split_once("to shrink it (")?;
        let size = |words: &str| {
            Some(Size {
                nodes: number(words, " node")? as u32,
                actions: number(words, " action")? as usize,
                events: number(words, " event")? as u64,
            })
        };
        Some(Self {
            property: property.to_owned(),
            seed: seed.parse().ok()?,
            runs: number(told, " run")? as u64,
            searched: number(searched, " s ")?,
            shrunk: number(shrunk, " s ")?,
            before: size(before)?,
            after: size(after)?,
        })
    }
}

/// The first number that is followed by these words.
pub fn number(said: &str, words: &str) -> Option<f64> {
    let mut before = said.match_indices(words).map(|(place, _)| &said[..place]);
    before.find_map(|before| before.split_whitespace().last()?.replace(',', "").parse().ok())
}

/// A row of a table.
impl fmt::Display for SearchReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { property, seed, runs, searched, shrunk, before, after } = self;
        let size = |Size { nodes, actions, events }: &Size| format!("{nodes}, {actions}, {events}");
        write!(f, "{property} | {seed} | {searched:.1} s, {runs} | {} | ", size(before))?;
        write!(f, "{shrunk:.1} s | {}", size(after))
    }
}
