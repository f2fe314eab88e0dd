//! The parts of the page, from top to bottom. The views that can replace the stage are in
//! `main_view.rs`.

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Chain;
use kvorum_playground::Playground;
use kvorum_playground::projection::request_trace::last_node;
use kvorum_playground::view::{MessageEnd, RequestTraceView, Subject, is_unasked};
use kvorum_raft::NodeId;
use kvorum_trace::Source;
use yew::{Html, html};

use crate::app::caption::CaptionLine;
use crate::app::cluster_view::ClusterView;
use crate::app::header::bar::Header;
use crate::app::header::menu::Menu;
use crate::app::main_view::any_view;
use crate::app::notices::Notices;
use crate::app::placeholders::{controls_placeholder, dialog_placeholder, side_placeholder};
use crate::app::view_cache::ViewCache;
use crate::app::view_switcher::{self, ViewModes};
use crate::app::{App, projector};
use crate::browser::{deferred, offline};
use crate::cluster::area::{self, ClusterArea};
use crate::cluster::faults::Controls;
use crate::cluster::faults::held::Held;
use crate::cluster::props::{MarkedNodes, Overlay, StageView};
use crate::cluster::requests::bar::RequestBar;
use crate::cluster::requests::draft::example_overwrites;
use crate::cluster::requests::traces::RequestTraces;
use crate::features::code::consent::ConsentDialog;
use crate::features::code::module_panel::ModulePanel;
use crate::features::code::panel::CodePanel;
use crate::features::code::props::Props as CodeProps;
use crate::features::course::guide;
use crate::features::course::guide::GuideContent;
use crate::features::details::Tabs;
use crate::features::details::tools::Tools;
use crate::features::observed::ObservedButtons;
use crate::features::practice::watch_bar::watch_bar;
use crate::features::practice::{self};
use crate::features::timeline::navigation::Navigation;
use crate::features::timeline::transport::Transport;
use crate::model::AppState;
use crate::model::layout::main_view::{Popup, ViewMode};
use crate::model::layout::panels::{Panels, Sheet, Tab};
use crate::model::notice::{Notice, Offer};
use crate::ui::widgets::note::note;
use crate::ui::widgets::placeholder::placeholder;
use crate::ui::widgets::text::glossary_term::GlossaryPopovers;

/// How long the cards of the nodes that a program change affected stay marked.
const MARK_DURATION: Duration = Duration::from_millis(300);

impl App {
    pub(super) fn page(&self, page: &AppState) -> Html {
        let (session, screen, shown) =
            (self.session(), &page.appearance.screen, self.guide.shown());
        let (view, follows) = (&self.view_cache.view, page.follows());
        // While only the stage is shown, CSS would hide them anyway, and rendering them would block
        // a phone for half a second.
        let shows_panels = deferred::is_loaded() && self.has_panels;
        let notice = self.notice(page);
        let menu = Menu::of(page);
        let is_staged =
            page.main_view.view_mode == ViewMode::Cluster && page.played_board().is_some();
        let notice_kind = notice.as_ref().map(notice_key);
        let controls =
            if shows_panels { self.controls(page) } else { controls_placeholder(&page.panels) };
        let dialogs = if shows_panels {
            self.dialogs(page)
        } else {
            dialog_placeholder(session, &page.panels)
        };
        html! {
            <div
                class="page"
                data-request={(page.panels.sheet == Some(Sheet::Request)).then_some("")}
                data-only={screen.only_drawer()}
                data-projector={screen.projector.then_some("")}
                data-mode={screen.mode_of_styles()}
                data-lesson={(page.appearance.has_lesson() && screen.embed.is_none()).then_some("")}
                data-code={(self.has_code && page.shows_code()).then_some("")}
                data-view={page.main_view.view_mode.is_stage().then_some("stage")}
                data-embed={screen.embed.clone()}
                data-guided={shown.map(GuideContent::kind).or(follows.then_some("class"))}
                data-tour={guide::act(shown)}
                data-follows={follows.then_some("")}
                data-observed={observed_key(page)}
                data-notice={notice_kind}
                data-table={(page.main_view.view_mode == ViewMode::Data).then_some("")}
                data-history={self.shows_lesson_history(page).then_some("")}
                data-staged={is_staged.then_some("")}
                data-board={page.shows_blackboard().then_some("")}
                data-practice={practice_key(page)}
            >
                { self.header(page, menu) }
                { controls }
                if self.has_code { { self.code(page) } } else { <div hidden=true /> }
                { self.bar(page) }
                <ViewModes
                    session={session.clone()}
                    observed={page.observed()}
                    view_mode={page.main_view.view_mode}
                />
                { self.main_view(page) }
                { note(session, &page.main_view.note) }
                { self.manual_controls(page, menu) }
                { self.caption(page).html(&self.handles) }
                { self.request_bar(page) }
                { if shows_panels { self.side(page) } else { side_placeholder(&page.panels) } }
                { projector::full_page_link(screen, shown.and_then(GuideContent::guided)) }
                { projector::spotlight(screen) }
                { self.transport(page) }
                <Notices
                    session={session.clone()}
                    {notice}
                    progress={view.progress.filter(|_| !page.asks_for_consent())}
                    script={view.script}
                    is_waiting={page.is_waiting() || page.shows_code() && !self.has_code}
                    on_save={self.on_save.clone()}
                />
                <p class="hidden" role="status" aria-live="polite">{ &self.announcer.spoken }</p>
                { dialogs }
                if page.asks_for_consent() { { self.code_consent() } } else { <div hidden=true /> }
                if page.has_deferred { <GlossaryPopovers /> }
            </div>
        }
    }

