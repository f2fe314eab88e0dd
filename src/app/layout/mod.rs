//! Lays out the parts of the app, from top to bottom. The views that can replace the cluster view
//! are in `main_view.rs`, the bars below it in `bars.rs`, and the panels beside it in `side.rs`.
//!
//! The methods marked `#[inline(never)]` are listed in `later.txt`, which keeps their code out of
//! the first download.

mod bars;
mod side;

use kvorum_determinism::time::Duration;
use kvorum_playground::Playground;
use kvorum_playground::view::{Subject, is_unasked};
use kvorum_raft::NodeId;
use kvorum_trace::Source;
use yew::{Html, html};

use crate::app::App;
use crate::app::caption::CaptionLine;
use crate::app::header::bar::Header;
use crate::app::header::menu::Menu;
use crate::app::overlays::notices::Notices;
use crate::app::overlays::placeholders::{
    controls_placeholder, dialog_placeholder, side_placeholder,
};
use crate::app::overlays::projector;
use crate::app::views::cache::ViewCache;
use crate::app::views::cluster::ClusterView;
use crate::app::views::selected_view;
use crate::app::views::switcher::{self, ViewSwitcher};
use crate::browser::{deferred, load_failure, offline};
use crate::cluster::area::{self, ClusterArea};
use crate::cluster::client_cards::cuts::reach_choices;
use crate::cluster::faults::FaultsDrawer;
use crate::cluster::faults::held::ManualModePanel;
use crate::cluster::props::{ClusterSnapshot, MarkedNodes, Overlay};
use crate::features::code::consent::ConsentDialog;
use crate::features::code::module_panel::ModulePanel;
use crate::features::code::panel::CodePanel;
use crate::features::code::props::Props as CodeProps;
use crate::features::course::guide;
use crate::features::course::guide::GuideContent;
use crate::features::observed::ObservedButtons;
use crate::features::practice;
use crate::features::practice::watch_bar::watch_bar;
use crate::model::AppState;
use crate::model::layout::main_view::{Popup, ViewMode};
use crate::model::layout::panels::Sheet;
use crate::model::notice::{Notice, Offer};
use crate::ui::widgets::note::action_note;
use crate::ui::widgets::placeholder::placeholder;
use crate::ui::widgets::text::glossary_term::GlossaryPopovers;

/// How long a node's card stays highlighted after its program is changed.
const HIGHLIGHT_DURATION: Duration = Duration::from_millis(300);

/// The parts of the app that aren't rendered until they're first needed.
struct RenderedPanels {
    controls: Html,
    side: Html,
    dialogs: Html,
}

impl App {
    /// Renders the whole app. The stylesheet arranges the parts based on the `data-*` attributes.
    pub(super) fn layout(&self, state: &AppState) -> Html {
        let session = self.session();
        let screen = &state.appearance.screen;
        if screen.is_slide() {
            let notices = self.notices(state, state.notice());
            let dialogs = if deferred::is_loaded() { self.dialogs(state) } else { Html::default() };
            return self.slide(state, notices, self.overlays(state, dialogs));
        }

        let view_mode = state.main_view.view_mode;
        let guide_content = self.guide.content();
        let follows_host = state.is_mirror();
        let notice = self.current_notice(state);
        let has_error = notice.as_ref().is_some_and(is_simple_error);
        let menu = Menu::of(state);
        let RenderedPanels { controls, side, dialogs } = self.panels_or_placeholders(state);

        let guide_kind = guide_content
            .map(GuideContent::kind)
            .or(follows_host.then_some("class"))
            .or(state.shows_story().then_some("story"));
        let has_lesson_layout = state.appearance.has_lesson() && screen.embed.is_none();
        let has_board_beside_cluster =
            view_mode == ViewMode::Cluster && state.played_board().is_some();
        let step_subject =
            state.followed_subject().unwrap_or_else(|| guide::step_subject(guide_content));
        let shows_lesson_history = view_mode == ViewMode::Clients && step_subject.history;

        html! {
            <div
                class="page"
                data-request={(state.panels.sheet == Some(Sheet::Request)).then_some("")}
                data-sheet={side::sheet_attribute(state, has_error)}
                data-only={screen.only_drawer()}
                data-projector={screen.projector.then_some("")}
                data-mode={screen.css_mode()}
                data-lesson={has_lesson_layout.then_some("")}
                data-code={(self.has_editor && state.is_editor_open()).then_some("")}
                data-view={view_mode.is_cluster().then_some("stage")}
                data-embed={screen.embed.clone()}
                data-guided={guide_kind}
                data-guide-beside={self.has_guide_beside(state).then_some("")}
                data-tour={guide::highlighted_tour_step(guide_content)}
                data-follows={follows_host.then_some("")}
                data-observed={observed_attribute(state)}
                data-notice={notice.as_ref().map(notice_attribute)}
                data-table={(view_mode == ViewMode::Data).then_some("")}
                data-history={shows_lesson_history.then_some("")}
                data-basics={step_subject.basics.then_some("")}
                data-staged={has_board_beside_cluster.then_some("")}
                data-board={state.shows_blackboard().then_some("")}
                data-practice={practice_attribute(state)}
            >
                { self.header(state, menu) }
                { controls }
                if self.has_editor { { self.code_panel(state) } } else { <div hidden=true /> }
                { self.guide_column(state) }
                <ViewSwitcher session={session.clone()} observed={state.observed()} {view_mode} />
                { self.main_view(state) }
                { action_note(session, &state.main_view.note) }
                { self.manual_controls(state, menu) }
                { self.caption(state).render(session) }
                { self.request_bar(state) }
                { side }
                { projector::full_page_link(screen, guide_content.and_then(GuideContent::course_address)) }
                { projector::spotlight(screen) }
                { self.playback_bar(state) }
                { self.notices(state, notice) }
                { self.overlays(state, dialogs) }
            </div>
        }
    }

