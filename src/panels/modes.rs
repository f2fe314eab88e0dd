//! The mode selector, and the drawers that lead from the stage to modes with more panels.

use yew::prelude::{Callback, Html, Properties, component, html};

use crate::browser::page;
use crate::state::page::panels::Sheet;
use crate::state::screen::Mode;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) mode: Mode,
    /// Whether a lesson or a challenge is active.
    #[prop_or_default]
    pub(crate) with_lesson: bool,
    /// Whether the nodes can be given a program.
    #[prop_or_default]
    pub(crate) with_code: bool,
    pub(crate) on_mode: Callback<Mode>,
    /// Opens a panel that is a sheet on a small screen.
    #[prop_or_default]
    pub(crate) on_sheet: Callback<Sheet>,
}

/// The tooltip of a control that switches to this mode. It names the key if the key would switch there too.
fn tooltip(title: &str, mode: Mode, props: &Props) -> String {
    let key = if props.mode.next(props.with_lesson) == mode { " (q)" } else { "" };
    format!("{title}{key}")
}

/// The choice of a mode, at the top.
#[component]
pub(crate) fn ModeChoice(props: &Props) -> Html {
    let radio = |mode: Mode| {
        let (name, title) = mode.about();
        let title = tooltip(title, mode, props);
        html! {
            <label key={name} class="mode" {title}>
                <input type="radio" name="mode" checked={mode == props.mode} onchange={props.on_mode.reform(move |_: web_sys::Event| mode)} />
                <span>{ name }</span>
            </label>
        }
    };
    html! {
        <fieldset class="modes"><legend class="hidden">{ "How much is shown" }</legend>{ for Mode::choices(props.with_lesson).into_iter().chain(props.with_code.then_some(Mode::Code)).map(radio) }</fieldset>
    }
}

/// The drawers at the sides of the stage. On a phone they are in a row below it.
#[component]
pub(crate) fn Drawers(props: &Props) -> Html {
    let drawer = |mode: Mode, label: &'static str, title: &'static str| {
        let (on_mode, on_sheet) = (props.on_mode.clone(), props.on_sheet.clone());
        let onclick = Callback::from(move |_: web_sys::MouseEvent| {
            let (sheet, panel) = match mode {
                Mode::Play => (Sheet::Controls, "#sheet-controls"),
                _ => (Sheet::Log, "#sheet-log"),
            };
            page::focus_soon(panel);
            on_mode.emit(mode);
            if page::media_matches("(max-width: 899px)") {
                on_sheet.emit(sheet);
            }
        });
        let title = tooltip(title, mode, props);
        // The label needs its own element: WebKit can't lay out a button's text vertically.
        html! { <button key={label} type="button" class="drawer" data-to={mode.name()} {title} {onclick}><span>{ label }</span></button> }
    };
    html! {
        <nav class="drawers" aria-label="More of the page">
            { drawer(Mode::Play, "Controls", "Requests, faults and the network") }
            { drawer(Mode::Study, "Details", "Every event, entry and verdict, and other views of them") }
        </nav>
    }
}
