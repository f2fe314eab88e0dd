//! The dialog that shows a lecture's homework to the room.

use kvorum_course::{Entry, LECTURE_PLANS};
use web_sys::KeyboardEvent;
use yew::{Html, Properties, component, html};

use crate::features::course::guide::request_for_remote_key;
use crate::features::shared::link::{Audience, Link};
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_callback};
use crate::ui::widgets::events::callback;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    /// An index into [`LECTURE_PLANS`].
    pub(crate) plan: usize,
}

/// Names the challenges that a lecture plan assigns, and shows a link to them.
#[component]
pub(crate) fn PlanHomeworkDialog(props: &Props) -> Html {
    let Some(plan) = LECTURE_PLANS.get(props.plan) else { return Html::default() };
    let assignment = plan.assignment();
    let entries = plan.homework.iter().filter_map(|id| Entry::named(id));
    let titles: Vec<String> = entries.map(|entry| format!("“{}”", entry.title())).collect();

    let on_close = close_callback(&props.session);
    // A teacher who has only a presenter's remote must be able to close the dialog.
    let captured = (props.session.clone(), on_close.clone());
    let onkeydown = callback(captured, |(session, on_close), event: KeyboardEvent| {
        let Some(request) = request_for_remote_key(&event.key()) else { return };
        event.prevent_default();

        if request == GuideRequest::Back {
            session.send(request);
        }
        on_close.emit(());
    });

    html! {
        <div {onkeydown}>
            <Dialog
                class="dialog homework plan-homework"
                id="plan-homework-title"
                title="Homework"
                {on_close}
            >
                <p>
                    { format!("Open this link, and solve the challenges {}.", titles.join(" and ")) }
                </p>
                <Link
                    id="homework-link"
                    label="Link to the homework"
                    target={format!("#{}", assignment.to_fragment())}
                    audience={Audience::Anybody { title: assignment.title }}
                    file="raft-homework.txt"
                    has_inline_code=true
                />
            </Dialog>
        </div>
    }
}
