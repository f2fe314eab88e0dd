//! The note about the user's last action, with a button to compare branches. It has its own row
//! when all panels are shown, and overlays the cluster view otherwise.

use kvorum_playground::Input;
use kvorum_render::format::sentences::abridged;
use yew::{Html, html};

use crate::model::layout::main_view::Note;
use crate::ui::session::Session;
use crate::ui::widgets::text::marked_text::formatted_text;

pub(crate) fn action_note(session: &Session, note: &Note) -> Html {
    let compare_button = note.compare.map(|branch| {
        let onclick = session.on_click(Input::Compare(Some(branch)));
        html! { <button type="button" class="button" {onclick}>{ "Compare" }</button> }
    });

    html! {
        <section class="stage-note" aria-label="Status message" hidden={note.text.is_empty()}>
            <p>{ formatted_text(&abridged(&note.text)) }</p>
            { compare_button }
        </section>
    }
}
