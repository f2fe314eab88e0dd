//! Prepares the cluster view for printing.
//!
//! The cards are positioned for the size of the window, and the app can't lay them out again while
//! the browser prints. So `styles/app/print.css` keeps that size and scales the view to fit the
//! paper.

use gloo_events::EventListener;

use crate::browser::dom;

/// The room for the cluster in CSS pixels, which fits A4 and Letter paper in landscape orientation
/// and leaves space for a lesson's text.
const PAPER_WIDTH: i32 = 960;
const PAPER_HEIGHT: i32 = 480;

const CLUSTER_VIEW: &str = ".page > :is(.cluster, .split-view, .staged-board)";

/// Prepares the cluster view whenever the user prints, until the listeners are dropped.
pub(crate) fn listen() -> Option<[EventListener; 2]> {
    let window = dom::window()?;
    Some([
        EventListener::new(&window, "beforeprint", |_| _ = fit_cluster_to_paper()),
        EventListener::new(&window, "afterprint", |_| {
            if let Some(body) = dom::find_html("body") {
                let _ = body.remove_attribute("data-printing");
            }
        }),
    ])
}

/// Tells the print stylesheet the cluster view's current size, and how much to shrink it to fit the
/// paper. Returns `None` if the cluster isn't visible.
fn fit_cluster_to_paper() -> Option<()> {
    let body = dom::find_html("body")?;
    let view = dom::find_html(CLUSTER_VIEW)?;
    let width = view.offset_width();
    let height = view.offset_height();

    let percent_to_fit_width = (100 * PAPER_WIDTH).checked_div(width)?;
    let percent_to_fit_height = (100 * PAPER_HEIGHT).checked_div(height)?;
    let percent = percent_to_fit_width.min(percent_to_fit_height).min(100);

    let style = body.style();
    style.set_property("--print-width", &format!("{width}px")).ok()?;
    style.set_property("--print-height", &format!("{height}px")).ok()?;
    style.set_property("--print-zoom", &format!("{percent}%")).ok()?;
    body.set_attribute("data-printing", "").ok()
}
