//! The mode *Code* within the page.

use kvorum_course::Weakness;
use kvorum_determinism::time::Duration;
use kvorum_playground::{Input, Program};
use kvorum_raft::NodeId;
use kvorum_script::examples::Example;
use kvorum_sim::program::Source;
use yew::prelude::{Callback, Html, html};

use crate::app::App;
use crate::app::state::appearance::AppearanceMessage;
use crate::browser::page;
use crate::code::consent::ConsentDialog;
use crate::code::module_panel::ModulePanel;
use crate::code::panel::CodePanel;
use crate::code::props::Props;
use crate::state::guide_request::GuideRequest;
use crate::state::keys::Shortcut;
use crate::state::notice::Notice;
use crate::state::page::saved_exercise;
use crate::state::screen::Mode;

/// How long the cards of the nodes that a program change affected stay marked.
const MARK_DURATION: Duration = Duration::from_millis(300);

impl App {
    /// Whether the page shows the user's own simulated cluster, outside of a lesson and not embedded.
    pub(super) fn can_code(&self) -> bool {
        !self.appearance.has_lesson()
            && !self.appearance.is_embedded()
            && self.handles.session.observed().is_none()
    }

    pub(super) fn shows_code(&self) -> bool {
        self.appearance.screen().mode == Mode::Code && self.can_code()
    }

    pub(super) fn open_code(&mut self) {
        if self.can_code() {
            return self.appearance.update(AppearanceMessage::Mode(Mode::Code));
        }
        self.handles.session.inbox().take_program();
        let why = "Programs run on your own simulated cluster, outside of a lesson.";
        self.handles.session.show_notice(Notice::refusal(why));
    }

    /// Shows the source of the run's Go module, where the mode *Code* is available.
    pub(super) fn open_module_code(&mut self) {
        self.build(None);
        if self.can_code() {
            self.open_code();
        }
    }

    /// Opens an exercise of *Build it*, leaving any lesson. `None` leaves the exercise.
    pub(super) fn build(&mut self, id: Option<&'static str>) {
        self.exercise = id.map(Into::into);
        saved_exercise::keep(id);
        if id.is_some() {
            self.guide.handle(&GuideRequest::Leave);
            self.appearance.end_lesson();
            self.open_code();
        }
    }

    /// Starts a new cluster with the program that has this weakness, opens the editor, and searches for a
    /// counterexample.
    #[inline(never)]
    pub(super) fn refute(&mut self, weakness: &Weakness) {
        self.build(None);
        self.guide.handle(&GuideRequest::Leave);
        self.appearance.end_lesson();
        let source = Source::new(Example::program(weakness.example).unwrap_or_default());
        let program = Program { nodes: Vec::new(), source };
        let restart = Input::Restart { nodes: weakness.nodes, seed: 1 };
        let session = &self.handles.session;
        if let Err(why) =
            session.apply(restart).and_then(|()| session.apply(Input::Program(program.clone())))
        {
            return session.show_problem(why);
        }
        self.reset_for_new_cluster();
        self.open_code();
        if self.can_code() {
            self.pool.begin_for_program(&program, &weakness.search());
            page::focus_soon(".workbench-search > button");
        }
    }

    #[inline(never)]
    pub(super) fn code(&self) -> Html {
        let props = Props {
            session: self.handles.session.clone(),
            pool: self.pool.clone(),
            is_shown: self.shows_code(),
            follows: self.appearance.screen().projector,
            on_key: self.callbacks.key.clone(),
            exercise: self.exercise.clone(),
            progress: self.guide.progress().clone(),
            solutions: self.guide.solutions().clone(),
            on_ask: self.callbacks.ask.clone(),
        };
        if self.exercise.is_none() && self.handles.session.shows_module() {
            html! { <ModulePanel ..props /> }
        } else {
            html! { <CodePanel ..props /> }
        }
    }

    #[inline(never)]
    pub(super) fn code_consent(&self) -> Html {
        let on_run = match self.can_code() {
            true => self.callbacks.key.reform(|()| Shortcut::Code),
            false => Callback::noop(),
        };
        html! { <ConsentDialog session={self.handles.session.clone()} {on_run} /> }
    }

    /// The nodes that a program change affected, if it happened within `MARK_DURATION`.
    pub(super) fn changed_nodes(&self) -> Option<Vec<NodeId>> {
        let playground = self.handles.session.look();
        let change = playground
            .change()
            .filter(|it| (it.at..it.at + MARK_DURATION).contains(&playground.now()))?;
        Some(change.nodes.iter().map(|(node, _)| *node).collect())
    }
}