    /// Renders the parts that have no place in the layout, and that a slide has too.
    fn overlays(&self, state: &AppState, dialogs: Html) -> Html {
        let needs_consent = state.asks_for_consent();
        html! {
            <>
                { self.live_region.render() }
                { dialogs }
                if needs_consent { { self.consent_dialog() } } else { <div hidden=true /> }
                if state.has_deferred { <GlossaryPopovers /> }
            </>
        }
    }

    /// Renders the side panels and the dialogs, or placeholders if they haven't been needed yet.
    /// CSS would hide unneeded panels anyway, but rendering them blocks a phone for half a second.
    fn panels_or_placeholders(&self, state: &AppState) -> RenderedPanels {
        if deferred::is_loaded() && self.has_panels {
            RenderedPanels {
                controls: self.fault_controls(state),
                dialogs: self.dialogs(state),
                side: self.side_panels(state),
            }
        } else {
            RenderedPanels {
                controls: controls_placeholder(&state.panels),
                dialogs: dialog_placeholder(self.session(), &state.panels),
                side: side_placeholder(&state.panels),
            }
        }
    }

    /// Renders the current notice and the progress of anything that the user is waiting for.
    fn notices(&self, state: &AppState, notice: Option<Notice>) -> Html {
        let view = &self.view_cache.view;
        // Hide the progress bar while we're asking for permission to run a shared run's code.
        let job_progress = if state.asks_for_consent() { None } else { view.progress };
        let is_editor_loading = state.is_editor_open() && !self.has_editor;

        html! {
            <Notices
                session={self.session().clone()}
                {notice}
                {job_progress}
                script_progress={view.script}
                is_loading={state.has_pending_user_events() || is_editor_loading}
                on_save={self.on_save.clone()}
            />
        }
    }

    /// The notice to show, if any. When the app has nothing else to report, this announces a new
    /// version of Kvorum, unless reloading would interrupt a lesson, a class, or a lecture.
    fn current_notice(&self, state: &AppState) -> Option<Notice> {
        // This covers the report of the failed download, whose advice to try again is wrong.
        if offline::is_outdated() && offline::has_new_version() {
            return Some(Notice::info(load_failure::OUTDATED).with_offer(Offer::NewVersion));
        }
        if let Some(notice) = state.notice() {
            return Some(notice);
        }
        if !offline::has_new_version() {
            return None;
        }

        let is_guided = !matches!(self.guide.content(), None | Some(GuideContent::AfterLesson(..)));
        let is_in_class = state.is_followed() || state.participant().is_some();
        if is_guided || is_in_class || state.appearance.screen.projector {
            return None;
        }

        Some(Notice::info("A new version of Kvorum is available.").with_offer(Offer::NewVersion))
    }

