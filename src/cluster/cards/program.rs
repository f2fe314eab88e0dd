//! The parts of a card that appear only for a node that runs a custom program.

use kvorum_playground::view::{NodeView, ProgramView};
use kvorum_render::format::sentences::sentence;
use yew::{Html, html};

use crate::ui::widgets::text::marked_text::formatted_text;

/// Explains why the node failed, or returns `None` if it hasn't.
pub(super) fn failure_message(node: &NodeView) -> Option<Html> {
    let failure = sentence(node.failure.as_deref()?);
    Some(html! { <p class="card-failure" title={failure.clone()}>{ formatted_text(&failure) }</p> })
}

/// Renders the program's fields, or the reason it failed.
#[inline(never)]
pub(super) fn details(node: &NodeView, program: &ProgramView) -> Html {
    let field = |(name, value): &(String, String)| {
        html! { <div title={format!("{name}: {value}")}><dt>{ name }</dt><dd>{ value }</dd></div> }
    };

    html! {
        if node.failure.is_some() {
            { failure_message(node) }
        } else if !program.card.is_empty() {
            <dl class="card-fields" translate="no">{ for program.card.iter().map(field) }</dl>
        }
    }
}

/// The badge that sets this node apart if other nodes run the built-in Raft.
#[inline(never)]
pub(super) fn badge(program: &ProgramView) -> Option<Html> {
    if !program.is_mixed {
        return None;
    }
    Some(html! {
        <span
            class="card-program"
            role="img"
            aria-label="Runs a custom program"
            title="Runs a custom program. Unmarked nodes run Kvorum's built-in Raft."
        >
            { "JS" }
        </span>
    })
}
