//! The badges on the cards stay readable at every cluster and window size.

use driver::states::{WindowSize, resize_and_wait_for_layout};
use driver::{Outcome, Page, Window};
use serde_json::json;
use test_support::sweep;
use thirtyfour::error::WebDriverResult;

/// Badges on a card's edge show its disk fault and its side of a partition.
#[tokio::test]
#[ignore = "thorough"]
async fn card_badges_are_opaque_and_overlap_nothing() -> Outcome {
    const LAPTOP: WindowSize = (1440, 900);
    const SMALL: WindowSize = (1280, 720);
    const PHONE: WindowSize = (390, 844);
    /// The number of nodes, the window sizes in normal mode, and those in projector mode.
    const SCREENS: [(u32, &[WindowSize], &[WindowSize]); 4] = [
        (5, &[SMALL, PHONE], &[SMALL]),
        (25, &[LAPTOP, PHONE], &[SMALL]),
        (51, &[SMALL, PHONE], &[]),
        (3, &[SMALL], &[]),
    ];

    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            for (nodes, windows, projectors) in SCREENS.into_iter().take(sweep::size(2, 4)) {
                page.submit_console_command(&format!("cluster {nodes} seed 42")).await?;
                page.wait_for_text_in("list", "The cluster now", &format!("of {nodes}")).await?;
                for line in ["disk n1 lies", "disk n2 full", "disk n3 failing"] {
                    page.run_console_command(line).await?;
                }

                for partitioned in [false, true] {
                    if partitioned {
                        page.run_console_command("partition n1 n2 | n3").await?;
                    }
                    assert_badges_are_clear(
                        page,
                        windows,
                        &format!("{nodes} nodes, partitioned: {partitioned}"),
                    )
                    .await?;

                    // Repeat the check in projector mode, which `p` toggles.
                    if projectors.is_empty() {
                        continue;
                    }
                    let context =
                        format!("{nodes} nodes on a projector, partitioned: {partitioned}");
                    page.find("main", "Cluster view").await?.focus().await?;
                    page.press_keys("p").await?;
                    assert_badges_are_clear(page, projectors, &context).await?;
                    page.press_keys("p").await?;
                }
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_badge_does_not_cover_a_cards_last_row_on_a_projector() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&projector", async |page| {
            page.wait_for_leader_except(&[]).await?;
            for (command, row) in
                [("set city Oslo", "city = Oslo"), ("set size large", "size = large")]
            {
                page.submit_palette_command(command).await?;
                page.wait_for_stored_value(1, row).await?;
            }
            page.click("button", "Pause").await?;
            page.submit_palette_command("disk n1 lies").await?;
            page.wait_for_text_in("group", "n1", "lies").await?;

            assert_badges_are_clear(page, &[(1280, 720), (1024, 768), (1920, 1080)], "two keys")
                .await?;
            Ok(())
        })
        .await
}

/// Checks the badges at each size, and then restores the laptop's size.
async fn assert_badges_are_clear(
    page: &Page,
    sizes: &[WindowSize],
    context: &str,
) -> WebDriverResult<()> {
    for size in sizes {
        resize_and_wait_for_layout(page, *size).await?;
        assert_eq!(page.run_js(FIND_BADGE_PROBLEMS).await?, json!([]), "{context}, {size:?}");
    }
    page.resize(1440, 900).await
}

/// Lists the badges that are transparent, are behind another card, or cover text.
const FIND_BADGE_PROBLEMS: &str = "const wrong = [];
    const zoom = document.querySelector('.stage').getBoundingClientRect().width
        / document.querySelector('.stage').offsetWidth;
    const marks = [...document.querySelectorAll('.card-side, .card-disk, .card-blocked')];
    if (!marks.some(mark => mark.matches('.card-disk'))) wrong.push('no disk is marked');
    const words = [];
    for (const part of document.querySelectorAll(
        '.card-name, .card-term, .card-role, .pair-key, .pair-value'
    )) {
        if (!part.checkVisibility()) continue;
        const range = document.createRange();
        range.selectNodeContents(part.querySelector('[translate]') ?? part);
        words.push([
            part.closest('.card').ariaLabel + ': ' + part.textContent,
            range.getBoundingClientRect()
        ]);
    }
    // The space of a line above and below its letters.
    const ROOM = 3 * zoom;
    const meet = (a, b, room) => a.left < b.right - 1 && b.left < a.right - 1
        && a.top < b.bottom - room && b.top < a.bottom - room;
    marks.forEach((mark, number) => {
        const { ariaLabel } = mark.closest('.card');
        const name = ariaLabel + ': ' + mark.textContent;
        const area = mark.getBoundingClientRect();
        const ground = getComputedStyle(mark).backgroundColor;
        if (ground.includes('rgba') || ground === 'transparent')
            wrong.push(name + ' has no ground');
        for (const y of [area.top + 2, area.bottom - 2]) {
            const hit = document.elementsFromPoint((area.left + area.right) / 2, y);
            const first = hit.find(element => element.closest('.card'));
            if (first?.closest('.card').ariaLabel !== ariaLabel) wrong.push(name + ' is hidden');
        }
        for (const [what, place] of words)
            if (meet(area, place, ROOM)) wrong.push(name + ' is over ' + what);
        for (const other of marks.slice(number + 1)) {
            if (meet(area, other.getBoundingClientRect(), 1))
                wrong.push(name + ' is over ' + other.textContent);
        }
    });
    return wrong;";
