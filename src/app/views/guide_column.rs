//! The column to the right of the main view, which holds the guide's panel and the log table.
//!
//! The column's width depends only on the window, so the cards stay put however long a step's text
//! is. The panel takes the height that it needs, and the table makes do with the rest. The
//! stylesheet (`lesson-layout.css`) reverses that priority during a step about the logs, and makes
//! the panel denser if its text would otherwise have to scroll.
//!
//! A narrow screen has no room for the table. While there are clients, it shows just the entries
//! that the step is about, between the cluster and the panel.

use kvorum_render::format::decimals::Rem;
use kvorum_render::format::sentences::brief;
use kvorum_render::geometry::log_panel::{LogPanel, is_too_small_for_frame};
use yew::{Html, Properties, component, html, use_effect_with, use_node_ref, use_state_eq};

use crate::app::App;
use crate::app::views::cache::ViewCache;
use crate::app::views::cluster::{has_table_below_guide, log_panel};
use crate::browser::{deferred, dom};
use crate::cluster::area;
use crate::cluster::log_list::cited_rows;
use crate::features::course::guide::{self, GuideContent, LogTableNeeds};
use crate::features::course::story::{StoryPanel, needs_caption};
use crate::model::AppState;
use crate::model::features::class::participant::Connection;
use crate::model::layout::main_view::ViewMode;
use crate::ui::widgets::size::use_size;

/// The height that the headings gain in pixels when those of `nextIndex` and `matchIndex` wrap.
const WRAPPED_HEADING_HEIGHT: usize = 16;

impl App {
    /// Whether there's a guide that belongs beside the main view, if the window is wide enough.
    pub(crate) fn has_guide_beside(&self, state: &AppState) -> bool {
        let is_in_class = state.participant().is_some_and(|it| it.status != Connection::Dismissed);
        let is_asking_class = state.server.class().is_some_and(|it| it.class.question.is_some());
        let has_guide =
            self.guide.content().is_some() || state.shows_story() || is_in_class || is_asking_class;

        let is_width_taken = state.appearance.screen.embed.is_some()
            || state.is_editor_open()
            || state.shows_blackboard()
            || state.played_board().is_some()
            || state.practice.is_open();
        has_guide && !is_width_taken && state.observation().is_none()
    }

    /// What the guide needs from the log's panel. A demonstration's texts are short, so the panel
    /// fits below them even in a short window.
    pub(crate) fn table_needs(&self, state: &AppState) -> LogTableNeeds {
        if self.tells_of_clients(state) {
            LogTableNeeds::default()
        } else {
            self.guide.table_needs()
        }
    }

    /// Whether this is a demonstration with clients. A class or a second window has only the host's
    /// captions and the clients to go by.
    fn tells_of_clients(&self, state: &AppState) -> bool {
        state.shows_story() || (state.is_mirror() && !self.view_cache.view.clients.is_empty())
    }

    pub(crate) fn guide_column(&self, state: &AppState) -> Html {
        let shows_cards = state.main_view.view_mode == ViewMode::Cluster;
        let has_table = shows_cards && self.has_guide_beside(state) && deferred::is_loaded();

        html! {
            <div class="guide-column" style={format!("--rows:{}", self.view_cache.nodes.len())}>
                if state.shows_story() && state.server.poll().is_none() {
                    { self.story_panel(state) }
                } else {
                    { self.guide_bar(state) }
                }
                if has_table { { self.guide_logs(state) } }
            </div>
        }
    }

    #[inline(never)]
    fn story_panel(&self, state: &AppState) -> Html {
        let ViewCache { view, beat, .. } = &self.view_cache;
        let Some(page) = state.story_page() else { return Html::default() };

        let caption = needs_caption(&page, view.clock.playing)
            .then(|| brief(&state.with_client_name(beat.as_ref(), "You")));
        let session = self.session().clone();
        html! { <StoryPanel {page} {caption} is_playing={view.clock.playing} {session} /> }
    }

    #[inline(never)]
    fn guide_logs(&self, state: &AppState) -> Html {
        let needs = self.table_needs(state);
        let subject = guide::step_subject(self.guide.content());
        let step = match self.guide.content() {
            Some(GuideContent::Lesson(caption, _)) => caption.number,
            _ => state.story_page().map_or(0, |page| page.number),
        };
        let is_about_entries = subject.progress || !subject.entries.is_empty();

        let area = self.cluster_area_props(state);
        let cited = area.view.clients.as_ref().map(|it| cited_rows(it, &area.view.subject));

        html! {
            <>
                <GuideLogs
                    {area}
                    {needs}
                    {step}
                    is_collapsed={state.appearance.hides_log_table}
                    is_discussed={needs.is_hands_on || is_about_entries || self.tells_of_clients(state)}
                />
                { cited }
            </>
        }
    }
}

#[derive(Properties, PartialEq)]
struct Props {
    area: area::Props,
    needs: LogTableNeeds,
    /// The number of the lesson's or the demonstration's step, or 0 for any other guide.
    step: usize,
    is_collapsed: bool,
    /// Whether the guide's current text is about the logs.
    is_discussed: bool,
}

/// Fits the log table into the room that the guide leaves, or omits it if there isn't enough.
#[component]
fn GuideLogs(props: &Props) -> Html {
    let container = use_node_ref();
    let size = use_state_eq(|| (0, 0));
    use_size(&container, size.setter());

    let extra_height = if props.area.view.subject.progress { WRAPPED_HEADING_HEIGHT } else { 0 };
    let height = (size.1.max(0) as usize).saturating_sub(extra_height);
    let rows = props.area.view.nodes.len();
    let has_table =
        !props.area.view.subject.basics && has_table_below_guide(&props.area, props.needs);
    let panel = if has_table { LogPanel::below_guide(height, rows) } else { None };
    let has_priority = has_table && props.is_discussed && !props.is_collapsed;
    let is_frameless = is_too_small_for_frame(height, rows) && !props.is_collapsed;

    // The guide stays dense until the next step, because it no longer overflows once it's dense.
    let crowded_step = use_state_eq(|| None);
    use_effect_with((props.step, *size), {
        let crowded_step = crowded_step.setter();
        move |&(step, _)| {
            if dom::find(".guide").is_some_and(|it| it.scroll_height() > it.client_height()) {
                crowded_step.set(Some(step));
            }
        }
    });
    let is_crowded = has_priority && *crowded_step == Some(props.step);

    html! {
        <div
            class="guide-logs"
            ref={container}
            style={format!("--extra-height:{}", Rem(extra_height as f64))}
            data-logs="right"
            data-frameless={is_frameless.then_some("")}
            data-crowded={is_crowded.then_some("")}
            data-priority={has_priority.then_some("")}
        >
            if let Some(panel) = panel {
                { log_panel(props.area.clone(), props.is_collapsed, panel.row_height, rows) }
            }
        </div>
    }
}
