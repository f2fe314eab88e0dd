//! The whole logs of a cluster that plays a board, with the board's names, and the way back to it.

use std::rc::Rc;

use kvorum_board::Draft;
use kvorum_playground::view::NodeView;
use yew::{Html, html};

use super::squares::size_style;
use crate::cluster::log_table::LogsView;
use crate::features::blackboard::state::BoardEvent;
use crate::ui::session::Session;

/// A card has room for only the end of its log.
pub(crate) fn beside_stage(
    stage: Html,
    board: &str,
    nodes: &[Rc<NodeView>],
    session: &Session,
) -> Html {
    let draft = Draft::parse(board);
    html! {
        <div class="staged-board" style={size_style(&draft)}>
            { stage }
            <aside class="played-logs" aria-label="Logs from the blackboard">
                <LogsView nodes={nodes.to_vec()} naming={draft.naming()} />
                <div class="board-back">{ way_back(session) }</div>
            </aside>
        </div>
    }
}

/// In the view *Logs*.
pub(crate) fn alone(board: &str, nodes: &[Rc<NodeView>], session: &Session) -> Html {
    let draft = Draft::parse(board);
    html! {
        <div class="played-logs" style={size_style(&draft)}>
            <LogsView nodes={nodes.to_vec()} naming={draft.naming()} />
            <div class="board-back">
                <p class="quiet">
                    { "A square is filled once the node knows that the entry is committed. After a \
                       restart, the node has to learn this again." }
                </p>
                { way_back(session) }
            </div>
        </div>
    }
}

fn way_back(session: &Session) -> Html {
    html! {
        if session.state().offers_blackboard() {
            <button
                type="button"
                class="button compact"
                onclick={session.on_click(BoardEvent::Open)}
            >
                { "Back to the blackboard" }
            </button>
        }
    }
}
