//! The group of buttons that leads to the dialogs of homework.

use yew::prelude::{Callback, Html, Properties, component, html};

use crate::state::homework::Homework;
use crate::state::keys::Shortcut;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) on_key: Callback<Shortcut>,
}

#[component]
pub(crate) fn HomeworkMenu(props: &Props) -> Html {
    let item = |(homework, words, about): (Homework, &'static str, &'static str)| {
        let onclick = props.on_key.reform(move |_| Shortcut::Homework(homework));
        html! {
            <button key={words} type="button" class="menu-item" aria-description={about} {onclick}>
                { words }<small aria-hidden="true">{ about }</small>
            </button>
        }
    };
    html! {
        <section class="homework-menu" aria-labelledby="homework-title">
            <h3 id="homework-title">{ "Homework" }</h3>
            <div class="homework-items">{ for Homework::MENU.into_iter().map(item) }</div>
        </section>
    }
}
