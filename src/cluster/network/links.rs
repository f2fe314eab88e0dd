//! Draws the network's display list under the cards, as SVG elements. Unlike a canvas, they are
//! part of the first picture and follow forced colors.

use std::rc::Rc;

use kvorum_render::display::stage::{Network, network};
use kvorum_render::display::{Item, Paint};
use kvorum_render::format::decimals::Fixed;
use kvorum_render::geometry::layout::Layout;
use yew::{Html, Properties, component, html, use_mut_ref};

use crate::ui::widgets::icons;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) layout: Rc<Layout>,
    pub(crate) network: Network,
}

#[component]
pub(crate) fn Links(props: &Props) -> Html {
    let Props { layout, network: state } = props;
    // A change of this attribute fades the lines in, while the cards glide to their new places.
    let parted = use_mut_ref(|| None);
    if state.is_apart || parted.borrow().is_some() {
        parted.replace(Some(if state.is_apart { "true" } else { "false" }));
    }
    let mut elements = Vec::new();
    for item in network(layout, state).items {
        draw(item, &mut elements);
    }
    html! {
        <svg
            class="links"
            aria-hidden="true"
            data-parted={*parted.borrow()}
            width={Fixed(layout.width).to_string()}
            height={Fixed(layout.height).to_string()}
        >
            { for elements }
        </svg>
    }
}

fn draw(item: Item, elements: &mut Vec<Html>) {
    match item {
        Item::Line { points, stroke, opacity } => {
            for ends in points.windows(2) {
                let dashes =
                    stroke.dashes.map(|[dash, gap]| format!("{} {}", Fixed(dash), Fixed(gap)));
                elements.push(html! {
                    <line
                        key={elements.len()}
                        x1={px(ends[0].0)}
                        y1={px(ends[0].1)}
                        x2={px(ends[1].0)}
                        y2={px(ends[1].1)}
                        stroke={css(stroke.paint)}
                        stroke-width={Fixed(stroke.width).to_string()}
                        opacity={Fixed(opacity).to_string()}
                        stroke-dasharray={dashes}
                    />
                });
            }
        }
        Item::Rect { place, radius, fill, .. } => elements.push(html! {
            <rect
                key={elements.len()}
                x={px(place.left())}
                y={px(place.top())}
                width={px(place.width)}
                height={px(place.height)}
                rx={px(radius)}
                fill={css(fill)}
            />
        }),
        Item::Sign { at: (x, y), sign, own, .. } => elements.push(html! {
            <g
                key={elements.len()}
                transform={format!("translate({} {})", px(x), px(y))}
                color={css(own)}
            >
                { icons::sign(sign, "") }
            </g>
        }),
        // The network has neither.
        Item::Text { .. } | Item::Clip(_) => {}
    }
}

fn px(value: f64) -> String {
    format!("{:.1}", Fixed(value))
}

fn css(paint: Paint) -> String {
    match paint {
        Paint::Color(color) => color.css().to_string(),
        Paint::Term(term) => format!("var(--term-{})", kvorum_render::drawing::colors::hue(term)),
        Paint::Token(name) => format!("var(--{name})"),
    }
}
