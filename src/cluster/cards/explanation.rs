//! The sentence that explains a clicked part of a card.

use std::rc::Rc;

use kvorum_playground::view::{NodeView, Part};
use kvorum_raft::NodeId;
use kvorum_render::data::StoreRows;
use kvorum_render::format::explanations::{applied, entry, term, timer, waiting};
use kvorum_render::geometry::layout::Layout;
use yew::{Callback, Html, Properties, component, html, use_effect_with};

use crate::browser::focus;
use crate::model::layout::main_view::CardPart;
use crate::ui::widgets::dialog::close_button;
use crate::ui::widgets::popup::{PLACE, beside, keys};
use crate::ui::widgets::text::marked_text::text_with_marks;

const WIDTH: f64 = 288.0;
const SENTENCE_HEIGHT: f64 = 84.0;
const BUTTONS_HEIGHT: f64 = 64.0;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) node: Rc<NodeView>,
    pub(crate) store: StoreRows,
    pub(crate) part: CardPart,
    pub(crate) layout: Rc<Layout>,
    pub(crate) on_inspect: Callback<NodeId>,
    pub(crate) on_close: Callback<()>,
}

#[component]
pub(crate) fn Explanation(props: &Props) -> Html {
    use_effect_with((), |()| focus::set(PLACE));
    let id = props.node.id;
    let Some(card) = props.layout.node(id) else { return Html::default() };
    let parts = match props.part {
        CardPart::All => all_parts(props),
        part => vec![part],
    };
    let sentences: Vec<_> = parts.into_iter().filter_map(|part| sentence(props, part)).collect();
    let height = BUTTONS_HEIGHT + SENTENCE_HEIGHT * sentences.len() as f64;
    let (style, _) = beside(&props.layout, card, (WIDTH, height));
    let on_close = props.on_close.clone();
    let on_details = props.on_inspect.reform(move |_| {
        on_close.emit(());
        id
    });
    html! {
        <section
            class="menu fault-card"
            role="dialog"
            tabindex="-1"
            aria-label={format!("About {id}")}
            aria-describedby="explanation"
            {style}
            onkeydown={keys(&props.on_close)}
        >
            <div id="explanation" class="explanation">
                { for sentences.iter().map(|text| html! { <p>{ text_with_marks(text) }</p> }) }
                if sentences.is_empty() { <p>{ "This is no longer on the card." }</p> }
            </div>
            <div class="fault-buttons">
                <button type="button" class="button" onclick={on_details}>
                    { "All fields…" }
                </button>
                { close_button(&props.on_close) }
            </div>
        </section>
    }
}

fn all_parts(Props { node, store, .. }: &Props) -> Vec<CardPart> {
    let mut parts = vec![CardPart::Timer];
    if node.has(Part::Term) {
        parts.push(CardPart::Term);
    }
    for (number, row) in (0..).zip(&store.rows) {
        parts.push(CardPart::Applied(number));
        if row.waiting.is_some() {
            parts.push(CardPart::Waiting(number));
        }
    }
    if let Some(last) = node.log.last() {
        parts.push(CardPart::Entry(last.index));
    }
    parts
}

fn sentence(Props { node, store, .. }: &Props, part: CardPart) -> Option<String> {
    let row = |number: u8| store.rows.get(usize::from(number));
    match part {
        CardPart::Timer => Some(timer(node)),
        CardPart::Term => Some(term(node)),
        CardPart::Entry(index) => {
            Some(entry(node, node.log.iter().find(|entry| entry.index == index)?))
        }
        CardPart::Applied(number) => Some(applied(node, row(number)?)),
        // It may have been applied since the click.
        CardPart::Waiting(number) => {
            waiting(node, row(number)?).or_else(|| Some(applied(node, row(number)?)))
        }
        CardPart::Lost => Some(format!(
            "This value was in {}'s log, but a new leader overwrote it before it was applied.",
            node.id
        )),
        CardPart::All => None,
    }
}