    /// Renders the header, which shows the cluster's status and the main menu.
    fn header(&self, state: &AppState, menu: Menu) -> Html {
        let view = &self.view_cache.view;
        let observed = state.observed();
        let side_sizes: Vec<usize> = view.sides.iter().map(Vec::len).collect();
        let unpolled_nodes = self.view_cache.nodes.iter().filter(|node| is_unasked(node)).count();
        let shows_past = view.clock.past && !state.server.shows_store();
        let store_status = if state.server.is_store() { state.store_status() } else { None };

        html! {
            <Header
                session={self.session().clone()}
                summary={view.summary.clone()}
                violated={self.view_cache.violated_property}
                engine={observed.as_ref().map(|observed| observed.engine.clone())}
                {side_sizes}
                chaos={view.network.chaos}
                past={shows_past.then_some(view.clock.end)}
                screen={state.appearance.screen.clone()}
                is_own_cluster={state.is_editor_available()}
                shows_data={state.main_view.view_mode == ViewMode::Data}
                {menu}
                store={store_status}
                not_contacted={unpolled_nodes}
                node_count={self.view_cache.nodes.len()}
                heading={state.practice.is_open().then(|| practice::header_status(state))}
            >
                if state.practice.is_open() { { practice::exit_button(self.session()) } }
                { self.class_button(state) }
                if let Some(observed) = observed {
                    <ObservedButtons session={self.session().clone()} {observed} />
                }
            </Header>
        }
    }

    /// Renders the middle of the app, which shows either practice mode or the selected view.
    fn main_view(&self, state: &AppState) -> Html {
        if state.practice.is_open() {
            return practice::screen(state, self.session());
        }

        // The default view bypasses `selected_view`, so that the browser doesn't have to compile
        // the other views until one of them is shown.
        let view_mode = state.main_view.view_mode;
        if view_mode == ViewMode::Cluster && state.played_board().is_none() {
            return self.cluster_view(state);
        }

        // The other views are in the deferred module.
        if !deferred::is_loaded() {
            return switcher::view_container(view_mode, &self.handles, placeholder());
        }

        let render_cluster = || html! { <ClusterArea ..self.cluster_area_props(state) /> };
        selected_view(
            state,
            &render_cluster,
            &self.view_cache,
            &self.subject(state),
            &self.handles,
            &self.runtime.pool,
        )
    }

    /// Renders the node cards and the log table.
    fn cluster_view(&self, state: &AppState) -> Html {
        html! {
            <ClusterView
                area={self.cluster_area_props(state)}
                is_table_collapsed={state.appearance.hides_log_table}
                allows_table_below={state.appearance.screen.shows_only_the_cluster()}
                table_needs={self.table_needs(state)}
                has_guide_beside={self.has_guide_beside(state)}
                is_in_story={state.shows_story()}
            />
        }
    }

    /// Builds the properties for the area that shows the node cards and their messages.
    pub(super) fn cluster_area_props(&self, state: &AppState) -> area::Props {
        let ViewCache { view, nodes, requests, card_keys, failed_checks, .. } = &self.view_cache;
        let screen = &state.appearance.screen;
        let subject = self.subject(state);
        let marked = MarkedNodes {
            selected: state.panels.inspected(),
            highlighted: highlighted_nodes(state, &subject),
            tallies: self.view_cache.tallies.clone(),
        };

        // A popup that lists messages has to render whenever the cluster changes. Other popups get
        // a constant revision, so that Yew can skip them.
        let popup = state.main_view.popup;
        let lists_messages = popup.is_some_and(Popup::wants_a_pause);
        let revision = if lists_messages { state.shown().revision() } else { 0 };

        area::Props {
            session: self.session().clone(),
            frame: self.handles.frame.clone(),
            initial_size: self.initial_cluster_size,
            view: ClusterSnapshot::new(view, nodes, requests, card_keys.clone(), subject)
                .with_failed_checks(failed_checks)
                .with_add_client(state.offers_clients() && !view.summary.has_programs),
            marked,
            overlay: Overlay { opened: popup, revision },
            has_inspector: !screen.shows_only_the_cluster(),
            has_log_table: false,
            is_projector: screen.projector,
            hides_buttons: matches!(self.guide.content(), Some(GuideContent::Lesson(..)))
                && screen.css_mode() == Some("lesson"),
            offers_back_to_raft: view.summary.has_programs && state.is_editor_available(),
            callbacks: self.cluster_callbacks.clone(),
        }
    }

    /// What the views should highlight: the subject of the caption, or else of the guide's step.
    pub(super) fn subject(&self, state: &AppState) -> Subject {
        if let Some(subject) = state.followed_subject() {
            return subject;
        }
        if let Some(page) = state.story_page() {
            return page.subject;
        }
        if state.appearance.screen.is_slide()
            && self.guide.content().is_none()
            && let Some(caption) = &self.view_cache.beat
        {
            return caption.subject.clone();
        }
        self.caption(state).subject().unwrap_or_else(|| guide::step_subject(self.guide.content()))
    }

