//! The view switcher, and the frame around a view that replaces the stage.

use wasm_bindgen::JsCast;
use web_sys::{Element, Event, HtmlInputElement, HtmlSelectElement, KeyboardEvent};
use yew::{Callback, Html, Properties, TargetCast, component, html};

use crate::browser::focus;
use crate::model::layout::main_view::Highlight;
use crate::model::layout::main_view::MainViewMessage;
use crate::model::layout::main_view::ViewMode;
use crate::model::run::observed::ObservedCluster;
use crate::ui::handles::Handles;
use crate::ui::session::Session;
use crate::ui::widgets::events::callback;

/// The views that have their own button, each with its name and description. `MORE_VIEWS` are in a
/// drop-down list.
const MAIN_VIEWS: [(ViewMode, &str, &str); 4] = [
    (ViewMode::Cluster, "Cluster", "The nodes and their messages (v)"),
    (ViewMode::Data, "Data", "Every key on every node (Shift+k)"),
    (ViewMode::Logs, "Logs", "Every node's log, entry by entry (w)"),
    (ViewMode::Spacetime, "Space-time", "A diagram of recent messages (d)"),
];
const MORE_VIEWS: [(ViewMode, &str, &str); 5] = [
    (ViewMode::SplitView, "Two branches", "compare them side by side at the same moment (y)"),
    (ViewMode::Clients, "Clients", "see their requests and check linearizability (o)"),
    (ViewMode::Charts, "Charts", "see throughput, latency, and elections over time (Shift+c)"),
    (ViewMode::Difference, "Two states", "compare two nodes or two moments (Shift+d)"),
    (ViewMode::Rules, "Rules", "turn one off and find a counterexample (x)"),
];

/// Replaces `MORE_VIEWS` for an observed cluster.
const MORE_OBSERVED_VIEWS: [(ViewMode, &str, &str); 3] = [
    (
        ViewMode::SplitView,
        "Side by side",
        "compare with a simulated cluster running the same commands (y)",
    ),
    MORE_VIEWS[1],
    MORE_VIEWS[2],
];

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    /// The observed cluster, if there is one.
    pub(crate) observed: Option<ObservedCluster>,
    pub(crate) view_mode: ViewMode,
}

/// The view switcher above the stage.
#[component]
pub(crate) fn ViewModes(props: &Props) -> Html {
    let radio = |(of, label, title): &(ViewMode, &'static str, &'static str)| {
        let of = *of;
        let onchange = props.session.sender().reform(move |_: Event| MainViewMessage::View(of));
        html! {
            <label key={*label} class="view-mode" title={*title}>
                <input type="radio" name="view-mode" checked={of == props.view_mode} {onchange} />
                <span>{ *label }</span>
            </label>
        }
    };
    html! {
        <nav class="view-modes" aria-label="Views">
            <fieldset>
                <legend class="hidden">{ "View" }</legend>
                { for MAIN_VIEWS.iter().map(radio) }
                { others(props) }
            </fieldset>
        </nav>
    }
}

/// The drop-down list of the other views. When closed, it names the current view through a hidden
/// first option.
fn others(props: &Props) -> Html {
    let others: &'static [_] =
        if props.observed.is_some() { &MORE_OBSERVED_VIEWS } else { &MORE_VIEWS };
    let shown = others.iter().find(|(of, ..)| *of == props.view_mode);
    let session = props.session.clone();
    let onchange = Callback::from(move |event: Event| {
        let Some(select) = event.target_dyn_into::<HtmlSelectElement>() else { return };
        let chosen = others.iter().find(|(_, name, _)| *name == select.value());
        select.set_selected_index(0);
        if let Some((of, ..)) = chosen {
            session.send(MainViewMessage::View(*of));
            // Move the focus away, or the list would swallow the page's shortcuts.
            focus::set_when_rendered(".stage");
        }
    });
    let onkeydown = Callback::from(|event: KeyboardEvent| {
        // On an arrow key some browsers select the next option at once, which would make the later
        // ones unreachable.
        if matches!(event.key().as_str(), "ArrowDown" | "ArrowUp") && !event.alt_key() {
            event.prevent_default();
            if let Some(list) = event.target_dyn_into::<HtmlSelectElement>() {
                open_list(&list);
            }
        }
    });
    let option = |(_, name, line): &(ViewMode, &'static str, &'static str)| {
        html! { <option key={*name} value={*name}>{ format!("{name}: {line}") }</option> }
    };
    let is_offered = |(of, ..): &&(ViewMode, _, _)| {
        props
            .observed
            .as_ref()
            .is_none_or(|observed| of.refuses(observed.source, observed.system).is_none())
    };
    html! {
        <select
            class="other-views"
            aria-label="More views"
            data-chosen={shown.map(|_| "true")}
            title={shown.map(|(.., title)| *title)}
            {onchange}
            {onkeydown}
        >
            <option key="shown" value="" selected=true hidden=true>
                { shown.map_or("More views", |(_, name, _)| *name) }
            </option>
            { for others.iter().filter(is_offered).map(option) }
        </select>
    }
}

/// Opens a drop-down list. If the browser can't, the space bar still does.
fn open_list(list: &HtmlSelectElement) {
    // `web-sys` binds `showPicker` only for inputs, but the call is the same for a select.
    drop(list.unchecked_ref::<HtmlInputElement>().show_picker());
}

/// Wraps a view that replaces the stage, and highlights the item under the pointer or the focus.
pub(crate) fn view(view_mode: ViewMode, handles: &Handles, body: Html) -> Html {
    let pointer = &handles.pointer;
    let on_point = callback(pointer.clone(), move |pointer, event: Event| {
        let target = event.target_dyn_into::<Element>();
        if let Some(found) = target.as_ref().and_then(Highlight::of) {
            pointer.point(Some(found));
        }
    });
    let on_leave =
        callback(pointer.clone(), move |pointer, _: yew::MouseEvent| pointer.point(None));
    let mut all = MAIN_VIEWS.iter().chain(&MORE_VIEWS);
    let name = all.find(|(of, ..)| *of == view_mode).map_or("", |(_, name, _)| *name);
    html! {
        <main
            class="stage view"
            aria-label={name}
            tabindex="-1"
            onmouseover={on_point.reform(Event::from)}
            onfocusin={on_point.reform(Event::from)}
            onmouseleave={on_leave}
        >
            <h2 class="hidden">{ name }</h2>
            { body }
        </main>
    }
}