    fn shows_lesson_history(&self, page: &AppState) -> bool {
        page.main_view.view_mode == ViewMode::Clients && self.guide.shows_history()
    }

    fn request_bar(&self, page: &AppState) -> Html {
        let view = &self.view_cache.view;
        let latest = self.request_traces(page).into_iter().next();
        let latest_node =
            latest.as_ref().and_then(|latest| last_node(page.shown().request(latest.id)?));
        html! {
            <RequestBar
                session={self.session().clone()}
                nodes={self.view_cache.node_ids()}
                {latest}
                {latest_node}
                is_paused={!view.clock.playing && !page.appearance.has_caption()}
                has_programs={view.summary.has_programs}
                has_options={page.appearance.screen.has_request_panel()}
                is_loaded={deferred::is_loaded()}
                is_example_harmful={page.hub.shows_store() && example_overwrites(&page.playground)}
            />
        }
    }

    fn transport(&self, page: &AppState) -> Html {
        let view = &self.view_cache.view;
        html! {
            <Transport
                session={self.session().clone()}
                frame={self.handles.frame.clone()}
                playing={view.clock.playing}
                speed={view.clock.speed}
                past={view.clock.past}
                span={self.handles.frame.span()}
                is_own={page.can_code()}
                has_base={page.playground.base().is_some() && page.observation().is_none()}
            />
        }
    }

    /// The page's notice, or else the offer of a new version, unless a reload would interrupt
    /// something.
    fn notice(&self, page: &AppState) -> Option<Notice> {
        let is_occupied = || {
            let is_guided =
                !matches!(self.guide.shown(), None | Some(GuideContent::AfterLesson(..)));
            let in_class = page.is_followed() || page.participant().is_some();
            is_guided || in_class || page.appearance.screen.projector
        };
        let new_version =
            || Notice::news("A new version of Kvorum is available.").offering(Offer::NewVersion);
        page.notice().or_else(|| (offline::has_new_version() && !is_occupied()).then(new_version))
    }

    fn header(&self, page: &AppState, menu: Menu) -> Html {
        let (view, screen, observed) =
            (&self.view_cache.view, &page.appearance.screen, page.observed());
        let sides: Vec<usize> = view.sides.iter().map(Vec::len).collect();
        let unasked = self.view_cache.nodes.iter().filter(|node| is_unasked(node)).count();
        html! {
            <Header
                session={self.session().clone()}
                summary={view.summary.clone()}
                violated={self.view_cache.violated}
                engine={observed.as_ref().map(|observed| observed.engine.clone())}
                {sides}
                chaos={view.network.chaos}
                past={(view.clock.past && !page.hub.shows_store()).then_some(view.clock.end)}
                screen={screen.clone()}
                is_own={page.can_code()}
                shows_data={page.main_view.view_mode == ViewMode::Data}
                {menu}
                store={page.hub.is_store().then(|| page.store_status()).flatten()}
                {unasked}
                nodes={self.view_cache.nodes.len()}
                heading={page.practice.is_open().then(|| practice::heading(page))}
            >
                if page.practice.is_open() { { practice::exit_button(self.session()) } }
                { self.class_button(page) }
                if let Some(observed) = observed {
                    <ObservedButtons session={self.session().clone()} {observed} />
                }
            </Header>
        }
    }

