//! Draws the network's links underneath the cards.
//!
//! The links use SVG rather than a canvas so that they can be part of the prerendered page and
//! adapt to the browser's forced colors mode.

use std::rc::Rc;

use kvorum_render::colors::hue;
use kvorum_render::display_list::cluster_view::{Network, network as display_list};
use kvorum_render::display_list::{DisplayList, Item, Paint};
use kvorum_render::format::decimals::Fixed;
use kvorum_render::geometry::layout::Layout;
use yew::{Html, Properties, component, html, use_mut_ref};

use crate::ui::widgets::icons;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) layout: Rc<Layout>,
    pub(crate) network: Network,
}

/// Renders the network's links as an SVG image that covers the cluster view.
#[component]
pub(crate) fn Links(props: &Props) -> Html {
    let Props { layout, network } = props;

    // Changing `data-parted` fades the links in while the cards glide to their new positions. It's
    // left unset until the first partition so that the links don't fade in at startup.
    let parted_attribute = use_mut_ref(|| None);
    if network.is_apart {
        parted_attribute.replace(Some("true"));
    } else if parted_attribute.borrow().is_some() {
        parted_attribute.replace(Some("false"));
    }

    let elements = svg_elements(display_list(layout, network));

    html! {
        <svg
            class="links"
            aria-hidden="true"
            data-parted={*parted_attribute.borrow()}
            width={Fixed(layout.width).to_string()}
            height={Fixed(layout.height).to_string()}
        >
            { for elements }
        </svg>
    }
}

/// Converts a display list to the children of an `svg` element.
pub(in crate::cluster) fn svg_elements(list: DisplayList) -> Vec<Html> {
    let mut elements = Vec::new();
    for item in list.items {
        push_svg_elements(item, &mut elements);
    }
    elements
}

/// Converts an item from the display list to SVG, and appends the result to `elements`.
fn push_svg_elements(item: Item, elements: &mut Vec<Html>) {
    match item {
        Item::Line { points, stroke, opacity } => {
            for segment in points.windows(2) {
                let (x1, y1) = segment[0];
                let (x2, y2) = segment[1];
                let dashes =
                    stroke.dashes.map(|[dash, gap]| format!("{} {}", Fixed(dash), Fixed(gap)));
                elements.push(html! {
                    <line
                        key={elements.len()}
                        x1={px(x1)}
                        y1={px(y1)}
                        x2={px(x2)}
                        y2={px(y2)}
                        stroke={css_color(stroke.paint)}
                        stroke-width={Fixed(stroke.width).to_string()}
                        opacity={Fixed(opacity).to_string()}
                        stroke-dasharray={dashes}
                    />
                });
            }
        }
        Item::Rect { place: rect, radius, fill, .. } => elements.push(html! {
            <rect
                key={elements.len()}
                x={px(rect.left())}
                y={px(rect.top())}
                width={px(rect.width)}
                height={px(rect.height)}
                rx={px(radius)}
                fill={css_color(fill)}
            />
        }),
        Item::Sign { at: (x, y), sign, own: paint, .. } => elements.push(html! {
            <g
                key={elements.len()}
                transform={format!("translate({} {})", px(x), px(y))}
                color={css_color(paint)}
            >
                { icons::sign(sign) }
            </g>
        }),
        // The style sheet formats the texts, which name a partition's sides or a watched key.
        Item::Text { at: (x, y), text, .. } => elements.push(html! {
            <text key={elements.len()} class="side-name" x={px(x)} y={px(y)}>{ text }</text>
        }),
        // The network's display list is never clipped.
        Item::Clip(_) => {}
    }
}

/// Formats a length in pixels for an SVG attribute.
fn px(value: f64) -> String {
    format!("{:.1}", Fixed(value))
}

fn css_color(paint: Paint) -> String {
    match paint {
        Paint::Color(color) => color.css().to_string(),
        Paint::Term(term) => format!("var(--term-{})", hue(term)),
        Paint::Token(name) => format!("var(--{name})"),
    }
}
