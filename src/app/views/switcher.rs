//! The view switcher, and the container for the views that can replace the cluster view.

use wasm_bindgen::JsCast;
use web_sys::{Element, Event, HtmlInputElement, HtmlSelectElement, KeyboardEvent};
use yew::{Callback, Html, Properties, TargetCast, component, html};

use crate::browser::focus;
use crate::model::features::observed::ObservedCluster;
use crate::model::layout::main_view::Highlight;
use crate::model::layout::main_view::MainViewMessage;
use crate::model::layout::main_view::ViewMode;
use crate::ui::handles::Handles;
use crate::ui::session::Session;
use crate::ui::widgets::choices::Segments;
use crate::ui::widgets::events::callback;

/// A view that the user can choose in the view switcher.
struct ViewOption {
    mode: ViewMode,
    name: &'static str,
    /// What the view shows, followed by its keyboard shortcut.
    description: &'static str,
}

/// The views that have their own segment.
const MAIN_VIEWS: [ViewOption; 4] = [
    ViewOption {
        mode: ViewMode::Cluster,
        name: "Cluster",
        description: "The nodes and their messages (v)",
    },
    ViewOption {
        mode: ViewMode::Data,
        name: "Data",
        description: "Every key on every node (Shift+k)",
    },
    ViewOption {
        mode: ViewMode::Logs,
        name: "Logs",
        description: "Every node's log, entry by entry (w)",
    },
    ViewOption {
        mode: ViewMode::Spacetime,
        name: "Space-time",
        description: "A diagram of recent messages (d)",
    },
];

/// The views in the *More views* drop-down list.
const MORE_VIEWS: [ViewOption; 5] = [
    ViewOption {
        mode: ViewMode::SplitView,
        name: "Two branches",
        description: "compare them side by side at the same moment (y)",
    },
    CLIENTS_VIEW,
    CHARTS_VIEW,
    ViewOption {
        mode: ViewMode::Difference,
        name: "Two states",
        description: "compare two nodes or two moments (Shift+d)",
    },
    ViewOption {
        mode: ViewMode::Rules,
        name: "Rules",
        description: "turn one off and find a counterexample (x)",
    },
];

/// Replaces `MORE_VIEWS` for an observed cluster.
const MORE_OBSERVED_VIEWS: [ViewOption; 3] = [
    ViewOption {
        mode: ViewMode::SplitView,
        name: "Side by side",
        description: "compare with a simulated cluster running the same commands (y)",
    },
    CLIENTS_VIEW,
    CHARTS_VIEW,
];

const CLIENTS_VIEW: ViewOption = ViewOption {
    mode: ViewMode::Clients,
    name: "Clients",
    description: "see their requests and check linearizability (o)",
};

const CHARTS_VIEW: ViewOption = ViewOption {
    mode: ViewMode::Charts,
    name: "Charts",
    description: "see throughput, latency, and elections over time (Shift+c)",
};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    /// The observed cluster, if there is one.
    pub(crate) observed: Option<ObservedCluster>,
    pub(crate) view_mode: ViewMode,
}

/// Lets the user choose the main view, with segments for the common ones and a list for the rest.
#[component]
pub(crate) fn ViewSwitcher(props: &Props) -> Html {
    let radio_button = |view: &ViewOption| {
        let mode = view.mode;
        let onchange = props.session.sender().reform(move |_: Event| MainViewMessage::View(mode));
        html! {
            <label key={view.name} class="segment" title={view.description}>
                <input type="radio" name="view-mode" checked={mode == props.view_mode} {onchange} />
                { view.name }
            </label>
        }
    };

    html! {
        <nav class="view-modes" aria-label="Views">
            <Segments legend="View" hides_legend=true>
                { for MAIN_VIEWS.iter().map(radio_button) }
                { more_views_list(props) }
            </Segments>
        </nav>
    }
}

