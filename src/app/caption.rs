//! The line below the stage: one sentence that says what has just happened, *Why?*, and what to try next.

use kvorum_playground::view::Topic;
use kvorum_playground::{LogLine, ViewSource};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::{brief, nodes_in};
use kvorum_script::Question;
use yew::prelude::{Html, html};

use crate::app::state::snapshot::Snapshot;
use crate::model::activity::Activity;
use crate::model::{Event, Page};
use crate::panels::suggestion::Suggestion;
use crate::state::handles::Handles;
use crate::widgets::request_trace::RequestTrace;
use crate::widgets::text::marked_text::text_with_marks;

pub(super) struct CaptionLine<'a> {
    pub(super) text: &'a str,
    pub(super) page: &'a Page,
    pub(super) snapshot: &'a Snapshot,
}

impl CaptionLine<'_> {
    /// On a projector the caption also shows the latest request.
    pub(super) fn html(&self, handles: &Handles) -> Html {
        let (page, view) = (self.page, &self.snapshot.view);
        if !page.appearance.has_caption() {
            return html! { <div hidden=true /> };
        }
        let words = brief(&page.with_client_name(self.text));
        let words = if words.is_empty() { "Nothing has happened yet." } else { &words };
        let is_projector = page.appearance.screen.projector;
        let request_trace = view.request_traces.first().filter(|_| is_projector);
        let offers_tour = match page.activity {
            Activity::Free { offers_tour } if !is_projector && !page.shows_code() => {
                Some(offers_tour)
            }
            _ => None,
        };
        let (session, text, node) =
            (handles.session.clone(), self.text.to_string(), self.node_to_explain());
        let on_why = move |_| {
            let event = node.map(|node| Event::Why(node, question(&text, node, &*session.shown())));
            event.into_iter().for_each(|event| session.send(event));
        };
        html! {
            <section class="caption" aria-label="What has just happened">
                <p>{ text_with_marks(words) }</p>
                if !is_projector {
                    <button type="button" class="pill why" disabled={node.is_none()} title="Pauses, and lists the events that led to the state of this node"
                        onclick={on_why}>{ "Why?" }</button>
                }
                if let Some(request_trace) = request_trace {
                    <RequestTrace request_trace={request_trace.clone()} />
                }
                if let Some(offers_tour) = offers_tour {
                    <Suggestion session={handles.session.clone()} nodes={self.snapshot.nodes.clone()} leader={self.snapshot.leader()} sides={view.sides.clone()}
                        is_broken={view.summary.violation.is_some() && page.observation().is_none()} offers_way_back={page.offers_way_back()}
                        pending={view.request_traces.iter().filter(|it| it.answer.is_none()).map(|it| it.operation.clone()).collect::<Vec<_>>()}
                        cuts={view.cuts.clone()} {offers_tour} />
                }
            </section>
        }
    }

    /// The node that the caption speaks of: the first one that it names. `None` while a lesson's text takes its place.
    pub(super) fn subject(&self) -> Option<NodeId> {
        let named = nodes_in(self.text).first().copied();
        named.filter(|node| self.page.appearance.has_caption() && self.snapshot.has(*node))
    }

    /// A sentence that names no node speaks of what the leader has committed or answered.
    fn node_to_explain(&self) -> Option<NodeId> {
        self.subject().or(self.snapshot.leader())
    }
}

/// The question about the part of a node's state that a sentence speaks of.
#[inline(never)]
fn question(text: &str, node: NodeId, cluster: &dyn ViewSource) -> Question {
    let topic =
        cluster.lines(0).rev().find(|line| line.sentence().plain == text).map(LogLine::topic);
    let last = cluster.view().nodes.iter().find(|it| it.id == node).map_or(0, |it| it.log_len);
    match topic {
        Some(Topic::Election) if text.starts_with(&format!("{node} votes for")) => {
            Question::Vote(node.0)
        }
        Some(Topic::Replication) if last > 0 => Question::Entry(node.0, last),
        Some(Topic::Commit | Topic::Client) => Question::Commit(node.0),
        _ => Question::Role(node.0),
    }
}
