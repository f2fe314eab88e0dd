//! The buttons that lead to the dialogs of homework: those for students, and those for teachers.

use yew::{Html, Properties, component, html};

use crate::features::course::homework::state::HomeworkDialog;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    #[prop_or_default]
    pub(crate) is_for_teachers: bool,
    /// Further tools, shown below the list.
    #[prop_or_default]
    pub(crate) children: Html,
}

#[component]
pub(crate) fn HomeworkMenu(props: &Props) -> Html {
    let item = |(homework, words, about): (HomeworkDialog, &'static str, &'static str)| {
        let onclick = props.session.on_click(Shortcut::Homework(homework));
        html! {
            <button key={words} type="button" class="menu-item" aria-description={about} {onclick}>
                { words }
                <small aria-hidden="true">{ about }</small>
            </button>
        }
    };
    let (teaching, own): (Vec<_>, Vec<_>) =
        HomeworkDialog::MENU.into_iter().partition(|(homework, ..)| {
            matches!(
                homework,
                HomeworkDialog::Give
                    | HomeworkDialog::Build
                    | HomeworkDialog::Grade
                    | HomeworkDialog::Sheets
            )
        });
    let (title, items) = if props.is_for_teachers {
        ("Assignments and classes", teaching)
    } else {
        ("Homework", own)
    };

    html! {
        <section class="homework-menu" aria-label={title}>
            <h3>{ title }</h3>
            <div class="homework-items">{ for items.into_iter().map(item) }</div>
            { props.children.clone() }
        </section>
    }
}
