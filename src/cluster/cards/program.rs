//! The parts of a card that only a node with a program has.

use kvorum_playground::view::{NodeView, ProgramView};
use kvorum_render::format::sentences::sentence;
use yew::{Html, html};

use crate::ui::widgets::text::marked_text::text_with_marks;

/// The reason why a node has failed, if it has.
pub(super) fn failure(node: &NodeView) -> Option<Html> {
    let failure = sentence(node.failure.as_deref()?);
    Some(
        html! { <p class="card-failure" title={failure.clone()}>{ text_with_marks(&failure) }</p> },
    )
}

/// The program's failure or else its fields, and its badge in a mixed cluster.
#[inline(never)]
pub(super) fn parts(node: &NodeView, program: &ProgramView) -> Html {
    let field = |(name, value): &(String, String)| {
        html! { <div title={format!("{name}: {value}")}><dt>{ name }</dt><dd>{ value }</dd></div> }
    };
    html! {
        <>
            if node.failure.is_some() {
                { failure(node) }
            } else if !program.card.is_empty() {
                <dl class="card-fields" translate="no">{ for program.card.iter().map(field) }</dl>
            }
            if program.is_mixed {
                <span
                    class="card-program"
                    role="img"
                    aria-label="Runs a custom program"
                    title="Runs a custom program. Unmarked nodes run Kvorum's built-in Raft."
                >
                    { "JS" }
                </span>
            }
        </>
    }
}
