//! The parts of the page, from top to bottom. The views that can replace the stage are in `middle.rs`.

use kvorum_course::Progress;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Playground;
use kvorum_playground::view::{MessageEnd, RequestTraceView};
use kvorum_raft::NodeId;
use kvorum_trace::Source;
use yew::prelude::{Callback, Html, html};

use crate::app::caption::CaptionLine;
use crate::app::deferred_loading::{controls_placeholder, dialog_placeholder, side_placeholder};
use crate::app::middle::any_view;
use crate::app::state::snapshot::Snapshot;
use crate::app::{App, projector};
use crate::browser::deferred::{self, LoadState};
use crate::browser::offline;
use crate::class::panel::ClassButton;
use crate::code::consent::ConsentDialog;
use crate::code::module_panel::ModulePanel;
use crate::code::panel::CodePanel;
use crate::code::props::Props as CodeProps;
use crate::course::comparison::ProtocolComparison;
use crate::course::contents::CourseContents;
use crate::course::guide;
use crate::course::guide::GuideContent;
use crate::course::homework::{HomeworkDialogs, HomeworkMenu};
use crate::course::talk::editor::TalkEditor;
use crate::explore::ExploreDialog;
use crate::observed::ObservedButtons;
use crate::panels::command_palette::CommandPalette;
use crate::panels::controls::Controls;
use crate::panels::dialogs::{HelpDialog, NewCluster};
use crate::panels::drawers::DrawerButtons;
use crate::panels::header::Header;
use crate::panels::notices::Notices;
use crate::panels::request::bar::RequestBar;
use crate::panels::request::traces::RequestTraces;
use crate::panels::settings::Settings;
use crate::panels::sheets::SheetButtons;
use crate::panels::tabs::Tabs;
use crate::runs::dialog::RunsDialog;
use crate::runs::share::Share;
use crate::runs::share_trace::ShareTrace;
use crate::stage::area::Stage;
use crate::stage::props::{MarkedNodes, Overlay, StageView};
use crate::state::keys::Shortcut;
use crate::state::notice::{Notice, Offer};
use crate::state::page::middle::{Popup, ViewMode};
use crate::state::page::panels::{Dialog, Sheet, Tab};
use crate::state::screen::Mode;
use crate::timeline::transport::Transport;
use crate::views::switcher::{self, ViewModes};
use crate::widgets::note::note;
use crate::widgets::placeholder::placeholder;
use crate::widgets::text::glossary_term::GlossaryPopovers;

/// How long the cards of the nodes that a program change affected stay marked.
const MARK_DURATION: Duration = Duration::from_millis(300);

impl App {
    pub(super) fn page(&self) -> Html {
        let (callbacks, screen) = (&self.callbacks, self.appearance.screen());
        let (shown, with_lesson) = (self.guide.shown(), self.appearance.has_lesson());
        let follows = self.in_class.follows();
        html! {
            <div class="page" data-request={(self.panels.sheet() == Some(Sheet::Request)).then_some("")} data-only={screen.only_drawer()} data-projector={screen.projector.then_some("")}
                data-mode={screen.mode_of_styles()} data-code={(self.has_code && self.shows_code()).then_some("")} data-view={self.middle.view_mode().is_stage().then_some("stage")} data-embed={screen.embed.clone()} data-guided={shown.map(GuideContent::kind).or(follows.then_some("class"))} data-tour={guide::act(shown)} data-follows={follows.then_some("")} data-observed={self.observed_key()}>
                { self.header() }
                { if self.shows_panels() { self.controls() } else { controls_placeholder(&self.panels) } }
                if self.has_code { { self.code() } } else { <div hidden=true /> }
                { self.bar() }
                <ViewModes observed={self.handles.session.observed()} view_mode={self.middle.view_mode()} on_view_mode={callbacks.view_mode.clone()} />
                { self.middle() }
                { note(&self.handles.session, self.middle.note()) }
                { self.caption().html(&self.handles, callbacks, self.has_run_to_return_to) }
                { self.request_bar() }
                { if self.shows_panels() { self.side() } else { side_placeholder(&self.panels) } }
                <SheetButtons open={self.panels.sheet()} on_sheet={callbacks.sheet.clone()} mode={screen.mode} {with_lesson} on_mode={callbacks.mode.clone()} />
                { projector::full_page_link(screen, shown.and_then(GuideContent::guided)) }
                { projector::spotlight(screen) }
                { self.transport() }
                <Notices session={self.handles.session.clone()} notice={self.notice()} progress={self.snapshot.view.progress.filter(|_| !self.handles.session.asks_for_consent())} script={self.snapshot.view.script} is_waiting={self.handles.session.is_waiting() || self.shows_code() && !self.has_code} on_save={callbacks.save.clone()} on_key={callbacks.key.clone()} />
                <p class="hidden" role="status" aria-live="polite">{ self.narrator.spoken() }</p>
                { if self.shows_panels() { self.dialogs() } else { dialog_placeholder(self.panels.has_dialog(), &callbacks.close) } }
                if self.handles.session.asks_for_consent() { { self.code_consent() } } else { <div hidden=true /> }
                <GlossaryPopovers />
            </div>
        }
    }

