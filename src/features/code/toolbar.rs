//! The toolbar above the editor, which names the program, chooses the nodes that run it, and opens
//! or saves it.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::Program;
use kvorum_raft::NodeId;
use kvorum_script::examples::{EXAMPLES, Example};
use yew::{
    Callback, Html, MouseEvent, Properties, component, html, use_memo, use_mut_ref, use_state,
};

use crate::browser::clock;
use crate::browser::download::download;
use crate::features::code::controls::{select_option, toolbar_button};
use crate::features::code::examples;
use crate::features::programs::drafts::Draft;
use crate::features::runs::share::open_file_button;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::Dialog;
use crate::ui::widgets::events::{callback, selected_index, set_false, set_state};

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) program: Program,
    pub(super) cluster_size: u32,
    pub(super) on_open: Callback<String>,
    pub(super) on_select_nodes: Callback<Vec<NodeId>>,
    pub(super) on_open_exercises: Callback<()>,
}

#[component]
pub(super) fn Toolbar(props: &Props) -> Html {
    let is_dialog_open = use_state(|| false);

    let source = props.program.source.clone();
    let name = examples::program_name(source.text());
    let example = examples::origin(source.text());
    let unedited_text = example.map(|example| example.text).filter(|text| *text != source.text());
    let file_name = example.map_or_else(|| "program.js".to_string(), Example::file);

    let on_reset = props.on_open.reform(move |_| unedited_text.unwrap_or_default().to_string());
    let on_open_dialog = set_state(&is_dialog_open).reform(|_| true);
    let on_save = Callback::from(move |_: MouseEvent| download(&file_name, source.text()));
    let on_exercises = props.on_open_exercises.reform(|_| ());

    html! {
        <div class="row workbench-bar">
            <h2>{ name }</h2>
            { node_select(props) }
            <button
                type="button"
                class="button text compact"
                disabled={unedited_text.is_none()}
                onclick={on_reset}
                title="Restore the example. Your version stays available under “Open…”."
            >
                { "Reset" }
            </button>
            <button
                type="button"
                class="button text compact"
                aria-haspopup="dialog"
                onclick={on_open_dialog}
            >
                { "Open…" }
            </button>
            { toolbar_button("Save", "Save the program as a file", on_save) }
            { toolbar_button("Exercises", "Build it: write your own Raft in eight exercises", on_exercises) }
            if *is_dialog_open {
                <OpenProgramDialog
                    session={props.session.clone()}
                    on_open={props.on_open.clone()}
                    on_close={set_false(&is_dialog_open)}
                />
            }
        </div>
    }
}

/// Lets the user run the program on all nodes, which is the empty list, or on the first few.
fn node_select(props: &Props) -> Html {
    let selected = &props.program.nodes;
    let mut choices: Vec<Vec<NodeId>> =
        (0..props.cluster_size).map(|count| (1..=count).map(NodeId).collect()).collect();
    if !choices.contains(selected) {
        choices.push(selected.clone());
    }

    let option = |nodes: &Vec<NodeId>| {
        let label = nodes_label(nodes);
        select_option(&label, &label, nodes == selected)
    };
    let options: Html = choices.iter().map(option).collect();
    let onchange = props
        .on_select_nodes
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

fn nodes_label(nodes: &[NodeId]) -> String {
    match nodes {
        [] => "on all nodes".to_string(),
        [only] => format!("on {only}"),
        [NodeId(1), .., last] if last.0 as usize == nodes.len() => format!("on n1 to {last}"),
        _ => format!("on {} nodes", nodes.len()),
    }
}

#[derive(Properties, PartialEq)]
struct DialogProps {
    session: Session,
    on_open: Callback<String>,
    on_close: Callback<()>,
}

/// Lets the user open an example, one of their drafts, or a file.
#[component]
fn OpenProgramDialog(props: &DialogProps) -> Html {
    // The list is read once, so that a deleted draft keeps its row.
    let drafts = use_memo((), |()| Draft::load_all(&props.session));
    let on_choose =
        callback((props.on_open.clone(), props.on_close.clone()), |(on_open, on_close), text| {
            on_open.emit(text);
            on_close.emit(());
        });

    let draft_rows = drafts.iter().map(|draft| {
        html! { <DraftRow draft={draft.clone()} on_choose={on_choose.clone()} /> }
    });
    let example_rows = EXAMPLES.iter().map(|example| {
        let onclick = on_choose.reform(|_| example.text.to_string());
        html! { <li>{ program_button(&example.file(), example.about, Some(onclick)) }</li> }
    });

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
                    <ul role="list">{ for draft_rows }</ul>
                </div>
            }
            <div
                class="dialog-foot"
            >
                { open_file_button(&props.session, props.on_close.clone()) }
            </div>
        </Dialog>
    }
}

#[derive(Properties, PartialEq)]
struct DraftRowProps {
    draft: Draft,
    on_choose: Callback<String>,
}

/// A list item that opens a draft, with a button that deletes it or undoes that.
#[component]
fn DraftRow(props: &DraftRowProps) -> Html {
    let draft = use_mut_ref(|| props.draft.clone());
    // Replaces the draft's description while it's deleted.
    let deletion_status = use_state(|| None::<&'static str>);

    let onclick = callback((draft, deletion_status.clone()), |(draft, status), _| {
        if status.is_none() {
            draft.borrow().delete();
            status.set(Some("Deleted"));
        } else if draft.borrow_mut().restore() {
            status.set(None);
        } else {
            status.set(Some("Couldn't restore it because your browser's storage is full."));
        }
    });

    let text = props.draft.text.clone();
    let name = examples::program_name(&text);
    let (open_button, button_text, button_label) = if let Some(status) = *deletion_status {
        (program_button(&name, status, None), "Undo", format!("Undo deleting {name}"))
    } else {
        let saved_at = clock::format_local_time(props.draft.saved_at_ms as f64);
        let lines = counted(text.lines().count() as u64, "line", "lines");
        let on_open = props.on_choose.reform(move |_| text.clone());
        let open_button = program_button(&name, &format!("{lines}, {saved_at}"), Some(on_open));
        (open_button, "Delete", format!("Delete {name}"))
    };

    html! {
        <li class="item-row">
            { open_button }
            <button type="button" class="button compact" aria-label={button_label} {onclick}>
                { button_text }
            </button>
        </li>
    }
}

/// The button that opens a program. It's disabled without `onclick`.
fn program_button(name: &str, description: &str, onclick: Option<Callback<MouseEvent>>) -> Html {
    html! {
        <button type="button" class="menu-item" disabled={onclick.is_none()} {onclick}>
            <b>{ name }</b>
            { " " }
            <small>{ description }</small>
        </button>
    }
}
