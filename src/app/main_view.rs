//! The middle of the page: the stage, two stages, or another view.

use kvorum_playground::view::Subject;
use yew::{Html, html};

use crate::app::view_cache::ViewCache;
use crate::app::view_switcher;
use crate::cluster::log_table::LogsView;
use crate::cluster::split_view::split_view;
use crate::features::blackboard::{self, BlackboardView, FollowedBoard, played};
use crate::features::diagrams::charts::ChartsView;
use crate::features::diagrams::clients::Clients;
use crate::features::diagrams::data::DataView;
use crate::features::diagrams::difference::Differences;
use crate::features::diagrams::spacetime::SpacetimeView;
use crate::features::search::laboratory::Laboratory;
use crate::features::search::worker_pool::WorkerPool;
use crate::model::AppState;
use crate::model::layout::main_view::ViewMode;
use crate::ui::handles::Handles;
use crate::ui::session::Session;

#[inline(never)]
pub(super) fn any_view(
    page: &AppState,
    stage: &dyn Fn() -> Html,
    (view_cache, subject): (&ViewCache, &Subject),
    handles: &Handles,
    pool: &WorkerPool,
) -> Html {
    let (session, feed) = (handles.session.clone(), view_cache.feed);
    let view_mode = page.main_view.view_mode;
    let body = match view_mode {
        ViewMode::Cluster => {
            let Some(board) = page.played_board() else { return stage() };
            return played::beside_stage(stage(), board, &view_cache.nodes, &session);
        }
        ViewMode::SplitView => {
            let ViewCache { view, other, .. } = view_cache;
            return split_view(stage(), (&session, &handles.frame), view, other.as_ref());
        }
        ViewMode::Data => data(page, view_cache, session),
        ViewMode::Logs => logs(page, view_cache, subject, session),
        ViewMode::Spacetime => html! { <SpacetimeView handles={handles.clone()} {feed} /> },
        ViewMode::Clients => html! { <Clients handles={handles.clone()} {feed} /> },
        ViewMode::Charts => {
            html! {
                <ChartsView
                    {session}
                    pointer={handles.pointer.clone()}
                    span={handles.frame.span()}
                    {feed}
                />
            }
        }
        ViewMode::Difference => {
            html! {
                <Differences
                    {session}
                    choices={handles.choices.clone()}
                    nodes={view_cache.node_ids()}
                    {feed}
                />
            }
        }
        ViewMode::Rules => html! { <Laboratory {session} pool={pool.clone()} {feed} /> },
    };
    view_switcher::view(view_mode, handles, body)
}

fn data(page: &AppState, ViewCache { view, nodes, .. }: &ViewCache, session: Session) -> Html {
    let minorities = view.sides.iter().filter(|side| side.len() < view.summary.quorum);
    let cut_off: Vec<_> = minorities.flatten().copied().collect();
    let marked = page.main_view.key.clone();
    html! { <DataView {session} nodes={nodes.clone()} {cut_off} {marked} /> }
}

/// The cluster's logs, or the blackboard. A lesson of the course is not distracted by it.
fn logs(page: &AppState, view_cache: &ViewCache, subject: &Subject, session: Session) -> Html {
    let is_free = !page.activity.is_course() && page.appearance.screen.embed.is_none();
    let (is_open, body) = match (page.board_view(), page.played_board()) {
        (Some(board), _) if page.follows() => return html! { <FollowedBoard {board} /> },
        (Some(board), _) => (true, html! { <BlackboardView session={session.clone()} {board} /> }),
        (None, Some(board)) => return played::alone(board, &view_cache.nodes, &session),
        (None, None) => (
            false,
            html! {
                <LogsView
                    nodes={view_cache.nodes.clone()}
                    subject={subject.clone()}
                    sides={view_cache.view.sides.clone()}
                    failed_checks={view_cache.failed_checks.clone()}
                    initial_size={page.shown().initial_size()}
                />
            },
        ),
    };
    html! {
        <>
            if page.offers_blackboard() && (is_free || is_open) {
                { blackboard::tools(&session, &page.blackboard, is_open) }
            }
            { body }
        </>
    }
}
