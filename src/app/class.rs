//! The page in a class: the participant's bar, the host's dialog, and following the host's view.

use std::rc::Rc;

use kvorum_course::for_all;
use kvorum_hub_protocol::{ClassQuestion, HostView};
use yew::prelude::{Callback, Html, html};

use crate::app::App;
use crate::app::runtime::Runtime;
use crate::class::bar::{ClassBar, HostQuestion};
use crate::class::host_focus::HostFocus;
use crate::class::panel::{ClassPanel, Invitation};
use crate::class::{ClassEvent, ClassIntent};
use crate::course::bar::GuideBar;
use crate::course::guide;
use crate::course::guide::GuideContent;
use crate::model::Page;
use crate::model::appearance::AppearanceMessage;
use crate::model::keys::Shortcut;
use crate::model::middle::Popup;
use crate::model::panels::{Dialog, PanelMessage, Sheet};
use crate::model::screen::Mode;
use crate::panels::tools::has_sheets;
use crate::state::session::Session;

pub(super) fn on_intent(session: &Session, runtime: &Rc<Runtime>) -> Callback<ClassIntent> {
    let (session, runtime) = (session.clone(), Rc::clone(runtime));
    Callback::from(move |intent| match intent {
        ClassIntent::Request => session.send(Shortcut::Key),
        intent => runtime.class.handle(&intent),
    })
}

impl App {
    #[inline(never)]
    pub(super) fn on_class_event(&self, news: &ClassEvent) {
        let session = self.session();
        match news {
            // A phone has no room for both the question and the request form.
            ClassEvent::Asked if has_sheets() => {
                session.send(PanelMessage::CloseSheet(Sheet::Request))
            }
            ClassEvent::Look(look) if session.look().is_mirror() => {
                self.runtime.class.set_host_focus(look);
                let has_details = look.mode == Mode::Study && !has_sheets();
                let details = has_details.then_some((look.tab, look.inspected));
                session.send(AppearanceMessage::Follow(look.view_mode, details));
                self.handles.pointer.point(look.pointed);
            }
            _ => {}
        }
    }

    /// The view and the cards that are open on this page, for its followers.
    #[inline(never)]
    pub(super) fn host_focus(&self) -> HostFocus {
        let page = self.session().page();
        let shown = self.guide.shown();
        let opened = match page.middle.opened {
            Some(Popup::Menu(node) | Popup::Links(node)) => vec![node],
            Some(Popup::Link(a, b)) => vec![a, b],
            Some(Popup::Messages | Popup::Message(_)) | None => Vec::new(),
        };
        let sentence = match shown {
            Some(GuideContent::Lesson(caption)) => for_all(&caption.sentence),
            Some(GuideContent::Challenge(view, ..)) => for_all(&view.challenge.task),
            _ if !page.appearance.has_caption() => String::new(),
            _ => self.handles.names.in_words(self.narrator.caption()).into_owned(),
        };
        HostFocus {
            mode: page.appearance.screen.mode.for_followers(),
            view_mode: page.middle.view_mode,
            tab: page.panels.tab,
            inspected: page.panels.inspected(),
            named: if opened.is_empty() { guide::named(shown) } else { opened },
            pointed: None,
            // Followers read this sentence, so "You" would be wrong.
            sentence: match sentence.strip_prefix("You ") {
                Some(rest) => format!("The host {rest}"),
                None => sentence,
            },
            refuses_requests: !page.can_be_left(),
        }
    }

    /// The bar of the guide or, for a participant, of the class.
    pub(super) fn bar(&self, page: &Page) -> Html {
        let shown = self.guide.shown();
        let on_ask = self.on_class.clone();
        if let Some(view) = self.runtime.class.participant().filter(|_| shown.is_none()) {
            return if view.is_dismissed {
                html! { <section hidden=true /> }
            } else {
                html! { <ClassBar {view} {on_ask} /> }
            };
        }
        let hosted = page.hub.class().cloned().filter(|class| class.class.question.is_some());
        match (hosted, shown) {
            (Some(class), None) => html! { <HostQuestion {class} {on_ask} /> },
            (hosted, _) => html! {
                <GuideBar tally={hosted.and_then(|class| lesson_tally(&class))} shown={shown.cloned()} session={self.handles.session.clone()} has_second_window={self.runtime.class.has_second_window()} />
            },
        }
    }

    /// The host's button, with the number of participants who are present or have answered.
    pub(super) fn class_button(&self, page: &Page) -> Html {
        let Some(class) = page.hub.class().cloned() else { return html! { <span hidden=true /> } };
        let (here, answered) = class.counts();
        let is_open =
            class.class.question.as_ref().is_some_and(|question| question.tally.is_none());
        let words =
            if is_open { format!("{answered} of {here} answered") } else { here.to_string() };
        html! {
            <button type="button" id="class" class="button" aria-haspopup="dialog" title="See who takes part, and ask everyone a question"
                onclick={self.session().on_click(Shortcut::Class)}>{ "Class " }<b>{ words }</b></button>
        }
    }

    pub(super) fn class_panel(&self, page: &Page) -> Html {
        let is_open = page.panels.dialog == Some(Dialog::Class);
        let class = page.hub.class().cloned();
        let addresses = class
            .iter()
            .filter(|it| !it.has_ended)
            .flat_map(|it| it.addresses.clone())
            .collect::<Vec<_>>();
        html! {
            <>
                <ClassPanel {is_open} session={self.handles.session.clone()} {class} on_ask={self.on_class.clone()} on_close={self.on_close(is_open)} />
                <Invitation {addresses} has_lesson={page.activity.is_course()} />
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
