//! The middle of the page: the stage with its open cards and menus, two stages, or another view.

use yew::prelude::{Html, html};

use crate::app::App;
use crate::app::state::snapshot::Snapshot;
use crate::browser::{deferred, page};
use crate::course::guide;
use crate::search::laboratory::Laboratory;
use crate::stage::area::Stage;
use crate::stage::props::{MarkedNodes, Overlay, StageView};
use crate::stage::split_view::split_view;
use crate::state::counterexamples;
use crate::state::page::middle::{MiddleMessage, Popup, ViewMode};
use crate::views::charts::ChartsView;
use crate::views::clients::Clients;
use crate::views::difference::Differences;
use crate::views::matrix::Matrix;
use crate::views::spacetime::SpacetimeView;
use crate::views::switcher;
use crate::widgets::placeholder::placeholder;

impl App {
    pub(super) fn middle(&self) -> Html {
        match self.middle.view_mode() {
            // Handled outside of `any_view`, so that the browser compiles the other views only when one is shown.
            ViewMode::Stage => self.stage(),
            _ if deferred::is_loaded() => self.any_view(),
            _ => self.view_of(placeholder()),
        }
    }

    #[inline(never)]
    fn any_view(&self) -> Html {
        let (handles, feed) = (self.handles.clone(), self.snapshot.feed);
        let session = handles.session.clone();
        match self.middle.view_mode() {
            ViewMode::Stage => self.stage(),
            ViewMode::SplitView => {
                let Snapshot { view, other, .. } = &self.snapshot;
                split_view(self.stage(), (&session, &handles.frame), view, other.as_ref())
            }
            ViewMode::Matrix => {
                self.view_of(html! { <Matrix nodes={self.snapshot.nodes.clone()} /> })
            }
            ViewMode::Spacetime => self.view_of(html! { <SpacetimeView {handles} {feed} /> }),
            ViewMode::Clients => self.view_of(html! { <Clients {handles} {feed} /> }),
            ViewMode::Charts => {
                let span = self.handles.frame.span();
                self.view_of(
                    html! { <ChartsView {session} pointer={handles.pointer} {span} {feed} /> },
                )
            }
            ViewMode::Difference => {
                let nodes = self.snapshot.node_ids();
                self.view_of(
                    html! { <Differences {session} choices={handles.choices} {nodes} {feed} /> },
                )
            }
            ViewMode::Rules => self.view_of(self.laboratory()),
        }
    }

    fn view_of(&self, body: Html) -> Html {
        switcher::view(self.middle.view_mode(), &self.handles, body)
    }

    fn stage(&self) -> Html {
        let Snapshot { view, nodes, .. } = &self.snapshot;
        let host_names = self.in_class.participant().map(|view| view.named.clone());
        let named = host_names
            .or_else(|| self.changed_nodes())
            .or_else(|| self.caption_subject().map(|node| vec![node]))
            .unwrap_or_else(|| guide::named(self.guide.shown()));
        let marked = MarkedNodes { selected: self.panels.inspected(), named };
        let (opened, session) = (self.middle.opened(), &self.handles.session);
        let lists_messages = opened.is_some_and(Popup::wants_a_pause);
        let has_inspector = !self.appearance.screen().shows_only_the_stage();
        let overlay =
            Overlay { opened, revision: if lists_messages { session.revision() } else { 0 } };
        html! {
            <Stage session={session.clone()} frame={self.handles.frame.clone()} unmeasured={self.unmeasured} view={StageView::new(view, nodes)}
                {marked} {overlay} {has_inspector} callbacks={self.callbacks.on_stage.clone()} />
        }
    }

    fn laboratory(&self) -> Html {
        html! {
            <Laboratory session={self.handles.session.clone()} pool={self.pool.clone()} feed={self.snapshot.feed}
                on_show={self.callbacks.stage.clone()} on_counterexample={self.callbacks.counterexample.clone()} />
        }
    }

    /// Opens the counterexample of the rule at this index of the table, with both branches side by side.
    #[inline(never)]
    pub(super) fn open_counterexample(&mut self, place: usize) {
        self.show_opened(
            counterexamples::open_counterexample(&self.handles.session, place),
            ViewMode::SplitView,
        );
    }

    /// Opens the incident at this index of the list, on the stage.
    #[inline(never)]
    pub(super) fn open_incident(&mut self, place: usize) {
        self.show_opened(
            counterexamples::open_incident(&self.handles.session, place),
            ViewMode::Stage,
        );
    }

    fn show_opened(&mut self, result: Result<(), String>, view_mode: ViewMode) {
        match result {
            Ok(()) => {
                self.middle.update(MiddleMessage::View(view_mode));
                self.reset_for_new_cluster();
                page::focus_soon(".stage");
            }
            Err(problem) => self.handles.session.show_problem(problem),
        }
    }
}
