//! The page in a class: the participant's bar, the host's button, and the view that the host
//! shares.

use kvorum_course::for_all;
use kvorum_hub_protocol::{ClassQuestion, HostView};
use yew::{Html, html};

use crate::app::App;
use crate::features::blackboard::state::BoardView;
use crate::features::class::bar::{ClassBar, HostQuestion};
use crate::features::course::bar::GuideBar;
use crate::features::course::guide;
use crate::features::course::guide::GuideContent;
use crate::model::AppState;
use crate::model::class::HostFocus;
use crate::model::class::participant::Connection;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::Popup;

impl App {
    /// The view and the cards that are open on this page, for its followers.
    #[inline(never)]
    pub(super) fn host_focus(&self) -> HostFocus {
        let page = self.session().page();
        let shown = self.guide.shown();
        let opened = match page.main_view.opened {
            Some(Popup::Menu(node) | Popup::Part(node, _) | Popup::Links(node)) => vec![node],
            Some(Popup::Link(a, b)) => vec![a, b],
            Some(Popup::Messages | Popup::Message(_)) | None => Vec::new(),
        };
        let sentence = match shown {
            Some(GuideContent::Lesson(caption, _)) => for_all(&caption.sentence),
            Some(GuideContent::AfterLesson(..)) => page.plan_prompt().unwrap_or_default().into(),
            Some(GuideContent::Challenge(view, ..)) => for_all(&view.challenge.task),
            _ if !page.appearance.has_caption() || page.shows_blackboard() => String::new(),
            _ => page.with_client_name(self.view_cache.beat.as_ref(), "The host"),
        };
        HostFocus {
            mode: page.appearance.screen.mode.for_followers(),
            view_mode: page.main_view.view_mode,
            tab: page.panels.tab,
            inspected: page.panels.inspected(),
            named: if opened.is_empty() { guide::subject(shown).nodes } else { opened },
            pointed: None,
            sentence,
            refuses_requests: !page.can_be_left(),
            board: page.board_view().map(BoardView::for_followers),
            played_board: page.played_board().map(String::from),
        }
    }

    /// The bar of the guide or, for a participant, of the class.
    pub(super) fn bar(&self, page: &AppState) -> Html {
        let shown = self.guide.shown();
        let session = self.session().clone();
        if shown.is_none()
            && let Some(view) = page.participant().cloned()
        {
            return if view.status == Connection::Dismissed {
                html! { <section hidden=true /> }
            } else {
                html! { <ClassBar {view} {session} /> }
            };
        }
        let hosted = page.hub.class().cloned().filter(|class| class.class.question.is_some());
        match (hosted, shown) {
            (Some(class), None) => html! { <HostQuestion {class} {session} /> },
            (hosted, _) => html! {
                <GuideBar
                    tally={hosted.and_then(|class| lesson_tally(&class))}
                    shown={shown.cloned()}
                    feedback={self.guide.feedback()}
                    score={page.score()}
                    is_paused={!page.playground.is_playing()}
                    {session}
                    has_second_window={page.windows.is_open()}
                />
            },
        }
    }

    /// The host's button, with the number of participants who are present or have answered.
    pub(super) fn class_button(&self, page: &AppState) -> Html {
        let Some(class) = page.hub.class().cloned() else { return html! { <span hidden=true /> } };
        let (here, answered) = class.counts();
        let is_open =
            class.class.question.as_ref().is_some_and(|question| question.tally.is_none());
        let words =
            if is_open { format!("{answered} of {here} answered") } else { here.to_string() };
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
                <b>{ words }</b>
            </button>
        }
    }
}

/// The class's answers to the lesson's question, once they are revealed.
fn lesson_tally(class: &HostView) -> Option<ClassQuestion> {
    let question = class.class.question.as_ref()?;
    if !question.is_of_lesson || question.tally.is_none() {
        return None;
    }
    // The lesson gives its own explanation.
    Some(ClassQuestion { because: None, ..question.clone() })
}
