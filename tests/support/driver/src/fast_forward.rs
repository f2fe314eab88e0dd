//! Shortens waits for what the page plays at a reader's pace, such as a first election or a story.

use thirtyfour::error::WebDriverResult;

use crate::page::Page;

/// Makes the page's clock jump between tasks, so that budgets within a task stay as they are. A
/// jump is far below the gap that `src/cluster/animation/ticker.rs` takes for a stall.
const START: &str = "if (!window.fastForward) {
        const now = performance.now.bind(performance);
        window.fastForward = { skipped: 0 };
        performance.now = () => now() + fastForward.skipped;
    }
    fastForward.timer = setInterval(() => fastForward.skipped += 100, 17);";

impl Page {
    /// Runs the page's clock up to seven times as fast during `wait`, which must stay on this page.
    ///
    /// Wait only for a state that lasts. The page's timeouts for a hub or a worker run out sooner
    /// too.
    pub async fn fast_forward<T>(
        &self,
        wait: impl Future<Output = WebDriverResult<T>>,
    ) -> WebDriverResult<T> {
        self.script(START).await?;
        let result = wait.await?;
        self.script("clearInterval(fastForward.timer)").await?;
        Ok(result)
    }
}
