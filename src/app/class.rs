//! The page in a class: the participant's bar, the host's dialog, and following the host's view.

use kvorum_course::for_all;
use kvorum_hub_protocol::{ClassQuestion, HostView};
use yew::prelude::{Html, html};

use crate::app::App;
use crate::app::state::appearance::AppearanceMessage;
use crate::browser::page;
use crate::class::bar::{ClassBar, HostQuestion};
use crate::class::host_focus::HostFocus;
use crate::class::panel::{ClassPanel, Invitation};
use crate::class::{ClassEvent, ClassIntent};
use crate::course::bar::GuideBar;
use crate::course::guide;
use crate::course::guide::GuideContent;
use crate::state::keys::Shortcut;
use crate::state::page::middle::{MiddleMessage, Popup};
use crate::state::page::panels::{Dialog, PanelMessage, Sheet};
use crate::state::screen::Mode;

/// A narrower page has no room for the panels that the host may have open.
const MIN_WIDTH_FOR_PANELS: f64 = 900.0;

impl App {
    pub(super) fn on_class_event(&mut self, news: ClassEvent) {
        match news {
            ClassEvent::Changed => self.handles.names.set(self.in_class.names()),
            // A phone has no room for both the question and the request form.
            ClassEvent::Asked if page::width() < MIN_WIDTH_FOR_PANELS => {
                self.panels.update(PanelMessage::CloseSheet(Sheet::Request));
            }
            ClassEvent::Asked => {}
            ClassEvent::Look(look) if self.in_class.follows() => self.follow_host(*look),
            ClassEvent::Look(_) => {}
        }
    }

    pub(super) fn ask_class(&mut self, ask: &ClassIntent) {
        match ask {
            ClassIntent::Request => self.show_request(),
            ask => self.in_class.handle(ask),
        }
    }

    /// Switches to the host's view, without moving the focus.
    fn follow_host(&mut self, look: HostFocus) {
        self.in_class.set_host_focus(&look);
        let HostFocus { mode, view_mode, tab, inspected, pointed, .. } = look;
        let has_panels =
            page::width() >= MIN_WIDTH_FOR_PANELS && !self.appearance.screen().projector;
        let studies = mode == Mode::Study && has_panels;
        let mode = if studies { Mode::Study } else { Mode::Lesson };
        self.appearance.update(AppearanceMessage::Mode(mode));
        if self.middle.view_mode() != view_mode {
            self.middle.update(MiddleMessage::View(view_mode));
        }
        if studies {
            inspected.into_iter().for_each(|node| self.panels.update(PanelMessage::Inspect(node)));
            self.panels.update(PanelMessage::SelectTab(tab));
        }
        self.handles.pointer.point(pointed);
    }

    /// The view and the cards that are open on this page, for its followers.
    pub(super) fn host_focus(&self) -> HostFocus {
        let shown = self.guide.shown();
        let opened = match self.middle.opened() {
            Some(Popup::Menu(node) | Popup::Links(node)) => vec![node],
            Some(Popup::Link(a, b)) => vec![a, b],
            Some(Popup::Messages | Popup::Message(_)) | None => Vec::new(),
        };
        let sentence = match shown {
            Some(GuideContent::Lesson(caption)) => for_all(&caption.sentence),
            Some(GuideContent::Challenge(view, ..)) => for_all(&view.challenge.task),
            _ if !self.appearance.screen().has_caption() => String::new(),
            _ => self.handles.names.in_words(self.narrator.caption()).into_owned(),
        };
        HostFocus {
            mode: self.appearance.screen().mode.for_followers(),
            view_mode: self.middle.view_mode(),
            tab: self.panels.tab(),
            inspected: self.panels.inspected(),
            named: if opened.is_empty() { guide::named(shown) } else { opened },
            pointed: None,
            // Followers read this sentence, so "You" would be wrong.
            sentence: match sentence.strip_prefix("You ") {
                Some(rest) => format!("The host {rest}"),
                None => sentence,
            },
            refuses_requests: !self.handles.session.can_be_left(),
        }
    }

    /// The bar of the guide or, for a participant, of the class.
    pub(super) fn bar(&self) -> Html {
        let shown = self.guide.shown();
        let on_ask = self.callbacks.ask_class.clone();
        if let Some(view) = self.in_class.participant().filter(|_| shown.is_none()) {
            return if view.is_dismissed {
                html! { <section hidden=true /> }
            } else {
                html! { <ClassBar {view} {on_ask} /> }
            };
        }
        let hosted = self.in_class.hosted().filter(|class| class.class.question.is_some());
        match (hosted, shown) {
            (Some(class), None) => html! { <HostQuestion {class} {on_ask} /> },
            (hosted, _) => html! {
                <GuideBar tally={hosted.and_then(|class| lesson_tally(&class))} shown={shown.cloned()} session={self.handles.session.clone()} on_ask={self.callbacks.ask.clone()} has_second_window={self.in_class.has_second_window()} />
            },
        }
    }

    /// The host's button, with the number of participants who are present or have answered.
    pub(super) fn class_button(&self) -> Html {
        let Some(class) = self.in_class.hosted() else { return html! { <span hidden=true /> } };
        let (here, answered) = class.counts();
        let is_open =
            class.class.question.as_ref().is_some_and(|question| question.tally.is_none());
        let words =
            if is_open { format!("{answered} of {here} answered") } else { here.to_string() };
        html! {
            <button type="button" id="class" class="button" aria-haspopup="dialog" title="See who takes part, and ask everyone a question"
                onclick={self.callbacks.key.reform(|_: web_sys::MouseEvent| Shortcut::Class)}>{ "Class " }<b>{ words }</b></button>
        }
    }

    pub(super) fn class_panel(&self) -> Html {
        let is_open = self.panels.is_open(Dialog::Class);
        let class = self.in_class.hosted();
        let addresses = class
            .iter()
            .filter(|it| !it.has_ended)
            .flat_map(|it| it.addresses.clone())
            .collect::<Vec<_>>();
        html! {
            <>
                <ClassPanel {is_open} session={self.handles.session.clone()} {class} on_ask={self.callbacks.ask_class.clone()} on_close={self.callbacks.closed(Dialog::Class)} />
                <Invitation {addresses} has_lesson={self.guide.has_lesson()} />
            </>
        }
    }
}

/// The class's answers to the lesson's question, once they are revealed.
fn lesson_tally(class: &HostView) -> Option<ClassQuestion> {
    let question =
        class.class.question.as_ref().filter(|it| it.is_of_lesson && it.tally.is_some())?;
    // The lesson gives its own explanation.
    Some(ClassQuestion { because: None, ..question.clone() })
}
