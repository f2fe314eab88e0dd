//! Helpers for tests of real processes, which can't be paused and keep their own time.

use driver::{Outcome, Page};
use serde_json::json;

/// Waits until all three nodes know that their logs are committed.
pub(super) async fn wait_for_matching_logs(page: &Page) -> Outcome {
    const LOGS_MATCH: &str = "() => {
        const ends = [1, 2, 3]
            .map(node => document.querySelector(`#card-${node} .block:last-child`));
        return ends.every(end =>
            end?.dataset.safety === 'committed' && end.dataset.entry === ends[0].dataset.entry);
    }";
    page.wait_for_js("the same committed entry at the end of all logs", LOGS_MATCH, &[]).await?;
    Ok(())
}

/// Sets a key. Real processes may hold an election at any time, and Raft may then reject a write or
/// leave it unanswered. So this waits, as a client does, until one of its writes succeeds.
pub(super) async fn set_city_with_retries(page: &Page, city: &str) -> Outcome {
    const RESPONSE_TONE: &str = "line => {
        const tone = document.querySelector(`[aria-label='Request ${line}']`)?.dataset.tone;
        return tone !== 'waiting' && tone;
    }";

    let mut attempt = 0;
    let try_write = async || {
        attempt += 1;
        let value = format!("{city}{attempt}");
        page.submit_set("city", &value, page.wait_for_leader_except(&[]).await?).await?;
        let tone = page
            .wait_for_js("an answer", RESPONSE_TONE, &[json!(format!("set city {value}"))])
            .await?;
        Ok((tone == "success").then_some(()))
    };
    Ok(page.wait_until(&format!("a successful write of {city}"), try_write).await?)
}

/// Opens the card of the newest message whose title starts with `title`, and waits until the server
/// is holding that message. If it's delivered first, this tries another. If nothing is in flight,
/// it sends a read to give the nodes something to talk about.
pub(super) async fn hold_message(page: &Page, title: &str) -> Outcome {
    // Takes the next step toward an open card, and returns whether a message is being held.
    const TRY_TO_HOLD: &str = "title => {
        const named = (part, start) => [...document.querySelectorAll(part)]
            .findLast(it => it.textContent.startsWith(start));

        const card = document.querySelector('.fault-card');
        if (card) {
            const hasEnded = !card.querySelector('.fault-buttons');
            if (hasEnded) named('.fault-card button', 'Close').click();
            return card.querySelector('.passage').textContent.includes('held');
        }

        const message = named('.message-list .menu-item', title);
        if (message) message.click();
        else if (!document.querySelector('.message-list')) named('button', 'Messages…').click();
        else if (named('.message-list small', 'No message'))
            named('.request-bar button', 'Get').click();
        return false;
    }";

    page.wait_for_js("a message that is held", TRY_TO_HOLD, &[json!(title)]).await?;
    Ok(())
}
