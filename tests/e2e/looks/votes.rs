//! After an election, the room can read on the cards who voted for the leader.

use driver::states::{WindowSize, resize_and_wait_for_layout};
use driver::{Outcome, Page, Window};
use serde_json::json;
use test_support::sweep;
use thirtyfour::error::WebDriverResult;

const PROJECTORS: [WindowSize; 3] = [(1280, 720), (1920, 1080), (1024, 768)];
const OTHER_SCREENS: [WindowSize; 3] = [(1440, 900), (1366, 650), (390, 664)];

/// Lists the followers whose vote is missing, sticks out of the card, or touches other text.
const FIND_UNREADABLE_VOTES: &str = "const textArea = element => {
        const range = document.createRange();
        range.selectNodeContents(element);
        return range.getBoundingClientRect();
    };
    // A line of text has some space above and below its letters.
    const meet = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom - 4 && b.top < a.bottom - 4;
    const isShown = it => it.checkVisibility() && getComputedStyle(it).clipPath === 'none';
    return [...document.querySelectorAll('.card[data-role=follower]')].filter(card => {
        const vote = card.querySelector('.card-vote');
        if (!vote || !isShown(vote) || !vote.innerText.endsWith('n1')) return true;
        const [area, bounds] = [textArea(vote), card.getBoundingClientRect()];
        const others = card.querySelectorAll('.card-name, .card-role, .card-term, .power, .pairs li, .pairs-empty');
        return area.right > bounds.right || area.top < bounds.top
            || [...others].some(other => isShown(other) && meet(area, textArea(other)));
    }).map(card => `${card.ariaLabel}, ${card.offsetWidth} px wide`)";

#[tokio::test]
#[ignore = "thorough"]
async fn every_vote_can_be_read_with_three_to_nine_nodes() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            for nodes in [9, 6, 3, 4, 5, 7, 8].into_iter().take(sweep::size(2, 7)) {
                page.open_app(&format!("?seed=42&nodes={nodes}&raft=paper&paused&speed=1000"))
                    .await?;
                page.find("button", "Play").await?;
                page.submit_palette_command("timeout n1").await?;
                page.click("button", "Play").await?;
                assert_eq!(page.wait_for_leader_except(&[]).await?, 1);
                page.click("button", "Pause").await?;
                assert_votes_are_readable(page, &OTHER_SCREENS, nodes).await?;

                page.resize(1280, 720).await?;
                page.find("main", "Cluster view").await?.focus().await?;
                page.press_keys("p").await?;
                assert_votes_are_readable(page, &PROJECTORS, nodes).await?;
                page.resize(1440, 900).await?;
            }
            Ok(())
        })
        .await
}

async fn assert_votes_are_readable(
    page: &Page,
    sizes: &[WindowSize],
    nodes: u32,
) -> WebDriverResult<()> {
    for size in sizes {
        resize_and_wait_for_layout(page, *size).await?;
        let followers = "return document.querySelectorAll('.card[data-role=follower]').length";
        assert_eq!(page.run_js(followers).await?, nodes - 1);
        assert_eq!(page.run_js(FIND_UNREADABLE_VOTES).await?, json!([]), "{nodes} nodes, {size:?}");
    }
    Ok(())
}
