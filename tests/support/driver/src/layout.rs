//! Checks the app's layout for overflow, overlapping cards, and truncated controls.

use serde::Deserialize;
use thirtyfour::ElementRect;
use thirtyfour::error::WebDriverResult;

use crate::page::Page;

/// Measures the cluster view and its cards in one call. Measuring fifty cards one by one would take
/// seconds.
const MEASURE_CARDS: &str = "const bounds = element => element.getBoundingClientRect().toJSON();
    const cards = [...document.querySelectorAll('.card')].map(card => ({
        name: card.ariaLabel,
        shows_all_content:
            card.scrollWidth <= card.clientWidth && card.scrollHeight <= card.clientHeight,
        bounds: bounds(card),
    }));
    return [bounds(document.querySelector('.stage')), cards];";

/// A node's card, as measured by [`MEASURE_CARDS`].
#[derive(Deserialize)]
struct Card {
    name: String,
    shows_all_content: bool,
    bounds: ElementRect,
}

impl Card {
    /// Whether the card is within the window horizontally, and within the cluster view vertically.
    fn is_in_view(&self, cluster_view: &ElementRect, window_width: f64) -> bool {
        let card = &self.bounds;
        let fits_across = card.width > 0.0 && card.x >= 0.0 && card.x + card.width <= window_width;
        let fits_down = card.y >= cluster_view.y
            && card.y + card.height <= cluster_view.y + cluster_view.height;
        fits_across && fits_down
    }
}

/// Returns `Some` if the page doesn't scroll sideways and every node's card is fully visible. Poll
/// this with [`Page::wait_until`], because the layout takes a few frames to settle after a resize.
pub async fn poll_cards_fit(
    page: &Page,
    node_count: u32,
    window_width: f64,
) -> WebDriverResult<Option<()>> {
    // If the page was only just opened, the cluster view may not exist yet.
    let is_drawn_without_overflow = "return document.querySelector('.stage') !== null
        && document.documentElement.scrollWidth <= innerWidth";
    if page.run_js(is_drawn_without_overflow).await? != true {
        return Ok(None);
    }

    let (cluster_view, cards): (ElementRect, Vec<Card>) =
        page.driver().execute(MEASURE_CARDS, Vec::new()).await?.convert()?;
    let expected_names = (1..=node_count).map(|node| format!("n{node}"));
    if !cards.iter().map(|card| card.name.clone()).eq(expected_names) {
        return Ok(None);
    }

    for (index, card) in cards.iter().enumerate() {
        let overlaps_another =
            cards[index + 1..].iter().any(|other| overlap(&card.bounds, &other.bounds));
        if overlaps_another
            || !card.shows_all_content
            || !card.is_in_view(&cluster_view, window_width)
        {
            return Ok(None);
        }
    }
    Ok(Some(()))
}

fn overlap(a: &ElementRect, b: &ElementRect) -> bool {
    a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height
}

/// A script that finds the drop-down lists, and the row of tabs, that are too narrow for their
/// content. It returns the name, the needed width, and the actual width of each.
pub const FIND_TRUNCATED_CONTROLS: &str = "const cut = [];
    const tabs = document.querySelector('.tab-list');
    if (tabs.scrollWidth > tabs.clientWidth) cut.push(['tabs', tabs.scrollWidth, tabs.clientWidth]);
    for (const select of document.querySelectorAll(
        '#client, #node, #read, #disk-state, .other-views'
    )) {
        const actualWidth = select.offsetWidth;
        const copy = select.cloneNode(true);
        // This list's other options are whole sentences, so only the first one has to fit.
        if (select.matches('.other-views')) [...copy.options].slice(1).forEach(it => it.remove());
        copy.style.cssText = 'position: absolute; width: max-content';
        select.after(copy);
        if (copy.offsetWidth > actualWidth)
            cut.push([select.ariaLabel ?? select.id, copy.offsetWidth, actualWidth]);
        copy.remove();
    }
    return cut;";
