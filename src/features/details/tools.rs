//! The tools at the foot of the details: jumps along the timeline, and the choice of a branch. On
//! a narrow page, where panels are sheets below the stage, they also open and close those.

use yew::{Callback, Html, MouseEvent, Properties, component, html};

use crate::browser::focus;
use crate::model::layout::panels::{PanelMessage, Sheet, Tab};
use crate::ui::session::Session;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) sheet: Option<Sheet>,
    pub(crate) tab: Tab,
    /// The tools for the timeline.
    pub(crate) children: Html,
}

#[component]
pub(crate) fn Tools(props: &Props) -> Html {
    let sheet = |sheet: Sheet, id: &'static str, label: &'static str, show: PanelMessage| {
        let (is_open, session) = (props.sheet == Some(sheet), props.session.clone());
        let onclick = Callback::from(move |_: MouseEvent| {
            session.send(if is_open { PanelMessage::CloseSheet(sheet) } else { show });
            if !is_open {
                // The next Tab must lead into the sheet.
                focus::set_when_rendered(format!("#{id}"));
            }
        });
        html! {
            <button
                type="button"
                class="button sheet-button"
                aria-expanded={is_open.to_string()}
                aria-controls={id}
                {onclick}
            >
                { label }
            </button>
        }
    };
    let show_request = PanelMessage::ShowSheet(Sheet::Request);
    html! {
        <nav class="tools" aria-label="Tools">
            { props.children.clone() }
            <div class="tools-buttons">
                { sheet(Sheet::Request, "sheet-request", "Request", show_request) }
                { sheet(Sheet::Log, "sheet-log", "Events", PanelMessage::ShowTab(props.tab)) }
            </div>
        </nav>
    }
}
