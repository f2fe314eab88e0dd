//! The line below the stage: the director's sentence, *Why?* with its answer, and what to try next.

use kvorum_playground::director::BeatKind;
use kvorum_playground::view::Topic;
use kvorum_playground::{LogLine, ViewSource};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::{brief, nodes_in};
use kvorum_script::Question;
use kvorum_trace::trace::System;
use yew::prelude::{Callback, Html, html};

use crate::app::state::snapshot::Snapshot;
use crate::model::activity::Activity;
use crate::model::{Event, Page};
use crate::panels::suggestion::{Suggestion, is_untouched};
use crate::state::handles::Handles;
use crate::state::session::Session;
use crate::widgets::request_trace::RequestTrace;
use crate::widgets::text::marked_text::text_with_marks;

pub(super) struct CaptionLine<'a> {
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
        let words = brief(&page.with_client_name(self.snapshot.caption()));
        let words = match words.as_str() {
            // An empty placeholder would look like a loss of the data.
            _ if page.is_loading() => "Opening your cluster…",
            "" => "Nothing has happened yet.",
            words => words,
        };
        let is_projector = page.appearance.screen.projector;
        let request_trace = view.request_traces.first().filter(|_| is_projector);
        let node = self.node_to_explain();
        let reason = page.appearance.reason();
        let ask = |event: fn(NodeId, Question) -> Event| {
            let session = handles.session.clone();
            Callback::from(move |_| {
                let event = node.map(|node| event(node, question(node, &*session.shown())));
                event.into_iter().for_each(|event| session.send(event));
            })
        };
        html! {
            <section class="caption" aria-label="What has just happened">
                <p dir="auto">{ text_with_marks(words) }</p>
                if !is_projector {
                    <button type="button" class="pill why" disabled={node.is_none()} title="Pauses, and explains this sentence"
                        aria-expanded={reason.is_some().to_string()} onclick={ask(Event::ShortWhy)}>{ "Why?" }</button>
                }
                if let Some(reason) = reason {
                    <div class="caption-reason" role="group" aria-label="Why" tabindex="-1">
                        <p dir="auto">{ text_with_marks(reason) }</p>
                        <button type="button" class="button" onclick={ask(Event::Why)}>{ "Show the events" }</button>
                        <button type="button" class="button" onclick={handles.session.sender().reform(|_| Event::Escape { has_sheet: false })}>{ "Close" }</button>
                    </div>
                }
                if let Some(request_trace) = request_trace {
                    <RequestTrace request_trace={request_trace.clone()} />
                }
                { self.suggestion(&handles.session) }
            </section>
        }
    }

    fn suggestion(&self, session: &Session) -> Option<Html> {
        let Self { page, snapshot: Snapshot { view, nodes, .. } } = self;
        let Activity::Free { offers_tour } = page.activity else { return None };
        if page.appearance.screen.projector || page.shows_code() {
            return None;
        }
        // Maelstrom's protocol has no cities.
        let has_cities = page.observation().is_none_or(|it| it.system() != System::Program);
        let next = page.shown().director().and_then(|it| it.suggest(view, nodes, has_cities));
        Some(html! {
            <Suggestion session={session.clone()} {next} offers_tour={offers_tour && is_untouched(&view.cuts, nodes)}
                is_broken={view.summary.violation.is_some() && page.observation().is_none()} offers_way_back={page.offers_way_back()} />
        })
    }

    /// The nodes that the answer to *Why?* or the caption speaks of. `None` while a lesson's text takes their place.
    pub(super) fn named(&self) -> Option<Vec<NodeId>> {
        self.page.appearance.reason().map(nodes_in).or_else(|| Some(vec![self.subject()?]))
    }

    fn subject(&self) -> Option<NodeId> {
        let named = self.snapshot.beat.as_ref()?.node;
        named.filter(|node| self.page.appearance.has_caption() && self.snapshot.has(*node))
    }

    /// A sentence without a subject speaks of the leader, or else of any node.
    fn node_to_explain(&self) -> Option<NodeId> {
        let any = self.snapshot.beat.as_ref().and(self.snapshot.nodes.first());
        self.subject().or(self.snapshot.leader()).or(any.map(|node| node.id))
    }
}

/// The question about the part of a node's state that the caption speaks of.
#[inline(never)]
fn question(node: NodeId, cluster: &dyn ViewSource) -> Question {
    use BeatKind::{CaughtUp, Changed, Committed, Discarded, Read, Replicating, Saved};
    let Some(beat) = cluster.director().and_then(|it| it.beat()) else {
        return Question::Role(node.0);
    };
    let line = cluster.lines(0).rev().find(|line| line.sentence().plain == beat.text);
    let last = cluster.view().nodes.iter().find(|it| it.id == node).map_or(0, |it| it.log_len);
    match (beat.kind, line.map(LogLine::topic)) {
        (_, Some(Topic::Election)) if beat.text.starts_with(&format!("{node} votes for")) => {
            Question::Vote(node.0)
        }
        (Replicating | Discarded, _) | (_, Some(Topic::Replication)) if last > 0 => {
            Question::Entry(node.0, last)
        }
        (Committed | Saved | Read | Changed | CaughtUp, _)
        | (_, Some(Topic::Commit | Topic::Client)) => Question::Commit(node.0),
        _ => Question::Role(node.0),
    }
}
