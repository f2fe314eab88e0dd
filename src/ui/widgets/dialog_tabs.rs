//! The tabs that divide a dialog into pages.

use web_sys::KeyboardEvent;
use yew::{Callback, Html, Properties, component, html, use_effect_with};

use crate::browser::focus;
use crate::ui::widgets::events::{callback, tab_for_key};

const PANEL_ID: &str = "dialog-tab-panel";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The accessible name of the list of tabs.
    pub(crate) label: &'static str,
    pub(crate) titles: Vec<&'static str>,
    /// An index into `titles`.
    pub(crate) selected: usize,
    pub(crate) on_select: Callback<usize>,
    /// The contents of the selected tab.
    pub(crate) children: Html,
}

/// A row of tabs, followed by the selected tab's contents. The row is a single stop for the Tab
/// key, and the arrow keys, Home, and End move within it.
#[component]
pub(crate) fn DialogTabs(props: &Props) -> Html {
    let selected = props.selected;
    use_effect_with(selected, |&selected| focus::set(&format!("#{}", tab_id(selected))));

    let count = props.titles.len();
    let onkeydown = callback(props.on_select.clone(), move |on_select, event: KeyboardEvent| {
        if let Some(next) = tab_for_key(&event.key(), selected, count) {
            event.prevent_default();
            on_select.emit(next);
        }
    });

    html! {
        <div class="stack">
            <div>
                <div class="segments" role="tablist" aria-label={props.label} {onkeydown}>
                    { for (0..count).map(|index| tab(props, index)) }
                </div>
            </div>
            // The key makes each tab start at the top if the panel scrolls.
            <div
                key={selected}
                class="stack"
                id={PANEL_ID}
                role="tabpanel"
                aria-labelledby={tab_id(selected)}
            >
                { props.children.clone() }
            </div>
        </div>
    }
}

/// Renders a tab's button. Only the selected one can be reached with the Tab key.
fn tab(props: &Props, index: usize) -> Html {
    let is_selected = index == props.selected;

    html! {
        <button
            key={index}
            type="button"
            class="segment"
            role="tab"
            id={tab_id(index)}
            aria-selected={is_selected.to_string()}
            aria-controls={PANEL_ID}
            tabindex={if is_selected { "0" } else { "-1" }}
            autofocus={is_selected}
            onclick={props.on_select.reform(move |_| index)}
        >
            { props.titles[index] }
        </button>
    }
}

fn tab_id(index: usize) -> String {
    format!("dialog-tab-{index}")
}
