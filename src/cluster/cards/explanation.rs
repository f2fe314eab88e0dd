//! The popup that explains the part of a card that the user clicked.

use std::rc::Rc;

use kvorum_playground::view::{NodeView, Part};
use kvorum_raft::NodeId;
use kvorum_render::content::StoreRows;
use kvorum_render::content::explanations;
use kvorum_render::geometry::layout::Layout;
use yew::{Callback, Html, Properties, component, html, use_effect_with};

use crate::browser::focus;
use crate::model::layout::main_view::CardPart;
use crate::ui::widgets::popup::{POPUP_SELECTOR, place_popup, popup_head, popup_key_handler};
use crate::ui::widgets::text::marked_text::formatted_text;

// The popup's width and estimated height in pixels, for finding it a place beside the card.
const WIDTH: f64 = 288.0;
const SENTENCE_HEIGHT: f64 = 84.0;
const TITLE_AND_BUTTON_HEIGHT: f64 = 100.0;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) node: Rc<NodeView>,
    pub(crate) store: StoreRows,
    pub(crate) part: CardPart,
    pub(crate) layout: Rc<Layout>,
    pub(crate) on_inspect: Callback<NodeId>,
    pub(crate) on_close: Callback<()>,
}

/// A popup beside a card that explains one of its parts, or all of them, and links to the
/// inspector.
#[component]
pub(crate) fn Explanation(props: &Props) -> Html {
    // Focus the popup when it opens, so that Escape and the arrow keys reach it.
    use_effect_with((), |()| focus::set(POPUP_SELECTOR));

    let id = props.node.id;
    let Some(card) = props.layout.node(id) else { return Html::default() };

    let parts = match props.part {
        CardPart::All => visible_parts(props),
        part => vec![part],
    };
    let sentences: Vec<_> = parts.into_iter().filter_map(|part| explain(props, part)).collect();

    let height = TITLE_AND_BUTTON_HEIGHT + SENTENCE_HEIGHT * sentences.len() as f64;
    let (style, _) = place_popup(&props.layout, card, (WIDTH, height));

    let on_close = props.on_close.clone();
    let on_inspect = props.on_inspect.reform(move |_| {
        on_close.emit(());
        id
    });

    let title = format!("About {id}");
    html! {
        <section
            class="popup menu fault-card"
            role="dialog"
            tabindex="-1"
            aria-label={title.clone()}
            aria-describedby="explanation"
            {style}
            onkeydown={popup_key_handler(&props.on_close)}
        >
            { popup_head(&title, &props.on_close) }
            <div id="explanation" class="explanation group">
                { for sentences.iter().map(|text| html! { <p>{ formatted_text(text) }</p> }) }
                if sentences.is_empty() { <p>{ "This is no longer on the card." }</p> }
            </div>
            <div class="row fault-buttons" hidden={props.layout.slide.is_some()}>
                <button type="button" class="button compact" onclick={on_inspect}>
                    { "All fields…" }
                </button>
            </div>
        </section>
    }
}

/// The parts that *How to read this card* explains, from the top of the card to the bottom.
fn visible_parts(Props { node, store, .. }: &Props) -> Vec<CardPart> {
    let mut parts = vec![CardPart::Timer];
    if node.has(Part::Term) {
        parts.push(CardPart::Term);
    }

    for (row_index, row) in (0..).zip(&store.rows) {
        parts.push(CardPart::Applied(row_index));
        if row.waiting.is_some() {
            parts.push(CardPart::Waiting(row_index));
        }
    }

    if let Some(last_entry) = node.log.last() {
        parts.push(CardPart::Entry(last_entry.index));
    }
    parts
}

/// Returns the sentence that explains `part`, or `None` if that part is no longer on the card.
fn explain(Props { node, store, .. }: &Props, part: CardPart) -> Option<String> {
    match part {
        CardPart::Timer => Some(explanations::timer(node)),
        CardPart::Term => Some(explanations::term(node)),
        CardPart::Entry(index) => {
            let entry = node.log.iter().find(|entry| entry.index == index)?;
            Some(explanations::entry(node, entry))
        }
        CardPart::Applied(row_index) => {
            let row = store.rows.get(usize::from(row_index))?;
            Some(explanations::applied(node, row))
        }
        CardPart::Waiting(row_index) => {
            let row = store.rows.get(usize::from(row_index))?;
            // The node may have applied the value since the user clicked it.
            explanations::waiting(node, row).or_else(|| Some(explanations::applied(node, row)))
        }
        CardPart::Lost => Some(format!(
            "This value was in {}'s log, but a new leader overwrote it before it was applied.",
            node.id
        )),
        // The caller expands this into individual parts.
        CardPart::All => None,
    }
}
