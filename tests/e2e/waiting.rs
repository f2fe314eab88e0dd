//! The driver waits for a condition that can't be evaluated yet.

use driver::{Outcome, Site, Window};

#[tokio::test]
async fn a_condition_that_fails_at_first_is_asked_again() -> Outcome {
    /// Fails twice, as a script does that reads the body of a frame which is still loading.
    const LATE: &str =
        "((window.asked = (window.asked ?? 0) + 1) < 3 ? null : document).body.localName";
    let site = Site::open().await;
    Window::LAPTOP
        .visit(&site.blank(), async |page| {
            page.awaits("the blank page", "() => document.title === 'Frame'", &[]).await?;
            assert_eq!(page.awaits("a body", &format!("() => {LATE}"), &[]).await?, "body");
            page.script("window.asked = 0").await?;
            let ask = async || page.script(&format!("return {LATE}")).await.map(Some);
            assert_eq!(page.until("a body", ask).await?, "body");
            assert_eq!(page.script("return window.asked").await?, 3);
            Ok(())
        })
        .await
}
