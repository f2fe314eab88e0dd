//! The mode *Code*, in any browser.

use std::time::Duration;

use kvorum_course::{Entry, ExerciseProgram, TRIALS_PER_EXERCISE, Verdict};
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Bookmark, Input, Playground};
use kvorum_sim::program::install;
use serde_json::json;
use thirtyfour::error::WebDriverResult;

use crate::{Outcome, Page, stories};

pub const RAFT: &str = include_str!("../../../../content/programs/raft.js");

/// The comment in the line of [`RAFT`] that keeps a node from voting twice.
pub const VOTE_RULE: &str = "// one vote a term";

/// How long the search for Paxos's duel may take. WebKit needs over a minute on a busy core, and
/// shrinking shows no progress.
pub const DUEL_TIMEOUT: Duration = Duration::from_secs(240);

const EDITOR: &str = "document.querySelector('code-editor')";

impl Page {
    /// Waits until the editor has this text.
    pub async fn has_program(&self, text: &str) -> WebDriverResult<()> {
        self.until("the program in the editor", async || {
            Ok((self.script(&format!("return {EDITOR}?.value")).await? == text).then_some(()))
        })
        .await
    }

    /// Replaces the editor's text, as pasting does.
    pub async fn paste_program(&self, text: &str) -> WebDriverResult<()> {
        self.find("group", "Report").await?;
        // An editor that is still loading would replace the text with its first one.
        let is_ready = "() => (customElements.get('code-editor') && \
            document.querySelector('code-editor')?.value !== undefined) || null";
        self.awaits("the editor", is_ready, &[]).await?;
        let paste = format!(
            "{EDITOR}.value = arguments[0]; {EDITOR}.dispatchEvent(new Event('change', \
             {{ bubbles: true }}))"
        );
        self.driver().execute(paste, vec![json!(text)]).await.map(drop)
    }

    /// Puts the editor's cursor at the beginning of a line.
    pub async fn go_to_line(&self, line: usize) -> WebDriverResult<()> {
        self.script(&format!("{EDITOR}.reveal({line}, true)")).await.map(drop)
    }

    /// Waits until the editor shows a line with this kind of mark and these words.
    pub async fn marks_line(&self, kind: &str, words: &str) -> WebDriverResult<()> {
        let marked = format!(
            "return [...{EDITOR}?.shadowRoot.querySelectorAll('.mark-{kind}') ?? []].some(it => \
             it.textContent.includes({words:?}))"
        );
        self.until(&format!("a line marked as {kind}: {words}"), async || {
            Ok((self.script(&marked).await? == true).then_some(()))
        })
        .await
    }

    /// Waits until the report below the editor has these words.
    pub async fn reports(&self, words: &str) -> WebDriverResult<()> {
        self.shows("group", "Report", words).await
    }
}

/// [`RAFT`] without the line of [`VOTE_RULE`].
pub fn without_vote_rule() -> String {
    RAFT.split_inclusive('\n').filter(|line| !line.contains(VOTE_RULE)).collect()
}

/// Workers find a trial that breaks a changed program, and the browser plays it to the same digest
/// as this process.
pub async fn counterexample(page: &Page) -> Outcome {
    page.go("?seed=5&mode=code&paused").await?;
    page.paste_program(&without_vote_rule()).await?;
    page.reports("Your last edit").await?;
    page.click("button", "Find a counterexample").await?;
    page.reports("has already voted for").await?;
    let (link, digest, _) = stories::shared(page).await?;
    assert_eq!(native_digest(&link), digest);
    Ok(())
}

/// The lesson on Paxos plays as in this process.
pub async fn paxos_lesson(page: &Page) -> Outcome {
    install(&kvorum_js::JavaScript);
    page.go("?seed=1&speed=2000").await?;
    stories::lesson(page, Entry::named("paxos").ok_or("no such lesson")?.text).await
}

/// The comparison of protocols leads to the program in which workers find Paxos's duel.
pub async fn paxos_duel(page: &Page) -> Outcome {
    page.click("button", "Lessons").await?;
    page.click("button", "Compare them with Raft").await?;
    page.click("button", "Find a duel").await?;
    let has_ended =
        "return !!document.querySelector('.workbench-search > [aria-busy=false]')?.textContent";
    page.until_within(DUEL_TIMEOUT, "the end of the search", async || {
        Ok((page.script(has_ended).await? == true).then_some(()))
    })
    .await?;
    page.reports("but no client has received a response").await?;
    let (link, digest, _) = stories::shared(page).await?;
    assert_eq!(native_digest(&link), digest);
    Ok(())
}

/// The verdict that a program gets in this process.
pub fn native_verdict(trial: &ExerciseProgram) -> Verdict {
    install(&kvorum_js::JavaScript);
    trial.play(TRIALS_PER_EXERCISE, &|_| true)
}

/// The digest that a link's run has in this process.
pub fn native_digest(link: &str) -> String {
    install(&kvorum_js::JavaScript);
    let mut playground = Playground::new(1, 0);
    let archive = Bookmark::parse(link).expect("a link").into();
    playground.apply(Input::Open(Box::new(archive))).expect("it opens");
    while playground.progress().is_some() {
        playground.apply(Input::Advance(RealTime::ZERO)).expect("it plays");
    }
    playground.digest().to_string()
}
