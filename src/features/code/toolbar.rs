//! The toolbar above the editor: the program's name, the nodes that run it, and buttons to open and
//! save.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::Program;
use kvorum_raft::NodeId;
use kvorum_script::examples::{EXAMPLES, Example};
use yew::{Callback, Html, Properties, component, html, use_state};

use crate::browser::clock;
use crate::browser::download::download;
use crate::features::code::drafts::Draft;
use crate::features::code::examples;
use crate::features::runs::share::open_button;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::Dialog;
use crate::ui::widgets::events::{selected_index, set_state, switch_off};

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) program: Program,
    /// The number of nodes.
    pub(super) size: u32,
    pub(super) on_open: Callback<String>,
    pub(super) on_nodes: Callback<Vec<NodeId>>,
    /// Opens the first exercise of *Build it* that is not passed yet.
    pub(super) on_build: Callback<()>,
}

#[component]
pub(super) fn Toolbar(props: &Props) -> Html {
    let is_open = use_state(|| false);
    let set_open = set_state(&is_open);
    let source = props.program.source.clone();
    let name = examples::name(source.text());
    let origin = examples::origin(source.text());
    let original = origin.map(|example| example.text).filter(|text| *text != source.text());
    let reset = props.on_open.reform(move |_| original.unwrap_or_default().to_string());
    let file = origin.map_or_else(|| "program.js".to_string(), Example::file);
    let save = move |_| download(&file, source.text());
    html! {
        <div class="row workbench-bar">
            <h2>{ name }</h2>
            { nodes(props) }
            <button
                type="button"
                class="button text compact"
                disabled={original.is_none()}
                onclick={reset}
                title="Restore the example. Your version stays available under “Open…”."
            >
                { "Reset" }
            </button>
            <button
                type="button"
                class="button text compact"
                aria-haspopup="dialog"
                onclick={set_open.reform(|_| true)}
            >
                { "Open…" }
            </button>
            <button
                type="button"
                class="button text compact"
                onclick={save}
                title="Save the program as a file"
            >
                { "Save" }
            </button>
            <button
                type="button"
                class="button text compact"
                onclick={props.on_build.reform(|_| ())}
                title="Build it: write your own Raft in eight exercises"
            >
                { "Exercises" }
            </button>
            if *is_open {
                <OpenProgramDialog
                    session={props.session.clone()}
                    on_open={props.on_open.clone()}
                    on_close={switch_off(&is_open)}
                />
            }
        </div>
    }
}

/// The choice of the nodes that run the program: all, or the first few.
fn nodes(props: &Props) -> Html {
    let chosen = &props.program.nodes;
    let mut choices: Vec<Vec<NodeId>> =
        (0..props.size).map(|count| (1..=count).map(NodeId).collect()).collect();
    if !choices.contains(chosen) {
        choices.push(chosen.clone());
    }
    let option = |nodes: &Vec<NodeId>| {
        let words = match nodes[..] {
            [] => "on all nodes".to_string(),
            [only] => format!("on {only}"),
            [NodeId(1), .., last] if last.0 as usize == nodes.len() => format!("on n1 to {last}"),
            _ => format!("on {} nodes", nodes.len()),
        };
        // A browser ignores `selected` on an option that the user has touched, so a chosen one is a
        // new element.
        let selected = nodes == chosen;
        html! { <option key={format!("{words} {selected}")} {selected}>{ words.clone() }</option> }
    };
    let options: Html = choices.iter().map(option).collect();
    let onchange = props
        .on_nodes
        .reform(move |event| choices.get(selected_index(event)).cloned().unwrap_or_default());
    html! {
        <select
            class="compact"
            aria-label="Nodes that run the program"
            title="The other nodes run the built-in Raft"
            {onchange}
        >
            { options }
        </select>
    }
}

#[derive(Properties, PartialEq)]
struct OpenProps {
    session: Session,
    on_open: Callback<String>,
    on_close: Callback<()>,
}

/// The dialog with the examples, the drafts, and a file to choose.
#[component]
fn OpenProgramDialog(props: &OpenProps) -> Html {
    let drafts = Draft::all();
    let row = |name: String, about: String, text: &str| {
        let (text, on_open) = (text.to_string(), props.on_open.clone());
        let onclick = props.on_close.reform(move |_| on_open.emit(text.clone()));
        html! {
            <li>
                <button type="button" class="menu-item" {onclick}>
                    <b>{ name }</b>
                    { " " }
                    <small>{ about }</small>
                </button>
            </li>
        }
    };
    let draft = |draft: &Draft| {
        let saved = clock::format_local_time(draft.saved as f64);
        let lines = counted(draft.text.lines().count() as u64, "line", "lines");
        row(examples::name(&draft.text), format!("{lines}, {saved}"), &draft.text)
    };
    let example_rows =
        EXAMPLES.iter().map(|example| row(example.file(), example.about.into(), example.text));
    html! {
        <Dialog
            class="dialog small programs"
            id="programs-title"
            title="Open a program"
            on_close={&props.on_close}
        >
            <div class="group">
                <h3>{ "Examples" }</h3>
                <ul role="list">{ for example_rows }</ul>
            </div>
            if !drafts.is_empty() {
                <div class="group">
                    <h3>{ "Your drafts in this browser" }</h3>
                    <ul role="list">{ for drafts.iter().map(draft) }</ul>
                </div>
            }
            <div
                class="dialog-foot"
            >
                { open_button(&props.session, props.on_close.clone()) }
            </div>
        </Dialog>
    }
}
