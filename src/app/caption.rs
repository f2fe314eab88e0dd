//! The line below the stage: the director's sentence, *Why?* with its answer, and what to try next.

use kvorum_playground::demonstrations;
use kvorum_playground::director::{Demonstration, Guidance, Suggestion as PathStep};
use kvorum_playground::view::Subject;
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::brief;
use kvorum_script::Question;
use kvorum_trace::trace::System;
use yew::{Callback, Html, html};

use crate::app::try_next::{Suggestion, demonstration_button, is_untouched};
use crate::app::view_cache::ViewCache;
use crate::model::guide::activity::Activity;
use crate::model::layout::main_view::Popup;
use crate::model::{AppState, Event};
use crate::ui::handles::Handles;
use crate::ui::session::Session;
use crate::ui::widgets::text::marked_text::text_with_marks;

pub(super) struct CaptionLine<'a> {
    pub(super) page: &'a AppState,
    pub(super) view_cache: &'a ViewCache,
}

impl CaptionLine<'_> {
    pub(super) fn html(&self, handles: &Handles) -> Html {
        let page = self.page;
        if !page.appearance.has_caption() {
            return html! { <div hidden=true /> };
        }
        let words = brief(&page.with_client_name(self.view_cache.beat.as_ref(), "You"));
        let words = match words.as_str() {
            // An empty placeholder would look like a loss of the data.
            _ if page.is_loading() => "Opening your cluster…",
            "" => "Nothing has happened yet.",
            words => words,
        };
        let is_projector = page.appearance.screen.projector;
        let question = self.question();
        let reason = page.appearance.reason();
        let ask = |event: fn(NodeId, Question) -> Event| {
            let (session, question) = (handles.session.clone(), question.clone());
            Callback::from(move |_| {
                if let Some((node, question)) = &question {
                    session.send(event(*node, question.clone()));
                }
            })
        };
        let on_why = ask(Event::ShortWhy);
        let on_events = ask(Event::Why);
        let on_close = handles.session.sender().reform(|_| Event::Escape { has_sheet: false });
        html! {
            <section class="caption" aria-label="What has just happened">
                <p dir="auto">{ text_with_marks(words) }</p>
                if !is_projector {
                    <button
                        type="button"
                        class="pill why"
                        disabled={question.is_none()}
                        title="Pause and explain this caption"
                        aria-expanded={reason.is_some().to_string()}
                        onclick={on_why}
                    >
                        { "Why?" }
                    </button>
                }
                if let Some(reason) = reason {
                    <div class="caption-reason" role="group" aria-label="Why" tabindex="-1">
                        <p dir="auto">{ text_with_marks(reason) }</p>
                        if let Some(offer) = self.textbook_offer() {
                            { demonstration_button(&handles.session, offer, "button textbook-offer") }
                        }
                        <button
                            type="button"
                            class="button"
                            onclick={on_events}
                        >
                            { "Show the events" }
                        </button>
                        <button type="button" class="button" onclick={on_close}>{ "Close" }</button>
                    </div>
                }
                { self.suggestion(&handles.session) }
            </section>
        }
    }

    fn suggestion(&self, session: &Session) -> Option<Html> {
        let Self { page, view_cache: ViewCache { view, nodes, .. } } = self;
        let Activity::Free { offers_tour } = page.activity else { return None };
        if page.shows_code() {
            return None;
        }

        // A projector shows only the suggestions that a lecturer needs.
        let is_projected = page.appearance.screen.projector && !page.hub.is_aside();
        let offers_tour = offers_tour && !is_projected && is_untouched(&view.cuts, nodes);
        let guidance = self.guidance();
        let next = match &guidance {
            Some(Guidance::Suggest(step)) => Some(step.clone()),
            Some(Guidance::Watch) => None,
            None if is_projected => None,
            // A first visit begins as the prerendered picture does.
            None if offers_tour && view.summary.leader.is_none() => None,
            None => self.path_step(),
        };
        let demonstration = self.demonstration_offer(guidance.is_none() && next.is_some());
        if is_projected && guidance.is_none() && demonstration.is_none() {
            return None;
        }

        Some(html! {
            <Suggestion
                session={session.clone()}
                {next}
                {demonstration}
                {offers_tour}
                is_broken={view.summary.violation.is_some() && page.observation().is_none()}
                offers_way_back={!is_projected && page.offers_way_back()}
            />
        })
    }

    /// The next step of the path that introduces a newcomer to the cluster.
    fn path_step(&self) -> Option<PathStep> {
        let Self { page, view_cache: ViewCache { view, nodes, .. } } = self;
        // The suggested write sets the key `city`. It does not suit a program that speaks
        // Maelstrom's protocol, and must not end up among a cluster's real data.
        let system = page.observation().map(|observation| observation.system());
        let accepts_writes = !page.hub.shows_store()
            && system.is_none_or(|system| system != System::Program && !system.is_endpoints());
        page.shown().director()?.suggest(view, nodes, accepts_writes)
    }

    fn guidance(&self) -> Option<Guidance> {
        if !self.page.offers_demonstrations() {
            return None;
        }
        demonstrations::next_step(&self.page.playground)
    }

    fn textbook_offer(&self) -> Option<Demonstration> {
        if !self.page.offers_demonstrations() {
            return None;
        }
        demonstrations::textbook_offer(&self.page.playground)
    }

    /// The demonstration to offer beside *Try next*. A new one is offered only while the cluster
    /// `is_at_rest`, so that it doesn't distract from the captions.
    fn demonstration_offer(&self, is_at_rest: bool) -> Option<Demonstration> {
        // The leader's menu and the answer to *Why?* have their own buttons with the same names.
        let is_offered_elsewhere = matches!(self.page.main_view.opened, Some(Popup::Menu(_)))
            || self.page.appearance.reason().is_some();
        if !self.page.offers_demonstrations() || is_offered_elsewhere {
            return None;
        }

        match self.textbook_offer() {
            None if is_at_rest => demonstrations::first_unseen(&self.page.playground),
            offer => offer,
        }
    }

    /// What the caption is about, or the answer to *Why?* while that is open. `None` while a
    /// lesson's text takes the caption's place.
    pub(super) fn subject(&self) -> Option<Subject> {
        let beat = self.view_cache.beat.as_ref().filter(|_| self.page.appearance.has_caption())?;
        Some(match self.page.appearance.reason() {
            Some(_) => beat.reason_subject(&self.view_cache.nodes),
            None => beat.subject.clone(),
        })
    }

    fn main_node(&self) -> Option<NodeId> {
        let named = self.view_cache.beat.as_ref()?.node;
        named.filter(|node| self.page.appearance.has_caption() && self.view_cache.has(*node))
    }

    /// If the caption has no main node, the question is about the leader, or else about any node.
    fn question(&self) -> Option<(NodeId, Question)> {
        let ViewCache { beat, nodes, .. } = self.view_cache;
        let id = self.main_node().or(self.view_cache.leader());
        let node = nodes.iter().find(|node| id.is_none_or(|id| id == node.id))?;
        Some((node.id, beat.as_ref()?.question(node.id, node.log_len)))
    }
}
