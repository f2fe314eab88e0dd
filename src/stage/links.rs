//! The lines between the cards, which of them are cut, slow or lossy, and the sides of a partition.
//!
//! The lines are SVG under the cards. The faults of each direction are drawn on its own half of the line, each with its
//! own mark.

use std::rc::Rc;

use kvorum_determinism::sorted::SortedSet;
use kvorum_determinism::time::Duration;
use kvorum_playground::view::LinkView;
use kvorum_raft::NodeId;
use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::signs::Sign;
use kvorum_render::geometry::{Point, message_path, signs};
use yew::prelude::{Html, Properties, component, html};

use crate::stage::partition_drawing;
use crate::widgets::icons;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) layout: Rc<Layout>,
    pub(crate) cuts: Vec<(NodeId, NodeId)>,
    /// The directions whose settings differ from the network's defaults.
    pub(crate) links: Vec<LinkView>,
    /// The default maximum latency.
    pub(crate) latency: Duration,
    pub(crate) sides: Vec<Vec<NodeId>>,
    /// Whether the sides preview a line that is being drawn. That line then replaces the wall.
    pub(crate) is_preview: bool,
    pub(crate) down: Vec<NodeId>,
    /// The links to draw.
    pub(crate) lines: Vec<(NodeId, NodeId)>,
    /// The link whose card is open.
    pub(crate) opened: Option<(NodeId, NodeId)>,
}

#[component]
pub(crate) fn Links(props: &Props) -> Html {
    let layout = &props.layout;
    let cuts: SortedSet<(NodeId, NodeId)> = props.cuts.iter().copied().collect();
    let own = |a, b| props.links.iter().find(|link| (link.from, link.to) == (a, b));
    let hidden = props.opened.filter(|link| !props.lines.contains(link));
    let lines = props.lines.iter().copied().chain(hidden).filter_map(|(a, b)| {
        let is_opened = props.opened == Some((a, b));
        let (from, to) = message_path::link(layout, a, b)?;
        let state = match (cuts.contains(&(a, b)), cuts.contains(&(b, a))) {
            (true, true) => "cut",
            (true, false) | (false, true) => "half",
            (false, false) if props.down.contains(&a) || props.down.contains(&b) => "down",
            (false, false) => "whole",
        };
        let cut_mark = match (cuts.contains(&(a, b)), cuts.contains(&(b, a))) {
            (true, true) => {
                Some(placed(signs::CUT, (from.0.midpoint(to.0), from.1.midpoint(to.1))))
            }
            (true, false) => Some(bar(from, to)),
            (false, true) => Some(bar(to, from)),
            (false, false) => None,
        };
        let marks = |link: Option<&LinkView>, start, end| {
            link.map(|link| fault_marks(link, props.latency, start, end))
        };
        Some(html! {
            <g key={format!("{a}-{b}")} class="link" data-state={state} data-opened={is_opened.then_some("true")}>
                <line x1={px(from.0)} y1={px(from.1)} x2={px(to.0)} y2={px(to.1)} />
                { marks(own(a, b), from, to) }
                { marks(own(b, a), to, from) }
                { cut_mark }
            </g>
        })
    });
    html! {
        <svg class="links" aria-hidden="true" width={layout.width.to_string()} height={layout.height.to_string()}>
            { partition_drawing::draw(layout, &props.sides, !props.is_preview) }
            <g>{ for lines }</g>
        </svg>
    }
}

fn px(value: f64) -> String {
    format!("{value:.1}")
}

/// The first half of a line, dashed for a slow direction and dotted for a lossy one, with a clock or a drop.
#[inline(never)]
fn fault_marks(link: &LinkView, latency: Duration, start: Point, end: Point) -> Html {
    let middle = (start.0.midpoint(end.0), start.1.midpoint(end.1));
    let state = match (link.latency.1 > latency, link.loss > 0) {
        (_, true) => "lossy",
        (true, false) => "slow",
        (false, false) => "other",
    };
    let signs = message_path::link_signs(link, latency, (start, end));
    html! {
        <g class="link-way" data-state={state}>
            <line x1={px(start.0)} y1={px(start.1)} x2={px(middle.0)} y2={px(middle.1)} />
            { signs.map(|(sign, at)| placed(sign, at)).collect::<Html>() }
        </g>
    }
}

/// A sign centered on a point.
fn placed(sign: Sign, (x, y): Point) -> Html {
    html! { <g transform={format!("translate({x:.1} {y:.1})")}>{ icons::sign(sign, "") }</g> }
}

/// The mark of a link that is cut in one direction: red up to a bar.
fn bar(start: Point, end: Point) -> Html {
    html! { <path class="link-mark" d={message_path::barrier(start, end)} /> }
}
