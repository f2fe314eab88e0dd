//! The toolbar below a narrow screen's sheets. It has the timeline's tools, which don't fit beside
//! the timeline there, and a button that opens and closes *Details*.

use yew::{Callback, Html, MouseEvent, html};

use crate::browser::focus;
use crate::model::layout::panels::{PanelMessage, Panels, Sheet};
use crate::ui::session::Session;

pub(crate) fn toolbar(session: &Session, panels: &Panels, timeline_tools: Html) -> Html {
    let is_open = panels.sheet == Some(Sheet::Log);
    let tab = panels.tab;

    let session = session.clone();
    let onclick = Callback::from(move |_: MouseEvent| {
        if is_open {
            session.send(PanelMessage::CloseSheet(Sheet::Log));
        } else {
            session.send(PanelMessage::ShowTab(tab));
            // The sheet comes before this button, so the Tab key wouldn't lead into it.
            focus::set_when_rendered("#sheet-log");
        }
    });

    html! {
        <nav class="tools" aria-label="Tools">
            { timeline_tools }
            <button
                type="button"
                class="button compact sheet-button"
                aria-label={if is_open { "Hide details" } else { "Show details" }}
                aria-expanded={is_open.to_string()}
                aria-controls="sheet-log"
                {onclick}
            >
                { if is_open { "Hide" } else { "Details" } }
            </button>
        </nav>
    }
}
