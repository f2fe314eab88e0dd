//! Makes the guide's panel fit a long question with all of its answers. Nobody scrolls a projector,
//! so an answer that's out of view would never be seen.
//!
//! A teacher can write almost any text, so the panel is measured rather than estimated.

use web_sys::Element;
use yew::{Callback, Html, Properties, component, html, use_effect_with, use_node_ref};

use crate::browser::dom;
use crate::browser::size_watch::SizeWatch;

const ATTRIBUTE: &str = "data-fit";

/// The layouts in `question-fit.css`. Each holds more text than the one before it.
const LAYOUTS: [&str; 4] = ["dense", "wide", "full", "full-small"];

#[derive(Clone, Properties, PartialEq)]
pub(crate) struct Props {
    /// The texts that take up room.
    pub(crate) texts: Vec<String>,
    pub(crate) has_tally: bool,
}

/// Keeps the guide that contains it fitted whenever the props or the guide's size change.
#[component]
pub(crate) fn QuestionFit(props: &Props) -> Html {
    let marker = use_node_ref();
    use_effect_with(props.clone(), {
        let marker = marker.clone();
        move |_| {
            let guide = marker.cast::<Element>().and_then(|it| it.closest(".guide").ok().flatten());
            let watch = guide.clone().and_then(|guide| {
                SizeWatch::start(guide.clone(), Callback::from(move |_| fit(&guide)))
            });
            move || {
                drop(watch);
                if let Some(guide) = guide {
                    let _ = guide.remove_attribute(ATTRIBUTE);
                }
            }
        }
    });

    html! { <span class="question-fit" hidden=true ref={marker} /> }
}

/// Fits the open question again, if there is one. Call this after adding to the guide without Yew.
pub(crate) fn refit() {
    if let Some(guide) = dom::find(".guide:has(.question-fit)") {
        fit(&guide);
    }
}

/// Chooses the first layout in which the guide doesn't scroll, or else the last.
fn fit(guide: &Element) {
    // Changing this attribute can't fail.
    let _ = guide.remove_attribute(ATTRIBUTE);
    for layout in LAYOUTS {
        if guide.scroll_height() <= guide.client_height() {
            return;
        }
        let _ = guide.set_attribute(ATTRIBUTE, layout);
    }
}
