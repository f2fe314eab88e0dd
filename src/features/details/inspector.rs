//! The *Inspector* tab, which shows the whole state of one node.

use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_playground::view::{
    EntryView, Explanation, FollowerView, NodeView, Part, ProgressStateView,
};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::sentence;
use kvorum_render::format::words::{empty_log_words, safety_key, safety_words};
use kvorum_script::Question;
use yew::{Html, Properties, component, html};

use crate::features::details::causes::{CauseList, why_button};
use crate::features::details::node_fields::node_fields;
use crate::features::details::{machine, process, program};
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::layout::panels::PanelMessage;
use crate::ui::canvas::palette::hue;
use crate::ui::highlight::SharedHighlight;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::choices::{Segments, segment};
use crate::ui::widgets::text::glossary_term::name_with_glossary_link;
use crate::ui::widgets::text::marked_text::formatted_text;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pointer: SharedHighlight,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) selected: Option<NodeId>,
    /// The last *Why?* question, with its explanation.
    pub(crate) explanation: Option<Rc<Explanation>>,
    /// The number of events up to the time on screen, to mark the explanation's current step.
    pub(crate) event_count: u64,
}

/// Shows the selected node, or the first node if none is selected.
#[component]
pub(crate) fn Inspector(props: &Props) -> Html {
    let selected_node =
        props.selected.and_then(|selected| props.nodes.iter().find(|node| node.id == selected));
    let Some(node) = selected_node.or_else(|| props.nodes.first()) else {
        return html! { <p class="empty-state">{ "There are no nodes to inspect." }</p> };
    };
    let session = &props.session;
    let on_show_data = session.on_click(MainViewMessage::View(ViewMode::Data));

    html! {
        <div class="inspector stack">
            { node_chooser(props, node.id) }
            <h3 class="hidden" translate="no">{ node.id.to_string() }</h3>
            { cause_list(props, node.id) }
            if let Some(failure) = &node.failure {
                <p class="problem">{ formatted_text(&sentence(failure)) }</p>
            }
            { node.process.as_deref().map(process::problem_list) }
            { node_fields(session, node) }
            if node.has(Part::Store) {
                <p>{ plain_button("button compact", "Show the data", on_show_data) }</p>
            }
            { node.process.as_deref().and_then(process::output_table) }
            { node.program.as_ref().map(|program| program::tables(session, node, program)) }
            { follower_table(node) }
            { machine::controls(session, node) }
            if node.has(Part::Log) { { log_table(session, node) } }
        </div>
    }
}

fn node_chooser(props: &Props, inspected: NodeId) -> Html {
    let option = |node: &Rc<NodeView>| {
        let id = node.id;
        let on_select = props.session.sender().reform(move |_| PanelMessage::Inspect(id));
        segment("inspected", &id.to_string(), id == inspected, on_select)
    };

    html! {
        <div translate="no">
            <Segments legend="Node to inspect" hides_legend=true is_compact=true>
                { props.nodes.iter().map(option).collect::<Html>() }
            </Segments>
        </div>
    }
}

/// The explanation for the last *Why?* question, if it was about this node.
fn cause_list(props: &Props, node: NodeId) -> Html {
    match &props.explanation {
        Some(explanation) if explanation.question.node() == Some(node.0) => html! {
            <CauseList
                session={props.session.clone()}
                pointer={props.pointer.clone()}
                explanation={Rc::clone(explanation)}
                event_count={props.event_count}
            />
        },
        _ => html! { <div hidden=true /> },
    }
}

/// A leader's `matchIndex` and `nextIndex` for each follower.
fn follower_table(node: &NodeView) -> Html {
    // A program keeps these numbers in its own memory, which a real process doesn't expose.
    let is_progress_unknown =
        node.program.is_some() || node.process.as_ref().is_some_and(|process| !process.reports);
    if node.followers.is_empty() || is_progress_unknown {
        return html! { <div hidden=true /> };
    }

    let row = |follower: &FollowerView| {
        let state = match follower.pace {
            ProgressStateView::Probing => "probing".to_string(),
            ProgressStateView::Streaming => "streaming".to_string(),
            ProgressStateView::Snapshot { bytes } => {
                format!("snapshot, {}", counted(bytes, "byte", "bytes"))
            }
        };
        html! {
            <tr key={follower.id.0}>
                <th scope="row" translate="no">{ follower.id.to_string() }</th>
                <td>{ follower.match_index }</td>
                <td>{ follower.next_index }<small>{ state }</small></td>
            </tr>
        }
    };

    html! {
        <table class="table">
            <caption>{ "What this node knows about the others" }</caption>
            <thead>
                <tr>
                    <th scope="col">{ "Node" }</th>
                    <th scope="col">{ name_with_glossary_link("matchIndex") }</th>
                    <th scope="col">{ name_with_glossary_link("nextIndex") }</th>
                </tr>
            </thead>
            <tbody>{ for node.followers.iter().map(row) }</tbody>
        </table>
    }
}

/// The end of the node's log, newest entry first.
fn log_table(session: &Session, node: &NodeView) -> Html {
    let row = |entry: &EntryView| entry_row(session, node.id, entry);

    let omitted_count = node.log_len.saturating_sub(node.log.len() as u64);
    let caption = if omitted_count > 0 && !node.log.is_empty() {
        format!("Log (last {} of {} entries)", node.log.len(), node.log_len)
    } else {
        "Log".to_string()
    };
    let empty_text = if node.process.is_some() { empty_log_words(node) } else { "no entries yet" };

    html! {
        <table class="table">
            <caption>{ caption }</caption>
            <thead>
                <tr>
                    <th scope="col">{ "Entry" }</th>
                    <th scope="col">{ "Term" }</th>
                    <th scope="col">{ "What it does" }</th>
                    <th scope="col"><span class="hidden">{ "Explanation" }</span></th>
                </tr>
            </thead>
            <tbody>
                // A separate list, because Yew ignores keys in a list where some items have none.
                { node.log.iter().rev().map(row).collect::<Html>() }
                if node.log.is_empty() { <tr key="none"><td colspan="4">{ empty_text }</td></tr> }
            </tbody>
        </table>
    }
}

fn entry_row(session: &Session, node: NodeId, entry: &EntryView) -> Html {
    let question = Question::Entry(node.0, entry.index);
    let subject = format!("entry {} on n{}", entry.index, node.0);

    html! {
        <tr key={entry.index.to_string()}>
            <th scope="row">
                <span
                    class="block"
                    data-hue={hue(entry.term)}
                    data-safety={safety_key(entry.safety)}
                >
                    { entry.index }
                </span>
            </th>
            <td>{ entry.term }</td>
            <td>
                <code translate="no">{ entry.what.to_string() }</code>
                <small>{ safety_words(entry.safety) }</small>
            </td>
            <td>{ why_button(session, question, &subject) }</td>
        </tr>
    }
}
