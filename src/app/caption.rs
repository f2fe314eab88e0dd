//! The line below the stage: one sentence that says what has just happened, *Why?*, and what to try next.

use kvorum_playground::view::Topic;
use kvorum_playground::{LogLine, ViewSource};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::{brief, nodes_in};
use kvorum_script::Question;
use yew::prelude::{Html, html};

use crate::app::callbacks::Callbacks;
use crate::app::state::snapshot::Snapshot;
use crate::course::guide::Guide;
use crate::panels::suggestion::Suggestion;
use crate::state::guide_request::GuideRequest;
use crate::state::handles::Handles;
use crate::state::screen::{Mode, Screen};
use crate::widgets::request_trace::RequestTrace;
use crate::widgets::text::marked_text::text_with_marks;

pub(super) struct CaptionLine<'a> {
    pub(super) text: &'a str,
    pub(super) screen: &'a Screen,
    pub(super) snapshot: &'a Snapshot,
    pub(super) guide: &'a Guide,
}

impl CaptionLine<'_> {
    /// On a projector the caption also shows the latest request.
    pub(super) fn html(
        &self,
        handles: &Handles,
        callbacks: &Callbacks,
        has_run_to_return_to: bool,
    ) -> Html {
        let (screen, view) = (self.screen, &self.snapshot.view);
        if !screen.has_caption() {
            return html! { <div hidden=true /> };
        }
        let words = brief(&handles.names.in_words(self.text));
        let words = if words.is_empty() { "Nothing has happened yet." } else { &words };
        let request_trace = view.request_traces.first().filter(|_| screen.projector);
        let suggests =
            !screen.projector && screen.mode == Mode::Watch && self.guide.shown().is_none();
        html! {
            <section class="caption" aria-label="What has just happened">
                <p>{ text_with_marks(words) }</p>
                if !screen.projector {
                    <button type="button" class="pill" disabled={self.node_to_explain().is_none()} title="Pauses, and lists the events that led to the state of this node"
                        onclick={callbacks.why.reform(|_| ())}>{ "Why?" }</button>
                }
                if let Some(request_trace) = request_trace {
                    <RequestTrace request_trace={request_trace.clone()} />
                }
                if suggests {
                    <Suggestion session={handles.session.clone()} nodes={self.snapshot.nodes.clone()} leader={self.snapshot.leader()} sides={view.sides.clone()}
                        on_new={view.summary.violation.as_ref().filter(|_| handles.session.observed().is_none()).map(|_| callbacks.new.clone())}
                        on_runs={has_run_to_return_to.then(|| callbacks.runs.clone())}
                        pending={view.request_traces.iter().filter(|it| it.answer.is_none()).map(|it| it.operation.clone()).collect::<Vec<_>>()}
                        cuts={view.cuts.clone()} on_tour={self.guide.offers_tour().then(|| callbacks.ask.reform(|()| GuideRequest::Tour))} />
                }
            </section>
        }
    }

    /// The node that the caption speaks of: the first one that it names. `None` while a lesson's text takes its place.
    pub(super) fn subject(&self) -> Option<NodeId> {
        let is_shown = self.screen.has_caption() && !self.guide.has_lesson();
        let named = nodes_in(self.text).first().copied();
        named.filter(|node| is_shown && self.snapshot.has(*node))
    }

    /// A sentence that names no node speaks of what the leader has committed or answered.
    pub(super) fn node_to_explain(&self) -> Option<NodeId> {
        self.subject().or(self.snapshot.leader().filter(|_| !self.guide.has_lesson()))
    }

    /// The question about the part of a node's state that the caption speaks of.
    pub(super) fn question(&self, node: NodeId, cluster: &dyn ViewSource) -> Question {
        let text = self.text;
        let topic =
            cluster.lines(0).rev().find(|line| line.sentence().plain == text).map(LogLine::topic);
        let last = self.snapshot.nodes.iter().find(|it| it.id == node).map_or(0, |it| it.log_len);
        match topic {
            Some(Topic::Election) if text.starts_with(&format!("{node} votes for")) => {
                Question::Vote(node.0)
            }
            Some(Topic::Replication) if last > 0 => Question::Entry(node.0, last),
            Some(Topic::Commit | Topic::Client) => Question::Commit(node.0),
            _ => Question::Role(node.0),
        }
    }
}
