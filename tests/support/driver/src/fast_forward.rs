//! Speeds up the app's clock, to shorten waits for things that play at a reader's pace, such as the
//! first election.

use thirtyfour::error::WebDriverResult;

use crate::page::Page;

/// Makes `performance.now` jump forward between tasks, which leaves time budgets within a task
/// unaffected. Each jump is far shorter than the gap that `src/cluster/animation/ticker.rs` treats
/// as a stall.
const SPEED_UP_CLOCK: &str = "if (!window.fastForward) {
        const now = performance.now.bind(performance);
        window.fastForward = { skipped: 0 };
        performance.now = () => now() + fastForward.skipped;
    }
    fastForward.timer = setInterval(() => fastForward.skipped += 100, 17);";

impl Page {
    /// Runs the app's clock up to seven times as fast until `wait` completes. `wait` must not
    /// navigate away from the page.
    ///
    /// Use this only to wait for a lasting state, because a brief one could be missed. The app's
    /// timeouts for servers and workers also expire sooner.
    pub async fn fast_forward<T>(
        &self,
        wait: impl Future<Output = WebDriverResult<T>>,
    ) -> WebDriverResult<T> {
        self.run_js(SPEED_UP_CLOCK).await?;
        let result = wait.await?;
        self.run_js("clearInterval(fastForward.timer)").await?;
        Ok(result)
    }
}