    fn main_view(&self, page: &AppState) -> Html {
        let (view_mode, handles) = (page.main_view.view_mode, &self.handles);
        match view_mode {
            _ if page.practice.is_open() => practice::screen(page, self.session()),
            // Handled outside of `any_view`, so that the browser compiles the other views only when
            // one is shown.
            ViewMode::Cluster if page.played_board().is_none() => self.cluster_view(page),
            _ if deferred::is_loaded() => {
                let stage = || html! { <ClusterArea ..self.stage(page) /> };
                any_view(
                    page,
                    &stage,
                    (&self.view_cache, &self.subject(page)),
                    handles,
                    &self.runtime.pool,
                )
            }
            _ => view_switcher::view(view_mode, handles, placeholder()),
        }
    }

    fn cluster_view(&self, page: &AppState) -> Html {
        let (stage, screen) = (self.stage(page), &page.appearance.screen);
        html! {
            <ClusterView
                {stage}
                is_collapsed={page.appearance.hides_log_table}
                allows_below={screen.shows_only_the_stage()}
                needs={self.guide.table_needs()}
            />
        }
    }

    fn stage(&self, page: &AppState) -> area::Props {
        let ViewCache { view, nodes, requests, keys, failed_checks, .. } = &self.view_cache;
        let subject = self.subject(page);
        let host_names = page.participant().map(|view| view.host.named.clone());
        let named = host_names
            .or_else(|| changed_nodes(&page.playground))
            .unwrap_or_else(|| subject.nodes.clone());
        let marked = MarkedNodes {
            selected: page.panels.inspected(),
            named,
            tallies: self.view_cache.tallies.clone(),
        };
        let opened = page.main_view.opened;
        let lists_messages = opened.is_some_and(Popup::wants_a_pause);
        let overlay =
            Overlay { opened, revision: if lists_messages { page.shown().revision() } else { 0 } };
        area::Props {
            session: self.session().clone(),
            frame: self.handles.frame.clone(),
            unmeasured: self.unmeasured,
            view: StageView::new(view, nodes, requests, keys.clone(), subject)
                .with_failed_checks(failed_checks),
            marked,
            overlay,
            has_inspector: !page.appearance.screen.shows_only_the_stage(),
            has_log_table: false,
            is_projector: page.appearance.screen.projector,
            leads_back: view.summary.has_programs && page.can_code(),
            callbacks: self.on_stage.clone(),
        }
    }

    /// The subject of the caption, or of the lesson that takes its place.
    fn subject(&self, page: &AppState) -> Subject {
        self.caption(page).subject().unwrap_or_else(|| guide::subject(self.guide.shown()))
    }

    fn caption<'a>(&'a self, page: &'a AppState) -> CaptionLine<'a> {
        CaptionLine { page, view_cache: &self.view_cache }
    }

    /// The bar of a watched practice problem, which takes the place of Manual mode's buttons.
    fn manual_controls(&self, page: &AppState, menu: Menu) -> Html {
        if page.practice.is_watching() {
            watch_bar(page, self.session())
        } else if menu.is_by_hand {
            self.held(page)
        } else {
            html! { <div hidden=true /> }
        }
    }

    #[inline(never)]
    fn held(&self, page: &AppState) -> Html {
        let events = page.playground.held_events().unwrap_or_default();
        html! { <Held session={self.session().clone()} {events} /> }
    }

    #[inline(never)]
    fn controls(&self, page: &AppState) -> Html {
        let view = &self.view_cache.view;
        html! {
            <Controls
                session={self.session().clone()}
                network={view.network}
                nodes={self.view_cache.node_ids()}
                leader={self.view_cache.leader()}
                sides={view.sides.clone()}
                is_cut={!view.cuts.is_empty()}
                is_broken={self.view_cache.is_broken}
                is_open={page.panels.sheet == Some(Sheet::Controls)}
            />
        }
    }

