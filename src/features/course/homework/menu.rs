//! The menus that open the homework dialogs. Students and teachers each have their own.

use yew::{Html, Properties, component, html};

use crate::model::features::homework::state::HomeworkDialog;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::menu_item;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    #[prop_or_default]
    pub(crate) is_for_teachers: bool,
}

/// Lists the homework dialogs for either students or teachers.
#[component]
pub(crate) fn HomeworkMenu(props: &Props) -> Html {
    let title = if props.is_for_teachers { "Assignments" } else { "Homework" };
    let items = HomeworkDialog::MENU
        .into_iter()
        .filter(|(dialog, ..)| is_teacher_dialog(*dialog) == props.is_for_teachers);

    let button = |(dialog, label, hint): (HomeworkDialog, &'static str, &'static str)| {
        let onclick = props.session.on_click(Shortcut::Homework(dialog));
        menu_item(label, hint, onclick)
    };

    html! {
        <section class="homework-menu" aria-label={title}>
            <h3>{ title }</h3>
            <div class="homework-items">{ for items.map(button) }</div>
        </section>
    }
}

fn is_teacher_dialog(dialog: HomeworkDialog) -> bool {
    matches!(
        dialog,
        HomeworkDialog::NewAssignment
            | HomeworkDialog::ChallengeBuilder
            | HomeworkDialog::Grade
            | HomeworkDialog::Worksheets
    )
}
