//! Renders the view that the user has selected for the middle of the app.

pub(super) mod cache;
mod client_logs;
pub(super) mod cluster;
pub(super) mod guide_column;
pub(super) mod switcher;

use kvorum_playground::view::Subject;
use yew::{Html, html};

use self::cache::ViewCache;
use crate::cluster::log_table::LogsView;
use crate::cluster::split_view::split_view;
use crate::features::blackboard::{self, BlackboardView, FollowedBoard, played};
use crate::features::diagrams::charts::ChartsView;
use crate::features::diagrams::clients::ClientsView;
use crate::features::diagrams::data::DataView;
use crate::features::diagrams::difference::DifferencesView;
use crate::features::diagrams::spacetime::SpacetimeView;
use crate::features::search::laboratory::Laboratory;
use crate::features::search::worker_pool::WorkerPool;
use crate::model::AppState;
use crate::model::layout::main_view::ViewMode;
use crate::ui::handles::Handles;
use crate::ui::session::Session;

/// Renders the view that's selected in the view switcher. The views that include the node cards get
/// them from `render_cluster`.
#[inline(never)]
pub(super) fn selected_view(
    state: &AppState,
    render_cluster: &dyn Fn() -> Html,
    view_cache: &ViewCache,
    subject: &Subject,
    handles: &Handles,
    pool: &WorkerPool,
) -> Html {
    let session = handles.session.clone();
    let feed = view_cache.feed;
    let view_mode = state.main_view.view_mode;

    let content = match view_mode {
        // The first two views don't need a container, because the cards bring their own.
        ViewMode::Cluster => {
            let cluster = render_cluster();
            return match state.played_board() {
                Some(board) => {
                    played::logs_beside_cluster(cluster, board, &view_cache.nodes, &session)
                }
                None => cluster,
            };
        }
        ViewMode::SplitView => {
            return split_view(
                render_cluster(),
                (&session, &handles.frame),
                &view_cache.view,
                view_cache.other_branch.as_ref(),
            );
        }
        ViewMode::Data => data_view(state, view_cache, subject, session),
        ViewMode::Logs => logs_view(state, view_cache, subject, session),
        ViewMode::Spacetime => html! { <SpacetimeView handles={handles.clone()} {feed} /> },
        ViewMode::Clients => html! { <ClientsView handles={handles.clone()} {feed} /> },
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
                <DifferencesView
                    {session}
                    chosen={state.main_view.compared}
                    nodes={view_cache.node_ids()}
                    {feed}
                />
            }
        }
        ViewMode::Rules => html! { <Laboratory {session} pool={pool.clone()} {feed} /> },
    };

    switcher::view_container(view_mode, handles, content)
}

/// Renders the *Data* view, a table of every key's value on every node.
fn data_view(
    state: &AppState,
    view_cache: &ViewCache,
    subject: &Subject,
    session: Session,
) -> Html {
    let ViewCache { view, nodes, .. } = view_cache;

    // A node is cut off if its side of a partition is too small to form a quorum.
    let minority_sides = view.sides.iter().filter(|side| side.len() < view.summary.quorum);
    let cut_off: Vec<_> = minority_sides.flatten().copied().collect();
    let marked_key = state.main_view.key.clone();
    let discussed_keys = subject.keys.clone();

    html! { <DataView {session} nodes={nodes.clone()} {cut_off} {marked_key} {discussed_keys} /> }
}

/// Renders the *Logs* view, which shows either the cluster's logs or the blackboard, where users
/// enter logs of their own.
fn logs_view(
    state: &AppState,
    view_cache: &ViewCache,
    subject: &Subject,
    session: Session,
) -> Html {
    let open_board = state.board_view();
    let is_board_open = open_board.is_some();

    let content = match (open_board, state.played_board()) {
        // Someone who's following the host gets no toolbar.
        (Some(board), _) if state.is_mirror() => return html! { <FollowedBoard {board} /> },
        (Some(board), _) => html! { <BlackboardView session={session.clone()} {board} /> },
        // The cluster was created from a blackboard, so show its logs in the same form.
        (None, Some(board)) => return played::logs_alone(board, &view_cache.nodes, &session),
        (None, None) => html! {
            <LogsView
                nodes={view_cache.nodes.clone()}
                subject={subject.clone()}
                sides={view_cache.view.sides.clone()}
                failed_checks={view_cache.failed_checks.clone()}
                initial_size={state.shown().initial_size()}
                is_projector={state.appearance.screen.projector}
            />
        },
    };

    // In a lesson or an embedded app, offering to open the blackboard would be a distraction.
    let is_exploring = !state.activity.is_course() && state.appearance.screen.embed.is_none();
    let shows_toolbar = state.offers_blackboard() && is_exploring && !is_board_open;

    html! { <>if shows_toolbar { { blackboard::examples::open_buttons(&session) } }{ content }</> }
}
