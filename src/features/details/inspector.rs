//! Everything there is to know about one node.

use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_playground::view::{
    EntryView, Explanation, FollowerView, NodeView, Part, ProgressStateView, Status,
};
use kvorum_raft::NodeId;
use kvorum_render::format::durations::span;
use kvorum_render::format::sentences::sentence;
use kvorum_render::format::words::{
    empty_log_words, role_words, safety_key, safety_words, vote_count,
};
use kvorum_script::Question;
use kvorum_sim::counts::counted;
use yew::{Html, Properties, component, html};

use crate::features::details::causes::{CauseList, why};
use crate::features::details::{machine, process, program};
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::layout::panels::PanelMessage;
use crate::ui::canvas::palette::hue;
use crate::ui::highlight::Pointer;
use crate::ui::session::Session;
use crate::ui::widgets::text::glossary_term::name_with_word;
use crate::ui::widgets::text::marked_text::text_with_marks;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pointer: Pointer,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) selected: Option<NodeId>,
    /// The last “Why?” question, with its answer.
    pub(crate) reason: Option<Rc<Explanation>>,
    /// The number of events up to the shown instant.
    pub(crate) events: u64,
}

#[component]
pub(crate) fn Inspector(props: &Props) -> Html {
    let chosen =
        props.selected.and_then(|selected| props.nodes.iter().find(|node| node.id == selected));
    let Some(node) = chosen.or_else(|| props.nodes.first()) else {
        return html! { <p class="quiet">{ "There are no nodes to inspect." }</p> };
    };
    let choice = |other: &Rc<NodeView>| {
        let id = other.id;
        let onchange =
            props.session.sender().reform(move |_: yew::Event| PanelMessage::Inspect(id));
        html! {
            <label key={id.0} class="choice">
                <input type="radio" name="inspected" checked={id == node.id} {onchange} />
                <span translate="no">{ id.to_string() }</span>
            </label>
        }
    };
    html! {
        <div class="inspector">
            <fieldset class="choices">
                <legend class="hidden">{ "Node to inspect" }</legend>
                { for props.nodes.iter().map(choice) }
            </fieldset>
            <h3 translate="no">{ node.id.to_string() }</h3>
            { reason(props, node.id) }
            if let Some(failure) = &node.failure {
                <p class="problem">{ text_with_marks(&sentence(failure)) }</p>
            }
            { node.process.as_deref().map(process::problems) }
            { facts(&props.session, node) }
            if node.has(Part::Store) {
                <p>
                    <button
                        type="button"
                        class="button"
                        onclick={props.session.on_click(MainViewMessage::View(ViewMode::Data))}
                    >
                        { "Show the data" }
                    </button>
                </p>
            }
            { node.process.as_deref().and_then(process::printed) }
            { node.program.as_ref().map(|program| program::tables(&props.session, node, program)) }
            { machine::sliders(&props.session, node) }
            { followers(node) }
            if node.has(Part::Log) { { log(&props.session, node) } }
        </div>
    }
}

/// The answer to the last “Why?” question, if it is about this node.
fn reason(props: &Props, node: NodeId) -> Html {
    match props.reason.as_ref().filter(|reason| reason.question.node() == Some(node.0)) {
        Some(reason) => html! {
            <CauseList
                session={props.session.clone()}
                pointer={props.pointer.clone()}
                explanation={Rc::clone(reason)}
                events={props.events}
            />
        },
        None => html! { <div hidden=true /> },
    }
}

/// A fact with a “Why?” button.
fn reasoned(session: &Session, question: Question, (name, value, note): Fact, what: &str) -> Html {
    html! {
        <div key={name}>
            <dt>{ name_with_word(name) }</dt>
            <dd>{ value }{ why(session, question, what) }<small>{ note }</small></dd>
        </div>
    }
}

type Fact = (&'static str, String, &'static str);

fn fact(name: &'static str, value: String, note: &'static str) -> Html {
    html! {
        <div key={name}>
            <dt>{ name_with_word(name) }</dt>
            <dd>{ value }<small>{ note }</small></dd>
        </div>
    }
}

fn facts(session: &Session, node: &NodeView) -> Html {
    let id = node.id.0;
    // The state of an observed cluster is only partly known.
    let real = node.process.as_deref();
    let is_observed = real.is_some();
    let nobody = || {
        real.map_or("nobody", |process| if process.has_wire { "not seen" } else { "unknown" })
            .to_string()
    };
    let no_digest = if is_observed && node.status != Status::Down { "unknown" } else { "off" };
    let named = |id: Option<NodeId>| id.map_or_else(nobody, |id| id.to_string());
    let unsettled = if node.settled { "" } else { "not on disk yet" };
    let ask = |question, fact, what: String| reasoned(session, question, fact, &what);
    let (role, term) = (role_words(node), node.term.to_string());
    let index = |index| if index == 0 && is_observed { nobody() } else { or_none(index) };
    let (vote, commit) = (named(node.voted_for), index(node.commit_index));
    let entries = counted(node.log_len, "entry", "entries");
    let is_ours = node.program.is_none();
    // A program's fields keep their own names.
    let part = |part: Part, question, (name, value, note): Fact, what| {
        node.has(part)
            .then(|| ask(question, (if is_ours { name } else { part.field() }, value, note), what))
    };
    // Etcd's API does not tell the current term.
    let term_name =
        if real.is_some_and(|process| !process.has_wire) { "Applied term" } else { "current_term" };
    let role_name = if node.has(Part::Role) { "Role" } else { "Program" };
    let digest =
        node.digest.as_ref().map_or_else(|| no_digest.to_string(), |digest| format!("#{digest}"));
    let facts = [
        Some(ask(Question::Role(id), (role_name, role.clone(), ""), format!("{role} on n{id}"))),
        part(
            Part::Term,
            Question::Term(id),
            (term_name, term, unsettled),
            format!("term {} on n{id}", node.term),
        ),
        part(
            Part::Vote,
            Question::Vote(id),
            ("voted_for", vote.clone(), unsettled),
            format!("vote for {vote} on n{id}"),
        ),
        (is_ours && node.has(Part::Role)).then(|| fact("Known leader", named(node.leader), "")),
        node.has(Part::Log)
            .then(|| fact("Log", entries, if is_observed { "observed so far" } else { "" })),
        part(
            Part::Commit,
            Question::Commit(id),
            ("commit_index", commit.clone(), ""),
            format!("commit index {commit} on n{id}"),
        ),
        real.map_or(is_ours, |process| process.reports)
            .then(|| fact("last_applied", index(node.last_applied), "")),
        node.has(Part::Store)
            .then(|| fact("Store", counted(node.store_len as u64, "key", "keys"), "")),
        (is_ours && node.has(Part::Store) || node.digest.is_some())
            .then(|| fact("Digest", digest, "")),
    ];
    let mut facts: Vec<Html> = facts.into_iter().flatten().collect();
    facts.extend(rare_facts(node));
    if let Some(votes) = vote_count(node) {
        facts.insert(1, fact("Votes", votes, ""));
    }
    html! { <dl class="facts">{ for facts }</dl> }
}

