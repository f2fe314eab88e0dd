//! The line below the cluster view. It has a caption that describes what just happened, a *Why?*
//! button that explains the caption, and a suggestion for what to try next.

pub(super) mod try_next;

use kvorum_playground::demonstrations;
use kvorum_playground::director::{Demonstration, Guidance, Suggestion};
use kvorum_playground::view::Subject;
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::brief;
use kvorum_script::Question;
use kvorum_trace::format::System;
use web_sys::MouseEvent;
use yew::{Callback, Html, html};

use self::try_next::{TryNext, demonstration_button, is_untouched};
use crate::app::views::cache::ViewCache;
use crate::model::guide::activity::Activity;
use crate::model::layout::main_view::Popup;
use crate::model::{AppState, Event};
use crate::ui::session::Session;
use crate::ui::widgets::text::marked_text::formatted_text;

pub(super) struct CaptionLine<'a> {
    pub(super) state: &'a AppState,
    pub(super) view_cache: &'a ViewCache,
}

impl CaptionLine<'_> {
    /// Renders the caption with its *Why?* button and a suggestion for what to try next.
    pub(super) fn render(&self, session: &Session) -> Html {
        let appearance = &self.state.appearance;
        if !appearance.has_caption() {
            return html! { <div hidden=true /> };
        }

        let caption = brief(&self.state.with_client_name(self.view_cache.beat.as_ref(), "You"));
        let text = if self.state.is_loading() {
            // Saying that nothing has happened would make it look like the user's data was lost.
            "Opening your cluster…"
        } else if caption.is_empty() {
            "Nothing has happened yet."
        } else {
            &caption
        };

        let question = self.why_question();
        let explanation = appearance.short_answer_text();
        let send_question = |to_event: fn(NodeId, Question) -> Event| {
            let session = session.clone();
            let question = question.clone();
            Callback::from(move |_| {
                if let Some((node, question)) = &question {
                    session.send(to_event(*node, question.clone()));
                }
            })
        };

        html! {
            <section class="caption" aria-label="What has just happened">
                <p dir="auto">{ formatted_text(text) }</p>
                if !appearance.screen.projector {
                    <button
                        type="button"
                        class="button text underlined why"
                        disabled={question.is_none()}
                        title="Pause and explain this caption"
                        aria-expanded={explanation.is_some().to_string()}
                        onclick={send_question(Event::ShortWhy)}
                    >
                        { "Why?" }
                    </button>
                }
                if let Some(explanation) = explanation {
                    { self.explanation_box(session, explanation, send_question(Event::Why)) }
                }
                { self.try_next(session) }
            </section>
        }
    }

    /// Renders the short explanation that appears when the user clicks *Why?*.
    fn explanation_box(
        &self,
        session: &Session,
        explanation: &str,
        on_show_events: Callback<MouseEvent>,
    ) -> Html {
        let on_close = session.sender().reform(|_| Event::Escape { has_sheet: false });

        html! {
            <div
                class="caption-reason"
                role="group"
                aria-label="Why"
                aria-describedby="caption-reason-text"
                tabindex="-1"
            >
                <p id="caption-reason-text" dir="auto">{ formatted_text(explanation) }</p>
                if let Some(demonstration) = self.textbook_demonstration() {
                    { demonstration_button(session, demonstration, "button") }
                }
                <button
                    type="button"
                    class="button"
                    onclick={on_show_events}
                >
                    { "Show the events" }
                </button>
                <button type="button" class="button" onclick={on_close}>{ "Close" }</button>
            </div>
        }
    }

    /// Renders the *Try next* suggestion, unless the user is busy with a lesson or the code editor.
    fn try_next(&self, session: &Session) -> Option<Html> {
        let state = self.state;
        let ViewCache { view, nodes, .. } = self.view_cache;
        let Activity::Free { offers_tour } = state.activity else { return None };
        if state.is_editor_open() {
            return None;
        }

        // A lecturer needs only the demonstrations, not the suggestions for newcomers.
        let is_lecture = state.appearance.screen.projector && !state.server.is_detached();
        let offers_tour = offers_tour && !is_lecture && is_untouched(&view.cuts, nodes);

        let demonstration_step = self.demonstration_step();
        let is_demonstrating = demonstration_step.is_some();
        let suggestion = match demonstration_step {
            Some(Guidance::Suggest(suggestion)) => Some(suggestion),
            Some(Guidance::Watch) => None,
            None if is_lecture => None,
            // Until the first election, a first visit has to match the prerendered HTML.
            None if offers_tour && view.summary.leader.is_none() => None,
            None => self.newcomer_suggestion(),
        };

        let is_idle = !is_demonstrating && suggestion.is_some();
        let demonstration = self.demonstration_to_offer(is_idle);
        let has_violation = view.summary.violation.is_some() && state.observation().is_none();
        let blamed_rule = if has_violation { state.rule_to_compare() } else { None };
        if is_lecture && !is_demonstrating && demonstration.is_none() && blamed_rule.is_none() {
            return None;
        }

        Some(html! {
            <TryNext
                session={session.clone()}
                {suggestion}
                {demonstration}
                {offers_tour}
                has_violation={has_violation && !is_lecture}
                {blamed_rule}
                can_go_back={!is_lecture && state.can_go_back()}
            />
        })
    }

    /// The next in a series of suggestions that introduce a newcomer to the cluster.
    fn newcomer_suggestion(&self) -> Option<Suggestion> {
        // One of the suggestions sets the key `city`. That write doesn't suit a program that speaks
        // Maelstrom's protocol, and it must not end up in a cluster's real data.
        let observed_system = self.state.observation().map(|observation| observation.system());
        let allows_example_write = !self.state.server.shows_store()
            && observed_system
                .is_none_or(|system| system != System::Program && !system.is_endpoints());

        let ViewCache { view, nodes, .. } = self.view_cache;
        self.state.shown().director()?.suggest(view, nodes, allows_example_write)
    }

    /// What the user should do next in the running demonstration, if there is one.
    fn demonstration_step(&self) -> Option<Guidance> {
        // This check also avoids calling the `demonstrations` code before it has been downloaded.
        if !self.state.offers_demonstrations() {
            return None;
        }
        demonstrations::next_step(&self.state.playground)
    }

    /// If the run differs from the textbook's example, returns a demonstration of that example.
    fn textbook_demonstration(&self) -> Option<Demonstration> {
        // This check also avoids calling the `demonstrations` code before it has been downloaded.
        if !self.state.offers_demonstrations() {
            return None;
        }
        demonstrations::textbook_offer(&self.state.playground)
    }

    /// The demonstration to offer beside *Try next*. An unrelated one is offered only while the
    /// cluster `is_idle`, so that it doesn't distract from the captions.
    fn demonstration_to_offer(&self, is_idle: bool) -> Option<Demonstration> {
        // The leader's menu and the *Why?* explanation have their own buttons with the same names.
        let is_offered_elsewhere = matches!(self.state.main_view.popup, Some(Popup::Menu(_)))
            || self.state.appearance.short_answer_text().is_some();
        if !self.state.offers_demonstrations() || is_offered_elsewhere {
            return None;
        }

        match self.textbook_demonstration() {
            Some(demonstration) => Some(demonstration),
            None if is_idle => demonstrations::first_unseen(&self.state.playground),
            None => None,
        }
    }

    /// What the caption is about, so that the views can highlight it. While the *Why?* explanation
    /// is open, its subject is used instead. Returns `None` if no caption is showing.
    pub(super) fn subject(&self) -> Option<Subject> {
        let appearance = &self.state.appearance;
        let caption = self.view_cache.beat.as_ref()?;
        if !appearance.has_caption() {
            return None;
        }

        if appearance.short_answer_text().is_some() {
            Some(caption.reason_subject(&self.view_cache.nodes))
        } else {
            Some(caption.subject.clone())
        }
    }

    /// The node that the visible caption is mainly about, if that node is still in the cluster.
    fn main_node(&self) -> Option<NodeId> {
        let node = self.view_cache.beat.as_ref()?.node?;
        let is_visible = self.state.appearance.has_caption() && self.view_cache.has_node(node);
        is_visible.then_some(node)
    }

    /// The question that the *Why?* button asks, and the node that it's about. If the caption has
    /// no main node, we fall back to the leader, and then to the first node.
    fn why_question(&self) -> Option<(NodeId, Question)> {
        let nodes = &self.view_cache.nodes;
        let node = match self.main_node().or(self.view_cache.leader()) {
            Some(id) => nodes.iter().find(|node| node.id == id)?,
            None => nodes.first()?,
        };

        let caption = self.view_cache.beat.as_ref()?;
        Some((node.id, caption.question(node.id, node.log_len)))
    }
}
