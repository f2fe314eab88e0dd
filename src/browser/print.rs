//! Prepares the cluster view for printing.
//!
//! The cards are positioned for the size of the window, and the app can't lay them out again while
//! the browser prints. So `styles/app/print.css` keeps that size and scales the view to fit the paper.

use gloo_events::EventListener;

use crate::browser::dom;

/// The room for the cluster in CSS pixels, which fits A4 and Letter paper in landscape orientation
/// and leaves space for a lesson's text.
const PAPER_WIDTH: i32 = 960;
const PAPER_HEIGHT: i32 = 480;

const CLUSTER_VIEW: &str = ".page > :is(.cluster, .split-view, .staged-board)";

pub(crate) fn listen() -> Option<[EventListener; 2]> {
    let window = dom::window()?;
    Some([
        EventListener::new(&window, "beforeprint", |_| _ = keep_size()),
        EventListener::new(&window, "afterprint", |_| {
            dom::find_html("body").map(|body| body.remove_attribute("data-printing"));
        }),
    ])
}

fn keep_size() -> Option<()> {
    let (body, view) = dom::find_html("body").zip(dom::find_html(CLUSTER_VIEW))?;
    let (width, height) = (view.offset_width(), view.offset_height());
    let percent = (100 * PAPER_WIDTH).checked_div(width)?;
    let percent = percent.min((100 * PAPER_HEIGHT).checked_div(height)?).min(100);
    let style = body.style();
    style.set_property("--print-width", &format!("{width}px")).ok()?;
    style.set_property("--print-height", &format!("{height}px")).ok()?;
    style.set_property("--print-zoom", &format!("{percent}%")).ok()?;
    body.set_attribute("data-printing", "").ok()
}