/// The facts that apply only to some nodes or at some times.
fn rare_facts(node: &NodeView) -> Vec<Html> {
    let count = |count: u64| (count > 0).then(|| count.to_string());
    let text = |text: &str| (!text.is_empty()).then(|| text.to_string());
    let incoming = |(last, bytes)| format!("up to {last}: {}", counted(bytes, "byte", "bytes"));
    let process = node.process.as_deref();
    let facts = [
        ("Name", process.and_then(|process| text(&process.name)), ""),
        ("URL", process.and_then(|process| text(&process.url)), ""),
        ("Blocked", node.blocked.as_ref().map(ToString::to_string), ""),
        ("Configuration", node.config.as_ref().map(ToString::to_string), ""),
        ("Snapshot up to entry", count(node.snapshot), ""),
        ("Receiving snapshot", node.incoming.map(incoming), ""),
        ("Lease until", node.lease_end.map(|end| span(end.since(Time::ZERO))), ""),
        (
            "Handing over to",
            node.transfer.map(|to| to.to_string()),
            "not accepting commands until then",
        ),
        ("Client sessions", count(node.sessions as u64), ""),
        ("Clock", text(&node.clock), ""),
        ("Waiting messages", count(node.waiting as u64), "will be processed when the node resumes"),
    ];
    facts.into_iter().filter_map(|(name, value, note)| Some(fact(name, value?, note))).collect()
}

fn or_none(index: u64) -> String {
    if index == 0 { "none".to_string() } else { index.to_string() }
}

fn followers(node: &NodeView) -> Html {
    // A program keeps these numbers in its own memory, which a real process doesn't expose.
    let is_program =
        node.program.is_some() || node.process.as_ref().is_some_and(|process| !process.reports);
    if node.followers.is_empty() || is_program {
        return html! { <div hidden=true /> };
    }
    let row = |follower: &FollowerView| {
        let pace = match follower.pace {
            ProgressStateView::Probing => "probing".to_string(),
            ProgressStateView::Streaming => "streaming".to_string(),
            ProgressStateView::Snapshot { bytes } => {
                format!("snapshot, {}", counted(bytes, "byte", "bytes"))
            }
        };
        html! {
            <tr key={follower.id.0}>
                <th scope="row" translate="no">{ follower.id.to_string() }</th>
                <td>{ or_none(follower.match_index) }</td>
                <td>{ follower.next_index }<small>{ pace }</small></td>
            </tr>
        }
    };
    html! {
        <table>
            <caption>{ "What this node knows about the others" }</caption>
            <thead>
                <tr>
                    <th scope="col">{ "Node" }</th>
                    <th scope="col">{ name_with_word("match_index") }</th>
                    <th scope="col">{ name_with_word("next_index") }</th>
                </tr>
            </thead>
            <tbody>{ for node.followers.iter().map(row) }</tbody>
        </table>
    }
}

fn log(session: &Session, node: &NodeView) -> Html {
    let id = node.id.0;
    let row = |entry: &EntryView| {
        let subject = format!("entry {} on n{id}", entry.index);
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
                    { why(session, Question::Entry(id, entry.index), &subject) }
                </td>
            </tr>
        }
    };
    let left_out = node.log_len.saturating_sub(node.log.len() as u64);
    let caption = if left_out > 0 && !node.log.is_empty() {
        format!("Log (last {} of {} entries)", node.log.len(), node.log_len)
    } else {
        "Log".to_string()
    };
    let no_entries = if node.process.is_some() { empty_log_words(node) } else { "no entries yet" };
    html! {
        <table>
            <caption>{ caption }</caption>
            <thead>
                <tr>
                    <th scope="col">{ "Entry" }</th>
                    <th scope="col">{ "Term" }</th>
                    <th scope="col">{ "What it does" }</th>
                </tr>
            </thead>
            <tbody>
                // A separate list, because Yew ignores keys in a list where some items have none.
                { node.log.iter().rev().map(row).collect::<Html>() }
                if node.log.is_empty() { <tr key="none"><td colspan="3">{ no_entries }</td></tr> }
            </tbody>
        </table>
    }
}
