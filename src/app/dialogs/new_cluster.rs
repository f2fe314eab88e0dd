//! The *New cluster* dialog.

use kvorum_render::format::address::MAX_START_NODES;
use web_sys::SubmitEvent;
use yew::{Callback, Html, UseStateHandle, component, html, use_state, use_state_eq};

use crate::browser::random;
use crate::features::programs::module_runs;
use crate::ui::session::{Session, SessionProps};
use crate::ui::widgets::choices::{Segments, segment};
use crate::ui::widgets::dialog::{Dialog, close_callback};
use crate::ui::widgets::events::{field_value, set_state};
use crate::ui::widgets::text::marked_text::problem_alert;

const ABOUT_NEW_CLUSTER: &str = "This replaces your current cluster. The same seed and number of \
    nodes always produce the same run.";

const COMMON_SIZES: [&str; 3] = ["3", "5", "7"];

/// Asks for a number of nodes and a seed, and then replaces the current cluster with a new one.
#[component]
pub(crate) fn NewClusterDialog(props: &SessionProps) -> Html {
    let on_close = close_callback(&props.session);

    // The fields are kept as text, so that invalid input stays there for the user to correct.
    let nodes = use_state_eq(|| props.session.view().nodes.len().to_string());
    let seed = use_state_eq(|| random::seed().to_string());
    let error = use_state(|| None::<String>);

    let onsubmit = {
        let session = props.session.clone();
        let on_close = on_close.clone();
        let nodes = nodes.clone();
        let seed = seed.clone();
        let error = error.setter();
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();

            let result = create_cluster(&session, &nodes, &seed);
            if result.is_ok() {
                on_close.emit(());
            }
            error.set(result.err());
        })
    };

    html! {
        <Dialog class="dialog small" id="new-title" title="New cluster" {on_close}>
            <form id="new-cluster" class="stack" {onsubmit} novalidate=true>
                <p>{ ABOUT_NEW_CLUSTER }</p>
                <div class="field">
                    <label for="new-nodes">{ format!("Nodes (1 to {MAX_START_NODES})") }</label>
                    <div class="cluster-size">
                        { number_input("new-nodes", &nodes) }
                        { common_sizes(&nodes) }
                    </div>
                </div>
                <div class="field">
                    <label for="new-seed">{ "Seed" }</label>
                    { number_input("new-seed", &seed) }
                </div>
                { problem_alert(error.as_deref()) }
            </form>
            <div class="dialog-foot">
                <button type="submit" form="new-cluster" class="button primary">
                    { "Create" }
                </button>
            </div>
        </Dialog>
    }
}

/// Renders the choices that fill in the `nodes` field with a common cluster size.
fn common_sizes(nodes: &UseStateHandle<String>) -> Html {
    let size = |count: &'static str| {
        let on_select = set_state(nodes).reform(move |_| count.to_string());
        segment("cluster-size", &format!("{count} nodes"), nodes.trim() == count, on_select)
    };

    html! {
        <Segments legend="Common sizes" hides_legend=true>{ for COMMON_SIZES.map(size) }</Segments>
    }
}

/// Renders a field for a number, and keeps `text` in sync with what the user types.
fn number_input(id: &'static str, text: &UseStateHandle<String>) -> Html {
    let oninput = set_state(text).reform(field_value);

    html! {
        <input
            {id}
            type="text"
            inputmode="numeric"
            value={(**text).clone()}
            {oninput}
            autocomplete="off"
        />
    }
}

/// Validates the text of the form's fields and starts a new cluster. On failure, returns a message
/// for the user.
fn create_cluster(session: &Session, nodes: &str, seed: &str) -> Result<(), String> {
    let node_count = match nodes.trim().parse() {
        Ok(count) if (1..=MAX_START_NODES).contains(&count) => count,
        _ => return Err(format!("The number of nodes must be between 1 and {MAX_START_NODES}.")),
    };
    let Ok(seed) = seed.trim().parse() else {
        return Err(format!("The seed must be a whole number from 0 to {}.", u64::MAX));
    };

    module_runs::start_cluster(session, node_count, seed)
}
