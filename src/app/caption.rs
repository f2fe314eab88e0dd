//! The bar below the stage: one sentence that says what has just happened, and what to do next.

use std::rc::Rc;

use kvorum_playground::ViewSource;
use kvorum_playground::view::{NodeView, Part, Status};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::brief;
use yew::prelude::{Html, html};

use crate::app::App;
use crate::course::guide::GuideContent;
use crate::panels::suggestions::{SuggestedAction, Suggestions};
use crate::state::screen::Mode;
use crate::widgets::request_trace::RequestTrace;
use crate::widgets::text::marked_text::text_with_marks;

impl App {
    /// On a projector the caption also shows the latest request. In the tour and the modes Watch and Code it suggests
    /// actions.
    pub(super) fn caption(&self) -> Html {
        let (screen, view) = (self.appearance.screen(), &self.snapshot.view);
        if !screen.has_caption() {
            return html! { <div hidden=true /> };
        }
        let words = brief(&self.handles.names.in_words(self.narrator.caption()));
        let request_trace = view.request_traces.first().filter(|_| screen.projector);
        let is_tour = matches!(self.guide.shown(), Some(GuideContent::Tour(_)));
        let invites =
            is_tour || !screen.projector && matches!(screen.mode, Mode::Watch | Mode::Code);
        html! {
            <section class="caption" aria-label="What has just happened">
                <p>{ text_with_marks(if words.is_empty() { "Nothing has happened yet." } else { &words }, &[]) }</p>
                if let Some(request_trace) = request_trace {
                    <RequestTrace request_trace={request_trace.clone()} />
                }
                if invites {
                    { self.invitations() }
                }
            </section>
        }
    }

    fn invitations(&self) -> Html {
        let offered = match self.guide.shown() {
            Some(GuideContent::Tour(tour)) => match tour.act().1 {
                _ if !tour.is_asking() => Vec::new(),
                2 => vec![SuggestedAction::Write],
                3 => vec![SuggestedAction::Kill],
                4 => vec![SuggestedAction::Cut],
                _ => Vec::new(),
            },
            _ if self.handles.session.is_live() => possible_actions(&*self.handles.session.shown()),
            _ => vec![
                SuggestedAction::Write,
                SuggestedAction::Kill,
                SuggestedAction::Cut,
                SuggestedAction::Begin,
            ],
        };
        let is_down = |node: &&Rc<NodeView>| node.status == Status::Down;
        let down: Vec<NodeId> =
            self.snapshot.nodes.iter().filter(is_down).map(|node| node.id).collect();
        html! {
            <Suggestions session={self.handles.session.clone()} leader={self.snapshot.leader()} nodes={self.snapshot.node_ids()}
                {down} {offered} is_cut={!self.snapshot.view.cuts.is_empty()} on_note={self.callbacks.say.clone()} />
        }
    }
}

/// The suggested actions that a real cluster supports. Without roles it has no leader to kill.
#[inline(never)]
fn possible_actions(shown: &dyn ViewSource) -> Vec<SuggestedAction> {
    let all = [
        (SuggestedAction::Write, "set"),
        (SuggestedAction::Kill, "kill"),
        (SuggestedAction::Cut, "partition"),
    ];
    let is_possible = |(deed, word): &(SuggestedAction, &str)| {
        shown.permission().is_none_or(|permission| permission.allows_line(word))
            && (*deed != SuggestedAction::Kill || shown.parts().has(Part::Role))
    };
    all.into_iter().filter(is_possible).map(|(deed, _)| deed).collect()
}
