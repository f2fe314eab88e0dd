//! The parts of the app that are used in a class: the participant's bar, the host's *Class* button,
//! and the description of the host's screen that participants follow.

use kvorum_course::for_all;
use kvorum_server_protocol::{ClassQuestion, HostView};
use yew::{Html, html};

use crate::app::App;
use crate::features::class::bar::{ClassBar, HostQuestion};
use crate::features::course::bar::GuideBar;
use crate::features::course::guide::GuideContent;
use crate::model::AppState;
use crate::model::features::blackboard::state::BoardView;
use crate::model::features::class::HostFocus;
use crate::model::features::class::participant::Connection;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::Popup;

impl App {
    /// Describes what the user is looking at, so that a class or a second window can show the same.
    #[inline(never)]
    pub(super) fn host_focus(&self) -> HostFocus {
        let state = self.session().state();
        let guide_content = self.guide.content();

        // Followers don't see a popup, so highlight the nodes that it belongs to.
        let mut subject = self.subject(&state);
        match state.main_view.popup {
            Some(Popup::Menu(node) | Popup::Part(node, _) | Popup::Links(node)) => {
                subject.nodes = vec![node];
            }
            Some(Popup::Link(from, to)) => subject.nodes = vec![from, to],
            Some(Popup::Messages | Popup::Message(_) | Popup::Client(_) | Popup::MoreClients)
            | None => {}
        }

        // The caption is for an audience, so "you" becomes "we" or "the host".
        let caption = match guide_content {
            Some(GuideContent::Lesson(caption, _)) => for_all(&caption.sentence),
            Some(GuideContent::AfterLesson(..)) => state.plan_prompt().unwrap_or_default().into(),
            Some(GuideContent::Challenge(view, ..)) => for_all(&view.challenge.task),
            _ if state.shows_blackboard() => String::new(),
            _ if let Some(page) = state.story_page() => for_all(&page.text),
            _ if !state.appearance.has_caption() => String::new(),
            _ => state.with_client_name(self.view_cache.beat.as_ref(), "The host"),
        };

        HostFocus {
            mode: state.appearance.screen.mode.for_followers(),
            view_mode: state.main_view.view_mode,
            tab: state.panels.tab,
            inspected: state.panels.inspected(),
            subject,
            compared: state.main_view.compared,
            pin: state.pin_for_followers(),
            pointed: None,
            sentence: caption,
            refuses_requests: !state.can_hand_over_run(),
            hides_real_clients: !state.shows_clients_cluster(),
            board: state.board_view().map(BoardView::for_followers),
            played_board: state.played_board().map(String::from),
        }
    }

    /// Renders the bar for the current lesson or challenge. If there isn't one, a participant in a
    /// class gets the class bar, and the host gets the question that they've asked.
    pub(super) fn guide_bar(&self, state: &AppState) -> Html {
        let guide_content = self.guide.content();
        let session = self.session().clone();

        if guide_content.is_none()
            && let Some(participant) = state.participant().cloned()
        {
            if participant.status == Connection::Dismissed {
                return html! { <section hidden=true /> };
            }
            return html! { <ClassBar view={participant} {session} /> };
        }

        let class_with_question =
            state.server.class().cloned().filter(|hosted| hosted.class.question.is_some());
        match (class_with_question, guide_content) {
            (Some(class), None) => html! { <HostQuestion {class} {session} /> },
            (class, _) => html! {
                <GuideBar
                    tally={class.and_then(|class| revealed_lesson_question(&class))}
                    content={guide_content.cloned()}
                    feedback={self.guide.feedback()}
                    score={state.score()}
                    student={state.student_name().map(String::from)}
                    is_paused={!state.playground.is_playing()}
                    {session}
                    has_second_window={state.second_window.is_open()}
                />
            },
        }
    }

    /// Renders the host's *Class* button.
    pub(super) fn class_button(&self, state: &AppState) -> Html {
        let status = match state.server.class() {
            Some(hosted) => attendance(hosted),
            None if state.is_class_hosted_elsewhere() => "not in this tab".to_string(),
            None => return html! { <span hidden=true /> },
        };

        html! {
            <button
                type="button"
                id="class"
                class="button"
                aria-haspopup="dialog"
                title="See who has joined and ask the class a question"
                onclick={self.session().on_click(Shortcut::Class)}
            >
                { "Class " }
                <b>{ status }</b>
            </button>
        }
    }
}

/// How many participants are present and, while a question is open, how many have answered.
fn attendance(hosted: &HostView) -> String {
    let (asked, answered) = hosted.counts();
    let is_question_open =
        hosted.class.question.as_ref().is_some_and(|question| question.tally.is_none());
    if is_question_open {
        format!("{answered} of {asked} answered")
    } else {
        hosted.connected_count().to_string()
    }
}

/// The lesson's question along with the class's answers, once the host has revealed them.
fn revealed_lesson_question(hosted: &HostView) -> Option<ClassQuestion> {
    let question = hosted.class.question.as_ref()?;
    if !question.is_of_lesson || question.tally.is_none() {
        return None;
    }

    // Leave out the explanation, because the lesson already shows its own.
    Some(ClassQuestion { because: None, ..question.clone() })
}
