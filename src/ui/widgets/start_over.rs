//! The *Start over* button. It's normally beside *Undo*, but it moves to the header in a narrow
//! window, where the playback controls have no room for it.

use yew::{Html, html};

use crate::model::keys::Shortcut;
use crate::ui::session::Session;

/// Renders the button, which is visible only for the user's own cluster, outside of a lesson.
pub(crate) fn start_over_button(session: &Session, is_own_cluster: bool) -> Html {
    html! {
        <button
            type="button"
            class="button text start-over"
            hidden={!is_own_cluster}
            onclick={session.on_click(Shortcut::StartOver)}
            title="Start with a new cluster. You can click Undo to get this one back."
        >
            { "Start over" }
        </button>
    }
}