/// Renders the *More views* drop-down list. A hidden first option always stays selected, so that
/// the closed list shows just the name of the current view without its description.
fn more_views_list(props: &Props) -> Html {
    let views: &'static [ViewOption] =
        if props.observed.is_some() { &MORE_OBSERVED_VIEWS } else { &MORE_VIEWS };
    let current = views.iter().find(|view| view.mode == props.view_mode);

    let session = props.session.clone();
    let onchange =
        Callback::from(move |event: Event| switch_to_chosen_view(&event, views, &session));

    let is_available = |view: &&ViewOption| match &props.observed {
        Some(cluster) => view.mode.unavailable_reason(cluster.source, cluster.system).is_none(),
        None => true,
    };
    let option = |&ViewOption { name, description, .. }: &ViewOption| {
        html! { <option key={name} value={name}>{ format!("{name}: {description}") }</option> }
    };

    html! {
        <select
            class="segment other-views"
            aria-label="More views"
            data-chosen={current.is_some().then_some("true")}
            title={current.map(|view| view.description)}
            {onchange}
            onkeydown={Callback::from(open_list_on_arrow_key)}
        >
            <option key="shown" value="" selected=true hidden=true>
                { current.map_or("More views", |view| view.name) }
            </option>
            { for views.iter().filter(is_available).map(option) }
        </select>
    }
}

/// Handles a `change` event from the drop-down list by switching to the view that the user chose.
fn switch_to_chosen_view(event: &Event, views: &[ViewOption], session: &Session) {
    let Some(list) = event.target_dyn_into::<HtmlSelectElement>() else { return };
    let chosen = views.iter().find(|view| view.name == list.value());

    // Go back to the hidden first option, which serves as the label of the closed list.
    list.set_selected_index(0);

    if let Some(view) = chosen {
        session.send(MainViewMessage::View(view.mode));
        // Move the focus away, or the list would swallow the app's shortcuts.
        focus::set_when_rendered(".stage");
    }
}

/// Opens a drop-down list when the user presses the up or down arrow. Some browsers would otherwise
/// choose the next option immediately, which would make the later ones unreachable.
fn open_list_on_arrow_key(event: KeyboardEvent) {
    let is_plain_arrow =
        matches!(event.key().as_str(), "ArrowDown" | "ArrowUp") && !event.alt_key();
    if !is_plain_arrow {
        return;
    }

    event.prevent_default();
    if let Some(list) = event.target_dyn_into::<HtmlSelectElement>() {
        // `web-sys` binds `showPicker` only for inputs, but the call is the same for a select. If
        // the browser doesn't support it, the space bar still opens the list.
        drop(list.unchecked_ref::<HtmlInputElement>().show_picker());
    }
}

/// Wraps the `content` of a view that replaces the cluster view. The container labels it for screen
/// readers and highlights any item in it that the user hovers over or focuses.
pub(crate) fn view_container(view_mode: ViewMode, handles: &Handles, content: Html) -> Html {
    let highlight_target = callback(handles.pointer.clone(), move |pointer, event: Event| {
        let target = event.target_dyn_into::<Element>();
        if let Some(item) = target.as_ref().and_then(Highlight::from_element) {
            pointer.set_highlight(Some(item));
        }
    });
    let clear_highlight = callback(handles.pointer.clone(), move |pointer, _: yew::MouseEvent| {
        pointer.set_highlight(None)
    });

    let view = MAIN_VIEWS.iter().chain(&MORE_VIEWS).find(|view| view.mode == view_mode);
    let name = view.map_or("", |view| view.name);

    html! {
        <main
            class="stage view"
            aria-label={name}
            tabindex="-1"
            onmouseover={highlight_target.reform(Event::from)}
            onfocusin={highlight_target.reform(Event::from)}
            onmouseleave={clear_highlight}
        >
            <h2 class="hidden">{ name }</h2>
            { content }
        </main>
    }
}
