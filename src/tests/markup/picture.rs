//! Checks that a release's prerendered first picture (`assets/startup/picture.html`) is the page of
//! a first visit, as the components render it. `UPDATE_EXPECT=1 cargo test --bin page picture`
//! regenerates the file.
//!
//! `xtask/release/src/page` puts it into the page, and `assets/startup/picture.js` shows it. Styles
//! and scripts decide how large the stage is, so the file has one stage for each card density.
//! Invisible parts are left out.

use expect_test::expect_file;
use kvorum_raft::NodeId;
use kvorum_render::geometry::layout::{Density, Layout};
use yew::LocalServerRenderer;

use crate::app::{App, Props};
use crate::browser::deferred;
use crate::features::timeline::strip::{BAR_HEIGHT, BAR_TOP, CURSOR_OVERHANG};

/// For each card density, a stage size at which five cards have it.
const STAGES: [(Density, (i32, i32)); 4] = [
    (Density::Full, (1300, 600)),
    (Density::Narrow, (400, 540)),
    (Density::Brief, (400, 300)),
    (Density::Compact, (390, 200)),
];

#[tokio::test]
async fn the_first_picture_is_up_to_date() {
    deferred::pretend_not_loaded();
    let mut pages = Vec::new();
    for (density, stage) in STAGES {
        let five = (1..=5).map(NodeId).collect::<Vec<_>>();
        let layout = Layout::new(f64::from(stage.0), f64::from(stage.1), &five);
        assert_eq!(layout.density, density, "{stage:?}");
        let props = Props { saves_runs: true, initial_cluster_size: stage };
        pages.push(LocalServerRenderer::<App>::with_props(props).hydratable(false).render().await);
    }
    let (before, rest) = pages[0].split_once("<main").expect("a stage");
    let (_, rest) = rest.split_once("</main>").expect("its end");
    let (rest, _) = rest.split_once("</footer>").expect("a footer");
    let stages: String = pages.iter().map(|page| stage_of(page)).collect();
    let (rest, after) = rest.split_once(STRIP).expect("a strip of history");
    let rest = format!("{rest}{STRIP}{}{after}", axis());
    let page = without_hidden(format!("{before}{stages}{rest}</footer></div>"));
    let picture = UNUSED.into_iter().fold(page, without_attribute);
    // One element a line makes changes readable. A release removes the line breaks again.
    assert!(!picture.contains('\n'), "{picture}");
    expect_file!["../../../assets/startup/picture.html"]
        .assert_eq(&(picture.replace("><", ">\n<") + "\n"));
}

const STRIP: &str = "<canvas id=\"timeline-canvas\" aria-hidden=\"true\"></canvas>";

/// The timeline's empty strip as SVG, as its canvas first draws it.
fn axis() -> String {
    format!(
        "<svg class=\"axis\" aria-hidden=\"true\"><rect y=\"{BAR_TOP}\" width=\"100%\" \
         height=\"{BAR_HEIGHT}\" rx=\"{}\"/><rect y=\"{}\" width=\"2\" height=\"{}\"/></svg>",
        BAR_HEIGHT / 2.0,
        BAR_TOP - CURSOR_OVERHANG,
        BAR_HEIGHT + 2.0 * CURSOR_OVERHANG,
    )
}

/// The stage of a page.
fn stage_of(page: &str) -> &str {
    let (from, to) = (page.find("<main"), page.find("</main>"));
    &page[from.expect("a stage")..to.expect("its end") + "</main>".len()]
}

/// The tags of empty, hidden placeholder elements.
const EMPTY: [&str; 3] = ["li", "div", "span"];

/// The beginnings and ends of the parts that the styles hide where there is only the stage to
/// watch.
const HIDDEN: [(&str, &str); 3] = [
    ("<aside", "</aside>"),
    ("<nav aria-label=\"Views\"", "</nav>"),
    ("<div class=\"side\"", "</div>"),
];

fn without_hidden(page: String) -> String {
    let without_empty =
        |page: String, tag: &&str| page.replace(&format!("<{tag} hidden=\"hidden\"></{tag}>"), "");
    let page = EMPTY.iter().fold(page, without_empty);
    HIDDEN.iter().fold(page, |page, (begins, ends)| {
        let (before, rest) = page.split_once(begins).expect("a hidden part");
        let (_, after) = rest.split_once(ends).expect("its end");
        format!("{before}{after}")
    })
}

/// The beginnings of attributes that the picture does not need: tooltips, and positions that its
/// script computes.
const UNUSED: [&str; 7] =
    [" title=\"", " data-ring=\"", " style=\"left", " x1=\"", " y1=\"", " x2=\"", " y2=\""];

fn without_attribute(html: String, beginning: &str) -> String {
    let mut parts = html.split(beginning);
    let first = parts.next().unwrap_or_default().to_string();
    first + &parts.filter_map(|part| Some(part.split_once('"')?.1)).collect::<String>()
}