    fn caption<'a>(&'a self, state: &'a AppState) -> CaptionLine<'a> {
        CaptionLine { state, view_cache: &self.view_cache }
    }

    /// Renders Manual mode's buttons if that mode is on. While the user is watching a practice
    /// problem play out, the problem's bar takes their place.
    fn manual_controls(&self, state: &AppState, menu: Menu) -> Html {
        if state.practice.is_watching() {
            watch_bar(state, self.session())
        } else if menu.is_manual_mode {
            self.held_events_bar(state)
        } else {
            html! { <div hidden=true /> }
        }
    }

    /// Renders the buttons that release the timers and messages that Manual mode is holding.
    #[inline(never)]
    fn held_events_bar(&self, state: &AppState) -> Html {
        let events = state.playground.held_events().unwrap_or_default();
        html! { <ManualModePanel session={self.session().clone()} {events} /> }
    }

    /// Renders the *Faults* panel.
    #[inline(never)]
    fn fault_controls(&self, state: &AppState) -> Html {
        let view = &self.view_cache.view;
        let has_cut_client = view.clients.iter().any(|client| !client.unreachable.is_empty());

        html! {
            <FaultsDrawer
                session={self.session().clone()}
                network={view.network}
                nodes={self.view_cache.node_ids()}
                leader={self.view_cache.leader()}
                sides={view.sides.clone()}
                clients={reach_choices(&view.clients, self.view_cache.nodes.len(), &view.sides)}
                is_cut={!view.cuts.is_empty() || has_cut_client}
                is_broken={self.view_cache.has_faults}
                is_open={state.panels.sheet == Some(Sheet::Controls)}
            />
        }
    }

    /// Renders the code editor, or the module panel if the nodes run a compiled program.
    #[inline(never)]
    fn code_panel(&self, state: &AppState) -> Html {
        let props = CodeProps {
            session: self.session().clone(),
            pool: self.runtime.pool.clone(),
            on_sync: self.runtime.on_editor_sync.clone(),
            is_shown: state.is_editor_open(),
            follows_execution: state.appearance.screen.projector,
        };

        if state.editor.exercise.is_none() && state.shows_module() {
            html! { <ModulePanel ..props /> }
        } else {
            // The panel holds a student's program and running tests, which the next one mustn't get.
            html! { <CodePanel key={state.student.generation} ..props /> }
        }
    }

    /// Renders the dialog that asks for permission to run someone else's code.
    #[inline(never)]
    fn consent_dialog(&self) -> Html {
        html! { <ConsentDialog session={self.session().clone()} /> }
    }
}

/// The value of the `data-notice` attribute. The stylesheet shows a simple error in place of the
/// caption, so that the cards don't move when it appears.
fn notice_attribute(notice: &Notice) -> &'static str {
    if is_simple_error(notice) { "error" } else { "news" }
}

fn is_simple_error(notice: &Notice) -> bool {
    notice.is_problem && notice.offers.is_empty()
}

/// The value of the `data-practice` attribute, or `None` outside of practice mode.
fn practice_attribute(state: &AppState) -> Option<&'static str> {
    if state.practice.is_open() {
        Some("open")
    } else if state.practice.is_watching() {
        Some("watching")
    } else {
        None
    }
}

/// The value of the `data-observed` attribute, which tells the stylesheet where a real cluster's
/// data comes from. Returns `None` for a simulated cluster.
fn observed_attribute(state: &AppState) -> Option<&'static str> {
    let observation = state.observation()?;
    Some(match observation.source() {
        // We can only poll this cluster through its API.
        Source::Live if observation.system().is_endpoints() => "asked",
        Source::Live => "live",
        Source::File => "file",
    })
}

/// The nodes whose cards are highlighted. A recent program change takes priority over the caption's
/// `subject`.
fn highlighted_nodes(state: &AppState, subject: &Subject) -> Vec<NodeId> {
    recently_changed_nodes(&state.playground).unwrap_or_else(|| subject.nodes.clone())
}

/// The nodes affected by the last program change, if it happened within `HIGHLIGHT_DURATION`.
fn recently_changed_nodes(playground: &Playground) -> Option<Vec<NodeId>> {
    let change = playground.change()?;
    let highlight_period = change.at..change.at + HIGHLIGHT_DURATION;
    if !highlight_period.contains(&playground.now()) {
        return None;
    }

    Some(change.nodes.iter().map(|(node, _)| *node).collect())
}