    #[inline(never)]
    fn tools(&self, page: &AppState) -> Html {
        let view = &self.view_cache.view;
        html! {
            <Tools
                session={self.session().clone()}
                sheet={page.panels.sheet}
                tab={page.panels.tab}
            >
                <Navigation
                    session={self.session().clone()}
                    landmark={page.timeline.landmark()}
                    branches={view.branches.clone()}
                    is_zoomed={self.handles.frame.span().hides_some(view.clock.end)}
                />
            </Tools>
        }
    }

    #[inline(never)]
    fn code(&self, page: &AppState) -> Html {
        let props = CodeProps {
            session: self.session().clone(),
            pool: self.runtime.pool.clone(),
            on_sync: self.runtime.on_editor_sync.clone(),
            is_shown: page.shows_code(),
            follows: page.appearance.screen.projector,
            progress: self.guide.progress.clone(),
            solutions: self.guide.solutions.clone(),
        };
        if page.editor.exercise.is_none() && page.shows_module() {
            html! { <ModulePanel ..props /> }
        } else {
            html! { <CodePanel ..props /> }
        }
    }

    #[inline(never)]
    fn code_consent(&self) -> Html {
        html! { <ConsentDialog session={self.session().clone()} /> }
    }

    /// The panels beside the stage.
    #[inline(never)]
    fn side(&self, page: &AppState) -> Html {
        let (view, feed) = (&self.view_cache.view, self.view_cache.feed);
        let Panels { tab, sheet, selected, .. } = page.panels;
        // Hidden tabs get constant properties, so that they are not rendered again.
        let nodes = if tab == Tab::Inspector { self.view_cache.nodes.clone() } else { Vec::new() };
        let reason = page.explanation();
        let events = reason.as_ref().map_or(0, |_| view.clock.events);
        let now = if view.comparison.is_some() { view.clock.now } else { Time::ZERO };
        html! {
            <div class="side">
                if page.appearance.screen.has_request_panel() {
                    <RequestTraces
                        session={self.session().clone()}
                        request_traces={self.request_traces(page)}
                        is_open={sheet == Some(Sheet::Request)}
                    />
                } else {
                    <div hidden=true />
                }
                <Tabs
                    session={self.session().clone()}
                    pointer={self.handles.pointer.clone()}
                    {tab}
                    {nodes}
                    {selected}
                    {reason}
                    {events}
                    {feed}
                    is_open={sheet == Some(Sheet::Log)}
                    branches={view.branches.clone()}
                    comparison={view.comparison.clone()}
                    {now}
                />
                { self.tools(page) }
            </div>
        }
    }

    /// The latest requests of this page's user.
    fn request_traces(&self, page: &AppState) -> Vec<RequestTraceView> {
        let mut request_traces = self.view_cache.view.request_traces.clone();
        if let Some(own) = page.own_client() {
            request_traces.retain(|trace| trace.client == MessageEnd::Named(own));
            for trace in &mut request_traces {
                trace.client = MessageEnd::You;
                if let Some(first) = trace.hops.first_mut() {
                    first.label = "you".to_string();
                }
            }
        }
        request_traces
    }
}

/// The value of `data-notice`. An error takes the place of the caption, so that it moves no card.
fn notice_key(notice: &Notice) -> &'static str {
    if notice.is_problem && notice.offers.is_empty() { "error" } else { "news" }
}

/// The value of `data-practice`.
fn practice_key(page: &AppState) -> Option<&'static str> {
    let watching = page.practice.is_watching().then_some("watching");
    page.practice.is_open().then_some("open").or(watching)
}

/// The kind of observed cluster, as the value of `data-observed` for CSS.
fn observed_key(page: &AppState) -> Option<&'static str> {
    page.observation().map(|observation| match observation.source() {
        Source::Live if observation.system().is_endpoints() => "asked",
        Source::Live => "live",
        Source::File => "file",
    })
}

/// The nodes that a program change affected, if it happened within `MARK_DURATION`.
fn changed_nodes(playground: &Playground) -> Option<Vec<NodeId>> {
    let change = playground
        .change()
        .filter(|change| (change.at..change.at + MARK_DURATION).contains(&playground.now()))?;
    Some(change.nodes.iter().map(|(node, _)| *node).collect())
}