    /// Whether the panels and dialogs are rendered. While only the stage is shown, CSS would hide them anyway, and
    /// rendering them would block a phone for half a second.
    fn shows_panels(&self) -> bool {
        deferred::is_loaded() && self.has_panels
    }

    /// Whether the page shows the user's own simulated cluster, outside of a lesson and not embedded.
    pub(super) fn can_code(&self) -> bool {
        !self.appearance.has_lesson()
            && !self.appearance.is_embedded()
            && self.handles.session.observed().is_none()
    }

    pub(super) fn shows_code(&self) -> bool {
        self.appearance.screen().mode == Mode::Code && self.can_code()
    }

    /// The kind of observed cluster, as the value of `data-observed` for CSS.
    fn observed_key(&self) -> Option<&'static str> {
        self.handles.session.observed().map(|observed| match observed.source {
            Source::Live if observed.system.is_endpoints() => "asked",
            Source::Live => "live",
            Source::File => "file",
        })
    }

    /// The last notice, or else the offer of a new version, unless a reload would interrupt something.
    pub(super) fn notice(&self) -> Option<Notice> {
        let last = self.handles.session.notice();
        last.or_else(|| (offline::has_new_version() && !self.is_occupied()).then(new_version))
    }

    /// Whether a lesson, a challenge, the tour or a class is active, or others are watching the page.
    fn is_occupied(&self) -> bool {
        let is_guided = !matches!(self.guide.shown(), None | Some(GuideContent::AfterLesson(..)));
        let in_class = self.in_class.is_watched() || self.in_class.participant().is_some();
        is_guided || in_class || self.appearance.screen().projector
    }

    fn header(&self) -> Html {
        let observed = self.handles.session.observed();
        let (view, callbacks) = (&self.snapshot.view, &self.callbacks);
        let sides: Vec<usize> = view.sides.iter().map(Vec::len).collect();
        let on_runs = self.saved_run.is_listed().then(|| callbacks.runs.clone());
        html! {
            <Header summary={view.summary.clone()} engine={observed.as_ref().map(|observed| observed.engine.clone())} {sides} chaos={view.network.chaos}
                past={view.clock.past.then_some(view.clock.end)} projector={self.appearance.screen().projector} has_verdicts={self.appearance.screen().has_tabs()}
                on_new={callbacks.new.clone()} on_share={callbacks.share.clone()} {on_runs}
                on_key={callbacks.key.clone()} on_help={callbacks.help.clone()}>
                { self.class_button() }
                if let Some(observed) = observed {
                    <ObservedButtons session={self.handles.session.clone()} {observed} />
                }
                <button type="button" id="lessons" class="button" aria-haspopup="dialog" title="Lessons, challenges and the tour (Shift+l)"
                    onclick={callbacks.key.reform(|_| Shortcut::Lessons)}>{ "Lessons" }</button>
                <button type="button" id="explore" class="button" aria-haspopup="dialog" title="Counterexamples, real incidents, other protocols, and your own program"
                    onclick={callbacks.key.reform(|_| Shortcut::Explore)}>{ "Explore" }</button>
                <DrawerButtons mode={self.appearance.screen().mode} with_lesson={self.appearance.has_lesson()} with_code={self.can_code()} on_mode={callbacks.mode.clone()} on_sheet={callbacks.show_sheet.clone()} />
            </Header>
        }
    }

    fn middle(&self) -> Html {
        let (view_mode, handles) = (self.middle.view_mode(), &self.handles);
        match view_mode {
            // Handled outside of `any_view`, so that the browser compiles the other views only when one is shown.
            ViewMode::Stage => self.stage(),
            _ if deferred::is_loaded() => {
                let stage = || self.stage();
                any_view(view_mode, &stage, &self.snapshot, handles, &self.callbacks, &self.pool)
            }
            _ => switcher::view(view_mode, handles, placeholder()),
        }
    }

    fn stage(&self) -> Html {
        let Snapshot { view, nodes, .. } = &self.snapshot;
        let host_names = self.in_class.participant().map(|view| view.named.clone());
        let named = host_names
            .or_else(|| changed_nodes(&self.handles.session.look()))
            .or_else(|| self.caption().subject().map(|node| vec![node]))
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

    pub(super) fn caption(&self) -> CaptionLine<'_> {
        let (text, screen) = (self.narrator.caption(), self.appearance.screen());
        CaptionLine { text, screen, snapshot: &self.snapshot, guide: &self.guide }
    }

    #[inline(never)]
    fn controls(&self) -> Html {
        let (view, callbacks) = (&self.snapshot.view, &self.callbacks);
        html! {
            <Controls session={self.handles.session.clone()} network={view.network} nodes={self.snapshot.node_ids()}
                leader={self.snapshot.leader()} sides={view.sides.clone()} is_cut={!view.cuts.is_empty()}
                is_broken={self.snapshot.is_broken} is_open={self.panels.sheet() == Some(Sheet::Controls)}
                on_messages={callbacks.messages.clone()} on_new={callbacks.new.clone()} />
        }
    }

    #[inline(never)]
    fn code(&self) -> Html {
        let props = CodeProps {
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
    fn code_consent(&self) -> Html {
        let on_run = match self.can_code() {
            true => self.callbacks.key.reform(|()| Shortcut::Code),
            false => Callback::noop(),
        };
        html! { <ConsentDialog session={self.handles.session.clone()} {on_run} /> }
    }

    /// The panels beside the stage.
    #[inline(never)]
    fn side(&self) -> Html {
        let (view, callbacks, feed) = (&self.snapshot.view, &self.callbacks, self.snapshot.feed);
        let (tab, sheet) = (self.panels.tab(), self.panels.sheet());
        // Hidden tabs get constant properties, so that they are not rendered again.
        let nodes = if tab == Tab::Inspector { self.snapshot.nodes.clone() } else { Vec::new() };
        let reason = self.handles.session.explanation();
        let events = reason.as_ref().map_or(0, |_| view.clock.events);
        let now = if view.comparison.is_some() { view.clock.now } else { Time::ZERO };
        html! {
            <div class="side">
                if self.appearance.screen().has_request_panel() {
                    <RequestTraces session={self.handles.session.clone()} request_traces={self.request_traces()} is_open={sheet == Some(Sheet::Request)} />
                } else {
                    <div hidden=true />
                }
                <Tabs session={self.handles.session.clone()} pointer={self.handles.pointer.clone()} {tab} on_tab={callbacks.tab.clone()} {nodes} selected={self.panels.selected()}
                    on_select={callbacks.inspect.clone()} on_view_mode={callbacks.view_mode.clone()} {reason} {events}
                    {feed} is_open={sheet == Some(Sheet::Log)}
                    branches={view.branches.clone()} comparison={view.comparison.clone()} {now} />
            </div>
        }
    }

    fn request_bar(&self) -> Html {
        let has_options = self.appearance.screen().has_request_panel();
        html! {
            <RequestBar session={self.handles.session.clone()} nodes={self.snapshot.node_ids()} latest={self.request_traces().into_iter().next()}
                has_programs={self.snapshot.view.summary.has_programs} {has_options} is_loaded={deferred::is_loaded()} on_close={self.callbacks.close_request.clone()} />
        }
    }

    /// The latest requests of this page's user.
    fn request_traces(&self) -> Vec<RequestTraceView> {
        let mut request_traces = self.snapshot.view.request_traces.clone();
        if let Some(own) = self.handles.session.own_client() {
            request_traces.retain(|trace| trace.client == MessageEnd::Named(own));
            for trace in &mut request_traces {
                trace.client = MessageEnd::You;
                trace.hops.iter_mut().take(1).for_each(|hop| hop.label = "you".to_string());
            }
        }
        request_traces
    }

    fn transport(&self) -> Html {
        let (view, clock) = (&self.snapshot.view, self.snapshot.view.clock);
        let span = self.handles.frame.span();
        html! {
            <Transport session={self.handles.session.clone()} frame={self.handles.frame.clone()} playing={clock.playing} speed={clock.speed} past={clock.past}
                branches={view.branches.clone()} {span} is_zoomed={span.hides_some(clock.end)} landmark={self.timeline.landmark()}
                on_timeline={self.callbacks.timeline.clone()} />
        }
    }

    /// The course's table of contents.
    #[inline(never)]
    fn contents(&self) -> Html {
        let is_open = self.panels.is_open(Dialog::Lessons);
        let progress = if is_open { self.guide.progress().get() } else { Progress::default() };
        let has_engine = self.handles.session.engine() == LoadState::Here;
        html! {
            <CourseContents {is_open} session={self.handles.session.clone()} {progress} {has_engine} on_key={self.callbacks.key.clone()} on_ask={self.callbacks.ask.clone()} on_close={self.callbacks.closed(Dialog::Lessons)}>
                <HomeworkMenu on_key={self.callbacks.key.clone()}>
                    <ClassButton on_key={self.callbacks.key.clone()} />
                </HomeworkMenu>
            </CourseContents>
        }
    }

    #[inline(never)]
    fn dialogs(&self) -> Html {
        let (callbacks, is_open) = (&self.callbacks, |dialog| self.panels.is_open(dialog));
        let commands = is_open(Dialog::Commands);
        let nodes = if commands { self.snapshot.nodes.clone() } else { Vec::new() };
        html! {
            <>
                { self.contents() }
                <ExploreDialog is_open={is_open(Dialog::Explore)} topic={self.topic} session={self.handles.session.clone()}
                    has_engine={self.handles.session.engine() == LoadState::Here} on_key={callbacks.key.clone()} on_close={callbacks.closed(Dialog::Explore)} />
                <ProtocolComparison is_open={is_open(Dialog::Protocols)} session={self.handles.session.clone()} on_ask={callbacks.ask.clone()}
                    on_begun={callbacks.begun.clone()} on_close={callbacks.closed(Dialog::Protocols)} />
                { self.class_panel() }
                <TalkEditor is_open={is_open(Dialog::Talk)} session={self.handles.session.clone()} has_engine={self.handles.session.engine() == LoadState::Here}
                    on_ask={callbacks.ask.clone()} on_close={callbacks.closed(Dialog::Talk)} />
                <HelpDialog is_open={is_open(Dialog::Help)} on_close={callbacks.closed(Dialog::Help)} keys={self.handles.keys.clone()} on_ask={callbacks.ask.clone()} on_key={callbacks.key.clone()} />
                <Settings is_open={is_open(Dialog::Settings)} keys={self.handles.keys.clone()} on_change={callbacks.preferred.clone()} on_close={callbacks.closed(Dialog::Settings)} />
                if self.handles.session.observed().is_some() {
                    <ShareTrace is_open={is_open(Dialog::Share)} handles={self.handles.clone()} on_close={callbacks.closed(Dialog::Share)} />
                } else {
                    <Share is_open={is_open(Dialog::Share)} session={self.handles.session.clone()} name={self.saved_run.name(&self.handles.session)}
                        mode={self.appearance.chosen_mode()} on_close={callbacks.closed(Dialog::Share)} />
                }
                if let Some(autosave) = self.saved_run.autosave() {
                    <RunsDialog is_open={is_open(Dialog::Runs)} handles={self.handles.clone()} autosave={autosave.clone()} on_close={callbacks.closed(Dialog::Runs)} />
                }
                <CommandPalette is_open={commands} session={self.handles.session.clone()} keys={self.handles.keys.clone()} {nodes}
                    on_key={callbacks.key.clone()} on_close={callbacks.closed(Dialog::Commands)} />
                <HomeworkDialogs open={self.panels.homework()} session={self.handles.session.clone()} progress={self.guide.progress().clone()} solutions={self.guide.solutions().clone()}
                    on_key={callbacks.key.clone()} on_ask={callbacks.ask.clone()} on_closed={callbacks.homework_closed.clone()} />
                <NewCluster is_open={is_open(Dialog::New)} session={self.handles.session.clone()} on_close={callbacks.closed(Dialog::New)} on_begun={callbacks.begun.clone()} />
            </>
        }
    }
}

fn new_version() -> Notice {
    Notice::news("A new version of Kvorum is available.").offering(Offer::NewVersion)
}

/// The nodes that a program change affected, if it happened within `MARK_DURATION`.
fn changed_nodes(playground: &Playground) -> Option<Vec<NodeId>> {
    let change = playground
        .change()
        .filter(|it| (it.at..it.at + MARK_DURATION).contains(&playground.now()))?;
    Some(change.nodes.iter().map(|(node, _)| *node).collect())
}
